"""Expects the values of the Collector 0.158 from scrapes, files, the environment and pods."""
import json
import os
import re
import unittest
import unittest.mock
import urllib.parse

from collector_files_test import OTLP, Recorder
from collector_rules_test import ONE_LOG, RulesStory, pipeline, values
from collector_test import NO_METRICS, attributes
from kubernetes_api import KubernetesApi
from peers import eventually, free_port


class Scrapes(RulesStory):
    def scrape(self, page, settings=""):
        """Returns the scopes of the first scrape."""
        class Target(Recorder):
            def do_GET(self):
                self.server.requests.append(self.path)
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.end_headers()
                self.wfile.write(page.encode())
        self.target = self.serve(Target)
        self.run_collector(pipeline("metrics", self.to_file(), f"""prometheus: {{config: {{scrape_configs: [{{
            job_name: j, scrape_interval: 1s, static_configs: [targets: ["127.0.0.1:{self.target.server_port}"]],
            {settings}}}]}}}}"""), NO_METRICS)
        return eventually(self.batches)[0]["resourceMetrics"][0]["scopeMetrics"]

    @staticmethod
    def points(scope):
        return {metric["name"]: (kind, point["asDouble"], values(point)) for metric in scope["metrics"]
                for kind in ("gauge", "sum") if kind in metric for point in metric[kind]["dataPoints"]}

    def test_rules_for_series_come_before_the_limits_and_spare_up(self):
        [scope] = self.scrape('# TYPE a gauge\na 1\n# TYPE b_total counter\nb_total{x="1"} 2\nb_total{x="2",long="y"} 3\n',
                              """sample_limit: 1, label_limit: 4, metric_relabel_configs: [
                              {source_labels: [__name__, x], regex: b_total;2, action: keep},
                              {regex: long, action: labeldrop}]""")
        points = self.points(scope)
        self.assertEqual({name: points.get(name) for name in
                          ("a", "b_total", "up", "scrape_samples_scraped", "scrape_samples_post_metric_relabeling")},
                         {"a": None, "b_total": ("sum", 3, {"x": "2"}), "up": ("gauge", 1, {}),
                          "scrape_samples_scraped": ("gauge", 3, {}),
                          "scrape_samples_post_metric_relabeling": ("gauge", 1, {})})

    def test_rules_for_targets_see_the_settings_of_their_job(self):
        [scope] = self.scrape("a 1\n", """metrics_path: /m, params: {p: [v]}, relabel_configs: [
            {source_labels: [job, __scheme__, __metrics_path__, __param_p, __scrape_interval__], target_label: was.seen},
            {source_labels: [job], target_label: __param_q}]""")
        self.assertEqual(self.points(scope)["a"], ("gauge", 1, {"was.seen": "j;http;/m;v;1s"}))
        self.assertEqual(self.target.requests[0], "/m?p=v&q=j")

    def test_scopes_have_their_attributes_from_labels(self):
        scopes = self.scrape('a{otel_scope_name="s",otel_scope_k="1",x="y"} 1\na{otel_scope_name="s",otel_scope_k="2"} 2\n'
                             'otel_scope_info{otel_scope_name="s",old="o"} 1\n')
        self.assertCountEqual([(values(each["scope"]), self.points(each)) for each in scopes if each["scope"]["name"] == "s"],
                              [({"k": "1"}, {"a": ("gauge", 1, {"x": "y"})}), ({"k": "2"}, {"a": ("gauge", 2, {})}),
                               ({}, {"otel_scope_info": ("gauge", 1, {"old": "o"})})])


