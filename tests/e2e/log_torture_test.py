"""Writes, rotates, truncates, removes and replaces fifty log files while alloy is killed, stopped
and started again and the sink fails. Each line must arrive, under the labels of its own file; only
those that were on their way at a kill may arrive twice. No line of a neighbour that is no target may
arrive. A further run has writers that destroy unread lines and a sink that swallows its answers, and
excuses what these cause.

ALLOY_TORTURE_SECONDS says for how long (15 by default, so that it runs with every change; 600 for
the whole thing), ALLOY_TORTURE_SEED which chances, ALLOY_TORTURE_KEEP where to leave the folder of a
run that failed.
"""
import collections
import itertools
import os
import shutil
import time
import unittest

from log_torture import COMPRESSIONS, KubeletWriter, LogrotateWriter, TortureSink, TortureWriter, Tormentor
from peers import Alloy, Story, eventually

SECONDS = float(os.environ.get("ALLOY_TORTURE_SECONDS", "15"))
SEED = int(os.environ.get("ALLOY_TORTURE_SEED", "1"))
KEEP = os.environ.get("ALLOY_TORTURE_KEEP")
FILES = 50
# An acknowledgement may take this long to reach the positions file; a kill before that repeats
# lines.
ON_ITS_WAY = 1.0
# Lines count as lost if nothing has arrived for this long, even on a busy machine.
PATIENCE = 60
# A stop that takes longer than this leaves the rest to the next run.
DRAIN_TIME = 5.0

SOURCE_FILE = """
loki.source.file "files" {{
  targets = [
    {{"__path__" = "{folder}/logs/*.log", "__path_exclude__" = "{folder}/logs/*-8443.log", "job" = "torture"}},
    {{"__path__" = "{folder}/logs/*/*.log", "job" = "logrotate"}},
    {{"__path__" = "{folder}/all/**/*.log*", "__path_exclude__" = "{folder}/all/*{{-8443.log,.9100}}", "job" = "all"}},
  ]
  forward_to = [loki.write.sink.receiver]

  file_match {{
    enabled     = true
    sync_period = "500ms"
  }}
}}
"""
FILELOG = """
otelcol.receiver.filelog "files" {{
  include                       = ["{folder}/logs/*.log", "{folder}/logs/*/*.log", "{folder}/all/**/*.log*"]
  exclude                       = ["{folder}/*/*-8443.log", "{folder}/all/*.9100"]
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
  }}
}}
"""


