"""Tests that very large log records, and those that grow as JSON, keep exporters within the memory limit."""
import base64
import json
import shutil
import subprocess
import tempfile
import threading
import unittest

from entrance_test import post
from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port, http
from products_test import MIB, field, peak_bytes
from sender_shapes_test import is_listening

LIMIT = 192 * MIB
EXPORTERS = 6
RECEIVER = """
otelcol.receiver.otlp "in" {{
  http {{ endpoint = "127.0.0.1:{port}" }}
  output {{ logs = [{inputs}] }}
}}
"""
EXPORTER = """
otelcol.exporter.elasticsearch "e{number}" {{
  client {{ endpoint = "http://{address}/{number}" }}
}}
"""


class Bulk(Quiet):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        answer = b'{"errors":false,"items":[{"create":{"status":201}}]}'
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


class LargeItems(Story):
    def check(self, body, fate):
        port, backend = free_port(), self.enter(Server(Bulk))
        inputs = ", ".join(f"otelcol.exporter.elasticsearch.e{number}.input" for number in range(EXPORTERS))
        config = RECEIVER.format(port=port, inputs=inputs)
        config += "".join(EXPORTER.format(number=number, address=backend.address) for number in range(EXPORTERS))
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"], wrap=["env", f"GOMEMLIMIT={LIMIT}"]))
        eventually(lambda: is_listening("tcp", port))
        self.assertEqual(post(port, "/v1/logs", field(1, field(2, field(2, field(5, field(1, body)))))), 200)
        eventually(lambda: alloy.metric_sum(f"otelcol_exporter_{fate}_log_records_total") == EXPORTERS, 120, fate)
        self.assertLess(peak_bytes(alloy.child.pid), LIMIT * 1.1)

    def test_exporters_take_turns(self):
        self.check(b'"' * 15_000_000, "sent")

    def test_a_record_that_becomes_too_large_is_counted(self):
        self.check(b"\xff" * 19_000_000, "send_failed")


def line_of(record):
    return ('{"resourceLogs":[{"resource":{},"scopeLogs":[{"scope":{},"logRecords":[%s]}]}]}\n' % record).encode()


