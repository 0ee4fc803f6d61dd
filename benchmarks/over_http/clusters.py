"""Starts three durable nodes with a counter for each name: of understudy, or of Restate."""
import os
import shutil
import socket
import subprocess
import tempfile
import time
from contextlib import ExitStack
from http.client import HTTPConnection, HTTPException, HTTPResponse
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
RESTATE = ROOT / "build/restate"
RESTATE_PACKAGES = ["@restatedev/restate-server@1.8.1", "@restatedev/restate-sdk@1.18.4"]


def free_ports(count: int) -> list[int]:
    with ExitStack() as held:
        ports = [held.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                 for _ in range(count)]
    return ports


def insist(port: int, path: str, body: str = "", method: str = "POST") -> HTTPResponse:
    """Repeats a request until it succeeds, for at most 90 seconds."""
    until = time.monotonic() + 90
    while time.monotonic() < until:
        try:
            line = HTTPConnection("127.0.0.1", port, timeout=90)
            line.request(method, path, body, {"Content-Type": "application/json"} if body else {})
            response = line.getresponse()
            if response.status < 300:
                return response
        except (OSError, HTTPException):
            pass
        time.sleep(0.02)
    raise TimeoutError(f"{path} at port {port} keeps failing")


class Cluster:
    """The processes end, and their files go, when `stack` closes."""

    prefix: str  # of the routes, before the name

    def __init__(self, stack: ExitStack):
        self.stack = stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(
            dir=os.environ.get("UNDERSTUDY_BENCH_DIR"))))
        self.nodes: list[subprocess.Popen[bytes]] = []
        self.ports: list[int] = []

    def start(self, *command: object) -> subprocess.Popen[bytes]:
        process = self.stack.enter_context(subprocess.Popen(
            [str(word) for word in command], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.stack.callback(process.kill)
        return process


class Understudy(Cluster):
    prefix = "/actors/counter"

    @staticmethod
    def install() -> None:
        subprocess.run([ROOT / "tools/setup", "--benchmarks"], check=True)
        subprocess.run([ROOT / "tools/build", "counter_service"], check=True)

    def __init__(self, stack: ExitStack,
                 program: Path = ROOT / "build/release/benchmarks/counter_service"):
        super().__init__(stack)
        ports = free_ports(6)
        self.ports, links = ports[:3], [f"127.0.0.1:{port}" for port in ports[3:]]
        for number, (port, link) in enumerate(zip(self.ports, links)):
            data = self.folder / f"n{number}"
            data.mkdir()
            self.nodes.append(self.start(
                program, "--name", data.name,
                "--expect", 3, "--seed", ",".join(links), "--listen", link,
                "--http", f"127.0.0.1:{port}", "--data", data))


class Restate(Cluster):
    """Its handlers run in a fourth process. The data has two replicas."""

    prefix = "/counter"

    @staticmethod
    def install() -> None:
        found = subprocess.getoutput("npm --version >/dev/null && node --version")
        if not found.startswith("v") or int(found[1:].partition(".")[0]) < 26:
            raise SystemExit(f"Restate needs npm and Node.js 26 or later in PATH; found: {found}")
        if not (RESTATE / "node_modules").exists():
            subprocess.run(["npm", "install", "--ignore-scripts", "--prefix", str(RESTATE),
                            *RESTATE_PACKAGES], check=True)
        shutil.copy(HERE / "counter.mjs", RESTATE)

    def __init__(self, stack: ExitStack):
        super().__init__(stack)
        handlers, *ports = free_ports(10)
        self.ports, links, admins = ports[:3], ports[3:6], ports[6:]
        self.start("env", "RESTATE_LOGGING=ERROR", "node", RESTATE / "counter.mjs", handlers)
        program = next(RESTATE.glob("node_modules/@restatedev/*-linux-*/bin/restate-server"))
        for number in range(3):
            config = self.folder / f"r{number}.toml"
            config.write_text(f"""
                node-name = "r{number}"
                base-dir = "{self.folder}"
                bind-ip = "127.0.0.1"
                bind-port = {links[number]}
                listen-mode = "tcp"
                advertised-address = "http://127.0.0.1:{links[number]}"
                auto-provision = {str(number == 0).lower()}
                default-replication = 2
                disable-telemetry = true
                log-filter = "warn"
                metadata-client.addresses = {[f"http://127.0.0.1:{link}" for link in links]}
                ingress.bind-port = {self.ports[number]}
                admin.bind-port = {admins[number]}
                """)
            self.nodes.append(self.start(program, "--config-file", config))
        insist(admins[0], "/deployments", f'{{"uri": "http://127.0.0.1:{handlers}"}}')
