"""Checks the addresses that mean more in Go than they say: 0.0.0.0 takes IPv6 clients, a target
without a host is this machine, and a short SRV name is completed. It all runs in a network of its
own."""
import socket
import struct
import subprocess
import sys
import threading
import unittest

from http_targets import CountingTarget
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port, http

OWN_NETWORK = ["unshare", "--map-root-user", "--net", "--mount", "sh", "-c",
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
  output {{
    logs = [otelcol.exporter.loki.nowhere.input]
  }}
}}
otelcol.exporter.loki "nowhere" {{
  forward_to = []
}}
prometheus.scrape "here" {{
  targets         = [{{"__address__" = ":{target}"}}]
  scrape_interval = "1s"
  scrape_timeout  = "1s"
  forward_to      = []
}}
"""


def answer_srv(server, name):
    """Says that this name, and no other, has the service on localhost."""
    wanted = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\x21\0\x01"
    target = struct.pack("!HHH", 0, 0, 1) + b"\x09localhost\0"
    while True:
        query, client = server.recvfrom(512)
        question = query[12:query.index(0, 12) + 5]
        record = struct.pack("!HHHIH", 0xC00C, 33, 1, 60, len(target)) + target if question == wanted else b""
        head = struct.pack("!HHHHH", 0x8180 if record else 0x8183, 1, int(bool(record)), 0, 0)
        server.sendto(query[:2] + head + question + record, client)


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

    def test_a_cluster_forms_over_ipv6_with_a_short_srv_name(self):
        settings = self.folder / "resolv.conf"
        settings.write_text("nameserver 127.0.0.1\nsearch ns.svc.cluster.test\n")
        subprocess.run(["mount", "--bind", settings, "/etc/resolv.conf"], check=True)
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        server.bind(("127.0.0.1", 53))
        threading.Thread(target=answer_srv, args=(server, "_alloy._tcp.ns.svc.cluster.test"), daemon=True).start()
        nodes, ports = [], [free_port(), free_port()]
        for port in ports:
            (self.folder / str(port)).mkdir()
            node = Alloy(self.folder / str(port), "",
                         [f"--server.http.listen-addr=0.0.0.0:{port}", "--cluster.enabled", f"--cluster.node-name={port}",
                          f"--cluster.advertise-address=[::1]:{port}",
                          f"--cluster.join-addresses=dnssrv+_alloy._tcp:{ports[0]}"])
            node.port = port
            nodes.append(self.enter(node))
        eventually(lambda: all(node.metric_sum("cluster_node_peers") == 2 for node in nodes), what="one cluster")


def load_tests(loader, *_):
    return loader.loadTestsFromTestCase(Outside)


if __name__ == "__main__":
    unittest.main()
