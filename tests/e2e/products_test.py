"""Lets servers, other nodes and editors send small inputs in which one large part meets many small ones.

Work or memory that grows with their product takes minutes or gigabytes here."""
import contextlib
import json
import pathlib
import re
import resource
import socketserver
import struct
import subprocess
import time
import unittest

from kubernetes_api import KubernetesApi
from lsp_test import Editor
from peers import Alloy, Story, eventually, http
from scraping_receivers_test import Engine, ReceiverStory

MIB = 1 << 20


def peak_bytes(pid):
    return int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) << 10


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number, content):
    return varint(number << 3 | 2) + varint(len(content)) + content


class PodsApi(KubernetesApi):
    def serve(self, handler, path, query):
        if not re.search(r"/v\d$", path):
            return super().serve(handler, path, query)
        pods = {"name": "pods", "kind": "Pod", "namespaced": True, "verbs": ["list", "watch"]}
        return self.say(handler, {"groupVersion": "v1", "resources": [pods] if path == "/api/v1" else []})

    def kubeconfig(self, folder):
        (folder / "kubeconfig").write_text(json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": self.url}}]}))
        return f"KUBECONFIG={folder}/kubeconfig"


class Answers(ReceiverStory):
    def collect_once(self, kind, talk, **settings):
        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                with contextlib.suppress(ConnectionError):
                    talk(self.rfile, self.wfile.write)
        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads = True
        self.serve(server)
        self.collect(kind, {"endpoint": f"127.0.0.1:{server.server_address[1]}", "collection_interval": "1h", **settings})

    def collect_tables(self, database, table, count):
        """The server has one database with that many tables."""
        def message(kind, body=b""):
            return kind + struct.pack("!i", len(body) + 4) + body

        def talk(reader, write):
            def rows(times, **row):
                width = struct.pack("!h", len(row))
                write(message(b"T", width + b"".join(name.encode() + bytes(19) for name in row)))
                for _ in range(times):
                    write(message(b"D", width + b"".join(struct.pack("!i", len(text)) + text for text in row.values())))

            def body():
                return reader.read(int.from_bytes(reader.read(4), "big") - 4)
            body()
            write(message(b"R", bytes(4)) + message(b"Z", b"I"))
            while reader.read(1) == b"Q":
                query = body()
                if b"datallowconn" in query:
                    rows(1, datname=database)
                if b"n_live_tup" in query:
                    rows(count, name=table, n_live_tup=b"1")
                write(message(b"C", b"SELECT 1\0") + message(b"Z", b"I"))
        self.collect_once("postgresql", talk, username="u", password="p", tls={"insecure": True})

    def test_a_long_name_on_many_points(self):
        self.collect_tables(b"d" * MIB, b"t", 3000)
        self.wait_for_health("unhealthy", "the limit of 2000000 points or 256 MiB")
        self.assertLess(peak_bytes(self.collector.child.pid), 1200 * MIB)

    def test_too_many_rows(self):
        self.collect_tables(b"d", b"t" * MIB, 260)
        self.wait_for_health("unhealthy", "tables: the answer takes more than 256 MiB")

    def test_too_many_lines_of_redis(self):
        def talk(reader, write):
            text = b"uptime_in_seconds:1\n" + b"db1:keys=1\n" * 1_600_000
            write(b"$%d\r\n%s\r\n" % (len(text), text))
            reader.read()
        self.collect_once("redis", talk)
        self.wait_for_health("unhealthy", "the answer to INFO is larger than 16 MiB")

    def test_an_answer_of_mongodb_with_countless_levels(self):
        def document(*members):
            return struct.pack("<i", sum(map(len, members)) + 5) + b"".join(members) + b"\0"
        levels, fine = 100_000, b"\x10ok\0" + struct.pack("<i", 1)
        deep = b"".join(struct.pack("<i", 5 + 8 * level) + b"\x03a\0" for level in range(levels, 0, -1)) + document() + bytes(levels)
        greeting = document(fine, b"\x08ismaster\0\1", b"\x10maxWireVersion\0" + struct.pack("<i", 13))

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                while head := self.rfile.read(16):
                    size, request, _, operation = struct.unpack("<4i", head)
                    self.rfile.read(size - 16)
                    is_greeting = operation == 2004
                    reply = bytes(16) + struct.pack("<i", 1) + greeting if is_greeting else bytes(5) + document(fine, b"\x03a\0" + deep)
                    self.wfile.write(struct.pack("<4i", 16 + len(reply), 1, request, 1 if is_greeting else operation) + reply)
        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads = True
        self.serve(server)
        alloy = self.enter(Alloy(self.folder, f'prometheus.exporter.mongodb "m" {{ mongodb_uri = "mongodb://127.0.0.1:{server.server_address[1]}" }}'))
        http(alloy.url("/api/v0/component/prometheus.exporter.mongodb.m/metrics"))
        eventually(lambda: "nested more than 200 levels" in alloy.log())

    def collect_containers(self, count, hostname_bytes):
        about = json.dumps({"Config": {"Hostname": "h" * hostname_bytes}}).encode()

        class Crowded(Engine):
            def do_GET(self):
                listed = [{"Id": str(i)} for i in range(count)] if self.path.endswith("/containers/json") else None
                self.answer(200, json.dumps(listed or self.STATS).encode() if listed or "/stats" in self.path else about)

        class Server(socketserver.ThreadingUnixStreamServer):
            request_queue_size = 512
        engine = self.serve(Server(str(self.folder / "engine.sock"), Crowded))
        self.collect("docker_stats", {"endpoint": f"unix://{engine.server_address}", "collection_interval": "1h"})

    def test_many_containers_with_long_names(self):
        self.collect_containers(20_000, MIB // 4)
        self.wait_for_health("unhealthy", "the limit of 2000000 points or 256 MiB")
        self.assertLess(peak_bytes(self.collector.child.pid), 1200 * MIB)

    def test_a_container_with_a_huge_description(self):
        self.collect_containers(1, 9 * MIB)
        self.wait_for_health("unhealthy", "container 0")

    def test_a_pod_with_a_long_name_and_many_containers(self):
        api = self.enter(PodsApi())
        containers = [{"name": f"c{i}", "containerID": f"i{i}"} for i in range(2000)]
        api.put("/api/v1/pods", "p" * 100_000, spec={"containers": containers}, status={"containerStatuses": containers})
        config = ('otelcol.exporter.nop "n" { }\notelcol.receiver.k8s_cluster "k" {\n auth_type = "kubeConfig"\n'
                  ' output {\n metrics = [otelcol.exporter.nop.n.input]\n logs = [otelcol.exporter.nop.n.input]\n}\n}\n')
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"],
                                 wrap=["env", api.kubeconfig(self.folder)]))
        eventually(lambda: alloy.metric_sum("otelcol_receiver_accepted_log_records_total") == 2001)
        eventually(lambda: alloy.metric_sum("otelcol_receiver_accepted_metric_points_total") >= 4001)
        self.assertLess(peak_bytes(alloy.child.pid), 300 * MIB)


