"""Tests that the caches which regular expressions fill while they search follow the memory limit."""
import random
import unittest

from peers import Alloy, Story, eventually
from products_test import MIB, peak_bytes

LIMIT = 128 * MIB


class PatternCaches(Story):

    def test_the_caches_of_patterns_fit_into_the_limit(self):
        self.search_with_patterns(20, lines=2000)

    def test_the_caches_of_hundreds_of_patterns_fit_too(self):
        self.search_with_patterns(400, lines=100)

    def search_with_patterns(self, count, lines):
        rng = random.Random(1)
        lines = "".join("".join(rng.choices("0123456789abc ", k=200)) + "\n" for _ in range(lines))
        (self.folder / "a.log").write_text(lines + "123 timeout0\n")
        stages = "".join("stage.drop { expression = `\\d{3}.{0,40}timeout%d` }\n" % i for i in range(count))
        config = """loki.source.file "f" {
          targets    = [{__path__ = "%s/a.log"}]
          forward_to = [loki.process.p.receiver]
        }
        loki.process "p" {
          forward_to = []
          %s
        }""" % (self.folder, stages)
        alloy = self.enter(Alloy(self.folder, config, wrap=["env", f"GOMEMLIMIT={LIMIT}"]))
        eventually(lambda: alloy.metric_sum("loki_process_dropped_lines_total") == 1, 120, "the last line", step=0.5)
        self.assertEqual(alloy.metric_sum("alloy_loki_process_too_costly_lines_total"), 0)
        self.assertTrue(alloy.alive())
        # The limit is nine tenths of what a control group would allow.
        self.assertLess(peak_bytes(alloy.child.pid), LIMIT / 0.9)


if __name__ == "__main__":
    unittest.main()
