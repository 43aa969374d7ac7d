"""One agent under one load: its processes, its folder and its sink."""
import argparse
import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from typing import Any, NamedTuple

from .agents import Agent
from .processes import MemorySampler, Process, host_cpu_seconds

MIB = 1 << 20
# What a scenario has measured, by the names of the columns. None: it couldn't be measured.
Figures = dict[str, float | None]


def note(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def get_json(url: str) -> Any:
    with urllib.request.urlopen(url, timeout=60) as answer:
        return json.load(answer)


def post(url: str) -> None:
    urllib.request.urlopen(url, data=b"", timeout=10).close()


def answers(where: str) -> bool:
    """Takes a URL or an address."""
    try:
        if where.startswith("http"):
            urllib.request.urlopen(where, timeout=2).close()
        else:
            host, _, port = where.rpartition(":")
            socket.create_connection((host, int(port)), 2).close()
    except OSError:
        return False
    return True


def wait_until(is_done: Callable[[], bool], seconds: float, step: float = 0.1) -> bool:
    end = time.monotonic() + seconds
    while not is_done():
        if time.monotonic() > end:
            return False
        time.sleep(step)
    return True


def per(amount: float, count: float) -> float | None:
    return amount / count if count else None


def certificate(folder: pathlib.Path) -> pathlib.Path:
    """Returns a file with a self-signed certificate for localhost, and its key."""
    file = folder / "localhost.pem"
    if not file.exists():
        file.write_bytes(subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
             "-days", "2", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
             "-keyout", "-", "-out", "-"], check=True, capture_output=True).stdout)
    return file


class Moment(NamedTuple):
    """The clock, and the CPU seconds so far of the agent, of the load and of the whole machine."""

    time: float
    agent: float
    load: float
    host: float

    def noise_since(self, before: "Moment") -> float:
        """Returns the time that other processes took, in cores."""
        others = (self.host - self.agent - self.load) - (before.host - before.agent - before.load)
        return max(0.0, others) / (self.time - before.time)


class Run(contextlib.ExitStack):
    """Whatever it has started ends when its `with` block is left."""

    def __init__(self, options: argparse.Namespace, agent: Agent) -> None:
        super().__init__()
        self.options = options
        self.agent = agent
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{agent.name}-", dir=options.work))
        if not options.keep:
            self.callback(shutil.rmtree, self.folder)
        self._load: list[Process] = []
        self._pem = str(certificate(options.work)) if options.tls else ""
        cpus = sorted(os.sched_getaffinity(0))
        is_pinned = 0 < options.cores < len(cpus)
        self.agent_cpus = set(cpus[:options.cores]) if is_pinned else None
        self._load_cpus = set(cpus[options.cores:]) if is_pinned else None

    def start_load(self, part: str, *arguments: object) -> Process:
        process = Process([self.options.loadgen, part, *arguments], self.folder / f"{part}.log",
                          {"LOADGEN_TLS": self._pem}, self._load_cpus)
        self.callback(process.stop)
        self._load.append(process)
        return process

    def start_sink(self, kind: str, *flags: str) -> str:
        """Returns the URL that the agent writes to."""
        port = free_port()
        self._sink = f"http://127.0.0.1:{port}"
        sink = self.start_load(kind, "-addr", f"127.0.0.1:{port}", "-latency", self.options.latency, *flags)
        if not wait_until(lambda: answers(f"{self._sink}/stats"), 10):
            raise RuntimeError(f"{kind} doesn't start: {sink.last_words()}")
        return f"https://localhost:{port}" if self._pem else self._sink

    def arrived(self, query: str = "") -> dict[str, float]:
        """Returns what the sink has counted."""
        return dict(get_json(f"{self._sink}/stats{query}"))

    def begin_outage(self) -> None:
        post(f"{self._sink}/control?code={self.options.outage_code}&for={self.options.outage}s")

    def wait_for_arrival(self, count: float, quiet_seconds: float) -> None:
        """Returns when so many items are there, or when none has come for a while."""
        last, since = -1.0, time.monotonic()

        def is_done() -> bool:
            nonlocal last, since
            if (unique := self.arrived()["unique"]) != last:
                last, since = unique, time.monotonic()
            return unique >= count or time.monotonic() - since > quiet_seconds

        wait_until(is_done, self.options.limit, 0.05)
        self.check_agent()

    def start_agent(self, job: str, is_loaded: Callable[[int], bool] = lambda _port: True,
                    **values: object) -> float:
        """Returns the seconds that it took to be ready."""
        port = free_port()
        command, ready_at = self.agent.launch(job, self.folder, port, self.options, values)
        environment = {"GOMAXPROCS": str(self.options.cores)} if self.options.cores else {}
        if self._pem:
            environment["SSL_CERT_FILE"] = self._pem
        self.process = Process(command, self.folder / "agent.log", environment, self.agent_cpus)
        self.callback(self.process.stop)
        self.memory = MemorySampler(self.process)
        self.callback(self.memory.stop)
        if not wait_until(lambda: not self.process.is_alive() or (answers(ready_at) and is_loaded(port)),
                          180, 0.002 if job == "idle" else 0.02):
            raise RuntimeError(f"{self.agent.name} doesn't get ready: {self.process.last_words()}")
        self.check_agent()
        return time.monotonic() - self.process.started

    def check_agent(self) -> None:
        if not self.process.is_alive():
            raise RuntimeError(f"{self.agent.name} has ended: {self.process.last_words()}")

    def now(self) -> Moment:
        load = sum(process.cpu_seconds() for process in self._load if process.is_alive())
        return Moment(time.monotonic(), self.process.cpu_seconds(), load + sum(os.times()[:4]),
                      host_cpu_seconds())
