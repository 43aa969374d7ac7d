"""Provides the writers, the sink and the tormentor of log_torture_test.py.

A line contains the name of its file and its number there, and its remaining text is computed from
them. So the sink recognizes each line, and notices lines that are torn or made up."""
import bz2
import collections
import dataclasses
import gzip
import hashlib
import itertools
import math
import os
import pathlib
import random
import re
import signal
import subprocess
import threading
import time

from http_targets import Quiet, Server, sink
from peers import http

LINE = re.compile(r"file (\d+) line (\d+) (x*)\Z")
# Each file of some logs begins with one of these.
HEADERS = ("time,level,text", "column," * 200)
WORKER_NAME = "app.77.log"


def line_of(index, number):
    return f"file {index} line {number} {'x' * (number * 7919 % 173)}"


def zstd_frame(data):
    """Returns a frame of raw blocks (RFC 8878), which needs no library."""
    blocks = [data[at:at + 1024] for at in range(0, len(data), 1024)]
    return b"\x28\xb5\x2f\xfd\0\0" + b"".join((len(b) << 3).to_bytes(3, "little") + b for b in blocks) + b"\1\0\0"


COMPRESSIONS = {".gz": gzip.compress, ".bz2": bz2.compress, ".zst": zstd_frame}
# `body` and `content` are hashes. A request that is recovered after a kill may have its entries in another body.
Arrival = collections.namedtuple("Arrival", "time body content run")
# A header has no number. `request` is the content of its Arrival.
Entry = collections.namedtuple("Entry", "file number read_at labels request")


@dataclasses.dataclass
class Run:
    """Describes one process of alloy."""
    ended_at: float = math.inf
    is_killed: bool = False
    last_body: bytes = b""  # The sink may have refused this request.


def entries_of(body):
    """Yields the labels, the timestamp and the line of each entry of a push request."""
    for _, stream in sink.fields(sink.snappy_uncompress(body)):
        parts = list(sink.fields(stream))
        labels = dict(parts)[1].decode()
        for entry in (dict(sink.fields(content)) for part, content in parts if part == 2):
            stamp = dict(sink.fields(entry[1]))
            yield labels, stamp[1] * 10**9 + stamp.get(2, 0), entry.get(2, b"").decode()


class TortureSink(Server):
    """Accepts pushes, fails on demand, and records when each line arrived."""

    def __init__(self):
        self.arrivals = collections.defaultdict(collections.Counter)  # {number of a file: {number of a line: count}}
        self.requests = []
        self.entries = []  # A request that comes again adds none.
        self.runs = [Run()]
        self.strange = []  # The lines that no writer has written.
        self.labels = collections.defaultdict(set)  # The labels under which each file has arrived.
        self.workers = {}  # {number of a file: number of the worker's file beside it}
        self.mode = "ok"
        self.lock = threading.Lock()
        outer = self

        class Handler(Quiet):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                self.answer(200, b"")

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                run = run_of[self.connection]
                outer.runs[run].last_body = hashlib.md5(body).digest()
                mode = outer.mode
                if mode.isdigit():
                    return self.answer(int(mode), b"not now")
                while mode == outer.mode == "silent":
                    time.sleep(0.05)
                if mode in ("reset", "silent"):
                    self.close_connection = True
                    return self.connection.close()
                outer.take(body, run)
                if mode == "slow":
                    time.sleep(0.3)
                self.send_response(204)
                self.end_headers()

        def note_run(connection, _):
            run_of[connection] = len(self.runs) - 1
            return True

        run_of = {}
        super().__init__(Handler)
        self.httpd.verify_request = note_run
        # The test kills clients, so their connections may break.
        self.httpd.handle_error = lambda *_: None

    @property
    def url(self):
        return f"http://{self.address}/loki/api/v1/push"

    def end_run(self, is_killed):
        # Connections are accepted in order, so all of this run's have been when the answer comes.
        assert http(self.url, timeout=120)[0] == 200
        self.runs[-1].ended_at, self.runs[-1].is_killed = time.time_ns(), is_killed
        self.runs.append(Run())

    def take(self, body, run):
        entries = list(entries_of(body))
        content = hash(tuple(sorted(entries)))
        with self.lock:
            is_new = all(request.content != content for request in self.requests)
            self.requests.append(Arrival(time.monotonic(), hashlib.md5(body).digest(), content, run))
            for labels, read_at, line in entries if is_new else ():
                match = LINE.match(line)
                if match and line == line_of(int(match[1]), int(match[2])):
                    file, number = int(match[1]), int(match[2])
                elif line in HEADERS and (folder := re.search(r"/(?:logs|all)/(\d+)", labels)):
                    file, number = int(folder[1]), None
                    if f'/{WORKER_NAME}"' in labels:
                        file = self.workers.get(file, file)
                else:
                    self.strange.append((labels, line[:100]))
                    continue
                self.labels[file].add(labels)
                self.entries.append(Entry(file, number, read_at, labels, content))
                self.arrivals[file][number] += 1


