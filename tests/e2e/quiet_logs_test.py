"""Rotates logs that are left out for their age, while alloy runs, is frozen, or is stopped and renamed. Each new line must
arrive once and under the name of its log, and no old one that the configuration leaves out.

ALLOY_TORTURE_SEED chooses the chances."""
import collections
import gzip
import itertools
import os
import random
import re
import signal
import time
import unittest

from log_torture import TortureSink, line_of
from peers import Alloy, Story, eventually

SEED = int(os.environ.get("ALLOY_TORTURE_SEED", "1"))
LOGS = 16
FLAGS = ["--stability.level=public-preview"]
SOURCES = {
    "block": """loki.source.file "{name}" {{
        targets       = [{{__path__ = "{pattern}"}}]
        tail_from_end = {is_from_end}
        forward_to    = [loki.write.sink.receiver]
        file_match {{
            enabled           = true
            sync_period       = "100ms"
            ignore_older_than = "1h"
        }}
    }}""",
    "file_match": """local.file_match "{name}" {{
        path_targets      = [{{__path__ = "{pattern}"}}]
        sync_period       = "100ms"
        ignore_older_than = "1h"
    }}
    loki.source.file "{name}" {{
        targets       = local.file_match.{name}.targets
        tail_from_end = {is_from_end}
        forward_to    = [loki.write.sink.receiver]
    }}""",
    "filelog": """otelcol.receiver.filelog "{name}" {{
        include            = ["{pattern}"]
        start_at           = "{start_at}"
        exclude_older_than = "1h"
        compression        = "auto"
        include_file_path  = true
        attributes         = {{"loki.format" = "raw", "loki.attribute.labels" = "filename"}}
        operators          = [{{type = "move", from = `attributes["log.file.path"]`, to = "attributes.filename"}}]
        preserve_trailing_whitespaces = true
        output {{ logs = [otelcol.exporter.loki.sink.input] }}
    }}""",
}
OUTPUTS = """
otelcol.exporter.loki "sink" {{ forward_to = [loki.write.sink.receiver] }}
loki.write "sink" {{
  endpoint {{
    url        = "{url}"
    batch_wait = "20ms"
  }}
}}
"""


class QuietLog:
    """Has been silent for two hours, and has an older rotated file."""

    def __init__(self, folder, index, chance, is_from_end):
        self.path, self.index, self.chance = folder / f"log{index}x.log", index, chance
        self.rotation = chance.choice(("create", "copytruncate", "renamecopy", "copy"))
        self.compression = chance.choice((None, "at once", "delayed"))
        self.keeps_time = chance.random() < 0.5  # gzip does, and the kubelet doesn't.
        self.numbers = itertools.count()
        self.wanted, self.allowed, self.events = set(), set(), []
        self.rotated = [self.name(1)]
        self.write(self.name(1), 30)
        self.old = self.write(self.path, chance.choice((0, 2, 40)))
        for path, hours in (self.name(1), 3), (self.path, 2):
            os.utime(path, (time.time() - hours * 3600,) * 2)
        self.is_from_end = is_from_end

    def name(self, number, ending=""):
        return self.path.with_name(f"{self.path.name}.{number}{ending}")

    def write(self, path, count):
        numbers = set(itertools.islice(self.numbers, count))
        with open(path, "a") as file:
            file.write("".join(line_of(self.index, number) + "\n" for number in sorted(numbers)))
        return numbers

    def append(self):
        self.events.append("append")
        self.wanted |= self.write(self.path, self.chance.choice((1, 60)))
        # A log that grows is read from its beginning, if it is still there when it is found.
        if not self.is_from_end and "rotate" not in self.events:
            self.allowed |= self.old

    def compress(self, number):
        plain = self.name(number)
        if self.rotated[number - 1] != plain:
            return
        packed = self.rotated[number - 1] = self.name(number, ".gz")
        with open(packed, "wb") as file:
            file.write(gzip.compress(plain.read_bytes()))
            file.flush()
            if self.keeps_time:
                os.utime(packed, ns=(plain.stat().st_mtime_ns,) * 2)
        plain.unlink()

    def rotate(self):
        self.events.append("copy" if self.rotation == "copy" else "rotate")
        for number in range(len(self.rotated), 0, -1):
            path = self.rotated[number - 1]
            self.rotated[number - 1] = path.rename(self.name(number + 1, ".gz" * (path.suffix == ".gz")))
        self.rotated.insert(0, self.name(1))
        if self.rotation == "create":
            self.path.rename(self.name(1))
            self.path.touch()
        elif self.rotation == "renamecopy":
            draft = self.path.rename(self.path.with_suffix(".tmp"))
            self.path.touch()
            self.name(1).write_bytes(draft.read_bytes())
            draft.unlink()
        else:
            with open(self.name(1), "wb") as copy:
                copy.write(self.path.read_bytes())
                copy.flush()
                if self.rotation == "copytruncate":
                    os.truncate(self.path, 0)
        if self.compression:
            self.compress(1 if self.compression == "at once" else 2)

    def finish(self):
        self.append()
        if "rotate" not in self.events:
            self.wanted |= self.allowed

    def __str__(self):
        return f"{self.path.name}: {self.rotation}, {self.compression}, {self.keeps_time=}, {len(self.old)} old, {self.events}"


