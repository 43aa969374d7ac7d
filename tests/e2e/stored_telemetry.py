"""The queues of OpenTelemetry and of profiles in a stored folder; see stored_data.py. Format 1 has none."""
import json
import urllib.request

from http_targets import Quiet, Server
from peers import Alloy, eventually, free_port

CONFIG = """
otelcol.receiver.otlp "in" {
  http {
    endpoint         = "127.0.0.1:" + sys.env("OTLP_PORT")
    include_metadata = true
  }
  output {
    logs   = [otelcol.processor.batch.tenants.input, otelcol.exporter.otlphttp.stored.input]
    traces = [otelcol.processor.batch.all.input]
  }
}

otelcol.processor.batch "tenants" {
  timeout       = sys.env("BATCH_TIME")
  metadata_keys = ["x-tenant"]
  output { logs = [otelcol.exporter.otlphttp.plain.input] }
}

otelcol.processor.batch "all" {
  timeout = sys.env("BATCH_TIME")
  output { traces = [otelcol.exporter.otlphttp.plain.input] }
}

otelcol.auth.headers "tenant" {
  header {
    key          = "x-tenant"
    from_context = "x-tenant"
  }
}

otelcol.exporter.otlphttp "plain" {
  client {
    endpoint    = sys.env("BACKEND") + "/plain"
    compression = "none"
    auth        = otelcol.auth.headers.tenant.handler
  }
}

otelcol.storage.file "queues" { }

otelcol.exporter.otlphttp "stored" {
  client {
    endpoint    = sys.env("BACKEND") + "/stored"
    compression = "none"
  }
  sending_queue { storage = otelcol.storage.file.queues.handler }
}

pyroscope.receive_http "in" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = sys.env("PROFILES_PORT")
  }
  forward_to = [pyroscope.write.out.receiver]
}

pyroscope.write "out" {
  endpoint {
    name = "stored"
    url  = sys.env("BACKEND") + "/profiles"
  }
}
"""
STORAGE = "telemetry"
ROUNDS = ("stopped", "killed")
# Each entry is the first part of a path, a tenant and a text.
EXPECTED = sorted(entry for name in ROUNDS for entry in (
    ("plain", name, f"log-{name}"), ("stored", "", f"log-{name}"), ("plain", "", f"span-{name}"),
    ("profiles", "", f"profile-{name}")))


class Backend(Server):
    """Takes OTLP and profiles, or refuses them, and notes which of the expected texts it was offered."""

    def __init__(self, status=200):
        self.offered = []
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                for text in {entry[2] for entry in EXPECTED}:
                    entry = (self.path.split("/")[1], self.headers.get("x-tenant", ""), text)
                    outer.offered += [entry] * body.count(text.encode())
                self.answer(status, b"", "application/x-protobuf")

        super().__init__(Handler)


def telemetry_alloy(folder, backend, batch_time, ports):
    variables = [f"BACKEND=http://{backend.address}", f"BATCH_TIME={batch_time}",
                 f"OTLP_PORT={ports[0]}", f"PROFILES_PORT={ports[1]}"]
    return Alloy(folder, CONFIG, args=["--stability.level=public-preview"], storage=STORAGE,
                 wrap=["env", *variables])


def post(url, body, headers):
    urllib.request.urlopen(urllib.request.Request(url, body.encode(), headers), timeout=60).close()


def send(ports, name):
    headers = {"Content-Type": "application/json", "x-tenant": name}
    record = {"body": {"stringValue": f"log-{name}"}}
    span = {"name": f"span-{name}", "traceId": "01" * 16, "spanId": "01" * 8}
    post(f"http://127.0.0.1:{ports[0]}/v1/logs",
         json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [record]}]}]}), headers)
    post(f"http://127.0.0.1:{ports[0]}/v1/traces",
         json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}), headers)
    post(f"http://127.0.0.1:{ports[1]}/ingest?name=stored", f"profile-{name} 1", {})


def make(folder):
    """Stores one part before a stop, and the rest before a kill."""
    ports = (free_port(), free_port())
    with Backend(503) as backend, telemetry_alloy(folder, backend, "1h", ports) as alloy:
        send(ports, "stopped")
        assert alloy.stop() == 0
        alloy.start()
        send(ports, "killed")
        eventually(lambda: ("profiles", "", "profile-killed") in backend.offered, what="the last profile")
        alloy.kill()
