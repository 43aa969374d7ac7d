"""Expects the values of the Collector 0.158 where a component of Alloy stands in for one of its types."""
import concurrent.futures
import hashlib
import http.server
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import threading
import time
import unittest
import unittest.mock
import urllib.error

from collector_files_test import OTLP, FilesStory, Recorder, with_exporter
from collector_test import NO_METRICS, SMALL, attributes
from peers import ALLOY, BUSY, Process, eventually, free_port

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "conformance"))
from conformlib import sinks  # noqa: E402

ONE_LOG = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "sold"}}]}]}]}


def values(holder):
    return {pair["key"]: next(iter(pair.get("value", {}).values()), None) for pair in holder.get("attributes", [])}


def pipeline(signal, exporter, receiver=OTLP, processors=(), extensions=()):
    def ids(*components):
        return ", ".join(each.split(":")[0] for each in components)
    return f"""
receivers: {{{receiver}}}
processors: {{{", ".join(processors)}}}
exporters: {{{exporter}}}
extensions: {{{", ".join(extensions)}}}
service:
  extensions: [{ids("health_check", *extensions)}]
  pipelines: {{{signal}: {{receivers: [{ids(receiver)}], processors: [{ids(*processors)}], exporters: [{ids(exporter)}]}}}}
"""


class RulesStory(FilesStory):
    def otel(self, *arguments, **variables):
        return subprocess.run([ALLOY, "otel", *arguments], cwd=self.folder, env=variables, capture_output=True,
                              text=True, timeout=60 * BUSY, check=False)

    def serve(self, handler):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        server.requests = []
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def to_file(self):
        return f"file: {{path: {self.folder}/new/out, create_directory: true}}"

    def batches(self):
        return [json.loads(line) for line in (pathlib.Path(self.folder) / "new/out").read_text().splitlines()]


