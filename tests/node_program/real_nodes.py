"""Starts processes of the node program for the Python tests of this directory."""
import contextlib
import os
import random
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import requests

NODE = sys.argv[1]
PATIENCE = 60
PORTS = iter(random.sample(range(10_000, 30_000), 1_000))
PROJECT = Path(__file__).resolve().parents[2]
NGINX = shutil.which(
    'nginx', path=f'{os.environ["PATH"]}:/usr/sbin:{PROJECT}/build/unpacked/nginx/usr/sbin')

# Only the places of files differ from the defaults.
NGINX_CONF = '''
daemon off; master_process off; pid pid; events {}
http {
  access_log off; client_body_temp_path 1; proxy_temp_path 2;
  fastcgi_temp_path 3; uwsgi_temp_path 4; scgi_temp_path 5;
  %s
}'''


def until(condition):
    """Returns the first true result. The timeout of ctest ends a futile wait."""
    while not (result := condition()):
        pass
    return result


def free_port():
    """Returns a port below the ephemeral ones, so that no outgoing connection takes it."""
    for port in PORTS:
        with contextlib.suppress(OSError), socket.socket() as probe:
            probe.bind(('127.0.0.1', port))
            return port
    raise OSError('no port is free')


class Node:
    def __init__(self, *flags, http_port=0, waits=True, **how):
        self.link = f'127.0.0.1:{free_port()}'
        self.log = tempfile.NamedTemporaryFile('r')
        with open(self.log.name, 'a') as log:
            self.process = subprocess.Popen(
                [NODE, '--listen', self.link, '--http', f'127.0.0.1:{http_port}', '--drain', '0',
                 '--no-polling', *flags], stderr=log, **how)
        serving = until(self.logged_ports)
        self.port, self.admin_url = int(serving[1]), f'http://{serving[2]}'
        self.url = f'http://127.0.0.1:{self.port}'
        if waits:
            self.await_readiness()

    def await_readiness(self):
        until(lambda: self.call('GET', '/readyz').ok)

    def logged_ports(self):
        runs = self.process.poll() is None  # first, so that the text has a node's last words
        self.log.seek(0)
        text = self.log.read()
        assert runs, text
        return re.search(r'event=serving.* http=\S+:(\d+) (?:admin=(\S+))?.*\n', text)

    def connect(self):
        http = requests.Session()
        http.trust_env = False  # ignore the proxies of this host
        return http

    def call(self, method, path, **details):
        with self.connect() as http:
            return http.request(method, self.url + path, timeout=PATIENCE, **details)

    def begin(self, method, path, headers=None):
        """Sends a request, and returns its connection without reading from it."""
        line = socket.create_connection(('127.0.0.1', self.port), PATIENCE)
        fields = ''.join(f'{name}: {value}\r\n' for name, value in (headers or {}).items())
        line.sendall(f'{method} {path} HTTP/1.1\r\nHost: a\r\n{fields}\r\n'.encode())
        return line

    def metric(self, name):
        return float(re.search(f'^{name} (.*)', self.call('GET', '/metrics').text, re.M)[1])

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.log.close()


def need_nginx():
    if not NGINX:
        print('nginx is missing; run tools/setup --tests')
        sys.exit(77)


def start_nginx(test, port, servers):
    """Runs nginx until the end of a test. Returns its URL once a node is ready behind it."""
    place = Path(test.enterContext(tempfile.TemporaryDirectory()))
    (place / 'conf').write_text(NGINX_CONF % servers)
    nginx = test.enterContext(subprocess.Popen([NGINX, '-p', place, '-c', 'conf', '-e', 'stderr']))
    test.addCleanup(nginx.kill)
    url = f'http://127.0.0.1:{port}'
    while nginx.poll() is None:
        try:
            if test.http.get(url + '/readyz').ok:
                return url
        except requests.ConnectionError:
            pass
    test.fail('nginx has ended')


def main():
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
