"""Expects the effect that single settings have in the sources of the Collector 0.158."""
import base64
import hashlib
import json
import os
import re
import unittest
import unittest.mock
import urllib.error
import urllib.request

from collector_files_test import Recorder
from collector_rules_test import ONE_LOG, RulesStory, pipeline, values
from collector_settings_test import STATUS_PAGE
from collector_test import NO_METRICS, SMALL
from peers import BUSY, eventually

CHANNEL = "11111111-2222-3333-4444-555555555555"
INGESTED = "<TagSet><Tag><Key>otel-collector:status</Key><Value>ingested</Value></Tag></TagSet>"


def answering(answer, **headers):
    """Returns a handler that sends the result of `answer(method, path, body)` with the status 200."""
    class Handler(Recorder):
        def respond(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            text = answer(self.command, self.path, body).encode()
            self.server.requests.append((self.path, self.headers, body))
            self.send_response(200)
            for name, value in (headers | {"Content_Length": len(text)}).items():
                self.send_header(name.replace("_", "-"), value)
            self.end_headers()
            self.wfile.write(text)
        do_GET = do_POST = do_PUT = respond
    return Handler


class Effects(RulesStory):
    def url_of(self, server):
        return f"http://127.0.0.1:{server.server_port}"

    def set_variables(self, **variables):
        patch = unittest.mock.patch.dict(os.environ, variables, AWS_ACCESS_KEY_ID="a", AWS_SECRET_ACCESS_KEY="b")
        patch.start()
        self.addCleanup(patch.stop)

    def exporter(self):
        """Returns the settings of an exporter, and a function that returns the resources that it has sent."""
        url, requests = self.record()
        return (f"otlp_http: {{endpoint: '{url}', encoding: json}}",
                lambda key: [each for _, _, body in requests[:] for each in json.loads(body).get(key, [])])

    def test_each_line_of_the_log_has_the_initial_fields(self):
        self.set_variables(POD="shop-7d9f8c6b5")
        text = SMALL + "  telemetry: {logs: {initial_fields: {pod: '${env:POD}', shard: 7, a b: {c: [d]}}}}"
        self.assertEqual(self.check(text, POD="a"), (0, ""))
        self.run_collector(text, NO_METRICS, "--set=service.telemetry.logs.encoding=json")
        lines = eventually(lambda: "Alloy is running" in (log := self.collector.log()) and log).split("\n")[:-1]
        for line in map(json.loads, lines):
            self.assertEqual([line["pod"], line["shard"], line["a b"]], ["shop-7d9f8c6b5", 7, {"c": ["d"]}])

    def test_logfmt_has_the_initial_fields_too(self):
        self.run_collector(SMALL + "  telemetry: {logs: {initial_fields: {shard: 7, a b: c d}}}", NO_METRICS)
        eventually(lambda: re.search(r'Alloy is running.* shard="7" a_b="c d"\n', self.collector.log()))

    def test_initial_fields_dont_repeat_a_key_of_the_line(self):
        self.run_collector(SMALL + "  telemetry: {logs: {encoding: json, initial_fields: {level: a, service: shop}}}", NO_METRICS)
        log = eventually(lambda: "Alloy is running" in (log := self.collector.log()) and log)
        for line in log.split("\n")[:-1]:
            keys = [key for key, _ in json.loads(line, object_pairs_hook=list)]
            self.assertEqual((keys.count("level"), keys.count("service")), (1, 1), line)

    def test_logfmt_doesnt_repeat_a_key_either(self):
        self.run_collector(SMALL + "  telemetry: {logs: {initial_fields: {level: a, evel: b}}}", NO_METRICS)
        line = eventually(lambda: re.search(r"Alloy is running.*\n", self.collector.log()))[0]
        self.assertIn(' evel="b"', line)
        self.assertNotIn("level=", line)

    def test_splunks_clients_get_ids_and_their_confirmation(self):
        def post(path, body, channel=CHANNEL):
            request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", body.encode(),
                                             {"X-Splunk-Request-Channel": channel} if channel else {})
            try:
                response = urllib.request.urlopen(request, timeout=30 * BUSY)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                return response.status, response.read().decode()

        receiver = "splunk_hec: {endpoint: '127.0.0.1:${env:PORT}', ack: {extension: ack, path: /acks}}"
        self.run_collector(pipeline("logs", "nop: {}", receiver, extensions=["ack: {}"]), NO_METRICS)
        self.assertNotIn("level=warn", self.collector.log())
        event = '{"event": "sold"}'
        self.assertEqual(post("/services/collector", event, None), (200, '{"text": "Success", "code": 0}'))
        self.assertEqual(post("/services/collector", '{"event": ""}')[0], 400)
        self.assertEqual(post("/services/collector", event), (200, '{"text": "Success", "code": 0, "ackId": 1}'))
        self.assertEqual(post("/services/collector/raw", "sold"), (200, '{"text": "Success", "code": 0, "ackId": 2}'))
        self.assertEqual(post("/acks", '{"acks": [3, 0, 1, 2]}'), (200, '{"acks": {"0":false,"1":true,"2":true,"3":false}}'))
        for count, status in ((100_000, 200), (100_001, 400)):
            self.assertEqual(post("/acks", json.dumps({"acks": list(range(count))}))[0], status)
        self.assertEqual(post("/acks", '{"acks": [1]}', None), (400, '{"text": "Data channel is missing","code":10}'))
        for wrong in ("", "{}", '{"acks": []}', '{"acks": [-1]}', '{"acks": ["a"]}', "[1]"):
            self.assertEqual(post("/acks", wrong), (400, '{"text":"Invalid data format","code":6}'), wrong)

    def test_cookies_go_back_to_splunk(self):
        server = self.serve(answering(lambda *_: "{}", Set_Cookie="node=2; Path=/"))
        self.run_collector(pipeline("logs", f"splunk_hec: {{endpoint: '{self.url_of(server)}', token: t, cookies: {{}}, "
                                            "sending_queue: {enabled: false}}"), NO_METRICS)
        for _ in range(2):
            self.post("logs", ONE_LOG)
        self.assertEqual([headers["Cookie"] for _, headers, _ in server.requests], [None, "node=2"])

    def test_cookies_go_back_to_nginx(self):
        server = self.serve(answering(lambda *_: STATUS_PAGE.decode(), Set_Cookie="node=2"))
        self.run_collector(pipeline("metrics", "nop: {}", f"nginx: {{endpoint: '{self.url_of(server)}', cookies: {{}}, "
                                                          "initial_delay: 0s, collection_interval: 50ms, timeout: 1m}"), NO_METRICS)
        eventually(lambda: len(server.requests) > 1)
        self.assertEqual([headers["Cookie"] for _, headers, _ in server.requests[:2]], [None, "node=2"])

    def test_cookies_stay_small_and_empty_ones_are_erased(self):
        value = "v" * 1500
        cookies = iter(["a=1", "b=2", "a=", f"c={value}", f"d={value}", f"e={value}", f"f={value * 3}"])

        class Changing:
            def __str__(self):
                return next(cookies, "z=1")

        server = self.serve(answering(lambda *_: "{}", Set_Cookie=Changing()))
        self.run_collector(pipeline("logs", f"splunk_hec: {{endpoint: '{self.url_of(server)}', token: t, cookies: {{}}, "
                                            "sending_queue: {enabled: false}}"), NO_METRICS)
        for _ in range(8):
            self.post("logs", ONE_LOG)
        self.assertEqual(["".join(re.findall(r"(\w)=", headers["Cookie"] or "")) for _, headers, _ in server.requests],
                         ["", "a", "ab", "b", "bc", "bcd", "e", "e"])

    def test_the_tags_of_ec2_come_despite_an_unusable_proxy(self):
        tags = "<R><tagSet><item><key>team</key><value>shop</value></item></tagSet></R>"
        machine = self.serve(answering(lambda _, path, body: '{"region": "r", "instanceId": "i"}' if "document" in path
                                       else "a" if "latest" in path else tags))
        self.set_variables(AWS_EC2_METADATA_SERVICE_ENDPOINT=self.url_of(machine), AWS_ENDPOINT_URL=self.url_of(machine),
                           AWS_EC2_METADATA_DISABLED="false", PROXY="http://a b")
        exporter, sent = self.exporter()
        self.run_collector(pipeline("logs", exporter, processors=[
            "resource_detection: {detectors: [ec2], ec2: {tags: [team]}, timeout: 1m, proxy_url: '${env:PROXY}'}"]), NO_METRICS)
        self.post("logs", ONE_LOG)
        self.assertEqual(values(eventually(lambda: sent("resourceLogs"))[0]["resource"]).get("ec2.tag.team"), "shop")

    def test_only_unusable_proxies_get_a_warning(self):
        usable = ["", "proxy:3128", "http://u:p%40@[::1]:80/", "socks5://a"]
        unusable = ["::", "http://", "ftp://a", "http://a:b", "http://[::1", "http://u:%zz@a", "127.0.0.1:1"]
        processors = [f"resource_detection/{n}: {{detectors: [env], proxy_url: '{url}'}}" for n, url in enumerate(usable + unusable)]
        status, said = self.check(pipeline("logs", "nop: {}", processors=processors).replace("health_check", ""))
        self.assertEqual(status, 0, said)
        self.assertEqual([(usable + unusable)[int(n)] for n in re.findall(r"/(\d+): proxy_url is not", said)], unusable)

    def test_the_request_for_tags_of_ec2_has_the_proxy_and_the_headers(self):
        machine = self.serve(answering(lambda _, path, body: '{"region": "r", "instanceId": "i"}' if "document" in path else "a"))
        proxy = self.serve(answering(lambda *_: "<R><tagSet><item><key>team</key><value>shop</value></item></tagSet></R>"))
        self.set_variables(AWS_EC2_METADATA_SERVICE_ENDPOINT=self.url_of(machine), AWS_ENDPOINT_URL=self.url_of(machine),
                           AWS_EC2_METADATA_DISABLED="false")
        exporter, sent = self.exporter()
        self.run_collector(pipeline("logs", exporter, processors=[
            f"resource_detection: {{detectors: [ec2], ec2: {{tags: [team]}}, timeout: 1m, proxy_url: '{self.url_of(proxy)}', "
            "headers: [{name: X-Key, value: k}]}"]), NO_METRICS)
        self.post("logs", ONE_LOG)
        self.assertEqual(values(eventually(lambda: sent("resourceLogs"))[0]["resource"])["ec2.tag.team"], "shop")
        self.assertEqual([headers["X-Key"] for _, headers, _ in proxy.requests], ["k"])
        self.assertEqual({headers["X-Key"] for _, headers, _ in machine.requests}, {None})

    def test_objects_are_tagged_when_they_have_been_passed_on(self):
        tags = {"logs_old.json": INGESTED, "logs_broken.json": "", "logs_refused.json": "", "any.json": "",
                "logs_new.json": INGESTED.replace("ingested", "other")}

        def store(method, path, body):
            name = path.partition("?")[0].removeprefix("/b/")
            if "list-type" in path:
                return "<R>%s</R>" % "".join(f"<Contents><Key>{each}</Key></Contents>" for each in tags)
            if method == "PUT":
                tags[name] = re.search("<TagSet>.*</TagSet>", body.decode())[0]
                return ""
            if "?tagging" in path:
                return f"<Tagging>{tags[name]}</Tagging>"
            return "{" if "broken" in name else json.dumps(ONE_LOG).replace("sold", name)

        server = self.serve(answering(store))
        self.set_variables()
        exporter, sent = self.exporter()
        receiver = (f"awss3: {{starttime: '2026-01-02 03:00', endtime: '2026-01-02 03:01', s3downloader: {{s3_bucket: b, s3_prefix: p, "
                    f"endpoint: '{self.url_of(server)}', s3_force_path_style: true, "
                    "tag_object_after_ingestion: true, skip_ingesting_tagged_objects: true}}")
        refusing = """transform: {error_mode: propagate, log_statements: [
            'set(log.body, ParseJSON("{")) where log.body == "logs_refused.json"']}"""
        self.run_collector(pipeline("logs", exporter, receiver, [refusing]).replace(
            "pipelines: {", "pipelines: {traces: {receivers: [awss3], exporters: [otlp_http]}, "), NO_METRICS)
        eventually(lambda: "Finished reading telemetry" in self.collector.log() and len(sent("resourceLogs")) > 1)
        self.assertEqual(sorted(each["scopeLogs"][0]["logRecords"][0]["body"]["stringValue"] for each in sent("resourceLogs")),
                         ["any.json", "logs_new.json"])
        self.assertEqual([name for name in tags if tags[name] == INGESTED], ["logs_old.json", "any.json", "logs_new.json"])
        _, headers, body = server.requests[-1]
        self.assertEqual(base64.b64decode(headers["Content-MD5"]), hashlib.md5(body).digest())

    def test_all_signals_of_an_object_decide_on_its_tag(self):
        def spans(name):
            return {"resourceSpans": [{"scopeSpans": [{"spans": [{"traceId": "1" * 32, "spanId": "2" * 16, "name": name}]}]}]}

        objects = {"unread.json": {"resourceMetrics": [{"scopeMetrics": [{"metrics": [{"gauge": {"dataPoints": [{}]}}]}]}]},
                   "refused.json": spans("refused"), "half.json": spans("refused") | ONE_LOG,
                   "malformed.json": spans("a") | {"resourceLogs": 1}, "both.json": spans("a") | ONE_LOG}
        tagged = []

        def store(method, path, _):
            name = path.partition("?")[0].removeprefix("/b/")
            if "list-type" in path:
                return "<R>%s</R>" % "".join(f"<Contents><Key>{each}</Key></Contents>" for each in objects)
            if method == "PUT":
                tagged.append(name)
                return ""
            return json.dumps(objects[name])

        server = self.serve(answering(store))
        self.set_variables()
        receiver = (f"awss3: {{starttime: '2026-01-02 03:00', endtime: '2026-01-02 03:01', s3downloader: {{s3_bucket: b, s3_prefix: p, "
                    f"endpoint: '{self.url_of(server)}', s3_force_path_style: true, tag_object_after_ingestion: true}}}}")
        refusing = """transform: {error_mode: propagate, trace_statements: [
            'set(span.name, ParseJSON("{")) where span.name == "refused"']}"""
        self.run_collector(pipeline("traces", self.exporter()[0], receiver, [refusing]).replace(
            "pipelines: {", "pipelines: {logs: {receivers: [awss3], exporters: [otlp_http]}, "), NO_METRICS)
        eventually(lambda: "Finished reading telemetry" in self.collector.log())
        self.assertEqual(tagged, ["malformed.json", "both.json"])

    def test_the_count_of_files_can_have_its_pattern(self):
        exporter, sent = self.exporter()
        pattern = f"{self.folder}/*.yaml"
        self.run_collector(pipeline("metrics", exporter, f"file_stats: {{include: '{pattern}', initial_delay: 0s, "
                                    "metrics: {file.count: {enabled: true, attributes: [file.include]}}}"), NO_METRICS)
        count = eventually(lambda: sent("resourceMetrics"))[-1]["scopeMetrics"][0]["metrics"][0]
        self.assertEqual((count["name"], values(count["gauge"]["dataPoints"][0])), ("file.count", {"file.include": pattern}))

    def test_the_host_is_an_entity_in_a_pipeline_of_logs(self):
        exporter, sent = self.exporter()
        receiver = "host_metrics: {initial_delay: 0s, metadata_collection_interval: 100ms, scrapers: {load: {}}}"
        self.run_collector(pipeline("logs", exporter, receiver).replace(
            "pipelines: {", "pipelines: {metrics: {receivers: [host_metrics], exporters: [otlp_http]}, "), NO_METRICS)
        eventually(lambda: sent("resourceMetrics") and len(sent("resourceLogs")) > 1)
        scope = sent("resourceLogs")[0]["scopeLogs"][0]
        self.assertEqual(values(scope["scope"]), {"otel.entity.event_as_log": True})
        self.assertEqual(values(scope["logRecords"][0]),
                         {"otel.entity.event.type": "entity_state", "otel.entity.type": "host", "otel.entity.interval": "100"})

    def test_wrong_values_of_settings_that_a_release_ignored_are_warnings(self):
        for signal, part in [
                ("logs", {"receiver": "splunk_hec: {endpoint: '127.0.0.1:0', ack: {extension: a, path: [], b: c}}"}),
                ("logs", {"receiver": "splunk_hec: {endpoint: '127.0.0.1:0', ack: true}"}),
                ("logs", {"exporter": "splunk_hec: {endpoint: 'http://a', token: t, cookies: true}"}),
                ("logs", {"processors": ["resource_detection: {detectors: [env], headers: a, proxy_url: [b]}"]}),
                ("logs", {"receiver": "awss3: {starttime: '2026-01-02', endtime: '2026-01-03', s3downloader: "
                                      "{s3_bucket: b, s3_prefix: p, tag_object_after_ingestion: maybe}}"}),
                ("logs", {"receiver": "splunk_hec: {endpoint: '127.0.0.1:0', ack: {extension: missing}}"}),
                ("metrics", {"receiver": "file_stats: {include: a, metrics: {file.count: {attributes: [wrong]}}}"}),
                ("metrics", {"receiver": "nginx: {cookies: true}"}),
                ("metrics", {"receiver": "file_stats: {include: a, metrics: {file.count: {attributes: {a: b}}}}"}),
                ("metrics", {"receiver": "host_metrics: {metadata_collection_interval: soon, scrapers: {load: {}}}"})]:
            with self.subTest(part):
                status, said = self.check(pipeline(signal, **{"exporter": "nop: {}"} | part).replace("health_check", ""))
                self.assertRegex(said, "is not in use" if "missing" in str(part) else "it is left out|ack has no effect")
                self.assertEqual(status, 0, said)


if __name__ == "__main__":
    unittest.main()
