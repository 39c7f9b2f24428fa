"""Adds the programs of Leat to the wheel.

The environment variable LEAT_PROGRAMS is a directory with existing programs. Without it, the hook makes a release build
from this repository.
"""

import os
import platform
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

REPOSITORY = Path(__file__).resolve().parents[2]


class VersionOfWorkspace(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        metadata["version"] = subprocess.check_output([REPOSITORY / "packaging/version.sh"], text=True).strip()


class ProgramInWheel(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        programs = os.environ.get("LEAT_PROGRAMS")
        if programs is None:
            command = ["cargo", "build", "--release", "--locked", "--package", "dataplane"]
            subprocess.run(command, cwd=REPOSITORY, check=True)
            programs = REPOSITORY / "target/release"
        for name in ("leat", "leat-bench"):
            build_data["force_include"][f"{programs}/{name}"] = f"leat/bin/{name}"
        notices = REPOSITORY / "target/package/NOTICES.txt"
        notices.parent.mkdir(parents=True, exist_ok=True)
        notices.write_bytes(subprocess.check_output([sys.executable, REPOSITORY / "packaging/notices.py"]))
        build_data["force_include"][str(notices)] = "leat/NOTICES.txt"
        build_data["pure_python"] = False
        platform_tag = manylinux_tag(Path(programs, "leat").read_bytes())
        build_data["tag"] = f"py3-none-{platform_tag}"


def manylinux_tag(program: bytes) -> str:
    """The platform tag (PEP 600) for the oldest glibc that has all symbol versions of the program."""
    minor = max(int(found) for found in re.findall(rb"\0GLIBC_2\.(\d+)", program))
    return f"manylinux_2_{minor}_{platform.machine()}"
