"""Expects the data that settings of the Collector 0.158 choose, and the places to which they send it."""
import bisect
import gzip
import json
import os
import pathlib
import re
import unittest
import unittest.mock
import zlib

from collector_effects_test import answering
from collector_files_test import OTLP
from collector_rules_test import ONE_LOG, RulesStory, pipeline, values
from collector_test import NO_METRICS
from peers import eventually, free_port

NO_INDEX = {"elasticsearch.mapping.hints": {"arrayValue": {"values": [{"stringValue": "_doc_count"}, {"stringValue": "_noindex"}]}}}


def pairs(attributes):
    return [{"key": key, "value": value if isinstance(value, dict) else {"stringValue": value}} for key, value in attributes.items()]


def backend_of(key, names):
    """Follows the Collector's ring, on which each name has 200 of 131,071 positions."""
    taken = {}
    sums = [(zlib.crc32(name.encode() + number.to_bytes(4, "little")), name) for name in names for number in range(200)]
    for position, _, name in sorted((each % 131071, each, name) for each, name in sums):
        while position in taken:
            position = (position + 1) % 131071
        taken[position] = name
    positions = sorted(taken)
    return taken[positions[bisect.bisect_left(positions, zlib.crc32(key.encode()) % 131071) % len(positions)]]


class Choices(RulesStory):
    def assert_is_a_warning(self, signal, warning, **part):
        status, said = self.check(pipeline(signal, **{"exporter": "nop: {}"} | part).replace("health_check", ""))
        self.assertRegex(said, warning)
        self.assertEqual(status, 0, said)

    def test_attributes_choose_the_backend_that_the_collector_chooses(self):
        url, requests = self.record()
        names = [f"127.0.0.1:{free_port()}" for _ in range(3)]
        signals = ("traces", "logs", "metrics")
        self.run_collector(json.dumps({
            "receivers": {f"otlp/{n}": {"protocols": {"grpc": {"endpoint": name}}} for n, name in enumerate(names)},
            "exporters": {f"otlp_http/{n}": {"endpoint": f"{url}/{name}", "encoding": "json"} for n, name in enumerate(names)} | {
                "load_balancing": {"routing_key": "attributes",
                                   "routing_attributes": ["user", "span.kind", "log.severity", "library", "team"],
                                   "resolver": {"static": {"hostnames": names}}, "protocol": {"otlp": {"tls": {"insecure": True}}}}},
            "service": {"pipelines": {each: {"receivers": ["otlp"], "exporters": ["load_balancing"]} for each in signals} | {
                f"{each}/{n}": {"receivers": [f"otlp/{n}"], "exporters": [f"otlp_http/{n}"]} for each in signals for n in range(3)}},
        }).replace('"receivers": {', '"receivers": {' + OTLP + ", "), NO_METRICS)

        def post(signal, kind, items):
            self.post(signal, {f"resource{kind}": [{"resource": {"attributes": pairs({"team": "red"})}, f"scope{kind}": [
                {"scope": {"attributes": pairs({"library": "l", "team": "hidden"})}} | items]}]})

        def user(n, mark):
            return {"attributes": pairs({"user": {"intValue": n}, "mark": f"<{mark}{n}>"})}

        users = range(1, 21)
        post("traces", "Spans", {"spans": [{"traceId": f"{n:032x}", "spanId": "2" * 16, "kind": kind} | user(n, mark)
                                           for n in users for kind, mark in ((2, "span"), (3, "child"))]})
        post("logs", "Logs", {"logRecords": [{"severityText": "WARN"} | user(n, "log") for n in users]})
        post("metrics", "Metrics", {"metrics": [{"name": "g", "gauge": {"dataPoints": [{"asInt": 1} | user(n, "point") for n in users]}}]})
        keys = dict.fromkeys(["span", "child"], "user={}|span.kind=Server|log.severity=|library=l|team=red|") | {
            "log": "team=red|library=l|user={}|span.kind=|log.severity=WARN|",
            "point": "team=red|library=l|user={}|span.kind=|log.severity=|"}
        for mark, key in keys.items():
            for n in users:
                found = eventually(lambda: {path.split("/")[1] for path, _, body in requests[:] if f"<{mark}{n}>" in str(json.loads(body))})
                self.assertEqual(found, {backend_of(key.format(n), names)}, (mark, n))

    def test_routing_attributes_need_their_key(self):
        balancer = "load_balancing: {resolver: {static: {hostnames: ['a:1']}}, %s}"
        self.assert_is_a_warning("traces", "routing_attributes.* has no effect", exporter=balancer % "routing_attributes: [a]")
        status, said = self.check(pipeline("traces", balancer % "routing_key: attributes").replace("health_check", ""))
        self.assertEqual((status, "need each other" in said), (1, True), said)

    def bulk_actions(self, signal, settings, telemetry):
        """Returns the action and the document of each item that Elasticsearch gets."""
        server = self.serve(answering(lambda _, path, body: json.dumps({"items": [{"create": {"status": 201}}] * (body.count(b"\n") // 2)})))
        self.run_collector(pipeline(signal, f"elasticsearch: {{endpoint: 'http://127.0.0.1:{server.server_port}', compression: none, "
                                            f"{settings}}}"), NO_METRICS)
        self.post(signal, telemetry)
        lines = list(map(json.loads, eventually(lambda: server.requests)[0][2].splitlines()))
        return [action["create"] for action in lines[::2]], lines[1::2]

    def test_a_log_record_chooses_its_ingest_pipeline_or_no_index(self):
        records = [{"attributes": pairs(each)} for each in ({"elasticsearch.ingest_pipeline": "own"}, NO_INDEX, {})]
        actions, documents = self.bulk_actions("logs", "logs_index: l, pipeline: usual, logs_dynamic_pipeline: {enabled: true}",
                                               {"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]})
        self.assertEqual(actions, [{"_index": "l", "pipeline": "own"}, {"_index": "l", "pipeline": "usual"}])
        self.assertNotIn("attributes", documents[0])

    def test_spans_and_their_events_choose_their_ids_or_no_index(self):
        def named(name, **more):
            return {"attributes": pairs({"elasticsearch.document_id": name, "elasticsearch.ingest_pipeline": "own"} | more)}

        ids = {"traceId": "1" * 32, "spanId": "2" * 16}
        spans = [ids | named("a") | {"events": [named("b"), named("c", **NO_INDEX)]}, ids | named("d", **NO_INDEX) | {"events": [named("e")]}]
        actions, _ = self.bulk_actions("traces", "logs_index: l, traces_index: t, traces_dynamic_id: {enabled: true}",
                                       {"resourceSpans": [{"scopeSpans": [{"spans": spans}]}]})
        self.assertEqual(actions, [{"_index": "t", "_id": "a"}, {"_index": "l", "_id": "b"}, {"_index": "l", "_id": "e"}])

    def test_a_scope_only_chooses_an_allowed_mode_and_the_first_is_the_default(self):
        scopes = [{"scope": {"attributes": pairs(mode)}, "logRecords": [{"attributes": pairs({"a": "b"})}]}
                  for mode in ({}, {"elastic.mapping.mode": "otel"}, {"elastic.mapping.mode": "No"})]
        _, documents = self.bulk_actions("logs", "mapping: {allowed_modes: [RAW, ecs, none]}", {"resourceLogs": [{"scopeLogs": scopes}]})
        self.assertEqual([each.keys() & {"a", "Attributes.a"} for each in documents], [{"a"}, {"Attributes.a"}])
        eventually(lambda: "the mapping mode otel is not in allowed_modes" in self.collector.log())

    def serve_aws(self, answer):
        server = self.serve(answering(answer))
        self.enterContext(unittest.mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="a", AWS_SECRET_ACCESS_KEY="b", AWS_EC2_METADATA_DISABLED="true",
                                                   AWS_ENDPOINT_URL=f"http://127.0.0.1:{server.server_port}"))
        return server

    def test_the_signal_must_follow_the_prefix_of_an_object(self):
        names = ["p/03/shop-any.json", "p/03/shop-logs_1.json", "p/03/shop-old-logs_1.json", "p/03/shop-traces_1.json"]
        listing = "<R>%s</R>" % "".join(f"<Contents><Key>{each}</Key></Contents>" for each in names)
        server = self.serve_aws(lambda _, path, body: listing if "list-type" in path else json.dumps(ONE_LOG))
        receiver = ("awss3: {starttime: '2026-01-02 03:00', endtime: '2026-01-02 03:01', s3downloader: {s3_bucket: b, s3_prefix: p, "
                    f"endpoint: 'http://127.0.0.1:{server.server_port}', s3_force_path_style: true, s3_partition_format: '03', "
                    "file_prefix: shop-, file_prefix_include_telemetry_type: true}}")
        self.run_collector(pipeline("logs", "nop: {}", receiver), NO_METRICS)
        eventually(lambda: "Finished reading telemetry" in self.collector.log())
        self.assertEqual([path for path, *_ in server.requests[1:]], ["/b/p/03/shop-logs_1.json"])
        self.assert_is_a_warning("logs", "it is left out", receiver=receiver.replace("type: true", "type: maybe"))

    def test_groups_of_linked_accounts_are_read(self):
        own, linked = "111111111111", "022222222222"
        arns = {each: f"arn:aws:logs:r:{each}:log-group:/shop" for each in (own, linked)}
        searches = []

        def aws(_, path, body):
            if "GetCallerIdentity" in path:
                return f"<R><GetCallerIdentityResult><Account>{own}</Account></GetCallerIdentityResult></R>"
            asked = json.loads(body)
            if "startTime" not in asked:
                searches.append(asked)
                return json.dumps({"logGroups": [{"logGroupName": "/shop", "arn": f"{arn}:*"} for arn in arns.values()]})
            by = "logGroupName" if "logGroupName" in asked else "logGroupIdentifier"
            return json.dumps({"events": [{"eventId": "1", "timestamp": 1, "message": f"{by} {asked[by]}"}]})

        self.serve_aws(aws)
        url, requests = self.record()
        receiver = ("awscloudwatch: {region: r, logs: {poll_interval: 1h, groups: {autodiscover: "
                    f"{{limit: 5, include_linked_accounts: true, account_identifiers: ['{own}', '{linked}']}}}}}}}}")
        self.run_collector(pipeline("logs", f"otlp_http: {{endpoint: '{url}', encoding: json}}", receiver), NO_METRICS)

        def sent():
            return sorted((values(each["resource"])["cloud.account.id"], values(each["resource"])["cloudwatch.log.group.name"],
                           each["scopeLogs"][0]["logRecords"][0]["body"]["stringValue"])
                          for *_, body in requests[:] for each in json.loads(body)["resourceLogs"])

        eventually(lambda: len(sent()) > 1)
        self.assertEqual(sent(), [(linked, "/shop", f"logGroupIdentifier {arns[linked]}"), (own, "/shop", "logGroupName /shop")])
        self.assertEqual(searches, [{"limit": 50, "includeLinkedAccounts": True, "accountIdentifiers": [own, linked]}])
        self.assert_is_a_warning("logs", "it is left out", receiver=receiver.replace("accounts: true", "accounts: maybe"))

    def test_vcenter_merges_points_and_filters_resources(self):
        def datastore(name):
            properties = {"name": name, "parent": "dc", "summary.capacity": 100, "summary.freeSpace": 30}
            return ("Datastore", name, properties)

        objects = "".join(
            f'<objects><obj type="{kind}">{name}</obj>%s</objects>' % "".join(
                f"<propSet><name>{key}</name><val>{value}</val></propSet>" for key, value in properties.items())
            for kind, name, properties in [("Datacenter", "dc", {"name": "Berlin"}), *map(datastore, ["ssd-1", "ssd-2", "tape"])])

        def vcenter(_, path, body):
            call = re.search(rb"Body><(\w+)", body)
            name = call[1].decode() if call else ""
            content = {"RetrieveServiceContent": "".join(f"<{each}>a</{each}>" for each in (
                "rootFolder", "propertyCollector", "viewManager", "perfManager", "sessionManager")), "RetrievePropertiesEx": objects}
            return f"<Envelope><Body><{name}Response><returnval>{content.get(name, 'a')}</returnval></{name}Response></Body></Envelope>"

        (url, requests), server = self.record(), self.serve(answering(vcenter))
        receiver = f"""vcenter: {{endpoint: 'http://127.0.0.1:{server.server_port}', username: u, password: p, initial_delay: 0s,
            metrics: {{vcenter.datastore.disk.usage: {{attributes: []}},
                      vcenter.datacenter.disk.space: {{attributes: [], aggregation_strategy: avg}},
                      vcenter.datacenter.cluster.count: {{attributes: [status]}}}},
            resource_attributes: {{vcenter.datastore.name: {{metrics_include: [{{regexp: ^ssd}}], metrics_exclude: [{{strict: ssd-2}}]}}}}}}"""
        self.run_collector(pipeline("metrics", f"otlp_http: {{endpoint: '{url}', encoding: json}}", receiver), NO_METRICS)
        found = {values(each["resource"]).get("vcenter.datastore.name"): {
            metric["name"]: [(values(point), int(point["asInt"])) for point in metric["sum"]["dataPoints"]]
            for metric in each["scopeMetrics"][0]["metrics"] if "sum" in metric}
            for each in json.loads(eventually(lambda: requests)[0][2])["resourceMetrics"]}
        self.assertEqual(set(found), {None, "ssd-1"})
        self.assertEqual(found["ssd-1"]["vcenter.datastore.disk.usage"], [({}, 100)])
        self.assertEqual(found[None]["vcenter.datacenter.disk.space"], [({}, 150)])
        self.assertEqual(found[None]["vcenter.datacenter.cluster.count"], [({"status": each}, 0) for each in ("gray", "green", "red", "yellow")])
        self.assert_is_a_warning("metrics", "it is left out", receiver=receiver.replace("[status]", "{a: b}"))

    def lines_after_truncation(self, rule, kept):
        """A file of 40 lines keeps some, and then grows to 50. Returns the lines that are read after the first 40."""
        def lines(mark, numbers):
            return "".join(f"{mark}{n} ".ljust(99, "-") + "\n" for n in numbers)

        def read():
            return [record["body"]["stringValue"].split()[0] for *_, body in requests[:] for each in json.loads(body)["resourceLogs"]
                    for scope in each["scopeLogs"] for record in scope["logRecords"]]

        path = pathlib.Path(self.folder) / "app.log"
        path.write_text(lines("old", range(40)))
        url, requests = self.record()
        self.run_collector(pipeline(
            "logs", f"otlp_http: {{endpoint: '{url}', encoding: json, sending_queue: {{enabled: false}}}}",
            f"file_log: {{include: ['{path}'], start_at: beginning, poll_interval: 20ms, on_truncate: {rule}}}"), NO_METRICS)
        eventually(lambda: len(read()) == 40)
        os.truncate(path, kept * 100)
        eventually(lambda: "truncated" in self.collector.log())
        with path.open("a") as file:
            file.write(lines("new", range(kept, 50)))
        eventually(lambda: "new49" in read())
        return read()[40:]

    def test_a_shortened_file_is_read_whole(self):
        self.assertEqual(self.lines_after_truncation("read_whole_file", 20), [f"{'old' if n < 20 else 'new'}{n}" for n in range(50)])

    def test_a_shortened_file_is_read_from_its_new_end(self):
        self.assertEqual(self.lines_after_truncation("read_new", 20), [f"new{n}" for n in range(20, 50)])

    def test_a_shortened_file_is_read_from_its_former_end(self):
        self.assertEqual(self.lines_after_truncation("ignore", 20), [f"new{n}" for n in range(40, 50)])

    def test_a_file_with_another_beginning_is_read_whole_whatever_the_rule(self):
        self.assertEqual(self.lines_after_truncation("ignore", 0), [f"new{n}" for n in range(50)])
        self.assert_is_a_warning("logs", "on_truncate has no effect", receiver="file_log: {include: [a], on_truncate: wrong}")

    def test_a_check_is_compressed_and_sends_cookies_back(self):
        server = self.serve(answering(lambda *_: "", Set_Cookie="node=2"))
        url = f"http://127.0.0.1:{server.server_port}"
        receiver = f"""http_check: {{initial_delay: 0s, collection_interval: 50ms, timeout: 1m, targets: [
            {{endpoint: '{url}/gzip', method: POST, body: sold, compression: gzip, compression_params: {{level: 9}}, cookies: {{}}}},
            {{endpoint: '{url}/lz4', compression: lz4}}, {{endpoint: '{url}/plain', method: POST, body: sold}},
            {{endpoint: '{url}/own', method: POST, body: sold, compression: gzip, headers: {{Content-Encoding: br}}}}]}}"""
        self.run_collector(pipeline("metrics", "nop: {}", receiver), NO_METRICS)

        def first_two(path):
            found = eventually(lambda: len(found := [each for each in server.requests[:] if each[0] == path]) > 1 and found)
            return [(headers["Content-Encoding"], headers["Cookie"], body) for _, headers, body in found[:2]]

        self.assertEqual([(*headers, gzip.decompress(body)) for *headers, body in first_two("/gzip")],
                         [("gzip", None, b"sold"), ("gzip", "node=2", b"sold")])
        self.assertEqual([(encoding, body[:4]) for encoding, _, body in first_two("/lz4")], [("lz4", b"\x04\x22\x4d\x18")] * 2)
        self.assertEqual(first_two("/plain"), [(None, None, b"sold")] * 2)
        self.assertEqual(first_two("/own"), [("br", None, b"sold")] * 2)
        for wrong in ("compression: br", "cookies: true", "compression_params: {level: high}", "compression_params: {a: b}"):
            self.assert_is_a_warning("metrics", "it is left out|has no effect", receiver=receiver.replace("compression: lz4", wrong))


if __name__ == "__main__":
    unittest.main()