class LogTorture(Story):

    def test_loki_source_file_sends_each_line_once(self):
        self.torture(SOURCE_FILE, "loki_source_file_files_active_total")

    def test_filelog_sends_each_line_once(self):
        self.torture(FILELOG, "otelcol_fileconsumer_open_files")

    def test_reckless_writers_only_lose_what_they_destroy(self):
        self.torture(SOURCE_FILE, "loki_source_file_files_active_total", is_reckless=True)

    def torture(self, source, files_metric, is_reckless=False):
        self.is_reckless = is_reckless
        sink = self.enter(TortureSink(FILES))
        writers = self.make_writers(sink)
        for writer in writers:
            writer.is_reckless = is_reckless
        config = (source + WRITER).format(folder=self.folder, url=sink.url, level="debug" if KEEP else "info")
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=public-preview"]))
        # alloy doesn't read files that were rotated before it first saw the log.
        eventually(lambda: alloy.metric_sum(files_metric) == FILES, 60, "all files to be followed")
        with Tormentor(alloy, sink, SEED, is_reckless) as tormentor:
            end = time.monotonic() + SECONDS
            while time.monotonic() < end and tormentor.error is None:
                tormentor.random.choice(writers).act()
                time.sleep(0.004)
        if tormentor.error is not None:
            raise tormentor.error
        self.settle(writers, sink)
        self.assertEqual(alloy.stop(60), 0)  # Nothing can arrive from now on.
        self.addCleanup(self.keep_if_failed)
        repeated = self.classify_repeated(writers, sink, tormentor)
        self.report(writers, sink, tormentor, repeated)
        for writer in writers:
            self.explain(writer, tormentor)
        self.assertEqual(sum(len(writer.missing()) for writer in writers), 0)
        self.assertEqual(sink.strange, [])
        for writer in writers:
            # Rotated files that are targets have their own names.
            end = "" if self.folder / "all" in writer.target.parents else '"'
            for labels in sink.labels[writer.index]:
                self.assertIn(f'filename="{writer.target}{end}', labels)
        self.assertEqual(repeated["without a reason"], 0)

    def make_writers(self, sink):
        """Makes the writers. logrotate rotates a fifth of the files. A tenth each has rotated files
        that are targets too, has such archives, is behind a link, and is named like a rotated file of its neighbour."""
        logs = self.folder / "logs"
        logs.mkdir()
        (self.folder / "all").mkdir()
        kinds = itertools.cycle(LogrotateWriter.CONFIGURATIONS)
        matched_kinds = itertools.cycle(("nginx", "compressed at once", "copied", "copied, compressed at once"))
        endings = itertools.cycle(COMPRESSIONS)

        def make(i):
            if i % 10 == 5 and not self.is_reckless:
                return LogrotateWriter(self.folder / "all", i, SEED, sink, next(matched_kinds))
            if i % 5 == 4:
                return LogrotateWriter(logs, i, SEED, sink, next(kinds))
            if i % 10 == 7:
                return KubeletWriter(logs, i, SEED, sink, next(endings))
            name = f"{i - 1}-5433.log" if i % 10 == 2 else None
            return TortureWriter(self.folder / "all" if i % 10 == 0 else logs, i, SEED, sink, name)

        return [make(i) for i in range(FILES)]

    def settle(self, writers, sink):
        """Waits until everything has arrived, or nothing has arrived for a while."""
        def is_over():
            quiet = time.monotonic() - sink.requests[-1].time > PATIENCE
            return quiet or not any(writer.missing() for writer in writers)
        eventually(is_over, 5 * PATIENCE, "the lines to arrive")

    def classify_repeated(self, writers, sink, tormentor):
        """Returns {reason: lines that arrived more than once}."""
        kinds = collections.Counter({"without a reason": 0})
        for writer in writers:
            for number, requests in writer.arrivals.items():
                for first, second in zip(requests, requests[1:]):
                    why = self.why(writer.written_at[number], sink.requests[first],
                                   sink.requests[second], tormentor)
                    if why == "without a reason":
                        writer.again.append((number, sink.requests[first].time, sink.requests[second].time))
                    kinds[why] += 1
        return kinds

    def why(self, written_at, first, second, tormentor):
        if not first.answered and first.body == second.body:
            return "sent again, as the sink had not answered"
        for begin, _, _ in tormentor.kills:
            if not written_at <= begin <= second.time:
                continue
            if first.body == second.body and first.time >= begin - ON_ITS_WAY:
                return "request on its way at a kill"
            if first.time >= begin - ON_ITS_WAY:
                return "read again after a kill"
        for begin, ended, _ in tormentor.stops if self.is_reckless else ():
            if first.body == second.body and ended - begin >= DRAIN_TIME and begin <= first.time < ended:
                return "request on its way when a stop ran out of time"
        return "without a reason"

    def report(self, writers, sink, tormentor, repeated):
        lines = sum(len(writer.written_at) for writer in writers)
        excused = sum(len(w.excused - w.arrivals.keys()) for w in writers)
        actions = collections.Counter(event[1] for writer in writers for event in writer.events)
        print(f"seed {SEED}: {lines} lines, {len(sink.requests)} requests taken, "
              f"{len(tormentor.kills)} kills, {len(tormentor.stops)} stops; "
              f"missing {sum(len(w.missing()) for w in writers)}, "
              f"destroyed by the writers {excused}, strange {len(sink.strange)}; "
              f"repeated {dict(repeated)}; actions {dict(actions)}", flush=True)

    def explain(self, writer, tormentor):
        """Prints what happened around the first lines that are missing, or came again."""
        missing = writer.missing()
        if missing:
            print(f"file {writer.index}: {len(missing)} missing, {missing[0]} to {missing[-1]}")
            self.print_events(writer, tormentor, missing[0])
        if writer.again:
            print(f"file {writer.index}: {len(writer.again)} again, first and last (line, first time, "
                  f"second time): {writer.again[0]}, {writer.again[-1]}")
            self.print_events(writer, tormentor, writer.again[0][0])

    def print_events(self, writer, tormentor, number):
        touched = [i for i, event in enumerate(writer.events) if event[3] >= number]
        around = writer.events[max(0, touched[0] - 10):touched[0] + 25]
        begin, end = around[0][0], around[-1][0]
        around += [(t, "KILL", *rest) for t, *rest in tormentor.kills if begin <= t <= end]
        around += [(t, "STOP", *rest) for t, *rest in tormentor.stops if begin <= t <= end]
        for time_, *rest in sorted(around, key=lambda event: event[0]):
            print(f"  {time_:.3f}", *rest)

    def keep_if_failed(self):
        if KEEP and self.has_failed():
            shutil.copytree(self.folder, KEEP, dirs_exist_ok=True)


if __name__ == "__main__":
    unittest.main()
