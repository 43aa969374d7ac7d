"""Checks how a Collector's file sends and scrapes, and what the Collector's own metrics say about that."""
import http.server
import json
import os
import re
import ssl
import threading
import time
import unittest
import unittest.mock

from collector_files_test import OTLP, SPAN, Recorder, with_exporter
from collector_rules_test import ONE_LOG, RulesStory, pipeline, sinks
from collector_settings_test import StatusPage, one_point
from collector_test import NO_METRICS, attributes
from peers import Certificate, eventually, free_port

WRITER = "otelcol_exporter_prometheusremotewrite_"


class Unavailable(Recorder):
    def send_response(self, *_):
        super().send_response(503)


class Handshakes(Recorder):
    def do_POST(self):
        self.server.ciphers.append(self.connection.cipher()[:2])
        super().do_POST()


class Gauge(Recorder):
    def do_GET(self):
        page = f"level {self.server.level}\n".encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page)


class DeliveryStory(RulesStory):
    def run_with_page(self, text, *flags):
        self.own = free_port()
        self.run_collector(text, f"--set=service.telemetry.metrics.address=127.0.0.1:{self.own}", *flags)

    def page(self):
        return self.get(self.own, "/metrics")[1]

    def value(self, name):
        return sum(map(float, re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)$", self.page())))


class OwnMetrics(DeliveryStory):
    def test_the_points_of_a_scraper_are_counted_by_its_receiver_and_its_name(self):
        self.run_with_page(pipeline("metrics", "nop: {}", "host_metrics/a: {initial_delay: 0s, scrapers: {memory: {}, load: {}}}"))
        eventually(lambda: re.search(r'(?m)^otelcol_scraper_scraped_metric_points{.*receiver="host_metrics/a",scraper="load"} 3$', self.page()))

    def test_remote_write_counts_series_failed_translations_and_requests(self):
        url, requests = self.record()
        with unittest.mock.patch.dict(os.environ, PLACE="hidden-place"):
            self.run_with_page(pipeline("metrics", f"prometheusremotewrite/a: {{endpoint: '{url}/${{env:PLACE}}'}}"))
        batch = one_point()
        points = [{"timeUnixNano": str(time.time_ns()), "asInt": 1}] * 2
        batch["resourceMetrics"][0]["scopeMetrics"][0]["metrics"].append(
            {"name": "delta", "sum": {"aggregationTemporality": 1, "dataPoints": points}})
        self.post("metrics", batch)
        eventually(lambda: self.value(WRITER + "sent_batches") == len(requests) == 1)
        self.assertEqual([self.value(WRITER + name) for name in ("translated_time_series", "failed_translations")], [1, 1])
        for name in ("consumers", "sent_batches", "translated_time_series", "failed_translations"):
            self.assertRegex(self.page(), rf'\n{WRITER}{name}{{.*endpoint="{url}/\${{env:PLACE}}",exporter="prometheusremotewrite/a"}}')

    def test_detectors_count_their_runs_and_attributes(self):
        with unittest.mock.patch.dict(os.environ, OTEL_RESOURCE_ATTRIBUTES="a=1,b=2"):
            self.run_with_page(pipeline("logs", "nop: ", processors=["resource_detection: {detectors: [env]}"]))
        eventually(lambda: self.value("otelcol_resourcedetection_attributes_detected") == 2)
        for name in ("results", "duration_count"):
            self.assertRegex(self.page(), rf'\notelcol_resourcedetection_detector_{name}{{.*detector="env".*outcome="success".*}} 1\n')

    def test_the_exporter_prometheus_does_not_count_as_a_processor(self):
        self.own = free_port()
        self.run_collector(
            pipeline("metrics", f"prometheus: {{endpoint: '127.0.0.1:{free_port()}'}}", processors=["deltatocumulative: {max_streams: 7}"])
            + f"  telemetry: {{metrics: {{readers: [pull: {{exporter: {{prometheus: {{host: 127.0.0.1, port: {self.own}, without_units: true}}}}}}]}}}}")
        self.assertEqual(self.value("otelcol_deltatocumulative_streams_limit"), 7)

    def test_a_gauge_is_served_with_and_without_its_unit(self):
        self.run_with_page(pipeline("logs", "nop: ", processors=["k8s_attributes: {passthrough: true}"]))
        for suffix in ("", "_ratio"):
            self.assertIn(f"\notelcol_otelsvc_k8s_pod_table_size{suffix}{{", self.page())

    def test_allocated_bytes_include_those_that_were_freed(self):
        self.run_with_page(pipeline("logs", "nop: "))
        name = "otelcol_process_runtime_total_alloc_bytes"
        before = self.value(name)
        for _ in range(20):
            self.post("logs", json.loads(json.dumps(ONE_LOG).replace("sold", "x" * 1_000_000)))
        self.assertGreater(self.value(name) - before, 10_000_000)

    def test_a_level_leaves_out_what_the_collector_has_above_it(self):
        names = ["otelcol_receiver_accepted_log_records", "otelcol_processor_batch_batch_send_size_count",
                 "otelcol_processor_batch_batch_send_size_bytes_count", "otelcol_processor_internal_duration_count",
                 "otelcol_exporter_queue_batch_send_size_count"]
        for level, count in (("basic", 1), ("Normal", 2), ("detailed", 5), ("", 5)):
            with self.subTest(level):
                url, _ = self.record()
                self.run_with_page(pipeline("logs", f"otlp_http: {{endpoint: '{url}'}}", processors=[
                    "batch: {timeout: 1ms}", "attributes: {actions: [{key: a, action: delete}]}"]),
                    f"--set=service.telemetry.metrics.level={level}")
                self.post("logs", ONE_LOG)
                eventually(lambda: self.value("otelcol_exporter_sent_log_records"))
                page = self.page()
                self.collector.stop()
                self.assertEqual([name for name in names if f"\n{name}{{" in page], names[:count])


class RemoteWrite(DeliveryStory):
    def test_without_retries_a_failure_is_final_and_counted(self):
        server = self.serve(Unavailable)
        self.run_with_page(pipeline("metrics", f"prometheusremotewrite: {{endpoint: 'http://127.0.0.1:{server.server_port}', "
                                    "retry_on_failure: {enabled: false}}"))
        self.post("metrics", one_point())
        eventually(lambda: self.value("otelcol_exporter_send_failed_metric_points") == 1)
        self.assertEqual(len(server.requests), 1)

    def test_the_settings_of_retries_reach_the_writer(self):
        text = self.converted(with_exporter("prometheusremotewrite: {endpoint: 'http://a', retry_on_failure: "
                                            "{multiplier: 3, randomization_factor: 0.1, max_elapsed_time: 7s}}", "metrics"))
        self.assertIn('collector_rules { multiplier = 3 randomization_factor = 0.1 max_elapsed_time = "7s" }', text)

    def test_tls_has_its_version_cipher_and_the_authorities_of_the_system(self):
        certificate, other = Certificate(self.folder), Certificate(self.folder, "other")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.cert, certificate.key)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handshakes)
        server.socket, server.requests, server.ciphers = context.wrap_socket(server.socket, server_side=True), [], []
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        with unittest.mock.patch.dict(os.environ, SSL_CERT_FILE=str(certificate.cert)):
            self.run_collector(pipeline("metrics", f"""prometheusremotewrite: {{endpoint: 'https://127.0.0.1:{server.server_port}',
                tls: {{ca_file: {other.cert}, include_system_ca_certs_pool: true, max_version: '1.2', curve_preferences: [P256],
                       cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256]}}}}"""), NO_METRICS)
        self.post("metrics", one_point())
        self.assertEqual(eventually(lambda: server.ciphers)[0], ("ECDHE-ECDSA-AES128-GCM-SHA256", "TLSv1.2"))

    def test_a_weak_cipher_has_to_be_allowed(self):
        exporter = "prometheusremotewrite: {endpoint: 'https://a', tls: {cipher_suites: [TLS_RSA_WITH_AES_128_CBC_SHA256]%s}}"
        self.assertIn("invalid TLS cipher suite", self.check(with_exporter(exporter % "", "metrics"))[1])
        self.assertEqual(self.check(with_exporter(exporter % ", include_insecure_cipher_suites: true", "metrics")), (0, ""))

    def test_a_header_follows_its_file_unless_it_names_a_tenant(self):
        url, requests = self.record()
        path = self.write("key", "first\n")
        text = pipeline("metrics", f"prometheusremotewrite: {{endpoint: '{url}', auth: {{authenticator: headers_setter}}}}",
                        extensions=[f"headers_setter: {{headers: [{{key: X-Api-Key, value_file: {path}, default_value: spare}}]}}"])
        self.run_collector(text, NO_METRICS)
        for content, sent in (("first\n", "first"), ("second", "second"), ("", "spare")):
            path.write_text(content)
            self.post("metrics", one_point())
            self.assertEqual(eventually(requests.pop)[1].get_all("X-Api-Key"), [sent])
        status, said = self.check(text.replace("X-Api-Key", "X-Scope-OrgID").replace("health_check,", ""), PORT="1")
        self.assertEqual(status, 1)
        self.assertIn("names a tenant", said)


