"""Tests that the positions of other programs are taken over: lines that they have sent aren't sent
again."""
import gzip
import json
import pathlib
import shutil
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
        positions = self.folder / "storage/loki.source.file.files/positions.yml"
        positions.parent.mkdir(parents=True)
        positions.write_text(f"positions:\n  ? path: {self.log_file}\n    labels: '{{job=\"e2e\"}}'\n"
                             f"  : \"{len(self.sent)}\"\n")
        eventually(lambda: self.log_file.touch() or self.log_file.stat().st_mtime_ns > positions.stat().st_mtime_ns)
        self.rotated.unlink()
        self.log_file.rename(f"{self.log_file}.1")
        self.log_file.write_text("x" * 999 + "\n")
        self.enter(Alloy(self.folder, CONFIG.format(folder=self.folder, pattern="*.log", url=self.sink.url)))
        eventually(lambda: self.sink.lines == {"new 0": 1, "new 1": 1, "x" * 999: 1})

    def test_promtails_positions_are_taken_over(self):
        (self.folder / "positions.yaml").write_text(
            f"positions:\n  {self.log_file}: \"{len(self.sent)}\"\n")
        config = PROMTAIL.format(folder=self.folder, url=self.sink.url)
        self.expect_only_what_is_new(
            self.enter(Alloy(self.folder, config, args=["--config.format=promtail"])))


if __name__ == "__main__":
    unittest.main()
