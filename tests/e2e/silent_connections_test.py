"""Walks the components that keep a connection, all at once. A relay in front of each swallows the
bytes of its connections, as a load balancer does that has lost its state. Each has to become
unhealthy, and to recover on a new connection.

It takes over a minute: a watch is given up after 45 seconds of silence, and a writer is unhealthy
after a minute without a delivery."""
import collections
import time
import unittest

from http_targets import Quiet, Server
from kubernetes_api import KubernetesApi
from log_sink import LogSink
from otlp_peers import Centre
from peers import Alloy, Certificate, Story, eventually, has
from proxies import Nginx, Relay

TRUST = 'tls_config {{\n ca_file = "{ca}"\n }}'
CLUSTER = 'client {{\n api_server = "https://{relay}"\n ' + TRUST + "\n }}"
TO_SINK = "forward_to = [loki.write.sink.receiver]\n"
OTLP = 'client {{\n endpoint = "ENDPOINT"\n MORE\n tls {{\n ca_file = "{ca}"\n }}\n }}\n' \
       'retry_on_failure {{\n initial_interval = "1s"\n max_interval = "2s"\n }}'
OTLP_HTTP = OTLP.replace("ENDPOINT", "https://{relay}/count/{label}")
LOKI = 'endpoint {{\n url = "SCHEME://{relay}/count/{label}"\n max_backoff_period = "2s"\n ' + TRUST + "\n }}"
# These speak HTTP/2 with nginx, unless their labels say otherwise.
COMPONENTS = {
    "discovery.kubernetes.pods": 'api_server = "https://{relay}"\n role = "pod"\n' + TRUST,
    "loki.source.kubernetes.logs": "targets = discovery.kubernetes.direct.targets\n" + TO_SINK + CLUSTER,
    "loki.source.kubernetes_events.events": TO_SINK + CLUSTER,
    "loki.write.loki": LOKI.replace("SCHEME", "https"),
    "loki.write.plain": LOKI.replace("SCHEME", "http"),
    "prometheus.remote_write.metrics": 'endpoint {{\n url = "https://{relay}/count/{label}"\n'
                                       ' remote_timeout = "10s"\n queue_config {{\n batch_send_deadline = "1s"\n }}\n'
                                       + TRUST + "\n }}",
    "otelcol.exporter.otlp.grpc": OTLP.replace("ENDPOINT", "{relay}").replace("MORE", ""),
    "otelcol.exporter.otlphttp.otlp": OTLP_HTTP.replace("MORE", 'timeout = "10s"'),
    "otelcol.exporter.otlphttp.http1": OTLP_HTTP.replace("MORE", 'timeout = "10s"\n force_attempt_http2 = false'),
    "remote.http.page": 'url = "https://{relay}/count/{label}"\n poll_frequency = "11s"\n client {{\n' + TRUST + "\n }}",
}
SOURCES = """
discovery.kubernetes "direct" {{
  api_server = "{api}"
  role       = "pod"
}}
loki.write "sink" {{
  endpoint {{
    url = "{sink}"
  }}
}}
loki.source.file "lines" {{
  targets    = [{{"__path__" = "{path}"}}]
  forward_to = [loki.write.loki.receiver, loki.write.plain.receiver, otelcol.receiver.loki.lines.receiver]
}}
otelcol.receiver.loki "lines" {{
  output {{
    logs = [otelcol.exporter.otlp.grpc.input, otelcol.exporter.otlphttp.otlp.input,
            otelcol.exporter.otlphttp.http1.input]
  }}
}}
prometheus.scrape "any" {{
  targets         = [{{"__address__" = "{counter}"}}]
  scrape_interval = "2s"
  scrape_timeout  = "2s"
  forward_to      = [prometheus.remote_write.metrics.receiver]
}}
"""


