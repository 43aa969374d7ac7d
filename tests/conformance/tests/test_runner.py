import gzip
import json
import time
import unittest

from conformlib import canon, process
from conformlib.cases import Vars, dumps
from conformlib.kinds import diagnostics, eval_config
from conformlib.bodies import http_body, loki_body, remote_write_body
from conformlib.pipeline import shows
from conformlib.protowire import encode
from conformlib.schemas import OTLP, PROM
from conformlib.sinks import Sink, Source, Store, parse_label_set
from conformlib.snappy import compress


class Servers(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.sink, self.source = Sink(self.store), Source(self.store)
        self.addCleanup(self.sink.close)
        self.addCleanup(self.source.close)

    def post(self, path, body, **headers):
        return process.request("http://%s%s" % (self.sink.host, path), "POST", body,
                               {k.replace("_", "-"): v for k, v in headers.items()})

    def test_remote_write(self):
        body = remote_write_body({"timeseries": [
            {"labels": {"__name__": "up", "a": "b"}, "samples": [["1000", 1], [2000, "StaleNaN"]],
             "exemplars": [{"labels": {"t": "1"}, "value": 2, "timestamp": 1}]}],
            "metadata": [{"metric": "up", "type": 2, "help": "h"}]})
        status, headers, _ = self.post("/x/api/v1/write", body, Content_Encoding="snappy",
                                       Content_Type="application/x-protobuf")
        self.assertEqual(status, 204)
        self.assertEqual(headers["x-prometheus-remote-write-samples-written"], "2")
        records = self.store.records["remote_write"]
        self.assertEqual(records[1], {"sink": "x", "labels": {"__name__": "up", "a": "b"}, "value": "StaleNaN",
                                      "timestamp": 2000})
        self.assertEqual(self.store.count("remote_write"), 1)
        self.assertEqual(self.store.metadata, [{"sink": "x", "metric": "up", "type": "gauge", "help": "h", "unit": ""}])
        got = canon.stream_records("remote_write", records, {})
        self.assertEqual(got[0]["value"], "StaleNaN")
        self.assertEqual(len(got), 2)  # the last sample and the exemplar

    def test_remote_write_2(self):
        symbols = ["", "__name__", "h", "help text", "z", "1"]
        request = {"symbols": symbols, "timeseries": [{
            "labels_refs": [1, 2, 4, 5], "metadata": {"type": 3, "help_ref": 3},
            "histograms": [{"count_int": 3, "sum": 1.5, "schema": 2, "positive_spans": [{"offset": -1, "length": 2}],
                            "positive_deltas": [1, -1], "timestamp": 5}]}]}
        self.post("/api/v1/write", compress(encode(PROM, "v2.Request", request)), Content_Encoding="snappy",
                  Content_Type="application/x-protobuf;proto=io.prometheus.write.v2.Request")
        self.assertEqual(self.store.errors, set())
        self.assertEqual(self.store.records["remote_write"], [{
            "labels": {"__name__": "h", "z": "1"}, "timestamp": 5,
            "histogram": {"count_int": 3, "sum": 1.5, "schema": 2, "positive_spans": [{"offset": -1, "length": 2}],
                          "positive_deltas": [1, -1]}}])
        self.assertEqual(self.store.metadata[0]["help"], "help text")

    def test_unsorted_labels_are_noted(self):
        request = {"timeseries": [{"labels": [{"name": "b", "value": "1"}, {"name": "a", "value": "1"}],
                                   "samples": [{"value": 1.0}]}]}
        self.post("/api/v1/write", compress(encode(PROM, "WriteRequest", request)))
        self.assertEqual(self.store.errors, {"remote_write: labels not sorted and unique"})

    def test_loki(self):
        body = loki_body({"streams": [{"labels": {"job": 'a"b', "x": "é"},
                                       "entries": [["1500000000000000001", "line", {"k": "v"}]]}]})
        self.assertEqual(self.post("/loki/api/v1/push", body, Content_Type="application/x-protobuf")[0], 204)
        text = json.dumps({"streams": [{"stream": {"a": "1"}, "values": [["5", "two"]]}]}).encode()
        self.post("/loki/api/v1/push", gzip.compress(text), Content_Type="application/json", Content_Encoding="gzip")
        self.assertEqual(self.store.records["loki"], [
            {"labels": {"job": 'a"b', "x": "é"}, "line": "line", "timestamp": 1500000000000000001,
             "structured_metadata": {"k": "v"}},
            {"labels": {"a": "1"}, "line": "two", "timestamp": 5}])

    def test_otlp(self):
        message = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "hi"}}]}]}]}
        body, headers = http_body({"otlp": {"logs": message}, "gzip": True})
        status, _, _ = process.request("http://%s/v1/logs" % self.sink.host, "POST", body, headers)
        self.assertEqual(status, 200)
        self.post("/v1/logs", json.dumps(message).encode(), Content_Type="application/json")
        a, b = self.store.records["otlp_logs"]
        self.assertEqual(a, b)
        self.post("/v1/logs", b"\xff\xff", Content_Type="application/x-protobuf")
        self.assertEqual(len(self.store.errors), 1)
        self.assertTrue(encode(OTLP, "Logs", message))

    def test_programmed_failures(self):
        self.sink.program("/loki/api/v1/push", {"status": 503, "times": 2, "headers": {"Retry-After": "1"}, "body": "no"})
        body = loki_body({"streams": [{"labels": "{}", "entries": [[1, "x"]]}]})
        seen = [self.post("/loki/api/v1/push", body, Content_Type="application/x-protobuf") for _ in range(3)]
        self.assertEqual([s[0] for s in seen], [503, 503, 204])
        self.assertEqual((seen[0][1]["retry-after"], seen[0][2]), ("1", b"no"))
        self.assertEqual(self.store.count("loki"), 1)
        self.assertEqual(self.store.count("requests"), 3)

    def test_chunked_request(self):
        import http.client
        conn = http.client.HTTPConnection(self.sink.host)
        body = json.dumps({"streams": [{"stream": {}, "values": [["1", "z" * 9000]]}]}).encode()
        conn.request("POST", "/loki/api/v1/push", iter([body[:100], body[100:]]),
                     {"Content-Type": "application/json"}, encode_chunked=True)
        self.assertEqual(conn.getresponse().status, 204)
        conn.close()
        self.assertEqual(len(self.store.records["loki"][0]["line"]), 9000)

    def test_source_sequence(self):
        self.source.serve("/m", {"sequence": [{"body": "one"}, {"status": 500, "body": ["a", "b"]}]})
        self.source.serve("/j", {"json": {"a": 1}, "headers": {"X-A": "b"}})
        url = "http://" + self.source.host
        got = [process.request(url + "/m?q=1") for _ in range(3)]
        self.assertEqual([(g[0], g[2]) for g in got], [(200, b"one"), (500, b"a\nb"), (500, b"a\nb")])
        self.assertEqual(process.request(url + "/j")[1]["x-a"], "b")
        self.assertEqual(process.request(url + "/none")[0], 404)

    def test_wait(self):
        start = time.monotonic()
        self.assertFalse(self.store.wait(lambda: self.store.count("loki"), start + 0.2))
        self.assertTrue(self.store.wait(lambda: True, start))


