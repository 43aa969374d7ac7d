"""Components with two outputs in a stored folder, of which only one is behind; see stored_data.py. Formats 1
and 2 have none."""
import collections
import json
import re

from http_targets import Quiet, Server, sink
from peers import Alloy, eventually, free_port
from stored_telemetry import post

CONFIG = """
otelcol.receiver.otlp "in" {
  http { endpoint = "127.0.0.1:" + sys.env("OTLP_PORT") }
  output {
    logs   = [otelcol.processor.batch.logs.input, otelcol.exporter.loki.lines.input]
    traces = [otelcol.processor.tail_sampling.all.input]
  }
}

otelcol.processor.batch "logs" {
  send_batch_size     = 1
  send_batch_max_size = 1
  output { logs = [otelcol.exporter.otlphttp.working.input, otelcol.exporter.otlphttp.dead.input] }
}

otelcol.processor.tail_sampling "all" {
  decision_wait = "20ms"
  policy {
    name = "all"
    type = "always_sample"
  }
  output { traces = [otelcol.exporter.otlphttp.working.input, otelcol.exporter.otlphttp.dead.input] }
}

otelcol.exporter.otlphttp "working" {
  client {
    endpoint    = sys.env("BACKEND")
    compression = "none"
    headers     = {"X-Scope-OrgID" = "working"}
  }
}

otelcol.exporter.otlphttp "dead" {
  client {
    endpoint    = sys.env("BACKEND")
    compression = "none"
    headers     = {"X-Scope-OrgID" = "dead"}
  }
  sending_queue { queue_size = 2 }
}

otelcol.exporter.loki "lines" {
  forward_to = [loki.write.tenants.receiver]
}

loki.write "tenants" {
  endpoint {
    url        = "http://127.0.0.1:PORT/push"
    tenant_id  = "working"
    batch_wait = "20ms"
  }
  endpoint {
    url        = "http://127.0.0.1:PORT/push"
    tenant_id  = "dead"
    batch_wait = "20ms"
  }
  wal {
    enabled         = true
    max_segment_age = "1000000h"
  }
}
"""
STORAGE = "outputs"
# Endpoints without a name were known by their URL, so it has to be the same again. free_port() never returns it.
PORT = 19348
ITEMS = 6
PATHS = ("/v1/logs", "/v1/traces", "/push")


def all_items(tenant):
    return {(tenant, path, number): 1 for path in PATHS for number in range(ITEMS)}


class Backend(Server):
    """Counts the items that it takes, by tenant, path and number."""

    def __init__(self, dead=""):
        self.taken = []
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                tenant = self.headers["X-Scope-OrgID"]
                if tenant == dead:
                    return self.answer(503, b"")
                numbers = re.findall(rb"item-(\d)", sink.snappy_uncompress(body) if self.path == "/push" else body)
                self.answer(200, b"", "application/x-protobuf")
                outer.taken.extend([(tenant, self.path, int(number)) for number in numbers])

        super().__init__(Handler, PORT)

    def counts(self):
        return dict(collections.Counter(list(self.taken)))


def outputs_alloy(folder, backend, port):
    return Alloy(folder, CONFIG.replace(":PORT", f":{PORT}"), storage=STORAGE,
                 wrap=["env", f"BACKEND=http://{backend.address}", f"OTLP_PORT={port}"])


def make(folder):
    """One tenant gets everything. Most of the other's data waits in the processors."""
    port, headers = free_port(), {"Content-Type": "application/json"}
    with Backend(dead="dead") as backend, outputs_alloy(folder, backend, port) as alloy:
        for number in range(ITEMS):
            record = {"body": {"stringValue": f"item-{number}"}}
            span = {"name": f"item-{number}", "traceId": f"{number + 1:032x}", "spanId": "01" * 8}
            post(f"http://127.0.0.1:{port}/v1/logs",
                 json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [record]}]}]}), headers)
            post(f"http://127.0.0.1:{port}/v1/traces",
                 json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}), headers)
            eventually(lambda: len(backend.taken) == len(PATHS) * (number + 1), what="the working tenant's items")
        assert alloy.stop() == 0
        assert backend.counts() == all_items("working")
