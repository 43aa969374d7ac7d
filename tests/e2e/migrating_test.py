"""Tests that the positions of other programs are taken over: lines that they have sent aren't sent
again."""
import gzip
import json
import pathlib
import shutil
import time
import unittest

import filelog_test
from log_files_test import CONFIG
from log_sink import LogSink
from peers import Alloy, Story, eventually

PROMTAIL = """
positions: {{filename: {folder}/positions.yaml}}
clients: [{{url: "{url}", batchwait: 200ms}}]
scrape_configs:
  - job_name: files
    static_configs: [{{targets: [localhost], labels: {{job: e2e, __path__: "{folder}/logs/*.log"}}}}]
"""
FILELOG = filelog_test.CONFIG.replace("  output", 'compression = "auto"\nstorage = otelcol.storage.file.s.handler\noutput') + """
otelcol.storage.file "s" {{ directory = "{folder}" }}
"""
# bbolt has written these databases. They know a file of 50 lines "sent N", and one with the line "old".
CHECKPOINTS = pathlib.Path(__file__).parents[1] / "fuzz/corpus/filelog_checkpoints"


class Migrating(Story):

    def setUp(self):
        super().setUp()
        (self.folder / "logs").mkdir()
        self.log_file = self.folder / "logs/a.log"
        self.sink = self.enter(LogSink())
        self.rotated = self.folder / "logs/a.log.20260101-000000"
        self.rotated.write_text("old\n")
        self.sent = "".join(f"sent {i}\n" for i in range(50))
        self.log_file.write_text(self.sent + "new 0\nnew 1\n")

    def expect_only_what_is_new(self, alloy):
        """The kubelet's next rotation compresses the file before, which the other program has sent."""
        eventually(lambda: "new 1" in self.sink.lines, what="the rest of the file")
        if self.rotated.exists():
            self.compress_rotated()
        self.log_file.rename(self.folder / "logs/a.log.20260101-000001")
        self.log_file.write_text("new 2\n")
        eventually(lambda: "new 2" in self.sink.lines, what="the next file")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(self.sink.lines, {f"new {i}": 1 for i in range(3)})

    def compress_rotated(self):
        pathlib.Path(f"{self.rotated}.gz").write_bytes(gzip.compress(self.rotated.read_bytes()))
        self.rotated.unlink()

    def store_position(self, offset, labels='{job="e2e"}'):
        """Writes Grafana Alloy's file, at a time that no other file has."""
        positions = self.folder / "storage/loki.source.file.files/positions.yml"
        positions.parent.mkdir(parents=True)
        self.wait_for_later_time(self.log_file)
        positions.write_text(f"positions:\n  ? path: {self.log_file}\n    labels: '{labels}'\n  : \"{offset}\"\n")
        self.wait_for_later_time(positions)

    def wait_for_later_time(self, file):
        clock = self.folder / "clock"
        eventually(lambda: clock.touch() or clock.stat().st_mtime > file.stat().st_mtime + 0.02)

    def file_source(self, old="", new=""):
        config = CONFIG.format(folder=self.folder, pattern="*.log", url=self.sink.url)
        self.assertIn(old, config)
        return self.enter(Alloy(self.folder, config.replace(old, new, 1)))

    def leave_stale_position(self, sent, compress=False):
        """Grafana Alloy stops after a rotation, before the new log has a line."""
        self.rotated.write_text(sent)
        if compress:
            self.compress_rotated()
        self.log_file.write_text("")
        self.store_position(len(sent))
        self.log_file.write_text("new 0\nnew 1\n")

    def filelog(self, pattern):
        return self.enter(Alloy(self.folder, FILELOG.format(folder=self.folder, pattern=pattern, url=self.sink.url),
                                ["--stability.level=public-preview"]))

    def test_filelogs_checkpoints_are_taken_over(self):
        shutil.copy(CHECKPOINTS / "json", self.folder / "receiver_file_log_otelcol.receiver.filelog.files")
        self.expect_only_what_is_new(self.filelog("*.log"))

    def test_a_collectors_checkpoints_are_taken_over_for_archives_too(self):
        shutil.copy(CHECKPOINTS / "protobuf", self.folder / "receiver_filelog_files")
        self.compress_rotated()
        self.expect_only_what_is_new(self.filelog("*"))

    def test_positions_of_archives_are_taken_from_the_folder_of_earlier_releases(self):
        self.compress_rotated()
        alloy = self.filelog("*.gz")
        eventually(lambda: "old" in self.sink.lines)
        self.assertEqual(alloy.stop(), 0)
        own, = self.folder.glob("receiver_*.d")
        (own / "compressed").mkdir()
        for name in ("positions.yml", "read_marks"):
            (own / name).rename(own / "compressed" / name)
        (self.folder / "logs/z.gz").write_bytes(gzip.compress(b"new\n"))
        alloy.start()
        eventually(lambda: "new" in self.sink.lines)
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(self.sink.lines, {"old": 1, "new": 1})

    def test_alloys_own_data_folder_is_taken_over(self):
        storage = self.folder / "storage"
        positions = storage / "loki.source.file.files/positions.yml"
        positions.parent.mkdir(parents=True)
        positions.write_text(f"positions:\n  ? path: {self.log_file}\n    labels: '{{job=\"e2e\"}}'\n"
                             f"  : \"{len(self.sent)}\"\n")
        seed = {"UID": "6c9aa3f4-9a4b-4f36-8a3f-2d6f1b1e8f10", "created_at": "2026-01-01T00:00:00Z",
                "version": "v1.18.0"}
        (storage / "alloy_seed.json").write_text(json.dumps(seed))
        config = CONFIG.format(folder=self.folder, pattern="*.log", url=self.sink.url)
        self.expect_only_what_is_new(self.enter(Alloy(self.folder, config)))
        # For the way back, the same file contains what has been read since.
        self.assertIn(f': "{self.log_file.stat().st_size}"', positions.read_text())
        self.assertIn("labels: '{job=\"e2e\"}'", positions.read_text())
        self.assertEqual(json.loads((storage / "alloy_seed.json").read_text())["UID"], seed["UID"])

    def test_a_position_follows_a_rotation_before_the_first_start(self):
        self.store_position(len(self.sent))
        self.log_file.touch()
        self.rotated.unlink()
        self.log_file.rename(f"{self.log_file}.1")
        self.log_file.write_text("x" * 999 + "\n")
        self.enter(Alloy(self.folder, CONFIG.format(folder=self.folder, pattern="*.log", url=self.sink.url)))
        eventually(lambda: self.sink.lines == {"new 0": 1, "new 1": 1, "x" * 999: 1})

    def test_the_position_of_an_archive_follows_it_to_the_next_number(self):
        self.log_file = self.folder / "logs/a.log.1.gz"
        self.log_file.write_bytes(gzip.compress(self.sent.encode()))
        self.store_position(len(self.sent))
        saved = (self.folder / "storage/loki.source.file.files/positions.yml").stat().st_mtime
        eventually(lambda: time.time() > saved + 1.1, what="a time that is clearly later")
        self.log_file.rename(self.folder / "logs/a.log.2.gz")
        new = [f"next {i}" for i in range(60)]
        self.log_file.write_bytes(gzip.compress("".join(line + "\n" for line in new).encode()))
        config = CONFIG.format(folder=self.folder, pattern="*.gz", url=self.sink.url)
        alloy = self.enter(Alloy(self.folder, config.replace("forward_to", 'decompression {\nenabled = true\nformat = "gz"\n}\nforward_to', 1)))
        eventually(lambda: new[-1] in self.sink.lines)
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(self.sink.lines, dict.fromkeys(new, 1))

    def test_a_stale_position_behind_the_end_skips_nothing(self):
        self.leave_stale_position(self.sent)
        self.expect_only_what_is_new(self.file_source())

    def test_a_stale_position_within_a_line_skips_nothing(self):
        self.leave_stale_position("old\n")
        self.rotated.unlink()
        self.expect_only_what_is_new(self.file_source())

    def test_a_stale_position_is_known_by_the_size_of_the_rotated_file(self):
        self.leave_stale_position("old 0\n")
        self.expect_only_what_is_new(self.file_source())

    def test_a_stale_position_is_known_by_the_text_of_an_archive(self):
        self.leave_stale_position("old 0\n", compress=True)
        self.expect_only_what_is_new(self.file_source())

    def test_a_stale_position_skips_nothing_after_another_rotation(self):
        self.leave_stale_position("old 0\n")
        self.compress_rotated()
        self.log_file.rename(self.folder / "logs/a.log.20260101-000001")
        self.log_file.write_text("new 2\n")
        self.file_source()
        eventually(lambda: self.sink.lines == {f"new {i}": 1 for i in range(3)})

    def test_a_position_is_found_with_a_dot_in_the_name_of_a_label(self):
        self.store_position(len(self.sent), r'{job="e2e", k.s="v\", a.b=\""}')
        self.expect_only_what_is_new(self.file_source('"e2e"', r'"e2e", "k.s" = "v\", a.b=\""'))

    def test_a_position_of_an_earlier_release_is_found_with_such_a_label(self):
        self.store_position(len(self.sent), '{job="e2e", "k.s"="v"}')
        self.expect_only_what_is_new(self.file_source('"e2e"', '"e2e", "k.s" = "v"'))

    def test_tail_from_end_skips_nothing_of_a_log_that_began_after_the_stop(self):
        self.store_position(0)
        self.log_file.rename(self.rotated)
        self.log_file.write_text("new 0\nnew 1\n")
        self.expect_only_what_is_new(self.file_source("forward_to", "tail_from_end = true\nforward_to"))

    def test_promtails_positions_are_taken_over(self):
        (self.folder / "positions.yaml").write_text(
            f"positions:\n  {self.log_file}: \"{len(self.sent)}\"\n")
        config = PROMTAIL.format(folder=self.folder, url=self.sink.url)
        self.expect_only_what_is_new(
            self.enter(Alloy(self.folder, config, args=["--config.format=promtail"])))


if __name__ == "__main__":
    unittest.main()