def config_of(source, name, pattern, sink, is_from_end):
    return (SOURCES[source] + OUTPUTS).format(name=name, pattern=pattern, url=sink.url, is_from_end=str(is_from_end).lower(),
                                              start_at="end" if is_from_end else "beginning")


def open_files_of(source):
    return "otelcol_fileconsumer_open_files" if source == "filelog" else "loki_source_file_files_active_total"


def await_search(folder, sink, probes):
    """The second new file is only found by a search that began after the call."""
    for index in itertools.islice(probes, 2):
        (folder / f"logs/probe{index}x.log").write_text(line_of(index, 0) + "\n")
        eventually(lambda: sink.arrivals[index], 60, "a new file", step=0.02)


def faults_of(logs, sink):
    faults = []
    for log in logs:
        arrived = collections.Counter(sink.arrivals[log.index])
        found = {"missing": log.wanted - set(arrived), "old": set(arrived) - log.wanted - log.allowed,
                 "repeated": {number for number in arrived if arrived[number] > 1},
                 "misnamed": {labels for labels in sink.labels[log.index] if f"/{log.path.name}" not in labels}}
        faults += [f"{log}: {kind} {min(each)} to {max(each)}" for kind, each in found.items() if each]
    return faults


class QuietLogs(Story):

    def test_the_file_match_block(self):
        self.try_all("block")

    def test_local_file_match(self):
        self.try_all("file_match")

    def test_filelog(self):
        self.try_all("filelog")

    def test_a_search_between_the_rename_and_the_new_log(self):
        for source, is_from_end in itertools.product(SOURCES, (True, False)):
            with self.subTest(source=source, is_from_end=is_from_end), TortureSink() as sink:
                folder = self.folder / f"{source}-{is_from_end}"
                (folder / "logs").mkdir(parents=True)
                logs = [QuietLog(folder / "logs", index, random.Random(index), is_from_end) for index in range(6)]
                (folder / "logs/busy.log").touch()
                with Alloy(folder, config_of(source, "a", folder / "logs/*.log*", sink, is_from_end), FLAGS) as alloy:
                    eventually(lambda: alloy.metric_sum(open_files_of(source)) == 1, 60, "the first search")
                    probes = itertools.count(LOGS)
                    await_search(folder, sink, probes)
                    alloy.child.send_signal(signal.SIGSTOP)
                    for log in logs:
                        log.append()
                        log.name(1).rename(log.name(2))
                        log.path.rename(log.name(1))
                        if log.index % 2:
                            log.compress(1)
                    alloy.child.send_signal(signal.SIGCONT)
                    await_search(folder, sink, probes)
                    for log in logs:
                        log.append()
                    eventually(lambda: all(log.wanted <= set(sink.arrivals[log.index]) for log in logs), 60, "the lines")
                    await_search(folder, sink, probes)
                    self.assertEqual(alloy.stop(), 0)
                self.assertEqual(faults_of(logs, sink), [])

    def try_all(self, source):
        chance = random.Random(f"{SEED} {source}")
        for is_from_end in True, False:
            patterns = chance.sample(("*.log", "*.log*") * 2, 4)
            for pause, pattern in zip(("none", "freeze", "kill", "rename"), patterns):
                with self.subTest(is_from_end=is_from_end, pause=pause, pattern=pattern), TortureSink() as sink:
                    self.simulate(source, is_from_end, pause, pattern, sink, random.Random(chance.random()))

    def simulate(self, source, is_from_end, pause, pattern, sink, chance):
        folder = self.folder / f"{is_from_end}-{pause}"
        (folder / "logs").mkdir(parents=True)
        logs = [QuietLog(folder / "logs", index, chance, is_from_end) for index in range(LOGS)]
        (folder / "logs/busy.log").touch()
        probes = itertools.count(LOGS)

        def config(name):
            return config_of(source, name, folder / "logs" / pattern, sink, is_from_end)

        def act():
            for _ in range(3):
                time.sleep(0.03)  # The times of files have to tell the steps apart.
                for log in logs:
                    chance.choice((log.append, log.rotate, lambda: None))()

        with Alloy(folder, config("a"), FLAGS) as alloy:
            metric = open_files_of(source)
            eventually(lambda: alloy.metric_sum(metric) == 1, 60, "the first search")
            await_search(folder, sink, probes)
            if pause == "freeze":
                alloy.child.send_signal(signal.SIGSTOP)
            elif pause == "kill":
                alloy.kill()
            elif pause == "rename":
                self.assertEqual(alloy.stop(), 0)
                alloy.config_path.write_text(config("b"))
            act()
            if pause == "freeze":
                alloy.child.send_signal(signal.SIGCONT)
            elif pause != "none":
                alloy.start()
            for log in logs:
                log.finish()
            try:
                eventually(lambda: all(log.wanted <= set(sink.arrivals[log.index]) for log in logs), 20, "the lines")
            except AssertionError:
                pass  # The comparison says which ones are missing.
            await_search(folder, sink, probes)
            losses = {name: alloy.metric_sum(metric.split("_open")[0].split("_files_")[0] + name)
                      for name in ("_lost_bytes_total", "_vanished_files_total")}
            self.assertEqual(alloy.stop(), 0)
            warnings = [line for line in alloy.log().splitlines() if re.search("level=(warn|error)", line)]
        faults = faults_of(logs, sink)
        self.assertFalse(bool(faults or sink.strange or any(losses.values())), "\n".join(["", *faults, str(losses), *warnings]))


if __name__ == "__main__":
    unittest.main()
