"""Adds the programs of Leat to the wheel.

The environment variable LEAT_PROGRAMS is a directory with existing programs. Without it, the hook makes a release build
from this repository.
"""

import os
import platform
import re
import subprocess
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

REPOSITORY = Path(__file__).resolve().parents[2]


class VersionOfWorkspace(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        manifest = (REPOSITORY / "Cargo.toml").read_text()
        metadata["version"] = re.search(r'^version = "(.+)"$', manifest, re.MULTILINE)[1]


class ProgramInWheel(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        programs = os.environ.get("LEAT_PROGRAMS")
        if programs is None:
            command = ["cargo", "build", "--release", "--locked", "--package", "dataplane"]
            subprocess.run(command, cwd=REPOSITORY, check=True)
            programs = REPOSITORY / "target/release"
        for name in ("leat", "leat-bench"):
            build_data["force_include"][f"{programs}/{name}"] = f"leat/bin/{name}"
        build_data["pure_python"] = False
        platform_tag = manylinux_tag(Path(programs, "leat").read_bytes())
        build_data["tag"] = f"py3-none-{platform_tag}"


def manylinux_tag(program: bytes) -> str:
    """The platform tag (PEP 600) for the oldest glibc that has all symbol versions of the program."""
    minor = max(int(found) for found in re.findall(rb"\0GLIBC_2\.(\d+)", program))
    return f"manylinux_2_{minor}_{platform.machine()}"
