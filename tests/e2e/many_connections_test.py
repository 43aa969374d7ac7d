"""Checks that many connections together stay within the memory limit, and that none waits for ever."""
import re
import socket
import ssl
import tempfile
import threading
import unittest

from entrance_test import ENTRANCES, TIMEOUT, TO, post
from http_targets import Quiet, Server
from peers import Alloy, Certificate, Story, eventually, free_port, http
from products_test import MIB, peak_bytes
from sender_shapes_test import is_listening

LIMIT = 64 * MIB
CONNECTIONS = 900  # A process may have no more than 1,024 descriptors.
LINE = b"<13>1 - h a - - - " + b"x" * 81 + b"\n"
WRITERS = '''loki.write "a" {\nendpoint { url = "http://127.0.0.1:CLOSED/" }\n}
otelcol.exporter.otlphttp "a" {\nclient { endpoint = "http://127.0.0.1:CLOSED" }\nsending_queue { queue_size = 100000 }\n}\n'''
COUNTERS = {"loki.source.syslog": "loki_source_syslog_entries_total",
            "otelcol.receiver.tcplog": "otelcol_receiver_accepted_log_records_total"}


class Containers(Server):
    """Is a Docker engine and an API server of Kubernetes. Each container has written so many lines, and goes on running."""

    def __init__(self, lines, line):
        self.closing = closing = threading.Event()
        self.followed = followed = set()
        log = b"".join(b"2026-01-01T00:00:00.%09dZ " % i + line for i in range(lines))

        class Handler(Quiet):
            def do_HEAD(self):
                self.answer(200, b"")

            def do_GET(self):
                if "limitBytes" in self.path:
                    return self.answer(200, log[:64])
                if "/pods/" in self.path and "/log?" not in self.path:
                    return self.answer(403, b"{}", "application/json")
                if not re.search(r"/logs?\?", self.path):
                    return self.answer(200, b'{"State": {"Running": true}, "Config": {"Tty": true}}', "application/json")
                self.send_response(200)
                self.end_headers()
                followed.add(self.path.split("?")[0])
                self.wfile.write(log)
                return closing.wait()
        super().__init__(Handler)


