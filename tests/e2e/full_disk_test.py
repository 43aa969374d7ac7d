"""Fills the disk that holds the queue and the positions, while the endpoint is down and alloy is
killed again and again. Lines that were read but not sent stay in the little room there is, or are
read again. Each line must arrive; only those that were on their way into the queue at a kill may
arrive twice."""
import random
import subprocess
import time
import unittest

from entrance_test import post
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port
from products_test import field
from safe_changes_test import api, writer
from sender_shapes_test import SERIES, snappy
from simulated_disk import Disk

CONFIG = """
loki.source.file "files" {{
  targets    = [{{"__path__" = "{folder}/logs/*.log", "job" = "e2e"}}]
  forward_to = [loki.write.sink.receiver]

  file_match {{
    enabled = true
  }}
}}

loki.write "sink" {{
  endpoint {{
    url                = "{url}"
    batch_size         = "256KiB"
    batch_wait         = "200ms"
    min_backoff_period = "50ms"
    max_backoff_period = "300ms"
  }}
}}
"""
DISK_BYTES = 6 << 20
FILES = 4
KILLS = 4
CHUNK_BYTES = 256 << 10  # The program reads this much of a file at once.
# Each file has this size; even compressed, all of them together don't fit on the disk.
LINES = 20_000


class FullDisk(Story):

    def setUp(self):
        super().setUp()
        storage = self.folder / "storage"
        storage.mkdir()
        (self.folder / "logs").mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", storage]
        if subprocess.run(mount, stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("no right to mount a small disk")
        self.addCleanup(subprocess.run, ["umount", "-l", storage])
        self.sink = self.enter(LogSink())
        self.refusals = 0  # The number of full disks that the log has reported so far.
        self.alloy = Alloy(self.folder, CONFIG.format(folder=self.folder, url=self.sink.url))

    def write_lines(self):
        chance = random.Random(5)
        lines = []
        for i in range(FILES):
            text = [f"{i} {number} {chance.randbytes(60).hex()}" for number in range(LINES)]
            (self.folder / "logs" / f"{i}.log").write_text("\n".join(text) + "\n")
            lines += text
        return lines

    def wait_for_full_disk(self):
        """Waits until the program stops reading because it has no room left."""
        def bytes_read():
            return self.alloy.metric_sum("loki_source_file_read_bytes_total")

        refusals = self.refusals

        def is_stuck():
            before = bytes_read()
            time.sleep(0.5)
            self.refusals = self.alloy.log().lower().count("no space left on device")
            return 0 < before == bytes_read() and self.refusals > refusals
        eventually(is_stuck, 60, "the disk to be full")

    def test_nothing_is_lost(self):
        lines = self.write_lines()
        self.sink.status = 503
        chance = random.Random(7)
        self.enter(self.alloy)
        self.wait_for_full_disk()
        for _ in range(KILLS):
            self.alloy.kill()
            self.alloy.start()
            time.sleep(chance.random())
        self.assertEqual(self.alloy.stop(60), 0)
        self.alloy.start()
        self.wait_for_full_disk()
        self.alloy.kill()
        self.sink.status = 204
        self.alloy.start()
        eventually(lambda: not self.sink.missing(lines), 120, "every line to arrive")
        # A part of what is read at once may have found room while the rest didn't.
        repeated = sum(count - 1 for count in self.sink.repeated().values())
        self.assertLess(repeated * len(lines[0]), (KILLS + 2) * FILES * CHUNK_BYTES)
        self.assertEqual(len(self.sink.lines), len(lines))
        print(f"{len(lines)} lines, {repeated} repeated")
        self.assertEqual(self.alloy.metric_sum("loki_write_dropped_entries_total"), 0)
        self.assertEqual(self.alloy.stop(60), 0)


class Pushes(Story):

    def test_samples_that_are_only_in_memory_are_not_acknowledged(self):
        disk, port = self.enter(Disk(self.folder, 8)), free_port()
        if not disk.can_fill:
            self.skipTest("no right to mount a small disk")
        disk.fill()
        config = api(port).replace("loki.source.api", "prometheus.receive_http").replace("loki.write", "prometheus.remote_write")
        config += f'prometheus.remote_write "out" {{\nendpoint {{ url = "http://127.0.0.1:{free_port()}/" }}\n}}'
        self.enter(Alloy(self.folder, config, storage=disk.path))
        self.assertEqual(post(port, "/api/v1/metrics/write", snappy(field(1, SERIES + field(2, b"")))), 503)

    def test_a_full_writer_does_not_stop_pushes_for_a_working_one(self):
        sink, port = self.enter(LogSink()), free_port()
        small = 'batch_size = "1KiB"\nqueue_config { capacity = "2KiB" }\nbatch_wait'
        dead = writer([f"http://127.0.0.1:{free_port()}/"], "dead").replace("batch_wait", small)
        self.enter(Alloy(self.folder, api(port).replace("]", ", loki.write.dead.receiver]") + writer([sink.url]) + dead,
                         ["--stability.level=experimental"]))
        lines = [random.Random(i).randbytes(500).hex() for i in range(30)]
        for line in lines:
            self.assertEqual(post(port, "/loki/api/v1/raw", line.encode()), 204)
        eventually(lambda: not sink.missing(lines))
        self.assertEqual(sink.repeated(), {})


if __name__ == "__main__":
    unittest.main()
