"""Gives every type of component that takes targets more of them than its memory limit has room for."""
import json
import re
import tempfile
import unittest

from manual_examples import ENDS, ManualExamples
from peers import Alloy, eventually
from products_test import MIB, peak_bytes
from refusals_test import FLAGS, PAGES
from standing_memory_test import Page

LIMIT = 96 * MIB
TARGETS = 25_000
ARGUMENT = r"^\| `(\w+)` \| `list\((?:target|map\(string\))\)` \|.*\| (?:yes|no) \|$"
DISCOVERY = f"""
discovery.http "d" {{ url = "http://ADDRESS" }}
discovery.relabel "last" {{
  targets = discovery.http.d.targets
  rule {{
    action        = "keep"
    source_labels = ["name"]
    regex         = "n{TARGETS - 1}|n{TARGETS}"
  }}
}}
"""


def target(number, folder):
    """Has the labels by which any type tells its targets apart."""
    labels = {"__path__": f"{folder}/{number}.log", "__meta_docker_container_id": f"{number:064}", "__container_id__": f"{number:064}",
              "__process_pid__": str(100_000 + number), "name": f"n{number}", "service_name": f"s{number}",
              "__pod_namespace__": "a", "__pod_name__": f"p{number}", "__pod_container_name__": "c", "__pod_uid__": f"u{number}"}
    return {"targets": [f"127.0.{number // 250}.{number % 250 + 1}:1"], "labels": labels}


class ManyTargets(ManualExamples):
    def config_of(self, page, argument):
        block = re.sub(rf"^\t{argument} *= (\[\{{?\n.*?^\t}}?\]|[^\n]*)$|^\ttarget [^\n]*\{{$.*?^\t\}}$", "", self.example_of(page), flags=re.M | re.S)
        return ENDS + block.replace("{", f"{{\n{argument} = discovery.http.d.targets\n", 1)

    def await_rest(self, alloy, last):
        """Only a fault can make the peak too high, so a look that comes too early can't fail the test."""
        eventually(lambda: f'"n{last}"' in json.dumps(alloy.component("discovery.relabel.last")["exports"]), what="the targets")
        peaks = []
        eventually(lambda: peaks.append(peak_bytes(alloy.child.pid)) or len(peaks) > 5 and peaks[-1] - peaks[-6] < MIB, what="a rest", step=0.2)
        # The limit is nine tenths of what a control group would allow.
        self.assertLess(peaks[-1], LIMIT / 0.9)

    def test_the_memory_limit_holds_and_a_stop_is_quick(self):
        if self.has_run_alone():
            return
        wrap = [*self.environment(), f"GOMEMLIMIT={LIMIT}"]
        for number in range(TARGETS + 1):
            (self.folder / f"{number}.log").touch()
        first, second = (self.enter(Page(json.dumps([target(i, self.folder) for i in numbers]), "application/json")).address
                         for numbers in (range(TARGETS), [TARGETS]))
        takers = [(page, argument) for page in sorted(PAGES.glob("*.*.md")) for argument in re.findall(ARGUMENT, page.read_text(), re.M)]
        self.assertGreater(len(takers), 15)
        for page, argument in takers:
            config = DISCOVERY + self.config_of(page, argument)
            with self.subTest(page.stem), Alloy(tempfile.mkdtemp(dir=self.folder), config.replace("ADDRESS", first), FLAGS[1:], wrap=wrap) as alloy:
                self.await_rest(alloy, TARGETS - 1)
                self.assertEqual(alloy.reload(config.replace("ADDRESS", second))[0], 200)
                self.await_rest(alloy, TARGETS)
                if page.stem in ("loki.source.docker", "loki.source.kubernetes"):
                    eventually(lambda: "containers have gone while they waited" in alloy.log())
                    self.assertGreater(alloy.metric_sum(page.stem.replace(".", "_") + "_log_gaps_total"), TARGETS / 2)
                self.assertEqual(alloy.stop(), 0, alloy.log()[-1000:])


if __name__ == "__main__":
    unittest.main()
