"""Tests that a reload which renames a listener loses nothing that its senders write."""
import re
import signal
import socket
import ssl
import threading
import unittest

from entrance_test import TIMEOUT
from log_sink import LogSink
from peers import Alloy, Certificate, Story, eventually, free_port
from safe_changes_test import KEEP, writer
from sender_shapes_test import is_listening

LOKI = ('loki.source.syslog "NAME" {\nlistener { address = "127.0.0.1:PORT" }\n'
        'listener {\naddress = "127.0.0.1:PORT"\nprotocol = "udp"\n}\nforward_to = [loki.write.out.receiver]\n}\n')
OTEL = "".join(f'otelcol.receiver.syslog "NAME_{protocol}" {{\n{protocol} {{ listen_address = "127.0.0.1:PORT" }}\n'
               "output { logs = [otelcol.exporter.loki.out.input] }\n}\n" for protocol in ("tcp", "udp"))
OTEL += 'otelcol.exporter.loki "out" { forward_to = [loki.write.out.receiver] }\n'
MODULE = ('declare "m" {\nargument "to" { }\n' + LOKI.replace("NAME", "in").replace("loki.write.out.receiver", "argument.to.value")
          + '}\nm "NAME" { to = loki.write.out.receiver }\n')


def arrived(sink):
    with sink.lock:
        return sorted(name for line in sink.lines.elements() for name in set(re.findall(r"\w+-\d+-end", line)))


class Sender(threading.Thread):
    """Never reconnects, and ends each write to its connection in the middle of a message."""

    def __init__(self, port, has_tls):
        super().__init__(daemon=True)
        self.address, self.sent, self.done = ("127.0.0.1", port), [], threading.Event()
        self.connection = socket.create_connection(self.address, TIMEOUT)
        if has_tls:
            self.connection = ssl._create_unverified_context().wrap_socket(self.connection)

    def run(self):
        head = b"<14>1 2027-01-01T00:00:00Z h a - - - "
        with self.connection, socket.socket(type=socket.SOCK_DGRAM) as datagrams:
            self.connection.sendall(head)
            while not self.done.wait(0.002):
                tcp, udp = (f"{protocol}-{len(self.sent)}-end" for protocol in ("tcp", "udp"))
                self.sent += [tcp, udp]
                datagrams.sendto(head + udp.encode(), self.address)
                self.connection.sendall(tcp.encode() + b"\n" + head)


class RenamedListeners(Story):
    def rename(self, source, flags=(), beside=lambda number: ""):
        sink, port = self.enter(LogSink()), free_port()
        config = writer([sink.url]) + source.replace("PORT", str(port))
        alloy = self.enter(Alloy(self.folder, config.replace("NAME", "s0"), [*flags, "--stability.level=experimental"]))
        eventually(lambda: is_listening("tcp", port) and is_listening("udp", port))
        sender = Sender(port, "tls" in source)
        sender.start()
        self.addCleanup(sender.done.set)
        for number in range(1, 6):
            self.assertEqual(alloy.reload(config.replace("NAME", f"s{number}") + beside(number))[0], 200)
            count = len(sender.sent)
            eventually(lambda: len(sender.sent) > count + 20 or not sender.is_alive())
        self.assertTrue(sender.is_alive())
        sender.done.set()
        sender.join()
        eventually(lambda: arrived(sink) == sorted(sender.sent))

    def test_a_source_of_loki(self):
        self.rename(LOKI)

    def test_a_source_of_loki_with_keep(self):
        self.rename(LOKI, KEEP)

    def with_tls(self):
        own = Certificate(self.folder)
        return LOKI.replace('PORT" }', f'PORT"\ntls_config {{\ncert_file = "{own.cert}"\nkey_file = "{own.key}"\n}}\n}}', 1)

    def test_a_source_with_tls(self):
        self.rename(self.with_tls())

    def test_a_source_with_tls_and_keep(self):
        self.rename(self.with_tls(), KEEP)

    def test_a_connection_does_not_outlive_the_rules_that_let_it_in(self):
        sink, port = self.enter(LogSink()), free_port()
        config = writer([sink.url]) + self.with_tls().replace("PORT", str(port))
        alloy = self.enter(Alloy(self.folder, config.replace("NAME", "open")))
        eventually(lambda: is_listening("tcp", port))
        client = self.enter(Sender(port, True).connection)
        client.sendall(b"<14>1 - h a - - - tcp-0-end\n")
        eventually(lambda: arrived(sink))
        authority = f'ca_file = "{self.folder}/server.crt"\ncert_file'
        self.assertEqual(alloy.reload(config.replace("NAME", "guarded").replace("cert_file", authority))[0], 200)
        self.assertEqual(client.recv(1), b"")

    def test_datagrams_that_wait_for_a_listener_which_is_dropped(self):
        sink, port = self.enter(LogSink()), free_port()
        # The stage is slow, so most datagrams still wait when the source stops.
        slow = ('loki.process "slow" {\nstage.template {\nsource = "a"\ntemplate = "{{ range until 5000 }}{{ end }}"\n}\n'
                "forward_to = [loki.write.out.receiver]\n}\n")
        config = writer([sink.url]) + slow + LOKI.replace("PORT", str(port)).replace("write.out", "process.slow")
        alloy = self.enter(Alloy(self.folder, config.replace("NAME", "both").replace('"udp"', '"udp"\nudp_queue_size = 1')))
        eventually(lambda: is_listening("udp", port))
        alloy.config_path.write_text(re.sub(r"listener \{\n.*?\}\n", "", config.replace("NAME", "tcp"), flags=re.S))
        sent = sorted(f"udp-{number}-end" for number in range(150))
        alloy.child.send_signal(signal.SIGSTOP)
        with socket.socket(type=socket.SOCK_DGRAM) as datagrams:
            for name in sent:
                datagrams.sendto(b"<14>1 - h a - - - " + name.encode(), ("127.0.0.1", port))
        alloy.child.send_signal(signal.SIGHUP)
        alloy.child.send_signal(signal.SIGCONT)
        eventually(lambda: alloy.component("loki.source.syslog.tcp") and arrived(sink) == sent)

    def test_receivers_of_the_collector(self):
        self.rename(OTEL)

    def test_a_module(self):
        self.rename(MODULE)

    def test_a_source_that_leaves_a_module_which_stays(self):
        def former_modules(count):
            return "".join(f'declare "s{i}" {{\nargument "to" {{ }}\n}}\ns{i} "x" {{ to = 0 }}\n' for i in range(count))
        self.rename(MODULE.replace('declare "m"', 'declare "NAME"').replace('m "NAME"', 'NAME "x"'), beside=former_modules)


if __name__ == "__main__":
    unittest.main()
