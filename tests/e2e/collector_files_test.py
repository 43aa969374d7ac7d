"""Checks that `alloy otel` takes Collector files as people write them, old ones too."""
import gzip
import hashlib
import http.server
import io
import json
import os
import pathlib
import re
import socket
import subprocess
import threading
import unittest
import unittest.mock
import urllib.request
import zipfile

import peers
from collector_test import NO_METRICS, SMALL, CollectorStory, attributes
from peers import ALLOY, BUSY, eventually, free_port

OTLP = 'otlp: {protocols: {http: {endpoint: "127.0.0.1:${env:PORT}"}}}'
SPAN = {"traceId": "a1" * 16, "spanId": "b2" * 8, "parentSpanId": "c3" * 8, "name": "get", "kind": 2,
        "traceState": "a=b", "flags": 1,
        "startTimeUnixNano": "1700000000000000000", "endTimeUnixNano": "1700000001000005000",
        "attributes": [*attributes(shelf="7"), {"key": "left", "value": {"intValue": "-3"}},
                       {"key": "share", "value": {"doubleValue": 0.5}}, {"key": "new", "value": {"boolValue": True}}],
        "status": {"code": 2, "message": "sold out"},
        "events": [{"timeUnixNano": "1700000000000001000", "name": "retry", "attributes": attributes(why="slow")}],
        "links": [{"traceId": "d4" * 16, "spanId": "e5" * 8,
                   "attributes": attributes(**{"opentracing.ref_type": "follows_from"})}]}


def with_exporter(exporter, signal="logs"):
    name = exporter.split(":")[0]
    return SMALL.replace("  nop:", "  " + exporter).replace("[nop]", f"[{name}]").replace("logs:", signal + ":")


class Recorder(http.server.BaseHTTPRequestHandler):
    status, answer_body = 200, b""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Content-Encoding"] == "gzip":
            body = gzip.decompress(body)
        self.server.requests.append((self.path, self.headers, body))
        self.send_response(self.status)
        self.send_header("Content-Length", str(len(self.answer_body)))
        self.end_headers()
        self.wfile.write(self.answer_body)

    def log_message(self, *_):
        pass


