"""Tests how the singletons of a cluster are placed."""
import json
import math
import subprocess
import time
import unittest

from http_targets import Sink
from peers import ALLOY, Alloy, Story, eventually
from totals_test import AGGREGATE, EXPERIMENTAL, WRITER, Pages

SINGLETON = "lifecycle { singleton = true }"


def relabel(name, targets='[{who = "the singleton"}]', more=SINGLETON):
    return f'discovery.relabel "{name}" {{\ntargets = {targets}\n{more}\n}}\n'


def scrape(name, targets, more=SINGLETON, receiver=""):
    return (f'prometheus.scrape "{name}" {{\ntargets = [{targets}]\nforward_to = [{receiver}]\n'
            f'scrape_interval = "1s"\nscrape_timeout = "1s"\n{more}\n}}\n')


class Singletons(Story):
    def start(self, config, *args, **other_configs):
        self.nodes = {}
        for name in "abc":
            (self.folder / name).mkdir()
            join = ",".join(f"127.0.0.1:{node.port}" for node in self.nodes.values())
            node = Alloy(self.folder / name, other_configs.get(name, config),
                         [EXPERIMENTAL, "--cluster.enabled", f"--cluster.node-name={name}",
                          f"--cluster.join-addresses={join}", "--cluster.rejoin-interval=5s", *args])
            node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
            self.nodes[name] = self.enter(node)

    def runner(self, component):
        (name,) = (name for name, node in self.nodes.items()
                   if "arguments" in (found := node.component(component)) and "switched off" not in json.dumps(found["health"]))
        return name

    def test_singletons_spread_but_stay_with_those_that_they_need(self):
        config = 'prometheus.aggregate "a" { forward_to = [] }\n' + f'declare "box" {{\n{relabel("inner")}}}\n'
        for i in range(12):
            config += relabel(f"first{i}") + relabel(f"second{i}", f"discovery.relabel.first{i}.output")
            config += scrape(f"summed{i}", "", receiver="prometheus.aggregate.a.receiver") + f'box "b{i}" {{ {SINGLETON} }}\n'
        self.start(config)

        def are_placed():
            first, second, summed, boxes, inner = ([self.runner(name % i) for i in range(12)] for name in (
                "discovery.relabel.first%d", "discovery.relabel.second%d", "prometheus.scrape.summed%d",
                "box.b%d", "box.b%d/discovery.relabel.inner"))
            return set(first) == set("abc") and first == second and len(set(summed)) == 1 and boxes == inner
        eventually(are_placed, 60, "the singletons to spread", step=0.5)

        # Whichever node a rollout begins with, the new singletons run at once, and the others only once.
        for name, node in self.nodes.items():
            self.assertEqual(node.reload(config + relabel("new") + relabel("third", "discovery.relabel.first0.output"))[0], 200)
            eventually(lambda: {self.runner("discovery.relabel." + label) for label in ("new", "third", "first0")} == {name},
                       60, "the new singletons")
            self.assertEqual(node.reload(config)[0], 200)
        eventually(are_placed, 60, "the singletons to return", step=0.5)

    def test_a_node_that_stands_by_refuses_a_singleton_that_it_could_not_run(self):
        user = relabel("second", "discovery.relabel.first.output")
        self.start(relabel("first") + user, "--config.on-failure=keep")
        eventually(lambda: self.runner("discovery.relabel.first"), 60, "one node to run it", step=0.5)
        for node in self.nodes.values():
            self.assertEqual(node.reload(relabel("first", more=SINGLETON + '\nrule { regex = "(" }') + user)[0], 400)
            self.assertEqual(node.reload(relabel("first", "[]") + user)[0], 200)

    def test_a_singleton_that_was_wrong_before_refuses_no_reload_of_a_node_that_stands_by(self):
        wrong = relabel("first", more=SINGLETON + '\nrule { regex = "(" }')
        # A node that waits for a second one takes no work, and so never runs the singleton.
        node = Alloy(self.folder, wrong, [EXPERIMENTAL, "--config.on-failure=keep", "--cluster.enabled", "--cluster.wait-for-size=2"])
        node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
        self.enter(node)
        self.assertEqual(node.reload(wrong + relabel("other", more=""))[0], 200)
        self.assertEqual(node.reload(wrong.replace('"("', '"(("'))[0], 400)

    def test_the_node_of_a_large_singleton_gets_fewer_targets(self):
        pages = self.enter(Pages(lambda pod: "".join(f"m{i} 1\n" for i in range(100 if pod == "large" else 2))))
        self.start(scrape("large", pages.targets(["large"])) +
                   scrape("small", pages.targets(map(str, range(24))), "clustering { enabled = true }"), "--cluster.placement=load")

        def is_relieved():
            targets = {name: len(node.component("prometheus.scrape.small").get("debugInfo") or []) for name, node in self.nodes.items()}
            return sum(targets.values()) == 24 and targets[self.runner("prometheus.scrape.large")] <= 1
        eventually(is_relieved, 120, "the small targets to make room", step=0.5)

    def test_aggregations_that_all_nodes_remove_send_their_last_totals_and_end_their_gauges(self):
        sink = self.enter(Sink())
        pages = self.enter(Pages(lambda pod: f"{pod}_total {time.monotonic()}\n{pod}_load 1\n"))
        config = writer = WRITER % sink.write_url
        for name, interval, mode in (("often", "1s", SINGLETON), ("single", "4m", SINGLETON), ("shared", "4m", "clustering { enabled = true }")):
            config += scrape(name, pages.targets([name]), mode, f"prometheus.aggregate.{name}.receiver")
            config += AGGREGATE.replace('"a"', f'"{name}"').replace("1s", interval).replace('!=""', f'="{name}"') % mode
        self.start(writer)
        eventually(lambda: all(value == 3 for node in self.nodes.values() for name, value in node.metrics().items()
                               if name.startswith("cluster_node_peers{") and "participant" in name), 60, "the members")
        for node in self.nodes.values():
            self.assertEqual(node.reload(config)[0], 200)
        before = len(sink.values("often_load"))
        eventually(lambda: len(sink.values("often_load")) > before + 14, 120, "the sums")
        for node in self.nodes.values():
            self.assertEqual(node.reload(writer)[0], 200)
        eventually(lambda: any(map(math.isnan, sink.values("often_load")[before + 14:])), 60, "the marker")
        for name in ("single_total", "shared_total"):
            eventually(lambda: any(value > 3 for value in sink.values(name)), 60, name)

    def test_a_singleton_that_leaves_its_node_ends_its_sums(self):
        sink = self.enter(Sink())
        pages = self.enter(Pages(lambda pod: f"{pod}_load 1\n"))
        config = writer = WRITER % sink.write_url
        modes = {"single": SINGLETON, "following": ""}
        for name, mode in modes.items():
            config += scrape(name, pages.targets([name]), SINGLETON, f"prometheus.aggregate.{name}.receiver")
            config += AGGREGATE.replace('"a"', f'"{name}"') % mode
        self.start(writer, c=config)
        eventually(lambda: all(sink.values(f"{name}_load")[-2:] == [1, 1] for name in modes), 60, "the sums")
        self.assertEqual(self.nodes["c"].stop(), 0)
        eventually(lambda: all(math.isnan(sink.values(f"{name}_load")[-1]) for name in modes), 20, "the markers")

    def test_a_reference_to_a_singleton_is_explained(self):
        node = Alloy(self.folder, relabel("one") + relabel("all", "discovery.relabel.one.output", ""),
                     ["--cluster.enabled", "--cluster.advertise-address=127.0.0.1"])
        for argv, code in (([ALLOY, "validate", node.config_path], 0), (node._argv, 1)):
            done = subprocess.run(argv, capture_output=True, text=True, timeout=300)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn("discovery.relabel.one is a singleton", done.stderr)


if __name__ == "__main__":
    unittest.main()