class Data(RulesStory):
    def test_resources_have_the_actions_of_attributes_and_tenants_their_default(self):
        url, requests = self.record()
        self.run_collector(pipeline(
            "logs", f"otlp_http: {{logs_endpoint: '{url}', encoding: json, auth: {{authenticator: headers_setter}}}}",
            OTLP.replace('"}', '", include_metadata: true, auth: {authenticator: bearertokenauth}}'),
            ["""resource: {attributes: [{pattern: ^user, action: hash}, {key: share, value: 1.0, action: insert},
                {key: tenant, from_context: tenant, default_value: shared, action: upsert}]}"""],
            ["bearertokenauth: {tokens: [one, '', two]}",
             f"""headers_setter: {{additional_auth: bearertokenauth,
                 headers: [{{key: X-Scope-OrgID, from_context: tenant, default_value: shared}},
                 {{key: X-Key, value_file: {self.write("key", "k ")}}}]}}"""]), NO_METRICS)
        logs = {"resourceLogs": [{**ONE_LOG["resourceLogs"][0], "resource": {
            "attributes": [{"key": "user.id", "value": {"intValue": "4711"}}]}}]}
        for wrong in ("Bearer ", "Bearer three"):
            self.assertRaises(urllib.error.HTTPError, self.post, "logs", logs, {"Authorization": wrong})
        for tenant, headers in (("shared", {"Authorization": "Bearer one"}),
                                ("a", {"Authorization": "Bearer two", "tenant": "a"})):
            self.post("logs", logs, headers)
            _, sent, body = eventually(requests.pop)
            self.assertEqual((sent["X-Scope-OrgID"], sent["X-Key"], sent["Authorization"]), (tenant, "k", "Bearer one"))
            self.assertEqual(values(json.loads(body)["resourceLogs"][0]["resource"]), {
                "user.id": hashlib.sha256((4711).to_bytes(8, "little")).hexdigest(), "share": 1.0, "tenant": tenant})

    def test_remote_write_keeps_series_apart(self):
        url, requests = self.record()
        own = free_port()
        self.run_collector(pipeline("metrics", f"""prometheusremotewrite/main: {{endpoint: '{url}',
            external_labels: {{k8s.cluster: c}}, tls: {{min_version: "1.2"}}, auth: {{authenticator: headers_setter}}}}""",
                                    extensions=["headers_setter: {headers: [{key: X-Scope-OrgID, value: a}]}"]),
                           f"--set=service.telemetry.metrics.address=127.0.0.1:{own}")
        now = int(time.time())

        def point(age, **more):
            return {"timeUnixNano": str((now - age) * 10**9), "asDouble": age, **more}

        def send(resource, metric, count, scopes=({},)):
            def records():
                return [each for request in requests for each in sinks.decode_remote_write(request[2], "", None, {})[0]]
            requests.clear()
            self.post("metrics", {"resourceMetrics": [{"resource": {"attributes": attributes(**resource)},
                                                       "scopeMetrics": [{"scope": each, "metrics": [metric]}
                                                                        for each in scopes]}]})
            eventually(lambda: len(records()) >= count)
            return records()
        odd = attributes(**{"a_b": "2", "a.b": "1", "k..d": "3", "__y": "4", "": "5", "job": "backup"})
        sent = send({"service.name": "s"}, {"name": "a:b", "gauge": {"dataPoints": [point(1, attributes=odd)]}}, 2,
                    [{"name": "a", "version": "1"}, {"name": "b", "attributes": attributes(x="y")}])
        same = {"__name__": "a:b", "a_b": "1;2", "k_d": "3", "key_y": "4", "job": "s", "k8s_cluster": "c"}
        self.assertCountEqual([each["labels"] for each in sent], [
            {**same, "otel_scope_name": "a", "otel_scope_version": "1"},
            {**same, "otel_scope_name": "b", "otel_scope_x": "y"}])
        self.assertEqual(requests[0][1]["X-Scope-OrgID"], "a")
        for ages in ([10, 30, 20], [25]):
            sent = send({"zone": "z"}, {"name": "g", "gauge": {"dataPoints": [point(age) for age in ages]}}, len(ages))
            self.assertEqual([each["value"] for each in sent], sorted(ages, reverse=True))
        sent = send({"service.name": "s", "zone": "z"}, {"name": "h", "histogram": {
            "aggregationTemporality": 2, "dataPoints": [{
                "timeUnixNano": str(now * 10**9), "count": 1, "explicitBounds": [2], "bucketCounts": [1, 0],
                "exemplars": [point(2, filteredAttributes=attributes(user="u"))]}]}}, 5)
        self.assertIn({"labels": {"__name__": "target_info", "job": "s", "zone": "z", "k8s_cluster": "c"},
                       "value": 1, "timestamp": now * 1000}, sent)
        self.assertEqual([(each["labels"]["le"], each["exemplar"]["labels"]) for each in sent if "exemplar" in each],
                         [("2", {"user": "u"})])
        eventually(lambda: re.search(r'otelcol_exporter_sent_metric_points{.*exporter="prometheusremotewrite/main"} 10\n',
                                     self.get(own, "/metrics")[1]))
        self.assertNotIn("nothing uses", self.collector.log())

    def test_remote_write_has_metadata_custom_buckets_and_the_tenants_of_senders(self):
        url, requests = self.record()
        self.run_collector(pipeline(
            "metrics", f"""prometheusremotewrite: {{endpoint: 'http://ignored', send_metadata: true,
                convert_explicit_histograms_to_nhcb: true, keep_classic_histograms: true,
                http: {{endpoint: '{url}', headers: [{{name: X-Key, value: k}}], auth: {{authenticator: headers_setter}}}}}}""",
            OTLP.replace('"}', '", include_metadata: true}'), ["batch: {timeout: 10ms, metadata_keys: [tenant]}"],
            ["bearertokenauth: {token: t}", """headers_setter: {additional_auth: bearertokenauth,
                headers: [{key: x-scope-orgid, from_context: Tenant, default_value: shared}]}"""]), NO_METRICS)
        point = {"timeUnixNano": str(time.time_ns()), "attributes": attributes(__tenant__="chosen")}
        metrics = {"resourceMetrics": [{"scopeMetrics": [{"metrics": [
            {"name": "h", "unit": "s", "description": "Help.", "histogram": {"aggregationTemporality": 2, "dataPoints": [
                {**point, "count": 5, "sum": 42.5, "explicitBounds": [1, 2, 3], "bucketCounts": [1, 2, 3, 4]}]}},
            {"name": "u", "metadata": attributes(**{"prometheus.type": "unknown"}), "gauge": {"dataPoints": [point]}}]}]}]}
        for tenant, headers in (("a", {"tenant": "a"}), ("shared", {})):
            self.post("metrics", metrics, headers)
            _, sent, body = eventually(requests.pop)
            self.assertEqual((sent["X-Scope-OrgID"], sent["X-Key"], sent["Authorization"]), (tenant, "k", "Bearer t"))
            records, families, _ = sinks.decode_remote_write(body, "", None, {})
            self.assertCountEqual(families, [{"metric": "h_seconds", "type": "histogram", "help": "Help.", "unit": "seconds"},
                                             {"metric": "u", "type": "unknown", "help": "", "unit": ""}])
            self.assertEqual(sum(each["labels"]["__name__"] == "h_seconds_bucket" for each in records), 4)
            [native] = [each for each in records if "histogram" in each]
            self.assertEqual(native["labels"], {"__name__": "h_seconds"})
            self.assertLessEqual({"schema": -53, "count_int": 10, "custom_values": [1, 2, 3]}.items(), native["histogram"].items())
        exporter = "prometheusremotewrite: {endpoint: 'http://a', include_metadata_keys: [%s]}"
        self.assertIn('tenant_from_context = "X-Scope-OrgID"', self.converted(with_exporter(exporter % "X-Scope-OrgID", "metrics")))
        self.assertIn("can only pass on the header", self.check(with_exporter(exporter % "other", "metrics"))[1])

    def test_receivers_of_lines_add_attributes_and_run_operators(self):
        ports = free_port(), free_port()
        more = """attributes: {a: 'x-EXPR(1 + 1)', hostname: mine}, resource: {r: s},
            operators: [{type: move, from: attributes.a, to: attributes.b}]"""
        text = pipeline("logs", self.to_file(), f"""tcp_log: {{listen_address: '127.0.0.1:{ports[0]}', {more}}},
            syslog: {{tcp: {{listen_address: '127.0.0.1:{ports[1]}'}}, {more}}}""").replace("[tcp_log]", "[tcp_log, syslog]")
        self.run_collector(text, NO_METRICS)
        for count, (port, host) in enumerate(zip(ports, ("mine", "web1"))):
            with socket.create_connection(("127.0.0.1", port)) as connection:
                connection.sendall(b"<14>1 2026-01-02T03:04:05Z web1 app 1 - - sold\n")
            [resource] = eventually(lambda: self.batches()[count:])[0]["resourceLogs"]
            self.assertEqual(values(resource["resource"]), {"r": "s"})
            self.assertLessEqual({"b": "x-2", "hostname": host}.items(), values(resource["scopeLogs"][0]["logRecords"][0]).items())
        self.assertIn("only work for files", self.check(SMALL.replace("otlp", "tcp_log").replace(
            "protocols:\n      http:\n        endpoint", "operators: [type: container]\n    listen_address"))[1])

    def test_connectors_name_the_sampling_method_and_set_times_back(self):
        self.run_collector(f"""
receivers: {{{OTLP}}}
connectors:
  span_metrics: {{metrics_flush_interval: 50ms, enable_metrics_sampling_method: true}}
  service_graph: {{metrics_flush_interval: 0s, metrics_timestamp_offset: 24h}}
exporters: {{{self.to_file()}}}
service:
  pipelines:
    traces: {{receivers: [otlp], exporters: [span_metrics, service_graph]}}
    metrics: {{receivers: [span_metrics, service_graph], exporters: [file]}}
""", NO_METRICS)
        spans = [{"kind": 3, "spanId": "01" * 8}, {"kind": 2, "parentSpanId": "01" * 8},
                 {"kind": 1, "traceState": "k=v"}, {"kind": 1, "traceState": "ot=th:c"}]
        self.post("traces", {"resourceSpans": [{"resource": {"attributes": attributes(**{"service.name": "s"})}, "scopeSpans": [
            {"spans": [{"traceId": "0a" * 16, "spanId": "02" * 8, **each} for each in spans]}]}]})

        def points(name):
            return [metric["sum"]["dataPoints"] for batch in self.batches() for resource in batch["resourceMetrics"]
                    for metric in resource["scopeMetrics"][0]["metrics"] if metric["name"].endswith(name)][-1]
        eventually(lambda: {values(each)["sampling.method"]: each["asInt"] for each in points(".calls")
                            if values(each)["span.kind"] == "SPAN_KIND_INTERNAL"} == {"counted": "1", "extrapolated": "4"})
        [call] = eventually(lambda: points("request_total"))
        for name in ("startTimeUnixNano", "timeUnixNano"):
            self.assertAlmostEqual(int(call[name]) / 1e9, time.time() - 86400, delta=3600)

    def test_remote_write_assumes_a_role_with_all_of_its_settings(self):
        class Aws(Recorder):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                self.server.requests.append((self.path, self.headers["Authorization"], body))
                answer = (b"<r><AssumeRoleResult><Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
                          b"<Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></r>")
                self.send_response(200)
                self.send_header("Content-Length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)
        aws = self.serve(Aws)
        url = f"http://127.0.0.1:{aws.server_port}"
        with unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="k", AWS_SECRET_ACCESS_KEY="s", AWS_ENDPOINT_URL=url):
            self.run_collector(pipeline(
                "metrics", f"prometheusremotewrite: {{endpoint: '{url}/write', auth: {{authenticator: sigv4auth}}}}", extensions=[
                    "sigv4auth: {region: r, service: s, assume_role: {arn: a, external_id: e, session_name: n, sts_region: t}}"]), NO_METRICS)
        self.post("metrics", {"resourceMetrics": [{"scopeMetrics": [{"metrics": [
            {"name": "g", "gauge": {"dataPoints": [{"timeUnixNano": str(time.time_ns()), "asInt": 1}]}}]}]}]})
        proof = eventually(lambda: [each[1] for each in aws.requests if each[0] == "/write"])[0]
        self.assertRegex(proof, r"Credential=role/\d+/r/s/")
        # Both the extension and the writer ask for the role.
        asked = [each for each in aws.requests if each[0] != "/write"]
        self.assertEqual(len(asked), 2)
        for _, proof, body in asked:
            self.assertIn("/t/sts/", proof)
            self.assertLessEqual({b"ExternalId=e", b"RoleSessionName=n"}, set(body.split(b"&")))

    def test_scrapes_have_external_labels_start_times_and_any_names(self):
        class Target(Recorder):
            def do_GET(self):
                self.server.requests.append(self.headers["Accept"])
                self.send_response(200)
                self.send_header("Content-Type", "application/openmetrics-text; version=1.0.0")
                self.end_headers()
                self.wfile.write(b'# TYPE foo counter\nfoo_total 17\nfoo_created 1700000000\n'
                                 b'{"my.dotted","a.b"="c"} 1\n# EOF\n')
        target = self.serve(Target)
        self.run_collector(pipeline("metrics", self.to_file(), f"""prometheus: {{trim_metric_suffixes: true, config: {{
            global: {{external_labels: {{cluster: c1}}, scrape_interval: 1s, scrape_native_histograms: true}},
            scrape_configs: [{{job_name: j, keep_dropped_targets: 5,
                               static_configs: [targets: ["127.0.0.1:{target.server_port}"]]}}]}}}}"""), NO_METRICS)
        [resource] = eventually(lambda: [each for each in self.batches() if "foo" in str(each)])[0]["resourceMetrics"]
        self.assertEqual(set(values(resource["resource"])),
                         {"service.name", "service.instance.id", "server.port", "url.scheme"})
        [scope] = resource["scopeMetrics"]
        self.assertTrue(scope["scope"]["name"].endswith("collector-contrib/receiver/prometheusreceiver"))
        metrics = {each["name"]: each for each in scope["metrics"] if not each["name"].startswith("scrape_")}
        self.assertEqual(set(metrics), {"foo", "my.dotted", "up"})
        [point] = metrics["foo"]["sum"]["dataPoints"]
        self.assertEqual((point["asDouble"], point["startTimeUnixNano"]), (17, "1700000000000000000"))
        self.assertEqual(values(metrics["my.dotted"]["gauge"]["dataPoints"][0]), {"a.b": "c", "cluster": "c1"})
        self.assertRegex(target.requests[0], "^application/vnd.google.protobuf.*allow-utf-8")

    def test_groups_infer_their_context_and_debug_prints_lines(self):
        self.run_collector(pipeline("logs", "debug: {verbosity: detailed}", processors=[
            """filter: {logs: {resource: ['attributes["drop"] == "yes"']}}""",
            """filter/2: {error_mode: propagate,
                log_conditions: [{error_mode: silent, conditions: ['ParseJSON(log.body) == 1']}]}""",
            """transform: {error_mode: propagate, log_statements: [{statements: ['set(attributes["zone"], "z")']},
                {statements: ['set(log.attributes["x"], Time("2020", "%Y"))', 'set(log.body, "new")']}]}"""]), NO_METRICS)
        [kept] = ONE_LOG["resourceLogs"]
        self.post("logs", {"resourceLogs": [{**kept, "resource": {"attributes": attributes(drop="yes")}}, kept]})
        for lines in ("\nResource attributes:\n     -> zone: Str(z)\n", "\nBody: Str(new)\n", "-> x: Empty()\n"):
            self.assertEqual(self.collector.log().count(lines), 1, self.collector.log())

    def test_sums_can_be_counters_and_detectors_look_again(self):
        class Consul(Recorder):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps({"Config": {"NodeName": self.server.name, "Datacenter": "d", "NodeID": "1"}}).encode())
        consul = self.serve(Consul)
        consul.name = "first"
        self.run_collector(f"""
receivers: {{{OTLP}}}
processors:
  resource_detection: {{detectors: [consul], refresh_interval: 50ms, consul: {{address: "127.0.0.1:{consul.server_port}"}}}}
connectors: {{signal_to_metrics: {{logs: [{{name: n, sum: {{value: "1", monotonic: true}}}}]}}}}
exporters: {{{self.to_file()}}}
service:
  pipelines:
    logs: {{receivers: [otlp], processors: [resource_detection], exporters: [signal_to_metrics]}}
    metrics: {{receivers: [signal_to_metrics], exporters: [file]}}
""", NO_METRICS)
        for consul.name in ("first", "second"):
            eventually(lambda: self.post("logs", ONE_LOG) or consul.name in str(self.batches()))
        self.assertTrue(self.batches()[0]["resourceMetrics"][0]["scopeMetrics"][0]["metrics"][0]["sum"]["isMonotonic"])

    def test_gates_choose_the_defaults(self):
        for gates, name, has_id in (("", "calls_total", True), (
                "-connector.spanmetrics.includeCollectorInstanceID,-exporter.prometheusexporter.DisableAddMetricSuffixes",
                "calls", False)):
            served = free_port()
            self.run_collector(f"""
receivers: {{{OTLP}}}
connectors: {{span_metrics/{name}: {{metrics_flush_interval: 50ms}}}}
exporters: {{prometheus: {{endpoint: "127.0.0.1:{served}", add_metric_suffixes: false}}}}
service:
  pipelines:
    traces: {{receivers: [otlp], exporters: [span_metrics/{name}]}}
    metrics: {{receivers: [span_metrics/{name}], exporters: [prometheus]}}
""", NO_METRICS, f"--feature-gates={gates}")
            self.post("traces", {"resourceSpans": [{"resource": {"attributes": attributes(**{"service.name": "s"})},
                                                    "scopeSpans": [{"spans": [{"name": "get"}]}]}]})
            line = eventually(lambda: re.search(name + "{.*", self.get(served, "/metrics")[1]))[0]
            self.assertEqual("collector_instance_id" in line, has_id)
            self.collector.stop()


