"""Tests that the totals of prometheus.aggregate and the places of prometheus.budget stay right through
restarts and upgrades, and that types and start times reach the aggregation from each source."""
import json
import os
import pathlib
import selectors
import shutil
import socket
import threading
import time
import unittest
import unittest.mock
import urllib.request

from browser import MISSING, Browser
from http_targets import Quiet, Server, Sink
from peers import Alloy, Prometheus, Story, eventually, free_port, has
from write_requests import write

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

RECEIVE = """
prometheus.receive_http "in" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = %d
  }
  forward_to = [prometheus.aggregate.a.receiver]
}
"""

RENAME = """
prometheus.relabel "rename" {
  forward_to = [prometheus.aggregate.a.receiver]
  rule {
    source_labels = ["__name__"]
    target_label  = "__name__"
    replacement   = "new_$1"
  }
}
"""

AS_OTLP = """
otelcol.receiver.prometheus "out" {
  output { metrics = [otelcol.exporter.otlphttp.out.input] }
}
otelcol.exporter.otlphttp "out" {
  encoding = "json"
  client {
    endpoint    = "http://%s"
    compression = "none"
  }
}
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


class Pages:
    """Serves the text that `page` returns for the path, without its slash, or an error for None.

    One thread serves all connections. On a busy machine, starting one for each takes so long that all scrapes time out."""

    def __init__(self, page):
        self.page = page
        listener = socket.create_server(("127.0.0.1", free_port()), backlog=1024)
        self.address = "%s:%d" % listener.getsockname()
        self.sockets = selectors.DefaultSelector()
        self.sockets.register(listener, selectors.EVENT_READ)
        self.is_open = True

    def __enter__(self):
        threading.Thread(target=self.serve, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.is_open = False

    def serve(self):
        with self.sockets:
            while self.is_open:
                for key, _ in self.sockets.select(0.5):
                    if key.data is None:
                        self.sockets.register(key.fileobj.accept()[0], selectors.EVENT_READ, bytearray())
                    elif not self.answer(key.fileobj, key.data):
                        self.sockets.unregister(key.fileobj).fileobj.close()
            for key in self.sockets.get_map().values():
                key.fileobj.close()

    def answer(self, connection, request):
        """Returns whether the connection is still open."""
        try:
            request += (more := connection.recv(65536))
            if request.endswith(b"\r\n\r\n"):
                text = self.page(request.split()[1][1:].decode())
                request.clear()
                connection.sendall(f"HTTP/1.1 {'500 No' if text is None else '200 OK'}\r\nContent-Length: {len(text or '')}\r\n"
                                   f"Content-Type: text/plain; version=0.0.4\r\n\r\n{text or ''}".encode())
            return bool(more)
        except ConnectionError:
            return False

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


class Sources(Story):
    def start(self, source, more=""):
        self.sink = self.enter(Sink())
        return self.enter(Alloy(self.folder, source + AGGREGATE % more + WRITER % self.sink.write_url, [EXPERIMENTAL]))

    def test_otlp_brings_types_and_start_times(self):
        self.check_otlp(OTLP, "")

    def test_types_and_start_times_survive_relabelling(self):
        self.check_otlp(OTLP.replace("aggregate.a", "relabel.rename") + RENAME, "new_")

    def check_otlp(self, source, prefix):
        port = free_port()
        self.start(source % port)
        started = time.time_ns() - 2 * 10**9

        def sums():
            push(port, otlp_sum("thread.count", [point(pod, asDouble=40) for pod in "ab"], is_monotonic=False),
                 otlp_sum("jobs", [point(pod, asDouble=100, startTimeUnixNano=started) for pod in "abcdef"]))
            push(port, otlp_sum("old", [point("a", asDouble=LIFE, startTimeUnixNano=started)]),
                 {"name": "scraped_total", "gauge": {"dataPoints": [point("a", asDouble=LIFE)]},
                  "metadata": [{"key": "prometheus.type", "value": {"stringValue": "unknown"}}]})
            return all(self.sink.values(prefix + name) for name in ("thread_count", "old_total", "scraped_total")) and 600 in self.sink.values(prefix + "jobs_total")
        eventually(sums, 120, "the sums")
        self.assertEqual(set(self.sink.values(prefix + "old_total") + self.sink.values(prefix + "scraped_total")), {0})
        self.assertEqual(set(self.sink.values(prefix + "thread_count")), {80})

    def test_remote_write_brings_types(self):
        port = free_port()
        alloy = self.start(RECEIVE % port, 'max_delay = "2s"')
        url = f"http://127.0.0.1:{port}/api/v1/metrics/write"

        def sums(name, gauges=(), job="shop"):
            write(url, [({"__name__": name, "pod": "a", "job": job}, [(time.time_ns() // 10**6, 2)])], gauges)
            return self.sink.values(name, job=job)
        self.assertEqual(set(eventually(lambda: sums("idle_count", ["idle_count"]), 120, "a sum")), {2})
        # Prometheus sends the types once a minute, in requests of their own.
        self.assertEqual(set(eventually(lambda: sums("busy_count"), 120, "a guess")), {0})
        write(url, [], ["busy_count"])
        eventually(lambda: sums("busy_count")[-1] == 2, 120, "the gauge")
        alloy.stop()
        alloy.start()
        self.assertEqual(set(eventually(lambda: sums("busy_count", job="new"), 120, "a sum by the stored type")), {2})

    def test_a_counter_loses_nothing_through_scrapes_that_lack_it(self):
        gaps, value = [], 0
        pages = self.enter(Pages(lambda _: gaps.pop() if gaps else f"req_total {LIFE + value}\n"))
        self.start(SCRAPE % (pages.targets("a"), "prometheus.aggregate.a", ""))
        eventually(lambda: self.sink.values("req_total"), 120, "the total")
        for pair in (["", ""], ["", None], ["# comment\n", ""], ["other 1\n", ""]):
            gaps.extend(pair)
            value += 10
            eventually(lambda: not gaps and self.sink.values("req_total")[-1] == value, 120, f"the increase during {pair}")

    def test_what_is_pushed_past_the_aggregation_counts_once(self):
        ports = free_port(), free_port()
        source = RECEIVE % ports[0] + OTLP % ports[1]
        alloy = self.start(source)

        def send(value):
            write(f"http://127.0.0.1:{ports[0]}/api/v1/metrics/write", [({"__name__": "w_total", "pod": "a"}, [(time.time_ns() // 10**6, value)])])
            push(ports[1], otlp_sum("o", [point("a", asDouble=value)]))
            return [self.sink.values(name)[-1:] for name in ("w_total", "o_total")]
        eventually(lambda: send(0) == [[0], [0]], 120, "the totals")
        for receivers in ("[]", "[prometheus.aggregate.a.receiver]"):
            alloy.reload(source.replace("[prometheus.aggregate.a.receiver]", receivers) + AGGREGATE % "" + WRITER % self.sink.write_url)
            send(LIFE)
        time.sleep(0.002)  # The next sample needs a later timestamp.
        self.assertEqual(eventually(lambda: min(last := send(LIFE + 7)) >= [7] and last, 120, "the increase"), [[7], [7]])

    def test_gauges_end_when_the_component_comes_and_goes(self):
        pages, sink = self.enter(Pages(lambda _: "load 5\n")), self.enter(Sink())
        raw = SCRAPE % (pages.targets("a"), "prometheus.remote_write.out", "") + WRITER % sink.write_url
        summed = raw.replace("remote_write.out.", "aggregate.a.") + AGGREGATE.replace("rule {", "rule {\nend_input = true") % ""
        twin = AGGREGATE.replace('"a"', '"unrelated"').replace('["pod"', '["job", "pod"') % ""

        def markers(is_raw):
            with sink.lock:
                return [value != value for labels, samples in sink.series.items() for _, value in samples
                        if ("__name__", "load") in labels and ("pod" in dict(labels)) == is_raw]
        alloy = self.enter(Alloy(self.folder, summed + twin, [EXPERIMENTAL]))
        eventually(lambda: markers(True) == [True] and markers(False), 60, "the marker of a predecessor's series")
        renamed = summed.replace("aggregate.a.", "aggregate.b.").replace('aggregate "a"', 'aggregate "b"')
        self.assertEqual(alloy.reload(renamed + twin)[0], 200)
        before = len(markers(False))
        eventually(lambda: len(markers(False)) > before + 3, 60, "the results under the new name")
        self.assertNotIn(True, markers(False))
        coarser = summed.replace('["pod"', '["job", "pod"')
        self.assertEqual(alloy.reload(coarser + twin)[0], 200)
        eventually(lambda: True in markers(False)[:-1], 60, "the marker of the result, and one with other labels")
        self.assertEqual(alloy.reload(raw + twin)[0], 200)
        eventually(lambda: markers(False)[-1], 60, "the marker of the result")

    def test_the_page_cost_takes_a_native_histogram_for_no_gauge(self):
        port = free_port()
        alloy = self.start(RECEIVE % port)

        def offer():
            write(f"http://127.0.0.1:{port}/api/v1/metrics/write", [({"__name__": "lat", "id": "a"}, [(time.time_ns() // 10**6, [1, 2])])])
            with urllib.request.urlopen(alloy.url("/api/v1/cost/try?match=lat&without=id"), timeout=60) as answer:
                found = json.load(answer)
            return found["before"]["series"] == 1 and "gauge" not in found["text"]
        eventually(offer, 60, "a rule for a histogram")

    def test_the_pod_of_a_deployment_waits_for_its_predecessor(self):
        pod = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "HOSTNAME": "alloy-7c9d8f6b54-x2kqp"}
        port, began = free_port(), time.time_ns() // 10**6
        with unittest.mock.patch.dict(os.environ, pod):
            alloy = self.start(RECEIVE % port + AGGREGATE.replace('"a"', '"default"') % "", 'max_overlap = "2s"')

        def totals():
            write(f"http://127.0.0.1:{port}/api/v1/metrics/write", [({"__name__": "c_total", "pod": "a"}, [(time.time_ns() // 10**6, 2)])])
            return self.sink.values("c_total")
        eventually(totals, 120, "the total")
        with self.sink.lock:
            self.assertGreaterEqual(min(at for samples in self.sink.series.values() for at, _ in samples), began + 2000)
        self.assertRegex(alloy.log(), "the results begin after max_overlap.*aggregate.default")
        eventually(lambda: "can't hand the totals over" in alloy.component("prometheus.aggregate.a")["health"]["message"])

    def test_sums_across_instances_leave_as_otlp(self):
        metrics = {}

        class Backend(Quiet):
            def do_POST(self):
                for resource in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["resourceMetrics"]:
                    if [one["key"] for one in resource["resource"]["attributes"]] == ["service.name"]:
                        metrics.update((one["name"], one) for one in resource["scopeMetrics"][0]["metrics"])
                self.answer(200, b"{}", "application/json")
        count = 0
        pages = self.enter(Pages(lambda _: 'q 5\nc_total {0}\nh_bucket{{le="1"}} {0}\nh_bucket{{le="+Inf"}} {0}\n'
                                           'h_sum {0}\nh_count {0}\n'.format(count)))
        config = (SCRAPE % (pages.targets("ab", "shop"), "prometheus.aggregate.a", "") + AS_OTLP % self.enter(Server(Backend)).address +
                  AGGREGATE.replace("prometheus.remote_write", "otelcol.receiver.prometheus") % "")
        alloy = self.enter(Alloy(self.folder, config, [EXPERIMENTAL]))

        def last(name, kind):
            return metrics[name][kind]["dataPoints"][-1]
        eventually(lambda: last("q", "gauge")["asDouble"] == 10, 120, "the gauge")
        started = eventually(lambda: last("c_total", "sum")["startTimeUnixNano"], 120, "the counter")
        alloy.stop()
        alloy.start()
        count = 7
        eventually(lambda: last("c_total", "sum")["asDouble"] == 14 and last("h", "histogram")["bucketCounts"] == ["14", "0"],
                   120, "the totals")
        self.assertEqual(last("c_total", "sum")["startTimeUnixNano"], started)
        self.assertEqual(alloy.metric_sum("otelcol_receiver_prometheus_dropped_samples_total"), 0)

    @unittest.skipIf(MISSING, MISSING)
    def test_the_page_shows_each_rule(self):
        value = 5
        pages = self.enter(Pages(lambda _: f"# TYPE q gauge\nq {value}\nc_total {value}\nfaults {time.time()}\n"))
        alloy = self.start(SCRAPE % (pages.targets("abc", "shop"), "prometheus.aggregate.a", ""), 'rule {\nmatch = "q"\nby = []\n}')
        page = self.enter(Browser(self.folder))
        page.open(alloy.url("/component/prometheus.aggregate.a"))
        page.click("q", of="tbody button")
        for text in ('q{job="shop"} = 15 from 3 series', '{pod!=""} without (pod, instance)', "gauge, declared by the sender",
                     "Its values don't fit", "It has got no series"):
            page.wait_text(text)
        eventually(lambda: "faults doesn't behave like a gauge" in alloy.component("prometheus.aggregate.a")["health"]["message"])
        value = 1
        page.wait_text('q{job="shop"} = 3 from')
        page.wait(r"/c_total\s+counter, guessed from the name\s+3\s+1\s+[\d.]+ ?m?s\s+3\s+0/.test(document.body.innerText)")
        page.resize(1300, 900)
        hidden = "[...document.querySelectorAll('.aggregation .scroll')].map(box => box.scrollWidth - box.clientWidth)"
        eventually(lambda: set(page.run("return " + hidden)) == {0}, 60, "all columns to be in sight")
        self.assertEqual(page.complaints(), [])

    def test_the_page_cost_checks_queries_with_the_declared_types(self):
        pages = self.enter(Pages(lambda _: "# TYPE hits counter\nhits 5\n# TYPE thread_count gauge\nthread_count 5\n"))
        alloy = self.start(SCRAPE % (pages.targets("a"), "prometheus.remote_write.out", ""))

        def broken(name):
            url = alloy.url(f"/api/v1/cost/try?match={name}&without=pod")
            with urllib.request.urlopen(url, f"expr: sum({name})".encode(), 60) as answer:
                found = json.load(answer)
            return found["before"]["series"], found["broken"], "end_input = true" in found["text"]
        eventually(lambda: (broken("hits"), broken("thread_count")) == ((1, 1, False), (1, 0, True)), 60, "the types")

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

        def has_counted_a_life():
            """A singleton that is just moving to the second node begins at zero there, and misses the jump."""
            self.value += LIFE
            for _ in range(3):
                self.wait_for_totals(len(pods))
            return {samples[-1][1] for samples in self.totals()} & {LIFE, self.value}
        self.assertTrue(any(has_counted_a_life() for _ in range(3)))
        since = time.time() * 1000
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

    def test_totals_follow_the_singletons_that_feed_them(self):
        pods = "abcdefgh"
        pages = self.enter(Pages(lambda _: f"c_total {self.value}\n"))
        config = "".join(SCRAPE.replace('"pods"', f'"{pod}"') % (pages.targets(pod), f"prometheus.aggregate.{pod}", "lifecycle { singleton = true }") +
                         AGGREGATE.replace('"a"', f'"{pod}"') % "" for pod in pods)
        first = self.node("first", config)
        self.wait_for_totals(len(pods))
        self.value = LIFE
        self.wait_for_totals(len(pods), lambda value: value == LIFE)
        second = self.node("second", config, f"--cluster.join-addresses=127.0.0.1:{first.port}")
        self.wait_for_totals(1, lambda value: value == 0)
        second.stop()
        self.wait_for_totals(len(pods))
        for samples in self.totals():
            values = [value for _, value in samples]
            values = values[values.index(LIFE):]
            self.assertEqual(values, sorted(values, reverse=True))

    def test_a_renamed_component_is_no_second_writer(self):
        pages = self.enter(Pages(lambda _: f"c_total {self.value}\n"))
        more = "clustering { enabled = true }"
        config = SCRAPE % (pages.targets("a"), "prometheus.aggregate.a", more) + AGGREGATE % more
        renamed = config.replace("aggregate.a", "aggregate.b").replace('aggregate "a"', 'aggregate "b"')
        first = self.node("first", config)
        self.wait_for_totals(1)
        self.value = LIFE
        self.wait_for_totals(1, lambda value: value == LIFE)
        first.reload(renamed + WRITER % self.sink.write_url)
        self.value = 2 * LIFE
        self.wait_for_totals(1, lambda value: value == 2 * LIFE)
        self.value += 1
        first.reload(config + WRITER % self.sink.write_url)
        self.wait_for_totals(1, lambda value: value == 2 * LIFE + 1)
        values = [value for _, value in self.totals()[0]]
        self.assertEqual(values, sorted(values))
        second = self.node("second", renamed, f"--cluster.join-addresses=127.0.0.1:{first.port}")
        eventually(lambda: all("the same rules under another name" in node.log() for node in (first, second)), 60, "both to wait")
        first.reload(renamed + WRITER % self.sink.write_url)
        self.wait_for_totals(1)

    def test_a_second_component_with_the_same_rules_is_rolled_out(self):
        pages = self.enter(Pages(lambda _: "c_total 1\n"))
        one = AGGREGATE % "clustering { enabled = true }"
        old = self.node("old", one)
        new = self.node("new", one + one.replace('"a"', '"b"') + SCRAPE % (pages.targets("a"), "prometheus.aggregate.b", ""),
                        f"--cluster.join-addresses=127.0.0.1:{old.port}")
        self.wait_for_totals(1)
        self.assertNotIn("under another name", new.log() + old.log())

    def test_a_new_node_that_fails_to_join_sends_nothing(self):
        pages = self.enter(Pages(lambda _: "c_total 1\n"))
        config = SCRAPE % (pages.targets("a"), "prometheus.aggregate.a", "") + AGGREGATE % "clustering { enabled = true }"
        lost = self.node("lost", config, f"--cluster.join-addresses=127.0.0.1:{free_port()}")
        eventually(lambda: lost.metric_sum("alloy_prometheus_aggregate_dropped_samples_total"), 60, "samples to be dropped")
        self.assertIn("the other nodes are missing", lost.log())
        self.assertEqual(self.totals(), [])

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
