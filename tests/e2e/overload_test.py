"""Offers more than fits into memory. The program drops load by its documented rules and stays below
its limit."""
import json
import os
import re
import threading
import unittest
import urllib.request

from http_targets import Quiet, Server, Sink
from peers import Alloy, Story, eventually, free_port, http

MIB = 1 << 20
LINE = b'e2e_series{number="%07d"} 1\n'
LINE_BYTES = len(LINE % 0)
# Above this share of the limit (docs/overload.md), targets that were never scraped wait.
SHARE_FOR_NEW_TARGETS = 0.93

CONFIG = """
prometheus.scrape "many" {{
  targets         = [
{targets}
  ]
  forward_to      = [prometheus.remote_write.sink.receiver]
  scrape_interval = "2s"
  scrape_timeout  = "2s"
}}

prometheus.remote_write "sink" {{
  endpoint {{
    url = "{url}"
  }}
}}
"""
CONNECTOR = """
otelcol.receiver.otlp "in" {
  http { endpoint = "127.0.0.1:%d" }
  output { traces = [otelcol.connector.%s.c.input] }
}
otelcol.connector.%s "c" {
  metrics_flush_interval = "2s"
  %s
  output { metrics = [otelcol.exporter.prometheus.out.input] }
}
otelcol.exporter.prometheus "out" { forward_to = [prometheus.remote_write.none.receiver] }
prometheus.remote_write "none" {}
"""


class Targets(Server):
    """Serves the number of series that `series` has for the path, and counts the requests."""

    def __init__(self, series):
        self.series = dict(series)  # path: number
        self.served = dict.fromkeys(self.series, 0)
        self.growth = dict.fromkeys(self.series, 0)  # a scrape
        self.text = b""
        self.body(max(self.series.values()))
        outer = self

        class Handler(Quiet):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                path = self.path.strip("/")
                outer.series[path] += outer.growth[path]
                try:
                    self.answer(200, outer.body(outer.series[path]))
                    outer.served[path] += 1
                except OSError:
                    pass  # The program had no room for this target.

        super().__init__(Handler)

    def body(self, count):
        lines = len(self.text) // LINE_BYTES
        if count > lines:
            self.text += b"".join(LINE % i for i in range(lines, 2 * count))
        return self.text[:count * LINE_BYTES]

    def listed(self):
        return "\n".join(
            f'    {{"__address__" = "{self.address}", "__metrics_path__" = "/{p}", "path" = "{p}"}},'
            for p in self.series)


