"""Tests that a total rises only by what was counted when a second component of the program has the same result."""
import time
import unittest

from http_targets import Sink
from peers import Alloy, Story, eventually
from totals_test import AGGREGATE, EXPERIMENTAL, LIFE, SCRAPE, WRITER, Pages


class TwoComponents(Story):
    def setUp(self):
        super().setUp()
        self.values = dict.fromkeys("ab", 0)
        self.pages = self.enter(Pages(lambda pod: f"c_total {self.values[pod]}\n"))
        self.sink = self.enter(Sink())

    def config(self, **component_of_pod):
        return WRITER % self.sink.write_url + "".join(AGGREGATE.replace('"a"', f'"{name}"') % "" for name in "ab") + "".join(
            SCRAPE.replace('"pods"', f'"{pod}"') % (self.pages.targets(pod, "shop"), f"prometheus.aggregate.{name}", "")
            for pod, name in component_of_pod.items())

    def samples(self):
        with self.sink.lock:
            return [sample for labels, samples in self.sink.series.items() if ("__name__", "c_total") in labels for sample in samples]

    def wait_for_samples(self, count):
        since = time.time() * 1000
        eventually(lambda: sum(at > since for at, _ in self.samples()) >= count, 120, "the total")

    def begin_with_a_long_life(self):
        alloy = self.enter(Alloy(self.folder, self.config(a="a"), [EXPERIMENTAL]))
        self.wait_for_samples(2)
        self.values["a"] = LIFE
        eventually(lambda: self.samples()[-1][1] == LIFE, 120, "the long life")
        return alloy

    def check_backend(self):
        times, values = zip(*(sample for sample in self.samples() if sample[1] == sample[1]))
        self.assertEqual(len(times), len(set(times)))
        values = [value for _, value in sorted(zip(times, values))]
        values = values[values.index(LIFE):]
        self.assertEqual(values, sorted(values, reverse=True))

    def test_only_one_of_them_sends_each_sample_and_the_other_says_so(self):
        alloy = self.begin_with_a_long_life()
        self.assertEqual(alloy.reload(self.config(a="a", b="b"))[0], 200)
        self.wait_for_samples(8)
        self.check_backend()
        eventually(lambda: "another aggregation sends the same one" in alloy.log(), 60, "the warning")

    def test_a_result_can_move_to_the_other_one_and_back(self):
        alloy = self.begin_with_a_long_life()
        for name in "ba":
            self.assertEqual(alloy.reload(self.config(a=name))[0], 200)
            self.wait_for_samples(4)
        self.check_backend()
        self.assertEqual(alloy.component("prometheus.aggregate.a")["health"]["state"], "healthy")


if __name__ == "__main__":
    unittest.main()
