"""Provides the writers of log_torture_test.py whose habits are drawn by chance, each independently of the others.

They work in steps, so the program may stop, start or look in the middle of a rotation."""
import collections
import contextlib
import os
import random
import re
import threading
import time

from log_torture import COMPRESSIONS, HEADERS, WORKER_NAME, TortureWriter

NUMBERED = "app.{count}.log"
# Apache's rotatelogs writes to such a file from the start, and the log is a hard link to it.
LINKED = "app.2024{date:06}"
# No name says that these files are rotated, so the log's own text has to.
UNUSUAL = ("app.log{date:05}", "app.log.{count}.old", "app.log.2024{date:06}.bak", "2024{date:06}-app.log", LINKED)
HABITS = {
    "header": ("", "", *HEADERS),
    "lines_max": (2, 30),
    # A writer that keeps its offset leaves a hole after each truncation.
    "writing": ("appends", "appends", "keeps its offset", "allocates ahead"),
    "rotation": ("create", "nocreate", "copytruncate"),
    "names": ("app.log.{count}", "app.log-2024{date:06}", "old/app.log.{count}", "app-2024{date:06}.log", NUMBERED) * 2
    + UNUSUAL,
    "compression": (None, "at once", "delayed"),
    "ending": (".gz", *COMPRESSIONS),
    # gzip writes under the final name and keeps the file's time. The kubelet does neither.
    "packer": ("gzip", "kubelet"),
    "reach": ("directly", "directly", "with rotated files", "by a link", "by two names"),
    # No line of these may arrive under the log's name.
    "company": (None, "an old rotated file", "a leftover", "an excluded twin", "a worker"),
    # Grafana Alloy has read the beginning of the log, which may be rotated before the first start.
    "is_inherited": (False, False, True),
}
Habits = collections.namedtuple("Habits", HABITS)


class Worker(TortureWriter):
    """Writes another log with its neighbour's header. Its name would be a rotated one under other habits."""

    def __init__(self, neighbour, seed, sink):
        super().__init__(neighbour.path.parent, 1000 + neighbour.index, seed, sink, WORKER_NAME)
        sink.workers[neighbour.index] = self.index
        self.habits = neighbour.habits
        self.is_target = self.habits.reach != "by a link"

    def create(self):
        """The file appears with its first line."""

    def other_names(self):
        return None

    def actions(self):
        return {self.append: 1}

    def append(self):
        with open(self.path, "a") as file:
            if file.tell() == 0 and self.habits.header:
                self.headers += 1
                file.write(self.habits.header + "\n")
            file.write(self.make_lines(1) if self.is_target else "a line of the worker\n")


