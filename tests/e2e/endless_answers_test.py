"""Lets a backend answer deliveries with a page that has no end."""
import json
import unittest

from entrance_test import post
from http_targets import Quiet, Server
from peers import ALLOY, Process, Story, eventually, free_port, http
from products_test import MIB, peak_bytes

PAGE_MIB_MAX = 100
RECORD = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "a"}}]}]}]}


class EndlessAnswers(Story):
    def test_only_the_beginning_of_an_answer_is_read(self):
        written = {}

        class Backend(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.send_response(200)
                self.end_headers()
                count = 0
                try:
                    for count in range(1, PAGE_MIB_MAX + 1):  # noqa: B007
                        self.wfile.write(b"<p>" + b" " * MIB)
                finally:
                    written.setdefault(self.path.split("/")[1], count)

        url, port, own = "http://" + self.enter(Server(Backend)).address, free_port(), free_port()
        exporters = {"otlphttp": {"endpoint": f"{url}/otlphttp"}, "loki": {"endpoint": f"{url}/loki"},
                     "splunk_hec": {"endpoint": f"{url}/splunk_hec", "token": "t"},
                     "elasticsearch": {"endpoints": [f"{url}/elasticsearch"]}}
        (self.folder / "c.yaml").write_text(json.dumps({
            "receivers": {"otlp": {"protocols": {"http": {"endpoint": f"127.0.0.1:{port}"}}}}, "exporters": exporters,
            "service": {"telemetry": {"metrics": {"address": f"127.0.0.1:{own}"}},
                        "pipelines": {"logs": {"receivers": ["otlp"], "exporters": list(exporters)}}}}))
        collector = self.enter(Process([ALLOY, "otel", f"--config={self.folder}/c.yaml", f"--storage.path={self.folder}/data"],
                                       self.folder, "collector"))
        eventually(lambda: post(port, "/v1/logs", json.dumps(RECORD).encode(), {"Content-Type": "application/json"}) == 200)
        eventually(lambda: written.keys() == exporters.keys(), what="all exporters to send")
        # The buffers of the sockets take some megabytes.
        self.assertLess(max(written.values()), PAGE_MIB_MAX / 2, written)
        self.assertLess(peak_bytes(collector.child.pid), 80 * MIB)
        eventually(lambda: any(line.startswith("otelcol_exporter_sent_log_records") and '"otlphttp"' in line and line.endswith(" 1")
                               for line in http(f"http://127.0.0.1:{own}/metrics")[1].splitlines()), what="the status to count")


if __name__ == "__main__":
    unittest.main()
