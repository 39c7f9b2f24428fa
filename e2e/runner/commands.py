"""Runs commands with a time limit and a log file."""

import os
import signal
import subprocess
import sys
import time
import uuid
from contextlib import suppress
from pathlib import Path

# The exit status of `timeout` when the time is up.
TIMED_OUT = 124
TAIL_LINES = 20
# This environment variable identifies the processes of a command, even after their parents have ended.
COMMAND_ID = "LEAT_TEST_COMMAND_ID"


def run_command(command: str, log: Path, minutes_max: float, *, is_interactive: bool = False) -> str | None:
    """Shows the output while the command runs. Returns an error message if the command fails.

    An interactive command can ask for the password of sudo. Any other command gets a process group, so that the time
    limit also ends its children, and the processes that it leaves behind are killed.
    """
    timeout = ["timeout", *(["--foreground"] if is_interactive else []), "--kill-after=30", f"{minutes_max}m"]
    command_id = str(uuid.uuid4())
    log.parent.mkdir(parents=True, exist_ok=True)
    # Unlike a pipe, a file cannot make the runner wait for a server that the command has left behind.
    with log.open("w") as output, log.open(errors="replace") as written:
        process = subprocess.Popen(
            [*timeout, "bash", "-c", command],
            env=os.environ | {COMMAND_ID: command_id},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )
        try:
            while process.poll() is None:
                time.sleep(0.05)
                sys.stdout.write(written.read())
        finally:
            process.terminate()
            status = process.wait()
            if not is_interactive:
                kill_orphans(command_id)
        sys.stdout.write(written.read())
    if status == 0:
        return None
    cause = f"timed out after {minutes_max} minutes" if status == TIMED_OUT else f"exit status {status}"
    return "\n".join([cause, *log.read_text(errors="replace").splitlines()[-TAIL_LINES:]])


def kill_orphans(command_id: str) -> None:
    """An interrupted test cannot kill its servers, and some of them do not end on SIGTERM.

    The daemons of the test cluster have their own sessions, and stay until the teardown.
    """
    variable = f"{COMMAND_ID}={command_id}".encode()
    for environment in Path("/proc").glob("[0-9]*/environ"):
        pid = int(environment.parent.name)
        # The process may have ended, or belong to another user.
        with suppress(OSError):
            if os.getsid(pid) == os.getsid(0) and variable in environment.read_bytes().split(b"\0"):
                os.kill(pid, signal.SIGKILL)