class GrowingJson(Story):
    LIMIT = 128 * MIB
    EXPORTERS = {
        "otlphttp": 'encoding = "json"\nclient {\nendpoint = "URL"\ncompression = "none"\ntimeout = "10m"\nheaders = {"X-Scope-OrgID" = "blue"}\n}',
        "awss3": 'timeout = "10m"\ns3_uploader {\ns3_bucket = "b"\ns3_prefix = "p"\nendpoint = "URL"\ns3_force_path_style = true\n}',
        "file": 'path = "FOLDER/out"'}
    # Two bytes become 22.
    ATTRIBUTES = field(1, field(2, field(2, field(6, b"") * 1900) * 250))

    # One record of 12 MB becomes 57 MB.
    WIDE = field(1, field(2, field(2, field(6, field(1, b"") + field(2, field(1, b""))) * 1_500_000)))
    WIDE_JSON = line_of('{"attributes":[%s]}' % ",".join(['{"key":"","value":{"stringValue":""}}'] * 1_500_000))

    def start(self, exporter, more=""):
        self.port, self.sizes, self.answers = free_port(), [], threading.Event()
        self.answers.set()
        self.addCleanup(self.answers.set)
        test = self

        class Handler(Quiet):
            def do_POST(self):
                test.sizes.append(len(self.rfile.read(int(self.headers["Content-Length"]))))
                test.answers.wait()
                self.send_response(200)
                self.end_headers()
            do_PUT = do_POST
        arguments = self.EXPORTERS[exporter].replace("URL", "http://" + self.enter(Server(Handler)).address)
        config = RECEIVER.format(port=self.port, inputs=f"otelcol.exporter.{exporter}.e.input")
        config += f'otelcol.exporter.{exporter} "e" {{\n{arguments.replace("FOLDER", str(self.folder))}\n{more}\n}}\n'
        self.alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config, ["--stability.level=experimental"],
                                      wrap=["env", f"GOMEMLIMIT={self.LIMIT}", "AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b"]))
        eventually(lambda: is_listening("tcp", self.port))

    def push(self, body):
        eventually(lambda: post(self.port, "/v1/logs", body) == 200, 60)

    def await_sent(self, records):
        eventually(lambda: sum(self.alloy.metric_sum(f"otelcol_exporter_{fate}_log_records_total") for fate in ("sent", "send_failed")) == records, 60)
        self.assertEqual(self.alloy.metric_sum("otelcol_exporter_sent_log_records_total"), records)
        self.assertLess(peak_bytes(self.alloy.child.pid), self.LIMIT)

    def test_empty_scopes_are_not_all_decoded_at_once(self):
        for exporter in self.EXPORTERS:
            with self.subTest(exporter):
                self.start(exporter)
                self.push(field(1, field(2, field(2, b"")) + field(2, b"") * 1_400_000))
                self.await_sent(1)

    def assert_same(self, found, wanted):
        self.assertTrue(found == wanted, f"{len(found)} bytes differ from the {len(wanted)} expected")

    def test_a_wide_record_is_rotated_by_its_whole_size(self):
        self.start("file", "rotation { max_megabytes = 80 }")
        self.push(self.WIDE)
        self.push(self.WIDE)
        self.await_sent(2)
        self.assert_same([file.read_bytes() for file in self.folder.glob("out*")], [self.WIDE_JSON] * 2)

    @unittest.skipUnless(shutil.which("zstd"), "needs zstd")
    def test_a_wide_record_is_compressed_in_pieces(self):
        self.start("file", 'compression = "zstd"')
        self.push(self.WIDE)
        self.await_sent(1)
        content = (self.folder / "out").read_bytes()
        self.assertEqual(int.from_bytes(content[:4], "big"), len(content) - 4)
        self.assert_same(subprocess.run(["zstd", "-d"], input=content[4:], capture_output=True, check=True).stdout, self.WIDE_JSON[:-1])

    def test_a_wide_record_fits_below_the_ceiling_of_otlphttp(self):
        self.start("otlphttp")
        self.push(field(1, field(2, field(2, field(6, field(1, b"") + field(2, field(1, b""))) * 1_000_000))))
        self.await_sent(1)

    def test_long_values_are_the_same_when_they_are_written_in_pieces(self):
        self.start("file")
        text = 'a"\u00e9\u20ac\U0001f600\n\x01' * 700_000
        raw = bytes(range(251)) * 1000
        self.push(field(1, field(2, field(2, field(5, field(1, text.encode())) + field(6, field(1, b"k") + field(2, field(7, raw)))))))
        self.await_sent(1)
        record = {"body": {"stringValue": text}, "attributes": [{"key": "k", "value": {"bytesValue": base64.b64encode(raw).decode()}}]}
        self.assert_same((self.folder / "out").read_bytes(), line_of(json.dumps(record, ensure_ascii=False, separators=(",", ":"))))

    def test_a_backlog_waits_for_the_json_that_is_under_way(self):
        for exporter in ("otlphttp", "awss3"):
            with self.subTest(exporter):
                self.start(exporter)
                self.answers.clear()
                for _ in range(12):
                    self.push(self.ATTRIBUTES)
                eventually(lambda: self.sizes)
                self.assertEqual(len(self.sizes), 1)
                self.answers.set()
                self.await_sent(12 * 250)
                self.assertEqual(len(self.sizes), 12)

    def test_a_record_beyond_the_size_of_a_piece_reaches_its_tenant(self):
        self.start("otlphttp")
        tenants = self.alloy.url("/api/v1/cost?signal=logs&by=__tenant_id__")
        http(tenants)  # This begins the counting.
        self.push(field(1, field(2, field(2, field(5, field(1, b'"' * 19_000_000))))))
        self.await_sent(1)
        eventually(lambda: "blue" in http(tenants)[1])


if __name__ == "__main__":
    unittest.main()
