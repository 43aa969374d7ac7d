"""Checks that a setting of a Collector's file either works or is named. tests/interop/collector walks all of them."""
import json
import pathlib
import re
import signal
import unittest
import urllib.request

from collector_files_test import OTLP, SPAN, Recorder, with_exporter
from collector_rules_test import ONE_LOG, RulesStory, pipeline
from collector_test import NO_METRICS, SMALL, attributes
from peers import BUSY, eventually, free_port

STATUS_PAGE = b"Active connections: 2\nserver accepts handled requests\n 3 4 5\nReading: 6 Writing: 7 Waiting: 8\n"


class StatusPage(Recorder):
    def do_GET(self):
        self.server.requests.append((self.path, self.headers, b""))
        self.send_response(200)
        self.send_header("Content-Length", str(len(STATUS_PAGE)))
        self.end_headers()
        self.wfile.write(STATUS_PAGE)


class Reading(RulesStory):
    def test_a_value_that_no_conversion_takes_is_named(self):
        writer = "prometheusremotewrite: {endpoint: 'http://a', %s}"
        for text, expected in [
                (with_exporter(writer % "http: {endpoint: 'http://b'}", "metrics"),
                 "c.yaml:10: exporter/prometheusremotewrite: endpoint has no effect"),
                (with_exporter(writer % "wal: {size: 1}", "metrics"), "wal.size has no effect"),
                (with_exporter("opensearch: {timeout: 1s, http: {endpoint: 'http://a', timeout: 2s}}"),
                 "exporter/opensearch: timeout has no effect"),
                (pipeline("traces", "nop: ", "solace: {broker: ['a:1', 'b:1'], queue: q, "
                          "auth: {sasl_plain: {username: a, password: b}}}").replace("health_check", ""),
                 "broker[1] has no effect"),
                (SMALL + "  extensions: [basicauth]\n"
                 "extensions: {basicauth: {username: a, client_auth: {username: b, password: c}}}",
                 "username is set in two places"),
                (SMALL + "  telemetry: {resource: {attributes: [], schema_url: a}}", "schema_url in service.telemetry")]:
            with self.subTest(expected):
                status, said = self.check(text)
                self.assertIn(expected, said)
                self.assertEqual(status, 0)

    def test_only_a_clear_word_switches_a_section_off(self):
        server = SMALL.replace("http:", "grpc: {enabled: false}\n      http:\n        tls: {enabled: %s}")
        self.assertNotRegex(self.converted(server % "false"), "grpc {|tls {")
        self.assertEqual(self.check(server % "'${env:EMPTY}'", EMPTY="")[0], 1)
        self.assertEqual(self.check(with_exporter("otlp_grpc: {endpoint: 'a:1', tls: {enabled: false}}"))[0], 1)
        self.assertIn("has no protocols", self.check(SMALL.replace("http:", "http:\n        enabled: false"))[1])

    def test_an_authority_is_checked_in_spite_of_insecure(self):
        text = self.converted(with_exporter("splunk_hec: {endpoint: 'https://a', token: t, tls: {insecure: true, ca_file: a}}"))
        self.assertIn('tls { ca_file = "a" }', text)
        self.assertNotIn("insecure", text)


class Running(RulesStory):
    def test_answers_and_requests_to_a_vendor_have_their_headers(self):
        proxy, requests = self.record()
        self.run_collector(pipeline(
            "logs", f"splunk_hec: {{endpoint: 'http://127.0.0.1:{free_port()}/event', token: t, proxy_url: '{proxy}', "
            "headers: {X-Team: red}}", OTLP.replace('"}', '", response_headers: {X-Place: here}}')), NO_METRICS)
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/logs", json.dumps(ONE_LOG).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=30 * BUSY) as response:
            self.assertEqual(response.headers["X-Place"], "here")
        self.assertEqual(eventually(lambda: requests)[0][1]["X-Team"], "red")

    def test_nginx_is_asked_with_credentials_and_has_switches(self):
        server, (url, requests) = self.serve(StatusPage), self.record()
        self.run_collector(pipeline(
            "metrics", f"otlp_http: {{endpoint: '{url}', encoding: json}}",
            f"nginx: {{endpoint: 'http://127.0.0.1:{server.server_port}', initial_delay: 0s, headers: {{X-Team: red}}, "
            "auth: {authenticator: bearertokenauth}, metrics: {nginx.requests: {enabled: false}}}",
            extensions=["bearertokenauth: {token: t}"]), NO_METRICS)
        body = eventually(lambda: requests)[0][2]
        self.assertIn(b"nginx.connections_handled", body)
        self.assertNotIn(b"nginx.requests", body)
        headers = server.requests[0][1]
        self.assertEqual((headers["X-Team"], headers["Authorization"]), ("red", "Bearer t"))

    def test_jobs_come_from_files_and_the_queue_of_remote_write_has_a_capacity(self):
        server, own = self.serve(StatusPage), free_port()
        self.write("jobs-1.yaml", json.dumps({"scrape_configs": [{
            "job_name": "a", "scrape_interval": "100ms", "metrics_path": "/$x",
            "static_configs": [{"targets": [f"127.0.0.1:{server.server_port}"]}]}]}))
        text = pipeline("metrics", f"prometheusremotewrite: {{endpoint: '{self.record()[0]}'}}",
                        f"prometheus: {{config: {{scrape_config_files: ['{self.folder}/jobs-*.yaml', none-*]}}}}")
        self.run_collector(text, f"--set=service.telemetry.metrics.address=127.0.0.1:{own}")
        self.assertEqual(eventually(lambda: server.requests)[0][0], "/$x")
        capacity = r'\notelcol_exporter_queue_capacity{[^}]*exporter="prometheusremotewrite"} (\S+)'
        self.assertEqual(float(eventually(lambda: re.search(capacity, self.get(own, "/metrics")[1]))[1]), 500_000)
        self.write("jobs-2.yaml", "global: {}")
        self.assertIn("jobs-2.yaml: it must have a list", self.check(text)[1])

    def test_a_joined_policy_can_be_negated(self):
        url, requests = self.record()
        kept = "{name: c, type: string_attribute, string_attribute: {key: keep, values: [a]}}"
        self.run_collector(pipeline("traces", f"otlp_http: {{endpoint: '{url}', encoding: json}}", processors=[
            "tail_sampling: {decision_wait: 10ms, policies: [{name: all, type: always_sample}, {name: a, type: drop, "
            f"drop: {{drop_sub_policy: [{{name: b, type: not, not: {{not_sub_policy: {kept}}}}}]}}}}]}}"]), NO_METRICS)
        spans = [SPAN | {"traceId": name * 32, "attributes": attributes(keep=name)} for name in "ba"]
        self.post("traces", {"resourceSpans": [{"scopeSpans": [{"spans": spans}]}]})
        eventually(lambda: any(b"a" * 32 in body for _, _, body in requests))
        self.assertFalse(any(b"b" * 32 in body for _, _, body in requests))

    def test_the_log_goes_to_its_paths_which_a_reload_opens_anew(self):
        log = pathlib.Path(self.folder) / "own.txt"
        self.run_collector(SMALL + f"  telemetry: {{logs: {{output_paths: ['{log}', '{log}/below']}}}}", NO_METRICS)
        eventually(lambda: "Alloy is running" in log.read_text())
        self.assertIn("own.txt/below: Not a directory", log.read_text())
        self.assertNotIn("Alloy is running", self.collector.log())
        log.unlink()
        self.collector.child.send_signal(signal.SIGHUP)
        eventually(lambda: log.exists() and "own.txt/below" in log.read_text())


if __name__ == "__main__":
    unittest.main()