class TortureWriter:
    """Writes numbered lines to one file and treats it as real programs treat log files.

    It destroys no line before the sink has it."""

    KEPT = 30  # The rotated files beside the file.
    habits = None

    def __init__(self, folder, index, seed, sink, name=None):
        self.path = pathlib.Path(folder) / (name or f"{index}.log")
        self.target = self.path  # The path that alloy is given.
        self.index = index
        self.random = random.Random(seed * 1000 + index)
        self.arrivals = sink.arrivals[index]
        self.written_at = []
        self.headers = 0
        self.again = []  # The lines that arrived twice without a reason, and the runs that have read them.
        self.events = []
        # Whether rotated files are named by a date instead of a number.
        self.has_dates = index % 3 == 2
        self.rotations = 0
        self.create()

    def create(self):
        self.path.touch()

    def other_names(self):
        """Returns a pattern for the other names that the log's files have in its folder."""
        return re.escape(self.path.name) + r"(\.\d\d?(\.gz)?|-2024\d{6}|\.tmp~)"

    def are_in_one_file(self, first, last):
        return all(action in ("append", "append_in_halves", "write_beside", "work")
                   for _, action, begin, end, *_ in self.events if first < end and begin <= last)

    def actions(self):
        """Returns the actions of this writer with their weights."""
        return {
            self.append: 60, self.append_in_halves: 8, self.rotate_by_rename: 6,
            self.rotate_by_rename_late: 4, self.rotate_by_copy: 8, self.replace_with_longer: 3,
            self.replace_with_new: 3, self.delete_and_create: 4, self.truncate: 4,
            self.write_beside: 8,
        }

    def act(self):
        actions = self.actions()
        action = self.random.choices(list(actions), list(actions.values()))[0]
        if action.__name__.startswith("rotate") and not self.may_rotate():
            action = self.append
        before = len(self.written_at)
        action()
        info = self.path.stat()
        self.events.append((time.monotonic(), action.__name__, before, len(self.written_at),
                            info.st_ino, info.st_size))

    def may_rotate(self):
        """Tells whether the oldest rotated file is sure to have arrived, since it may be deleted."""
        ends = [event[3] for event in self.events if event[1].startswith("rotate")]
        return len(ends) < self.KEPT or all(n in self.arrivals for n in range(ends[-self.KEPT]))

    def make_lines(self, count):
        begin = len(self.written_at)
        self.written_at += [time.time_ns()] * count
        return "".join(line_of(self.index, begin + i) + "\n" for i in range(count))

    def append(self):
        # The lines are written by one call or by several.
        text = self.make_lines(self.random.randrange(1, 30))
        with open(self.path, "a") as file:
            file.write(text)

    def write_beside(self):
        """Writes to a log that is named like a rotated file, but is excluded or matches no pattern."""
        name = self.random.choice((f"{self.path.stem}-8443.log", f"{self.path.name}.9100"))
        other = self.path.with_name(name)
        if self.random.random() < 0.5:
            other.unlink(missing_ok=True)
        with open(other, "a") as file:
            file.write(f"a line of {name}\n")

    def append_in_halves(self):
        text = self.make_lines(1)
        with open(self.path, "a") as file:
            file.write(text[:11])
            file.flush()
            time.sleep(self.random.random() * 0.01)
            file.write(text[11:])

    def has_arrived(self):
        numbers = re.findall(r"^file \d+ line (\d+) x*$", self.path.read_text(), re.M)
        return all(int(number) in self.arrivals for number in numbers)

    def aside(self):
        """Returns the name for the rotated file, and frees it."""
        self.rotations += 1
        if self.has_dates:
            old = self.path.with_name(f"{self.path.name}-2024{self.rotations - self.KEPT:06}")
            if old.exists():
                old.unlink()
            return self.path.with_name(f"{self.path.name}-2024{self.rotations:06}")
        for i in range(self.KEPT, 0, -1):
            old = self.path.with_name(f"{self.path.name}.{i}")
            if not old.exists():
                continue
            if i == self.KEPT:
                old.unlink()
            else:
                old.rename(self.path.with_name(f"{self.path.name}.{i + 1}"))
        return self.path.with_name(self.path.name + ".1")

    def rotate_by_rename(self):
        self.path.rename(self.aside())
        if self.random.random() < 0.3:
            time.sleep(self.random.random() * 0.1)  # The file is missing for a while.
        self.path.touch()

    def rotate_by_rename_late(self):
        """Rotates the file while its writer keeps the old one open for a while."""
        with open(self.path, "a") as file:
            self.path.rename(self.aside())
            self.path.touch()
            for _ in range(self.random.randrange(1, 4)):
                file.write(self.make_lines(self.random.randrange(1, 5)))
                file.flush()
                time.sleep(self.random.random() * 0.05)

    def rotate_by_copy(self):
        self.aside().write_bytes(self.path.read_bytes())
        os.truncate(self.path, 0)
        if self.random.random() < 0.5:
            self.append()

    def replace_with_longer(self):
        """As editors write: the old lines and a new one, under the old name by a rename."""
        new = self.path.with_name(self.path.name + ".tmp~")
        new.write_text(self.path.read_text() + self.make_lines(1))
        new.rename(self.path)

    def replace_with_new(self):
        if not self.has_arrived():
            return self.append()
        new = self.path.with_name(self.path.name + ".tmp~")
        new.write_text(self.make_lines(self.random.randrange(1, 30)))
        new.rename(self.path)

    def delete_and_create(self):
        if not self.has_arrived():
            return self.append()
        self.path.unlink()
        if self.random.random() < 0.3:
            time.sleep(self.random.random() * 0.1)
        self.append()

    def truncate(self):
        if not self.has_arrived():
            return self.append()
        os.truncate(self.path, 0)
        if self.random.random() < 0.7:
            self.append()

    def missing(self):
        lines = [n for n in range(len(self.written_at)) if n not in self.arrivals]
        return lines + ["header"] * (self.headers - self.arrivals[None])


