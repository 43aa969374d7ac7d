"""Writes, rotates, truncates, removes and replaces log files while alloy is killed, stopped, frozen, reloaded
and started again, gets other paths to the logs, and the sink fails. Each line must arrive, under the labels of its own file; only
those that were on their way at a kill may arrive twice. No line of a neighbour that is no target may
arrive.

ALLOY_TORTURE_SECONDS says for how long (15 by default, so that it runs with every change; 600 for
the whole thing), ALLOY_TORTURE_SEED which chances, ALLOY_TORTURE_KEEP where to leave the folder of a
run that failed, ALLOY_TORTURE_PATIENCE after how many quiet seconds lines count as lost.
"""
import collections
import itertools
import os
import re
import shutil
import time
import unittest

from log_copies import Copies
from log_habits import STEP_SECONDS, HabitWriter, stepping
from log_torture import COMPRESSIONS, KubeletWriter, LogrotateWriter, Paths, TortureSink, TortureWriter, Tormentor
from peers import Alloy, Story, eventually

SECONDS = float(os.environ.get("ALLOY_TORTURE_SECONDS", "15"))
SEED = int(os.environ.get("ALLOY_TORTURE_SEED", "1"))
KEEP = os.environ.get("ALLOY_TORTURE_KEEP")
FILES = 50
FILES_WITH_HABITS = 100
# Lines count as lost if nothing has arrived for this long, even on a busy machine.
PATIENCE = float(os.environ.get("ALLOY_TORTURE_PATIENCE", "60"))

TARGETS = """[
    {{"__path__" = "{folder}/logs/*.log", "__path_exclude__" = "{folder}/logs/*-8443.log", "job" = "torture"}},
    {{"__path__" = "{folder}/logs/*/*.log", "__path_exclude__" = "{folder}/logs/*/*-8443.log", "job" = "logrotate"}},
    {{"__path__" = "{folder}/<pods>", "job" = "pods"}},
    {{"__path__" = "{folder}/all/**/*.log*", "__path_exclude__" = "{folder}/all/**/*{{-8443.log,.9100}}", "job" = "all"}},
  ]"""
FILE_MATCH = """
local.file_match "files" {{
  path_targets = """ + TARGETS + """
}}

loki.source.file "files" {{
  targets    = local.file_match.files.targets
  forward_to = [loki.write.sink.receiver]
}}
"""
SOURCE_FILE = """
loki.source.file "files" {{
  targets    = """ + TARGETS + """
  forward_to = [loki.write.sink.receiver]

  file_match {{
    enabled     = true
    sync_period = "500ms"
  }}
}}
"""
FILELOG = """
otelcol.receiver.filelog "files" {{
  include                       = ["{folder}/logs/*.log", "{folder}/logs/*/*.log", "{folder}/all/**/*.log*", "{folder}/<pods>"]
  exclude                       = ["{folder}/**/*-8443.log", "{folder}/all/*.9100"]
  compression                   = "auto"
  start_at                      = "beginning"
  include_file_path             = true
  attributes                    = {{"loki.format" = "raw", "loki.attribute.labels" = "filename"}}
  operators                     = [{{type = "move", from = `attributes["log.file.path"]`, to = "attributes.filename"}}]
  force_flush_period            = "1m"
  preserve_trailing_whitespaces = true

  output {{
    logs = [otelcol.exporter.loki.sink.input]
  }}
}}

otelcol.exporter.loki "sink" {{
  forward_to = [loki.write.sink.receiver]
}}
"""
# It refuses all lines from its first check on, so that the reader falls behind.
REFUSER = """
otelcol.receiver.loki "full" {
  output { logs = [otelcol.processor.memory_limiter.full.input] }
}

otelcol.processor.memory_limiter "full" {
  check_interval = "100ms"
  limit          = "2MiB"
  output { logs = [otelcol.processor.attributes.raw.input] }
}

otelcol.processor.attributes "raw" {
  action {
    key    = "loki.format"
    value  = "raw"
    action = "upsert"
  }
  output { logs = [otelcol.exporter.loki.early.input] }
}

otelcol.exporter.loki "early" {
  forward_to = [loki.write.sink.receiver]
}
"""
WRITER = """
logging {{
  level = "{level}"
}}

loki.write "sink" {{
  endpoint {{
    url                = "{url}"
    batch_wait         = "200ms"
    min_backoff_period = "50ms"
    max_backoff_period = "300ms"

    // With one request at a time, the sink can tell which one a kill has interrupted.
    queue_config {{ min_shards = 1 }}
  }}
}}
"""


