"""Tests that the totals of prometheus.aggregate and the places of prometheus.budget stay right through
restarts and upgrades, and that types and start times reach the aggregation from each source."""
import json
import pathlib
import shutil
import time
import unittest
import urllib.request

from http_targets import Quiet, Server, Sink
from peers import Alloy, Prometheus, Story, eventually, free_port, has

EXPERIMENTAL = "--stability.level=experimental"
LIFE = 1_000_000

WRITER = """
prometheus.remote_write "out" {
  endpoint {
    url = "%s"
    basic_auth {
      username = "alloy"
      password = "secret"
    }
    queue_config { batch_send_deadline = "100ms" }
    send_native_histograms = true
  }
}
"""

AGGREGATE = """
prometheus.aggregate "a" {
  interval   = "1s"
  forward_to = [prometheus.remote_write.out.receiver]
  rule {
    match   = `{pod!=""}`
    without = ["pod", "instance"]
  }
  %s
}
"""

OTLP = """
otelcol.receiver.otlp "pods" {
  http { endpoint = "127.0.0.1:%d" }
  output { metrics = [otelcol.exporter.prometheus.pods.input] }
}
otelcol.exporter.prometheus "pods" { forward_to = [prometheus.aggregate.a.receiver] }
"""

SCRAPE = """
prometheus.scrape "pods" {
  targets         = [%s]
  forward_to      = [%s.receiver]
  scrape_interval = "250ms"
  scrape_timeout  = "250ms"
  %s
}
"""


class Pages(Server):
    """Serves the text that `page` returns for the path, without its slash."""

    def __init__(self, page):
        class Handler(Quiet):
            def do_GET(self):
                self.answer(200, page(self.path[1:]).encode())

        super().__init__(Handler)

    def targets(self, pods, job=None):
        return ", ".join(f'{{__address__ = "{self.address}", __metrics_path__ = "/{pod}", pod = "{pod}", '
                         f'job = "{job or pod}"}}' for pod in pods)


def post(url, body, headers):
    request = urllib.request.Request(url, body, headers)
    eventually(lambda: urllib.request.urlopen(request, timeout=30).close() is None, 60, "the push")


def push(port, *metrics):
    body = json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": metrics}]}]}).encode()
    post(f"http://127.0.0.1:{port}/v1/metrics", body, {"Content-Type": "application/json"})


def point(pod, **more):
    return {"attributes": [{"key": "pod", "value": {"stringValue": pod}}], "timeUnixNano": time.time_ns(), **more}


def otlp_sum(name, points, is_monotonic=True):
    return {"name": name, "sum": {"aggregationTemporality": 2, "isMonotonic": is_monotonic, "dataPoints": points}}


def push_stored_series(port, counter, observations):
    histogram = point("a", scale=0, count=observations, sum=observations,
                      positive={"offset": 0, "bucketCounts": [observations]})
    push(port, otlp_sum("c", [point("a", asDouble=counter)]),
         {"name": "h", "exponentialHistogram": {"aggregationTemporality": 2, "dataPoints": [histogram]}})


def field(number, content):
    """Encodes a short field of a protobuf message."""
    assert len(content) < 128
    return bytes([number << 3 | 2, len(content)]) + content


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


