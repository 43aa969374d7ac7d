"""Lets senders and scraped targets bring small inputs that ask for gigabytes or minutes.

Each shape meets a program of its own, which has to stay small and to serve a good input afterwards."""
import base64
import concurrent.futures
import contextlib
import gzip
import http.server
import pathlib
import re
import resource
import socket
import struct
import tempfile
import threading
import unittest

from entrance_test import ENTRANCES, TIMEOUT, TO, call, post
from peers import Alloy, Story, eventually, free_port
from products_test import MIB, field, peak_bytes, varint

CPU_SECONDS = 6
LONG, HEADER = b"x" * MIB, "x" * 30_000
JSON, PACKED = {"Content-Type": "application/json"}, {"Content-Type": "application/msgpack"}
THRIFT, GZIP = {"Content-Type": "application/x-thrift"}, {"Content-Encoding": "gzip"}
WRITE_2 = {"Content-Type": "application/x-protobuf;proto=io.prometheus.write.v2.Request"}
NOP = "[otelcol.exporter.nop.end.input]"
SIGNALS = {"otelcol.receiver.datadog": "metrics traces", "otelcol.receiver.faro": "traces", "otelcol.receiver.splunkhec": "metrics"}
PIPELINES = f'''otelcol.exporter.nop "end" {{ }}
otelcol.receiver.loki "end" {{\noutput {{ logs = {NOP} }}\n}}
otelcol.receiver.prometheus "end" {{\noutput {{ metrics = {NOP} }}\n}}
loki.secretfilter "end" {{ forward_to = [otelcol.receiver.loki.end.receiver] }}
loki.relabel "end" {{
  forward_to = [loki.secretfilter.end.receiver]
  rule {{\naction = "labelmap"\nregex = "z(.*)"\nreplacement = "a$1"\n}}
}}
'''
NEXT = {"loki": "loki.relabel.end.receiver", "prometheus": "otelcol.receiver.prometheus.end.receiver"}
ARGUMENTS = {
    "faro.receiver": 'sourcemaps { download_from_origins = ["TARGET"] }',
    "otelcol.receiver.splunkhec": "access_token_passthrough = true",
    "prometheus.receive_http":
        'accepted_remote_write_protobuf_messages = ["prometheus.WriteRequest", "io.prometheus.write.v2.Request"]',
}


def many(pattern, count, between=b","):
    """Puts falling numbers into the pattern, which is the worst order for a sorted list."""
    return between.join(pattern.replace(b"#", b"%06d" % i) for i in range(count, 0, -1))


def times(element, count):
    return b"[" + (element + b",") * (count - 1) + element + b"]"


def snappy(data):
    return varint(len(data)) + b"\xfc" + struct.pack("<I", len(data) - 1) + data


def packed_list(element, count):
    return b"\xdd" + struct.pack(">I", count) + element * count


def thrift_list(number, count):
    return struct.pack(">bhbI", 15, number, 12, count) + bytes(count)


def pair(name, value):
    return field(1, field(1, name) + field(2, value))


def push(labels, values):
    return b'{"streams":[{"stream":{%s},"values":%s}]}' % (labels, values)


def records(record, count):
    return b'{"records":%s}' % times(b'{"data":"%s"}' % base64.b64encode(gzip.compress(record, 1)), count)


def published(attributes, entry):
    return b'{"subscription":"s","message":{"messageId":"1","attributes":{%s},"data":"%s"}}' % (
        attributes, base64.b64encode(entry))


def frames(script, count):
    frame = b'{"filename":"TARGET/%s","lineno":1}' % script
    return b'{"exceptions":[{"stacktrace":{"frames":%s}}]}' % times(frame, count)


def script_with(source_map):
    return b"//# sourceMappingURL=data:;base64," + base64.b64encode(b'{"version":3,%s}' % source_map)


TOKEN = b"ghp_aB3dE5gH7jK9mN1pQ2sT4vW6yZ8cFx#"
DRAINED = b"35 <1>1 2024-01-01T00:00:00Z h a p i t"
SERIES = pair(b"__name__", b"m") + pair(b"instance", b"i") + pair(b"job", b"j")
SYSLOG = b"<1>1 2024-01-01T00:00:00Z h a p i %s t\n"
NO_SPANS = b"\x0c\0\1\0" + thrift_list(2, 0) + b"\0"
SPAN = field(1, b"t" * 16) + field(3, b"s" * 8)
SCRIPTS = {"/roots": script_with(b'"sourceRoot":"%s","sources":%s' % (LONG, times(b'"a"', 5000))),
           "/names": script_with(b'"sources":["a"],"names":["%s"],"mappings":"AAAAA"' % LONG)}

