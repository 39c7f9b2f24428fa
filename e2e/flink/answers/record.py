"""Runs the queries of queries.py on Apache Flink, and compares its answers with the recorded ones.

    python -m e2e.flink.answers.record [--update]    with --update, replaces the recorded answers

The tests of the crate analytics compare Leat with the recorded answers. Needs the Flink of e2e/flink/install.sh.
"""

import difflib
import json
import re
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any

from e2e.flink.answers.group import CHANGES, Group
from e2e.flink.answers.queries import groups

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
RECORDED = ROOT / "dataplane/analytics/analytics/cases/flink/answers.jsonl"


def ask_flink(queries: list[dict[str, Any]]) -> dict[str, Any]:
    libraries = f"{ROOT}/target/flink/home/lib/*:{ROOT}/operator/flink/target/leat-flink-connectors.jar"
    libraries += f":{ROOT}/target/flink/avro/*"
    with tempfile.TemporaryDirectory() as directory:
        given, found = Path(directory, "queries.json"), Path(directory, "answers.json")
        given.write_text(json.dumps(queries))
        compiler = ["javac", "-nowarn", "-proc:none", "--release", "17", "-cp", libraries, "-d", directory]
        subprocess.run([*compiler, *map(str, HERE.glob("*.java"))], check=True)
        java = [f"{ROOT}/target/flink/java/bin/java", "--add-opens=java.base/java.util=ALL-UNNAMED"]
        java += ["-Duser.timezone=UTC", "-Duser.language=en", "-Duser.country=US", "-Dfile.encoding=UTF-8"]
        # Flink logs many of the wrong arguments.
        java += ["-Dlog4j2.level=OFF"]
        subprocess.run([*java, "-cp", f"{directory}:{HERE}:{libraries}", "Answers", given, found], check=True)
        answers: dict[str, Any] = json.loads(found.read_text())
        return answers


def shortened(records: list[str] | None) -> str | None:
    """The results for one record in one text. A JSON object with only the member x is replaced by its value."""
    if records is None:
        return None
    return "\n".join(sorted(re.sub(r'^\{"x":(.*)\}$', r"\1", record) for record in records))


def final_table(results: list[list[str]]) -> str:
    """The rows that remain after all events of debezium-json."""
    rows: Counter[str] = Counter()
    for event in (event for events in results for event in events):
        if event.endswith('"c"}'):
            rows[event.removeprefix('{"before":null,"after":').removesuffix(',"op":"c"}')] += 1
        else:
            rows[event.removeprefix('{"before":').removesuffix(',"after":null,"op":"d"}')] -= 1
    return "\n".join(sorted(rows.elements()))


def lines(all_groups: list[Group]) -> Iterator[dict[str, Any]]:
    """The options, and then each group followed by its queries."""
    found = ask_flink([{**asdict(group), "select": select} for group in all_groups for select in group.queries])
    yield {"options": found["options"]}
    answers = iter(found["answers"])
    for group in all_groups:
        zone = {} if group.zone == "UTC" else {"zone": group.zone}
        yield {"columns": group.columns, "read": group.read, "write": group.write, **zone, "records": group.records}
        for select, answer in zip(group.queries, answers, strict=False):
            if "refusal" in answer:
                print(f"Flink refuses {select}: {answer['refusal'].splitlines()[0][:200]}", file=sys.stderr)
            elif group.write == CHANGES:
                yield {"select": select, "result": answer["result"], "answers": [final_table(answer["results"])]}
            else:
                yield {"select": select, "result": answer["result"], "answers": list(map(shortened, answer["results"]))}


def main() -> None:
    found = [json.dumps(line, ensure_ascii=False, separators=(",", ":")) + "\n" for line in lines(list(groups()))]
    if sys.argv[1:] == ["--update"]:
        RECORDED.write_text("".join(found))
    with RECORDED.open(newline="\n") as recorded:
        differences = "".join(difflib.unified_diff(list(recorded), found, "recorded", "Flink", n=0))
    sys.exit(differences or None)


if __name__ == "__main__":
    main()
