"""Pushes data into every component that listens, while memory is short. The list of these
components is checked against the registry, and so are the lists in the manual."""
import concurrent.futures
import gzip
import json
import pathlib
import re
import socket
import struct
import threading
import unittest

from hostile_clients_test import (DATA, END_HEADERS, END_STREAM, HEADERS, PREFACE, RST_STREAM,
                                  SETTINGS, WINDOW_UPDATE, frame, literal, request)
from peers import BUSY, Alloy, Story, eventually, free_port

MIB = 1 << 20
DOCS = pathlib.Path(__file__).parents[2] / "docs"
TIMEOUT = 60 * BUSY

HTTP = 'http {\nlisten_address = "127.0.0.1"\nlisten_port = PORT\n}\n'
OWN_SERVER = HTTP + "forward_to = []"
ENDPOINT = 'endpoint = "127.0.0.1:PORT"\n'
LINES = 'listen_address = "127.0.0.1:PORT"\n'
TO = "[otelcol.exporter.debug.end.input]"
LOGS, METRICS, TRACES = (f"output {{\n{s} = {TO}\n}}" for s in ("logs", "metrics", "traces"))
STRATEGY = 'source {\ncontent = "{}"\n}'
SYSLOG = 'listener {\naddress = "127.0.0.1:PORT"\nprotocol = "%s"\n}\nforward_to = []'
END = 'otelcol.exporter.debug "end" { }\n'
EXPORT = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"

# The component, how data gets in, the path, and the arguments.
ENTRANCES = [
    ("faro.receiver", "http", "/collect",
     "server {\nlisten_port = PORT\nrate_limiting {\nenabled = false\n}\n}\noutput { }"),
    ("loki.source.api", "http", "/loki/api/v1/push", OWN_SERVER),
    ("loki.source.awsfirehose", "http", "/awsfirehose/api/v1/push", OWN_SERVER),
    ("loki.source.gcplog", "http", "/gcp/api/v1/push", f"push {{\n{HTTP}}}\nforward_to = []"),
    ("loki.source.gelf", "udp", "", LINES + "forward_to = []"),
    ("loki.source.heroku", "http", "/heroku/api/v1/drain", OWN_SERVER),
    ("loki.source.syslog", "tcp", "", SYSLOG % "tcp"),
    ("loki.source.syslog", "udp", "", SYSLOG % "udp"),
    ("otelcol.extension.jaeger_remote_sampling", "http", "/sampling",
     f"http {{\n{ENDPOINT}}}\n{STRATEGY}"),
    ("otelcol.extension.jaeger_remote_sampling", "grpc",
     "/jaeger.api_v2.SamplingManager/GetSamplingStrategy", f"grpc {{\n{ENDPOINT}}}\n{STRATEGY}"),
    ("otelcol.receiver.cloudflare", "http", "/", ENDPOINT + LOGS),
    ("otelcol.receiver.datadog", "http", "/api/v2/logs", ENDPOINT + LOGS),
    ("otelcol.receiver.faro", "http", "/", ENDPOINT + LOGS),
    ("otelcol.receiver.fluentforward", "tcp", "", ENDPOINT + LOGS),
    ("otelcol.receiver.influxdb", "http", "/write", ENDPOINT + METRICS),
    ("otelcol.receiver.jaeger", "http", "/api/traces",
     f"protocols {{\nthrift_http {{\n{ENDPOINT}}}\n}}\n{TRACES}"),
    ("otelcol.receiver.jaeger", "grpc", "/jaeger.api_v2.CollectorService/PostSpans",
     f"protocols {{\ngrpc {{\n{ENDPOINT}}}\n}}\n{TRACES}"),
    ("otelcol.receiver.jaeger", "udp", "",
     f"protocols {{\nthrift_compact {{\n{ENDPOINT}}}\n}}\n{TRACES}"),
    ("otelcol.receiver.otlp", "http", "/v1/logs", f"http {{\n{ENDPOINT}}}\n{LOGS}"),
    ("otelcol.receiver.otlp", "grpc", EXPORT,
     f'grpc {{\n{ENDPOINT}max_recv_msg_size = "16MiB"\n}}\n{LOGS}'),
    ("otelcol.receiver.splunkhec", "http", "/services/collector", ENDPOINT + LOGS),
    ("otelcol.receiver.syslog", "tcp", "", f"tcp {{\n{LINES}}}\n{LOGS}"),
    ("otelcol.receiver.syslog", "udp", "", f"udp {{\n{LINES}}}\n{LOGS}"),
    ("otelcol.receiver.tcplog", "tcp", "", LINES + LOGS),
    ("otelcol.receiver.zipkin", "http", "/api/v2/spans", ENDPOINT + TRACES),
    ("prometheus.exporter.catchpoint", "http", "/catchpoint-webhook", 'port = "PORT"'),
    ("prometheus.exporter.statsd", "tcp", "", 'listen_udp = ""\nlisten_tcp = "127.0.0.1:PORT"'),
    ("prometheus.exporter.statsd", "udp", "", 'listen_tcp = ""\nlisten_udp = "127.0.0.1:PORT"'),
    ("prometheus.receive_http", "http", "/api/v1/metrics/write", OWN_SERVER),
    ("pyroscope.receive_http", "http", "/ingest?name=app", OWN_SERVER),
]
# These only answer questions, such as probes, which they must also do while memory is short.
WITHOUT_BODIES = {"otelcol.exporter.prometheus_endpoint", "otelcol.extension.health_check",
                  "otelcol.extension.own_metrics", "otelcol.extension.pprof",
                  "otelcol.extension.zpages"}