# Each entrance has its headers, a good input and its shapes. A shape has a name, the status of the answer and a body,
# and may have a path and headers of its own. Where nothing answers, a counter stands for the headers and its value for the status.
SENDERS = {
    ("faro.receiver", "http"): (JSON, b"{}", [
        ("a root for many sources", 202, lambda: frames(b"roots", 1)),
        ("a name for many frames", 202, lambda: frames(b"names", 5000))]),
    ("loki.source.api", "http"): (JSON, push(b'"a":"b"', b'[["1","x"]]'), [
        ("labels to sort and map", 204, lambda: snappy(field(1, field(1, b"{%s}" % many(b'z#="v"', 200_000)) + field(2, b""))), "", {}),
        ("labels for many lines", 400, lambda: push(many(b'"a#":"v"', 20_000), times(b'["1","x"]', 500))),
        ("many secrets", 204, lambda: push(b'"a":"b"', b'[["1","%s"]]' % many(TOKEN, 60_000, b" "))),
        ("padded empty lines", 400, lambda: gzip.compress(push(b'"a":"b"', times(b"[]     ", 9_000_000)), 4), "", JSON | GZIP),
        ("numbers as lines", 204, lambda: snappy(field(1, field(1, b'{a="b"}') + b"\x10\0" * 12_000_000)), "", {})]),
    ("loki.source.awsfirehose", "http"): (JSON, records(b"{}", 1), [
        ("many full records", 400, lambda: records(b'{"logEvents":%s}' % times(b"{}", 400_000), 100))]),
    ("loki.source.gcplog", "http"): (JSON, published(b"", b"{}"), [
        ("many attributes", 204, lambda: published(many(b'"#":"v"', 250_000), b"{}")),
        ("many labels", 204, lambda: published(b"", b'{"labels":{%s}}' % many(b'"#":"v"', 250_000)))]),
    ("loki.source.gelf", "udp"): ("loki_source_gelf_target_entries_total", b'{"short_message":"m"}', [
        ("many values", 1, lambda: gzip.compress(b'{"_a":%s}' % times(b"0", 7_000_000)))]),
    ("loki.source.heroku", "http"): ({}, DRAINED, [
        ("parameters for many lines", 400, lambda: DRAINED * 50_000, "/heroku/api/v1/drain?" + many(b"#=v", 5000, b"&").decode(), {})]),
    ("loki.source.syslog", "tcp"): ("loki_source_syslog_entries_total", SYSLOG % b"-", [
        ("an id for many parameters", 2, lambda: SYSLOG % b"[%s %s]" % (HEADER.encode(), many(b'#="v"', 80_000, b" ")))]),
    ("otelcol.extension.jaeger_remote_sampling", "grpc"): ({}, field(1, b"s"), [
        ("many names", True, lambda: field(1, b"s") * 1_000_000)]),
    ("otelcol.receiver.cloudflare", "http"): (JSON, b"{}", [
        ("a name for many members", 422, lambda: b'{"%s":{%s}}' % (LONG, many(b'"#":1', 5000))),
        ("a number of zeros", 422, lambda: b"[%s]" % (b"0" * MIB))]),
    ("otelcol.receiver.datadog", "http"): (JSON, b'{"message":"m"}', [
        ("a language for many groups", 400, lambda: b"\x81\xa5Stats\x91\x81\xa5Stats" + packed_list(b"\x80", 100_000),
         "/v0.6/stats", {"Datadog-Meta-Lang": HEADER}),
        ("empty stats", 400, lambda: b"\x81\xa5Stats" + packed_list(b"\x80", 5_000_000), "/api/v0.2/stats", {}),
        ("a language for many tracers", 400, lambda: field(5, b"") * 100_000, "/api/v0.2/traces", {"Datadog-Meta-Lang": HEADER}),
        ("events in a tag", 400, lambda: b'[[{"trace_id":1,"span_id":1,"meta":{"events":"%s"}}]]' % times(b"{}", 6_000_000), "/v0.4/traces", JSON),
        ("empty events", 400, lambda: b"\x91\x91\x81\xabspan_events" + packed_list(b"\x80", 4_000_000), "/v0.4/traces", PACKED),
        ("a name for many series", 400, lambda: field(3, field(1, varint(MIB) + LONG) + field(10, b"\1" * 500_000) + field(11, b"\2")),
         "/api/intake/metrics/v3/series", {}),
        ("many tags", 400, lambda: b'{"ddtags":"%s"}' % (many(b"#", 600) + b",a" * 9_000_000))]),
    ("otelcol.receiver.faro", "http"): (JSON, b"{}", [
        ("a name for many resources", 400, lambda: b'{"meta":{"app":{"name":"%s"}},"traces":{"resourceSpans":%s}}' % (LONG, times(b"{}", 5000)))]),
    ("otelcol.receiver.fluentforward", "tcp"): ("otelcol_receiver_accepted_log_records_total", b"\x93\xa1t\1\x80", [
        ("a tag for many records", 1, lambda: b"\x92\xdb" + struct.pack(">I", MIB) + LONG + packed_list(b"\x92\1\x80", 5000))]),
    ("otelcol.receiver.influxdb", "http"): ({}, b"m f=1", [
        ("many fields", 204, lambda: b"m " + b"start_timf=1," * 200_000 + b"f=1")]),
    ("otelcol.receiver.jaeger", "http"): (THRIFT, NO_SPANS, [
        ("many lists of empty spans", 400, lambda: thrift_list(2, 1000) * 8000 + NO_SPANS),
        ("many processes", 202, lambda: b"\x0c\0\1" + struct.pack(">bhbI", 15, 2, 12, 5000) + many(b"\x0b\0\1\0\0\0\6#\0", 5000, b"")
         + b"\0" + b"\x0c\0\1\0" * 50_000 + NO_SPANS)]),
    ("otelcol.receiver.jaeger", "grpc"): ({}, b"", [
        ("a process for many spans", True, lambda: field(1, field(2, field(1, LONG * 2)) + field(1, field(3, b"")) * 300_000))]),
    ("otelcol.receiver.otlp", "http"): (JSON, b"{}", [
        ("empty resources", 413, lambda: b'{"resourceLogs":%s}' % times(b"{}", 5_000_000))]),
    ("otelcol.receiver.splunkhec", "http"): (JSON, b'{"event":"e"}', [
        ("a host for many metrics", 200, lambda: b'{"host":"%s","fields":{%s}}' % (LONG * 4, many(b'"metric_name:m#":1', 50_000))),
        ("a token for many hosts", 400, lambda: many(b'{"host":"#","event":"e"}', 100_000, b""), "", {"Authorization": "Splunk " + HEADER})]),
    ("otelcol.receiver.syslog", "tcp"): ("otelcol_receiver_accepted_log_records_total", SYSLOG % b"-", [
        ("many elements", 2, lambda: SYSLOG % many(b'[# a="v"]', 70_000, b""))]),
    ("otelcol.receiver.tcplog", "tcp"): ("otelcol_receiver_accepted_log_records_total", b"m\n", [
        ("empty lines", MIB + 1, lambda: b"\n" * MIB)]),
    ("otelcol.receiver.zipkin", "http"): (JSON, b"[]", [
        ("numbers as annotations", 202, lambda: field(1, SPAN + b"\x50\0" * 10_000_000), "", {}),
        ("numbers as tags", 413, lambda: b'[{"traceId":"1","id":"1","binaryAnnotations":%s}]' % times(b"0", 8_000_000), "/api/v1/spans", JSON)]),
    ("prometheus.exporter.catchpoint", "http"): (JSON, b'{"TestDetails":{"TestId":"1"}}', [
        ("a number of zeros", 400, lambda: b"[%s]" % (b"0" * 1_000_000))]),
    ("prometheus.receive_http", "http"): ({}, snappy(field(1, SERIES + field(2, b""))), [
        ("a label for many samples", 400, lambda: snappy(field(1, SERIES + pair(b"l", LONG) + field(2, b"") * 500_000))),
        ("a label for many exemplars", 400, lambda: snappy(field(1, SERIES + pair(b"l", LONG) + field(3, b"\x18" + varint(1 << 60)) * 50_000))),
        ("numbers as histograms", 400, lambda: snappy(field(1, SERIES + b"\x20\0" * 10_000_000))),
        ("a symbol for many names", 400, lambda: snappy(
            field(4, b"") + field(4, LONG) + field(4, b"__name__") + many(b"\x22\6#", 5000, b"")
            + field(5, field(1, b"".join(varint(i) + b"\1" for i in range(2, 5000))) + field(2, b""))), "", WRITE_2)]),
    ("pyroscope.receive_http", "http"): ({}, b"p", [
        ("many series", 429, lambda: field(1, pair(b"a", b"b")) * 200_000, "/push.v1.PusherService/Push", {"Content-Type": "application/proto"})]),
}

