"""The archives with the data of a release, and the checks that they contain.

An archive has the directory of each node (`a`, `b`, `c`), the backups (`*.backup`), and the file
`checks.json`. `record` writes it, and `stored_data` reads it.
"""
import json
import re
import shutil
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Literal

import requests

from harness import NODECTL, PATIENCE, PROJECT, Node, connect, run

ARCHIVES = PROJECT / 'tests/system/releases/archives'
PROTOCOL, OLDEST_PROTOCOL = map(int, re.findall(
    r'protocol_(?:newest|oldest) = (\d+)',
    (PROJECT / 'include/understudy/detail/base/core/versions/protocol_version.hpp').read_text()))

# The addresses in the stored rosters. No other test uses them.
LINKS = {'a': '127.0.77.1:9377', 'b': '127.0.77.2:9377', 'c': '127.0.77.3:9377'}

# Log time stands still in an archive, so a test uses up less than this of a stored time.
SECONDS_OF_A_TEST = 600

# read: holds at any time. write: runs once, at the start. written: holds after the writes.
# use: runs last, because it changes the data. await: holds some time after the update.
Step = Literal['read', 'write', 'written', 'use', 'await']
Source = Literal['directory', 'backup']


@dataclass
class Check:
    """An HTTP request such as `GET /kv/a`, or the arguments of nodectl, with the expected reply.

    For nodectl, `reply` is a regular expression. For HTTP, it is the body, or a part of its JSON.
    """
    step: Step
    request: str | list[str]
    reply: Any = None
    status: int = 200
    body: Any = None
    headers: dict[str, str] = field(default_factory=dict)
    reply_headers: dict[str, str | float] = field(default_factory=dict)
    only_from: Source | None = None

    def fault_at(self, node: Node) -> str:
        """Sends the request. Returns the reply if it is wrong, and otherwise an empty string."""
        if isinstance(self.request, list):
            status, output = run(NODECTL, '--admin', node.admin, *self.request)
            is_right = status == 0 and re.search(self.reply, output, re.S)
            return '' if is_right else f'{self} got status {status} and: {output}'
        got = send(node, self.request, self.body, self.headers)
        if got.status_code == self.status and contains(dict(got.headers), self.reply_headers):
            is_text = self.reply is None or isinstance(self.reply, str)
            if self.reply is None or contains(text_of(got) if is_text else got.json(), self.reply):
                return ''
        return f'{self} got status {got.status_code}, {got.headers} and: {got.text}'


def send(node: Node, request: str, body: Any = None,
         headers: dict[str, str] | None = None) -> requests.Response:
    """Sends a string as the bytes of its code points, and any other body as JSON."""
    method, path = request.split()
    url = node.admin_url if path.startswith('/admin/') else node.url
    content = {'data': body.encode('latin-1')} if isinstance(body, str) else {'json': body}
    with connect() as http:
        return http.request(method, url + path, headers=headers, timeout=PATIENCE, **content)


def status_of(node: Node) -> Any:
    return send(node, 'GET /admin/status').json()


def text_of(response: requests.Response) -> str:
    return str(response.content.decode('latin-1'))


def contains(actual: Any, wanted: Any) -> bool:
    """Returns true if `actual` has all fields of `wanted`. A float is a time that runs out."""
    if isinstance(wanted, dict):
        return all(key in actual and contains(actual[key], part) for key, part in wanted.items())
    if isinstance(wanted, list):
        return len(actual) == len(wanted) and all(map(contains, actual, wanted))
    if isinstance(wanted, float):
        return wanted - SECONDS_OF_A_TEST < float(actual) <= wanted + 1
    return bool(actual == wanted)


def pack(name: str, checks: list[Check]) -> Path:
    """Stores the working directory. The unused part of each log file becomes a hole."""
    Path('checks.json').write_text(
        '[\n' + ',\n'.join(json.dumps(asdict(one)) for one in checks) + '\n]\n')
    for segment in Path().glob('*/segment-*'):
        subprocess.run(['cp', '--sparse=always', '--reflink=never', segment, 'sparse'], check=True)
        Path('sparse').replace(segment)
    archive = ARCHIVES / f'{name}.tar.gz'
    subprocess.run(['tar', '--sparse', '--sort=name', '--owner=0', '--group=0', '-czf', archive,
                    *sorted(Path().iterdir())], check=True)
    return archive


def unpack(archive: Path) -> list[Check]:
    shutil.unpack_archive(archive)
    return [Check(**one) for one in json.loads(Path('checks.json').read_text())]


@contextmanager
def refusing_links() -> Iterator[None]:
    """Occupies the stored addresses without listening, so that calls to them reach nobody."""
    with ExitStack() as sockets:
        for link in LINKS.values():
            host, port = link.split(':')
            one = sockets.enter_context(socket.socket())
            one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # tests may run in parallel
            one.bind((host, int(port)))
        yield


@contextmanager
def bank(unreachable_for: str = '') -> Iterator[str]:
    """Runs the bank of the order service, and returns its URL. It charges all other cards."""
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            form = self.rfile.read(int(self.headers['Content-Length'])).decode()
            self.send_response_only(503 if f'card={unreachable_for}' in form.split('&') else 200)
            self.end_headers()

    with ThreadingHTTPServer(('127.0.0.1', 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f'http://127.0.0.1:{server.server_port}'
        finally:
            server.shutdown()
