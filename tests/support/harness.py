"""Starts and awaits processes for the Python tests. Each of their folders has a link to this file.

The first arguments of a test are programs: `node` or a service, and then any others. When the test
ends, the harness kills its processes. A futile wait or a failed script shows their last log lines.
"""
# mypy: disable-error-code="import"
import atexit
import contextlib
import inspect
import itertools
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, TypeVar

import requests

T = TypeVar('T')
Word = str | Path

PROJECT = Path(__file__).resolve().parents[2]
PROGRAMS = [os.path.abspath(word) for word in itertools.takewhile(os.path.isfile, sys.argv[1:])]
NODE = next(iter(PROGRAMS), '<the arguments name no program>')
NODECTL = next((one for one in PROGRAMS if one.endswith('/nodectl')),
               '<the arguments name no nodectl>')

PATIENCE = 60  # seconds for one request
DEADLINE = 120  # seconds for one wait

# The gap has the fixed ports of tests/docs/commands.
_free_range: list[int] = [*range(10_000, 17_000), *range(20_000, 32_000)]
_ports = iter(random.sample(_free_range, 1_000))
_scratch = tempfile.TemporaryDirectory()
_processes: list['Process'] = []  # all that the test has not killed


# --- Waits ----------------------------------------------------------------------------------------

class WaitError(AssertionError):
    def __init__(self, text: str) -> None:
        super().__init__(f'{text}\n{last_log_lines()}')


def last_log_lines() -> str:
    return '\n'.join(line for one in _processes[:]
                     for line in [f'--- {one.name}', *one.log().splitlines()[-20:]])


def until(condition: Callable[[], T | None], what: object = None, *, seconds: float = DEADLINE,
          pause: float = 0.05, needs: Sequence['Process'] = ()) -> T:
    """Returns the first true result. Fails after `seconds`, or when a process of `needs` exits.

    The error shows `what`, or else the source of the condition.
    """
    deadline = time.monotonic() + seconds
    while True:
        exited = [one for one in needs if not one.runs()]  # first, so that the last line counts
        if result := condition():
            return result
        if exited or time.monotonic() > deadline:
            cause = f'{exited[0].name} exited with {exited[0].wait()}' if exited else 'time ran out'
            raise WaitError(f'{cause} in the wait for: '
                            f'{what or inspect.getsource(condition).strip()}')
        time.sleep(pause)


# --- Commands -------------------------------------------------------------------------------------