class Counter(Server):
    """Takes every request, and counts those for /count/LABEL."""

    def __init__(self):
        self.requests = requests = collections.Counter()

        class Handler(Quiet):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                requests[self.path.removeprefix("/count/").split("/")[0]] += 1
                self.answer(200, b"")

            do_POST = do_GET

        super().__init__(Handler)


@unittest.skipUnless(has("nginx", "openssl"), "needs nginx")
class SilentConnections(Story):

    def setUp(self):
        super().setUp()
        certificate = Certificate(self.folder)
        self.api, self.sink, self.counter = (self.enter(each) for each in (KubernetesApi(), LogSink(), Counter()))
        self.centre = self.enter(Centre(self.folder / "centre"))
        nginx = self.enter(Nginx(self.folder, certificate, {"/opentelemetry": f"grpc://127.0.0.1:{self.centre.grpc}",
                                                            "/count": f"http://{self.counter.address}",
                                                            "/": self.api.url}))
        self.api.add_pod("first")
        self.path = self.folder / "lines.log"
        self.path.touch()
        config = SOURCES.format(api=self.api.url, sink=self.sink.url, path=self.path, counter=self.counter.address)
        self.relays = {}
        for identity, body in COMPONENTS.items():
            name, label = identity.rsplit(".", 1)
            relay = self.relays[identity] = self.enter(Relay(self.counter.port if label == "plain" else nginx.port))
            config += f'{name} "{label}" {{\n{body.format(relay=relay.address, label=label, ca=certificate.cert)}\n}}\n'
        self.alloy = self.enter(Alloy(self.folder, config, wrap=["env", "-i"]))
        self.round = 0

    def make_news(self):
        """Gives every component something to do."""
        self.round += 1
        with open(self.path, "a") as file:
            file.write(f"line {self.round}\n")
        self.api.write("first", f"pod line {self.round}")
        self.api.put("/api/v1/pods", "second", spec={"containers": [{"name": "c"}]},
                     status={"podIP": f"127.0.{self.round // 250}.{self.round % 250 + 1}"})
        self.api.put("/api/v1/events", f"e{self.round}", message=f"event {self.round}", reason="Test",
                     involvedObject={"kind": "Pod", "name": "first", "namespace": "d"},
                     lastTimestamp=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))

    def progress(self, identity):
        """Returns a value that changes whenever the component gets something through."""
        label = identity.rsplit(".", 1)[1]
        if label == "pods":
            return str(self.alloy.component(identity)["exports"])
        if label in ("logs", "events"):
            with self.sink.lock:
                return sum(("pod line" if label == "logs" else "event ") in line for line in self.sink.lines)
        return len(self.centre.logs()) if label == "grpc" else self.counter.requests[label]

    def is_healthy(self, identity):
        return self.alloy.component(identity)["health"]["state"] == "healthy"

    def await_all(self, what, is_done):
        left = set(COMPONENTS)

        def step():
            self.make_news()
            left.difference_update([identity for identity in left if is_done(identity)])
            return not left
        try:
            eventually(step, 60, what, step=1)
        except AssertionError as error:
            raise AssertionError(f"{error}; left: {sorted(left)}\n{self.alloy.log()[-6000:]}") from None

    def test_each_is_unhealthy_and_then_recovers(self):
        before = {identity: self.progress(identity) for identity in COMPONENTS}
        self.await_all("all to work", lambda each: self.progress(each) != before[each] and self.is_healthy(each))
        for relay in self.relays.values():
            relay.go_silent()
        stuck_at = {}

        def has_recovered(identity):
            if identity in stuck_at:
                return self.progress(identity) != stuck_at[identity] and self.is_healthy(identity)
            if not self.is_healthy(identity):
                stuck_at[identity] = self.progress(identity)
                self.relays[identity].take_new()
            return False
        self.await_all("all to be unhealthy and to recover", has_recovered)
        self.assertEqual(self.alloy.stop(), 0)


if __name__ == "__main__":
    unittest.main()
