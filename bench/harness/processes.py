"""Starts processes, and reads from /proc what they cost."""
import contextlib
import os
import pathlib
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Sequence
from typing import NamedTuple

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


class Memory(NamedTuple):
    """Resident bytes. The anonymous ones exclude the pages of the program's file."""

    resident: int
    anonymous: int


def family_of(pid: int) -> list[int]:
    family = [pid]
    for member in family:
        with contextlib.suppress(OSError):
            for task in pathlib.Path(f"/proc/{member}/task").iterdir():
                family += map(int, (task / "children").read_text().split())
    return family


def host_cpu_seconds() -> float:
    user, nice, system, _idle, _iowait, *rest = map(
        int, pathlib.Path("/proc/stat").read_text().split()[1:9])
    return (user + nice + system + sum(rest)) / TICKS_PER_SECOND


class Process:
    """A program that writes to a log file. It is ended by its own id."""

    def __init__(self, command: Sequence[object], log: pathlib.Path, environment: dict[str, str],
                 cpus: set[int] | None) -> None:
        self.started = time.monotonic()
        self.log = log
        with log.open("wb") as file:
            self._child = subprocess.Popen(
                [str(word) for word in command], stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                env=os.environ | environment, cwd=log.parent, start_new_session=True,
                preexec_fn=(lambda: os.sched_setaffinity(0, cpus)) if cpus else None)
        self.pid = self._child.pid

    def is_alive(self) -> bool:
        return self._child.poll() is None

    def wait(self, seconds: float) -> str:
        """Returns what it has written."""
        if self._child.wait(seconds) != 0:
            raise RuntimeError(self.last_words())
        return self.log.read_text()

    def stop(self) -> None:
        self._child.send_signal(signal.SIGTERM)
        try:
            self._child.wait(8)
        except subprocess.TimeoutExpired:
            self._child.kill()
            self._child.wait()

    def last_words(self) -> str:
        return self.log.read_bytes()[-1500:].decode(errors="replace")

    def cpu_seconds(self) -> float:
        """User and system time, with that of its children."""
        ticks = 0
        for pid in family_of(self.pid):
            with contextlib.suppress(OSError):
                fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
                ticks += sum(map(int, fields[11:15]))
        return ticks / TICKS_PER_SECOND

    def memory(self) -> Memory:
        kibibytes = {"VmRSS": 0, "RssAnon": 0}
        for pid in family_of(self.pid):
            with contextlib.suppress(OSError):
                for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
                    name, _, value = line.partition(":")
                    if name in kibibytes:
                        kibibytes[name] += int(value.split()[0])
        return Memory(kibibytes["VmRSS"] * 1024, kibibytes["RssAnon"] * 1024)


class MemorySampler:
    """Looks at the memory of a process five times a second."""

    def __init__(self, process: Process) -> None:
        self._process = process
        self._samples: list[tuple[float, Memory]] = []
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._sample, daemon=True)
        self._thread.start()

    def _sample(self) -> None:
        while not self._ended.is_set():
            if (memory := self._process.memory()).resident:
                self._samples.append((time.monotonic(), memory))
            self._ended.wait(0.2)

    def figures(self, since: float = 0) -> dict[str, float]:
        seen = [memory for at, memory in self._samples if at >= since] or [self._process.memory()]
        return {"rss_avg": statistics.fmean(memory.resident for memory in seen),
                "rss_peak": max(memory.resident for memory in seen),
                "anon_avg": statistics.fmean(memory.anonymous for memory in seen),
                "anon_peak": max(memory.anonymous for memory in seen)}

    def stop(self) -> None:
        self._ended.set()
        self._thread.join()
