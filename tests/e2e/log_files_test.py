"""Writes, rotates and removes log files while alloy reads them, is killed and starts again. Each
line must arrive; only those that were on their way at a kill may arrive twice."""
import collections
import gzip
import itertools
import os
import pathlib
import random
import shutil
import time
import unittest

from log_sink import LogSink, LogWriter
from peers import Alloy, Story, eventually

CONFIG = """
loki.source.file "files" {{
  targets    = [{{"__path__" = "{folder}/logs/{pattern}", "job" = "e2e"}}]
  forward_to = [loki.write.sink.receiver]

  file_match {{
    enabled     = true
    sync_period = "500ms"
  }}
}}

loki.write "sink" {{
  endpoint {{
    url                = "{url}"
    batch_wait         = "200ms"
    min_backoff_period = "100ms"
    max_backoff_period = "500ms"
  }}
}}
"""


class LogFiles(Story):

    def setUp(self):
        super().setUp()
        (self.folder / "logs").mkdir()
        self.sink = self.enter(LogSink())

    def alloy(self, pattern="*.log"):
        return Alloy(self.folder, CONFIG.format(folder=self.folder, pattern=pattern, url=self.sink.url))

    def from_the_end(self, config):
        return config.replace("  file_match", "  tail_from_end = true\n  file_match")

    def writers(self, count):
        return [LogWriter(self.folder / "logs" / f"{i}.log", seed=i) for i in range(count)]

    def expect_all(self, writers, timeout=60):
        def complete():
            missing = [line for w in writers for line in self.sink.missing(w.lines)]
            assert not missing, f"{len(missing)} missing: {missing[:3]}"
            return True
        eventually(complete, timeout, "every line to arrive")

    def storm(self, writers, rounds, seed, also=lambda i: None, weights=(70, 10, 8, 6, 6)):
        chance = random.Random(seed)
        for i in range(rounds):
            for writer in writers:
                action = chance.choices(
                    [lambda w: w.append(chance.randrange(1, 40)), LogWriter.append_in_halves,
                     LogWriter.rotate_by_rename, LogWriter.rotate_by_copy, LogWriter.replace_with_longer],
                    weights)[0]
                action(writer)
            also(i)
            time.sleep(0.02)

    def test_a_start_at_the_end_leaves_out_a_rotated_file_that_is_compressed_later(self):
        [writer] = self.writers(1)

        def rotate_as_the_kubelet():
            for plain in list(writer.path.parent.glob("0.log.*[0-9]")):
                draft = pathlib.Path(f"{plain}.tmp")
                draft.write_bytes(gzip.compress(plain.read_bytes()))
                draft.rename(f"{plain}.gz")
                plain.unlink()
            writer.path.rename(f"{writer.path}.20260101-{len(writer.lines):06}")
            writer.append(100)

        writer.append(100)
        rotate_as_the_kubelet()
        alloy = self.alloy()
        alloy.config_path.write_text(self.from_the_end(alloy.config_path.read_text()))
        self.enter(alloy)
        eventually(lambda: writer.append(1) or self.sink.lines, what="reading to begin")
        first = max(200, writer.lines.index(self.sink.bodies[0][0]))
        for step in (lambda: writer.append(100), rotate_as_the_kubelet, rotate_as_the_kubelet):
            step()
            eventually(lambda: writer.lines[-1] in self.sink.lines, what="the new lines")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(self.sink.lines, collections.Counter(writer.lines[first:]))

    def test_a_log_that_another_component_asks_for_is_no_rotated_file(self):
        logs = self.folder / "logs"
        (logs / "db.log").write_text("one\n")
        alloy = self.enter(Alloy(self.folder, CONFIG.format(folder=self.folder, pattern="db.log", url=self.sink.url) + f"""
            loki.source.file "second" {{
              targets    = [{{"__path__" = "{logs}/db-2.log"}}]
              forward_to = []
            }}
            otelcol.receiver.filelog "third" {{
              include = ["{logs}/db-3*.log"]
              output {{ }}
            }}""", ["--stability.level=public-preview"]))
        eventually(lambda: "one" in self.sink.lines)
        self.assertEqual(alloy.stop(), 0)
        (logs / "db.log").unlink()
        for name in ("db-2.log.gz", "db-3.log.gz"):
            (logs / name).write_bytes(gzip.compress(f"a line of {name}\n".encode()))
        (logs / "db.log").write_text("two\n")
        alloy.start()
        eventually(lambda: "two" in self.sink.lines)
        self.assertEqual(set(self.sink.lines), {"one", "two"})

    def check_rotation_while_stopped(self, first, rotate, last):
        """The log has `first` at the stop, and gets one more line before it is rotated."""
        log = self.folder / "logs/a.log"
        log.write_text(first + "\n")
        alloy = self.enter(self.alloy())
        eventually(lambda: first in self.sink.lines)
        self.assertEqual(alloy.stop(), 0)
        with open(log, "a") as file:
            file.write("unread\n")
        rotate(log)
        if last:
            log.write_text("".join(line + "\n" for line in last))
        alloy.start()
        expected = collections.Counter([first, "unread", *last])
        eventually(lambda: self.sink.lines == expected, what="each line once")
        return alloy

    def test_a_rotation_that_leaves_no_new_file_is_finished(self):
        self.check_rotation_while_stopped("one", lambda log: log.rename(f"{log}.1"), [])

    def test_a_known_file_is_read_to_its_end_although_it_has_become_too_old(self):
        log = self.folder / "logs/a.log"
        log.write_text("one\n")
        config = CONFIG.format(folder=self.folder, pattern="*.log", url=self.sink.url)
        alloy = self.enter(Alloy(self.folder, config.replace("file_match {", 'file_match {\nignore_older_than = "1h"')))
        eventually(lambda: "one" in self.sink.lines)
        self.assertEqual(alloy.stop(), 0)
        log.write_text("one\ntwo\n")
        os.utime(log, (1e9, 1e9))
        alloy.start()
        eventually(lambda: self.sink.lines == {"one": 1, "two": 1})

    def test_a_long_header_hides_no_copy(self):
        header = "h" * 1500
        self.check_rotation_while_stopped(header, lambda log: shutil.copy(log, f"{log}.1"), [header, "new"])

    def test_a_header_hides_no_archive_and_its_unpacked_copy_is_closed(self):
        def compress(log):
            log.with_name("a.log.1.gz").write_bytes(gzip.compress(log.read_bytes()))
            log.unlink()

        alloy = self.check_rotation_while_stopped("a,b", compress, ["a,b", "new"])
        descriptors = pathlib.Path(f"/proc/{alloy.child.pid}/fd")
        eventually(lambda: not any(".files/#" in str(each.readlink()) for each in descriptors.iterdir()))

    def test_a_storm_of_rotations_loses_and_repeats_nothing(self):
        writers = self.writers(6)
        alloy = self.enter(self.alloy())
        self.storm(writers, 250, seed=1)
        self.expect_all(writers)
        self.assertEqual(self.sink.repeated(), {})
        self.assertEqual(alloy.stop(), 0)

    def test_rotated_files_that_are_targets_themselves_are_not_read_again(self):
        writers = self.writers(3)
        alloy = self.enter(self.alloy(pattern="*.log*"))
        for writer in writers:
            writer.append(50)
        self.expect_all(writers)
        for _ in range(3):
            for writer in writers:
                writer.append(20)
                writer.rotate_by_rename()
            time.sleep(1.2)  # This lasts longer than two searches for files.
        for writer in writers:
            writer.append(20)
        self.expect_all(writers)
        self.assertEqual(self.sink.repeated(), {})
        self.assertEqual(alloy.stop(), 0)

    def test_what_is_rotated_while_alloy_is_down_is_finished_first(self):
        writers = self.writers(4)
        alloy = self.enter(self.alloy())
        for writer in writers:
            writer.append(100)
        self.expect_all(writers)
        self.assertEqual(alloy.stop(), 0)
        by_rename, by_copy, twice, replaced = writers
        for writer in writers:
            writer.append(30)
        by_rename.rotate_by_rename()
        by_copy.rotate_by_copy()
        twice.rotate_by_rename()
        twice.append(10)
        twice.rotate_by_rename()
        replaced.replace_with_longer()
        for writer in writers:
            writer.append(5)
        alloy.start()
        self.expect_all(writers)
        self.assertEqual(self.sink.repeated(), {})
        self.assertEqual(alloy.stop(), 0)

    def test_after_a_kill_only_what_was_on_its_way_is_sent_again(self):
        writers = self.writers(6)
        alloy = self.enter(self.alloy())
        chance = random.Random(2)
        kills = 0

        def disturb(i):
            nonlocal kills
            self.sink.status = 503 if chance.random() < 0.15 else 204
            if i % 40 == 39:
                alloy.kill()
                kills += 1
                alloy.start()

        self.storm(writers, 240, seed=3, also=disturb, weights=(80, 10, 10, 0, 0))
        self.sink.status = 204
        self.expect_all(writers)
        # A kill repeats the request that is being sent, and the chunk of each file that is being
        # read.
        requests = set(self.sink.bodies)
        self.assertLessEqual(len(self.sink.bodies) - len(requests), kills)
        repeated = collections.Counter(line for lines in requests for line in lines)
        for writer in writers:
            pieces = [again for again, _ in itertools.groupby(writer.lines, lambda w: repeated[w] > 1)]
            self.assertLessEqual(sum(pieces), kills, writer.path.name)
        self.assertEqual(alloy.stop(), 0)


if __name__ == "__main__":
    unittest.main()
