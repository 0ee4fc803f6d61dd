"""Restarts a service with other builds. A test's first arguments are the program and nodectl."""
import tempfile
import unittest
from typing import Any

from harness import NODECTL, Node, run, until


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
        self.node.stop()
        self.start(**how)

    def try_ctl(self, *words: str, **how: Any) -> tuple[int, str]:
        status, output = run(NODECTL, '--admin', self.node.admin, *words, **how)
        return status, output.strip()

    def ctl(self, *words: str) -> str:
        status, output = self.try_ctl(*words)
        self.test.assertEqual(status, 0, output)
        return output

    def await_status(self, text: str) -> str:
        return str(until(lambda: text in (status := self.try_ctl('status')[1]) and status,
                         f'{text!r} in the status of {self.name}'))
