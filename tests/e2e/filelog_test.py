"""Runs the tests of loki.source.file with otelcol.receiver.filelog, because both follow files with
the same code."""
import gzip
import os
import unittest

import log_files_test
from peers import Alloy, eventually

CONFIG = """
otelcol.receiver.filelog "files" {{
  include                       = ["{folder}/logs/{pattern}"]
  start_at                      = "beginning"
  attributes                    = {{"loki.format" = "raw"}}
  force_flush_period            = "1m"
  preserve_trailing_whitespaces = true

  output {{
    logs = [otelcol.exporter.loki.sink.input]
  }}
}}

otelcol.exporter.loki "sink" {{
  forward_to = [loki.write.sink.receiver]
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


class Filelog(log_files_test.LogFiles):

    def alloy(self, pattern="*.log"):
        return Alloy(self.folder, CONFIG.format(folder=self.folder, pattern=pattern, url=self.sink.url),
                     args=("--stability.level=public-preview",))

    def from_the_end(self, config):
        return config.replace('"beginning"', '"end"')

    def test_an_archive_that_is_unfinished_or_lacks_the_last_line_repeats_nothing(self):
        log, archive = self.folder / "logs/a.log", self.folder / "logs/a.log.1.gz"
        log.write_text("first\n")
        config = CONFIG.replace("  output", 'compression = "auto"\noutput')
        alloy = self.enter(Alloy(self.folder, config.format(folder=self.folder, pattern="*", url=self.sink.url),
                                 ["--stability.level=public-preview"]))
        eventually(lambda: "first" in self.sink.lines)
        text = "".join(f"{os.urandom(500).hex()}\n" for _ in range(2000))
        with open(log, "a") as file:
            file.write(text + "late\n")
        eventually(lambda: "late" in self.sink.lines)
        packed, written = gzip.compress(f"first\n{text}".encode()), log.stat().st_mtime_ns
        with open(archive, "wb", buffering=0) as file:
            file.write(packed[:len(packed) // 2])
            # Each of these takes at least a search and a batch, during which the archive stands still.
            for name in "bcdefghijklm":
                log.with_name(name).write_text(name + "\n")
                eventually(lambda: name in self.sink.lines)
            file.write(packed[len(packed) // 2:])
            os.utime(archive, ns=(written, written))
        log.unlink()
        log.write_text("new\n")
        positions = self.folder / "storage/otelcol.receiver.filelog.files/positions.yml"
        eventually(lambda: archive.name in positions.read_text(), 90, "the archive to be begun")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(len(self.sink.repeated()), 0)


if __name__ == "__main__":
    unittest.main()
