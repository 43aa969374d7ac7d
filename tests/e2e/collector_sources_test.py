"""Checks what `alloy otel` shows and lets in when its sources and references change, hang or are cut off."""
import http.server
import json
import signal
import threading
import unittest
import urllib.error

from collector_test import NO_METRICS, CollectorStory
from peers import eventually, free_port

LOGS = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "sold"}}]}]}]}


def config(exporter, settings, value="plain", **server):
    return json.dumps({
        "extensions": {"bearertokenauth": {"token": "abcdefghij"}},
        "receivers": {"otlp": {"protocols": {"http": {"endpoint": "127.0.0.1:${env:PORT}", **server}}}},
        "processors": {"attributes": {"actions": [{"key": "k", "value": value, "action": "insert"}]}},
        "exporters": {exporter: settings},
        "service": {"pipelines": {"logs": {"receivers": ["otlp"], "processors": ["attributes"], "exporters": [exporter]}}}})


class Sources(CollectorStory):
    def serve(self, answer):
        """Returns the URL of a server for which `answer()` gives the status and the body."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                if answered := answer():
                    self.send_response(answered[0])
                    self.end_headers()
                    self.wfile.write(answered[1])
            do_POST = do_GET

            def log_message(self, *_):
                pass
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def post_when_it_listens(self):
        eventually(lambda: self.post("logs", LOGS) is None)

    def test_the_debug_exporter_prints_references_as_the_log_does(self):
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        self.run_collector(config("debug", {"verbosity": "detailed"}, key), NO_METRICS)
        self.post_when_it_listens()
        eventually(lambda: "\nTrace ID" in self.collector.log())
        self.assertIn(f"\n     -> k: Str({key})", self.collector.log())

    def test_a_refused_backlog_shows_no_former_value_of_a_reference(self):
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        status, ui = 503, free_port()
        text = config("otlp_http", {"endpoint": self.serve(lambda: (status, b""))}, key)
        self.run_collector(text, NO_METRICS)
        self.post_when_it_listens()
        self.assertEqual(self.collector.stop(), 0)
        self.write("key", "another-value")
        status = 400
        self.run_collector(text, NO_METRICS, f"--server.http.listen-addr=127.0.0.1:{ui}")

        def examples():
            return [each["example"] for each in json.loads(self.get(ui, "/api/v1/refused")[1])["items"]]
        self.assertEqual(eventually(examples), ["(hidden)"])
        self.post_when_it_listens()
        eventually(lambda: key in "".join(examples()))

    def test_a_stop_ends_the_download_of_a_reload(self):
        hangs, is_asked, is_over = threading.Event(), threading.Event(), threading.Event()

        def answer():
            if not hangs.is_set():
                return 200, b"{}"
            is_asked.set()
            is_over.wait()
            return None
        url = self.serve(answer)
        self.addCleanup(is_over.set)
        self.run_collector(config("nop", {}), NO_METRICS, f"--config={url}")
        hangs.set()
        self.collector.child.send_signal(signal.SIGHUP)
        eventually(is_asked.is_set)
        self.assertEqual(self.collector.stop(60), 0)
        self.assertIn("context canceled", self.collector.log())

    def test_a_source_that_is_cut_off_does_not_erase_the_guard_of_an_earlier_one(self):
        text = config("nop", {}, auth={"authenticator": "bearertokenauth"})
        text = text.replace('"service": {', '"service": {"extensions": ["health_check", "bearertokenauth"], ')
        begin = "receivers:\n  otlp:\n    protocols:\n      http:\n        "
        for end, is_open in ((begin + "auth: null\n", True), (begin + "auth:\n", False), (begin + "auth: # a\n# b\n", False),
                             ("receivers::otlp::protocols::http::auth:\n", False)):
            with self.subTest(end):
                self.run_collector(text + "\n# It names its extensions: [...]", NO_METRICS,
                                   f"--config={self.write('cut.yaml', end)}")
                self.assertEqual(eventually(self.anonymous_status), 200 if is_open else 401)
                self.assertEqual("write null to remove it" in self.collector.log(), not is_open)
                self.collector.stop()

    def anonymous_status(self):
        try:
            self.post("logs", LOGS)
        except urllib.error.HTTPError as refused:
            return refused.code
        return 200


if __name__ == "__main__":
    unittest.main()
