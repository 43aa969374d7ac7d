"""Tests that aggregations, and the savings of the page Cost, allow for the labels that components on the way read."""
import json
import time
import unittest
import urllib.request

from http_targets import Sink
from peers import Alloy, Story, eventually, free_port
from write_requests import write

READ = ("namespace", "node", "org", "owner_id", "team", "zone")

CONFIG = """
prometheus.receive_http "in" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = %d
  }
  forward_to = [routing.r.receiver]
}
declare "routing" {
  argument "to" { }
  export "receiver" { value = prometheus.relabel.tenant.receiver }
  prometheus.relabel "tenant" {
    forward_to = [argument.to.value]
    rule {
      source_labels = ["namespace"]
      target_label  = "instance"
    }
    rule {
      action      = "labelmap"
      regex       = "(owner_.*)"
      replacement = "$1"
    }
  }
}
routing "r" { to = prometheus.budget.b.receiver }
prometheus.budget "b" {
  label      = "team"
  max_series = 100
  forward_to = [prometheus.enrich.e.receiver]
}
prometheus.enrich "e" {
  targets                = [{"host" = "h", "pod" = "p"}]
  target_to_metric_match = {"host" = "node"}
  forward_to             = [prometheus.aggregate.a.receiver]
}
prometheus.aggregate "a" {
  rule {
    match   = "other"
    without = ["pod"]
  }
  forward_to = [prometheus.remote_write.out.receiver]
}
prometheus.remote_write "out" {
  endpoint {
    url = "%s"
    basic_auth {
      username = "alloy"
      password = "secret"
    }
    tenant {
      label   = "org"
      default = "nobody"
    }
    write_relabel_config {
      source_labels = ["zone"]
      regex         = "test"
      action        = "drop"
    }
    queue_config { batch_send_deadline = "100ms" }
  }
}
loki.relabel "logs" {
  forward_to = []
  rule {
    source_labels = ["pod"]
    target_label  = "name"
  }
}
"""

TENANTS = """
prometheus.receive_http "in" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = %d
  }
  forward_to = [prometheus.relabel.before.receiver]
}
prometheus.relabel "before" {
  forward_to = [sums.s.receiver]
  rule {
    source_labels = ["pod"]
    target_label  = "instance"
  }
}
declare "sums" {
  argument "to" { }
  export "receiver" { value = prometheus.aggregate.a.receiver }
  prometheus.aggregate "a" {
    interval   = "1s"
    forward_to = [argument.to.value]
    rule {
      match = "queue"
      by    = [%s]
    }
  }
}
sums "s" { to = prometheus.relabel.behind.receiver }
prometheus.relabel "behind" {
  forward_to = [prometheus.remote_write.out.receiver]
  rule {
    source_labels = ["namespace"]
    target_label  = "team"
  }
  rule {
    action = "labeldrop"
    regex  = "instance"
  }
}
prometheus.remote_write "out" {
  external_labels = {"cluster" = "east"}
  endpoint {
    url = "%s"
    tenant {
      label   = "__tenant__"
      default = "nobody"
    }
  }
}
"""


def push(port, series):
    write(f"http://127.0.0.1:{port}/api/v1/metrics/write", [(labels, [(time.time_ns() // 10**6, 1)]) for labels in series])


def ask(alloy, path):
    with urllib.request.urlopen(alloy.url("/api/v1/cost" + path), b"expr: sum(queue)" if "/" in path else None, 60) as answer:
        return json.load(answer)


def wait_until_counted(alloy, port, series):
    def is_counted():
        push(port, series)
        return ask(alloy, "")["total"]["series"] == len(series)
    eventually(is_counted, 120, "the series")


class NeededLabels(Story):
    def test_a_rule_that_removes_a_label_that_a_later_component_reads_is_named(self):
        sink = self.enter(Sink())
        port = free_port()
        alloy = self.enter(Alloy(self.folder, TENANTS % (port, "", sink.write_url), ["--stability.level=experimental"]))

        def health():
            push(port, [dict.fromkeys(("__tenant__", "namespace", "pod", "cluster"), value) | {"__name__": "queue"} for value in "ab"])
            return alloy.component("sums.s/prometheus.aggregate.a")["health"]["message"]
        doubts = ["the rule for queue adds up over the label __tenant__, which prometheus.remote_write.out reads: let the rule keep it",
                  "the rule for queue adds up over the label namespace, which prometheus.relabel.behind reads: let the rule keep it"]
        eventually(lambda: health().split("; ")[1:] == doubts, 60, "the warning")
        eventually(lambda: all(doubt in alloy.log() for doubt in doubts), 60, "the log")
        self.assertEqual(alloy.reload(TENANTS % (port, '"__tenant__", "namespace"', sink.write_url))[0], 200)
        eventually(lambda: health() == "sent the results", 60, "the end of the warning")

    def test_no_saving_removes_a_label_that_a_component_reads(self):
        sink = self.enter(Sink())
        port = free_port()
        alloy = self.enter(Alloy(self.folder, CONFIG % (port, sink.write_url), ["--stability.level=experimental"]))
        series = [dict.fromkeys(("pod", *READ), "a") | {"__name__": "queue", name: "b"} for name in ("pod", *READ)]
        series.append(series[0] | {"pod": "c"})

        wait_until_counted(alloy, port, series)
        self.assertEqual(ask(alloy, "/savings")["list"]["items"][0]["without"], ["instance", "pod"])
        text = ask(alloy, "/try?match=queue&by=job")["text"]
        for label in READ:
            self.assertIn(f'// Keep "{label}"', text)
        self.assertIn("routing.r/prometheus.relabel.tenant", text)
        self.assertNotIn('Keep "pod"', text)


if __name__ == "__main__":
    unittest.main()
