"""Lists and runs the Rust tests of a workspace with cargo-nextest."""

import json
import shlex
import subprocess
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path
from xml.etree import ElementTree

from .commands import run_command
from .steps import RustTests

PROGRAM = [str(Path("target/cargo-nextest/bin/cargo-nextest").absolute()), "nextest"]
# The limit for nextest itself. Those of single tests are in .config/nextest.toml.
MINUTES_MAX = 600


class NextestError(Exception):
    pass


class Nextest:
    """The name of a test is its binary and its path, as in `e2e::standalone crash::kill_9_loses_nothing`."""

    def __init__(self, workspace: Path, profile: str = "default") -> None:
        self.workspace = workspace
        self.profile = profile
        self.store = workspace.absolute() / "target/nextest"

    def list_tests(self, filterset: str) -> set[str]:
        listed = self._output_of(*PROGRAM, "list", *self._options, "--message-format=json", "-E", filterset)
        return {
            f"{binary} {name}"
            for binary, suite in json.loads(listed)["rust-suites"].items()
            for name, test in suite["testcases"].items()
            if test["filter-match"]["status"] == "matches"
        }

    def run_tests(self, filterset: str, step: RustTests, log: Path) -> Iterator[tuple[str, str | None]]:
        """Yields the name of each test, with its message if it failed."""
        junit = self.store / self.profile / "junit.xml"
        junit.unlink(missing_ok=True)
        environment = [f"LEAT_PROFILE={step.programs}"] if step.programs else []
        command = [*environment, *PROGRAM, "run", *self._options, f"--test-threads={step.threads}", "-E", filterset]
        error = run_command(shlex.join(command), log, MINUTES_MAX)
        outcomes = read_junit(junit.replace(log.with_suffix(".xml"))) if junit.exists() else {}
        yield from outcomes.items()
        if not outcomes or (error and not any(outcomes.values())):
            raise NextestError(error or f"nextest wrote no results to {junit}")

    @cached_property
    def _options(self) -> list[str]:
        """Describes the build once, so that an edit during the run causes no new build."""
        self.store.mkdir(parents=True, exist_ok=True)
        packages, binaries = self.store / "packages.json", self.store / "binaries.json"
        packages.write_text(self._output_of("cargo", "metadata", "--locked", "--format-version=1", "--no-deps"))
        # Always the whole workspace: another selection would compile dependencies again with other features.
        targets = ["--locked", "--workspace", "--bins", "--tests"]
        binaries.write_text(self._output_of(*PROGRAM, "list", *targets, "--list-type=binaries-only", "-T", "json"))
        # `#[ignore]` marks tests with a requirement, which the runner checks and `cargo test` cannot.
        return [
            f"--cargo-metadata={packages}",
            f"--binaries-metadata={binaries}",
            f"--profile={self.profile}",
            "--run-ignored=all",
        ]

    def _output_of(self, *command: str) -> str:
        done = subprocess.run(command, cwd=self.workspace, capture_output=True, text=True)
        if done.returncode != 0:
            raise NextestError(done.stderr)
        return done.stdout


def read_junit(path: Path) -> dict[str, str | None]:
    """The tests of a report, with the messages of those that failed."""
    outcomes: dict[str, str | None] = {}
    for test in ElementTree.parse(path).iter("testcase"):
        message = None
        for failure in [*test.findall("failure"), *test.findall("error")]:
            cause = f"{failure.get('type')} after {float(test.get('time', 0)):.0f} s"
            message = f"{cause}\n{failure.text or test.findtext('system-err', '')}"
        outcomes[f"{test.get('classname')} {test.get('name')}"] = message
    return outcomes
