"""What the disk and the processors allow."""

import json

from .harness import DATA, ROOT, Load, Result, run


def disk(load: Load, copies: int) -> Result:
    """Four jobs write durably to new files, whose space is allocated but not yet written."""
    mebibytes = max(1, copies * load.measured * load.shape.record_bytes // 4 >> 20)
    files = ["--name=new", f"--directory={DATA}", "--numjobs=4", f"--size={mebibytes}m", "--fallocate=native"]
    writes = ["--rw=write", "--bs=512k", "--ioengine=psync", "--direct=1", "--sync=dsync"]
    output = run("fio", *files, *writes, "--group_reporting", "--output-format=json")
    # fio can print other messages before its report.
    return Result(json.loads(output[output.index("{") :])["jobs"][0]["write"]["bw_bytes"] / copies / 1e6)


def loopback(_load: Load) -> Result:
    return Result(float(run(ROOT / "target/release/bench", "--dir", DATA, "loopback").split()[-2]))