class Placeholders(unittest.TestCase):
    def test_there_and_back(self):
        variables = Vars(lambda: 20123, "host1")
        variables.set_server("SINK", 30001)
        variables["DIR"] = "/tmp/x"
        variables.set_now(1700000000123456789)
        text = '${SINK}/w ${SINK_HOST} ${PORT:a} ${DIR}/f "${1}" ${OTHER} ${NOW_MS-1000} ${HOSTNAME}'
        full = variables.expand(text)
        self.assertEqual(full, 'http://127.0.0.1:30001/w 127.0.0.1:30001 20123 /tmp/x/f "${1}" ${OTHER} '
                               '1699999999123 host1')
        back = variables.reverser()
        self.assertEqual(back([full, 20123, 120123, True, "x20123", "host1:9", "ahost1"]), [
            '${SINK}/w ${SINK_HOST} ${PORT:a} ${DIR}/f "${1}" ${OTHER} ${NOW_MS-1000} host1',
            "${PORT:a}", 120123, True, "x${PORT:a}", "${HOSTNAME}:9", "ahost1"])
        self.assertEqual(back({"a": 20123}, ints=False), {"a": 20123})


class Waits(unittest.TestCase):
    def test_the_name_of_the_folder_ends_no_wait(self):
        folder = "/tmp/conform-h2x/c1"
        self.assertFalse(shows('{"files": "%s/t.json"}' % folder, "h2", folder))
        self.assertTrue(shows('{"files": "%s/t.json", "address": "h2:2"}' % folder, "h2", folder))
        self.assertTrue(shows('{"files": "%s/t.json"}' % folder, folder + "/t.json", folder))


