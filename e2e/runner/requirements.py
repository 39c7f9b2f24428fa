"""Checks of the machine. None of them uses Leat's code, so a bug in Leat cannot turn a failure into a skip."""

import ctypes
import os
import platform
import re
import shutil
import subprocess
from pathlib import Path

from .steps import Requirement

# The number of the system call on x86_64 and aarch64, and the size of its `io_uring_params`.
IO_URING_SETUP, IO_URING_PARAMS_BYTES = 425, 120
RUST_VERSION = re.findall(r'^rust-version = "(.*)"', Path("Cargo.toml").read_text(), re.MULTILINE)[0]


def succeeds(command: str) -> bool:
    return subprocess.run(command, shell=True, capture_output=True).returncode == 0


def is_privileged() -> bool:
    # In most containers, even root cannot create namespaces or mount file systems.
    return os.geteuid() == 0 and succeeds("unshare --mount --net mount -t tmpfs tmpfs /tmp")


def can_create_cgroups() -> bool:
    # With cgroup v2, only the machine's root cgroup can have both processes and controllers for its children.
    mount = Path("/sys/fs/cgroup")
    is_nested = (mount / "cgroup.type").exists()
    return not is_nested or not (mount / "cgroup.procs").read_text()


def has_fuse() -> bool:
    return succeeds("test -c /dev/fuse && : <>/dev/fuse") and (
        is_privileged() if os.geteuid() == 0 else shutil.which("fusermount3") is not None
    )


def has_io_uring() -> bool:
    ring: int = ctypes.CDLL(None).syscall(IO_URING_SETUP, 1, ctypes.create_string_buffer(IO_URING_PARAMS_BYTES))
    if ring >= 0:
        os.close(ring)
    return ring >= 0


def external_files(path: str) -> Requirement:
    return Requirement(
        "test files that are not part of the repository are missing", f"put them into {path}", Path(path).exists
    )


ROOT = Requirement(
    "this user cannot mount file systems or create namespaces",
    "run the tests as root; a container must be privileged",
    is_privileged,
)
CGROUPS = Requirement(
    "the test cluster cannot create cgroups in this container",
    "run the tests outside the container, or start it with --privileged --cgroupns=host",
    can_create_cgroups,
)
MICROMAMBA = Requirement(
    "the S3 server and other programs come from conda-forge, and micromamba is missing",
    "put micromamba into PATH (https://mamba.readthedocs.io)",
    lambda: shutil.which("micromamba") is not None,
    is_tool=True,
)
KUBERNETES = Requirement(
    "Kubernetes can be neither downloaded nor compiled",
    "install micromamba, or Go 1.21 or later",
    # A Go that knows this variable downloads the version that Kubernetes needs.
    lambda: MICROMAMBA.is_met() or succeeds("go env GOTOOLCHAIN | grep ."),
    is_tool=True,
)
KIND = Requirement(
    "this user cannot start the test cluster, and kind, kubectl or Helm is missing",
    "install kind, kubectl and Helm, or run the tests as root with micromamba",
    lambda: succeeds("command -v kubectl && command -v helm && timeout 30 kind get clusters"),
    is_tool=True,
)
DOCKER = Requirement(
    "this user can start neither the test cluster nor containers for kind",
    "give this user access to Docker, or run the tests as root with micromamba",
    lambda: succeeds("timeout 30 docker info") or KIND.is_met(),
)
FUSE = Requirement(
    "this user cannot mount a FUSE file system",
    "install the package fuse3, and give this user access to /dev/fuse",
    has_fuse,
)
LOOP_DEVICES = Requirement(
    "this user cannot mount a file as a disk",
    "run the tests as root, outside a container or with --privileged",
    lambda: os.access("/dev/loop-control", os.W_OK),
)
IO_URING = Requirement(
    "the kernel refuses io_uring",
    "set the sysctl kernel.io_uring_disabled to 0; in a container, allow io_uring in the seccomp profile",
    has_io_uring,
)
NAMED_RUST = Requirement(
    f"lints differ between versions of Rust, and this one is not {RUST_VERSION}",
    f"rustup toolchain install {RUST_VERSION}, then set RUSTUP_TOOLCHAIN={RUST_VERSION}",
    lambda: succeeds(f"rustc --version | grep -F 'rustc {RUST_VERSION}.'"),
    is_tool=True,
)
CHROMIUM = Requirement(
    "Chromium is missing, and only Debian has a package for it",
    "install Chromium as /usr/bin/chromium",
    lambda: Path("/usr/bin/chromium").exists() or platform.freedesktop_os_release()["ID"] == "debian",
    is_tool=True,
)
NODE = Requirement(
    "the tools of the console need Node.js 26 or later",
    "put such a Node.js and npm into PATH (https://nodejs.org)",
    lambda: succeeds("command -v npm && node --eval 'process.exit(+(parseInt(process.versions.node) < 26))'"),
    is_tool=True,
)
JQ_1_6 = Requirement(
    "jq 1.6 is not installed",
    "install this version; Debian 12 has it",
    lambda: succeeds("jq --version | grep -Fx jq-1.6"),
    is_tool=True,
)
LONG_RUN = Requirement("this is not a long run", "add --long", lambda: "LEAT_TEST_LONG" in os.environ)