def run(*command: Word, **how: Any) -> tuple[int, str]:
    """Returns the exit status and the whole output. `how` has arguments for subprocess.run."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=DEADLINE, **how)
    return done.returncode, done.stdout.decode(errors='replace').rstrip('\n')


def expect(status: int, pattern: str, *words: Word, program: Word = NODECTL,
           **how: Any) -> re.Match[str]:
    """Runs nodectl, and checks its exit status and its output. A dot matches a line break too."""
    actual, output = run(program, *words, **how)
    match = re.search(pattern, output, re.S)
    assert match and actual == status, (
        f'{words}: expected status {status} and {pattern!r}, but got {actual} and:\n{output}')
    return match


def until_shown(pattern: str, *words: Word, needs: Sequence['Process'] = ()) -> re.Match[str]:
    """Repeats nodectl until it succeeds with an output that matches."""
    what = [pattern, *words, '']  # ends with the last output

    def matches() -> re.Match[str] | None:
        status, what[-1] = run(NODECTL, *words)
        return re.search(pattern, str(what[-1]), re.S) if status == 0 else None
    return until(matches, what, needs=needs)


def enter_scratch_directory() -> None:
    """Changes to an empty directory that lasts until the end of the test."""
    os.chdir(tempfile.mkdtemp(dir=_scratch.name))


def free_port() -> int:
    """Returns a port below the ephemeral ones, so that no outgoing connection takes it."""
    for port in _ports:
        with contextlib.suppress(OSError), socket.socket() as probe:
            probe.bind(('127.0.0.1', port))
            return port
    raise OSError('no port is free')


def connect() -> requests.Session:
    http = requests.Session()
    http.trust_env = False  # ignore the proxies of this host
    return http


def is_ready(url: str) -> bool:
    with contextlib.suppress(requests.ConnectionError), connect() as http:
        return bool(http.get(url + '/readyz', timeout=PATIENCE).ok)
    return False


# --- Processes ------------------------------------------------------------------------------------

class Process:
    """A program in the background, whose output is its log. `how` has arguments for Popen."""

    def __init__(self, *command: Word, name: str = '', **how: Any) -> None:
        self.name = name or Path(command[0]).name
        log, self._log = tempfile.mkstemp(dir=_scratch.name)
        self.process = subprocess.Popen(command, stdout=log, stderr=log, **how)
        os.close(log)
        _processes.append(self)

    def log(self) -> str:
        return Path(self._log).read_text(errors='replace')

    def await_log(self, pattern: str) -> re.Match[str]:
        return until(lambda: re.search(pattern, self.log()),
                     f'{pattern!r} in the log of {self.name}', pause=0.02, needs=[self])

    def runs(self) -> bool:
        return self.process.poll() is None

    def wait(self) -> int:
        """Returns the exit status."""
        until(lambda: not self.runs(), f'the exit of {self.name}', pause=0.02)
        return self.process.returncode

    def signal(self, number: int) -> None:
        self.process.send_signal(number)

    def pause(self) -> None:
        self.signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.signal(signal.SIGCONT)

    def stop(self) -> None:
        """Sends SIGTERM, and expects a clean exit."""
        self.process.terminate()
        assert self.wait() == 0, f'{self.name} exited with {self.wait()}:\n{self.log()}'

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        with contextlib.suppress(ValueError):
            _processes.remove(self)


class Node(Process):
    """`node` or a service, on free ports of loopback. Returns when it is ready, unless not `waits`.

    `link` is its address for other nodes. With an empty `link`, the node chooses that address.
    It runs in memory, unless `flags` have `--data` or `--in-memory=false`.
    """

    def __init__(self, *flags: Word, command: Sequence[Word] = (NODE,), link: str | None = None,
                 http_port: int = 0, waits: bool = True, polls: bool = False, **how: Any) -> None:
        self.flags, self.command, self.polls = flags, command, polls
        self.link = f'127.0.0.1:{free_port()}' if link is None else link
        usual = ['--http', f'127.0.0.1:{http_port}']
        usual += ['--listen', self.link] if self.link else []
        usual += [] if '--drain' in flags else ['--drain', '0']
        has_place = any(str(one).startswith(('--data', '--in-memory')) for one in flags)
        usual += [] if has_place else ['--in-memory']
        usual += [] if polls else ['--no-polling']
        name = dict(itertools.pairwise(flags)).get('--name', f'the node at {self.link}')
        super().__init__(*command, *usual, *flags, name=str(name), **how)
        try:
            self.serving = serving(self)
        except WaitError:
            self.kill()  # no test has this node, so none can clean it up
            raise
        self.port = int(self.serving['http'].rpartition(':')[2])
        self.http, self.admin = f'127.0.0.1:{self.port}', self.serving.get('admin', '')
        self.url, self.admin_url = f'http://{self.http}', f'http://{self.admin}'
        if waits:
            self.await_readiness()

    def restart(self, *flags: Word, **how: Any) -> None:
        """Kills the node if it runs, and starts it at the same link. `flags` replace its flags."""
        self.kill()
        usual: dict[str, Any] = {'command': self.command, 'link': self.link, 'polls': self.polls}
        Node.__init__(self, *(flags or self.flags), **usual | how)

    def await_readiness(self) -> None:
        until(lambda: is_ready(self.url), f'the readiness of {self.name}', needs=[self])

    def call(self, method: str, path: str, **details: Any) -> requests.Response:
        with connect() as http:
            return http.request(method, self.url + path, timeout=PATIENCE, **details)

    def begin(self, method: str, path: str, headers: dict[str, str] | None = None) -> socket.socket:
        """Sends a request, and returns its connection without reading from it."""
        line = socket.create_connection(('127.0.0.1', self.port), PATIENCE)
        fields = ''.join(f'{name}: {value}\r\n' for name, value in (headers or {}).items())
        line.sendall(f'{method} {path} HTTP/1.1\r\nHost: localhost\r\n{fields}\r\n'.encode())
        return line

    def metric(self, name: str) -> float:
        return float(re.findall(f'^{name} (.*)', self.call('GET', '/metrics').text, re.M)[0])

    def get(self, key: str) -> str:
        return str(self.call('GET', f'/kv/{key}').text)

    def put(self, key: str, value: str) -> None:
        got = self.call('PUT', f'/kv/{key}', data=value)
        assert got.status_code in (200, 201), f'{self.name} refused {key}: {got.text}'

    def expect(self, status: int, pattern: str, *words: Word) -> re.Match[str]:
        return expect(status, pattern, '--admin', self.admin, *words)

    def until_shown(self, pattern: str, *words: Word) -> re.Match[str]:
        return until_shown(pattern, '--admin', self.admin, *words, needs=[self])


def serving(process: Process) -> dict[str, str]:
    """Waits until a node serves, and returns the fields of that log line."""
    return dict(re.findall(r'(\w+)=(\S+)', process.await_log(r'.*event=serving.*\n')[0]))


def named(name: str, durable: bool = False) -> list[str]:
    """Returns the flags for a name and an admin port. A durable node gets the directory `name`."""
    if durable:
        Path(name).mkdir(exist_ok=True)
    return ['--name', name, '--admin', '127.0.0.1:0', *(['--data', name] if durable else [])]


def start(name: str, *flags: Word, durable: bool = False, **how: Any) -> Node:
    """Starts a node with an admin port, for a cluster of three voters."""
    return Node(*named(name, durable), '--max-voters', '3', *flags, polls=True, **how)


def cluster(names: Sequence[str], **how: Any) -> list[Node]:
    """Starts at least three nodes, and returns when three of them vote."""
    first = start(names[0], '--found', **how)
    nodes = [first, *(start(name, '--seed', first.link, **how) for name in names[1:])]
    first.until_shown(r'leads in term \d+, 3 vote', 'status')
    return nodes


def kill(*processes: Process) -> None:
    """Kills the processes at the same moment, so that none reacts to the loss of another."""
    for one in processes:
        one.pause()
    for one in processes:
        one.kill()


# --- nginx ----------------------------------------------------------------------------------------

NGINX = shutil.which(
    'nginx', path=f'{os.environ["PATH"]}:/usr/sbin:{PROJECT}/build/unpacked/nginx/usr/sbin') or ''

# Only the places of files differ from the defaults.
NGINX_CONF = '''
daemon off; master_process off; pid pid; events {}
http {
  access_log off; client_body_temp_path 1; proxy_temp_path 2;
  fastcgi_temp_path 3; uwsgi_temp_path 4; scgi_temp_path 5;
  %s
}'''


def need_nginx() -> None:
    if not NGINX:
        print('nginx is missing; run tools/setup --tests')
        sys.exit(77)


def start_nginx(test: unittest.TestCase, port: int, servers: str) -> str:
    """Runs nginx until the end of a test. Returns its URL once a node is ready behind it."""
    place = Path(tempfile.mkdtemp(dir=_scratch.name))
    (place / 'conf').write_text(NGINX_CONF % servers)
    nginx = Process(NGINX, '-p', place, '-c', 'conf', '-e', 'stderr')
    test.addCleanup(nginx.kill)
    url = f'http://127.0.0.1:{port}'
    until(lambda: is_ready(url), needs=[nginx])
    return url


# --- The start and the end of a test --------------------------------------------------------------

def main() -> None:
    """Runs the script's unittest cases. The arguments after the programs select among them."""
    unittest.main(argv=sys.argv[:1] + sys.argv[1 + len(PROGRAMS):], testRunner=_Runner)