class Sources(Story):
    def start(self, source, more=""):
        self.sink = self.enter(Sink())
        return self.enter(Alloy(self.folder, source + AGGREGATE % more + WRITER % self.sink.write_url, [EXPERIMENTAL]))

    def test_otlp_brings_types_and_start_times(self):
        port = free_port()
        self.start(OTLP % port)
        started = time.time_ns() - 2 * 10**9

        def sums():
            push(port, otlp_sum("thread.count", [point(pod, asDouble=40) for pod in "ab"], is_monotonic=False),
                 otlp_sum("jobs", [point(pod, asDouble=100, startTimeUnixNano=started) for pod in "abcdef"]))
            return self.sink.values("thread_count") and 600 in self.sink.values("jobs_total")
        eventually(sums, 120, "both sums")
        self.assertEqual(set(self.sink.values("thread_count")), {80})

    def test_remote_write_brings_types(self):
        port = free_port()
        self.start(f'prometheus.receive_http "in" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\n'
                   'forward_to = [prometheus.aggregate.a.receiver]\n}\n')

        def sums():
            labels = (field(1, field(1, name) + field(2, value))
                      for name, value in ((b"__name__", b"idle_count"), (b"pod", b"a")))
            sample = b"\x09" + bytes(7) + b"\x40\x10" + varint(time.time_ns() // 10**6)  # The value is 2.
            message = field(1, b"".join(labels) + field(2, sample)) + field(3, b"\x08\x02" + field(2, b"idle_count"))
            packed = varint(len(message)) + bytes([60 << 2, len(message) - 1]) + message
            post(f"http://127.0.0.1:{port}/api/v1/metrics/write", packed,
                 {"Content-Type": "application/x-protobuf", "Content-Encoding": "snappy"})
            return self.sink.values("idle_count")
        self.assertEqual(set(eventually(sums, 120, "a sum")), {2})

    def test_a_scrape_brings_new_counters_and_keeps_its_up(self):
        scrapes = []

        def page(_):
            scrapes.append(None)
            # The errors get a new series from time to time, in case a scrape before one is missed.
            errors = "".join(f'req_total{{code="{500 + n}"}} 30\n' for n in range(len(scrapes) // 8))
            return 'req_total{code="200"} 7\n' + errors
        pages = self.enter(Pages(page))
        self.start(SCRAPE % (pages.targets("a"), "prometheus.aggregate.a", ""))
        eventually(lambda: any(30 in self.sink.values("req_total", code=str(code)) for code in range(500, 600)),
                   120, "the first errors")
        self.assertIn(1, self.sink.values("up", pod="a"))


@unittest.skipUnless(has("prometheus", "htpasswd"), "needs prometheus and htpasswd")
class Upgrade(Story):
    def test_the_totals_of_the_first_format_go_on(self):
        # The release that wrote the file was given push_stored_series() with (100, 1) and then (140, 8).
        folder = self.folder / "storage" / "prometheus.aggregate.a"
        folder.mkdir(parents=True)
        shutil.copy(pathlib.Path(__file__).parent / "stored" / "totals-1", folder / "totals")
        server = self.enter(Prometheus(self.folder, "secret", flags=["--enable-feature=native-histograms"]))
        port = free_port()
        self.enter(Alloy(self.folder, OTLP % port + AGGREGATE % "" + WRITER % server.write_url, [EXPERIMENTAL]))

        def totals():
            push_stored_series(port, 150, 10)
            return [float(series["value"][1]) for query in ("c_total", "histogram_count(h)")
                    for series in server.query(query)]
        eventually(lambda: totals() == [50, 9], 120, "both totals to go on")


class Restarts(Story):
    def setUp(self):
        super().setUp()
        self.sink = self.enter(Sink())
        self.value = 0

    def node(self, name, config, *args):
        (self.folder / name).mkdir()
        node = Alloy(self.folder / name, config + WRITER % self.sink.write_url,
                     [EXPERIMENTAL, "--cluster.enabled", f"--cluster.node-name={name}", *args])
        node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
        return self.enter(node)

    def totals(self):
        """Returns the samples of each total in the order of their times."""
        with self.sink.lock:
            return [sorted(sample for sample in samples if sample[1] == sample[1])
                    for labels, samples in self.sink.series.items() if ("__name__", "c_total") in labels]

    def wait_for_totals(self, count, condition=lambda value: True):
        since = time.time() * 1000
        eventually(lambda: sum(any(at > since and condition(value) for at, value in samples)
                               for samples in self.totals()) >= count, 180, "a new sample of each total")

    def check_restarts(self, more):
        pods = "abcdefgh"
        pages = self.enter(Pages(lambda _: f"c_total {self.value}\n"))
        config = SCRAPE % (pages.targets(pods), "prometheus.aggregate.a", more) + AGGREGATE % more
        first = self.node("first", config)
        second = self.node("second", config, f"--cluster.join-addresses=127.0.0.1:{first.port}",
                           "--cluster.rejoin-interval=10s")
        eventually(lambda: all(node.metric_sum("cluster_node_peers") == 2 for node in (first, second)), 120, "a cluster")
        self.wait_for_totals(len(pods))
        self.value = LIFE
        self.wait_for_totals(len(pods))
        self.wait_for_totals(len(pods))
        since = time.time() * 1000
        self.assertIn(LIFE, [samples[-1][1] for samples in self.totals()])
        # The first node has no join address, so it is alone when it returns.
        for node in (first, second):
            node.kill()
            self.wait_for_totals(len(pods))
            node.start()
            eventually(lambda: all(one.metric_sum("cluster_node_peers") == 2 for one in (first, second)), 120, "its return")
            self.wait_for_totals(len(pods))
        for samples in self.totals():
            values = [value for at, value in samples if at > since]
            self.assertEqual(values, sorted(values, reverse=True))

    def test_a_node_that_returns_doesnt_bring_back_its_totals(self):
        self.check_restarts("clustering { enabled = true }")

    def test_a_singleton_that_returns_doesnt_bring_back_its_totals(self):
        self.check_restarts("lifecycle { singleton = true }")

    def test_known_series_keep_their_places_in_a_budget(self):
        floods = []

        def page(pod):
            if pod == "known":
                return "".join(f'known{{n="{n}"}} 1\n' for n in range(3))
            floods.append(None)
            return "".join(f'flood{{id="{len(floods)}-{n}"}} 1\n' for n in range(20))
        pages = self.enter(Pages(page))

        def config(*pods):
            return (SCRAPE % (pages.targets(pods, "shop"), "prometheus.budget.b", "") + WRITER % self.sink.write_url +
                    'prometheus.budget "b" {\nlabel = "job"\nmax_series = 10\n'
                    'forward_to = [prometheus.remote_write.out.receiver]\n}\n')
        alloy = self.enter(Alloy(self.folder, config("known"), [EXPERIMENTAL]))
        eventually(lambda: self.sink.values("known", n="2"), 60, "the known series")
        alloy.stop()
        alloy.config_path.write_text(config("flood"))
        alloy.start()
        eventually(lambda: self.sink.values("scrape_samples_scraped", pod="flood").count(20) > 5, 60, "the flood")
        count = self.sink.values("known", n="2").count(1)
        self.assertEqual(alloy.reload(config("flood", "known"))[0], 200)
        eventually(lambda: self.sink.values("known", n="2").count(1) > count + 5, 60, "the known series to return")
        with self.sink.lock:
            self.assertEqual(sum(("__name__", "flood") in labels for labels in self.sink.series), 7)


if __name__ == "__main__":
    unittest.main()