class LogrotateWriter(TortureWriter):
    """Lets Debian's logrotate rotate its file and keeps writing to it meanwhile."""

    CONFIGURATIONS = {
        "nginx": "create 0640\ncompress\ndelaycompress",
        "compressed at once": "create 0640\ncompress",
        "copied": "copytruncate\ncompress\ndelaycompress",
        "copied, compressed at once": "copytruncate\ncompress",
        "with dates": "dateext\ndateformat -%Y%m%d-%s\ncreate 0640",
        "in a folder": "olddir old\ncreateolddir 0700\ncreate 0640\ncompress\ndelaycompress",
        "copied to a folder": "olddir old\ncreateolddir 0700\ncopytruncate",
    }

    def __init__(self, folder, index, seed, sink, kind):
        folder = pathlib.Path(folder) / str(index)
        folder.mkdir()
        super().__init__(folder, index, seed, sink)
        self.kind = kind
        # Otherwise, logrotate itself destroys what is written while it runs.
        self.may_write_late = "copied" not in kind and "at once" not in kind
        self.rotated_at = 0
        self.config = folder / "logrotate.conf"
        self.config.write_text(f"{self.path} {{\nrotate {self.KEPT}\nmissingok\n"
                               f"{self.CONFIGURATIONS[kind]}\n}}\n")
        self.config.chmod(0o644)

    def actions(self):
        return {self.append: 70, self.append_in_halves: 8, self.rotate: 14}

    def rotate(self):
        if time.time() - self.rotated_at < 1.1 and self.kind == "with dates":
            return self.append()  # Otherwise, two rotated files would have the same name.
        command = ["logrotate", "--force", "--state", self.path.parent / "state", self.config]
        with open(self.path, "a", 1) as file, subprocess.Popen(command) as logrotate:
            late = self.random.choice((0, 0, 1, 30))
            while self.may_write_late and (logrotate.poll() is None or (late := late - 1) >= 0):
                file.write(self.make_lines(1))
                time.sleep(self.random.random() * 0.004)
        assert logrotate.returncode == 0
        self.rotated_at = time.time()


class KubeletWriter(TortureWriter):
    """Rotates as the kubelet does, which compresses a file at the next rotation. alloy knows the log
    or a link to it, in another folder."""

    def __init__(self, folder, index, seed, sink, ending):
        self.ending = ending
        pod = pathlib.Path(folder).parent / "pods" / str(index)
        pod.mkdir(parents=True)
        super().__init__(pod, index, seed, sink, "0.log")
        self.target = pathlib.Path(folder) / f"{index}.log"
        self.target.symlink_to(f"../pods/{index}/0.log")

    def actions(self):
        return {self.append: 70, self.append_in_halves: 8, self.rotate: 10, self.write_beside: 4}

    def rotate(self):
        last = self.path.with_name(f"0.log.20240101-{self.rotations:06}")
        if last.exists():
            draft = last.with_name(last.name + ".tmp")
            draft.write_bytes(COMPRESSIONS[self.ending](last.read_bytes()))
            draft.rename(last.with_name(last.name + self.ending))
            last.unlink()
        self.rotations += 1
        self.path.rename(self.path.with_name(f"0.log.20240101-{self.rotations:06}"))
        self.path.touch()


