"""Tests log sources that listen: syslog from the real `logger` and over TLS, and the push API. Also
tests a writer that is killed and started again while one of its endpoints is down."""
import json
import socket
import ssl
import subprocess
import unittest
import urllib.request

from log_sink import LogSink
from peers import Alloy, Certificate, Story, eventually, free_port, has

CONFIG = """
loki.relabel "syslog" {{
  forward_to = []

  rule {{
    source_labels = ["__syslog_message_app_name"]
    target_label  = "app"
  }}
}}

loki.source.syslog "in" {{
  listener {{
    address  = "127.0.0.1:{tcp}"
    labels   = {{via = "tcp"}}
  }}
  listener {{
    address       = "127.0.0.1:{udp}"
    protocol      = "udp"
    syslog_format = "rfc3164"
    labels        = {{via = "udp"}}
  }}
  listener {{
    address = "127.0.0.1:{tls}"
    labels  = {{via = "tls"}}
    tls_config {{
      cert_file = "{cert}"
      key_file  = "{key}"
    }}
  }}
  relabel_rules = loki.relabel.syslog.rules
  forward_to    = [loki.write.out.receiver]
}}

loki.source.api "in" {{
  http {{
    listen_address = "127.0.0.1"
    listen_port    = {api}
  }}
  forward_to = [loki.write.out.receiver]
}}

loki.write "out" {{
  endpoint {{
    url                = "{url}"
    batch_wait         = "100ms"
    max_backoff_period = "500ms"
  }}
  endpoint {{
    url = "http://127.0.0.1:{dead}/nobody/is/here"
  }}
}}
"""

BLOCKS = """
loki.source.api "in" {{
  http {{
    listen_address = "127.0.0.1"
    listen_port    = {api}
  }}
  forward_to = [loki.process.blocks.receiver]
}}

loki.process "blocks" {{
  stage.multiline {{
    firstline     = "^\\\\S"
    max_wait_time = "1h"
  }}
  forward_to = [loki.write.out.receiver]
}}

loki.write "out" {{
  endpoint {{
    url        = "{url}"
    batch_wait = "100ms"
  }}
}}
"""

FULL_QUEUE = """
otelcol.receiver.tcplog "in" {{
  listen_address = "127.0.0.1:{port}"
  output {{ logs = [otelcol.exporter.otlphttp.out.input] }}
}}

otelcol.exporter.otlphttp "out" {{
  client {{ endpoint = "http://127.0.0.1:{dead}" }}
  sending_queue {{ queue_size = 1 }}
}}
"""


