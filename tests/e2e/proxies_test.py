"""Sends logs through real proxies whose backend is down at first. Their error pages lose nothing,
and the log names their status."""
import unittest

from log_sink import LogSink
from otlp_peers import Centre, Collector
from peers import Alloy, Certificate, Story, eventually, free_port, has
from proxies import HaProxy, Nginx, Squid

WRITERS = ["otelcol.exporter.otlp.grpc", "otelcol.exporter.otlphttp.http2", "otelcol.exporter.otlphttp.http1",
           "loki.write.loki"]
EXPORTER = """
otelcol.exporter.{kind} "{label}" {{
  client {{
    endpoint = "{endpoint}"
    {more}
    tls {{
      ca_file = "{ca}"
    }}
  }}
  retry_on_failure {{
    initial_interval = "200ms"
    max_interval     = "500ms"
  }}
}}
"""
REST = """
otelcol.receiver.otlp "in" {{
  http {{
    endpoint = "127.0.0.1:{port}"
  }}
  output {{
    logs = [otelcol.exporter.otlp.grpc.input, otelcol.exporter.otlphttp.http2.input,
            otelcol.exporter.otlphttp.http1.input, otelcol.exporter.loki.lines.input]
  }}
}}
otelcol.exporter.loki "lines" {{
  forward_to = [loki.write.loki.receiver]
}}
loki.write "loki" {{
  endpoint {{
    url                    = "https://{address}/loki/api/v1/push"
    batch_wait             = "100ms"
    max_backoff_period     = "500ms"
    proxy_from_environment = true
    tls_config {{
      ca_file = "{ca}"
    }}
  }}
}}
"""


class Sender(Alloy):
    """Sends what it gets with each of the writers to one address."""
    post = Collector.post

    def __init__(self, folder, address, ca, *variables):
        folder.mkdir()
        self.http = free_port()
        exporters = [("otlp", "grpc", address, ""), ("otlphttp", "http2", f"https://{address}", ""),
                     ("otlphttp", "http1", f"https://{address}", "force_attempt_http2 = false")]
        config = "".join(EXPORTER.format(kind=kind, label=label, endpoint=endpoint, more=more, ca=ca)
                         for kind, label, endpoint, more in exporters)
        super().__init__(folder, config + REST.format(port=self.http, address=address, ca=ca),
                         wrap=["env", "-i", *variables])

    def send(self, lines):
        for line in lines:
            logs = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": line}}]}]}]}
            eventually(lambda logs=logs: self.post("logs", logs) == 200, what="the receiver")

    def await_complaints(self, *words):
        def says(writer):
            return any(writer in line and any(word in line for word in words) for line in self.log().splitlines())
        try:
            eventually(lambda: all(map(says, WRITERS)), what=f"each writer to say one of {words}")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()[-6000:]}") from None


@unittest.skipUnless(has("nginx", "haproxy", "squid", "htpasswd", "openssl"), "needs nginx, haproxy and squid")
class Proxies(Story):
    lines = [f"line {number}" for number in range(10)]

    def setUp(self):
        super().setUp()
        self.certificate = Certificate(self.folder, hosts="DNS:backend.test,IP:127.0.0.1")
        self.centre = Centre(self.folder / "centre")
        self.loki_port = free_port()
        self.routes = {"/opentelemetry": f"grpc://127.0.0.1:{self.centre.grpc}",
                       "/v1": f"http://127.0.0.1:{self.centre.http}", "/loki": f"http://127.0.0.1:{self.loki_port}"}

    def start_sender(self, address, *variables, name="sender"):
        sender = self.enter(Sender(self.folder / name, address, self.certificate.cert, *variables))
        sender.send(self.lines)
        return sender

    def check_all_arrives(self):
        self.enter(self.centre)
        loki = self.enter(LogSink(self.loki_port))
        eventually(lambda: len(self.centre.logs()) >= 3 * len(self.lines) and len(loki.lines) == len(self.lines),
                   30, "all lines to arrive")
        self.assertEqual(sorted(record["body"]["stringValue"] for _, record in self.centre.logs()),
                         sorted(3 * self.lines))

    def test_nginx(self):
        nginx = self.enter(Nginx(self.folder, self.certificate, self.routes))
        self.start_sender(f"127.0.0.1:{nginx.port}").await_complaints("502 Bad Gateway", "502 (Bad Gateway)", "Code 502")
        self.check_all_arrives()

    def test_haproxy(self):
        haproxy = self.enter(HaProxy(self.folder, self.certificate, self.routes))
        self.start_sender(f"127.0.0.1:{haproxy.port}").await_complaints("503 Service", "503 (Service", "Code 503")
        self.check_all_arrives()

    def test_squid_with_an_at_sign_in_the_credentials(self):
        squid = self.enter(Squid(self.folder, "kim@corp.test", "s@c+ret"))
        nginx = Nginx(self.folder, self.certificate, self.routes)
        address = f"backend.test:{nginx.port}"
        with self.start_sender(address, f"HTTPS_PROXY=http://kim@corp.test:wrong@127.0.0.1:{squid.port}",
                               name="stranger") as stranger:
            stranger.await_complaints("407 Proxy Authentication Required")
        sender = self.start_sender(address, f"HTTPS_PROXY=http://kim@corp.test:s@c+ret@127.0.0.1:{squid.port}")
        sender.await_complaints("503 Service Unavailable")
        self.assertNotIn("s@c+ret", sender.log())
        self.enter(nginx)
        self.check_all_arrives()


if __name__ == "__main__":
    unittest.main()
