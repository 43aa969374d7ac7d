"""Gives an installed program the work that most users have, with real peers and the system's authorities."""
import ssl
import subprocess

from log_sink import LogSink
from peers import Certificate, NodeExporter, Prometheus

DEBIAN_AUTHORITIES = "etc/ssl/certs/ca-certificates.crt"
CONFIG = """
prometheus.exporter.blackbox "probe" {{
  config = "{{ modules: {{ web: {{ prober: http, timeout: 5s }} }} }}"
  target {{
    name    = "node"
    address = "https://{node}/metrics"
    module  = "web"
  }}
}}

prometheus.scrape "all" {{
  targets         = array.concat([{{__address__ = "{node}", __scheme__ = "https"}}], prometheus.exporter.blackbox.probe.targets)
  scrape_interval = "3s"
  scrape_timeout  = "3s"
  forward_to      = [prometheus.remote_write.main.receiver]
}}

prometheus.remote_write "main" {{
  endpoint {{
    url = "{prometheus.write_url}"
    basic_auth {{
      username = "{prometheus.user}"
      password = "{prometheus.password}"
    }}
    queue_config {{ batch_send_deadline = "200ms" }}
  }}
}}

loki.source.file "main" {{
  targets    = [{{__path__ = "/var/log/main.log"}}]
  forward_to = [loki.write.main.receiver, otelcol.receiver.loki.main.receiver]
}}

otelcol.receiver.loki "main" {{
  output {{ logs = [otelcol.exporter.otlp.main.input] }}
}}

otelcol.exporter.otlp "main" {{
  client {{ endpoint = "localhost:4317" }}
  retry_on_failure {{ initial_interval = "200ms" }}
}}

otelcol.receiver.otlp "main" {{
  grpc {{
    endpoint = "127.0.0.1:4317"
    tls {{
      cert_pem = `{cert}`
      key_pem  = `{key}`
    }}
  }}
  output {{ logs = [otelcol.exporter.loki.main.input] }}
}}

otelcol.exporter.loki "main" {{ forward_to = [loki.write.main.receiver] }}

loki.write "main" {{
  endpoint {{
    url        = "{loki}"
    batch_wait = "100ms"
  }}
}}
"""


def trust(root, certificate, authorities=DEBIAN_AUTHORITIES):
    before = (root / authorities).read_text() if (root / authorities).exists() else ""
    root.write(authorities, before + certificate.cert.read_text(), 0o644)


def expiry_of(certificate):
    said = subprocess.run(["openssl", "x509", "-noout", "-enddate", "-in", certificate.cert], check=True,
                          capture_output=True, text=True).stdout
    return ssl.cert_time_to_seconds(said.strip().removeprefix("notAfter="))


def check(story, root, program, authorities=DEBIAN_AUTHORITIES):
    """Starts the program, and waits for a scrape and a probe over HTTPS to reach remote write, and for a line of a
    file to reach Loki, both directly and as OTLP over gRPC with TLS."""
    certificate = Certificate(story.folder)
    trust(root, certificate, authorities)
    node = story.enter(NodeExporter(story.folder, certificate))
    prometheus = story.enter(Prometheus(story.folder, "hidden", certificate))
    loki = story.enter(LogSink())
    # As usual in /var/log, only root and the group adm may read it.
    root.write("var/log/main.log", "a line\n", 0o640)
    root.run("/bin/chgrp", "adm", "/var/log/main.log")
    root.write("etc/alloy/config.alloy", CONFIG.format(
        node=node.address, prometheus=prometheus, loki=loki.url, cert=certificate.cert.read_text(),
        key=certificate.key.read_text()))
    story.enter(program)
    program.wait_for(lambda: prometheus.query("node_load1"), "a scrape over HTTPS")
    [expiry] = program.wait_for(lambda: prometheus.query("probe_ssl_earliest_cert_expiry and probe_success == 1"),
                                "a probe")
    story.assertEqual(float(expiry["value"][1]), expiry_of(certificate))
    program.wait_for(lambda: "a line" in loki.lines, "the line of the file")
    program.wait_for(lambda: any('"body":"a line"' in line for line in list(loki.lines)), "the line through OTLP")
    program.end()
