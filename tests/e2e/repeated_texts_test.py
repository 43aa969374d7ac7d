"""Sends small inputs whose long text a component would repeat for each of many parts, or keep for each of them."""
import contextlib
import gzip
import json
import socket
import socketserver
import struct
import threading
import unittest

from entrance_test import post
from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port, http
from products_test import MIB, field, peak_bytes, varint
from sender_shapes_test import is_listening
from texts_test import allow_seconds

LIMIT = 128 * MIB
LONG = b"x" * MIB
NOP = "[otelcol.exporter.nop.end.input]"
PROTOBUF = "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited"


def attribute(number, key, value):
    return field(number, field(1, key) + field(2, field(1, value)))


def request(items, resource=b""):
    return field(1, field(1, resource) + field(2, items))


def histogram(points, temporality):
    return request(field(2, field(1, b"m") + field(9, points + bytes([0x10, temporality]))))


def times(start, end):
    return b"\x11" + struct.pack("<Q", start) + b"\x19" + struct.pack("<Q", end)


class Accepting(Quiet):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(200, b"")


class RepeatedTexts(Story):
    def start(self, config, limit=LIMIT):
        self.alloy = self.enter(Alloy(self.folder, config + 'otelcol.exporter.nop "end" { }\n', ["--stability.level=experimental", "--feature.community-components.enabled"],
                                      wrap=["env", f"GOMEMLIMIT={limit}"]))

    def push(self, signal, kind, arguments, bodies, more="", limit=LIMIT):
        port = free_port()
        self.start(f'otelcol.receiver.otlp "in" {{\nhttp {{ endpoint = "127.0.0.1:{port}" }}\n'
                   f'output {{ {signal} = [otelcol.{kind}.a.input] }}\n}}\notelcol.{kind} "a" {{\n{arguments}\n}}\n{more}', limit)
        eventually(lambda: is_listening("http", port))
        for body in bodies:
            self.assertEqual(post(port, f"/v1/{signal}", body), 200)
        return port

    def target(self, page, content_type="text/plain; version=0.0.4"):
        packed = gzip.compress(page, 1)

        class Handler(Quiet):
            def do_GET(self):
                self.send_response(200)
                self.send_header("Content-Type", content_type)
                self.send_header("Content-Encoding", "gzip")
                self.send_header("Content-Length", str(len(packed)))
                self.end_headers()
                self.wfile.write(packed)
        return f'targets = [{{__address__ = "{self.enter(Server(Handler)).address}"}}]\nscrape_interval = "3s"\nscrape_timeout = "3s"\n'

    def assert_peak_below(self, size):
        self.assertLess(peak_bytes(self.alloy.child.pid), size)

    def test_streams_that_share_a_long_label(self):
        records = b"".join(field(2, attribute(6, b"loki.attribute.labels", b"a") + attribute(6, b"a", b"%d" % i)) for i in range(2500))
        resource = attribute(1, b"service.name", LONG[:100_000]) + attribute(1, b"loki.format", b"raw")
        self.push("logs", "exporter.loki", "forward_to = [loki.write.w.receiver]", [request(records, resource)],
                  f'loki.write "w" {{\nendpoint {{ url = "http://127.0.0.1:{free_port()}/" }}\n}}\n')
        self.assert_peak_below(LIMIT)

    def push_within(self, seconds, signal, kind, arguments, body):
        """The system ends the program once it has computed for so long."""
        port = self.push(signal, kind, arguments, [], limit="off")
        allow_seconds(self.alloy.child.pid, seconds)
        self.assertIn(post(port, f"/v1/{signal}", body), (200, 400, 413))

    def test_scopes_without_points_that_share_a_long_resource(self):
        backend = self.enter(Server(Accepting))
        scopes = field(2, field(2, field(1, b"m") + field(5, field(1, times(1, 2))))) + field(2, field(2, b"")) * 400_000
        self.push_within(15, "metrics", "exporter.clickhouse", f'endpoint = "http://{backend.address}"', field(1, field(1, attribute(1, b"k", LONG)) + scopes))
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_sent_metric_points_total") == 1)

    def test_events_that_share_a_resource_with_repeated_keys(self):
        span = field(2, field(1, b"t" * 16) + field(2, b"s" * 8) + field(11, b"") * 100_000)
        self.push_within(15, "traces", "exporter.elasticsearch", f'client {{ endpoint = "http://{self.enter(Server(Accepting)).address}" }}',
                         request(span, attribute(1, b"a", b"1") * 200_000))
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_send_failed_spans_total") == 1)

    def to_datadog(self):
        url = f"http://{self.enter(Server(Accepting)).address}"
        return ('hostname = "h"\napi { api_key = "k" }\nhost_metadata { enabled = false }\n'
                + "".join(f'{signal} {{ endpoint = "{url}" }}\n' for signal in ("metrics", "logs", "traces")))

    def test_items_for_datadog_that_share_countless_attributes(self):
        resource = attribute(1, b"k", b"") * 10_000
        for signal, name in (("traces", "spans"), ("logs", "log_records")):
            with self.subTest(signal):
                self.push_within(4, signal, "exporter.datadog", self.to_datadog(), request(field(2, b"") * 10_000, resource))
                eventually(lambda: self.alloy.metric_sum(f"otelcol_exporter_sent_{name}_total") == 10_000, 60)
                self.alloy.stop()

    def test_a_hint_that_names_a_long_value_again_and_again(self):
        quoted = field(1, field(1, b"a") + field(2, field(5, field(1, field(1, b'"' * (MIB // 4))))))
        resource = quoted + attribute(1, b"loki.resource.labels", b"a," * 100)
        self.push_within(15, "logs", "exporter.loki", "forward_to = []", request(field(2, b"") * 400, resource))

    def test_dimensions_of_a_span_with_countless_parts(self):
        arguments = 'dimension { glob = "http.*" }\nhistogram { explicit { } }\nevents {\nenabled = true\ndimension { name = "e" }\n}\n'
        span = b"".join(attribute(9, b"http.%06d" % i, b"") for i in range(200_000)) + field(11, b"") * 100_000
        self.push_within(20, "traces", "connector.spanmetrics", arguments + f"output {{ metrics = {NOP} }}", request(field(2, span)))

    def test_a_policy_that_searches_a_long_resource_of_many_spans(self):
        policy = 'type = "string_attribute"\nstring_attribute {\nkey = "k"\nvalues = [".*health.*"]\nenabled_regex_matching = true\n}'
        port = self.push("traces", "processor.tail_sampling", f'decision_wait = "3s"\npolicy {{\nname = "a"\n{policy}\n}}\noutput {{ traces = {NOP} }}', [], limit="off")
        allow_seconds(self.alloy.child.pid, 10)
        for _ in range(10):
            self.assertEqual(post(port, "/v1/traces", request(field(2, field(1, b"t" * 16)) * 3000, attribute(1, b"k", b"he" * (MIB // 2)))), 200)
        eventually(lambda: self.alloy.metric_sum("otelcol_processor_tail_sampling_global_count_traces_sampled_total") >= 1, 60)

    def test_a_long_series_that_is_due_for_countless_short_lines(self):
        pages = [b'a{x="%s"} 1\n' % (LONG * 4), b"b 1\n" * 300_000 + b"# %s\n" % (LONG * 4)]
        scrapes = []

        class Handler(Quiet):
            def do_GET(self):
                scrapes.append(self.answer(200, pages[min(len(scrapes), 1)], "text/plain; version=0.0.4"))
        self.start(f'prometheus.scrape "a" {{\ntargets = [{{__address__ = "{self.enter(Server(Handler)).address}"}}]\n'
                   'scrape_interval = "2s"\nscrape_timeout = "2s"\nforward_to = []\n}\n', "off")
        allow_seconds(self.alloy.child.pid, 10)
        eventually(lambda: len(scrapes) >= 3 or self.alloy.child.poll() is not None, 60)
        self.assertEqual(self.alloy.stop(), 0)

    def test_syslog_frames_that_are_each_too_short(self):
        ports = free_port(), free_port()
        self.start(f'loki.source.syslog "a" {{\nlistener {{ address = "127.0.0.1:{ports[0]}" }}\nforward_to = []\n}}\n'
                   f'otelcol.receiver.syslog "a" {{\nenable_octet_counting = true\non_error = "drop_quiet"\n'
                   f'tcp {{ listen_address = "127.0.0.1:{ports[1]}" }}\noutput {{ logs = {NOP} }}\n}}\n', "off")
        allow_seconds(self.alloy.child.pid, 15)
        for port in ports:
            with eventually(lambda: socket.create_connection(("127.0.0.1", port), 120)) as sender:
                sender.sendall(b"3 <1>x" * 1_000_000 + b"\n" + b"2 <1x\n" * 500_000)
                sender.shutdown(socket.SHUT_WR)
                sender.recv(1)
        self.assertEqual(self.alloy.stop(), 0)

    def test_an_echo_of_buckets_that_share_a_long_label(self):
        buckets = field(6, bytes(8 * 20_001)) + field(7, struct.pack("<20000d", *range(20_000)))
        point = field(1, times(1, 2) + attribute(9, b"k", LONG[:32_000]) + buckets)
        self.push("metrics", "exporter.prometheus", "forward_to = [prometheus.echo.e.receiver]", [histogram(point, 2)],
                  'prometheus.echo "e" { }\n')
        eventually(lambda: "received metrics" in self.alloy.log())
        self.assert_peak_below(LIMIT)

    def test_records_that_are_balanced_by_a_long_name(self):
        backend = f'resolver {{\nstatic {{ hostnames = ["127.0.0.1:{free_port()}"] }}\n}}\nprotocol {{\notlp {{\nclient {{ }}\n}}\n}}'
        # The answer would take ten minutes if each record's key were made anew.
        self.push("logs", "exporter.loadbalancing", f'routing_key = "service"\n{backend}',
                  [request(field(2, b"") * 300_000, attribute(1, b"service.name", LONG * 8))], limit="off")

    def test_waiting_calls_that_come_again_with_a_long_name(self):
        def spans(numbers, service):
            return request(b"".join(field(2, field(1, b"t" * 16) + field(2, struct.pack(">Q", i + 1)) + b"\x30\3") for i in numbers),
                           attribute(1, b"service.name", service))
        bodies = [spans(range(900), b"s"), *(spans(range(i, i + 60), 2 * LONG) for i in range(0, 900, 60))]
        self.push("traces", "connector.servicegraph", f'store {{ ttl = "1h" }}\noutput {{ metrics = {NOP} }}', bodies, limit="off")
        self.assertGreater(self.alloy.metric_sum("otelcol_connector_servicegraph_dropped_spans_total"), 0)
        self.assert_peak_below(400 * MIB)

    def test_kept_points_that_come_again_with_a_long_exemplar(self):
        def points(numbers, time, more=b""):
            return histogram(b"".join(field(1, times(1, time) + attribute(9, b"k", b"%d" % i) + more) for i in numbers), 2)
        exemplar = field(8, attribute(7, b"a", LONG))
        bodies = (points(range(i, i + 15), 3, exemplar) if i >= 0 else points(range(600), 2) for i in range(-15, 600, 15))
        self.push("metrics", "processor.interval", f'interval = "1h"\noutput {{ metrics = {NOP} }}', bodies, limit="off")
        self.assert_peak_below(450 * MIB)
        self.assertEqual(self.alloy.stop(), 0)

    def test_late_points_of_a_total_with_a_long_exemplar(self):
        points = field(1, times(1, 9) + field(8, attribute(7, b"a", LONG))) + field(1, times(1, 5)) * 5000
        self.push("metrics", "processor.deltatocumulative", f"output {{ metrics = {NOP} }}", [histogram(points, 1)])
        self.assert_peak_below(LIMIT)

    def test_a_page_in_protobuf_whose_long_name_stands_in_each_line(self):
        metrics = b"".join(field(4, field(1, field(1, b"a") + field(2, b"%d" % i)) + field(2, b"")) for i in range(60_000))
        family = field(1, LONG[:10_000]) + b"\x18\1" + metrics + field(2, LONG * 8)
        self.start(f'prometheus.scrape "s" {{\n{self.target(varint(len(family)) + family, PROTOBUF)}forward_to = []\n}}\n')
        eventually(lambda: "more than 64 MiB as text" in str(self.alloy.component("prometheus.scrape.s")))
        self.assert_peak_below(2 * LIMIT)

    def scrape_into_otlp(self, page, behind=NOP, more=""):
        self.start(f'prometheus.scrape "s" {{\n{self.target(page)}honor_metadata = true\n'
                   'forward_to = [otelcol.receiver.prometheus.p.receiver]\n}\n'
                   f'otelcol.receiver.prometheus "p" {{\noutput {{ metrics = {behind} }}\n}}\n{more}')

    def test_scopes_that_share_a_long_help(self):
        self.scrape_into_otlp(b"# HELP m %s\n# TYPE m gauge\n" % LONG[:16_000]
                              + b"".join(b'm{otel_scope_name="%d"} 1\n' % i for i in range(8000)))
        eventually(lambda: "too large to process" in self.alloy.log())
        self.assert_peak_below(LIMIT)

    def test_series_of_a_scope_with_a_long_label(self):
        self.scrape_into_otlp(b'otel_scope_info{otel_scope_name="s",a="%s"} 1\n' % (LONG * 8)
                              + b"".join(b'm%d{otel_scope_name="s"} 1\n' % i for i in range(20_000)),
                              "[otelcol.exporter.prometheus_endpoint.e.input]",
                              f'otelcol.exporter.prometheus_endpoint "e" {{ endpoint = "127.0.0.1:{free_port()}" }}\n')
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_prometheus_endpoint_points_total") >= 20_000)
        self.assert_peak_below(LIMIT)

    def test_a_scraped_label_of_control_characters_is_left_out_alone(self):
        self.scrape_into_otlp(b'a 1\nm{a="%s"} 1\nz 1\n' % (b"\1" * 12 * MIB), "[otelcol.exporter.file.f.input]",
                              f'otelcol.exporter.file "f" {{ path = "{self.folder}/out" }}\n')
        eventually(lambda: all(b'"name":"%s"' % name in (self.folder / "out").read_bytes() for name in (b"a", b"z")))
        self.assertLess((self.folder / "out").stat().st_size, MIB)
        self.assert_peak_below(2 * LIMIT)

    def test_a_pushed_record_of_control_characters_is_refused(self):
        port = self.push("logs", "exporter.file", f'path = "{self.folder}/out"', [request(field(2, field(5, field(1, LONG * 12))))])
        self.assertEqual(post(port, "/v1/logs", request(field(2, field(5, field(1, b"\1" * 12 * MIB))))), 400)
        self.assert_peak_below(LIMIT)

    def test_a_text_that_a_load_makes_stays_within_the_memory_limit(self):
        self.start("")
        wide = 'string.format("%99999d", 1)'
        for call in ('string.format("%999999v", range(100000))', f'regex.replace({wide}, "", {wide})',
                     '[for i in range(500) : string.format("%999999d", i)]'):
            self.assertIn("more than 112 MiB of values", self.alloy.reload(f"locals {{ a = {call} }}")[1])
        self.assert_peak_below(LIMIT * 3 // 2)

    def server(self, answer_for):
        class Handler(Quiet):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                self.answer(200, answer_for(self.path).encode(), "application/json")
            do_POST = do_GET
        return self.enter(Server(Handler)).address

    def test_answers_that_stand_for_too_many_targets(self):
        long = LONG[:200_000].decode()
        answers = {"/v2/apps": {"apps": [{"id": "a", "portDefinitions": [{}] * 3000, "tasks": [{"host": "h"}] * 3000}]},
                   "/pdb/query": [{"certname": "c", "parameters": {long: {str(i): "v" for i in range(10_000)}}}],
                   "/v1/agent/self": {"Config": {"Datacenter": long}}, "/v1/catalog": {"s": []}, "/v1/health": [{}] * 10_000}
        address = self.server(lambda path: json.dumps(next(answer for begin, answer in answers.items() if path.startswith(begin))))
        for name, arguments in (("marathon", f'servers = ["http://{address}"]'), ("consul", f'server = "{address}"'),
                                ("puppetdb", f'url = "http://{address}"\nquery = "q"\ninclude_parameters = true')):
            with self.subTest(name):
                self.start(f'discovery.{name} "a" {{\n{arguments}\n}}\n')
                eventually(lambda name=name: "the targets take more than 128 MiB"
                           in self.alloy.log() + str(self.alloy.component(f"discovery.{name}.a")))
                self.assert_peak_below(2 * LIMIT)
                self.assertEqual(self.alloy.stop(), 0)

    def test_workers_of_a_balancer_with_a_long_name(self):
        page = f"ProxyBalancer[0]Name: {LONG.decode()}\n" + "".join(
            f"ProxyBalancer[0]Worker[{i}]Name: w{i}\nProxyBalancer[0]Worker[{i}]Busy: 1\n" for i in range(4000))
        self.start(f'prometheus.exporter.apache "a" {{ scrape_uri = "http://{self.server(lambda _: page)}/" }}\n')
        self.assertEqual(http(self.alloy.url("/api/v0/component/prometheus.exporter.apache.a/metrics"))[1].count("_busy{balancer"), 4000)
        self.assert_peak_below(LIMIT)

    def test_assets_of_a_release_with_many_members(self):
        release = '[{%s,"assets":[%s]}]' % (",".join(['"a":0'] * 400_000), ",".join(["{}"] * 200_000))
        address = self.server(lambda path: release if "releases" in path else "[]" if "pulls" in path else "{}")
        self.start(f'prometheus.exporter.github "a" {{\napi_url = "http://{address}"\nrepositories = ["a/b"]\n}}\n')
        self.assertIn(http(self.alloy.url("/api/v0/component/prometheus.exporter.github.a/metrics"), timeout=120)[0], (200, 500))

    def test_text_files_with_many_series_and_label_names(self):
        (self.folder / "a.prom").write_text("# TYPE h summary\n" + "".join(f'h_sum{{a="{i}"}} 1\n' for i in range(300_000))
                                            + "".join(f'm{{l{i}="v"}} 1\n' for i in range(2000)))
        self.start(f'prometheus.exporter.unix "a" {{\nset_collectors = ["textfile"]\ntextfile {{ directory = "{self.folder}" }}\n}}\n', "off")
        page = http(self.alloy.url("/api/v0/component/prometheus.exporter.unix.a/metrics"), timeout=120)[1]
        self.assertEqual((page.count("\nh_sum{"), page.count("\nm{")), (300_000, 2000))

    def test_a_container_with_very_many_networks(self):
        stats = '{"networks":{%s}}' % ",".join(['"a":{}'] * 500_000)
        address = self.server(lambda path: '[{"Id":"a"}]' if "containers/json" in path else stats if "/stats" in path else "{}")
        self.start(f'otelcol.receiver.docker_stats "a" {{\nendpoint = "tcp://{address}"\ninitial_delay = "0s"\noutput {{ metrics = {NOP} }}\n}}\n')
        eventually(lambda: "the limit of 262144 points" in str(self.alloy.component("otelcol.receiver.docker_stats.a")))
        self.assert_peak_below(2 * LIMIT)

    def test_a_long_value_of_redis(self):
        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                with contextlib.suppress(ConnectionError):
                    self.request.sendall(b"$%d\r\n" % (300 * MIB))
                    for _ in range(300):
                        self.request.sendall(LONG)
        server = self.enter(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.start(f'prometheus.exporter.redis "a" {{ redis_addr = "127.0.0.1:{server.server_address[1]}" }}\n')
        self.assertIn("an answer of Redis is too large", http(self.alloy.url("/api/v0/component/prometheus.exporter.redis.a/metrics"))[1])
        self.assert_peak_below(LIMIT)

    def test_counted_series_that_share_a_long_attribute(self):
        port = self.push("metrics", "exporter.otlphttp", f'client {{ endpoint = "http://{self.server(lambda _: "{}")}" }}', [])
        self.assertEqual(http(self.alloy.url("/api/v1/cost"))[0], 200)
        points = b"".join(field(1, attribute(7, b"k", b"%d" % i)) for i in range(20_000))
        body = request(field(2, field(1, b"m") + field(5, points)), attribute(1, b"a", LONG[:60_000]))
        self.assertEqual(post(port, "/v1/metrics", body), 200)
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_sent_metric_points_total") == 20_000)
        eventually(lambda: any(self.alloy.storage.glob("alloy_cost*")))
        self.assert_peak_below(LIMIT)

    def test_grok_definitions_that_repeat_a_long_name(self):
        definitions = f'["B={"%{A}" * 200}", "C=a", "A=%{{C:{LONG[:100_000].decode()}}}"]'
        statement = f'set(log.attributes["a"], ExtractGrokPatterns(log.body, "{"%{B}" * 200}", true, {definitions}))'
        self.start("")
        config = f'otelcol.processor.transform "t" {{\nstatements {{ log = [`{statement}`] }}\noutput {{ }}\n}}'
        self.assertEqual(self.alloy.reload(config)[0], 400)
        self.assert_peak_below(LIMIT)

    def test_an_archive_of_long_lines(self):
        # It would take a quarter of an hour if the file were unpacked anew for each line.
        (path := self.folder / "log.gz").write_bytes(gzip.compress(LONG + b"\n") * 900)
        self.start(f'loki.source.file "f" {{\ntargets = [{{__path__ = "{path}"}}]\nforward_to = []\n'
                   'decompression {\nenabled = true\nformat = "gz"\n}\n}\n')
        eventually(lambda: self.alloy.metric_sum("loki_source_file_read_lines_total") == 900)

    def test_a_fingerprint_that_is_larger_than_the_memory(self):
        (self.folder / "a.txt").write_text("a line\n")
        self.start(f'otelcol.receiver.filelog "f" {{\ninclude = ["{self.folder}/*.txt"]\nstart_at = "beginning"\n'
                   f'fingerprint_size = "1000GiB"\noutput {{ logs = {NOP} }}\n}}\n')
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_nop_discarded_log_records_total") == 1)
        self.assert_peak_below(LIMIT)

    def test_the_longest_chains_of_an_expression_fit_the_stack(self):
        (self.folder / "a.txt").write_text("a line\n")
        operators = ", ".join(f'{{type = "filter", expr = `{text}`}}' for text in (
            "1" + " + 1" * 4999 + " == 0", "(1" + " | abs()" * 4999 + ") == 0", "false" + " or false" * 5000, "body" + "[0:]" * 4999 + " == 0"))
        self.start(f'otelcol.receiver.filelog "f" {{\ninclude = ["{self.folder}/*.txt"]\nstart_at = "beginning"\n'
                   f'operators = [{operators}]\noutput {{ logs = {NOP} }}\n}}\n')
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_nop_discarded_log_records_total") == 1)

    def test_a_statement_with_a_very_deep_path(self):
        statement = 'set(log.attributes%s, 1)' % ('["a"]' * 50_000)
        self.push("logs", "processor.transform", f'error_mode = "ignore"\nstatements {{ log = [`{statement}`] }}\noutput {{ logs = {NOP} }}',
                  [request(field(2, b""))])
        eventually(lambda: "nested more than 200 levels" in self.alloy.log())

    def test_operators_that_nest_a_value_deeper_and_deeper(self):
        (self.folder / "a.txt").write_text("a line\n")
        deeper = '{type = "move", from = "body", to = "body%s"}, ' % (".a" * 150)
        self.start(f'otelcol.receiver.filelog "f" {{\ninclude = ["{self.folder}/*.txt"]\nstart_at = "beginning"\n'
                   f'operators = [{deeper * 400}]\noutput {{ logs = [otelcol.exporter.file.f.input] }}\n}}\n'
                   f'otelcol.exporter.file "f" {{ path = "{self.folder}/out" }}\n')
        eventually(lambda: "a line" in (self.folder / "out").read_text())

    def test_very_many_operators_or_stages_are_refused(self):
        self.start("")
        operators = 'operators = [for i in range(20000) : {type = "noop"}]'
        self.assertIn("more than 5000 operators",
                      self.alloy.reload(f'otelcol.receiver.filelog "f" {{\ninclude = ["{self.folder}/none"]\n{operators}\noutput {{ }}\n}}')[1])
        self.assertIn("more than 5000 stages", self.alloy.reload('loki.process "p" {\nforward_to = []\n' + "stage.cri { }\n" * 40_000 + "}")[1])

    def test_texts_with_very_many_mistakes(self):
        self.start("")
        repeated = 'declare "m" {\nloki.relabel "a" { forward_to = [%s] }\n}\n' % ("a.b," * 1000)
        for text, more in (("\0" * MIB, r"\d{7}"), (repeated + "".join(f'm "a{i}" {{ }}\n' for i in range(500)), "499999")):
            self.assertRegex(self.alloy.reload(text)[1], f"and {more} more diagnostics")
        self.assert_peak_below(LIMIT)

    def test_yaml_files_that_are_much_larger_as_a_tree(self):
        (self.folder / "keys.yml").write_text("{" + "?," * 4 * MIB + "}")
        (self.folder / "zeros.yml").write_text("\0" * 20 * MIB)
        self.start(f'discovery.file "f" {{ files = ["{self.folder}/*.yml"] }}\n')
        eventually(lambda: all(text in self.alloy.log() for text in ("takes more than 128 MiB", "a million control characters")))
        self.assert_peak_below(3 * LIMIT)

    def test_buffers_with_a_wrong_unit(self):
        receiving, forwarding = free_port(), free_port()
        self.start(f"""
            otelcol.receiver.jaeger "j" {{
              protocols {{
                thrift_compact {{
                  endpoint = "127.0.0.1:{free_port()}"
                  max_packet_size = "65TiB"
                }}
              }}
              output {{ traces = {NOP} }}
            }}
            otelcol.receiver.otlp "first" {{
              http {{ endpoint = "127.0.0.1:{receiving}" }}
              output {{ logs = [otelcol.exporter.otlp.e.input] }}
            }}
            otelcol.exporter.otlp "e" {{
              client {{
                endpoint = "127.0.0.1:{forwarding}"
                read_buffer_size = "512TiB"
                tls {{ insecure = true }}
              }}
            }}
            otelcol.receiver.otlp "second" {{
              grpc {{
                endpoint = "127.0.0.1:{forwarding}"
                read_buffer_size = "512TiB"
              }}
              output {{ logs = {NOP} }}
            }}
            """)
        eventually(lambda: is_listening("http", receiving))
        self.assertEqual(post(receiving, "/v1/logs", request(field(2, field(5, field(1, b"a"))))), 200)
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_sent_log_records_total") == 1)
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_stop_ends_a_search_for_millions_of_names(self):
        self.start('local.file_match "m" {\npath_targets = [for i in range(50000) : {__path__ = "%s/none/%s" + to_string(i)}]\n}\n'
                   % (self.folder, "{a,b}" * 12))
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_profile_that_unpacks_to_more_than_the_memory_limit(self):
        profile = field(6, b"") + field(6, LONG * 200)
        self.start(f'pyroscope.scrape "s" {{\n{self.target(profile, "application/octet-stream")}'
                   'delta_profiling_duration = "2s"\nforward_to = []\n}\n')
        eventually(lambda: "gzip: too large" in self.alloy.log())
        self.assert_peak_below(LIMIT)

    def test_a_profile_with_a_long_name(self):
        port = free_port()
        self.start(f'pyroscope.receive_http "r" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\nforward_to = []\n}}\n')
        eventually(lambda: is_listening("http", port))
        for name, status in ((LONG, 200), (LONG * 5, 500)):
            series = field(1, field(1, field(1, b"__name__") + field(2, name)) + field(2, field(1, b"a")))
            self.assertEqual(post(port, "/push.v1.PusherService/Push", series, {"Content-Type": "application/proto"}), status)


if __name__ == "__main__":
    unittest.main()