class FilesStory(CollectorStory):
    def check(self, text, **variables):
        self.write("c.yaml", text)
        return self.validate("--config=c.yaml", **variables)

    def converted(self, text):
        done = subprocess.run([ALLOY, "convert", "-f", "otel", "-"], input=text, capture_output=True, text=True,
                              timeout=60 * BUSY, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return " ".join(done.stdout.split())

    def record(self, handler=Recorder):
        """Returns the URL of a server, and the list of its requests."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        server.requests = []
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}", server.requests

    def written(self, name, signal, scopes, items):
        """Returns the items in the file of an exporter."""
        return [item for line in (pathlib.Path(self.folder) / name).read_text().splitlines()
                for resource in json.loads(line)[signal] for scope in resource[scopes] for item in scope[items]]


class Reading(FilesStory):
    def test_files_are_read_as_editors_save_them(self):
        wrong = SMALL.replace("1s", "soon")
        for text, encoding in ((wrong, "utf-8-sig"), (wrong.replace("\n", "\r\n"), "utf-8"), (wrong, "utf-16")):
            (pathlib.Path(self.folder) / "c.yaml").write_bytes(text.encode(encoding))
            self.assertIn("c.yaml:8: not a valid duration", self.validate("--config=c.yaml")[1])
        self.assertIn("line 8: found a tab", self.check(SMALL.replace("    timeout", "\ttimeout"))[1])
        self.assertIn('timeout = "3s"', self.converted(SMALL.replace(
            "  batch:\n    timeout: 1s", "  batch/base: &base {timeout: 3s}\n  batch:\n    <<: *base")))
        for harmless in ("---\n" + SMALL + "---\n# The end.\n", SMALL + "  extensions:\n  telemetry:\nconnectors:\n",
                         SMALL.replace("[nop]", "nop")):
            self.assertEqual(self.check(harmless), (0, ""))

    def test_only_settings_of_the_file_get_warnings(self):
        self.assertEqual(self.check(with_exporter("otlp: {endpoint: 'a:1', sending_queue: {storage: file_storage}}") +
                                    "  extensions: [file_storage]\nextensions: {file_storage: {directory: .}}\n"), (0, ""))

    def test_nothing_is_passed_over_in_silence(self):
        reader = "  telemetry: {metrics: {readers: [pull: {exporter: {prometheus: {port: 1, without_scope_info: false}}}]}}"
        for status, text, expected in [
                (0, SMALL + "---\nexporters: {}\n", "c.yaml:18: only the first document is read"),
                (0, SMALL + "    profiles: {receivers: [otlp], exporters: [nop]}\n",
                 'c.yaml:17: the pipeline "profiles" is left out'),
                (0, SMALL + "  extensions: opamp\nextensions: {opamp: }\n", "extension/opamp is left out"),
                (0, SMALL + reader, "c.yaml:17: without_scope_info in service.telemetry"),
                (0, with_exporter("otlp: {endpoint: 'a:1', headers: {b: $HOST}}"), "c.yaml:10: $HOST stays as it is"),
                (1, with_exporter("elasticsearch: {endpoint: 'http://a', mapping: {mode: ecs}}"), "ecs is not supported"),
                (1, with_exporter("opensearch: {http: {endpoint: 'http://a'}, mapping: {mode: ecs}}"), "c.yaml:10: "),
                (1, SMALL + "    logs/loop: {receivers: [forward], exporters: [forward]}\nconnectors: {forward: }\n",
                 "c.yaml:18: connector/forward: "),
                (1, "apiVersion: v1\nkind: ConfigMap\n", "c.yaml:2: this is a manifest for Kubernetes")]:
            with self.subTest(expected):
                found, said = self.check(text, HOST="a")
                self.assertIn(expected, said)
                self.assertEqual(found, status)

    def test_files_that_the_collector_refuses_but_that_have_run_here_get_warnings(self):
        push = "  telemetry: {metrics: {readers: [periodic: {exporter: {otlp: {protocol: http/protobuf, %s}}}]}}\n"
        both = with_exporter("prometheus: {endpoint: 'a:1'}\n  nop:").replace("[prometheus]", "[prometheus, nop]")
        for text, expected in [
                (SMALL + "  extensions: {a: b}\n", "c.yaml:17: extensions is no list"),
                (SMALL + "  extensions: none\n", 'c.yaml:17: extension "none" is unknown'),
                (SMALL + "connectors: [forward]\n", "c.yaml:17: connectors is no map"),
                (SMALL + "  telemetry: {logs: {level: loud}}\n", "c.yaml:17: level is none of"),
                (SMALL + push % "endpoint: ''", "own telemetry isn't pushed: c.yaml:17: "),
                (both, 'c.yaml:17: exporter "prometheus" doesn\'t take logs, and is left out'),
                (SMALL + "extensions: []\n", ""),
                (with_exporter("otlp: {endpoint: 'a:1', sending_queue: {batch: {max_size: 5000}}}"), ""),
                (SMALL.replace("timeout: 1s", "send_batch_size: ${SIZE}"), "")]:
            with self.subTest(text):
                status, said = self.check(text, SIZE="100 # spans")
                self.assertEqual(status, 0, said)
                self.assertIn(expected, said)
        self.assertIn("logs = [otelcol.exporter.nop.default.input]", self.converted(both))

    def test_messages_have_references_instead_of_their_values(self):
        for secret in ("hunter2", "Bearer hunter2-and-more"):
            for setting in ("headers", "timeout", "compression"):
                status, said = self.check(with_exporter(f"otlp: {{endpoint: 'a:1', {setting}: '${{env:KEY}}'}}"),
                                          KEY=secret)
                self.assertEqual(status, 1)
                self.assertIn("${env:KEY}", said)
                self.assertNotIn(secret[:6], said)

    def test_only_references_within_references_are_limited_in_number(self):
        headers = {f"h{i}": "${env:A}" for i in range(10_001)}
        self.assertEqual(self.check(with_exporter(f"otlp_http: {{endpoint: 'http://a', headers: {json.dumps(headers)}}}"), A="b"), (0, ""))

    def test_a_source_in_a_variable_that_is_not_set_is_empty(self):
        self.write("c.yaml", SMALL)
        self.assertEqual(self.validate("--config=c.yaml", "--config=env:MORE"),
                         (0, "(Warning) env:MORE:1: this source is empty\n"
                             "(Warning) c.yaml:5: receiver/otlp: http is open to everybody, and an empty source may "
                             "have been meant to guard it; write {} for what is meant to be empty\n"))
        self.assertEqual(self.validate("--config=c.yaml", "--config=env:MORE", MORE="{}"), (0, ""))

    def test_names_that_differ_give_different_components(self):
        text = """
receivers:
  prometheus: {config: {scrape_configs: [job_name: a-b, job_name: a.b]}}
processors: {resource: {attributes: [{key: a, action: delete}]}, transform/resource: }
exporters: {otlp/a-b: {endpoint: "one:1"}, otlp_grpc/a_b: {endpoint: "two:1"}}
service:
  pipelines:
    metrics: {receivers: [prometheus], processors: [resource, transform/resource], exporters: [%s]}
"""
        self.assertEqual(self.check(text % "otlp/a-b, otlp_grpc/a_b"), (0, ""))

        def label(order):
            return self.converted(text % order).split(' { client { endpoint = "one:1"')[0].split()[-1]
        self.assertEqual(label("otlp/a-b, otlp_grpc/a_b"), label("otlp_grpc/a_b, otlp/a-b"))
        self.assertEqual(self.converted(text % "otlp/a-b, otlp/a-b").count("otlp.default_a_b.input"), 1)

    def test_older_settings_work_with_a_warning(self):
        text = with_exporter("otlp: {endpoint: 'a:1', insecure: true, sending_queue: {batch: {min_size: 5000}}}")
        self.assertEqual(self.check(text),
                         (0, "(Warning) c.yaml:10: exporter/otlp: insecure is the older name of tls.insecure\n"))
        self.assertIn("tls { insecure = true }", self.converted(text))

    def test_elasticsearch_is_found_by_a_list_or_a_cloud_id(self):
        self.assertIn('client { endpoint = "http://a" timeout = "1m30s" } other_endpoints = ["http://b"]',
                      self.converted(with_exporter("elasticsearch: {endpoints: 'http://a,http://b'}")))
        self.assertIn('endpoint = "https://es.cloud.test"',
                      self.converted(with_exporter("elasticsearch: {cloudid: 'shop:Y2xvdWQudGVzdCRlcyRraQ=='}")))

    def test_metrics_for_googles_prometheus_go_through_its_cloud_exporter(self):
        text = self.converted(with_exporter(
            "googlemanagedprometheus: {metric: {extra_metrics_config: {enable_scope_info: false}}}", "metrics"))
        self.assertIn('prefix = "prometheus.googleapis.com"', text)
        self.assertIn("managed_prometheus { enable_scope_info = false }", text)
        self.assertIn("managed_prometheus { }", self.converted(with_exporter("googlemanagedprometheus:", "metrics")))

    def test_span_names_follow_conventions_up_to_1_43(self):
        text = SMALL.replace("batch", "transform").replace("logs:", "traces:").replace(
            "timeout: 1s", "trace_statements: [{context: span, statements: ['set_semconv_span_name(\"%s\")']}]")
        self.assertEqual(self.check(text % "1.43.0"), (0, ""))
        self.assertIn("between 1.37.0 and 1.43.0", self.check(text % "1.43.1")[1])


class Running(FilesStory):
    def test_spans_come_back_from_jaeger_and_logs_from_loki(self):
        jaeger, loki = free_port(), free_port()
        self.enter(peers.Process([ALLOY, "run", "--server.http.listen-addr=127.0.0.1:0", "--disable-reporting",
                                  f"--storage.path={self.folder}/loki", str(self.write("loki.alloy", f"""
loki.source.api "in" {{
  http {{
    listen_address = "127.0.0.1"
    listen_port = {loki}
  }}
  grpc {{
    listen_address = "127.0.0.1"
    listen_port = {free_port()}
  }}
  forward_to = [loki.echo.out.receiver]
}}
loki.echo "out" {{ }}
"""))], self.folder, "loki"))
        self.run_collector(f"""
receivers:
  {OTLP}
  jaeger: {{protocols: {{grpc: {{endpoint: "127.0.0.1:{jaeger}"}}}}}}
exporters:
  jaeger: {{endpoint: "127.0.0.1:{jaeger}", tls: {{insecure: true}}, compression: gzip}}
  loki: {{endpoint: "http://127.0.0.1:{loki}/loki/api/v1/push", default_labels_enabled: {{exporter: false}}}}
  file: {{path: {self.folder}/out, flush_interval: 10ms}}
service:
  pipelines:
    traces: {{receivers: [otlp], exporters: [jaeger]}}
    traces/back: {{receivers: [jaeger], exporters: [file]}}
    logs: {{receivers: [otlp], exporters: [loki]}}
""", NO_METRICS)
        resources = [{"attributes": attributes(**{"service.name": name, "zone": "a"})} for name in ("shop", "cart")]
        sent = [{"resource": resource, "scopeSpans": [{"scope": {"name": "web", "version": "2"}, "spans": [SPAN]}]}
                for resource in resources]
        self.post("traces", {"resourceSpans": sent})
        self.post("logs", {"resourceLogs": [{"resource": resources[0], "scopeLogs": [
            {"logRecords": [{"body": {"stringValue": "sold"}}]}]}]})
        out = pathlib.Path(self.folder) / "out"
        eventually(lambda: out.read_text().count("\n") == 2)
        self.assertCountEqual([json.loads(line)["resourceSpans"][0] for line in out.read_text().splitlines()], sent)
        [line] = eventually(lambda: [line for line in (pathlib.Path(self.folder) / "loki.log").read_text().splitlines()
                                     if "sold" in line])
        self.assertIn('labels="{job=\\"shop\\"}"', line)

    def test_an_older_filter_keeps_what_it_includes_and_does_not_exclude(self):
        self.run_collector(f"""
receivers: {{{OTLP}}}
processors:
  filter:
    logs:
      include: {{match_type: regexp, bodies: ['^k"'], severity_number: {{min: warn, match_undefined: true}}}}
      exclude: {{match_type: strict, record_attributes: [{{key: a, value: 1}}, {{Key: b}}]}}
    spans:
      exclude: {{match_type: strict, services: [shop], span_names: [health, ready]}}
exporters:
  file/logs: {{path: {self.folder}/logs, flush_interval: 10ms}}
  file/spans: {{path: {self.folder}/spans, flush_interval: 10ms}}
service:
  pipelines:
    logs: {{receivers: [otlp], processors: [filter], exporters: [file/logs]}}
    traces: {{receivers: [otlp], processors: [filter], exporters: [file/spans]}}
""", NO_METRICS)
        one = [{"key": "a", "value": {"intValue": "1"}}]
        records = [{"body": {"stringValue": body}, "severityNumber": number, "attributes": pairs}
                   for body, number, pairs in (('k"1', 13, one), ('k"2', 0, []), ('k"3', 9, []), ("4", 13, []),
                                               ('k"5', 13, one + attributes(b="")))]
        self.post("logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]})
        self.post("traces", {"resourceSpans": [
            {"resource": {"attributes": attributes(**{"service.name": service})},
             "scopeSpans": [{"spans": [{"name": "ready"}, {"name": service}]}]} for service in ("shop", "cart")]})
        records = eventually(lambda: self.written("logs", "resourceLogs", "scopeLogs", "logRecords"))
        self.assertEqual([record["body"]["stringValue"] for record in records], ['k"1', 'k"2'])
        spans = eventually(lambda: self.written("spans", "resourceSpans", "scopeSpans", "spans"))
        self.assertEqual([span["name"] for span in spans], ["shop", "ready", "cart"])

    def test_the_older_processor_spanmetrics_counts_at_its_place_with_its_names(self):
        served = free_port()
        self.run_collector(f"""
receivers: {{{OTLP}}}
processors:
  filter/before: {{traces: {{span: ['name == "early"']}}}}
  spanmetrics: {{metrics_exporter: prometheus, metrics_flush_interval: 50ms, latency_histogram_buckets: [2s]}}
  filter/after: {{traces: {{span: ['name == "late"']}}}}
exporters:
  prometheus: {{endpoint: "127.0.0.1:{served}"}}
  file: {{path: {self.folder}/spans, flush_interval: 10ms}}
service:
  pipelines:
    traces: {{receivers: [otlp], processors: [filter/before, spanmetrics, filter/after], exporters: [file]}}
""", NO_METRICS)
        self.post("traces", {"resourceSpans": [{
            "resource": {"attributes": attributes(**{"service.name": "shop"})},
            "scopeSpans": [{"spans": [{**SPAN, "name": name} for name in ("early", "late", "get")]}]}]})

        def operations(metric, label=""):
            return sorted(re.search(r'operation="(\w+)"', line)[1] for line in self.get(served, "/metrics")[1].splitlines()
                          if line.startswith(metric + "{") and label in line and line.endswith(" 1"))
        eventually(lambda: operations("calls_total") == operations("latency_bucket", 'le="2000"') == ["get", "late"])
        spans = eventually(lambda: self.written("spans", "resourceSpans", "scopeSpans", "spans"))
        self.assertEqual([span["name"] for span in spans], ["get"])

    def test_rows_reach_clickhouse_over_tcp_after_an_exception(self):
        listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(listener.close)
        listener.settimeout(30 * BUSY)
        self.run_collector(f"""
receivers: {{{OTLP}}}
exporters:
  clickhouse: {{endpoint: "tcp://me:word@127.0.0.1:{listener.getsockname()[1]}", create_schema: false, timeout: 0s,
               retry_on_failure: {{initial_interval: 10ms}}}}
service: {{pipelines: {{logs: {{receivers: [otlp], exporters: [clickhouse]}}}}}}
""", NO_METRICS)
        self.post("logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "sold"}}]}]}]})

        def receive(connection, end):
            received = b""
            while not received.endswith(end):
                self.assertTrue(piece := connection.recv(4096))
                received += piece
            return received
        too_many_parts, progress_and_end = b"\2\xfc\0\0\0\1E\4busy\0\0", b"\3\1\0\0\5"
        for answer in (too_many_parts, progress_and_end):
            with listener.accept()[0] as connection:
                connection.settimeout(30 * BUSY)
                receive(connection, b"\2me\4word")
                connection.sendall(b"\0\12ClickHouse\22\20\x8c\xa9\3\3UTC\1n\1")
                query = receive(connection, b"\2\0\1\0\2\xff\xff\xff\xff\0\0\0")
                self.assertRegex(query, rb'INSERT INTO `default`.`otel_logs` .* FORMAT JSONEachRow\n.*"Body":"sold"')
                connection.sendall(answer)
                self.assertEqual(connection.recv(1), b"")
        self.assertEqual(self.collector.stop(), 0)
        self.assertIn("code 252: busy", self.collector.log())
        self.assertNotIn("unsent data", self.collector.log())

    def test_the_support_bundle_has_no_values_of_variables(self):
        ui = free_port()
        self.write("key", "hunter2")
        self.run_collector(with_exporter(f"otlp_http: {{endpoint: 'http://127.0.0.1:{free_port()}', "
                                         f"headers: {{shop: '${{file:{self.folder}/key}}'}}}}"),
                           NO_METRICS, f"--server.http.listen-addr=127.0.0.1:{ui}")
        with urllib.request.urlopen(f"http://127.0.0.1:{ui}/-/support?duration=1", timeout=30 * BUSY) as response:
            bundle = zipfile.ZipFile(io.BytesIO(response.read()))
        self.assertIn(b"otelcol.exporter.otlphttp", bundle.read("alloy-support-bundle/alloy-components.json"))
        self.assertEqual([name for name in bundle.namelist() if b"hunter2" in bundle.read(name)], [])

    def test_pages_and_metrics_show_references_instead_of_their_values(self):
        ui, dead = free_port(), f"http://127.0.0.1:{free_port()}"
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        config = {"receivers": {"nop": None},
                  "exporters": {"otlp_http": {"endpoint": f"{dead}/{key}", "headers": {"X-License": key}},
                                "prometheusremotewrite": {"endpoint": f"{dead}/write?license={key}"}},
                  "service": {"pipelines": {"metrics": {"receivers": ["nop"],
                                                        "exporters": ["otlp_http", "prometheusremotewrite"]}}}}
        self.run_collector(json.dumps(config), NO_METRICS, f"--server.http.listen-addr=127.0.0.1:{ui}")
        components = json.loads(self.get(ui, "/api/v0/web/components")[1])
        shown = {path: self.get(ui, path)[1] for path in [
            "/api/v1/configuration", "/metrics", *(f"/api/v0/web/components/{each['localID']}" for each in components)]}
        self.assertEqual([path for path, text in shown.items() if "PRIVATE" in text], [])
        self.assertIn(f'"X-License" = "{key}"', json.loads(shown["/api/v1/configuration"])["files"][0]["text"])
        self.assertIn(f"?license={key}", shown["/metrics"])

    def test_pages_show_no_header_of_a_referenced_list(self):
        ui, (url, requests) = free_port(), self.record()
        headers = f"${{file:{self.write('headers', 'X-Team=red team,X-License=very%20private')}}}"
        reader = {"periodic": {"interval": 100, "exporter": {"otlp": {
            "protocol": "http/protobuf", "endpoint": url, "headers_list": headers}}}}
        self.run_collector(SMALL + "  telemetry: " + json.dumps({"metrics": {"readers": [reader]}}),
                           f"--server.http.listen-addr=127.0.0.1:{ui}")
        self.assertEqual(eventually(requests.pop)[1]["X-License"], "very private")
        for path in ("/api/v1/configuration", "/api/v0/web/components/otelcol.exporter.otlphttp.default__own_metrics_1"):
            self.assertRegex(self.get(ui, path)[1], "X-License")
            self.assertNotIn("private", self.get(ui, path)[1])

    def test_a_listed_header_without_a_value_is_reported_but_not_quoted(self):
        url, requests = self.record()
        reader = {"periodic": {"interval": 100, "exporter": {"otlp": {
            "protocol": "http/protobuf", "endpoint": url, "headers_list": "X-Team=red,X-License: private"}}}}
        self.run_collector(SMALL + "  telemetry: " + json.dumps({"metrics": {"readers": [reader]}}))
        self.assertEqual(eventually(requests.pop)[1]["X-Team"], "red")
        self.assertIn("an entry of headers_list has no", self.collector.log())
        self.assertNotIn("private", self.collector.log())

    def test_a_number_with_a_comment_is_whole_as_a_text(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Recorder)
        server.requests = []
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        value = f"'${{file:{self.write('value', '1234 #5')}}}'"
        self.run_collector(with_exporter(
            f"otlp_http: {{endpoint: 'http://127.0.0.1:{server.server_port}', headers: {{X-Key: {value}}}, "
            f"auth: {{authenticator: bearertokenauth}}, sending_queue: {{queue_size: {value}}}}}")
            .replace("1s", "1ms").replace(":0\n", ":${env:PORT}\n") +
            f"  extensions: [health_check, bearertokenauth]\nextensions: {{bearertokenauth: {{token: {value}}}}}\n", NO_METRICS)
        self.post("logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "sold"}}]}]}]})
        headers = eventually(lambda: server.requests)[0][1]
        self.assertEqual((headers["X-Key"], headers["Authorization"]), ("1234 #5", "Bearer 1234 #5"))

    def test_jobs_and_short_values_are_shown_as_references(self):
        ui = free_port()
        targets = [{"targets": [f"127.0.0.1:{free_port()}"]}]
        jobs = [{"job_name": name, "scrape_interval": "100ms", "metrics_path": "${env:PAGE}", "static_configs": targets}
                for name in ("${env:JOB}", "long-${env:LONG}")]
        config = {"receivers": {"prometheus": {"config": {"scrape_configs": jobs}}}, "exporters": {"nop": None},
                  "service": {"telemetry": {"logs": {"level": "${env:LEVEL}"}},
                              "pipelines": {"metrics": {"receivers": ["prometheus"], "exporters": ["nop"]}}}}
        with unittest.mock.patch.dict(os.environ, JOB="zq7", LONG="zq7hunter2", PAGE="/zq8", LEVEL="debug"):
            self.run_collector(json.dumps(config), NO_METRICS, f"--server.http.listen-addr=127.0.0.1:{ui}")
        eventually(lambda: self.get(ui, "/api/v1/targets")[1].count("connection refused") == 2, 60, "the failed scrapes")
        ids = [each["localID"] for each in json.loads(self.get(ui, "/api/v0/web/components")[1])]
        self.assertIn("prometheus.scrape.default___env_JOB_" + hashlib.sha256(b"zq7").hexdigest()[:4], ids)
        shown = {path: self.get(ui, path) for path in [
            "/api/v1/configuration", "/api/v1/targets", "/api/v1/overview", "/metrics",
            *(f"/api/v0/web/components/{each}" for each in ids)]} | {"log": (200, self.collector.log())}
        self.assertEqual([path for path, (status, text) in shown.items() if status != 200 or "zq" in text], [])
        self.assertIn("level=debug", self.collector.log())

    def test_events_and_zpages_show_references_in_messages_of_health(self):
        ui, zpages = free_port(), free_port()
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        config = {"receivers": {"httpcheck": {"targets": [{"endpoint": f"http://127.0.0.1:{free_port()}/{key}"}]}},
                  "exporters": {"nop": None}, "extensions": {"zpages": {"endpoint": f"127.0.0.1:{zpages}"}}}
        self.run_collector("".join(f"{name}: {json.dumps(value)}\n" for name, value in config.items())
                           + "service: {extensions: [zpages, health_check], pipelines: {metrics: {receivers: [httpcheck], exporters: [nop]}}}",
                           NO_METRICS, f"--server.http.listen-addr=127.0.0.1:{ui}")
        eventually(lambda: key in self.get(zpages, "/debug/servicez")[1], 60, "the failed check")
        with urllib.request.urlopen(f"http://127.0.0.1:{ui}/api/v1/events", timeout=30 * BUSY) as events:
            self.assertIn(key.encode(), next(line for _, line in zip(range(300), events) if b"dial tcp" in line))

    def test_the_log_shows_references_also_where_it_is_pushed(self):
        url, requests = self.record()
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        push = {"processors": [{"batch": {"exporter": {"otlp": {"protocol": "http/protobuf", "endpoint": url}}}}]}
        text = with_exporter(f"otlp_http: {{endpoint: 'http://127.0.0.1:{free_port()}/{key}'}}")
        self.run_collector(text.replace(":0\n", ":${env:PORT}\n"), NO_METRICS, f"--set=service.telemetry.logs={json.dumps(push)}")
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/logs", b'{"resourceLogs":[{"scopeLogs":[{"logRecords":[{}]}]}]}',
                                         {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(request, timeout=30 * BUSY).status == 200)
        for shown in (self.collector.log, lambda: b"".join(each[2] for each in requests).decode("latin1")):
            eventually(lambda: f"/{key}/v1/logs" in shown(), 60, "the failed request")
            self.assertNotIn("PRIVATE", shown())

    def test_a_url_shows_no_part_of_a_reference_beside_what_it_hides(self):
        host = f"127.0.0.1:{free_port()}"
        urls = {"%s": f"http://PRIVATEuser:p@{host}/a", f"http://%s@{host}/b": "PRIVATEkey:x",
                f"http://{host}/%s": "c/PRIVATEpath?v=2", "http://%s": f"u:pw@{host}/PRIVATEhook"}
        exporters = {f"otlp_http/{i}": {"logs_endpoint": url % f"${{file:{self.write(f'key{i}', value)}}}"}
                     for i, (url, value) in enumerate(urls.items())}
        self.run_collector(SMALL.replace(":0\n", ":${env:PORT}\n"), NO_METRICS, f"--set=exporters={json.dumps(exporters)}",
                           f"--set=service.pipelines.logs.exporters={json.dumps(list(exporters))}")
        eventually(lambda: "Alloy is running" in self.collector.log())
        eventually(lambda: self.post("logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [{}]}]}]}) is None)
        eventually(lambda: len(set(re.findall(r"component_id=(otelcol.exporter\S+).*refused", self.collector.log()))) == len(urls), 60)
        self.assertNotIn("PRIVATE", self.collector.log())

    def test_a_header_that_a_backend_repeats_in_json_stays_a_reference(self):
        text = "Zq02/\"<b>é"
        plain = json.dumps(text, ensure_ascii=False)
        echoes = [plain, plain.replace("<", r"\u003c").replace(">", r"\u003e"), json.dumps(text), json.dumps(text).replace("/", r"\/")]

        class Echo(Recorder):
            status, answer_body = 400, ('{"echoes":[%s]}' % ",".join(echoes)).encode()

        url, _ = self.record(Echo)
        key = f"${{file:{self.write('key', text)}}}"
        config = with_exporter(f"otlp_http: {{endpoint: '{url}', headers: {{X-Key: '{key}'}}}}")
        self.run_collector(config.replace(":0\n", ":${env:PORT}\n"), NO_METRICS)
        eventually(lambda: self.post("logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [{}]}]}]}) is None)
        eventually(lambda: "echoes" in self.collector.log(), 60, "the refusal")
        self.assertNotIn("Zq02", self.collector.log())

    def test_the_host_of_a_grpc_target_stays_a_reference(self):
        target = f"${{file:{self.write('target', f'dns:///127.12.34.56:{free_port()}')}}}"
        text = with_exporter(f"otlp: {{endpoint: '{target}', tls: {{insecure: true}}}}")
        self.run_collector(text.replace(":0\n", ":${env:PORT}\n"), NO_METRICS)
        eventually(lambda: self.post("logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [{}]}]}]}) is None)
        eventually(lambda: re.search("component_id=otelcol.exporter.*refused", self.collector.log()), 60)
        self.assertNotIn("127.12.34.56", self.collector.log())

    def test_a_restart_shows_no_former_values_of_references(self):
        text = with_exporter("otlp_http: {endpoint: 'http://127.0.0.1:%d/${env:KEY}', headers: {X-Scope-OrgID: '${env:TENANT}'}}" % free_port())
        text, ui = text.replace(":0\n", ":${env:PORT}\n"), free_port()
        with unittest.mock.patch.dict(os.environ, KEY="PRIVATE-key1", TENANT="PRIVATE-tenant1"):
            self.run_collector(text, NO_METRICS)
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/logs", b'{"resourceLogs":[{"scopeLogs":[{"logRecords":[{}]}]}]}',
                                         {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(request, timeout=30 * BUSY).status == 200)
        self.collector.kill()
        with unittest.mock.patch.dict(os.environ, KEY="PRIVATE-key2", TENANT="PRIVATE-tenant2"):
            self.run_collector(text, NO_METRICS, f"--server.http.listen-addr=127.0.0.1:{ui}")
        for shown in (self.collector.log, lambda: self.get(ui, "/api/v1/components")[1]):
            eventually(lambda: "a destination is gone" in shown())
            self.assertNotIn("PRIVATE", shown())

    def test_kafka_needs_no_protocol_version(self):
        kafka = f'kafka: {{brokers: ["127.0.0.1:{free_port()}"]}}'
        self.run_collector(with_exporter(kafka).replace("  otlp:", f"  {kafka}\n  otlp:").replace("[otlp]", "[otlp, kafka]"), NO_METRICS)
        eventually(lambda: "Alloy is running" in self.collector.log())
        self.assertEqual(self.collector.stop(), 0)

    def test_other_spellings_of_the_collector_are_valid(self):
        receivers = ('  kafka: {error_backoff: {enabled: true, initial_interval: 1s}}\n'
                     '  syslog: {protocol: RFC5424, tcp: {listen_address: "127.0.0.1:0"}}\n  otlp:')
        text = (with_exporter("kafka: {producer: {required_acks: all}}").replace("  otlp:", receivers)
                .replace("[otlp]", "[otlp, kafka, syslog]").replace("  batch:", "  redaction: {hash_function: SHA1}\n  batch:")
                .replace("[batch]", "[redaction, batch]"))
        self.assertEqual(self.validate("--strict", f"--config={self.write('c.yaml', text)}"), (0, ""))

    def test_it_listens_only_where_it_is_told_to(self):
        self.run_collector(SMALL.replace(":0", ":${env:PORT}"), NO_METRICS)
        process = pathlib.Path(f"/proc/{self.collector.child.pid}")
        sockets = {os.path.realpath(each).rsplit(":", 1)[-1].strip("[]") for each in (process / "fd").iterdir()}
        rows = [line.split() for table in process.glob("net/tcp*") for line in table.read_text().splitlines()[1:]]
        ports = {int(row[1].rsplit(":", 1)[1], 16) for row in rows if row[3] == "0A" and row[9] in sockets}
        self.assertEqual(ports, {self.port, self.health})

    def test_own_metrics_and_logs_are_pushed_and_values_of_variables_stay_texts(self):
        url, requests = self.record()
        self.write("list", "[a, b]")
        self.write("number", "0123")
        headers = [{"name": name, "value": f"${{file:{self.folder}/{name}}}"} for name in ("list", "number")]
        otlp = {"protocol": "http/protobuf", "endpoint": url, "headers": headers}
        telemetry = {"resource": {"team": "red-team"},
                     "metrics": {"readers": [{"periodic": {"interval": 500, "exporter": {"otlp": otlp}}}]},
                     "logs": {"processors": [{"batch": {"exporter": {"otlp": {**otlp, "endpoint": url + "/own"}}}}]},
                     "traces": {"processors": [{"batch": {"exporter": {"otlp": otlp}}}]}}
        self.run_collector(SMALL + f"  telemetry: {json.dumps(telemetry)}\n")
        for path, text in (("/v1/metrics", b"alloy_build_info"), ("/own", b"Alloy is running")):
            headers, body = eventually(lambda: [each[1:] for each in requests if each[0] == path and text in each[2]])[0]
            self.assertIn(b"red-team", body)
            self.assertEqual((headers["list"], headers["number"]), ("[a, b]", "0123"))
        self.assertEqual(self.collector.stop(), 0)


if __name__ == "__main__":
    unittest.main()
