"""Runs commands that leave processes behind."""

import os
import select
import signal
import tempfile
import unittest
from pathlib import Path

from e2e.runner.commands import run_command


class OrphanTest(unittest.TestCase):
    def is_killed(self, launcher: str, seconds_max: float) -> bool:
        """Whether a server that ignores SIGTERM ends with the command that has started it."""
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        pid_file, pipe = directory / "pid", directory / "pipe"
        # The pipe reaches its end when the server, its only writer, has ended.
        os.mkfifo(pipe)
        reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        server = f"""{launcher} bash -c 'trap "" TERM; echo $$ >{pid_file}; exec sleep 60' >{pipe}"""
        command = f"{server} & until [ -s {pid_file} ]; do sleep 0.01; done"
        self.assertIsNone(run_command(command, directory / "log", minutes_max=1))
        ended, _, _ = select.select([reader], [], [], seconds_max)
        if not ended:
            os.kill(int(pid_file.read_text()), signal.SIGKILL)
        return bool(ended)

    def test_a_server_in_its_own_process_group_is_killed(self) -> None:
        self.assertTrue(self.is_killed("set -m;", seconds_max=30))

    def test_a_daemon_in_its_own_session_stays(self) -> None:
        self.assertFalse(self.is_killed("setsid", seconds_max=0.2))
