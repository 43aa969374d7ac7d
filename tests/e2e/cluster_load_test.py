"""Tests --cluster.placement=load with real processes. The long story runs only with
CLUSTER_TRIAL=1, as `make cluster-trial` sets it."""
import collections
import http.server
import json
import os
import threading
import time
import unittest

from peers import Alloy, Story, eventually, http as request

SIZES = [2000] * 6 + [20] * 54
INTERVAL = 1


class Targets:
    """Serves all targets, and notes which node has asked for each one, and when."""

    def __init__(self):
        scrapes = self.scrapes = collections.defaultdict(list)
        bodies = {size: "".join(f"m{i} 1\n" for i in range(size)).encode() for size in set(SIZES)}

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                target = int(self.path.rsplit("/", 1)[1])
                scrapes[target].append((time.monotonic(), self.headers["X-Node"]))
                self.send_response(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                self.send_header("Content-Length", str(len(bodies[SIZES[target]])))
                self.end_headers()
                self.wfile.write(bodies[SIZES[target]])

            def log_message(self, *_):
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 256

            def handle_error(self, *_):
                """Nodes that are killed break their connections."""

        self.httpd = Server(("127.0.0.1", 0), Handler)

    def __enter__(self):
        threading.Thread(target=self.httpd.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.httpd.shutdown()
        self.httpd.server_close()

    def config(self, node, zones):
        targets = ", ".join(
            f'{{__address__ = "targets.test", __metrics_path__ = "/{i}", instance = "t{i}", '
            f'__zone__ = "{zones[i % len(zones)]}"}}' for i in range(len(SIZES)))
        # With a fixed address, the ring gives the same owners in each run.
        return f"""
prometheus.scrape "s" {{
  targets         = [{targets}]
  forward_to      = []
  proxy_url       = "http://127.0.0.1:{self.httpd.server_address[1]}"
  scrape_interval = "{INTERVAL}s"
  scrape_timeout  = "{INTERVAL}s"
  http_headers    = {{"X-Node" = ["{node}"]}}
  clustering {{ enabled = true }}
}}
"""

    def owners(self, since):
        """Returns each target's node, once one node has made its last two scrapes after `since`."""
        last = [self.scrapes[i][-2:] for i in range(len(SIZES))]
        if all(len(two) == 2 and two[0][0] > since and two[0][1] == two[1][1] for two in last):
            return [two[0][1] for two in last]
        return None

    def gaps(self, since):
        """Returns the times between the scrapes of each target."""
        times = [[when for when, _ in each if when > since] for each in self.scrapes.values()]
        return [later - earlier for each in times for earlier, later in zip(each, each[1:])]


class LoadStory(Story):
    def setUp(self):
        super().setUp()
        self.targets = self.enter(Targets())
        self.nodes = {}

    def start(self, name, *args, placement="load", zones=("",)):
        folder = self.folder / name
        folder.mkdir(exist_ok=True)
        join = ",".join(f"127.0.0.1:{other.port}" for other in self.nodes.values())
        node = Alloy(folder, self.targets.config(name, zones), [
            "--cluster.enabled", f"--cluster.node-name={name}", f"--cluster.placement={placement}",
            f"--cluster.join-addresses={join}", "--cluster.rejoin-interval=5s", *args])
        node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
        self.nodes[name] = self.enter(node)

    def page(self, name):
        return json.loads(request(self.nodes[name].url("/api/v1/cluster"))[1])["load"]

    def wait_until_even(self, excess_max=0.15):
        """Judges by what the targets see. Returns the owners."""
        since = time.monotonic()

        def even():
            owners = self.targets.owners(since)
            if not owners or set(owners) != set(self.nodes):
                return None
            loads = [sum(size for size, owner in zip(SIZES, owners) if owner == name)
                     for name in self.nodes]
            self.excess = max(loads) * len(loads) / sum(SIZES) - 1
            return self.excess <= excess_max and owners
        return eventually(even, 180, "even loads")

    def test_loads_become_even_unless_a_member_uses_the_ring(self):
        for name in "bcd":
            self.start(name)
        self.wait_until_even()
        for name, node in self.nodes.items():
            eventually(lambda: {f"prometheus.scrape.s t{i}" for i in range(6)}
                       == {target["name"] for target in self.page(name)["largest"][:6]},
                       180, "the largest targets on the page")
            self.assertEqual(node.metric_sum("alloy_cluster_placed_by_load"), 1)
        self.start("a", placement="ring")
        for name in "bcd":
            eventually(lambda: self.page(name)["ring_node"] == "a" and not self.page(name)["active"],
                       60, "the ring")
        self.assertIsNone(self.page("a"))
        self.wait_until_even(excess_max=3)

    def test_flags_that_would_have_no_effect_are_refused(self):
        for flags, message in (
                (["--cluster.placement=size"], 'must be ring or load, not "size"'),
                (["--cluster.node-zone=east"], "need --cluster.placement=load"),
                (["--cluster.placement=load", "--cluster.node-weight=2"], "between 10 and 1000")):
            node = self.enter(Alloy(self.folder, "", flags).start_only())
            eventually(lambda: not node.alive(), what="the refusal")
            self.assertIn(message, node.log())

    def test_targets_stay_in_their_zone(self):
        zones = ("east", "west", "nowhere")
        for name in zones[:2]:
            self.start(name, f"--cluster.node-zone={name}", zones=zones)

        def in_their_zones():
            owners = self.targets.owners(0)
            return owners and set(owners[0::3]) == {"east"} and set(owners[1::3]) == {"west"}
        eventually(in_their_zones, 120, "each target in its zone")

    @unittest.skipUnless(os.environ.get("CLUSTER_TRIAL"), "takes minutes: make cluster-trial")
    def test_loads_stay_even_through_a_leave_a_join_and_a_kill(self):
        def step(what, act, gap_max, excess_max=0.15):
            began = time.monotonic()
            act()
            self.wait_until_even(excess_max)
            took = time.monotonic() - began
            time.sleep(12)  # Further plans must keep it even.
            self.wait_until_even(excess_max)
            gaps = self.targets.gaps(began - 2 * INTERVAL)
            print(f"\n{what}: {self.excess:.1%} above the mean; even after {took:.0f} s; "
                  f"{min(gaps):.2f} to {max(gaps):.2f} s between scrapes", end="")
            self.assertLess(max(gaps), gap_max)
            self.assertGreater(min(gaps), INTERVAL / 2)

        gapless = 1.5 * INTERVAL
        step("start", lambda: [self.start(name) for name in "bcd"], gapless)
        step("leave", lambda: self.nodes.pop("c").stop(), gapless)
        step("join", lambda: self.start("a"), gapless)
        # One of four nodes must have two of the six large targets.
        step("fourth node", lambda: self.start("e"), gapless, excess_max=0.25)
        step("kill -9 of the coordinator", lambda: self.nodes.pop("a").kill(), 10)


if __name__ == "__main__":
    unittest.main()
