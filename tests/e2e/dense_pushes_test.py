"""Pushes requests of very many tiny items, several at once, into a program with little memory.

Each is within the limits of a single request, and becomes far more than its size, in its receiver or behind it."""
import base64
import gzip
import select
import socket
import struct
import tempfile
import unittest

from entrance_test import ENTRANCES, TIMEOUT, TO, call, post, together
from http_targets import Quiet, Server
from peers import BUSY, Alloy, Story, eventually, free_port, http
from products_test import MIB, field, peak_bytes
from sender_shapes_test import (DRAINED, JSON, NOP, PIPELINES, SENDERS, SERIES, SIGNALS, SPAN, THRIFT,
                                is_listening, many, pair, push, snappy, times)

LIMIT = 96 * MIB
# What is under way when memory runs out, and what no budget is asked for.
PEAK_MAX = LIMIT * 5 // 4
TAKEN = {True, 200, 202, 204}
ARGUMENTS = {(name, kind): (path, arguments) for name, kind, path, arguments in ENTRANCES}
HEC = ("otelcol.receiver.splunkhec", "http")


def events(count):
    return many(b'{"event":"e","host":"#"}', count, b"")


FARO = b'{"meta":{"app":{"name":"a"}},"logs":%s}' % times(b'{"message":"m"}', 60_000)
THRIFT_SPAN = struct.pack(">bhqbhqb", 10, 1, 1, 10, 3, 1, 0)
DENSE = {
    ("faro.receiver", "http"): (JSON, lambda: FARO),
    ("loki.source.api", "http"): (JSON, lambda: push(b'"a":"b"', times(b'["1","x"]', 200_000))),
    ("loki.source.awsfirehose", "http"): (JSON, lambda: b'{"records":[{"data":"%s"}]}' % base64.b64encode(
        gzip.compress(b'{"logEvents":%s}' % times(b'{"message":"m"}', 300_000)))),
    ("loki.source.heroku", "http"): ({}, lambda: DRAINED * 150_000),
    ("otelcol.receiver.cloudflare", "http"): (JSON, lambda: many(b'{"ZoneName":"#"}', 150_000, b"\n")),
    ("otelcol.receiver.datadog", "http"): (JSON, lambda: b"[%s]" % many(b'{"message":"m","hostname":"#"}', 100_000)),
    ("otelcol.receiver.faro", "http"): (JSON, lambda: FARO),
    ("otelcol.receiver.influxdb", "http"): ({}, lambda: many(b"m,h=# a=1,b=2,c=3,d=4,e=5,f=6,g=7,h=8", 60_000, b"\n")),
    ("otelcol.receiver.jaeger", "http"): (THRIFT, lambda: b"\x0c\0\1\0" + struct.pack(">bhbI", 15, 2, 12, 100_000) + THRIFT_SPAN * 100_000 + b"\0"),
    ("otelcol.receiver.jaeger", "grpc"): ({}, lambda: field(1, field(1, SPAN) * 120_000)),
    ("otelcol.receiver.otlp", "http"): (JSON, lambda: b'{"resourceLogs":[{"scopeLogs":[{"logRecords":%s}]}]}' % times(b"{}", 300_000)),
    HEC: (JSON, lambda: events(100_000)),
    ("otelcol.receiver.zipkin", "http"): (JSON, lambda: b"[%s]" % many(
        b'{"traceId":"1","id":"1","localEndpoint":{"serviceName":"#"}}', 70_000)),
    ("prometheus.receive_http", "http"): ({}, lambda: snappy(b"".join(
        field(1, SERIES + pair(b"k", b"%d" % i) + field(2, b"")) for i in range(80_000)))),
}
# These take a single item, make nothing of a request, or pass it on as it is.
NOT_DENSE = {("loki.source.gcplog", "http"), ("otelcol.extension.jaeger_remote_sampling", "http"),
             ("otelcol.extension.jaeger_remote_sampling", "grpc"), ("otelcol.receiver.otlp", "grpc"),
             ("prometheus.exporter.catchpoint", "http"), ("pyroscope.receive_http", "http")}