class Overload(Story):

    def start(self, targets, url, room):
        """Starts alloy with that many bytes of room for new targets, besides what it needs for
        these ones.

        That need depends on the build, so a first run without a limit measures it."""
        (self.folder / "unlimited").mkdir()
        config = CONFIG.format(targets=targets.listed(), url=url)
        with Alloy(self.folder / "unlimited", config) as unlimited:
            eventually(lambda: min(targets.served.values()) >= 2, 60, "scrapes without a limit")
            needed = self.memory(unlimited, "VmHWM")
            self.assertEqual(unlimited.stop(), 0)
        targets.served = dict.fromkeys(targets.served, 0)
        self.limit = int((needed + room) / SHARE_FOR_NEW_TARGETS)
        os.environ["GOMEMLIMIT"] = str(self.limit)
        self.addCleanup(os.environ.pop, "GOMEMLIMIT")
        self.alloy = self.enter(Alloy(self.folder, config))
        return self.alloy

    def tearDown(self):
        if self.has_failed() and hasattr(self, "alloy"):
            print(self.alloy.log()[-3000:])

    @staticmethod
    def memory(alloy, field):
        with open(f"/proc/{alloy.child.pid}/status") as status:
            return int(re.search(rf"{field}:\s+(\d+) kB", status.read())[1]) * 1024

    def metric(self, pattern):
        text = http(self.alloy.url("/metrics"))[1]
        found = re.findall(rf"^{pattern} (\S+)$", text, re.M)
        return sum(map(float, found))

    def shed(self):
        return self.metric(r'alloy_scrapes_shed_total\{[^}]*reason="memory"[^}]*\}')

    def health(self, component):
        components = json.loads(http(self.alloy.url("/api/v0/web/components"))[1])
        return next(c["health"] for c in components if c["localID"] == component)

    def assert_within_limit(self):
        self.assertTrue(self.alloy.alive())
        # The limit is nine tenths of what a control group would allow.
        self.assertLess(self.memory(self.alloy, "VmHWM"), self.limit / 0.9)

    def test_of_ten_times_the_series_that_fit_those_that_fit_are_scraped_below_the_limit(self):
        few = [f"first{i}" for i in range(3)]
        targets = self.enter(Targets([(p, 1000) for p in few] + [(f"t{i}", 0) for i in range(150)]))
        sink = self.enter(Sink())
        sink.status = 503  # The sink decodes nothing, and the queue is on disk.
        self.start(targets, sink.write_url, 5 * MIB)
        eventually(lambda: min(targets.served.values()) >= 1, 60, "first scrapes")
        # That many series need about ten times the memory that is left.
        for path in targets.series:
            if path not in few:
                targets.series[path] = 5000
        eventually(lambda: self.shed() > 0, 60, "scrapes to be left out")
        before = dict(targets.served)
        eventually(lambda: all(targets.served[p] > before[p] + 3 for p in few), 60,
                   "those that are known to be scraped")
        self.assert_within_limit()
        health = self.health("prometheus.scrape.many")
        self.assertEqual(health["state"], "unhealthy")
        self.assertIn("memory is short", health["message"])
        self.assertIn("Scrapes are left out", self.alloy.log())
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_dead_sink_and_series_that_grow_for_ever_leave_the_others_their_scrapes(self):
        steady = [f"steady{i}" for i in range(3)]
        targets = self.enter(Targets([(p, 100) for p in steady] + [("growing", 100)]))
        sink = self.enter(Sink())
        sink.status = 503
        self.start(targets, sink.write_url, 5 * MIB)
        eventually(lambda: min(targets.served.values()) >= 2, 30, "scrapes")
        targets.growth["growing"] = 10_000
        eventually(lambda: self.shed() > 0, 120, "scrapes to be left out")
        before = dict(targets.served)
        eventually(lambda: all(targets.served[p] > before[p] + 3 for p in steady), 60,
                   "steady targets to be scraped")
        self.assert_within_limit()
        self.assertEqual(self.alloy.stop(), 0)

    def test_targets_leave_room_for_the_results_of_an_aggregation(self):
        targets = self.enter(Targets([(f"t{i}", 20000) for i in range(100)]))
        rule = """prometheus.aggregate "sum" {
          interval   = "2s"
          forward_to = [prometheus.remote_write.sink.receiver]
          rule {
            match   = "e2e_series"
            without = ["instance"]
          }
        }"""
        sink = self.enter(Sink())
        sink.status = 503
        config = CONFIG.format(targets=targets.listed(), url=sink.write_url).replace("remote_write.sink.", "aggregate.sum.")
        self.limit = 160 * MIB
        self.alloy = self.enter(Alloy(self.folder, config + rule, ["--stability.level=experimental"], wrap=["env", f"GOMEMLIMIT={self.limit}"]))
        eventually(lambda: self.shed() > 0, 60, "scrapes to be left out")
        eventually(lambda: max(targets.served.values()) >= 6, 60, "several intervals")
        self.assertGreater(self.metric(r"alloy_prometheus_aggregate_input_series\{[^}]*\}"), 20000)
        self.assert_within_limit()

    def test_joined_targets_take_little_more_memory_than_the_others(self):
        labels = {f"__meta_kubernetes_pod_label_app_kubernetes_io_{i}": f"value-{i}" for i in range(30)}
        groups = [{"targets": [f"10.0.{i // 250}.{i % 250}:80"], "labels": {**labels, "ns": f"n{i % 100}"}} for i in range(10000)]
        (self.folder / "t.json").write_text(json.dumps(groups))
        config = """discovery.file "f" { files = ["%s/t.json"] }
        discovery.relabel "r" { targets = %s }"""
        joined = 'array.combine_maps(discovery.file.f.targets, [for i in range(100) : {ns = "n" + to_string(i), team = "t"}], ["ns"])'
        peaks = []
        for targets in ("discovery.file.f.targets", joined):
            kept = f'discovery.relabel "k" {{\ntargets = {targets}\nrule {{\nsource_labels = ["__address__"]\nregex = "10.0.0.7:80"\naction = "keep"\n}}\n}}'
            text = config % (self.folder, "discovery.relabel.k.output") + "\n" + kept
            with Alloy(self.folder, text, ["--stability.level=experimental"]) as alloy:
                page = alloy.url("/api/v0/web/components/discovery.relabel.r")
                eventually(lambda page=page: "10.0.0.7:80" in http(page)[1], what="the targets")
                self.assertEqual('"team"' in http(page)[1], targets == joined)
                peaks.append(self.memory(alloy, "VmHWM"))
        self.assertLess(peaks[1], peaks[0] + 35 * MIB)

    def test_a_file_that_is_larger_than_the_limit_is_not_read(self):
        path = self.folder / "grows"
        path.write_text("small\n")
        self.limit = 128 * MIB
        self.alloy = self.enter(Alloy(self.folder, 'local.file "f" { filename = "%s" }' % path, wrap=["env", f"GOMEMLIMIT={self.limit}"]))
        os.truncate(path, 200 * MIB)
        eventually(lambda: f"larger than {self.limit} bytes" in self.health("local.file.f")["message"], what="the refusal")
        self.assert_within_limit()

    def test_a_scrape_leaves_room_for_the_processors_behind_it(self):
        targets = self.enter(Targets([("large", 200000)]))
        config = """prometheus.scrape "s" {
          targets         = [%s]
          forward_to      = [otelcol.receiver.prometheus.p.receiver]
          scrape_interval = "3s"
          scrape_timeout  = "3s"
        }
        otelcol.receiver.prometheus "p" {
          output { metrics = [otelcol.processor.groupbyattrs.g.input] }
        }
        otelcol.processor.groupbyattrs "g" {
          keys = ["number"]
          output { metrics = [otelcol.exporter.prometheus.e.input] }
        }
        otelcol.exporter.prometheus "e" { forward_to = [] }""" % targets.listed()
        self.limit = 160 * MIB
        self.alloy = self.enter(Alloy(self.folder, config, wrap=["env", f"GOMEMLIMIT={self.limit}"]))
        eventually(lambda: self.metric(r"otelcol_receiver_prometheus_accepted_points_total\{[^}]*\}") > 600000, 60, "three scrapes")
        self.assertLess(self.memory(self.alloy, "VmHWM"), self.limit)

    def test_pushes_are_refused_while_memory_is_short(self):
        port_line = 'prometheus.receive_http "in" {{\n  http {{\n    listen_port = {port}\n  }}\n' \
                    '  forward_to = []\n}}\n'
        port = free_port()
        os.environ["GOMEMLIMIT"] = "1MiB"
        self.addCleanup(os.environ.pop, "GOMEMLIMIT")
        self.alloy = self.enter(Alloy(self.folder, port_line.format(port=port)))
        url = f"http://127.0.0.1:{port}/api/v1/metrics/write"
        self.assertEqual(http(url, method="POST")[0], 503)
        self.assertEqual(self.metric(r"alloy_requests_shed_total\{[^}]*\}"), 1)
        self.assertEqual(self.health("prometheus.receive_http.in")["state"], "unhealthy")
        self.assertEqual(self.metric("alloy_memory_level"), 4)

    def test_the_series_that_connectors_make_for_prometheus_fit_into_the_limit(self):
        self.limit = 200 * MIB
        os.environ["GOMEMLIMIT"] = str(self.limit)
        self.addCleanup(os.environ.pop, "GOMEMLIMIT")
        buckets = "histogram { explicit {} }"
        for kind, settings, pages in (("spanmetrics", buckets, 0), ("spanmetrics", buckets, 2), ("servicegraph", "", 0)):
            port = free_port()
            folder = self.folder / f"{kind}{pages}"
            folder.mkdir()
            config = CONNECTOR % (port, kind, kind, settings)
            for page in range(pages):
                config = config.replace("metrics = [", f"metrics = [otelcol.exporter.prometheus_endpoint.p{page}.input, ")
                config += f'otelcol.exporter.prometheus_endpoint "p{page}" {{ endpoint = "127.0.0.1:{free_port()}" }}\n'
            with self.subTest(folder.name), Alloy(folder, config, ["--stability.level=experimental"]) as self.alloy:
                for request in range(100):
                    spans = [{"traceId": f"{request + 1:016}{i:016}", "spanId": f"{i + 1:016}", "name": f"{request} {i}", "kind": 3,
                              "attributes": [{"key": "db.name", "value": {"stringValue": f"{request} {i}"}}]} for i in range(1000)]
                    body = {"resourceSpans": [{"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "a"}}]},
                                               "scopeSpans": [{"spans": spans}]}]}
                    push = urllib.request.Request(f"http://127.0.0.1:{port}/v1/traces", json.dumps(body).encode(),
                                                  {"Content-Type": "application/json"})
                    eventually(lambda push=push: urllib.request.urlopen(push, timeout=300).close() is None)
                eventually(lambda: self.alloy.metric_sum("prometheus_forwarded_samples_total") > 2_000_000, 120, "a few flushes")
                self.assert_within_limit()

    def test_what_a_peak_of_pushes_took_goes_back_to_the_system(self):
        port = free_port()
        self.alloy = self.enter(Alloy(self.folder, f"""
loki.source.api "in" {{
  http {{
    listen_address = "127.0.0.1"
    listen_port    = {port}
  }}
  forward_to = []
}}
"""))
        url = f"http://127.0.0.1:{port}/loki/api/v1/push"

        def push(lines):
            values = ",".join('["%d", "%s"]' % (i, "x" * 100) for i in range(lines))
            body = '{"streams": [{"stream": {"a": "b"}, "values": [%s]}]}' % values
            request = urllib.request.Request(url, body.encode(), {"Content-Type": "application/json"})
            with urllib.request.urlopen(request, timeout=300) as answer:
                self.assertEqual(answer.status, 204)

        push(1)
        before = self.memory(self.alloy, "VmRSS")
        pushes = [threading.Thread(target=push, args=(100_000,)) for _ in range(8)]
        for thread in pushes:
            thread.start()
        for thread in pushes:
            thread.join()
        self.assertGreater(self.memory(self.alloy, "VmHWM"), before + 40 * MIB)
        eventually(lambda: self.memory(self.alloy, "VmRSS") < before + 12 * MIB, 30,
                   "memory to go back")

    def test_a_limit_that_is_none_is_refused_at_the_start(self):
        os.environ["GOMEMLIMIT"] = "a lot"
        self.addCleanup(os.environ.pop, "GOMEMLIMIT")
        alloy = Alloy(self.folder, "").start_only()
        self.assertEqual(alloy.child.wait(300), 1)
        self.assertIn("malformed GOMEMLIMIT", alloy.log())


if __name__ == "__main__":
    unittest.main()