class Files(RulesStory):
    def receiver(self, settings):
        return pipeline("logs", self.to_file(), f"""file_log: {{include: [{self.folder}/in], start_at: beginning,
            max_log_size: 10, {settings}}}""")

    def bodies_until(self, last):
        def bodies():
            return [each["body"]["stringValue"] for each in self.written("new/out", "resourceLogs", "scopeLogs", "logRecords")]
        eventually(lambda: last in bodies())
        return bodies()

    def test_a_long_line_can_be_truncated(self):
        self.write("in", "0123456789abcdefghijklm\nend\n")
        self.run_collector(self.receiver("max_log_size_behavior: truncate"), NO_METRICS)
        self.assertEqual(self.bodies_until("end"), ["0123456789", "end"])

    def test_a_truncated_record_loses_its_further_lines_and_no_others(self):
        self.write("in", "A 23456789abc\nmore of it, and long\nmore\nA 2 is long too\nA 3\nx\nA end\nA\n")
        self.run_collector(self.receiver("max_log_size_behavior: truncate, multiline: {line_start_pattern: ^A}"), NO_METRICS)
        self.assertEqual(self.bodies_until("A end")[:4], ["A 23456789", "A 2 is lon", "A 3\nx", "A end"])

    def check_offsets(self, settings, text, expected, more=(b"", {})):
        def offsets():
            return {each["body"]["stringValue"]: int(values(each)["log.file.record_offset"])
                    for each in self.written("new/out", "resourceLogs", "scopeLogs", "logRecords")}
        (self.folder / "in").write_bytes(text)
        self.run_collector(self.receiver(f"include_file_record_offset: true, {settings}"), NO_METRICS)
        eventually(lambda: offsets() == expected)
        with (self.folder / "in").open("ab") as log:
            log.write(more[0])
        eventually(lambda: offsets() == expected | more[1])

    def test_the_offset_of_a_line_counts_all_bytes_before_it(self):
        self.check_offsets("", "a\n\n  \u00e4\r\n0123456789xy\nb\n".encode(), {"a": 0, "\u00e4": 3, "0123456789": 9, "xy": 19, "b": 22},
                           (b"c\nd\n", {"c": 24, "d": 26}))

    def test_the_offset_of_several_lines_is_that_of_the_first_also_in_a_later_batch(self):
        self.check_offsets("force_flush_period: 1h, multiline: {line_start_pattern: ^A, omit_pattern: true}",
                           b"A1\r\nx\r\nA2\nA3\r\n", {"1\r\nx": 0, "2": 7}, (b"y\nA4\nA5\n", {"3\r\ny": 10, "4": 16}))

    def test_offsets_in_a_decoded_file_or_with_a_wrong_value_are_a_warning(self):
        for value in ("true, encoding: utf-16le", "maybe"):
            status, said = self.check(self.receiver(f"include_file_record_offset: {value}").replace("[health_check]", "[]"))
            self.assertEqual(status, 0, said)
            self.assertIn("(Warning)", said)

    def check_lines_of_windows(self, settings, expected, encoding="utf-8"):
        (self.folder / "in").write_bytes("A 1\r\nx;\r\nA 2;\r\n".encode(encoding))
        self.run_collector(self.receiver(f"encoding: {encoding}, {settings}"), NO_METRICS)
        self.assertEqual(self.bodies_until("A 2;"), [*expected, "A 2;"])

    def test_a_record_of_several_lines_keeps_its_carriage_returns(self):
        self.check_lines_of_windows("multiline: {line_start_pattern: ^A}", ["A 1\r\nx;"])

    def test_the_end_of_a_line_matches_before_its_carriage_return_in_any_encoding(self):
        self.check_lines_of_windows("multiline: {line_end_pattern: ';$$'}", ["A 1\r\nx;"], "utf-16le")

    def test_each_line_of_a_record_keeps_its_own_end(self):
        (self.folder / "in").write_bytes(b"A\r\nx\ny\r\nz\nA\n1\n2\r\n3\r\nA\nend\n")
        self.run_collector(self.receiver("multiline: {line_start_pattern: '^A$$'}"), NO_METRICS)
        self.assertEqual(self.bodies_until("A\nend"), ["A\r\nx\ny\r\nz", "A\n1\n2\r\n3", "A\nend"])

    def test_a_single_line_loses_its_carriage_return(self):
        self.check_lines_of_windows("preserve_trailing_whitespaces: true", ["A 1", "x;"])

    def test_a_carriage_return_behind_a_record_does_not_repeat_it_after_a_restart(self):
        settings = "force_flush_period: 1h, multiline: {line_end_pattern: ;}"
        self.check_lines_of_windows(settings, ["A 1\r\nx;"])
        self.collector.stop()
        (self.folder / "new/out").unlink()
        with (self.folder / "in").open("ab") as log:
            log.write(b"A 3;\r\n")
        self.run_collector(self.receiver(settings), NO_METRICS)
        self.assertEqual(self.bodies_until("A 3;"), ["A 3;"])

    def test_output_operators_write_records_and_end_their_way(self):
        self.write("in", '{"n":1}\nend\n')
        operators = [{"type": "router", "routes": [{"expr": 'body == "end"', "output": "noop"}], "default": "json_parser"},
                     {"type": "json_parser", "parse_to": "body", "output": ["stdout", "plain", "formatted"]},
                     {"type": "stdout"}, {"type": "file_output", "id": "plain", "path": f"{self.folder}/plain"},
                     {"type": "file_output", "id": "formatted", "path": f"{self.folder}/formatted",
                      "format": '{{.Timestamp}} {{.Body.n}} {{index .Attributes "log.file.name"}}\n'},
                     {"type": "noop"}]
        config = self.receiver("operators: " + json.dumps(operators))
        self.assertEqual(self.check(config.replace("[health_check]", "[]"), PORT="1"), (0, ""))
        self.assertFalse((self.folder / "plain").exists())
        self.run_collector(config, NO_METRICS)
        self.assertEqual(self.bodies_until("end"), ["end"])
        line = (self.folder / "plain").read_text()
        self.assertRegex(line, r'^{"observed_timestamp":"2[^"]+Z","timestamp":"0001-01-01T00:00:00Z","body":{"n":1},'
                               r'"attributes":{"log.file.name":"in"},"severity":0,"scope_name":""}\n$')
        self.assertIn(line, self.collector.log())
        self.assertEqual((self.folder / "formatted").read_text(), "0001-01-01 00:00:00 +0000 UTC 1 in\n")
        self.assertEqual((self.folder / "plain").stat().st_mode & 0o777, 0o600)

    def test_a_record_that_an_output_operator_cannot_write_is_counted(self):
        self.write("in", "lost\n")
        own = free_port()
        self.run_collector(self.receiver(f"operators: [{{type: file_output, path: {self.folder}/no/folder}}]"),
                           f"--set=service.telemetry.metrics.address=127.0.0.1:{own}")
        eventually(lambda: re.search(r"\notelcol_receiver_dropped_log_records{.*} 1\n", self.get(own, "/metrics")[1]))
        self.assertIn("no such file or directory", self.collector.log().lower())

    def test_a_field_that_a_format_lacks_is_refused(self):
        operators = [{"type": "file_output", "path": "out", "format": "{{.Body.Severity}} {{.SeverityText}} {{.TraceID}}"}]
        status, said = self.check(self.receiver("operators: " + json.dumps(operators)).replace("[health_check]", "[]"), PORT="1")
        self.assertEqual(status, 1)
        self.assertIn("format can't use the field TraceID", said)

    def test_an_unknown_behaviour_is_a_warning(self):
        status, said = self.check(self.receiver("max_log_size_behavior: cut").replace("[health_check]", "[]"))
        self.assertEqual(status, 0, said)
        self.assertRegex(said, "Warning.*max_log_size_behavior")