class DensePushes(Story):

    def start(self, entrance, limit=LIMIT, behind="", otlp_signal="logs"):
        """Returns a function that pushes a body into the entrance. The first component in `behind` gets it."""
        (name, kind), (path, arguments), port = entrance, ARGUMENTS[entrance], free_port()
        if name == "otelcol.receiver.otlp":
            path, arguments = path.replace("logs", otlp_signal), arguments.replace("logs", otlp_signal)
        signals = SIGNALS.get(name, "")
        arguments = arguments.replace(TO, NOP + "".join(f"\n{signal} = {NOP}" for signal in signals.split()))
        if behind:
            arguments = arguments.replace(NOP, f"[{behind.split()[0]}.a.input]")
            arguments = arguments.replace("forward_to = []", f"forward_to = [{behind.split()[0]}.a.receiver]")
        config = PIPELINES + behind + f'{name} "a" {{\n{arguments.replace("PORT", str(port))}\n}}\n'
        self.alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config, ["--stability.level=experimental"],
                                      wrap=["env", f"GOMEMLIMIT={limit}"]))
        self.port = port
        eventually(lambda: is_listening(kind, port))

        def send(body, headers=None, wait=lambda: None):
            return call(port, path, body, wait) if kind == "grpc" else post(port, path, body, headers, wait)
        return send

    def flood(self, send, body, headers=None):
        statuses = together(4, lambda wait: send(body, headers, wait))
        self.assertLessEqual(set(statuses), TAKEN | {False, 413, 503})
        self.assertLess(peak_bytes(self.alloy.child.pid), PEAK_MAX)
        return statuses

    def test_every_server_has_a_dense_request(self):
        self.assertEqual(set(DENSE) | NOT_DENSE, {entrance for entrance in ARGUMENTS if entrance[1] in ("http", "grpc")})

    def test_receivers_stay_near_the_limit_and_go_on(self):
        for entrance, (headers, body) in DENSE.items():
            with self.subTest(entrance):
                send = self.start(entrance)
                self.flood(send, body(), headers)
                good_headers, good, _ = SENDERS[entrance]
                eventually(lambda: send(good, good_headers) in TAKEN, what="a good request to be taken")
                self.assertEqual(self.alloy.stop(), 0)

    def test_requests_that_fit_one_by_one_are_all_taken_in_the_end(self):
        send, body = self.start(HEC), events(40_000)
        together(4, lambda _: eventually(lambda: self.is_taken_or_told_to_retry(send(body, JSON)), 60))
        self.assertEqual(self.alloy.metric_sum("otelcol_receiver_accepted_log_records_total"), 4 * 40_000)
        self.assertLess(peak_bytes(self.alloy.child.pid), PEAK_MAX)

    def is_taken_or_told_to_retry(self, status):
        self.assertIn(status, (200, 503))
        return status == 200

    def test_processors_work_on_large_requests_one_by_one(self):
        actions = "".join(f'action {{\nkey = "key.{i}"\nvalue = "value"\naction = "insert"\n}}\n' for i in range(8))
        behind = f'otelcol.processor.attributes "a" {{\n{actions}output {{ logs = {NOP} }}\n}}\n'
        send = self.start(("otelcol.receiver.otlp", "http"), behind=behind)
        record = field(2, field(5, field(1, b"x" * 40)) + field(6, field(1, b"k") + field(2, field(1, b"v"))))
        body = field(1, field(2, record * 75_000))
        self.assertIn(True, together(3, lambda wait: self.is_taken_or_told_to_retry(send(body, None, wait))))
        self.assertLess(peak_bytes(self.alloy.child.pid), LIMIT)

    def test_connectors_encode_each_large_metric_before_they_begin_the_next(self):
        body = field(1, field(2, b"".join(field(2, field(6, field(1, b"k") + field(2, field(1, b"%d" % i)))) for i in range(20_000))))
        for name, kind in (("count", ""), ("signaltometrics", 'sum { value = "1" }')):
            with self.subTest(name):
                metrics = "".join(f'logs {{\nname = "m{i}"\nattributes {{ key = "k" }}\n{kind}\n}}\n' for i in range(15))
                send = self.start(("otelcol.receiver.otlp", "http"),
                                  behind=f'otelcol.connector.{name} "a" {{\n{metrics}output {{ metrics = {NOP} }}\n}}\n')
                self.assertEqual(send(body), 200)
                self.assertEqual(self.alloy.metric_sum("otelcol_exporter_nop_discarded_metric_points_total"), 15 * 20_000)
                self.assertLess(peak_bytes(self.alloy.child.pid), LIMIT)

    def test_connectors_count_the_buckets_of_their_histograms(self):
        def spans(series, durations):
            service = field(1, field(1, field(1, b"service.name") + field(2, field(1, b"s"))))
            return field(1, service + field(2, b"".join(
                field(2, b"\x41" + struct.pack("<Q", duration) + field(9, field(1, b"k") + field(2, field(1, b"%d" % i))))
                for i in range(series) for duration in durations)))

        made = 'signaltometrics "a" {\nspans {\nname = "m"\nattributes { key = "k" }\n%s\nvalue = "end_time_unix_nano"\n}\n}'
        measured = 'spanmetrics "a" {\nmetrics_flush_interval = "100ms"\ndimension { name = "k" }\nhistogram {\n%s\n}'
        wide, two = "max_size = 16384", (1000, 900_000)
        for connector, series, status in ((made % "exponential_histogram {", 15_000, 200),
                                            (made % ("exponential_histogram {\n" + wide), 15_000, 400),
                                            (made % "histogram {\nbuckets = range(500)", 15_000, 200),
                                            (measured % f"exponential {{ {wide} }}", 5000, 200)):
            with self.subTest(connector):
                send = self.start(("otelcol.receiver.otlp", "http"), otlp_signal="traces",
                                  behind=f"otelcol.connector.{connector}\noutput {{ metrics = {NOP} }}\n}}\n")
                self.assertEqual(send(spans(series, two)), status)
                if status == 200:
                    eventually(lambda series=series: self.alloy.metric_sum("otelcol_exporter_nop_discarded_metric_points_total") >= series)
                self.assertLess(peak_bytes(self.alloy.child.pid), PEAK_MAX)
                self.assertEqual(self.alloy.stop(), 0)

    def assert_taken_whole_within_the_limit(self, send, body, headers, records):
        self.assertIn(send(body, headers), TAKEN)
        self.assertEqual(self.alloy.metric_sum("otelcol_exporter_nop_discarded_log_records_total"), records)
        self.assertLess(peak_bytes(self.alloy.child.pid), PEAK_MAX)

    def test_lines_that_each_become_a_record_with_long_labels_go_on_in_parts(self):
        behind = f'otelcol.receiver.loki "a" {{\noutput {{ logs = {NOP} }}\n}}\n'
        body = push(b'"a":"%s"' % (b"x" * 2000), times(b'["1","x"]', 70_000))
        self.assert_taken_whole_within_the_limit(self.start(("loki.source.api", "http"), behind=behind), body, JSON, 70_000)

    def test_lines_that_stages_make_much_longer_go_on_in_parts(self):
        behind = ('loki.process "a" {\nstage.template {\nsource = "t"\ntemplate = "{{ repeat 20 .Entry }}"\n}\n'
                  'stage.output { source = "t" }\nforward_to = [otelcol.receiver.loki.end.receiver]\n}\n')
        body = push(b'"a":"b"', times(b'["1","%s"]' % (b"x" * 200), 30_000))
        self.assert_taken_whole_within_the_limit(self.start(("loki.source.api", "http"), behind=behind), body, JSON, 30_000)

    def test_records_that_statements_make_much_longer_go_on_in_parts(self):
        statements = ", ".join(f'`set(log.attributes["k{i}"], log.body)`' for i in range(7))
        behind = f'otelcol.processor.transform "a" {{\nstatements {{ log = [{statements}] }}\noutput {{ logs = {NOP} }}\n}}\n'
        body = field(1, field(2, field(2, field(5, field(1, b"x" * 1000))) * 12_000))
        self.assert_taken_whole_within_the_limit(self.start(("otelcol.receiver.otlp", "http"), behind=behind), body, None, 12_000)

    def test_a_row_of_processors_that_each_add_much_stays_near_the_limit(self):
        behind = ""
        for name, after in zip("abcd", [f"[otelcol.processor.attributes.{name}.input]" for name in "bcd"] + [NOP]):
            actions = "".join(f'action {{\nkey = "{name}{i}"\nvalue = "{"v" * 70}"\naction = "insert"\n}}\n' for i in range(6))
            behind += f'otelcol.processor.attributes "{name}" {{\n{actions}output {{ logs = {after} }}\n}}\n'
        body = field(1, field(2, field(2, field(5, field(1, b"x" * 70))) * 40_000))
        self.assert_taken_whole_within_the_limit(self.start(("otelcol.receiver.otlp", "http"), behind=behind), body, None, 40_000)

    def test_a_row_of_relabellings_keeps_no_copies_of_a_large_push_of_lines(self):
        ends = [f"loki.relabel.r{i}" for i in range(20)] + ["otelcol.receiver.loki.end"]
        behind = "".join(f'loki.relabel "{label}" {{ forward_to = [{end}.receiver] }}\n'
                         for label, end in zip(["a", *(f"r{i}" for i in range(20))], ends))
        body = push(b'"a":"b"', times(b'["1","x"]', 100_000))
        self.assert_taken_whole_within_the_limit(self.start(("loki.source.api", "http"), behind=behind), body, JSON, 100_000)

    def test_spans_that_become_lines_go_on_in_parts(self):
        behind = ('otelcol.connector.spanlogs "a" {\nspans = true\noutput { logs = [otelcol.exporter.loki.l.input] }\n}\n'
                  'otelcol.exporter.loki "l" { forward_to = [otelcol.receiver.loki.end.receiver] }\n')
        span = field(2, field(1, b"t" * 16) + field(2, b"s" * 8) + field(5, b"n" * 40))
        self.assert_taken_whole_within_the_limit(self.start(("otelcol.receiver.otlp", "http"), behind=behind, otlp_signal="traces"),
                                                 field(1, field(2, span * 180_000)), None, 180_000)

    def test_points_that_become_many_series_go_on_in_parts(self):
        buckets = field(6, bytes(8 * 61)) + field(7, struct.pack("<60d", *range(60)))
        points = b"".join(field(1, field(9, field(1, b"k") + field(2, field(1, b"%d" % i))) + buckets) for i in range(12_000))
        send = self.start(("otelcol.receiver.otlp", "http"), behind='otelcol.exporter.prometheus "a" { forward_to = [] }\n',
                          limit=2 * LIMIT, otlp_signal="metrics")
        self.assertEqual(send(field(1, field(2, field(2, field(1, b"m") + field(9, points + b"\x10\2"))))), 200)
        self.assertLess(peak_bytes(self.alloy.child.pid), 2 * LIMIT)

    def test_a_push_of_new_series_ends_where_memory_does(self):
        send = self.start(("otelcol.receiver.otlp", "http"), behind='otelcol.exporter.prometheus "a" { forward_to = [] }\n',
                          limit=96 * MIB, otlp_signal="metrics")
        statuses = set()
        for number in range(8):
            labels = (field(7, field(1, b"k") + field(2, field(1, b"%d-%d" % (number, i)))) for i in range(150_000))
            points = b"".join(field(1, b"\x21" + bytes(8) + each) for each in labels)
            statuses.add(send(field(1, field(2, field(2, field(1, b"m") + field(5, points))))))
        self.assertEqual(statuses, {200, 503})
        self.assertLess(peak_bytes(self.alloy.child.pid), 96 * MIB / 0.9)

    def test_what_small_pushes_become_waits_for_a_silent_backend_only_up_to_a_limit(self):
        backend, port = self.enter(socket.create_server(("127.0.0.1", 0))), free_port()
        alloy = self.enter(Alloy(self.folder, f"""
            otelcol.exporter.otlphttp "o" {{
              client {{ endpoint = "http://127.0.0.1:{backend.getsockname()[1]}" }}
              sending_queue {{ enabled = false }}
            }}
            otelcol.receiver.influxdb "a" {{
              endpoint = "127.0.0.1:{port}"
              output {{ metrics = [otelcol.exporter.otlphttp.o.input] }}
            }}"""))
        line = b"m,t=" + b"v" * 20_000 + b" " + b",".join(b"f%d=1" % i for i in range(4000))  # It becomes 80 MB.
        clients = [self.enter(eventually(lambda: socket.create_connection(("127.0.0.1", port), 60 * BUSY))) for _ in range(8)]
        for client in clients:
            client.sendall(b"POST /write HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s" % (len(line), line))
        answered, *_ = select.select(clients, [], [], 30 * BUSY)[0]
        self.assertIn(b" 500 ", answered.recv(100, socket.MSG_PEEK))  # InfluxDB's clients try again after this status.

        def refusals():
            return sum(b" 500 " in client.recv(100, socket.MSG_PEEK) for client in select.select(clients, [], [], 0)[0])
        eventually(lambda: alloy.metric_sum("otelcol_receiver_refused_metric_points_total") == 4000 * refusals())
        alloy.kill()

    def test_what_a_small_push_becomes_reaches_a_backend_whole_and_near_the_limit(self):
        tag, numbers = b"v" * 20_000, range(4000)  # They become 80 MB.
        pushes = {
            "influxdb": ("/write", b"m,t=%s %s" % (tag, b",".join(b"f%d=1" % i for i in numbers))),
            "datadog": ("/api/v1/series", b'{"series":[{"metric":"m","tags":["t:%s"],"points":[%s]}]}' % (
                tag, b",".join(b"[%d,1]" % i for i in numbers))),
            "splunkhec": ("/services/collector", b'{"event":"metric","fields":{"t":"%s",%s}}' % (
                tag, b",".join(b'"metric_name:m%d":1' % i for i in numbers)))}
        limit, points = 160 * MIB, []

        class Backend(Quiet):
            def do_POST(self):
                points.append(gzip.decompress(self.rfile.read(int(self.headers["Content-Length"]))).count(tag))
                self.send_response(200)
                self.end_headers()
        backend = self.enter(Server(Backend))
        for name, (path, body) in pushes.items():
            with self.subTest(name):
                port = free_port()
                points.clear()
                alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), f"""
                    otelcol.exporter.otlphttp "o" {{
                      client {{ endpoint = "http://{backend.address}" }}
                    }}
                    otelcol.processor.batch "b" {{
                      output {{ metrics = [otelcol.exporter.otlphttp.o.input] }}
                    }}
                    otelcol.receiver.{name} "a" {{
                      endpoint = "127.0.0.1:{port}"
                      output {{ metrics = [otelcol.processor.batch.b.input] }}
                    }}""", ["--stability.level=experimental"], wrap=["env", f"GOMEMLIMIT={limit}"]))
                eventually(lambda port=port: is_listening("http", port))
                self.assertIn(post(port, path, body, JSON), TAKEN)
                eventually(lambda: sum(points) >= len(numbers))
                self.assertLess(peak_bytes(alloy.child.pid), limit * 5 // 4)
                self.assertEqual((alloy.stop(), sum(points)), (0, len(numbers)))

    def test_a_load_balancer_makes_no_whole_copy_of_what_a_small_push_becomes(self):
        send = self.start(("otelcol.receiver.influxdb", "http"), limit=160 * MIB, behind=f"""otelcol.exporter.loadbalancing "a" {{
              routing_key = "metric"
              resolver {{
                static {{ hostnames = ["127.0.0.1:{free_port()}", "127.0.0.1:{free_port()}"] }}
              }}
              protocol {{
                otlp {{
                  client {{ }}
                }}
              }}
            }}
            """)
        self.assertIn(send(b"m,t=%s %s" % (b"v" * 20_000, b",".join(b"f%d=1" % i for i in range(4000)))), TAKEN)  # It becomes 80 MB.
        self.assertLess(peak_bytes(self.alloy.child.pid), 200 * MIB)

    def test_a_request_that_can_never_fit_is_refused_for_good(self):
        self.assertEqual(self.start(HEC)(events(150_000), JSON), 413)
        self.assertEqual(self.alloy.metric_sum("otelcol_receiver_accepted_log_records_total"), 0)
        self.assertRegex(http(self.alloy.url("/metrics"))[1], r'alloy_requests_shed_total\{.*reason="too_large".*\} 1')

    def test_no_size_is_told_to_retry_for_ever_by_an_idle_program(self):
        limit = 64 * MIB
        send = self.start(HEC, limit)
        # The first two reserve less than the whole limit, but more than the program leaves of it.
        large = [b'{"event":"%s"}' % (b"x" * int(limit * share / 4)) for share in (0.95, 0.99)]
        for body in large + [events(100_000)] * 4:
            eventually(lambda body=body: send(body, JSON) in (200, 413), what="a final answer")

    def test_summaries_of_statsd_stay_near_the_limit(self):
        self.start(("prometheus.exporter.statsd", "tcp"))
        with socket.create_connection(("127.0.0.1", self.port), TIMEOUT) as connection:
            connection.sendall(b"".join(b"t:1|ms|#u:%d\n" % i for _ in range(4) for i in range(100_000)))
            connection.shutdown(socket.SHUT_WR)
            connection.recv(1)
        status = http(self.alloy.url("/api/v0/component/prometheus.exporter.statsd.a/metrics"))[0]
        self.assertIn(status, (200, 503))
        self.assertLess(peak_bytes(self.alloy.child.pid), PEAK_MAX)


if __name__ == "__main__":
    unittest.main()