class ManyConnections(Story):

    def start(self, name, kind, more="", count=CONNECTIONS):
        arguments = next(arguments for *entrance, _, arguments in ENTRANCES if entrance == [name, kind])
        arguments = arguments.replace(TO, "[otelcol.exporter.otlphttp.a.input]").replace("[]", "[loki.write.a.receiver]")
        self.port = free_port()
        config = WRITERS.replace("CLOSED", str(free_port())) + f'{name} "a" {{\n{arguments.replace("PORT", str(self.port))}\n{more}\n}}\n'
        self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"],
                                      wrap=["env", f"GOMEMLIMIT={LIMIT}"]))
        eventually(lambda: is_listening("tcp", self.port))
        return [self.enter(socket.create_connection(("127.0.0.1", self.port), TIMEOUT)) for _ in range(count)]

    def check_burst(self, name):
        for connection in self.start(name, "tcp"):
            connection.sendall(LINE * 600)
        eventually(lambda: self.alloy.metric_sum(COUNTERS[name]) == CONNECTIONS * 600, 120, "all lines to be taken")
        self.assertLess(peak_bytes(self.alloy.child.pid), LIMIT)

    def test_a_burst_of_syslog_senders_arrives(self):
        self.check_burst("loki.source.syslog")

    def test_a_burst_of_senders_of_lines_arrives(self):
        self.check_burst("otelcol.receiver.tcplog")

    def test_a_burst_of_senders_with_tls_arrives(self):
        certificate, count = Certificate(self.folder), 500
        tls = f'tls {{\ncert_file = "{certificate.cert}"\nkey_file = "{certificate.key}"\n}}'
        self.start("otelcol.receiver.tcplog", "tcp", tls, count=0)
        context = ssl.create_default_context(cafile=certificate.cert)
        connections = [self.enter(context.wrap_socket(socket.create_connection(("127.0.0.1", self.port), TIMEOUT),
                                                      server_hostname="localhost")) for _ in range(count)]
        for connection in connections:
            connection.sendall(LINE * 1000)
        eventually(lambda: self.alloy.metric_sum(COUNTERS["otelcol.receiver.tcplog"]) == count * 1000, 120, "all lines to be taken")
        self.assertLess(peak_bytes(self.alloy.child.pid), LIMIT)

    def test_long_lines_that_all_begin_before_one_ends_arrive(self):
        connections = self.start("otelcol.receiver.tcplog", "tcp")
        for piece in (b"x" * 60_000, b"\n"):
            for connection in connections:
                connection.sendall(piece)
        eventually(lambda: self.alloy.metric_sum(COUNTERS["otelcol.receiver.tcplog"]) == CONNECTIONS, 120, "all lines to be taken")
        self.assertLess(peak_bytes(self.alloy.child.pid), LIMIT)

    def follow(self, engine, count, limit, kind="docker", writers=WRITERS):
        self.addCleanup(engine.closing.set)
        targets = ",".join(f'{{__meta_docker_container_id = "{i}", number = "{i}", __pod_namespace__ = "n", __pod_name__ = "p{i}", '
                           f'__pod_container_name__ = "c", __pod_uid__ = "u{i}"}}' for i in range(count))
        server = {"docker": 'host = "%s"', "kubernetes": 'client { api_server = "%s" }'}[kind] % f"http://{engine.address}"
        config = writers.replace("CLOSED", str(free_port())) + f'''loki.source.{kind} "a" {{
          {server}
          targets = [{targets}]
          forward_to = [loki.write.a.receiver]
        }}'''
        return self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config, ["--stability.level=experimental"], wrap=["env", f"GOMEMLIMIT={limit}"]))

    def read_containers(self, count, lines, limit):
        alloy = self.follow(self.enter(Containers(lines, LINE)), count, limit)
        eventually(lambda: alloy.metric_sum("alloy_writer_received_entries_total") == count * lines, 120, "all lines to be taken")
        return alloy

    def test_the_backlogs_of_many_containers_arrive_although_they_fill_the_memory(self):
        self.read_containers(250, 1000, "48MiB")

    def test_backlogs_of_long_lines_wait_for_a_full_queue_within_the_limit(self):
        small_queue = WRITERS.replace('CLOSED/" }', 'CLOSED/"\nbatch_size = "1KiB"\nqueue_config { capacity = "2KiB" }\n}').replace("{ url", "{\nurl")
        for kind in ("docker", "kubernetes"):
            with self.subTest(kind):
                engine = self.enter(Containers(4, b"x" * 60_000 + b"\n"))
                alloy = self.follow(engine, 250, LIMIT, kind, small_queue)
                eventually(lambda: len(engine.followed) == 250, 60, "all logs to be asked for")
                # Only a fault can make the peak too high, so a look that comes too early can't fail the test.
                peaks = []
                eventually(lambda: peaks.append(peak_bytes(alloy.child.pid)) or len(peaks) > 3 and peaks[-1] - peaks[-4] < MIB, what="a rest", step=0.2)
                self.assertLess(peaks[-1], LIMIT)
                self.assertEqual(alloy.stop(), 0)

    def test_the_containers_of_a_node_are_read_although_the_program_alone_fills_the_memory(self):
        self.read_containers(100, 1, "8MiB")

    def test_the_readers_of_containers_keep_no_buffers_after_their_backlogs(self):
        alloy = self.read_containers(200, 3000, "off")
        eventually(lambda: alloy.metric_sum("go_memstats_heap_inuse_bytes") < 32 * MIB, what="the memory to be freed")

    def test_many_files_behind_a_stage_wait_for_a_full_queue_within_the_limit(self):
        for number in range(400):
            (self.folder / f"{number}.log").write_bytes(LINE * 3000)
        config = f'''loki.write "a" {{
          endpoint {{
            url = "http://127.0.0.1:{free_port()}/"
            batch_size = "1KiB"
            queue_config {{ capacity = "2KiB" }}
          }}
        }}
        loki.source.file "a" {{
          targets = [{{__path__ = "{self.folder}/[0-9]*.log"}}]
          file_match {{ enabled = true }}
          forward_to = [loki.process.a.receiver]
        }}
        loki.process "a" {{
          stage.decolorize {{ }}
          forward_to = [loki.write.a.receiver]
        }}'''
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"], wrap=["env", f"GOMEMLIMIT={LIMIT}"]))
        eventually(lambda: alloy.metric_sum("alloy_memory_given_back_total") >= 3, 60, "all files to have had their turn")
        self.assertLess(peak_bytes(alloy.child.pid), 1.5 * LIMIT)

    def test_long_headers_without_an_end_keep_no_other_request_out(self):
        connections = self.start("otelcol.receiver.otlp", "http")
        # They are accepted in order. One that is accepted after the headers of others may be refused for memory instead.
        eventually(lambda: post(self.port, "/v1/logs", b"") == 200, what="all to be accepted")
        for connection in connections:
            connection.sendall(b"POST /v1/logs HTTP/1.1\r\nA: " + b"x" * 60_000)
        refused = r'alloy_connections_refused_total\{.*reason="head_too_large".*\} (\d+)'
        eventually(lambda: int(re.search(refused, http(self.alloy.url("/metrics"))[1])[1]) >= CONNECTIONS // 2, what="refusals")
        eventually(lambda: post(self.port, "/v1/logs", b"") == 200, what="a push to be taken")


if __name__ == "__main__":
    unittest.main()
