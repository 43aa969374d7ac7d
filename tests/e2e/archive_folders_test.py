"""Tests what is told of archives that a clean-up deletes while the program is stopped."""
import gzip
import unittest

from peers import Alloy, Story, eventually


class DeletedArchives(Story):

    def config(self, delay):
        return f'''loki.source.file "a" {{
            targets = [{{__path__ = "{self.folder}/*.gz"}}]
            file_match {{ enabled = true }}
            decompression {{\nenabled = true\nformat = "gz"\ninitial_delay = "{delay}"\n}}
            forward_to = []
        }}'''

    def write(self, name, lines):
        (self.folder / f"{name}.gz").write_bytes(gzip.compress("".join(f"{name} {i}\n" for i in range(lines)).encode()))

    def test_an_unread_one_counts_as_vanished_and_a_read_one_does_not(self):
        self.write("long", 1000)
        self.write("short", 1)
        with Alloy(self.folder, self.config("0s")) as alloy:
            eventually(lambda: alloy.metric_sum("loki_source_file_read_lines_total") == 1001)
            self.assertEqual(alloy.stop(), 0)
        self.write("unread", 1000)
        with Alloy(self.folder, self.config("1h")) as alloy:
            eventually(lambda: any("unread.gz" in series for series in alloy.metrics()), what="the new target")
            self.assertEqual(alloy.stop(), 0)
        for archive in self.folder.glob("*.gz"):
            archive.unlink()
        with Alloy(self.folder, self.config("0s")) as alloy:
            self.assertEqual(eventually(lambda: alloy.metric_sum("loki_source_file_vanished_files_total")), 1)
            self.assertRegex(alloy.log(), "may have unread lines.*unread.gz")


if __name__ == "__main__":
    unittest.main()