class Compression(DeliveryStory):
    def test_requests_are_frames_of_lz4_or_snappy_which_the_receiver_takes(self):
        for name, magic in (("lz4", b"\x04\x22\x4d\x18"), ("x-snappy-framed", b"\xff\x06\x00\x00sNaPpY")):
            with self.subTest(name):
                (url, requests), (last_url, last_requests), port = self.record(), self.record(), free_port()
                self.run_collector(f"""
receivers: {{{OTLP}, otlp/next: {{protocols: {{http: {{endpoint: '127.0.0.1:{port}'}}}}}}}}
exporters:
  otlp_http/seen: {{endpoint: '{url}', compression: {name}}}
  otlp_http/next: {{endpoint: 'http://127.0.0.1:{port}', compression: {name}}}
  otlp_http/last: {{endpoint: '{last_url}'}}
service:
  pipelines:
    logs: {{receivers: [otlp], exporters: [otlp_http/seen, otlp_http/next]}}
    logs/next: {{receivers: [otlp/next], exporters: [otlp_http/last]}}
""", NO_METRICS)
                self.post("logs", ONE_LOG)
                _, headers, body = eventually(requests.pop)
                self.assertEqual((headers["Content-Encoding"], body[:len(magic)]), (name, magic))
                self.assertIn(b"sold", eventually(last_requests.pop)[2])
                self.collector.stop()

    def test_grpc_has_neither(self):
        for name in ("lz4", "x-snappy-framed"):
            self.assertEqual(self.check(with_exporter(f"otlp_grpc: {{endpoint: 'a:1', compression: {name}}}"))[0], 1)


