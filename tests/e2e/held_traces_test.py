"""Tests that spans which a client was told are safe arrive through tail sampling,
although the backend is down, the exporter is full and the program is restarted."""
import http.server
import json
import threading
import unittest
import urllib.error
import urllib.request

from peers import Alloy, Story, eventually, free_port

CONFIG = """
otelcol.receiver.otlp "in" {{
  http {{
    endpoint = "127.0.0.1:{port}"
  }}

  output {{
    traces = [otelcol.processor.tail_sampling.all.input]
  }}
}}

otelcol.processor.tail_sampling "all" {{
  decision_wait = "20ms"

  policy {{
    name = "all"
    type = "always_sample"
  }}

  output {{
    traces = [otelcol.exporter.otlphttp.out.input]
  }}
}}

otelcol.exporter.otlphttp "out" {{
  encoding = "json"

  client {{
    endpoint    = "http://127.0.0.1:{backend}"
    compression = "none"
  }}

  sending_queue {{
    queue_size = 2
  }}

  retry_on_failure {{
    initial_interval = "100ms"
    max_interval     = "100ms"
  }}
}}
"""


class Backend(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        is_up = self.server.is_up
        if is_up:
            self.server.names.update(span["name"] for resource in body["resourceSpans"]
                                     for scope in resource["scopeSpans"] for span in scope["spans"])
        self.send_response(200 if is_up else 503)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class HeldTraces(Story):

    def test_acknowledged_spans_survive_a_full_exporter_and_a_restart(self):
        backend = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Backend)
        backend.is_up, backend.names = False, set()
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        self.addCleanup(backend.server_close)
        self.addCleanup(backend.shutdown)
        port = free_port()
        config = CONFIG.format(port=port, backend=backend.server_address[1])
        alloy = self.enter(Alloy(self.folder, config))
        acknowledged = set()

        def is_refused():
            number = len(acknowledged) + 1
            span = {"traceId": f"{number:032x}", "name": str(number)}
            body = {"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}
            request = urllib.request.Request(
                f"http://127.0.0.1:{port}/v1/traces", json.dumps(body).encode(),
                {"Content-Type": "application/json"})
            try:
                urllib.request.urlopen(request, timeout=30).close()
            except urllib.error.HTTPError as refusal:
                refusal.close()
                return refusal.code == 503
            acknowledged.add(span["name"])
            return False

        eventually(is_refused, what="clients to be slowed down", step=0.01)
        alloy.stop()
        backend.is_up = True
        alloy.start()
        eventually(lambda: backend.names == acknowledged, what="all acknowledged spans to arrive")


if __name__ == "__main__":
    unittest.main()
