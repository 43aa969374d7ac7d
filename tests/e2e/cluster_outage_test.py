"""Tests that a real Prometheus refuses nothing when work moves in a cluster while it is down.

Each target is a tenant, since the nodes then have most to tell each other. Prometheus ignores the header."""
import unittest

from http_targets import CountingTarget
from peers import Alloy, Prometheus, Story, eventually

TARGETS = 24
CONFIG = """
prometheus.scrape "s" {{
  targets         = [for i in range({targets}) : {{__address__ = "{target}", group = to_string(i)}}]
  forward_to      = [prometheus.aggregate.a.receiver]
  scrape_interval = "5s"
  scrape_timeout  = "5s"
  clustering {{ enabled = true }}
}}
prometheus.aggregate "a" {{
  forward_to = [prometheus.remote_write.w.receiver]
  interval   = "5s"
  max_delay  = "5s"
  rule {{
    match = "e2e_bulk"
    by    = ["group"]
    type  = "counter"
  }}
  clustering {{ enabled = true }}
}}
prometheus.remote_write "w" {{
  endpoint {{
    url = "{url}"
    basic_auth {{
      username = "alloy"
      password = "secret"
    }}
    tenant {{
      label      = "group"
      keep_label = true
    }}
    queue_config {{
      batch_send_deadline = "100ms"
      min_backoff         = "{backoff}"
      max_backoff         = "{backoff}"
    }}
  }}
}}
"""


def pending(node):
    return node.metric_sum("prometheus_remote_storage_samples_pending")


class ClusterOutage(Story):
    def node(self, name, backoff, *flags):
        (self.folder / name).mkdir()
        config = CONFIG.format(targets=TARGETS, target=self.target.address, url=self.prometheus.write_url,
                               backoff=backoff)
        node = Alloy(self.folder / name, config,
                     ["--stability.level=experimental", "--cluster.enabled", f"--cluster.node-name={name}", *flags])
        node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
        return self.enter(node)

    def wait_for_rounds(self, count):
        goal = self.target.served + count * TARGETS
        eventually(lambda: self.target.served >= goal, 60, f"{count} scrapes of each target")

    def test_a_join_and_a_restart_lose_nothing(self):
        self.target = self.enter(CountingTarget(series=3))
        self.prometheus = Prometheus(self.folder, "secret")
        self.addCleanup(self.prometheus.__exit__)
        # The node with the newer samples is the first to notice that the backend is back.
        first = self.node("first", "4s")
        self.wait_for_rounds(3)
        second = self.node("second", "50ms", f"--cluster.join-addresses=127.0.0.1:{first.port}")
        eventually(lambda: pending(second) > 0, 60, "samples on the second node")
        self.wait_for_rounds(2)
        self.assertEqual(second.stop(), 0)
        self.wait_for_rounds(1)
        second.start()
        self.wait_for_rounds(2)
        self.prometheus.start()
        eventually(lambda: pending(first) == 0, 60, "the first backlog to leave")
        eventually(lambda: pending(second) == 0, 60, "the second backlog to leave")
        for node in (first, second):
            self.assertNotIn("non-recoverable error", node.log())
        for name in ("e2e_scrapes_total", "e2e_bulk"):
            counts = self.prometheus.query(f"count_over_time({name}[1h]) >= 4")
            self.assertEqual(len(counts), TARGETS, name)


if __name__ == "__main__":
    unittest.main()