class Paths:
    """Moves the folder of all logs during a stop, and gives alloy other links to it and to the logs of pods."""

    def __init__(self, folder):
        self.names = (folder / f"tree{n}" for n in itertools.count())
        self.real = self.given = next(self.names)
        self.real.mkdir()
        self.pods = ["containers/*.log", "pods/*/0.log"]
        self.descriptor = os.open(self.real, os.O_RDONLY)
        # The writers use this path, which stays valid when the folder moves.
        self.root = pathlib.Path(f"/proc/{os.getpid()}/fd/{self.descriptor}")

    def close(self):
        os.close(self.descriptor)

    def change(self, chance, *possible):
        kinds = chance.sample(possible, chance.choice((0, 1, 1, 2)))
        if "move" in kinds:
            self.real = self.given = self.real.rename(next(self.names))
        if "link" in kinds:
            self.given = next(self.names)
            self.given.symlink_to(self.real)
        if "pods" in kinds:
            self.pods.reverse()

    def fill_in(self, config):
        return config.replace("<tree>", str(self.given)).replace("<pods>", self.pods[0])

    def as_written(self, labels):
        """Returns the labels with the writers' path in place of the one that alloy was given."""
        return re.sub(re.escape(f'"{self.real.parent}/tree') + r"\d+/", f'"{self.root}/', labels)


class Tormentor:
    """Stops or kills alloy, starts it again, and makes the sink fail, until it is told to stop."""

    def __init__(self, alloy, sink, seed, sink_modes=("503", "500", "429", "reset", "silent", "slow"), configs=None, paths=None,
                 on_end=lambda is_kill: None):
        self.on_end = on_end
        self.sink_modes = sink_modes
        self.configs = configs  # If there are any, alloy is also frozen for a while and reloaded.
        self.config = configs and next(configs)
        self.paths = paths
        self.path_chances = random.Random(f"{seed} paths")
        self.alloy = alloy
        self.sink = sink
        self.random = random.Random(seed)
        self.kills = []  # (begin, when it was ready again)
        self.stops = []
        self.stopping = threading.Event()
        self.error = None
        self.threads = [threading.Thread(target=self.guard, args=(work,), daemon=True)
                        for work in (self.end_alloy, self.disturb_sink)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(120)
        self.sink.mode = "ok"

    def guard(self, work):
        chance = random.Random(self.random.random())
        try:
            while not self.stopping.is_set():
                work(chance)
        except BaseException as error:  # The test has to report any exception of this thread.
            self.error = error

    def end_alloy(self, chance):
        if self.stopping.wait(chance.uniform(0.2, 5)):
            return
        if self.configs and chance.random() < 0.7:
            self.alloy.child.send_signal(signal.SIGSTOP)
            time.sleep(chance.random())
            self.alloy.child.send_signal(signal.SIGCONT)
            self.config = next(self.configs)
            self.paths.change(self.path_chances, "link", "pods")
            assert self.alloy.reload(self.paths.fill_in(self.config))[0] == 200
            time.sleep(chance.random())
        begin = time.monotonic()
        is_kill = chance.random() < 0.65
        if is_kill:
            self.alloy.kill()
        else:
            status = self.alloy.stop(60)
            assert status == 0, f"ended with {status}:\n{self.alloy.log()[-2000:]}"
        ended = time.monotonic()
        self.on_end(is_kill)
        time.sleep(chance.choice((0, 0, 0.3, 1, 3)) * chance.random())
        if self.configs:
            if self.path_chances.random() < 0.3:
                self.config = next(self.configs)
            self.paths.change(self.path_chances, "move", "link", "pods")
            self.alloy.config_path.write_text(self.paths.fill_in(self.config))
        self.alloy.start()
        (self.kills if is_kill else self.stops).append((begin, ended, time.monotonic()))

    def disturb_sink(self, chance):
        if self.stopping.wait(chance.uniform(0.2, 4)):
            return
        self.sink.mode = chance.choice(self.sink_modes)
        self.stopping.wait(chance.uniform(0.1, 2))
        self.sink.mode = "ok"