class LogTorture(Story):

    def test_loki_source_file_sends_each_line_once(self):
        self.torture(SOURCE_FILE, "loki_source_file_files_active_total")

    def test_filelog_sends_each_line_once(self):
        self.torture(FILELOG, "otelcol_fileconsumer_open_files")

    def test_local_file_match_makes_no_difference(self):
        self.torture(FILE_MATCH, "loki_source_file_files_active_total")

    def torture(self, source, files_metric):
        sink = self.enter(TortureSink())
        paths = Paths(self.folder)
        self.addCleanup(paths.close)
        writers = self.make_writers(paths.root, sink)
        with_habits = [HabitWriter(paths.root, FILES + i, SEED, sink) for i in range(FILES_WITH_HABITS)]
        if source != FILELOG:
            self.inherit(paths, [writer for writer in with_habits if writer.habits.is_inherited])
        config = (source + WRITER).format(folder="<tree>", url=sink.url, level="debug" if KEEP else "info") + REFUSER
        alloy = self.enter(Alloy(self.folder, paths.fill_in(config), ["--stability.level=experimental"]))
        # alloy doesn't read files that were rotated before it first saw the log.
        eventually(lambda: alloy.metric_sum(files_metric) >= FILES, 60, "all files to be followed")
        begun = writers + [writer for writer in with_habits if writer.needs_known_text() and not writer.events]
        for writer in begun:
            writer.append()
        eventually(lambda: not any(writer.missing() for writer in begun), 60, "the first lines")
        refused = (config.replace("[otelcol.exporter.loki.sink", "[otelcol.processor.memory_limiter.full") if source == FILELOG
                   else config.replace("[loki.write.sink", "[otelcol.receiver.loki.full", 1))
        renamed = re.sub(r'(source.file|filelog) "files"', r'\1 "renamed"', config)
        configs = itertools.cycle((config, refused, renamed, config.replace("*-8443", "*-844[3]")))
        with Tormentor(alloy, sink, SEED, configs=configs, paths=paths, on_end=sink.end_run) as tormentor, stepping(with_habits):
            end = time.monotonic() + SECONDS
            while time.monotonic() < end and tormentor.error is None:
                tormentor.random.choice(writers).act()
                time.sleep(0.004)
        if tormentor.error is not None:
            raise tormentor.error
        self.assertEqual(alloy.reload(paths.fill_in(config))[0], 200)
        writers += with_habits + [writer.worker for writer in with_habits if writer.worker and writer.worker.is_target]
        self.settle(writers, sink)
        self.assertEqual(alloy.stop(60), 0)  # Nothing can arrive from now on.
        self.addCleanup(self.keep_if_failed)
        copies = Copies(sink, writers)
        self.report(writers, sink, tormentor, copies)
        for writer in writers:
            self.explain(writer, tormentor)
        self.assertEqual(sum(len(writer.missing()) for writer in writers), 0)
        self.assertEqual(sink.strange, [])
        for writer in writers:
            # Rotated files that are targets have their own names.
            names = re.escape(writer.target.name)
            if paths.root / "all" in writer.target.parents and writer.other_names():
                names += "|" + writer.other_names()
            for labels in sink.labels[writer.index]:
                labels = paths.as_written(labels)
                if isinstance(writer, KubeletWriter):
                    labels = labels.replace(f'"{writer.path}"', f'"{writer.target}"')
                self.assertRegex(labels, f'filename="{writer.target.parent}/({names})"')
                if source != FILELOG:
                    top, *below = writer.target.relative_to(paths.root).parts
                    job = {"all": "all", "containers": "pods"}.get(top, "torture" if len(below) == 1 else "logrotate")
                    self.assertIn(f'job="{job}"', labels)
        self.assertEqual(copies.faults, [])

    def inherit(self, paths, writers):
        """Leaves positions as Grafana Alloy does, and lets the logs go on without a reader."""
        jobs = {"with rotated files": "all", "by a link": "torture"}
        positions = self.folder / "storage/loki.source.file.files/positions.yml"
        positions.parent.mkdir(parents=True)
        text = "".join(f"""  ? path: {paths.given / writer.target.relative_to(paths.root)}\n"""
                       f"""    labels: '{{job="{jobs.get(writer.habits.reach, "logrotate")}"}}'\n"""
                       f'  : "{writer.inherit()}"\n' for writer in writers)
        positions.write_text("positions:\n" + text)
        for step in range(12):
            time.sleep(STEP_SECONDS)
            for writer in writers:
                if step < writer.index % 12:
                    writer.act()

    def make_writers(self, root, sink):
        """Makes the writers. logrotate rotates a fifth of the files. A tenth each has rotated files
        that are targets too, has such archives, is behind a link, and is named like a rotated file of its neighbour."""
        logs = root / "logs"
        for name in ("logs", "all", "containers"):
            (root / name).mkdir()
        kinds = itertools.cycle(LogrotateWriter.CONFIGURATIONS)
        matched_kinds = itertools.cycle(("nginx", "compressed at once", "copied", "copied, compressed at once"))
        endings = itertools.cycle(COMPRESSIONS)

        def make(i):
            if i % 10 == 5:
                return LogrotateWriter(root / "all", i, SEED, sink, next(matched_kinds))
            if i % 5 == 4:
                return LogrotateWriter(logs, i, SEED, sink, next(kinds))
            if i % 10 == 7:
                return KubeletWriter(root / "containers", i, SEED, sink, next(endings))
            name = f"{i - 1}-5433.log" if i % 10 == 2 else None
            return TortureWriter(root / "all" if i % 10 == 0 else logs, i, SEED, sink, name)

        return [make(i) for i in range(FILES)]

    def settle(self, writers, sink):
        """Waits until everything has arrived, or nothing has arrived for a while."""
        began = time.monotonic()

        def is_over():
            quiet = time.monotonic() - max(began, sink.requests[-1].time) > PATIENCE
            return quiet or not any(writer.missing() for writer in writers)
        eventually(is_over, 5 * PATIENCE, "the lines to arrive")

    def report(self, writers, sink, tormentor, copies):
        lines = sum(len(writer.written_at) for writer in writers)
        actions = collections.Counter(event[1].split()[0] for writer in writers for event in writer.events)
        print(f"seed {SEED}: {lines} lines, {len(sink.requests)} requests taken, "
              f"{len(tormentor.kills)} kills, {len(tormentor.stops)} stops; "
              f"missing {sum(len(w.missing()) for w in writers)}, "
              f"strange {len(sink.strange)}; "
              f"under way at a kill {dict(copies.excused)}; actions {dict(actions)}", flush=True)

    def explain(self, writer, tormentor):
        """Prints what happened around the first lines that are missing, or came again."""
        missing = writer.missing()
        if missing:
            print(f"file {writer.index}: {len(missing)} missing, {missing[0]} to {missing[-1]}")
            self.print_events(writer, tormentor, 0 if missing[0] == "header" else missing[0])
        if writer.again:
            print(f"file {writer.index}: {len(writer.again)} again, first and last (line, first run, "
                  f"second run): {writer.again[0]}, {writer.again[-1]}")
            self.print_events(writer, tormentor, writer.again[0][0])

    def print_events(self, writer, tormentor, number):
        if writer.habits:
            print(" ", writer.habits._replace(header=len(writer.habits.header)))
        touched = [i for i, event in enumerate(writer.events) if event[3] >= number]
        around = writer.events[max(0, touched[0] - 10):touched[0] + 25]
        begin, end = around[0][0], around[-1][0]
        around += [(t, "KILL", *rest) for t, *rest in tormentor.kills if begin <= t <= end]
        around += [(t, "STOP", *rest) for t, *rest in tormentor.stops if begin <= t <= end]
        for time_, *rest in sorted(around, key=lambda event: event[0]):
            print(f"  {time_:.3f}", *rest)

    def keep_if_failed(self):
        if KEEP and self.has_failed():
            shutil.copytree(self.folder, KEEP, symlinks=True, dirs_exist_ok=True)


if __name__ == "__main__":
    unittest.main()
