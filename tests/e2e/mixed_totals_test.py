"""Tests that a gauge counts once in a real Prometheus while its target moves between a node that aggregates it and one that doesn't."""
import json
import re
import time
import unittest

from peers import Alloy, Prometheus, Story, eventually, has, http
from totals_test import AGGREGATE, EXPERIMENTAL, SCRAPE, WRITER, Pages

SHARED = "clustering { enabled = true }"
PODS = [f"pod{number}" for number in range(40)]


@unittest.skipUnless(has("prometheus", "htpasswd"), "needs prometheus and htpasswd")
class MemberWithoutAggregation(Story):
    def setUp(self):
        super().setUp()
        # A series that nobody ends must outlast the patience of the test.
        self.server = self.enter(Prometheus(self.folder, "secret", flags=["--query.lookback-delta=1h"]))
        targets = self.enter(Pages(lambda _: "load 1\n")).targets(PODS, "shop")
        writer = WRITER % self.server.write_url
        aggregate = (AGGREGATE % (SHARED + '\nmax_delay = "2s"')).replace('`{pod!=""}`', '"load"')
        self.rule = re.search(r"rule \{.*?\n  \}", aggregate, re.S).group()
        self.raw = SCRAPE % (targets, "prometheus.remote_write.out", SHARED) + writer
        self.summed = SCRAPE % (targets, "prometheus.aggregate.a", SHARED) + aggregate + writer

    def node(self, name, config, *peers):
        (self.folder / name).mkdir()
        join = ",".join(f"127.0.0.1:{peer.port}" for peer in peers)
        node = Alloy(self.folder / name, config,
                     [EXPERIMENTAL, "--cluster.enabled", f"--cluster.node-name={name}", f"--cluster.join-addresses={join}"])
        node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
        return self.enter(node)

    def answer(self, query):
        return sum(float(series["value"][1]) for series in self.server.query(query))

    def wait_for_each_pod_once(self, raw_pods):
        since = time.time()
        eventually(lambda: self.answer(f'count(timestamp(load{{pod!=""}}) > {since})') in raw_pods and
                   self.answer("sum(load)") == len(PODS), 60, "each pod to count once", step=0.25)

    def test_a_gauge_counts_once_after_the_last_member_with_the_aggregation_stops(self):
        some = range(1, len(PODS))
        old = self.node("old", self.raw)
        self.wait_for_each_pod_once([len(PODS)])
        new = self.node("new", self.summed.replace("rule {", "rule {\nend_input = true"), old)
        eventually(lambda: self.answer('load{pod=""}'), 60, "a sum")
        self.wait_for_each_pod_once(some)

        self.assertEqual(new.stop(), 0)
        self.wait_for_each_pod_once([len(PODS)])

    def test_a_gauge_counts_once_after_a_rollout_has_added_the_aggregation(self):
        old = self.node("old", self.raw)
        self.wait_for_each_pod_once([len(PODS)])
        self.node("new", self.summed, old)
        self.wait_for_each_pod_once(range(1, len(PODS)))
        self.assertEqual(old.stop(), 0)
        self.wait_for_each_pod_once([0])

    def test_a_gauge_that_the_other_member_has_dropped_gets_no_marker(self):
        drop = 'write_relabel_config {\nsource_labels = ["__name__"]\nregex = "load"\naction = "drop"\n}\nbasic_auth'
        old = self.node("old", self.raw.replace("basic_auth", drop))
        eventually(lambda: self.answer("count(up)") == len(PODS), 60, "the scrapes")
        self.node("new", self.summed, old)
        eventually(lambda: self.answer("count_over_time(load[1h])") >= 3, 60, "the sums")
        status, body = http(self.server.write_url.replace("/write", "/series?match[]=load"), auth=("alloy", "secret"))
        self.assertEqual((status, len(json.loads(body)["data"])), (200, 1))

    def test_a_sum_has_no_spike_while_a_rollout_removes_the_rule(self):
        old = self.node("old", self.summed)
        self.wait_for_each_pod_once([0])
        self.node("new", self.summed.replace(self.rule, ""), old)
        self.wait_for_each_pod_once(range(1, len(PODS)))
        self.assertEqual(old.stop(), 0)
        self.wait_for_each_pod_once([len(PODS)])
        self.assertEqual(self.answer("max_over_time(sum(load)[3m:20ms])"), len(PODS))


if __name__ == "__main__":
    unittest.main()
