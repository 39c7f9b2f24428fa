"""The results of a run, and its last lines."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from .steps import Requirement

# Many messages end with the whole log of a server.
HEAD_LINES, TAIL_LINES, LINE_CHARS = 30, 10, 400


@dataclass(frozen=True)
class Failure:
    name: str
    message: str
    log: Path | None


@dataclass
class Report:
    is_strict: bool = False
    passed: int = 0
    failures: list[Failure] = field(default_factory=list)
    skipped: dict[Requirement, list[str]] = field(default_factory=dict)
    durations: list[tuple[str, float]] = field(default_factory=list)

    def record(self, name: str, error: str | None, log: Path | None = None) -> None:
        if error is None:
            self.passed += 1
        else:
            self.failures.append(Failure(name, error, log))

    def skip(self, names: Iterable[str], missing: Requirement) -> None:
        for name in sorted(names):
            if self.is_strict and missing.is_tool:
                self.record(name, f"not run, because {missing.reason}. Remedy: {missing.remedy}.")
            else:
                self.skipped.setdefault(missing, []).append(name)

    def lines(self) -> Iterator[str]:
        yield from (f"{seconds:6.0f} s  {name}" for name, seconds in self.durations if seconds >= 1)
        for missing, names in self.skipped.items():
            yield f"\nSKIPPED because {missing.reason}. Remedy: {missing.remedy}."
            yield from (f"    {name}" for name in names)
        for failure in self.failures:
            yield f"\nFAILED {failure.name}" + (f" (log: {failure.log})" if failure.log else "")
            yield from (f"    {line}" for line in shorten(failure.message))
        yield f"\n{self.passed} passed, {len(self.failures)} failed, {sum(map(len, self.skipped.values()))} skipped"


def shorten(message: str) -> list[str]:
    lines = [line[:LINE_CHARS] for line in message.splitlines() if line.strip()]
    omitted = len(lines) - HEAD_LINES - TAIL_LINES
    return lines if omitted <= 0 else [*lines[:HEAD_LINES], f"[{omitted} more lines]", *lines[-TAIL_LINES:]]
