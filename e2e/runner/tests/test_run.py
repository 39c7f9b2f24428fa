"""Runs suites with the real cargo-nextest, on a small crate whose tests fail in different ways."""

import contextlib
import io
import subprocess
import tempfile
import unittest
from pathlib import Path

from e2e.runner.nextest import Nextest
from e2e.runner.report import Report
from e2e.runner.run import Run
from e2e.runner.steps import Requirement, RustTests, Script, Setup, Suite

FILES = {
    "Cargo.toml": '[package]\nname = "sample"\nedition = "2024"\n[workspace]\n',
    ".config/nextest.toml": """
        [profile.default]
        fail-fast = false
        junit = { path = "junit.xml" }
        overrides = [{ filter = "test(hangs)", slow-timeout = { period = "200ms", terminate-after = 1 } }]
    """,
    "src/lib.rs": """
        #[test] fn passes() {}
        #[test] fn panics() { panic!("a record is lost") }
        #[test] fn returns_an_error() -> Result<(), &'static str> { Err("a record is repeated") }
        #[test] fn hangs() { loop { std::thread::park() } }
    """,
}
MISSING = Requirement("there is no disk", "add one", lambda: False)
PRESENT = Requirement("there is no processor", "add one", lambda: True)


class RunTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        directory = tempfile.TemporaryDirectory(dir="target")
        cls.addClassCleanup(directory.cleanup)
        cls.root = Path(directory.name).absolute()
        for name, text in FILES.items():
            (cls.root / name).parent.mkdir(exist_ok=True)
            (cls.root / name).write_text(text)
        subprocess.run(["cargo", "generate-lockfile", "--quiet"], cwd=cls.root, check=True)
        cls.nextest = Nextest(cls.root)

    def summary_of(self, *suites: list[Script | RustTests], **options: object) -> str:
        run = Run(self.nextest, self.root / "logs", **options)
        with contextlib.redirect_stdout(io.StringIO()):
            run.run_suites([Suite("suite", "", steps) for steps in suites])
        return "\n".join(run.report.lines())

    def test_one_run_names_every_failure_with_its_message(self) -> None:
        summary = self.summary_of(
            [Script("lint", "echo unused name; exit 3"), RustTests("all", "all()")],
            [Script("slow", "sleep 600; true", minutes_max=0.002), Script("last", "true")],
        )
        for name, message in [
            ("suite/lint", "unused name"),
            ("sample panics", "a record is lost"),
            ("sample returns_an_error", "a record is repeated"),
            ("sample hangs", "timeout"),
            ("suite/slow", "timed out"),
        ]:
            self.assertRegex(summary, rf"FAILED {name} .*(\n    .*)*{message}")
        self.assertRegex(summary, "\n2 passed, 5 failed, 0 skipped$")

    def test_only_tests_with_a_missing_requirement_are_skipped(self) -> None:
        requirements = {MISSING: "test(hangs) | test(returns)", PRESENT: "test(panics)"}
        summary = self.summary_of([RustTests("all", "all()")], test_requirements=requirements)
        self.assertIn("there is no disk. Remedy: add one.\n    sample hangs\n    sample returns_an_error\n", summary)
        self.assertRegex(summary, "\n1 passed, 1 failed, 2 skipped$")

    def test_a_strict_run_fails_the_tests_that_lack_only_a_tool(self) -> None:
        tool = Requirement("there is no linter", "install one", lambda: False, is_tool=True)
        steps = [
            Script("lint", "true", [], [tool]),
            Script("disk", "true", [], [tool, MISSING]),
            RustTests("all", "all()", [], [tool]),
        ]
        self.assertRegex(self.summary_of(steps), "\n0 passed, 0 failed, 6 skipped$")
        summary = self.summary_of(steps, test_requirements={MISSING: "not test(passes)"}, report=Report(is_strict=True))
        for name in ["suite/lint", "sample passes"]:
            self.assertIn(f"FAILED {name}\n    not run, because there is no linter. Remedy: install one.", summary)
        self.assertRegex(summary, "\n0 passed, 2 failed, 4 skipped$")

    def test_skipped_steps_install_nothing(self) -> None:
        setups = [Setup("server", "false")]
        steps = [RustTests("all", "all()", setups, [MISSING]), Script("script", "false", setups, [MISSING])]
        self.assertRegex(self.summary_of(steps), "\n0 passed, 0 failed, 5 skipped$")

    def test_a_failed_setup_fails_its_steps_and_no_others(self) -> None:
        setups = [Setup("server", "echo no such package; false")]
        summary = self.summary_of([RustTests("first", "test(passes)", setups), Script("second", "true")])
        self.assertIn("no such package\n\nFAILED suite/first\n    not run, because setup/server failed", summary)
        self.assertRegex(summary, "\n1 passed, 2 failed, 0 skipped$")

    def test_a_setup_is_repeated_only_after_its_teardown(self) -> None:
        calls = self.root / "calls"
        setups = [Setup("tool", f"echo tool >>{calls}"), Setup("cluster", f"echo up >>{calls}", f"echo down >>{calls}")]
        steps = [Script("first", "false", setups), Script("second", "true", setups)]
        self.summary_of(steps, steps)
        self.assertEqual(calls.read_text().split(), ["tool", "up", "down", "up", "down"])

    def test_a_selection_runs_only_matching_tests_and_must_have_some(self) -> None:
        steps = [Script("lint", "false"), RustTests("first", "test(passes)"), RustTests("second", "not test(passes)")]
        self.assertRegex(self.summary_of(steps, selection="test(passes)"), "\n1 passed, 0 failed, 0 skipped$")
        for selection in ["test(unknown)", "package(unknown)"]:
            self.assertRegex(self.summary_of(steps, selection=selection), "\n0 passed, 1 failed, 0 skipped$")
