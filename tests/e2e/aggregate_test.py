"""Tests prometheus.aggregate beside a real Prometheus that gets the raw and the aggregated series,
and the page "Cost" that leads to its rules."""
import os
import time
import unittest

from browser import MISSING, Browser
from http_targets import Quiet, Server
from peers import Alloy, Prometheus, Story, eventually, has

CONFIG = """
prometheus.scrape "pods" {
  targets         = [%(targets)s]
  forward_to      = [prometheus.aggregate.shop.receiver]
  scrape_interval = "250ms"
  scrape_timeout  = "250ms"
  clustering { enabled = true }
}
prometheus.aggregate "shop" {
  interval   = "1s"
  forward_to = [prometheus.remote_write.out.receiver]
  rule {
    match      = `{__name__=~"latency_.*"}`
    by         = ["job"]
    prefix     = "all:"
    keep_input = true
  }
  clustering { enabled = true }
}
prometheus.remote_write "out" {
  endpoint {
    url = "%(url)s"
    basic_auth {
      username = "alloy"
      password = "secret"
    }
    queue_config { batch_send_deadline = "100ms" }
  }
}
"""


class Pods(Server):
    """Serves a histogram for each pod at /<pod>. It only changes when the test says so."""

    def __init__(self):
        self.counts = {}  # Each pod has fast and slow requests.
        outer = self

        class Handler(Quiet):
            def do_GET(self):
                fast, slow = outer.counts.get(self.path[1:], (0, 0))
                self.answer(200, (f'latency_bucket{{le="1"}} {fast}\nlatency_bucket{{le="2"}} {fast + slow}\n'
                                  f'latency_bucket{{le="+Inf"}} {fast + slow}\nlatency_count {fast + slow}\n').encode())

        super().__init__(Handler)


def rise(samples):
    """Returns what increase() finds in a series before it extrapolates."""
    values = [float(value) for _, value in samples]
    return sum(now if now < before else now - before for before, now in zip(values, values[1:]))


@unittest.skipUnless(has("prometheus", "htpasswd"), "needs prometheus and htpasswd")
class BesidePrometheus(Story):
    def setUp(self):
        super().setUp()
        self.server = self.enter(Prometheus(self.folder, "secret"))
        self.pods = self.enter(Pods())
        self.names = ["a", "b", "c", "d"]
        self.served = 0

    def config(self):
        targets = (f'{{__address__ = "{self.pods.address}", __metrics_path__ = "/{name}", pod = "{name}", '
                   f'job = "job{number}"}}' for number, name in enumerate(self.names))
        return CONFIG % {"targets": ", ".join(targets), "url": self.server.write_url}

    def node(self, name, *args):
        (self.folder / name).mkdir()
        node = Alloy(self.folder / name, self.config(), ["--stability.level=experimental", *args])
        if args:
            node._argv += [f"--cluster.node-name={name}", f"--cluster.advertise-address=127.0.0.1:{node.port}"]
        return self.enter(node)

    def increase(self, name):
        return sum(rise(series["values"]) for series in self.server.query(f"{name}[1h]"))

    def wait_for_scrapes(self):
        since = time.time()
        eventually(lambda: {series["metric"]["pod"] for series in self.server.query(
            f"timestamp(latency_count) > {since}")} >= set(self.names), 120, "a scrape of each pod")

    def serve_requests(self):
        for number, name in enumerate(self.names):
            fast, slow = self.pods.counts.get(name, (0, 0))
            self.pods.counts[name] = (fast + 10, slow + number)
            self.served += 10 + number

    def check_agreement(self):
        self.wait_for_scrapes()
        eventually(lambda: min(map(self.increase, ("latency_count", "all:latency_count"))) >= self.served, 120,
                   "all requests to be counted")
        for name in ("latency_count", 'latency_bucket{le=~"1|1.0"}', 'latency_bucket{le="+Inf"}'):
            eventually(lambda: self.increase("all:" + name) == self.increase(name), 60, f"{name} to agree")
        self.assertEqual(self.increase("all:latency_count"), self.served)

    def test_totals_go_on_through_churn_resets_restarts_and_kills(self):
        node = self.node("alone")
        self.check_agreement()
        self.serve_requests()
        self.check_agreement()

        self.pods.counts["a"] = (0, 0)
        self.names[1] = "e"
        self.assertEqual(node.reload(self.config())[0], 200)
        self.wait_for_scrapes()
        self.serve_requests()
        self.check_agreement()

        for end in (node.kill, node.stop):
            end()
            self.serve_requests()
            node.start()
            self.check_agreement()
        self.assertEqual(self.server.query("resets(all:latency_count[1h]) > 0"), [])

        # Prometheus extrapolates each series to the ends of the range, so the two only nearly agree.
        raw, merged = (float(self.server.query(
            f"histogram_quantile(0.95, sum by (le) (increase({name}[1h])))")[0]["value"][1])
            for name in ("latency_bucket", "all:latency_bucket"))
        self.assertAlmostEqual(raw, merged, delta=0.25)

    def test_totals_go_on_while_a_cluster_changes(self):
        first = self.node("first", "--cluster.enabled")
        self.wait_for_scrapes()
        self.serve_requests()
        self.check_agreement()
        second = self.node("second", "--cluster.enabled", f"--cluster.join-addresses=127.0.0.1:{first.port}")
        eventually(lambda: second.metric_sum("alloy_prometheus_aggregate_input_series") > 0, 120,
                   "the second node to get work")
        self.serve_requests()
        self.check_agreement()
        first.stop()
        self.serve_requests()
        self.check_agreement()


@unittest.skipIf(MISSING, MISSING)
class CostPage(Story):
    def test_the_page_leads_from_the_largest_metric_to_a_rule(self):
        # ALLOY_COST_SERIES=1000000 tries the page at full size.
        series = int(os.environ.get("ALLOY_COST_SERIES", 2000))
        body = "".join(f'requests_total{{code="{i % 4}",user="{i // 4}"}} 1\n' for i in range(series // 10)).encode()

        class Handler(Quiet):
            def do_GET(self):
                self.answer(200, body)

            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.answer(200, b"")

        peer = self.enter(Server(Handler))
        targets = ", ".join(f'{{__address__ = "{peer.address}", pod = "{pod}"}}' for pod in range(10))
        interval = f'"{1 + series // 100000}s"'
        alloy = self.enter(Alloy(self.folder, f"""
            prometheus.scrape "shop" {{
              targets         = [{targets}]
              forward_to      = [prometheus.remote_write.out.receiver]
              scrape_interval = {interval}
              scrape_timeout  = {interval}
            }}
            prometheus.remote_write "out" {{
              endpoint {{ url = "http://{peer.address}/" }}
            }}"""))
        page = self.enter(Browser(self.folder))
        page.open(alloy.url("/cost"))
        page.wait_text(f"{series:,}")
        page.click("requests_total", of="tbody button")
        for label in ("user", "pod"):
            page.wait(f"(box => box && (box.click(), true))(document.querySelector('[aria-label=\"Try without {label}\"]'))")
            page.wait(f"location.search.includes('{label}')")
        page.wait_text(f"{series:,} series would become 4")
        self.assertIn('without = ["user", "pod"]', page.text())
        self.assertEqual(page.complaints(), [])


if __name__ == "__main__":
    unittest.main()