def _show_logs(error: BaseException) -> None:
    if not isinstance(error, WaitError):  # which contains them
        print(last_log_lines(), file=sys.stderr)


class _Result(unittest.TextTestResult):
    """Shows the logs at each failure, before the cleanup of the case kills its processes."""

    def addFailure(self, test: unittest.TestCase, err: Any) -> None:
        _show_logs(err[1])
        super().addFailure(test, err)

    def addError(self, test: unittest.TestCase, err: Any) -> None:
        _show_logs(err[1])
        super().addError(test, err)


class _Runner(unittest.TextTestRunner):
    resultclass = _Result


def _report(kind: type[BaseException], error: BaseException, trace: Any) -> None:
    _show_logs(error)
    sys.__excepthook__(kind, error, trace)


def _clean_up() -> None:
    kill(*_processes)
    _scratch.cleanup()


sys.excepthook = _report
atexit.register(_clean_up)
for _number in signal.SIGTERM, signal.SIGHUP:  # they end the test as Ctrl-C does, with the cleanup
    if signal.getsignal(_number) == signal.SIG_DFL:
        signal.signal(_number, signal.default_int_handler)
for _word in sys.argv[1:]:
    if '/' in _word and not os.path.exists(_word):
        sys.exit(f'{_word} does not exist')
