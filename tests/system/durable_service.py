"""Restarts a service with other builds. A test's first arguments are the program and nodectl."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / 'node_program'))
from real_nodes import Node, until  # noqa: E402

__all__ = ['DurableService', 'run', 'until']


def run(*command: str, **how: Any) -> tuple[int, str]:
    """Returns the exit status and the whole output."""
    done = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          **how)
    return done.returncode, done.stdout.strip()


class DurableService:
    """One member, whose directory lasts until the end of the test."""

    def __init__(self, test: unittest.TestCase, name: str, *flags: str, **how: Any) -> None:
        self.test, self.name = test, name
        self.flags = ['--name', name, '--admin', '127.0.0.1:0', '--insecure', *flags,
                      '--data', test.enterContext(tempfile.TemporaryDirectory())]
        self.start(**how)

    def start(self, **how: Any) -> None:
        self.node = Node(*self.flags, **how)
        self.test.addCleanup(self.node.kill)

    def restart(self, **how: Any) -> None:
        self.node.process.terminate()
        self.test.assertEqual(self.node.process.wait(), 0)
        self.start(**how)

    def try_ctl(self, *words: str, **how: Any) -> tuple[int, str]:
        address = self.node.admin_url.removeprefix('http://')
        return run(sys.argv[2], '--admin', address, *words, **how)

    def ctl(self, *words: str) -> str:
        status, output = self.try_ctl(*words)
        self.test.assertEqual(status, 0, output)
        return output

    def await_status(self, text: str) -> str:
        return str(until(lambda: text in (status := self.try_ctl('status')[1]) and status))
