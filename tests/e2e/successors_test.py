"""Tests that a node that stops doesn't leave before it knows who takes over its work and its totals."""
import socket
import time
import unittest

from peers import Alloy, Story, eventually

WAIT_MAX = 4


class Successors(Story):
    def node(self, name, config, *args):
        (self.folder / name).mkdir()
        node = Alloy(self.folder / name, config, ["--cluster.enabled", f"--cluster.node-name={name}", *args])
        node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
        self.addCleanup(lambda: node.alive() and node.kill())
        node.start_only()
        return node

    def pair(self, config):
        old = self.node("old", "")
        old.wait_ready()
        new = self.node("new", config, f"--cluster.join-addresses=127.0.0.1:{old.port}", "--cluster.rejoin-interval=1s")
        eventually(lambda: "peers=new,old" in old.log(), 120, "the new node to join")
        return old, new

    def seconds_to_stop(self, node):
        began = time.monotonic()
        node.stop()
        return time.monotonic() - began

    def test_it_waits_for_a_node_that_is_joining(self):
        silent = self.enter(socket.create_server(("127.0.0.1", 0)))
        old, _ = self.pair('remote.http "never" {\nurl = "http://%s:%d"\npoll_frequency = "1h"\npoll_timeout = "10m"\n}' % silent.getsockname())
        self.assertGreaterEqual(self.seconds_to_stop(old), WAIT_MAX)

    def test_it_waits_until_a_crashed_node_is_removed(self):
        old, new = self.pair("")
        eventually(lambda: any(name.startswith("cluster_node_peers{") and '"participant"' in name and count == 2
                               for name, count in old.metrics().items()), 120, "both to take part")
        new.kill()
        eventually(lambda: "connections are refused" in old.log() or "Marking new as failed" in old.log(), 120, "the refusal")
        seconds = self.seconds_to_stop(old)
        self.assertTrue(seconds >= WAIT_MAX or "Marking new as failed" in old.log(), old.log())


if __name__ == "__main__":
    unittest.main()
