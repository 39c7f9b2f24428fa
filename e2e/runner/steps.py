"""The parts of which suites consist."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass


@dataclass(frozen=True)
class Requirement:
    """A condition that the runner cannot bring about. Without it, the tests that have it are skipped."""

    reason: str
    remedy: str
    is_met: Callable[[], bool]
    # Any machine can install a tool, so in a strict run, the tests fail instead.
    is_tool: bool = False


@dataclass(frozen=True)
class Setup:
    """A command that runs once, before the first step that needs it. If it fails, these steps fail."""

    name: str
    command: str
    # Runs at the end of the suite. The next suite then repeats the setup.
    teardown: str | None = None


@dataclass(frozen=True)
class Script:
    """A command that counts as one test."""

    name: str
    command: str
    setups: Sequence[Setup] = ()
    requirements: Sequence[Requirement] = ()
    minutes_max: float = 10


@dataclass(frozen=True)
class RustTests:
    """The tests that match a filterset of cargo-nextest."""

    name: str
    filterset: str
    setups: Sequence[Setup] = ()
    requirements: Sequence[Requirement] = ()
    threads: int = 3
    # Cargo's profile of the programs under test, which a setup must build. It replaces the caller's LEAT_PROFILE.
    programs: str | None = None


@dataclass(frozen=True)
class Suite:
    name: str
    summary: str
    steps: Sequence[Script | RustTests]