class Canon(unittest.TestCase):
    def test_same(self):
        self.assertTrue(canon.same({"a": [1, 2.0]}, {"a": [1.0, 2]}))
        self.assertFalse(canon.same(1, True))
        self.assertFalse(canon.same([1, 2], [2, 1]))

    def test_remove(self):
        value = {"a": [{"t": 1, "x": {"t": 2}}, {"t": 3}], "b.c": {"t": 4, "k": 5}}
        canon.remove(value, "a.*.t")
        self.assertEqual(value, {"a": [{"x": {"t": 2}}, {}], "b.c": {"t": 4, "k": 5}})
        canon.remove(value, '["b.c"].t')
        canon.remove(value, "a[1]")
        canon.remove(value, "**.t")
        self.assertEqual(value, {"a": [{"x": {}}], "b.c": {"k": 5}})

    def test_streams(self):
        records = [{"labels": {"__name__": n}, "value": v, "timestamp": t}
                   for n, v, t in (("a", 1, 10), ("a", 2, 20), ("b", 5, 1), ("scrape_duration_seconds", 9, 1))]
        self.assertEqual(canon.stream_records("remote_write", records, {"drop": ["b"]}), [
            {"labels": {"__name__": "a"}, "value": 2}, {"labels": {"__name__": "scrape_duration_seconds"}, "value": "*"}])
        every = canon.stream_records("remote_write", records, {"keep": ["a"], "dedupe": "none", "timestamps": True})
        self.assertEqual([r["timestamp"] for r in every], [10, 20])

    def test_diff(self):
        self.assertEqual(canon.diff({"a": 1}, {"a": 1.0}), [])
        self.assertEqual(canon.diff({"a": [1, 2], "b": 1}, {"a": [1, 3]}),
                         ["a: 1 missing, e.g. 2", "a: 1 unexpected, e.g. 3", "b: missing, want 1"])
        self.assertEqual(canon.text_diff("a\nb", "a\nc"), 'line 2: want "b", got "c"')

    def test_diagnostics(self):
        stderr = ("ts=2026-01-01T00:00:00Z level=error err=\"config.alloy:9:9: no\"\n"
                  "\x1b[31mError: \x1b[0mconfig.alloy:3:17: bad: thing\n\n3 | x\n  | ^\n"
                  "Error: /tmp/w/mod.alloy:1:2: other\nError: it failed\n")
        self.assertEqual(diagnostics(stderr, "/tmp/w"), (
            [{"line": 3, "col": 17, "message": "bad: thing"},
             {"line": 1, "col": 2, "message": "other", "file": "mod.alloy"}], ["it failed"]))
        self.assertEqual(diagnostics("<stdin>:1:5: oops\n", "/x"), ([{"line": 1, "col": 5, "message": "oops"}], []))

    def test_dumps_round_trip(self):
        value = {"a": ["x" * 60, "y" * 60], "b": {}, "c": [1, {"d": None}], "e": "é"}
        self.assertEqual(json.loads(dumps(value)), value)
        self.assertEqual(json.loads(dumps({})), {})

    def test_label_set(self):
        self.assertEqual(parse_label_set(r'{a="1", b_c="x\"y\n\u00e9", "d.e"="f"}'),
                         {"a": "1", "b_c": 'x"y\né', "d.e": "f"})
        self.assertEqual(parse_label_set("{}"), {})
        with self.assertRaises(ValueError):
            parse_label_set('{a="1"')

    def test_eval_config(self):
        self.assertIn('declare "t_a_b" {', eval_config([("a-b", "1")]))


if __name__ == "__main__":
    unittest.main()