def field(number, content):
    """Returns a field of protobuf."""
    size, head = len(content), bytes([number << 3 | 2])
    while size >= 0x80:
        head, size = head + bytes([size & 0x7f | 0x80]), size >> 7
    return head + bytes([size]) + content


def log_request(size):
    """Returns a request of OTLP with one record of that size."""
    return field(1, field(2, field(2, field(5, field(1, b"x" * size)))))


def post(port, path, body, headers=None, before_the_end=lambda: None):
    """Returns the status. The client asks before it sends the body, so a refusal costs no time. It
    calls before_the_end() when it has the server's first answer."""
    fields = {"Host": "x", "Content-Type": "application/x-protobuf", "Content-Length": len(body),
              "Expect": "100-continue", **(headers or {})}
    head = f"POST {path} HTTP/1.1\r\n" + "".join(f"{k}: {v}\r\n" for k, v in fields.items())
    with socket.create_connection(("127.0.0.1", port), TIMEOUT) as s, s.makefile("rb") as answers:
        s.sendall(head.encode() + b"\r\n")
        status = int(answers.readline().split()[1])
        before_the_end()
        if status != 100:
            return status
        answers.readline()
        s.sendall(body)
        return int(answers.readline().split()[1])


def call(port, path, message, before_the_end=lambda: None):
    """Makes a gRPC call, and tells whether the answer has a message. It calls before_the_end() once,
    when all is sent but the end of the stream, or when the call was refused."""
    with socket.create_connection(("127.0.0.1", port), TIMEOUT) as s, s.makefile("rb") as answers:
        head = request(path.encode(), b"POST") + literal(b"content-type", b"application/grpc")
        s.sendall(PREFACE + frame(SETTINGS) + frame(HEADERS, END_HEADERS, 1, head) +
                  frame(DATA, 0, 1, struct.pack(">BI", 0, len(message))))
        windows = {0: 65535 - 5, 1: 65535 - 5}  # The connection's and the stream's.
        rest, is_sending = memoryview(message), True
        while True:
            while rest and (size := min(16384, len(rest), *windows.values())) > 0:
                s.sendall(frame(DATA, 0, 1, bytes(rest[:size])))
                rest = rest[size:]
                windows = {stream: left - size for stream, left in windows.items()}
            if is_sending and not rest:
                is_sending = False
                before_the_end()
                s.sendall(frame(DATA, END_STREAM, 1))
            length, kind, flags, stream = struct.unpack(">3sBBI", answers.read(9))
            payload = answers.read(int.from_bytes(length, "big"))
            if kind == WINDOW_UPDATE:
                windows[stream] += int.from_bytes(payload, "big")
            elif kind == SETTINGS and not flags:
                windows[1] += dict(struct.iter_unpack(">HI", payload)).get(4, 65535) - 65535
                s.sendall(frame(SETTINGS, 1))
            elif kind in (DATA, RST_STREAM) or (kind == HEADERS and flags & END_STREAM):
                if is_sending:
                    before_the_end()
                return kind == DATA


