"""Tests that the savings of the page Cost spare the labels that components on the way read."""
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


class NeededLabels(Story):
    def test_no_saving_removes_a_label_that_a_component_reads(self):
        sink = self.enter(Sink())
        port = free_port()
        alloy = self.enter(Alloy(self.folder, CONFIG % (port, sink.write_url), ["--stability.level=experimental"]))
        series = [dict.fromkeys(("pod", *READ), "a") | {"__name__": "queue", name: "b"} for name in ("pod", *READ)]
        series.append(series[0] | {"pod": "c"})

        def ask(path):
            with urllib.request.urlopen(alloy.url("/api/v1/cost" + path), b"expr: sum(queue)" if path else None, 60) as answer:
                return json.load(answer)

        def is_counted():
            write(f"http://127.0.0.1:{port}/api/v1/metrics/write", [(labels, [(time.time_ns() // 10**6, 1)]) for labels in series])
            return ask("")["total"]["series"] == len(series)
        eventually(is_counted, 120, "the series")
        self.assertEqual(ask("/savings")["list"]["items"][0]["without"], ["instance", "pod"])
        text = ask("/try?match=queue&by=job")["text"]
        for label in READ:
            self.assertIn(f'// Keep "{label}"', text)
        self.assertIn("routing.r/prometheus.relabel.tenant", text)
        self.assertNotIn('Keep "pod"', text)


if __name__ == "__main__":
    unittest.main()
