"""Checks that a setting of a Collector's file either works or is named. tests/interop/collector walks all of them."""
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import time
import unittest
import unittest.mock
import urllib.error
import urllib.request

from collector_files_test import OTLP, SPAN, Recorder, with_exporter
from collector_rules_test import ONE_LOG, RulesStory, pipeline, values
from collector_test import NO_METRICS, SMALL, attributes
from kafka_peers import KafkaCluster, SecureFront
from peers import BUSY, Certificate, eventually, free_port

STATUS_PAGE = b"Active connections: 2\nserver accepts handled requests\n 3 4 5\nReading: 6 Writing: 7 Waiting: 8\n"


class StatusPage(Recorder):
    def do_GET(self):
        self.server.requests.append((self.path, self.headers, b""))
        self.send_response(200)
        self.send_header("Content-Length", str(len(STATUS_PAGE)))
        self.end_headers()
        self.wfile.write(STATUS_PAGE)


def answering(body, content_type):
    class Answer(Recorder):
        def do_POST(self):
            self.server.requests.append((self.path, self.headers, self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(200)
            self.send_header("Content-Type", content_type)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
    return Answer


def one_point():
    return {"resourceMetrics": [{"scopeMetrics": [{"metrics": [
        {"name": "g", "gauge": {"dataPoints": [{"timeUnixNano": str(time.time_ns()), "asInt": 1}]}}]}]}]}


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

    def test_rare_spellings_that_the_collector_runs_are_run(self):
        url, requests = self.record()
        self.run_collector(pipeline(
            "logs", f"otlp_http: {{endpoint: '{url}', encoding: json, compression: none, auth: {{authenticator: basicauth}}, "
                    "retry_on_failure: {multiplier: 1}}",
            processors=["memory_limiter: {check_interval: 5s, limit_percentage: 80, spike_limit_percentage: 25, limit_mib: 4000}",
                        "attributes: {actions: [{key: a, action: upsert, value: '${env:UNSET:-}'}]}",
                        "resource: {attributes: [{key: b, action: upsert, value: '${env:UNSET:-}'}]}",
                        "transform: {error_mode: IGNORE, log_statements: [{context: LOG, statements: ['set(body, \"c\")']}]}"],
            extensions=["basicauth: {client_auth: {username: key, password: ''}}"]), NO_METRICS)
        self.post("logs", ONE_LOG)
        _, headers, body = eventually(lambda: requests)[0]
        self.assertEqual(headers["Authorization"], "Basic a2V5Og==")
        resource = json.loads(body)["resourceLogs"][0]
        record = resource["scopeLogs"][0]["logRecords"][0]
        self.assertEqual([values(record), values(resource["resource"]), record["body"]], [{"a": ""}, {"b": ""}, {"stringValue": "c"}])

    def test_an_empty_choice_of_a_filter_is_none_and_a_text_is_a_list(self):
        def converted(processor):
            return self.converted(pipeline("metrics", "nop: {}", processors=[processor]).replace("health_check", ""))
        exclude = "filter: {metrics: {exclude: {match_type: strict, metric_names: %s}}}"
        for same in (exclude % "'a,b'", exclude % "[a, b], resource_attributes: []"):
            self.assertEqual(converted(same), converted(exclude % "[a, b]"))
        for empty in (exclude % "[]", "filter: {metrics: {include: null}}", "filter: {spans: {}}",
                      "attributes: {include: null, actions: [{key: a, action: delete}]}"):
            self.assertNotRegex(converted(empty), r"include|exclude|metric +=")

    def test_labelmap_may_make_names_with_dots(self):
        rule = "{action: labelmap, regex: '__meta_(.+)', replacement: 'k8s.label.$$1'}"
        receiver = "prometheus: {config: {scrape_configs: [{job_name: a, relabel_configs: [%s]}]}}" % rule
        self.assertEqual(self.check(pipeline("metrics", "nop: {}", receiver).replace("health_check", ""))[0], 0)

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

    def test_a_vendors_server_that_insecure_leaves_unchecked_is_named(self):
        for exporter in ("splunk_hec: {endpoint: 'https://a', token: t, tls: {%s: true}}", "datadog: {api: {key: abc}, tls: {%s: true}}"):
            status, said = self.check(with_exporter(exporter % "insecure"))
            self.assertEqual(status, 0)
            self.assertIn("tls.insecure leaves the server's certificate unchecked", said)
            self.assertEqual(self.check(with_exporter(exporter % "insecure_skip_verify")), (0, ""))

    def test_no_warning_is_about_a_setting_that_the_file_lacks(self):
        self.assertEqual(self.check(pipeline("logs", "splunk_hec: {endpoint: 'http://a', token: t, tls: {insecure: true}}",
                                             "kafka: {}").replace("health_check", "")), (0, ""))

    def test_the_sizes_of_a_batch_have_the_collectors_unit(self):
        def batch(exporter, queue):
            text = with_exporter(exporter.replace("QUEUE", f"sending_queue: {{{queue}}}"))
            self.assertEqual(self.check(text), (0, ""))
            return re.search(r"batch { (.*?) }", self.converted(text).partition("otelcol.exporter.")[2].partition("sending_queue {")[2])[1]
        usual, bulk = "otlp_http: {endpoint: 'http://a', QUEUE}", "elasticsearch: {endpoint: 'http://a', QUEUE}"
        self.assertEqual(batch(usual, "sizer: bytes, queue_size: 900000, batch: {max_size: 50000}"),
                         'min_size = 8192 max_size = 50000 sizer = "bytes"')
        self.assertEqual(batch(usual, "sizer: bytes, batch: {min_size: 5000}"), "min_size = 5000 max_size = 0")
        self.assertEqual(batch(bulk, "batch: {max_size: 50000}"), 'min_size = 50000 max_size = 50000 sizer = "bytes"')
        self.assertEqual(batch(bulk, "sizer: items, batch: {min_size: 500}"), "min_size = 500 max_size = 0")
        self.assertEqual(self.check(with_exporter("load_balancing: {resolver: {static: {hostnames: ['a:1']}}, "
                                                  "protocol: {otlp: {sending_queue: {batch: {min_size: 5000}}}}}")), (0, ""))

    def test_the_collectors_spellings_are_read(self):
        for way in ("round_robin", "least_backup"):
            self.assertIn(f"{way} = true", self.converted(with_exporter(f"kafka: {{record_partitioner: {{{way}: {{}}}}}}")))
        self.assertIn('latency_histogram_buckets = ["2ms", "1s"]', self.converted(
            SMALL.replace("logs:", "metrics: {receivers: [service_graph], exporters: [nop]}\n    traces:")
            .replace("[nop]\n", "[service_graph]\n") + "connectors: {service_graph: {latency_histogram_buckets: [2000000, 1s]}}"))
        self.assertIn('timeout = "7s"', self.converted(SMALL + "  telemetry: {metrics: {readers: [periodic: {timeout: 7000, "
                                                       "exporter: {otlp: {protocol: http/protobuf, endpoint: 'http://a'}}}]}}"))
        status, said = self.check(SMALL + "  extensions: [bearertokenauth]\n"
                                  "extensions: {bearertokenauth: {tokens: [a], filename: c.yaml}}")
        self.assertEqual(status, 0)
        self.assertIn("tokens[0] has no effect", said)

    def test_a_filter_refuses_an_expression_with_a_misspelt_name(self):
        def check(expression):
            choice = f"metrics: {{include: {{match_type: expr, expressions: ['{expression}']}}}}"
            return self.check(SMALL.replace("batch", "filter").replace("logs", "metrics").replace("timeout: 1s", choice))
        for name in ("MetricNam", "name", "body"):
            status, said = check(f'{name} == "a"')
            self.assertEqual(status, 1)
            self.assertIn(f"unknown name {name}", said)
        self.assertEqual(check('let n = lower(MetricName); n in ["a"] and not (n matches "b")')[0], 0)

    def test_a_token_for_a_reserved_header_gets_a_warning(self):
        status, said = self.check(pipeline("metrics", "prometheusremotewrite: {endpoint: 'http://a', auth: {authenticator: bearertokenauth}}",
                                           extensions=["bearertokenauth: {token: t, header: Proxy-Authorization}"]).replace("health_check,", ""))
        self.assertEqual(status, 0)
        self.assertIn("can only send this token in the header Authorization", said)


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

    def test_a_load_balancer_needs_no_routing_key_for_metrics_and_takes_logs_by_resource(self):
        (url, requests), backend = self.record(), free_port()
        balancer = f"resolver: {{static: {{hostnames: ['127.0.0.1:{backend}']}}}}, protocol: {{otlp: {{tls: {{insecure: true}}}}}}"
        self.run_collector(f"""
receivers: {{{OTLP}, otlp/backend: {{protocols: {{grpc: {{endpoint: '127.0.0.1:{backend}'}}}}}}}}
exporters:
  load_balancing: {{{balancer}}}
  load_balancing/logs: {{{balancer}, routing_key: resource}}
  otlp_http: {{endpoint: '{url}'}}
service:
  pipelines:
    metrics: {{receivers: [otlp], exporters: [load_balancing]}}
    logs: {{receivers: [otlp], exporters: [load_balancing/logs]}}
    metrics/backend: {{receivers: [otlp/backend], exporters: [otlp_http]}}
    logs/backend: {{receivers: [otlp/backend], exporters: [otlp_http]}}
""", NO_METRICS)
        self.post("metrics", one_point())
        self.post("logs", ONE_LOG)
        eventually(lambda: {path for path, *_ in requests} == {"/v1/metrics", "/v1/logs"})

    def test_logs_of_a_datadog_agent_are_passed_on(self):
        (url, requests), port = self.record(), free_port()
        self.run_collector(pipeline("logs", f"otlp_http: {{endpoint: '{url}', encoding: json}}",
                                    f"datadog: {{endpoint: '127.0.0.1:{port}', logs: {{decode_json_message: false}}}}"), NO_METRICS)
        request = urllib.request.Request(f"http://127.0.0.1:{port}/api/v2/logs", json.dumps([{"message": '{"message":"a"}'}]).encode(),
                                         {"Content-Type": "application/json"})
        urllib.request.urlopen(request, timeout=30 * BUSY).close()
        record = json.loads(eventually(lambda: requests)[0][2])["resourceLogs"][0]["scopeLogs"][0]["logRecords"][0]
        self.assertEqual(record["body"], {"stringValue": '{"message":"a"}'})

    def test_requests_of_cloudflare_have_a_size_of_choice(self):
        port = free_port()
        self.run_collector(pipeline("logs", "nop: ", f"cloudflare: {{logs: {{endpoint: '127.0.0.1:{port}', max_request_body_size: 9}}}}"),
                           NO_METRICS)
        urllib.request.urlopen(f"http://127.0.0.1:{port}", b'{"a":"b"}', timeout=30 * BUSY).close()
        with self.assertRaisesRegex(urllib.error.HTTPError, "413"):
            urllib.request.urlopen(f"http://127.0.0.1:{port}", b'{"a":"bc"}', timeout=30 * BUSY)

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

    def test_pages_have_their_headers_and_rules_for_other_origins(self):
        page, rules = free_port(), "cors: {allowed_origins: ['https://*.shop']}, response_headers: {X-Place: here}"
        self.run_collector(pipeline("metrics", f"prometheus: {{endpoint: '127.0.0.1:{page}', {rules}}}").replace(
            "extensions: {}", f"extensions: {{health_check: {{{rules}}}}}"), NO_METRICS)

        def ask(port, path, method, origin):
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30 * BUSY)
            self.addCleanup(connection.close)
            connection.request(method, path, headers={"Origin": origin, "Access-Control-Request-Method": "GET"})
            with connection.getresponse() as answer:
                return answer.status, answer.headers["Access-Control-Allow-Origin"], answer.headers["X-Place"]
        for place in ((page, "/metrics"), (self.health, "/")):
            self.assertEqual(ask(*place, "GET", "https://a.shop"), (200, "https://a.shop", "here"))
            self.assertEqual(ask(*place, "GET", "https://other"), (200, None, "here"))
            self.assertEqual(ask(*place, "OPTIONS", "https://a.shop"), (204, "https://a.shop", "here"))

    def test_lines_keep_their_blanks_and_syslog_needs_no_format(self):
        ports = free_port(), free_port()
        self.run_collector(pipeline("logs", self.to_file(), f"""tcp_log: {{listen_address: '127.0.0.1:{ports[0]}',
            preserve_leading_whitespaces: true, preserve_trailing_whitespaces: true}},
            syslog: {{tcp: {{listen_address: '127.0.0.1:{ports[1]}'}}, protocol: none, enable_octet_counting: true}}"""
                                    ).replace("[tcp_log]", "[tcp_log, syslog]"), NO_METRICS)

        def record_of(number, data):
            with eventually(lambda: socket.create_connection(("127.0.0.1", ports[number]))) as connection:
                connection.sendall(data)
            return eventually(lambda: self.batches()[number:])[0]["resourceLogs"][0]["scopeLogs"][0]["logRecords"][0]
        self.assertEqual(record_of(0, b"  sold \n")["body"], {"stringValue": "  sold "})
        record = record_of(1, b"12 <34>sold out")
        self.assertEqual((record["severityText"], values(record)),
                         ("crit", {"message": "<34>sold out", "priority": "34", "facility": "4", "facility_text": "auth"}))

    def test_a_datagram_of_syslog_is_one_record(self):
        port = free_port()
        self.run_collector(pipeline("logs", self.to_file(), f"syslog: {{udp: {{listen_address: '127.0.0.1:{port}'}}, protocol: none}}"), NO_METRICS)
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            batches = eventually(lambda: sender.sendto(b"<11>Exception\n  at b\n", ("127.0.0.1", port)) and self.batches())
        self.assertEqual(batches[0]["resourceLogs"][0]["scopeLogs"][0]["logRecords"][0]["body"], {"stringValue": "<11>Exception\n  at b"})

    def run_processor(self, signal_name, processor):
        self.run_collector(pipeline(signal_name, self.to_file(), processors=[processor]), NO_METRICS)

    def test_flattened_records_may_share_a_large_resource(self):
        self.run_processor("logs", "transform: {flatten_data: true, log_statements: ['set(resource.attributes[\"h\"], log.body)']}")
        records = [{"body": {"stringValue": f"host{i % 5}"}} for i in range(8190)]
        self.post("logs", {"resourceLogs": [{"resource": {"attributes": attributes(command="x" * 20_000)}, "scopeLogs": [{"logRecords": records}]}]})
        self.assertEqual([(values(each["resource"])["h"], len(each["scopeLogs"][0]["logRecords"]))
                          for each in eventually(self.batches)[0]["resourceLogs"]], [(f"host{i}", 1638) for i in range(5)])

    def test_flattened_records_keep_their_schemas(self):
        self.run_processor("logs", "transform: {flatten_data: true, log_statements: ['set(log.body, \"a\")']}")
        self.post("logs", {"resourceLogs": [{"schemaUrl": outer, "scopeLogs": [{"schemaUrl": inner, "logRecords": [{}]} for inner in "xy"]}
                                            for outer in "ab"]})
        self.assertEqual([each["schemaUrl"] + scope["schemaUrl"] for each in eventually(self.batches)[0]["resourceLogs"]
                          for scope in each["scopeLogs"]], ["ax", "ay", "bx", "by"])

    def test_a_long_name_counts_for_each_point_of_its_metric(self):
        self.run_processor("metrics", "filter: {metrics: {datapoint: ['IsMatch(metric.name, \"^.*_bucket$\")']}}")
        metric = {"name": "n" * 1_000_000, "gauge": {"dataPoints": [{"asInt": 1}] * 10_000}}
        with self.assertRaisesRegex(urllib.error.HTTPError, "400"):
            self.post("metrics", {"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})

    def test_the_time_of_a_files_change_has_its_permissions(self):
        self.write("a.txt", "").chmod(0o641)
        self.run_collector(pipeline("metrics", self.to_file(), f"file_stats: {{include: {self.folder}/a.txt, "
                                    "initial_delay: 0s, metrics: {file.ctime: {enabled: true}}}"), NO_METRICS)
        metrics = eventually(self.batches)[0]["resourceMetrics"][0]["scopeMetrics"][0]["metrics"]
        self.assertEqual([values(each["sum"]["dataPoints"][0]) for each in metrics if each["name"] == "file.ctime"],
                         [{"file.permissions": "-rw-r----x"}])

    def test_remote_write_sends_a_token_in_its_header(self):
        url, requests = self.record()
        self.run_collector(pipeline("metrics", f"prometheusremotewrite: {{endpoint: '{url}', auth: {{authenticator: bearertokenauth}}}}",
                                    extensions=["bearertokenauth: {header: X-Key, scheme: Key, token: t}"]), NO_METRICS)
        self.post("metrics", one_point())
        headers = eventually(lambda: requests)[0][1]
        self.assertEqual((headers["X-Key"], headers["Authorization"]), ("Key t", None))

    def test_a_role_is_assumed_with_the_token_in_its_file(self):
        aws = self.serve(answering(
            b"<r><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
            b"<Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></r>", "text/xml"))
        (url, requests), token = self.record(), self.write("token", "proof")
        settings = f"{{endpoint: '{url}', auth: {{authenticator: sigv4auth}}}}"
        text = pipeline("metrics", f"otlp_http: {settings}, prometheusremotewrite: {settings}", extensions=[
            f"sigv4auth: {{region: r, service: s, assume_role: {{arn: a, web_identity_token_file: {token}}}}}"])
        with unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="k", AWS_SECRET_ACCESS_KEY="s",
                                      AWS_ENDPOINT_URL=f"http://127.0.0.1:{aws.server_port}"):
            self.run_collector(text.replace("[otlp_http]", "[otlp_http, prometheusremotewrite]"), NO_METRICS)
        self.post("metrics", one_point())
        eventually(lambda: len({path for path, _, _ in requests}) == 2)
        self.assertTrue(all("Credential=role/" in headers["Authorization"] for _, headers, _ in requests))
        self.assertTrue(all(b"WebIdentityToken=proof" in body for _, _, body in aws.requests))

    def test_kafka_gets_tokens_from_an_extension_and_passes_over_what_is_invalid(self):
        cluster, certificate = self.enter(KafkaCluster()), Certificate(self.folder)
        cluster.topic("otlp_logs")
        cluster.send("otlp_logs", "no OTLP")
        front = self.enter(SecureFront(cluster.brokers, certificate, "", ""))
        front.wanted = b"\x01auth=Bearer proof\x01"
        tokens = self.serve(answering(b'{"access_token": "proof", "token_type": "bearer"}', "application/json"))
        client = (f"brokers: ['{front.address}'], tls: {{ca_file: {certificate.cert}}}, "
                  "auth: {sasl: {mechanism: OAUTHBEARER, oauthbearer_token_source: oauth2client}}")
        self.run_collector(f"""
receivers: {{{OTLP}, kafka: {{{client}, initial_offset: earliest, message_marking: {{after: true, on_permanent_error: true}}}}}}
exporters: {{{self.to_file()}, kafka: {{{client}}}}}
extensions: {{oauth2client: {{client_id: a, client_secret: b, token_url: 'http://127.0.0.1:{tokens.server_port}'}}}}
service:
  extensions: [health_check, oauth2client]
  pipelines: {{logs: {{receivers: [otlp], exporters: [kafka]}}, logs/back: {{receivers: [kafka], exporters: [file]}}}}
""", NO_METRICS)
        self.post("logs", ONE_LOG)
        self.assertIn("sold", str(eventually(self.batches, 60)))
        eventually(lambda: (cluster.committed("otel-collector", "otlp_logs") or 0) >= 2, 60)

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