class Surroundings(RulesStory):
    def start(self, name, text):
        """Starts a Collector in the test's folder, without --storage.path."""
        self.port = free_port()
        path = self.write(name + ".yaml", text.replace("health_check", ""))
        process = self.enter(Process(["env", "-C", self.folder, f"PORT={self.port}", f"TMPDIR={self.folder}",
                                      pathlib.Path(ALLOY).absolute(), "otel", f"--config={path}", NO_METRICS],
                                     self.folder, name))
        eventually(lambda: "Alloy is running" in process.log())
        return process

    def test_it_runs_where_the_usual_folder_is_unusable_or_taken(self):
        text = pipeline("metrics", f"prometheusremotewrite: {{endpoint: 'http://127.0.0.1:{free_port()}'}}")
        obstacle = self.write("data-alloy", "")
        processes = [self.start("blocked", text)]
        obstacle.unlink()
        self.assertEqual(self.start("wal", text.replace("write: {", "write: {wal: {directory: kept}, ")).stop(), 0)
        self.assertTrue((pathlib.Path(self.folder) / "kept/data-alloy").is_dir())
        processes += [self.start("first", text), self.start("second", text)]
        self.assertEqual(["alloy-otel-" in each.log() for each in processes], [True, False, True])
        self.assertEqual([each.stop() for each in processes], [0, 0, 0])
        self.assertEqual(list(pathlib.Path(self.folder).glob("alloy-otel-*")), [])

    def test_a_stop_empties_a_queue_whose_place_nobody_chose(self):
        is_full = threading.Event()

        class Slow(Recorder):
            def do_POST(self):
                is_full.wait(30 * BUSY)
                time.sleep(0.1)
                super().do_POST()
        backend = self.serve(Slow)
        process = self.start("c", pipeline("logs", f"""otlp_http: {{endpoint: 'http://127.0.0.1:{backend.server_port}',
                                                       sending_queue: {{num_consumers: 1}}}}"""))
        for _ in range(40):
            self.post("logs", ONE_LOG)
        is_full.set()
        eventually(lambda: backend.requests)
        self.assertEqual(process.stop(), 0)
        self.assertEqual(sum(body.count(b"sold") for _, _, body in backend.requests), 40)

    def test_a_receiver_listens_once_its_port_is_free(self):
        port, health = free_port(), free_port()
        with socket.create_server(("127.0.0.1", port)):
            self.start("c", SMALL.replace(":0", f":{port}") + "  extensions: [healthcheck]\n"
                       f"extensions: {{healthcheck: {{endpoint: '127.0.0.1:{health}'}}}}")
            eventually(lambda: self.get(health, "/")[0] == 503)
        eventually(lambda: self.get(health, "/")[0] == 200)
        self.port = port
        self.post("logs", ONE_LOG)

    def test_own_telemetry_has_the_collectors_names(self):
        url, requests = self.record()
        plain, suffixed = free_port(), free_port()
        push = {"exporter": {"otlp": {"protocol": "http/protobuf", "endpoint": url}}}
        readers = [{"pull": {"exporter": {"prometheus": {"host": "127.0.0.1", "port": port, "without_units": port == plain,
                                                         "without_type_suffix": port == plain}}}}
                   for port in (plain, suffixed)]
        self.run_collector(pipeline("logs", "debug/main: ", processors=["resource: {attributes: [{key: a, action: delete}]}"])
                           + "  telemetry: " + json.dumps({
                               "resource": {"team": "red"}, "logs": {"processors": [{"batch": push}]},
                               "metrics": {"readers": [*readers, {"periodic": {"interval": 300, **push}}]}}))
        self.post("logs", ONE_LOG)
        page = self.get(plain, "/metrics")[1]
        for part in ('\notelcol_exporter_sent_log_records{exporter="debug/main"} 1\n', 'processor="resource"',
                     '\notelcol_receiver_accepted_log_records{receiver="otlp",transport="http"} 1\n',
                     "\notelcol_process_uptime ", "\notelcol_process_memory_rss ", "\notelcol_process_cpu_seconds ",
                     "\notelcol_processor_internal_duration_count{", "\notelcol_processor_internal_duration_seconds_count{"):
            self.assertIn(part, page)
        self.assertNotIn("alloy_", page)
        self.assertIn("\notelcol_process_uptime_seconds_total ", self.get(suffixed, "/metrics")[1])
        instance = re.search(r'target_info{service_instance_id="([-\w]{36})".*team="red"', page)[1]
        for path, part in (("/v1/metrics", b"\n\x16otelcol_process_uptime"), ("/v1/logs", b"\x10\x09\x1a\x04info"),
                           ("/v1/metrics", b"otelcol_processor_internal_duration_seconds")):
            body = eventually(lambda: [each[2] for each in requests if each[0] == path and part in each[2]])[0]
            self.assertIn(instance.encode(), body)
            self.assertNotIn(b"level=", body)

    def test_views_drop_rename_and_merge_own_metrics(self):
        port = free_port()
        views = [{"selector": {"instrument_name": "otelcol_process_?ptime"}, "stream": {"aggregation": {"drop": {}}}},
                 {"selector": {"instrument_name": "otelcol_receiver_*"}, "stream": {"aggregation": {"drop": {}}}},
                 {"selector": {"instrument_name": "otelcol_receiver_accepted_log_records"},
                  "stream": {"name": "logs.taken", "description": "Taken.", "attribute_keys": {"excluded": ["transport"]}}}]
        page = {"pull": {"exporter": {"prometheus": {"host": "127.0.0.1", "port": port, "without_units": True}}}}
        self.run_collector(pipeline("logs", "nop: ") + "  telemetry: "
                           + json.dumps({"metrics": {"level": "detailed", "views": views, "readers": [page]}}))
        self.post("logs", ONE_LOG)
        page = self.get(port, "/metrics")[1]
        self.assertIn('# HELP logs_taken Taken.\n# TYPE logs_taken counter\nlogs_taken{receiver="otlp"} 1\n', page)
        self.assertIn("\notelcol_process_memory_rss ", page)
        self.assertNotRegex(page, "otelcol_process_uptime|otelcol_receiver_")
        self.assertNotIn("left out", self.collector.log())

    def page_with_views(self, views):
        port = free_port()
        page = {"pull": {"exporter": {"prometheus": {"host": "127.0.0.1", "port": port}}}}
        config = pipeline("logs", "nop: ", processors=["filter: {logs: {log_record: ['body == \"sold\"']}}"])
        self.run_collector(config + "  telemetry: " + json.dumps({"metrics": {"views": views, "readers": [page]}}))
        self.post("logs", ONE_LOG)
        self.assertNotIn("left out", self.collector.log())
        return self.get(port, "/metrics")[1]

    def test_views_know_names_with_dots_and_leave_no_former_name(self):
        page = self.page_with_views([
            {"selector": {"instrument_name": "otelcol_processor_incoming_items"},
             "stream": {"name": "items.in", "attribute_keys": {"included": ["otel.signal"]}}},
            {"selector": {"instrument_name": "otelcol_processor_filter_logs.filtered"}, "stream": {"name": "gone"}}])
        self.assertIn('\nitems_in{otel_signal="logs"} 1\n', page)
        self.assertIn("\ngone{", page)
        self.assertNotRegex(page, "otelcol_processor_incoming_items|otelcol_processor_filter_logs")

    def test_each_view_with_another_name_makes_a_metric(self):
        page = self.page_with_views([
            {"selector": {"instrument_name": "otelcol_processor_*"},
             "stream": {"description": "First.", "attribute_keys": {"included": ["processor"]}}},
            {"selector": {"instrument_name": "otelcol_processor_incoming_items"},
             "stream": {"name": "items.in", "attribute_keys": {"included": ["otel.signal"]}}}])
        self.assertIn('\nitems_in{otel_signal="logs"} 1\n', page)
        self.assertIn('\notelcol_processor_incoming_items{processor="filter"} 1\n', page)
        self.assertIn("# HELP otelcol_processor_incoming_items First.\n", page)

    def test_views_select_by_meter(self):
        drop = {"aggregation": {"drop": {}}}
        page = self.page_with_views([
            {"selector": {"meter_name": "go.opentelemetry.io/collector/processor/processorhelper"}, "stream": drop},
            {"selector": {"meter_name": "go.opentelemetry.io/collector/service", "instrument_name": "otelcol_process_runtime_*"},
             "stream": drop},
            {"selector": {"meter_name": "go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"}, "stream": drop}])
        self.assertNotRegex(page, "otelcol_processor_incoming|otelcol_process_runtime")
        self.assertIn("\notelcol_processor_filter_logs_filtered{", page)
        self.assertIn("\notelcol_process_uptime ", page)

    def test_pushed_metrics_have_their_views_and_the_headers_of_a_list(self):
        url, requests = self.record()
        views = [{"selector": {"instrument_name": "otelcol_process_uptime"}, "stream": {"name": name}} for name in ("up.a", "up.b")]
        reader = {"periodic": {"interval": 100, "exporter": {"otlp": {
            "protocol": "http/protobuf", "endpoint": url, "headers_list": "Authorization=Basic%20YTpi==, X-Key = old",
            "headers": [{"name": "X-Key", "value": "new"}]}}}}
        self.run_collector(pipeline("logs", "nop: ") + "  telemetry: " + json.dumps({"metrics": {"views": views, "readers": [reader]}}))
        _, headers, body = eventually(requests.pop)
        self.assertEqual((headers["Authorization"], headers["X-Key"]), ("Basic YTpi==", "new"))
        self.assertEqual([name in body for name in (b"up.a", b"up.b", b"otelcol_process_uptime")], [True, True, False])

    def test_own_metrics_are_pushed_with_the_preferred_temporality(self):
        url, requests = self.record()
        readers = [{"periodic": {"interval": 300, "exporter": {"otlp": {
            "protocol": "http/protobuf", "endpoint": f"{url}/{preference}", "temporality_preference": preference}}}}
            for preference in ("cumulative", "delta", "lowmemory")]
        self.run_collector(pipeline("logs", "nop: ") + "  telemetry: " + json.dumps({"metrics": {"readers": readers}}))
        self.post("logs", ONE_LOG)

        def temporality(path, name):
            # The temporality and the mark of a monotonic sum follow its points.
            pattern = re.compile(name + rb".*?\x10([\x01\x02])\x18\x01", re.S)
            return eventually(lambda: [found[1][0] for each in requests if each[0] == path and (found := pattern.search(each[2]))])[0]

        delta, cumulative = 1, 2
        for path, expected in (("/cumulative", [cumulative] * 2), ("/delta", [delta] * 2), ("/lowmemory", [delta, cumulative])):
            self.assertEqual([temporality(path, name) for name in (b"otelcol_receiver_accepted_log_records", b"otelcol_process_uptime")], expected)