def push(port, line):
    body = json.dumps({"streams": [{"stream": {"job": "api"}, "values": [["1", line]]}]})
    request = urllib.request.Request(f"http://127.0.0.1:{port}/loki/api/v1/push", body.encode(),
                                     {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=100) as response:
        return response.status


class LogSources(Story):

    def setUp(self):
        super().setUp()
        self.sink = self.enter(LogSink())
        self.certificate = Certificate(self.folder)
        self.ports = {name: free_port() for name in ("tcp", "udp", "tls", "api", "dead")}
        self.alloy = Alloy(self.folder, CONFIG.format(
            cert=self.certificate.cert, key=self.certificate.key, url=self.sink.url, **self.ports))
        self.enter(self.alloy)
        eventually(lambda: self.alloy.log().count("syslog listening on address") == 3, what="the listeners")

    def arrived(self, *lines):
        eventually(lambda: not self.sink.missing(lines), 30, f"{lines} to arrive")

    def push(self, line):
        return push(self.ports["api"], line)

    @unittest.skipUnless(has("logger"), "logger missing")
    def test_logger_speaks_both_formats_over_both_transports(self):
        def logger(*args):
            subprocess.run(["logger", "--server", "127.0.0.1", "-t", "real", *args], check=True)
        logger("--tcp", "--port", str(self.ports["tcp"]), "--rfc5424", "over tcp")
        logger("--tcp", "--port", str(self.ports["tcp"]), "--rfc5424", "--octet-count", "counted")
        logger("--udp", "--port", str(self.ports["udp"]), "--rfc3164", "over udp")
        self.arrived("over tcp", "counted", "over udp")
        self.assertIn('{app="real", via="tcp"}', self.sink.labels)
        self.assertIn('{app="real", via="udp"}', self.sink.labels)

    def test_the_warning_about_unparsed_syslog_names_the_sender_and_the_text(self):
        text = "<14>1 - h app 1 - [main thread] started " + "x" * 100
        with socket.create_connection(("127.0.0.1", self.ports["tcp"]), source_address=("127.0.0.2", 0)) as sender:
            sender.sendall(text.encode() + b"\n")
        self.arrived(text)
        eventually(lambda: f'sender=127.0.0.2 text="{text[:100]}"' in self.alloy.log(), what="the warning")

    def test_syslog_over_tls(self):
        context = ssl.create_default_context(cafile=self.certificate.cert)
        with socket.create_connection(("127.0.0.1", self.ports["tls"])) as plain:
            with context.wrap_socket(plain, server_hostname="localhost") as tls:
                tls.sendall(b"<14>1 - h app - - - over tls\n")
        self.arrived("over tls")

    def test_what_was_answered_survives_a_kill_and_an_outage(self):
        self.sink.status = 503
        lines = [f"line {i}" for i in range(20)]
        for line in lines[:10]:
            self.assertEqual(self.push(line), 204)
        self.alloy.kill()
        self.alloy.start()
        for line in lines[10:]:
            self.assertEqual(self.push(line), 204)
        self.alloy.kill()
        self.sink.status = 204
        self.alloy.start()
        self.arrived(*lines)
        self.assertEqual(self.sink.repeated(), {})


class RenamedSources(Story):

    def test_each_container_goes_on_from_the_component_that_was_reading_it(self):
        def entry(path, value):
            return f"  ? path: {path}\n    labels: '{{}}'\n  : \"{value}\"\n"
        # Each has inherited the position of the other's container, and of one that has ended since.
        for own, other, ended in (("a", "b", 71), ("b", "a", 72)):
            folder = self.folder / f"storage/loki.source.kubernetes.{own}"
            folder.mkdir(parents=True)
            (folder / "positions.yml").write_text("positions:\n" + entry(f"cursor-open:cursor-{own}", 1) + entry(f"cursor-{own}", 90)
                                                  + entry(f"cursor-{other}", 10) + entry("cursor-ended", ended))
        self.enter(Alloy(self.folder, f"""loki.source.kubernetes "heir" {{
            targets    = []
            forward_to = []
            client {{ api_server = "http://127.0.0.1:{free_port()}" }}
        }}"""))
        taken = eventually((self.folder / "storage/loki.source.kubernetes.heir/positions.yml").read_text)
        self.assertEqual([taken.count(f'"{value}"') for value in (90, 10, 71, 72)], [2, 0, 0, 1])


class OpenBlocks(Story):

    def test_a_block_that_is_open_at_a_kill_is_completed_by_the_next_run(self):
        sink, port = self.enter(LogSink()), free_port()
        alloy = self.enter(Alloy(self.folder, BLOCKS.format(url=sink.url, api=port)))
        for line in ("Traceback:", "  file a", "  file b"):
            self.assertEqual(push(port, line), 204)
        alloy.kill()
        alloy.start()
        for line in ("  file c", "next"):
            self.assertEqual(push(port, line), 204)
        eventually(lambda: sink.lines, 30, "the block to arrive")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(dict(sink.lines), {"Traceback:\n  file a\n  file b\n  file c": 1, "next": 1})


class FullQueue(Story):

    def test_a_stop_queues_what_tcplog_has_read(self):
        port = free_port()
        alloy = self.enter(Alloy(self.folder, FULL_QUEUE.format(port=port, dead=free_port()), ["--stability.level=experimental"]))
        with socket.create_connection(("127.0.0.1", port)) as connection:
            def is_full():
                connection.sendall(b"a line\n")
                return alloy.metric_sum("otelcol_receiver_refused_log_records_total") > 0
            eventually(is_full, 30, "the queue to be full")
            self.assertEqual(alloy.stop(), 0)
        self.assertNotRegex(alloy.log(), "does not take records|records are lost")


if __name__ == "__main__":
    unittest.main()
