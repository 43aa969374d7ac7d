"""Tests that a backend sees no more series than prometheus.budget allows when the budget moves in a cluster."""
import math
import shutil
import time
import unittest

from http_targets import Sink
from peers import Alloy, Story, eventually
from totals_test import EXPERIMENTAL, SCRAPE, WRITER, Pages


class Places(Story):
    def setUp(self):
        super().setUp()
        self.sink = self.enter(Sink())

    def node(self, name, config, *args):
        (self.folder / name).mkdir()
        node = Alloy(self.folder / name, config + WRITER % self.sink.write_url,
                     [EXPERIMENTAL, "--cluster.enabled", f"--cluster.node-name={name}", *args])
        node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
        return self.enter(node)

    def flooded_budget(self, more=""):
        """Returns a configuration whose budget is offered new series in each scrape."""
        pages = self.enter(Pages(lambda _: "".join(f'flood{{id="{time.time_ns()}-{n}"}} 1\n' for n in range(20))))
        return (SCRAPE % (pages.targets("a"), "prometheus.budget.b", more) + 'prometheus.budget "b" {\nlabel = "job"\n'
                f'max_series = 10\nforward_to = [prometheus.remote_write.out.receiver]\n{more}\n}}\n')

    def check_flood(self):
        """Waits until a later scrape has passed the budget, and checks that only the first one has got places."""
        since = time.time() * 1000

        def floods():
            with self.sink.lock:
                if any(at > since and value == 20 for labels, samples in self.sink.series.items()
                       if ("__name__", "scrape_samples_scraped") in labels for at, value in samples):
                    count = sum(("__name__", "flood") in labels for labels in self.sink.series)
                    return count >= 10 and count
        self.assertEqual(eventually(floods, 120, "a scrape"), 10)

    def test_the_places_of_a_singleton_budget_move_with_it(self):
        config = self.flooded_budget("lifecycle { singleton = true }")
        first = self.node("first", config)
        self.check_flood()
        second = self.node("second", config, f"--cluster.join-addresses=127.0.0.1:{first.port}")
        eventually(lambda: (self.folder / "second/storage/alloy_copies").exists(), 120, "the copy")
        first.stop()
        self.check_flood()
        second.stop()
        second._argv.remove(f"--cluster.join-addresses=127.0.0.1:{first.port}")
        shutil.rmtree(self.folder / "second/storage/prometheus.budget.b", ignore_errors=True)
        second.start()
        self.check_flood()

    def test_series_that_move_into_the_overflow_of_another_node_end(self):
        pages = self.enter(Pages(lambda _: "placed 1\nrefused 1\n"))
        config = (SCRAPE % (pages.targets("a"), "prometheus.budget.b", "clustering { enabled = true }")
                  + 'prometheus.relabel "excess" {\nforward_to = [prometheus.remote_write.out.receiver]\n'
                  'rule {\nsource_labels = ["__name__"]\ntarget_label = "__name__"\nreplacement = "over_$1"\n}\n}\n'
                  'prometheus.budget "b" {\nlabel = "job"\nmax_series = %d\n'
                  'forward_to = [prometheus.remote_write.out.receiver]\noverflow_to = [prometheus.relabel.excess.receiver]\n}\n')
        first = self.node("first", config % 1)
        eventually(lambda: self.sink.values("placed"), 120, "a scrape")
        second = self.node("second", config % 0, f"--cluster.join-addresses=127.0.0.1:{first.port}")
        eventually(lambda: (self.folder / "second/storage/alloy_copies").exists(), 120, "the copy")
        first.stop()
        eventually(lambda: any(map(math.isnan, self.sink.values("placed"))), 120, "the marker")
        self.assertEqual(self.sink.values("refused"), [])

        # A marker just before the first sample keeps a total from counting the time in which the series has passed.
        def is_marked():
            with self.sink.lock:
                samples = dict(one for labels, own in self.sink.series.items() if ("__name__", "over_placed") in labels
                               for one in own)
            return any(math.isnan(value) and samples.get(at + 1) == 1 for at, value in samples.items())
        # The target may have arrived before the copy was read, so it arrives once more.
        self.assertEqual(second.reload(second.config_path.read_text().replace('scrape "', 'scrape "new_'))[0], 200)
        eventually(is_marked, 120, "the marker in the overflow")


if __name__ == "__main__":
    unittest.main()