class Commands(RulesStory):
    def test_what_can_never_work_fails_a_check_but_still_runs(self):
        for text, expected in [
                (pipeline("logs", "nop: ", "otlp: "), "receiver/otlp has no protocols"),
                (SMALL.replace("[nop]", "[forward]") + "    traces: {receivers: [forward], exporters: [nop]}\n"
                 "connectors: {forward: }", "between pipelines of different signals"),
                (with_exporter("zipkin: {endpoint: 'http://a'}"), "doesn't take logs, so this pipeline delivers nothing")]:
            status, said = self.check(text.replace("health_check", ""))
            self.assertRegex(said, rf"\(Error\) .*{expected}")
            self.assertEqual(status, 1)
            self.assertEqual(self.otel("print-config", "--config=c.yaml").returncode, 0)
        self.run_collector(pipeline("logs", "nop: ", "otlp: "), NO_METRICS)
        self.assertIn("has no protocols", self.collector.log())

    def test_what_still_delivers_only_fails_a_strict_check(self):
        writer = "prometheusremotewrite: {endpoint: 'http://a', auth: {authenticator: %s}}"
        for text, expected in [
                (SMALL.replace("http:", "http:\n        dialer: {}"), '"dialer"\n'),
                (with_exporter("otlp_grpc: {endpoint: 'a:1', proxy_url: 'http://p'}"), "so requests don't go through this proxy\n"),
                (with_exporter("otlp_grpc: {endpoint: host}"), "without a port, so it uses 443"),
                (SMALL.replace("batch", "resource").replace("timeout: 1s", ""), "has no attributes"),
                (with_exporter("otlp: {endpoint: 'a:1', storage: file_storage}"), '"storage" at this place'),
                (SMALL.replace("[nop]", "[forward]") + "    logs/2: {receivers: [forward], exporters: [nop]}\n"
                 "    traces: {receivers: [forward], exporters: [nop]}\nconnectors: {forward: }", "different signals"),
                (pipeline("metrics", writer % "bearertokenauth", extensions=["bearertokenauth: {filename: c.yaml, header: X-Key}"]),
                 "only send this token in the header Authorization"),
                (pipeline("metrics", writer % "sigv4auth", extensions=["sigv4auth: {assume_role: {arn: a, sts_region: r}}"]),
                 "sts_region for exporter/prometheusremotewrite has no counterpart")]:
            status, said = self.check(text.replace("health_check,", ""))
            self.assertIn(expected, said)
            self.assertEqual((status, self.validate("--config=c.yaml", "--strict")[0]), (0, 1))

    def test_common_settings_are_taken(self):
        for text in (SMALL + "  telemetry: {resource: {a: b, service.version: null}}",
                     SMALL + "  extensions: [basicauth]\n"
                     "extensions: {basicauth: {client_auth: {username_file: c.yaml, password_file: c.yaml}}}"):
            self.assertEqual(self.check(text), (0, ""))
        self.assertEqual(self.check(with_exporter("otlp_http: {traces_endpoint: 'http://a'}"))[0], 1)
        self.assertIn('timeout = "5ms"', self.converted(SMALL.replace("1s", "5000000")))
        self.assertIn('max_staleness = "1h', self.converted(
            SMALL.replace("batch", "cumulativetodelta").replace("timeout: 1s", "").replace("logs", "metrics")))

    def test_exporters_need_no_more_settings_than_in_the_collector(self):
        for exporter in ("googlecloudpubsub: {topic: projects/shop/topics/logs}",
                         "googlecloudpubsub: {topic: projects/shop/topics/logs, retry_on_failure: {enabled: true}}",
                         "load_balancing: {resolver: {static: {hostnames: ['127.0.0.1:1']}}}"):
            with self.subTest(exporter):
                self.assertEqual(self.check(with_exporter(exporter)), (0, ""))

    def test_the_older_filter_refuses_a_misspelt_kind(self):
        for kind, status in (("SPAN_KIND_SERVER", 0), ("SERVER", 1)):
            choice = f"spans: {{include: {{match_type: strict, span_kinds: [{kind}], libraries: [name: a]}}}}"
            text = SMALL.replace("batch", "filter").replace("timeout: 1s", choice).replace("logs", "traces")
            self.assertEqual(self.check(text)[0], status)

    def test_it_lists_its_types_gates_and_version(self):
        self.assertRegex(self.otel("components").stdout, r"(?s)\nexporters:.*- name: otlp_http\n.*\nconnectors:")
        for gate in self.otel("featuregate").stdout.splitlines()[1:]:
            self.assertIn(f"Enabled: {gate.split()[1]}", self.otel("featuregate", gate.split()[0]).stdout)
        self.assertEqual(self.otel("featuregate", "none").returncode, 1)
        self.assertIn("version v", self.otel("--version").stdout)

    def test_printed_configurations_keep_references_and_hide_secrets(self):
        self.write("c.yaml", with_exporter("otlp: {endpoint: 'a:${env:P}', headers: {a$: '${env:K}', b: hunter2}}"))

        def printed(*flags):
            return self.otel("print-config", "--config=c.yaml", "--set=processors.batch.send_batch_size=${P}", *flags,
                             P="77", K="private").stdout
        for mode, secret in (("redacted", "[REDACTED]"), ("unredacted", "hunter2")):
            config = json.loads(printed("--format=json", f"--mode={mode}"))
            self.assertEqual(config["exporters"]["otlp"], {"endpoint": "a:${env:P}", "headers": {"a$": "${env:K}", "b": secret}})
        self.assertIn("    send_batch_size: ${P}\n", printed())
        self.assertEqual(printed("--set=a=1"), "")
        self.assertIn("\na: 1\n", printed("--set=a=1", "--validate=false"))
        for key in ("proxy_connect_header", "params"):
            config = json.loads(printed(f"--set=a.{key}.b=[hunter2]", "--validate=false", "--format=json"))
            self.assertEqual(config["a"], {key: {"b": ["[REDACTED]"]}})

    def test_a_file_is_read_when_its_writer_has_finished(self):
        with open(os.path.join(self.folder, "c.yaml"), "w") as file, concurrent.futures.ThreadPoolExecutor() as pool:
            print("a: begin", end="", file=file, flush=True)
            printing = pool.submit(self.otel, "print-config", "--config=c.yaml", "--validate=false")
            # A program that doesn't wait has mostly printed by then.
            concurrent.futures.wait([printing], timeout=1)
            print("ning", file=file)
            file.close()
            self.assertEqual(printing.result().stdout, "a: beginning\n")


if __name__ == "__main__":
    unittest.main()
