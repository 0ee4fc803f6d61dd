"""Starts processes of the node program for the Python tests of this directory."""
import re
import socket
import subprocess
import sys
import tempfile
import unittest

import requests

NODE = sys.argv[1]
PATIENCE = 60


def until(condition):
    """Returns the first true result. The timeout of ctest ends a futile wait."""
    while not (result := condition()):
        pass
    return result


def free_port():
    with socket.create_server(('127.0.0.1', 0)) as unused:
        return unused.getsockname()[1]


class Node:
    def __init__(self, *flags):
        self.link = f'127.0.0.1:{free_port()}'
        self.log = tempfile.NamedTemporaryFile('r')
        with open(self.log.name, 'a') as log:
            self.process = subprocess.Popen(
                [NODE, '--listen', self.link, '--http', '127.0.0.1:0', '--drain', '0',
                 '--no-polling', *flags], stderr=log)
        self.port = int(until(self.logged_port))
        self.url = f'http://127.0.0.1:{self.port}'
        until(lambda: self.call('GET', '/readyz').ok)

    def logged_port(self):
        self.log.seek(0)
        text = self.log.read()
        assert self.process.poll() is None, text
        found = re.search(r'event=serving.* http=\S+:(\d+) ', text)
        return found and found[1]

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


def main():
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
