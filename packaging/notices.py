#!/usr/bin/env python3
"""Prints the licence notices of everything in Leat's programs, and in the given Java libraries: notices.py [JAR...]"""

import html
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from zipfile import ZipFile

REPOSITORY = Path(__file__).resolve().parents[1]
# The notices are the same for all processors, so that a release has one file.
TARGETS = ["x86_64-unknown-linux-gnu", "aarch64-unknown-linux-gnu"]
NOTICE_PATH = re.compile(r"(^|/)((un)?licen[cs]e|copying|copyright|notice)(?!.*\.(rs|class|py|sh)$)", re.IGNORECASE)
# The terms for crates that name a licence without its text.
STANDARD_TEXTS = {"Apache-2.0": REPOSITORY / "LICENSE"} | {
    file.stem: file for file in sorted(REPOSITORY.glob("packaging/licences/*.txt"))
}
INTRODUCTION = """Leat contains the following software of other authors. Each text applies to the files named above it.
Where authors offer a choice of licences, Leat uses a permissive one.
This software is based in part on the work of the Independent JPEG Group."""

# The origin of a text, and the text.
Notice = tuple[str, str]


def output_of(*command: str) -> str:
    return subprocess.check_output(command, cwd=REPOSITORY, encoding="utf-8")


def linked_crates() -> list[dict[str, Any]]:
    # Unlike `cargo metadata`, `cargo tree` leaves out the features that only tests use.
    tree = "cargo tree --locked --package=dataplane --package=operator --edges=normal,no-proc-macro --prefix=none"
    lines = output_of(*tree.split(), *(f"--target={target}" for target in TARGETS)).splitlines()
    linked = {tuple(line.split()[:2]) for line in lines}
    platforms = (f"--filter-platform={target}" for target in TARGETS)
    crates = json.loads(output_of("cargo", "metadata", "--locked", "--format-version=1", *platforms))["packages"]
    return [crate for crate in crates if crate["source"] and (crate["name"], f"v{crate['version']}") in linked]


def notices_of_crate(crate: dict[str, Any]) -> Iterator[Notice]:
    name, root = f"{crate['name']} {crate['version']} ({crate['license']})", Path(crate["manifest_path"]).parent
    # Libraries in C have their own licences in subdirectories.
    paths = sorted(str(file.relative_to(root)) for file in root.rglob("*") if file.is_file())
    paths = list(filter(NOTICE_PATH.search, paths))
    for path in paths:
        yield f"{name}: {path}", (root / path).read_text("utf-8", "replace")
    if not any(map(NOTICE_PATH.match, paths)):
        choices = re.split(" OR |/", crate["license"] or "")
        file = next((file for licence, file in STANDARD_TEXTS.items() if licence in choices), None)
        if file is None:
            sys.exit(f"{name} has no licence file: add the standard text to packaging/licences")
        yield f"{name}: copyright {', '.join(crate['authors']) or 'its authors'}", file.read_text("utf-8")


def notices_of_jar(path: Path) -> Iterator[Notice]:
    with ZipFile(path) as jar:
        for name in sorted(filter(NOTICE_PATH.search, jar.namelist())):
            if not name.endswith("/"):
                yield f"{path.name}: {name}", jar.read(name).decode("utf-8", "replace")


def all_notices(jars: list[Path]) -> Iterator[Notice]:
    for crate in linked_crates():
        yield from notices_of_crate(crate)
    rust = Path(output_of("rustc", "--print=sysroot").strip(), "share/doc/rust/COPYRIGHT-library.html")
    text = html.unescape(re.sub("<[^>]*>", "", rust.read_text("utf-8")))
    yield "The standard library of Rust", re.sub(r"\n\s*\n", "\n\n", text)
    yield "The libraries of the console", (REPOSITORY / "dataplane/console/built/licenses.txt").read_text("utf-8")
    for jar in jars:
        yield from notices_of_jar(jar)


def main() -> None:
    origins_by_text: dict[str, list[str]] = {}
    for origin, text in all_notices([Path(jar) for jar in sys.argv[1:]]):
        origins_by_text.setdefault(text.strip(), []).append(origin)
    print(INTRODUCTION)
    for text, origins in origins_by_text.items():
        print("", "=" * 100, *origins, "-" * 100, text, sep="\n")


if __name__ == "__main__":
    main()