class ScatteredFamilies(Recorder):
    def do_GET(self):
        page = b'# TYPE c_total counter\n# TYPE h histogram\n# TYPE g gauge\ng 1\nc_total 2\nh_bucket{le="+Inf"} 3\nh_sum 4\nh_count 3\nu 5\n'
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page)


def scraping(port):
    job = {"job_name": "a", "scrape_interval": "500ms", "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}
    return "prometheus: " + json.dumps({"config": {"scrape_configs": [job]}})


def written(body):
    return [each["labels"] for each in sinks.decode_remote_write(body, "", None, {})[0]]


class SendersAndProxies(DeliveryStory):
    def test_senders_share_no_request(self):
        url, requests = self.record()
        self.run_collector(pipeline("metrics", f"prometheusremotewrite: {{endpoint: '{url}'}}"), NO_METRICS)
        for service in "abab":
            batch = one_point()
            batch["resourceMetrics"][0]["resource"] = {"attributes": [{"key": "service.name", "value": {"stringValue": service}}]}
            self.post("metrics", batch)
        eventually(lambda: sum(len(written(body)) for _, _, body in requests) == 4)
        self.assertCountEqual([[each["job"] for each in written(body)] for _, _, body in requests], [["a"], ["b"]] * 2)

    def test_it_takes_the_proxy_of_the_environment(self):
        url, requests = self.record()
        with unittest.mock.patch.dict(os.environ, HTTP_PROXY=url, http_proxy=url, NO_PROXY="127.0.0.1", no_proxy="127.0.0.1"):
            self.run_collector(pipeline("metrics", "prometheusremotewrite: {endpoint: 'http://backend.invalid/push'}"), NO_METRICS)
        self.post("metrics", one_point())
        self.assertEqual(eventually(lambda: requests)[0][0], "http://backend.invalid/push")


class Scrapes(DeliveryStory):
    def test_a_family_keeps_its_type_behind_other_families(self):
        server, (url, requests) = self.serve(ScatteredFamilies), self.record()
        self.run_collector(pipeline("metrics", f"otlp_http: {{endpoint: '{url}', encoding: json, compression: none}}",
                                    scraping(server.server_port)), NO_METRICS)

        def kinds():
            return {metric["name"]: kind for _, _, body in requests for metric in json.loads(body)["resourceMetrics"][0]["scopeMetrics"][0]["metrics"]
                    for kind in ("gauge", "sum", "histogram") if kind in metric and not metric["name"].startswith(("up", "scrape_"))}
        self.assertEqual(eventually(kinds), {"g": "gauge", "c_total": "sum", "h": "histogram", "u": "gauge"})

    def test_a_scrape_of_the_own_page_has_the_job_and_the_labels_of_the_resource(self):
        port, (url, requests) = free_port(), self.record()
        reader = f"{{host: 127.0.0.1, port: {port}, without_units: true, with_resource_constant_labels: {{included: [k8s.cluster]}}}}"
        self.run_collector(pipeline("metrics", f"prometheusremotewrite: {{endpoint: '{url}'}}", scraping(port)) + "  telemetry: "
                           f"{{resource: {{k8s.cluster: eu, service.instance.id: one}}, metrics: {{readers: [pull: {{exporter: {{prometheus: {reader}}}}}]}}}}")
        labels = eventually(lambda: [each for _, _, body in requests for each in written(body) if each["__name__"].startswith("otelcol_process_uptime")])[0]
        self.assertEqual([labels[name] for name in ("job", "instance", "k8s_cluster")], ["otelcol", "one", "eu"])
        self.assertIn('otelcol_process_uptime{k8s_cluster="eu"}', self.get(port, "/metrics")[1])

    def test_the_paths_in_a_file_of_jobs_begin_at_its_folder(self):
        server = self.serve(StatusPage)
        os.mkdir(f"{self.folder}/jobs")
        self.write("jobs/token", "t")
        self.write("jobs/targets.json", json.dumps([{"targets": [f"127.0.0.1:{server.server_port}"]}]))
        self.write("jobs/a.yaml", json.dumps({"scrape_configs": [{
            "job_name": "a", "scrape_interval": "100ms", "params": {"a_file": ["b"]},
            "authorization": {"credentials_file": "token"}, "file_sd_configs": [{"files": ["targ*.json"]}]}]}))
        self.run_collector(pipeline("metrics", "nop: ", f"prometheus: {{config: {{scrape_config_files: [{self.folder}/jobs/a.yaml]}}}}"),
                           NO_METRICS)
        path, headers, _ = eventually(lambda: server.requests)[0]
        self.assertEqual((path, headers["Authorization"]), ("/metrics?a_file=b", "Bearer t"))

    def test_a_stop_scrapes_each_target_once_more_on_request(self):
        for wanted in (True, False):
            with self.subTest(wanted):
                servers, (url, requests) = [self.serve(Gauge), self.serve(Gauge)], self.record()
                servers[0].level, servers[1].level = 7, 8
                job = {"job_name": "a", "scrape_interval": "1000h",
                       "static_configs": [{"targets": [f"127.0.0.1:{each.server_port}" for each in servers]}]}
                self.run_collector(pipeline("metrics", f"prometheusremotewrite: {{endpoint: '{url}'}}", "prometheus: " + json.dumps(
                    {"scrape_on_shutdown": wanted, "config": {"scrape_configs": [job]}})), NO_METRICS)
                self.assertEqual(self.collector.stop(), 0)
                records = [each for _, _, body in requests for each in sinks.decode_remote_write(body, "", None, {})[0]]
                self.assertCountEqual([each["value"] for each in records if each["labels"]["__name__"] == "level"],
                                      [7, 8] if wanted else [])


class Totals(RulesStory):
    def count(self, pipelines):
        """Sends one span of the tenant a and two of b, and waits for their sum at the exporter without tenants."""
        url, self.requests = self.record()
        page = free_port()
        self.run_collector(f"""
receivers: {{{OTLP.replace('"}', '", include_metadata: true}')}}}
processors: {{batch: {{timeout: 10ms, metadata_keys: [tenant]}}}}
connectors:
  forward:
  forward/2:
  span_metrics: {{metrics_flush_interval: 50ms}}
  service_graph: {{metrics_flush_interval: 50ms}}
exporters:
  prometheus: {{endpoint: "127.0.0.1:{page}"}}
  otlp_http: {{endpoint: "{url}", encoding: json, auth: {{authenticator: headers_setter}}}}
extensions:
  headers_setter: {{headers: [{{key: X-Scope-OrgID, from_context: tenant}}]}}
service:
  extensions: [health_check, headers_setter]
  pipelines: {{traces: {{receivers: [otlp], exporters: [span_metrics, service_graph]}}, {pipelines}}}
""", NO_METRICS)
        for number, tenant in enumerate("abb"):
            span = {**SPAN, "spanId": f"{number + 1:016}", "kind": 3, "attributes": attributes(**{"db.name": "d"})}
            self.post("traces", {"resourceSpans": [{"resource": {"attributes": attributes(**{"service.name": "s"})},
                                                    "scopeSpans": [{"spans": [span]}]}]}, {"tenant": tenant})
        for name in ("calls_total", "service_graph_request_total"):
            eventually(lambda name=name: re.findall(name + r"{.*} (\d+)\n", self.get(page, "/metrics")[1]) == ["3"])

    def check_tenants(self):
        def calls():
            return {headers["X-Scope-OrgID"]: metric["sum"]["dataPoints"][0]["asInt"] for _, headers, body in list(self.requests)
                    for resource in json.loads(body)["resourceMetrics"] for metric in resource["scopeMetrics"][0]["metrics"]
                    if metric["name"].endswith("calls")}
        eventually(lambda: calls() == {"a": "1", "b": "2"})

    def test_an_exporter_without_tenants_has_one_total_beside_one_with_tenants(self):
        self.count("metrics: {receivers: [span_metrics, service_graph], processors: [batch], exporters: [otlp_http, prometheus]}")
        self.check_tenants()

    def test_other_receivers_of_such_a_pipeline_still_feed_all_exporters_once(self):
        text = self.converted(f"""
receivers: {{{OTLP}}}
connectors: {{span_metrics: }}
exporters: {{debug: , kafka: {{include_metadata_keys: [tenant]}}}}
service:
  pipelines:
    traces: {{receivers: [otlp], exporters: [span_metrics]}}
    metrics: {{receivers: [otlp, span_metrics], exporters: [debug, kafka]}}
""")
        debug, kafka = "otelcol.exporter.debug.default.input", "otelcol.exporter.kafka.default.input"
        self.assertCountEqual(re.findall(r"metrics = \[(.*?)\]", text), [f"{debug}, {kafka}", debug, kafka])

    def test_an_exporter_without_tenants_has_one_total_in_a_pipeline_of_its_own(self):
        self.count("""metrics: {receivers: [span_metrics, service_graph], exporters: [otlp_http]},
            metrics/all: {receivers: [otlp, span_metrics, service_graph], exporters: [prometheus]}""")
        self.check_tenants()

    def test_an_exporter_without_tenants_has_one_total_behind_further_connectors(self):
        self.count("""metrics: {receivers: [span_metrics, service_graph], exporters: [forward]},
            metrics/2: {receivers: [forward], exporters: [forward/2]},
            metrics/3: {receivers: [forward/2], exporters: [otlp_http, prometheus]}""")
        self.check_tenants()

    def test_spans_pass_the_connector_that_also_carries_their_totals(self):
        self.count("""metrics: {receivers: [span_metrics, service_graph], exporters: [forward]},
            metrics/all: {receivers: [forward], exporters: [prometheus]},
            traces/in: {receivers: [otlp], exporters: [forward]},
            traces/out: {receivers: [forward], exporters: [otlp_http]}""")
        eventually(lambda: {headers["X-Scope-OrgID"] for _, headers, _ in list(self.requests)} == {"a", "b"})

    def test_an_exporter_without_tenants_has_one_total_behind_a_connector_of_its_own(self):
        self.count("""metrics: {receivers: [span_metrics, service_graph], exporters: [otlp_http, forward]},
            metrics/all: {receivers: [forward], exporters: [prometheus]}""")
        self.check_tenants()

    def test_an_exporter_without_tenants_has_one_total_behind_a_connector_and_batches_for_each_tenant(self):
        self.count("""metrics: {receivers: [span_metrics, service_graph], exporters: [forward]},
            metrics/all: {receivers: [forward], processors: [batch], exporters: [prometheus]}""")

    def test_an_exporter_without_tenants_has_one_total_behind_batches_for_each_tenant(self):
        self.count("metrics: {receivers: [span_metrics, service_graph], processors: [batch], exporters: [prometheus]}")


if __name__ == "__main__":
    unittest.main()
