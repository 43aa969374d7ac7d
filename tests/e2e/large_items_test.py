"""Tests that one very large log record keeps all exporters together within the memory limit."""
import unittest

from entrance_test import post
from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port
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


if __name__ == "__main__":
    unittest.main()
