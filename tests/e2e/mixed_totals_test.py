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

    def behind_another_aggregation(self, config):
        """The results in front keep the label pod, so they stand for the raw series."""
        receiver = re.search(r"forward_to += \[(.*)\.receiver", config).group(1)
        front = (AGGREGATE % SHARED).replace('"a"', '"front"').replace('`{pod!=""}`', '"load"').replace('"pod", ', "")
        return config.replace(receiver, "prometheus.aggregate.front", 1) + front.replace("prometheus.remote_write.out", receiver)

    def roll_out_behind_another_aggregation(self, before, after, raw_pods_before, raw_pods_after):
        old = self.node("old", self.behind_another_aggregation(before))
        self.wait_for_each_pod_once([raw_pods_before])
        self.node("new", self.behind_another_aggregation(after), old)
        eventually(lambda: 0 < self.answer('load{pod=""}') < len(PODS), 60, "a sum of one member's results")
        self.assertEqual(old.stop(), 0)
        eventually(lambda: self.answer('load{pod=""}') == len(PODS) - raw_pods_after, 60, "the last sum")
        self.wait_for_each_pod_once([raw_pods_after])

    def test_a_gauge_counts_once_after_a_rollout_has_added_a_second_aggregation(self):
        self.roll_out_behind_another_aggregation(self.raw, self.summed, len(PODS), 0)

    def test_a_gauge_counts_once_after_a_rollout_has_removed_a_second_aggregation(self):
        self.roll_out_behind_another_aggregation(self.summed, self.raw, 0, len(PODS))

    def start_two_slow_nodes(self):
        """An interval has several scrapes, so a point that outlives its targets is seen."""
        self.raw = self.raw.replace("250ms", "1s")
        summed = self.summed.replace('"1s"', '"6s"').replace("250ms", "1s")
        first = self.node("first", summed)
        second = self.node("second", summed, first)
        eventually(lambda: second.metric_sum("prometheus_forwarded_samples_total"), 60, "the second node's share")
        self.wait_for_each_pod_once([0])
        return first, second

    def check_no_spike(self):
        """A scrape that a busy machine has held up counts until a whole scrape interval later."""
        times = [[at for at, _ in series["values"]] for series in self.server.query("up[1h]")]
        overlaps = [(then, late + 1) for own in times for late, then in zip(own, own[1:]) if then - late < 0.91]
        for at, value in self.server.query("sum(load)[20m:50ms]")[0]["values"]:
            self.assertLessEqual(float(value), len(PODS) + sum(begin <= at <= end for begin, end in overlaps), at)

    def test_a_sum_has_no_spike_while_a_rollout_removes_the_component(self):
        first, second = self.start_two_slow_nodes()
        self.node("new", self.raw, first)
        self.wait_for_each_pod_once(range(1, len(PODS)))
        for node in (first, second):
            self.assertEqual(node.stop(), 0)
        self.wait_for_each_pod_once([len(PODS)])
        self.check_no_spike()

    def test_a_sum_has_no_spike_while_reloads_remove_the_component(self):
        first, second = self.start_two_slow_nodes()
        for node, raw_pods in ((second, range(1, len(PODS))), (first, [len(PODS)])):
            self.assertEqual(node.reload(self.raw)[0], 200)
            self.wait_for_each_pod_once(raw_pods)
        self.check_no_spike()


if __name__ == "__main__":
    unittest.main()
