"""Checks the addresses that mean more in Go than they say: 0.0.0.0 takes IPv6 clients, and a target
without a host is this machine. Servers on every address run in a network of their own."""
import socket
import subprocess
import sys
import unittest

from http_targets import CountingTarget
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port, http

OWN_NETWORK = ["unshare", "--map-root-user", "--net", "sh", "-c",
               'ip link set lo up && grep -q " lo$" /proc/net/if_inet6 && exec "$@"', "sh"]
CONFIG = """
loki.source.syslog "in" {{
  listener {{
    address = "0.0.0.0:{syslog}"
  }}
  listener {{
    address  = "0.0.0.0:{syslog}"
    protocol = "udp"
  }}
  relabel_rules = loki.relabel.sender.rules
  forward_to    = [loki.write.out.receiver]
}}
loki.relabel "sender" {{
  forward_to = []
  rule {{
    source_labels = ["__syslog_connection_ip_address"]
    target_label  = "sender"
  }}
}}
loki.write "out" {{
  endpoint {{
    url        = "{sink}"
    batch_wait = "100ms"
  }}
}}
otelcol.receiver.otlp "in" {{
  grpc {{ }}
  http {{ }}
  output {{ }}
}}
prometheus.scrape "here" {{
  targets         = [{{"__address__" = ":{target}"}}]
  scrape_interval = "1s"
  scrape_timeout  = "1s"
  forward_to      = []
}}
"""


class Outside(unittest.TestCase):

    def test_in_a_network_of_its_own(self):
        if subprocess.run([*OWN_NETWORK, "true"], stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("no right to make a network, or no IPv6")
        inside = subprocess.run([*OWN_NETWORK, sys.executable, "-B", __file__, "BothFamilies"], text=True,
                                capture_output=True)
        self.assertEqual(inside.returncode, 0, inside.stderr)


class BothFamilies(Story):

    def test_servers_take_both_and_show_senders_as_they_are(self):
        sink, target, port = self.enter(LogSink()), self.enter(CountingTarget()), free_port()
        own = free_port()
        alloy = Alloy(self.folder, CONFIG.format(syslog=port, sink=sink.url, target=target.port),
                      [f"--server.http.listen-addr=0.0.0.0:{own}"])
        alloy.port = own
        self.enter(alloy)
        self.assertEqual(http(f"http://[::1]:{own}/-/ready")[0], 200)
        for host, family in [("::1", socket.AF_INET6), ("127.0.0.1", socket.AF_INET)]:
            for otlp in (4317, 4318):
                eventually(lambda: socket.create_connection((host, otlp)).close() or True, what="the receiver")
            with eventually(lambda: socket.create_connection((host, port)), what="the listener") as stream:
                stream.sendall(f"<14>1 - - - - - - tcp {host}\n".encode())
            with socket.socket(family, socket.SOCK_DGRAM) as datagrams:
                eventually(lambda: datagrams.sendto(f"<14>1 - - - - - - udp {host}".encode(), (host, port))
                           and f"udp {host}" in sink.lines, what="a datagram to arrive", step=0.5)
        eventually(lambda: len(sink.lines) == 4, what="all lines")
        self.assertEqual(sink.labels, {'{sender="::1"}', '{sender="127.0.0.1"}'})
        eventually(lambda: target.served > 0, what="a scrape of the target without a host")


def load_tests(loader, *_):
    return loader.loadTestsFromTestCase(Outside)


if __name__ == "__main__":
    unittest.main()
