"""Tests that configurations and checks which worked with an earlier release still do."""
import json
import subprocess
import unittest
import urllib.request

from peers import ALLOY, Alloy, Story, eventually, free_port

SENDER = """
otelcol.receiver.otlp "in" {
  http { endpoint = "127.0.0.1:%d" }
  output { logs = [otelcol.exporter.otlp.out.input] }
}
otelcol.exporter.otlp "out" {
  client {
    endpoint = "%s"
    %s
  }
}
"""

BACKEND = """
otelcol.receiver.otlp "backend" {
  grpc { endpoint = "127.0.0.1:%d" }
  output { logs = [otelcol.exporter.loki.backend.input] }
}
otelcol.exporter.loki "backend" { forward_to = [loki.echo.backend.receiver] }
loki.echo "backend" { }
"""


class Compatibility(Story):

    def validate(self, text, *flags):
        path = self.folder / "checked.alloy"
        path.write_text(text)
        done = subprocess.run([ALLOY, "validate", "--strict", *flags, path], capture_output=True, text=True, timeout=120)
        return done.returncode, done.stderr

    def test_a_grpc_endpoint_with_http_reaches_a_server_without_tls(self):
        port, backend = free_port(), free_port()
        alloy = self.enter(Alloy(self.folder, BACKEND % backend + SENDER % (port, f"http://127.0.0.1:{backend}", "")))
        body = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "it arrives"}}]}]}]}
        request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/logs", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(request, timeout=60).status == 200, what="the push")
        eventually(lambda: "it arrives" in alloy.log(), 60, "the record")
        self.assertEqual(alloy.log().count("the server has no TLS"), 1)
        self.assertIn("with http://, TLS is tried first", alloy.log())

    def test_notes_only_fail_a_validation_that_asks_for_it(self):
        for text, note in [(SENDER % (1, "http://a:1", ""), "TLS is tried first"),
                           (SENDER % (1, "a:1", 'tls {\ninsecure = true\nca_file = "ca.pem"\n}'), "insecure has no effect"),
                           (SENDER % (1, "a:1", 'authority = "${HOST}"'), "is not expanded")]:
            with self.subTest(note):
                for flags, expected in [((), 0), (["--fail-on=note"], 1)]:
                    status, printed = self.validate(text, *flags)
                    self.assertEqual(status, expected, printed)
                    self.assertIn(note, printed)

    def test_clear_spellings_get_no_note_and_unused_exports_still_fail(self):
        for endpoint, more in [("https://a:1", ""), ("http://a:1", "tls { insecure = true }")]:
            self.assertEqual(self.validate(SENDER % (1, endpoint, more), "--fail-on=note"), (0, ""))
        self.assertEqual(self.validate('loki.echo "unused" { }')[0], 1)


if __name__ == "__main__":
    unittest.main()