class Calls(RulesStory):
    def test_a_client_of_grpc_has_the_name_of_its_choice(self):
        address = f"127.0.0.1:{free_port()}"
        self.run_collector(f"""
receivers: {{{OTLP}, otlp/grpc: {{protocols: {{grpc: {{endpoint: "{address}", include_metadata: true}}}}}}}}
processors: {{resource: {{attributes: [{{key: client, from_context: user-agent, action: insert}}]}}}}
exporters: {{{self.to_file()}, otlp_grpc: {{endpoint: "{address}", tls: {{insecure: true}}, user_agent: edge/1,
                                          retry_on_failure: {{initial_interval: 50ms}}}}}}
service:
  pipelines:
    logs: {{receivers: [otlp], exporters: [otlp_grpc]}}
    logs/back: {{receivers: [otlp/grpc], processors: [resource], exporters: [file]}}
""", NO_METRICS)
        self.post("logs", ONE_LOG)
        self.assertEqual(values(eventually(self.batches)[0]["resourceLogs"][0]["resource"]), {"client": "edge/1"})


class OwnSpans(RulesStory):
    def spans_of_a_run(self, sampler):
        """Returns how many of 20 requests to the web UI have left a span."""
        (url, requests), port = self.record(), free_port()
        traces = {"processors": [{"batch": {"exporter": {"otlp": {"protocol": "http/protobuf", "endpoint": url}}}}], **sampler}
        self.run_collector(pipeline("logs", "nop: ") + "  telemetry: " + json.dumps({"traces": traces, "metrics": {"level": "none"}}),
                           f"--server.http.listen-addr=127.0.0.1:{port}")
        eventually(lambda: self.get(port, "/-/ready")[0] == 200)
        for _ in range(20):
            self.get(port, "/-/healthy")
        self.assertEqual(self.collector.stop(), 0)
        return sum(body.count(b"http.route\x12\x0c\n\n/-/healthy") for _, _, body in requests)

    def test_all_are_kept_unless_a_sampler_says_otherwise(self):
        self.assertEqual(self.spans_of_a_run({}), 20)
        for sampler in ({"always_off": None}, {"parent_based": {"root": {"trace_id_ratio_based": {"ratio": 0}}}}):
            self.assertEqual(self.spans_of_a_run({"sampler": sampler}), 0)


