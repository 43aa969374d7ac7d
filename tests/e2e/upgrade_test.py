"""Tests that this release reads and delivers everything that an earlier one has stored."""
import json
import pathlib
import re
import tarfile
import unittest

import stored_outputs
import stored_telemetry
from http_targets import Sink
from log_sink import LogSink
from peers import Story, eventually, free_port, http
from stored_data import BLOCK, FILE_LINES, SAMPLES, stored_alloy

STORED = pathlib.Path(__file__).parent / "stored"
FILES_ON_DISK = pathlib.Path(__file__).parents[2] / "docs/reference/files.md"


def undescribed_files(storage):
    """Returns the files below a storage folder that the tables of the manual don't have."""
    cells = re.findall(r"^\| (`.*?) \|", FILES_ON_DISK.read_text(), re.M)
    paths = [path for cell in cells for path in re.findall(r"`([^`]+)`", cell)]
    # A row of a folder doesn't describe the files of a queue in it, which have their own rows.
    paths = [path + "*" if path.endswith("/") else path for path in paths
             if not re.search(r"(queue|batch)/.*/$|\.d/$", path)]
    described = re.compile("(^|/)(" + "|".join(re.sub(r"<.*?>|\\\*", "[^/]+", re.escape(path)) for path in paths) + ")$")
    files = (path.relative_to(storage).as_posix() for path in storage.rglob("*") if path.is_file())
    return sorted(name for name in files if not described.search(name.removesuffix(".new")))


class Upgrade(Story):

    def test_data_of_earlier_releases_is_delivered(self):
        formats = sorted(STORED.glob("*.tar.gz"))
        self.assertTrue(formats)
        for packed in formats:
            with self.subTest(packed.name):
                self.check(packed)

    def check(self, packed):
        folder = self.folder / packed.name.removesuffix(".tar.gz")
        with tarfile.open(packed) as archive:
            archive.extractall(folder)
        seed = folder / "storage" / "alloy_seed.json"
        uid = json.loads(seed.read_text())["UID"]
        logs, samples = self.enter(LogSink()), self.enter(Sink())
        alloy = self.enter(stored_alloy(folder, PUSH_PORT=free_port(), BLOCK_TIME="1s",
                                        TARGET="127.0.0.1:1", LOKI_URL=logs.url,
                                        PROMETHEUS_URL=samples.write_url))
        expected = {*FILE_LINES, BLOCK}
        eventually(lambda: not logs.missing(expected), 60, f"all lines; there are {dict(logs.lines)}")
        eventually(lambda: samples.values("stored_samples")[:SAMPLES] == list(range(1, SAMPLES + 1)),
                   60, "all samples")
        # The server of the remote configuration can't be reached, so this is the cached
        # configuration.
        remote = alloy.url("/api/v0/web/remotecfg/components/local.file.remote")
        eventually(lambda: http(remote)[0] == 200, what="the cached remote configuration")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(logs.repeated(), {})
        self.assertEqual(set(logs.lines), expected)
        self.assertEqual(json.loads(seed.read_text())["UID"], uid)
        self.assertEqual(undescribed_files(folder / "storage"), [])
        if packed.name != "format-1.tar.gz":
            self.check_telemetry(folder)
        if packed.name not in ("format-1.tar.gz", "format-2.tar.gz"):
            self.check_outputs(folder)

    def check_telemetry(self, folder):
        backend = self.enter(stored_telemetry.Backend())
        alloy = self.enter(stored_telemetry.telemetry_alloy(folder, backend, "10ms", (free_port(), free_port())))
        eventually(lambda: len(backend.offered) >= len(stored_telemetry.EXPECTED), 60, "all telemetry")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(sorted(backend.offered), stored_telemetry.EXPECTED)
        self.assertEqual(undescribed_files(folder / stored_telemetry.STORAGE), [])
        # Grafana Alloy has files with these names.
        self.assertEqual(list((folder / stored_telemetry.STORAGE).glob("*/exporter_*_logs")), [])

    def check_outputs(self, folder):
        """The output that was behind gets all that it has missed, and its neighbour gets no copies."""
        expected = stored_outputs.all_items("dead")
        with stored_outputs.Backend() as backend, stored_outputs.outputs_alloy(folder, backend, free_port()) as alloy:
            eventually(lambda: expected.keys() <= backend.counts().keys(), 60, "the backlog of each component")
            self.assertEqual(alloy.stop(), 0)
        self.assertEqual(backend.counts(), expected)
        self.assertEqual(undescribed_files(folder / stored_outputs.STORAGE), [])


if __name__ == "__main__":
    unittest.main()
