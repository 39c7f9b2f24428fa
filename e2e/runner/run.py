"""Runs the steps of suites one after the other. A failure does not stop the run."""

import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from .commands import run_command
from .nextest import Nextest, NextestError
from .report import Report
from .steps import Requirement, RustTests, Script, Setup, Suite

# The longest setups compile Leat or Kubernetes.
SETUP_MINUTES_MAX = 120


class SetupError(Exception):
    pass


@cache
def is_missing(requirement: Requirement) -> bool:
    return not requirement.is_met()


@dataclass
class Run:
    nextest: Nextest
    logs: Path
    # The setups without which nextest cannot list tests.
    build: Sequence[Setup] = ()
    # For each requirement, a filterset of the tests that have it.
    test_requirements: Mapping[Requirement, str] = field(default_factory=dict)
    # A filterset. If there is one, only the Rust tests that match it run.
    selection: str | None = None
    report: Report = field(default_factory=Report)
    _setup_errors: dict[Setup, str | None] = field(default_factory=dict)
    _teardowns: ExitStack = field(default_factory=ExitStack)

    def run_suites(self, suites: Sequence[Suite]) -> None:
        if error := self._check_selection(suites):
            self.report.record("selection", error)
            return
        for suite in suites:
            self._run_suite(suite)

    def _check_selection(self, suites: Sequence[Suite]) -> str | None:
        """Returns an error message if the selection is invalid or empty, so that a mistyped name does not pass."""
        if self.selection is None:
            return None
        steps = [f"({step.filterset})" for suite in suites for step in suite.steps if isinstance(step, RustTests)]
        try:
            self._set_up(self.build)
            tests = self.nextest.list_tests(self.selection) & self.nextest.list_tests(" | ".join(["none()", *steps]))
        except (SetupError, NextestError) as error:
            return str(error)
        return None if tests else f"no test of the chosen suites matches {self.selection}"

    def _run_suite(self, suite: Suite) -> None:
        with self._teardowns:
            for step in suite.steps:
                name = f"{suite.name}/{step.name}"
                try:
                    if isinstance(step, RustTests):
                        self._run_tests(name, step)
                    elif self.selection is None:
                        self._run_script(name, step)
                except (SetupError, NextestError) as error:
                    self.report.record(name, str(error))

    def _run_script(self, name: str, script: Script) -> None:
        if missing := min(filter(is_missing, script.requirements), key=lambda it: it.is_tool, default=None):
            self.report.skip([name], missing)
            return
        self._set_up(script.setups)
        with self._section(name) as log:
            self.report.record(name, run_command(script.command, log, script.minutes_max), log)

    def _run_tests(self, name: str, step: RustTests) -> None:
        self._set_up(self.build)
        filterset = f"({step.filterset}) & ({self.selection or 'all()'})"
        tests = self.nextest.list_tests(filterset)
        requirements = [(requirement, "all()") for requirement in step.requirements]
        requirements += self.test_requirements.items()
        # Tools come last: a test that this machine cannot run anyway does not fail for lack of a tool.
        for requirement, affected in sorted(requirements, key=lambda pair: pair[0].is_tool):
            if tests and is_missing(requirement):
                skipped = self.nextest.list_tests(f"({filterset}) & ({affected})")
                self.report.skip(skipped, requirement)
                tests, filterset = tests - skipped, f"({filterset}) - ({affected})"
        if not tests:
            return
        self._set_up(step.setups)
        with self._section(name) as log:
            for test, error in self.nextest.run_tests(filterset, step, log):
                self.report.record(test, error, log)

    def _set_up(self, setups: Sequence[Setup]) -> None:
        for setup in setups:
            if setup not in self._setup_errors:
                # A failed or interrupted setup may leave something behind, too.
                self._teardowns.callback(self._tear_down, setup)
                self._setup_errors[setup] = self._run_setup_command(f"setup/{setup.name}", setup.command)
            if self._setup_errors[setup]:
                raise SetupError(f"not run, because setup/{setup.name} failed")

    def _tear_down(self, setup: Setup) -> None:
        if setup.teardown:
            self._setup_errors.pop(setup, None)
            self._run_setup_command(f"teardown/{setup.name}", setup.teardown)

    def _run_setup_command(self, name: str, command: str) -> str | None:
        with self._section(name) as log:
            if error := run_command(command, log, SETUP_MINUTES_MAX, is_interactive=True):
                self.report.record(name, error, log)
            return error

    @contextmanager
    def _section(self, name: str) -> Iterator[Path]:
        """Prints a heading, provides the path of a log file, and records the duration."""
        print(f"=== {name}")
        started = time.monotonic()
        yield self.logs / f"{name}.log"
        self.report.durations.append((name, time.monotonic() - started))