class HabitWriter(TortureWriter):

    def __init__(self, root, index, seed, sink):
        chance = random.Random(f"{seed} {index}")
        self.habits = Habits(*(chance.choice(each) for each in HABITS.values()))
        if self.habits.names.endswith(".log") and self.habits.reach != "by a link":
            self.habits = self.habits._replace(reach="with rotated files")
        if self.habits.names == LINKED:
            self.habits = self.habits._replace(rotation="link")
        reach = self.habits.reach
        folder = root / {"with rotated files": "all", "by a link": "pods"}.get(reach, "logs") / str(index)
        (folder / "old").mkdir(parents=True)
        self.rotated = []  # The ending of each rotated file, older ones first.
        if reach != "with rotated files":
            self.make_past(folder)
        super().__init__(folder, index, seed, sink, "app.log")
        if reach == "by a link":
            self.target = root / f"logs/{index}.log"
            self.target.symlink_to(f"../pods/{index}/app.log")
        elif reach == "by two names":
            (folder / "current.log").symlink_to("app.log")
        has_worker = self.habits.company == "a worker" and self.habits.names != NUMBERED
        self.worker = Worker(self, seed, sink) if has_worker else None
        self.offset = 0
        self.copied_time = None
        self.is_busy = self.is_ending = False
        if self.habits.rotation == "link":
            os.link(self.path, self.path.with_name(LINKED.format(date=len(self.rotated))))
        self.begin_file()
        self.steps = self.live()

    def needs_known_text(self):
        """Only known text can show that a file with such a name is the log's, and not that of a neighbour."""
        habits = self.habits
        return habits.names in UNUSUAL or (habits.names == NUMBERED and habits.rotation == "copytruncate")

    def make_past(self, folder):
        text = f"{self.habits.header}\nan old line\n"
        if self.habits.company == "an old rotated file":
            self.rotated.append("")
            (folder / self.habits.names.format(count=1, date=0)).write_text(text)
        elif self.habits.company == "a leftover" and self.habits.compression == "at once":
            (folder / "app.log.2").write_text(text)

    def write(self, text):
        with open(os.open(self.path, os.O_WRONLY | os.O_CREAT), "wb", 0) as file:
            if self.habits.writing == "allocates ahead":
                file.truncate((self.offset + len(text)) // 8192 * 8192 + 16384)
            self.offset += os.pwrite(file.fileno(), text.encode(), self.offset)

    def begin_file(self):
        self.headers += bool(self.habits.header)
        self.write(self.habits.header and self.habits.header + "\n")

    def other_names(self):
        names = (self.habits.names.format(count=n + 1, date=n) for n in range(len(self.rotated) + 1))
        return f"({'|'.join(map(re.escape, names))})({re.escape(self.habits.ending)})?"

    def append(self):
        self.write(self.make_lines(self.random.randint(1, self.habits.lines_max)))

    def inherit(self):
        """Writes lines that another program has sent, and returns its position."""
        self.write("an inherited line\n" * self.random.randint(1, 99))
        self.headers = 0
        return self.offset

    def live(self):
        while True:
            if self.worker:
                self.worker.act()
                yield "work"
            for _ in range(self.random.randint(1, 3)):
                self.append()
                yield "append"
            if self.is_ending:
                return
            if self.habits.company == "an excluded twin":
                twin = self.path.with_name("app-8443.log")
                twin.unlink(missing_ok=True)
                twin.write_text(f"{self.habits.header}\na line of the twin\n")
            yield from self.rotate()

    def name_of(self, number, shift=0):
        name = self.habits.names.format(count=len(self.rotated) - number + shift, date=number)
        return self.path.parent / (name + self.rotated[number])

    def rotate(self):
        if self.habits.compression == "delayed" and self.rotated:
            yield from self.compress()
        for number in range(len(self.rotated)):
            self.name_of(number).rename(self.name_of(number, shift=1))
        self.rotated.append("")
        aside = self.name_of(len(self.rotated) - 1)
        if self.habits.rotation == "copytruncate":
            yield from self.copy_and_truncate(aside)
        elif self.habits.rotation == "link":
            following = self.path.with_name(LINKED.format(date=len(self.rotated)))
            following.touch()
            self.path.unlink()
            os.link(following, self.path)
            self.offset = 0
        else:
            self.path.rename(aside)
            self.offset = 0
        if self.habits.rotation != "nocreate":
            self.begin_file()
        yield "rotate"
        if self.habits.compression == "at once":
            yield from self.compress()
        if self.habits.rotation == "nocreate":
            self.begin_file()
            yield "create"

    def write_slowly(self, path, data):
        cut = self.random.randrange(0, len(data), 16)
        with open(path, "wb", 0) as file:
            file.write(data[:cut])
            if self.random.random() < 0.3:
                yield f"begin {path.name}"
            file.write(data[cut:])

    def copy_and_truncate(self, copy):
        self.copied_time = self.path.stat().st_mtime_ns  # logrotate gives it to the archive.
        yield from self.write_slowly(copy, self.path.read_bytes())
        if self.random.random() < 0.1:
            # These lines are in no copy, so the truncation waits until they have arrived.
            self.append()
            yield "append after the copy"
            while len(self.written_at) - 1 not in self.arrivals:
                if self.is_ending:
                    self.steps = iter(())
                yield None
        os.truncate(self.path, 0)
        if self.habits.writing != "keeps its offset":
            self.offset = 0

    def compress(self):
        plain, ending = self.name_of(len(self.rotated) - 1), self.habits.ending
        is_gzip = self.habits.packer == "gzip"
        draft = plain.with_name(plain.name + (ending if is_gzip else ".tmp"))
        yield from self.write_slowly(draft, COMPRESSIONS[ending](plain.read_bytes()))
        if is_gzip:
            os.utime(draft, ns=(self.copied_time or plain.stat().st_mtime_ns,) * 2)
        draft.rename(f"{plain}{ending}")
        plain.unlink()
        self.rotated[-1] = ending
        yield "compress"

    def act(self):
        """Takes a step, and returns whether there are more."""
        before = len(self.written_at)
        step = next(self.steps, "")
        if step:
            self.events.append((time.monotonic(), step, before, len(self.written_at), self.offset))
        return step != ""


STEP_SECONDS = 0.03


@contextlib.contextmanager
def stepping(writers):
    """Lets the writers work in bursts, and finish their rotations at the end."""
    def work():
        while left:
            for writer in list(left):
                writer.is_busy = writer.is_ending or writer.random.random() < (0.8 if writer.is_busy else 0.02)
                if writer.is_busy and not writer.act():
                    left.remove(writer)
            time.sleep(STEP_SECONDS)

    left = list(writers)
    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        for writer in writers:
            writer.is_ending = True
        thread.join()
    assert not left, "a writer has failed"