class Resources(RulesStory):
    def resource_after(self, processor, given=(), **variables):
        with unittest.mock.patch.dict(os.environ, variables):
            self.run_collector(pipeline("logs", self.to_file(), processors=[processor]), NO_METRICS)
        self.post("logs", {"resourceLogs": [{**ONE_LOG["resourceLogs"][0], "resource": {"attributes": list(given)}}]})
        return values(eventually(self.batches)[0]["resourceLogs"][0]["resource"])

    def test_the_variable_may_end_with_a_comma(self):
        self.assertEqual(self.resource_after("resourcedetection: {detectors: [env]}", OTEL_RESOURCE_ATTRIBUTES="a=1,b=2,"),
                         {"a": "1", "b": "2"})

    def test_an_empty_list_of_sources_gives_the_usual_host_name(self):
        found = self.resource_after("resourcedetection: {detectors: [system], system: {hostname_sources: []}}")
        self.assertTrue(found.get("host.name"), found)

    def of_pod(self, settings):
        """Returns the attributes that a pod gives, and the query for the pods."""
        api = self.enter(KubernetesApi())
        api.add_pod("a")
        api.objects["/api/v1/pods"]["a"]["metadata"]["labels"] = {"app": "shop"}
        kubeconfig = self.write("kubeconfig", json.dumps({
            "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "k"}}],
            "clusters": [{"name": "k", "cluster": {"server": api.url}}]}))
        found = self.resource_after(f"""k8s_attributes: {{auth_type: kubeConfig, wait_for_metadata: true, {settings},
            pod_association: [sources: [{{from: resource_attribute, name: k8s.pod.uid}}]]}}""",
                                    attributes(**{"k8s.pod.uid": "u-a"}), KUBECONFIG=str(kubeconfig), NODE="n1")
        request = next(each for each in api.requests if "/pods" in each)
        return found, dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(request).query))

    def test_an_expression_with_a_group_takes_a_fixed_name(self):
        found, _ = self.of_pod("extract: {labels: [{key_regex: (app|name), tag_name: fixed}]}")
        self.assertEqual({key: value for key, value in found.items() if value == "shop"}, {"fixed": "shop"})

    def test_the_node_of_the_variable_wins(self):
        self.assertEqual(self.of_pod("filter: {node: other, node_from_env_var: NODE}")[1]["fieldSelector"], "spec.nodeName=n1")


if __name__ == "__main__":
    unittest.main()