def together(clients, send, meanwhile=None):
    """Returns the results of send(wait) for so many clients. wait() returns when all have called it
    and meanwhile() has returned."""
    barrier = threading.Barrier(clients, meanwhile, TIMEOUT)
    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        return list(pool.map(lambda _: send(barrier.wait), range(clients)))


class Entrance(Story):

    def start(self, entrances, limit):
        """Returns the id, the kind, the port and the path of each entrance."""
        opened, config = [], END
        for name, kind, path, arguments in entrances:
            port = free_port()
            config += f'{name} "{kind}" {{\n{arguments.replace("PORT", str(port))}\n}}\n'
            opened.append((f"{name}.{kind}", kind, port, path))
        self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"],
                                      wrap=["env", f"GOMEMLIMIT={limit}"]))
        return opened

    def memory(self, name):
        status = pathlib.Path(f"/proc/{self.alloy.child.pid}/status").read_text()
        return int(re.search(rf"{name}:\s+(\d+) kB", status)[1]) * 1024

    def is_short_of_memory(self, identity):
        return "memory is short" in self.alloy.component(identity)["health"]["message"]

    def test_the_lists_have_every_component_that_listens(self):
        listening = set()
        for page in (DOCS / "components").glob("*.*.md"):
            if re.search(r"^\| .*(to listen on|Port for Catchpoint's)", page.read_text(), re.M):
                listening.add(page.stem)
        self.assertEqual(listening, {name for name, *_ in ENTRANCES} | WITHOUT_BODIES)
        declared = re.findall(r"^\| \[(.*?)\]", (DOCS / "components/listeners.md").read_text(), re.M)
        self.assertEqual(set(declared), listening, "an address needs the mark listens()")
        for page, heading in (("limits.md", "Input that others send"),
                              ("protection.md", "Servers of components")):
            section = (DOCS / page).read_text().split(f"## {heading}\n")[1].split("\n## ")[0]
            self.assertEqual([name for name in listening if f"`{name}`" not in section], [], page)

    def test_without_memory_every_entrance_refuses_and_says_so(self):
        for identity, kind, port, path in self.start(ENTRANCES, MIB):
            with self.subTest(identity), socket.socket(type=socket.SOCK_DGRAM) as datagrams:
                if kind == "http":
                    self.assertEqual(post(port, path, b"{}"), 503)
                elif kind == "grpc":
                    self.assertFalse(call(port, path, b""))
                elif kind == "tcp":
                    eventually(lambda: self.enter(socket.create_connection(("127.0.0.1", port))))

                def is_noticed():
                    if kind == "udp":
                        datagrams.sendto(b"a:1|c", ("127.0.0.1", port))
                    return self.is_short_of_memory(identity)
                eventually(is_noticed, what=f"{identity} to be unhealthy")
        self.assertEqual(self.alloy.metric_sum("alloy_requests_shed_total"),
                         sum(kind in ("http", "grpc") for _, kind, *_ in ENTRANCES))
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_flood_of_any_server_stays_near_the_limit(self):
        servers = [e for e in ENTRANCES if e[1] in ("http", "grpc")]
        self.start(servers, "off")
        limit = self.memory("VmHWM") + 40 * MIB
        self.assertEqual(self.alloy.stop(), 0)
        # The clients reserve more than the room. No parser takes long to refuse these bytes.
        body = b"?" * MIB
        for identity, kind, port, path in self.start(servers, limit):
            with self.subTest(identity):
                together(20, lambda wait: post(port, path, body, before_the_end=wait)
                         if kind == "http" else call(port, path, body, wait),
                         lambda: eventually(lambda: self.is_short_of_memory(identity)))
                self.assertLess(self.memory("VmHWM"), 1.5 * limit)

    def test_forty_large_requests_take_less_than_300_mib_and_a_retry_succeeds(self):
        (_, _, http_port, path), (_, _, grpc_port, _) = self.start(
            [e for e in ENTRANCES if e[0] == "otelcol.receiver.otlp"], "200MiB")
        body = log_request(14 * MIB)
        packed, encoding = gzip.compress(body, 1), {"Content-Encoding": "gzip"}
        statuses = together(40, lambda wait: post(http_port, path, body, before_the_end=wait))
        self.assertEqual(set(statuses), {200, 503})
        statuses += together(40, lambda wait: post(http_port, path, packed, encoding, wait))
        self.assertEqual(set(statuses), {200, 503})
        taken = statuses.count(200) + sum(together(40, lambda w: call(grpc_port, EXPORT, body, w)))
        self.assertEqual(self.alloy.metric_sum("otelcol_receiver_accepted_log_records_total"), taken)
        self.assertEqual(self.alloy.metric_sum("alloy_requests_shed_total"), 120 - taken)
        eventually(lambda: call(grpc_port, EXPORT, body), what="a retry to succeed", step=0.5)
        self.assertLess(self.memory("VmHWM"), 300 * MIB)

    def test_a_few_kilobytes_of_empty_records_are_refused_for_good(self):
        ((_, _, port, path),) = self.start([e for e in ENTRANCES if e[0] == "faro.receiver"], "off")
        before = self.memory("VmHWM")
        packed = gzip.compress(json.dumps({"logs": [{}] * 2_000_000}).encode(), 1)
        self.assertEqual(post(port, path, packed, {"Content-Encoding": "gzip"}), 413)
        self.assertLess(self.memory("VmHWM"), before + 40 * MIB)

    def test_exponential_buckets_that_lie_far_apart_take_little_memory(self):
        aggregate = ('error_mode = "ignore"\nmetric_statements {\ncontext = "metric"\n'
                     'statements = [`aggregate_on_attributes("sum")`]\n}\n')
        # The one adds up points that follow each other, and the other those of one time.
        for name, arguments, step in (("deltatocumulative", "", 1), ("transform", aggregate, 0)):
            points = [{"attributes": [{"key": "n", "value": {"intValue": n}}], "timeUnixNano": 1 + step * is_far,
                       "count": 1, "scale": 10, "positive": {"offset": 9_900 * is_far, "bucketCounts": [1]}}
                      for n in range(3000) for is_far in (0, 1)]
            body = json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [
                {"name": "m", "exponentialHistogram": {"aggregationTemporality": 1, "dataPoints": points}}]}]}]})
            port = free_port()
            config = (f'{END}otelcol.processor.{name} "a" {{\n{arguments}{METRICS}\n}}\n'
                      f'otelcol.receiver.otlp "a" {{\nhttp {{\nendpoint = "127.0.0.1:{port}"\n}}\n'
                      f"output {{\nmetrics = [otelcol.processor.{name}.a.input]\n}}\n}}\n")
            with self.subTest(name), Alloy(self.folder, config, ["--stability.level=experimental"]) as self.alloy:
                before = self.memory("VmHWM")
                self.assertEqual(post(port, "/v1/metrics", body.encode(), {"Content-Type": "application/json"}), 200)
                self.assertLess(self.memory("VmHWM"), before + 250 * MIB)


if __name__ == "__main__":
    unittest.main()