class Nodes(Story):
    def test_damaged_messages_leave_a_node_running(self):
        alloy = self.enter(Alloy(self.folder, "", ["--cluster.enabled"]))
        seeds = [path.read_bytes() for path in sorted((pathlib.Path(__file__).parents[1] / "fuzz/corpus/cluster").iterdir())]
        for number, seed in enumerate(seeds[:40]):
            damaged = seed[:len(seed) // 2] + b"\xff" * 8 * (number % 2)
            for kind in ("message", ("stream", "announce", "configuration")[number % 3]):
                frame = b"\xcc" + struct.pack("!H", len(damaged)) if kind in ("message", "stream") else b""
                subprocess.run(["curl", "-s", "--noproxy", "*", "--http2-prior-knowledge", "-H", "Content-Type: application/x.ckit",
                                "--data-binary", "@-", alloy.url("/api/v1/ckit/transport/" + kind)],
                               input=frame + damaged, capture_output=True, check=False)
        self.assertIn("discarding", alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 200 * MIB)
        self.assertEqual(alloy.stop(), 0)

    def test_a_record_with_a_long_label_and_many_inputs(self):
        config = ('prometheus.aggregate "a" {\n forward_to = []\n max_series = 10\n clustering {\n enabled = true\n}\n'
                  ' rule {\n match = "m"\n without = ["pod"]\n}\n}\n')
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental", "--cluster.enabled"]))
        reading = bytes(8) + varint(int(time.time()) * 2000) + varint(int(time.time())) + b"\0"
        record = field(1, field(1, b"a") + field(2, b"x" * (8 * MIB))) + b"".join(
            field(6, struct.pack("<Q", i * 0x9E3779B97F4A7C15 % (1 << 64)) + reading) for i in range(1, 110_001))
        post = ["curl", "-sf", "--noproxy", "*", "--http2-prior-knowledge", "-H", "Content-Type: application/x.ckit",
                "--data-binary", "@-", alloy.url("/api/v1/ckit/transport/component/prometheus.aggregate.a")]
        eventually(lambda: subprocess.run(post, input=varint(len(record)) + record, check=False).returncode == 0)
        eventually(lambda: alloy.metric_sum("alloy_prometheus_aggregate_input_series") == 100_010)


def numbered(pattern, count):
    return "".join(pattern.replace("#", str(i)) for i in range(count))


# The cursor is at the bar.
TEXTS = {
    "a long chain of names": "locals {\n a = |b" + ".b" * 50_000 + "\n}",
    "a long line of uses": "locals {\n a = 1\n b = [locals.|a, " + ("locals.a," + " " * 300) * 10_000 + "]\n}",
    "uses in deep blocks": "a {\n" * 50_000 + "b = [|" + "c," * 50_000,
    "stray brackets": "a = |" + "(" * 200_000 + "]" * 200_000,
    "many uses of many exports": 'declare "d" {\n' + numbered('export "e#" { }\n', 3000) + "}\n"
                                 + numbered('d "u#" { }\n', 3000) + "locals {\n a = [|" + "d.u1.e1,\n" * 10_000,
    "many imports of a large file": numbered('import.file "m#" { filename = "a.alloy" }\nm#.d "u" { }\n', 3000) + "a = |",
}
METHODS = ["formatting", "documentSymbol", "hover", "completion", "codeAction", "definition", "documentHighlight",
           "references", "prepareRename", "rename"]


class LanguageServer(Story):
    def test_every_method_has_a_case(self):
        server = (pathlib.Path(__file__).parents[2] / "src/lsp/server.cc").read_text()
        self.assertEqual(re.findall(r'Method\{"textDocument/(\w+)"', server), METHODS)

    def test_every_method_answers(self):
        path = self.folder / "a.alloy"
        for name, text in TEXTS.items():
            with self.subTest(name), Editor() as editor:
                # This limits the time on the processor, which other programs don't add to.
                resource.prlimit(editor.server.pid, resource.RLIMIT_CPU, (8, 8))
                lines = text.split("|")[0].split("\n")
                path.write_text(text.replace("|", ""))
                editor.diagnostics(path, path.read_text())
                for method in METHODS:
                    editor.ask("textDocument/" + method, textDocument={"uri": path.as_uri()}, newName="n",
                               position={"line": len(lines) - 1, "character": len(lines[-1])})
                self.assertLess(peak_bytes(editor.server.pid), 600 * MIB)


if __name__ == "__main__":
    unittest.main()
