"""Limits the writes of processes to those of an ordinary cloud volume, with a control group. Needs root.

The limits apply to the requests that the processes make, including their flushes. They leave out the file system's own
journal and, in version 1 of control groups, background writes from the page cache.
"""

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

OPERATIONS_PER_SECOND = 3_000
BYTES_PER_SECOND = 125_000_000
GROUPS = Path("/sys/fs/cgroup")


def disk_of(directory: Path) -> str:
    """The major and minor number of the whole disk, because a partition takes no limits."""
    number = directory.stat().st_dev
    device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    return ((device.parent if (device / "partition").exists() else device) / "dev").read_text().strip()


def group_of(process: int, controller: str) -> str:
    """The path in the hierarchy of a controller. That of version 2 has an empty name."""
    lines = (line.split(":", 2) for line in Path(f"/proc/{process}/cgroup").read_text().splitlines())
    return next(path for _, controllers, path in lines if controller in controllers.split(",")).lstrip("/")


@contextlib.contextmanager
def cloud_disk(directory: Path, processes: list[int]) -> Iterator[None]:
    disk, controller = disk_of(directory), "blkio" if (GROUPS / "blkio").is_dir() else ""
    if controller:
        limits = {
            "blkio.throttle.write_iops_device": f"{disk} {OPERATIONS_PER_SECOND}",
            "blkio.throttle.write_bps_device": f"{disk} {BYTES_PER_SECOND}",
        }
    else:
        limits = {"io.max": f"{disk} wiops={OPERATIONS_PER_SECOND} wbps={BYTES_PER_SECOND}"}
    former = GROUPS / controller / group_of(processes[0], controller)
    group = GROUPS / controller / f"leat-bench-{os.getpid()}"
    group.mkdir()
    try:
        for name, limit in limits.items():
            (group / name).write_text(limit)
        for process in processes:
            (group / "cgroup.procs").write_text(str(process))
        yield
    finally:
        for member in (group / "cgroup.procs").read_text().split():
            (former / "cgroup.procs").write_text(member)
        group.rmdir()