TEXT, OPEN_METRICS = "text/plain; version=0.0.4", "application/openmetrics-text; version=1.0.0"
FAMILIES = "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited"
UP = "'up'"
# Each shape has what the state of its target says afterwards.
PAGES = [
    ("a name for many metrics", "MiB as text", FAMILIES, lambda: field(1, field(1, LONG) + field(4, b"") * 50_000)[1:]),
    ("a label for many buckets", "MiB as text", FAMILIES,
     lambda: field(1, field(1, b"m") + b"\x18\4" + field(4, pair(b"l", LONG) + field(7, field(3, b"") * 50_000)))[1:]),
    ("many families", UP, TEXT, lambda: b"".join(b"# TYPE m%06d gauge\n" % i for i in range(250_000))),
    ("labels to sort", UP, TEXT, lambda: many(b"m#{%s} 1\n" % many(b'l#="v"', 99_000), 3, b"")),
    ("repeated labels", UP, TEXT, lambda: many(b"m#{%s} 1\n" % many(b'l#="",l#=""', 49_000), 5, b"")),
    ("a line of labels", "100000 labels", TEXT, lambda: b"m{%s} 1\n" % (b'a="",' * 200_000)),
    ("a repeated series", "repeat a series", TEXT, lambda: b"m 1\n" * 4_100_000),
    ("a help for many scopes", UP, TEXT, lambda: b"# HELP m %s\n" % LONG + many(b'm{otel_scope_name="#"} 1\n', 50_000, b"")),
    ("a unit for many series", UP, OPEN_METRICS, lambda: b"# UNIT m_%s %s\n%s# EOF\n" % (LONG, LONG, many(b"m# 1\n", 100_000, b""))),
]
LINES = [
    ("a number where a map is written", lambda: b'{"a":1,"m":{},%s}' % many(b'"#":1', 600)),
    ("many small lists", lambda: b'{"m":{},"l":%s}' % times(b"[[0]]", 1_300_000)),
    ("many members to flatten", lambda: b'{"m":{%s}}' % many(b'"#x":1', 200_000)),
]
PROFILES = [
    ("types for many samples", "too large", lambda: field(1, b"") * 64 + field(2, b"") * 2_000_000),
    ("empty samples", "too large", lambda: field(2, b"") * 20_000_000),
    ("a string for many labels", UP, lambda: field(6, LONG) + field(2, field(3, b"\x08\0" * 1_000_000))),
]


def is_listening(kind, port):
    tables = pathlib.Path("/proc/net").glob("udp*" if kind == "udp" else "tcp*")
    return any(re.search(f":{port:04X} 0+:0000 ", table.read_text()) for table in tables)


class SenderShapes(Story):
    def serve(self, answer):
        """Returns the address of a server that gets the type and the body for a path from answer()."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                kind, body = answer(self.path)
                self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Type: {kind}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
        server = self.enter(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    @contextlib.contextmanager
    def confined(self, config):
        with Alloy(tempfile.mkdtemp(dir=self.folder), PIPELINES + config, ["--stability.level=experimental"]) as alloy:
            # Other programs don't add to the time on the processor. The second limit ends a runaway early.
            resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (CPU_SECONDS, CPU_SECONDS))
            resource.prlimit(alloy.child.pid, resource.RLIMIT_DATA, (2000 * MIB, 2000 * MIB))
            yield alloy
            self.assertTrue(alloy.alive())
            self.assertLess(peak_bytes(alloy.child.pid), 600 * MIB)

    def send(self, kind, port, path, body, headers):
        if kind == "http":
            return post(port, path, body, headers)
        if kind == "grpc":
            return call(port, path, body)
        with socket.socket(type=socket.SOCK_STREAM if kind == "tcp" else socket.SOCK_DGRAM) as connection:
            connection.settimeout(TIMEOUT)
            connection.connect(("127.0.0.1", port))
            connection.sendall(body)
            if kind == "tcp":
                connection.shutdown(socket.SHUT_WR)
                connection.recv(1)
        return None

    def test_every_listening_component_has_a_shape(self):
        # The shapes of StatsD are in stage_shapes_test.py.
        self.assertEqual({name for name, _ in SENDERS} | {"prometheus.exporter.statsd"}, {name for name, *_ in ENTRANCES})

    def test_senders(self):
        target = "http://" + self.serve(lambda path: ("text/javascript", SCRIPTS[path]))
        entrances = {(name, kind): rest for name, kind, *rest in ENTRANCES}
        for (name, kind), (headers, good, shapes) in SENDERS.items():
            path, arguments = entrances[name, kind]
            outputs = NOP + "".join(f"\n{signal} = {NOP}" for signal in SIGNALS.get(name, "").split())
            arguments = arguments.replace(TO, outputs).replace("[]", f"[{NEXT.get(name.split('.')[0], '')}]")
            config = f'{name} "a" {{\n{arguments}\n{ARGUMENTS.get(name, "")}\n}}\n'.replace("TARGET", target)
            for shape, expected, body, *own in shapes:
                port = free_port()
                own_path, own_headers = own or (path, headers)
                with self.subTest(f"{name}: {shape}"), self.confined(config.replace("PORT", str(port))) as alloy:
                    eventually(lambda: is_listening(kind, port))
                    status = self.send(kind, port, own_path or path, body().replace(b"TARGET", target.encode()), own_headers)
                    good_status = self.send(kind, port, path, good, headers)
                    if status is None:
                        eventually(lambda: not alloy.alive() or alloy.metric_sum(headers) == expected)
                    else:
                        self.assertEqual(status, expected)
                        self.assertIn(good_status, (True, 200, 202, 204))

    def scrape(self, name, arguments, expected, shape, good):
        """The target answers with the shape until that has had its result, because a scrape can time out."""
        started, good_answers = concurrent.futures.Future(), []

        def state():
            return str(started.result(TIMEOUT).component(name + ".a").get("debugInfo"))

        def answer(path):
            if not good_answers and expected not in state():
                return shape
            good_answers.append(path)
            return good
        config = f'{name} "a" {{\ntargets = [{{__address__ = "{self.serve(answer)}", service_name = "s"}}]\n{arguments}\n}}\n'
        with self.confined(config) as alloy:
            started.set_result(alloy)
            eventually(lambda: not alloy.alive() or good_answers and UP in state(), 60)

    def test_only_different_secrets_cost_a_line_its_text(self):
        path = self.folder / "log"
        path.write_bytes(b"%skept\n%s lost\n" % ((TOKEN.replace(b"#", b"123456") + b" ") * 2000, many(TOKEN, 1001, b" ")))
        config = (f'loki.source.file "a" {{\ntargets = [{{__path__ = "{path}"}}]\nforward_to = [loki.secretfilter.a.receiver]\n}}\n'
                  'loki.secretfilter "a" { forward_to = [loki.echo.a.receiver] }\nloki.echo "a" { }\n')
        with self.confined(config) as alloy:
            eventually(lambda: 'entry="REDACTED: too many secrets"' in alloy.log())
            self.assertIn("ghp_aB3d... " * 2000 + "kept", alloy.log())

    def test_operators(self):
        operators = ('[{type = "json_parser"}, {type = "flatten", field = "attributes.m"}, '
                     '{type = "add", field = "attributes.a.b", value = 1}]')
        for shape, line in LINES:
            path = self.folder / shape
            config = (f'otelcol.receiver.filelog "a" {{\ninclude = ["{path}"]\nstart_at = "beginning"\n'
                      f'max_log_size = "8MiB"\noperators = {operators}\noutput {{ logs = {NOP} }}\n}}\n')
            with self.subTest(shape), self.confined(config) as alloy:
                path.write_bytes(line() + b'\n{"m":{}}\n')
                eventually(lambda: not alloy.alive() or alloy.metric_sum("otelcol_receiver_accepted_log_records_total") == 2)

    def test_targets_with_metrics(self):
        arguments = (f'forward_to = [{NEXT["prometheus"]}]\nscrape_interval = "1s"\nscrape_timeout = "1s"\n'
                     "honor_metadata = true\nenable_type_and_unit_labels = true")
        for shape, expected, kind, body in PAGES:
            with self.subTest(shape):
                self.scrape("prometheus.scrape", arguments, expected, (kind, body()), (TEXT, b"good 1\n"))

    def test_targets_with_profiles(self):
        others = "".join(f"profile.{kind} {{ enabled = false }}\n" for kind in ("block", "goroutine", "mutex", "process_cpu"))
        arguments = f'forward_to = []\nscrape_interval = "1s"\nprofiling_config {{\n{others}}}'
        for shape, expected, body in PROFILES:
            with self.subTest(shape):
                self.scrape("pyroscope.scrape", arguments, expected,
                            *(("application/octet-stream", gzip.compress(each, 1)) for each in (body(), field(6, b""))))


if __name__ == "__main__":
    unittest.main()
