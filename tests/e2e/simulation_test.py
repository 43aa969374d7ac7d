"""Runs random graphs of real components through outages, slow and refusing backends, reloads,
renames, stops, kills and full disks. An oracle outside the program holds each acknowledgement as an
obligation.

A seed decides the graph and the events. ALLOY_SIMULATION_SEEDS=100-400 runs other seeds than the few
of every change, ALLOY_SIMULATION_FLOODS=1 adds floods of requests, and ALLOY_SIMULATION_KEEP=1 leaves
the folders of failed rounds."""
import collections
import concurrent.futures
import contextlib
import os
import random
import re
import shutil
import subprocess
import time
import unittest

from peers import ALLOY, Alloy, Story, eventually, free_port, http
from simulated_graph import Graph
from simulated_peers import Backend, Client

FIRST, LAST = map(int, os.environ.get("ALLOY_SIMULATION_SEEDS", "1-12").split("-"))
ROUNDS_AT_ONCE = 4
EVENTS = 6
FLOOD_REQUESTS = 12_000  # More than any queue holds by default.
FLAGS = ["--stability.level=experimental"]


class Round:
    """One graph with its clients and its backend, and all that happened to it."""

    def __init__(self, seed, folder, processes):
        self.chance = random.Random(seed)
        self.graph = Graph(self.chance)
        self.backend = processes.enter_context(Backend())
        self.port = free_port()
        self.events = []
        self.undecided = set()  # The spans that tail sampling may have held at a kill.
        for destination in self.graph.destinations:
            destination.port = free_port()
        if gateway := "".join(one.gateway_text(self.backend.address) for one in self.graph.destinations):
            (folder / "gateway").mkdir()
            processes.enter_context(Alloy(folder / "gateway", gateway))
        self.alloy = Alloy(folder, self.config(), args=FLAGS)
        self.alloy.storage.mkdir()
        self.has_own_disk = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=96m", "tmpfs", self.alloy.storage],
                                           stderr=subprocess.DEVNULL).returncode == 0
        if self.has_own_disk:
            processes.callback(subprocess.run, ["umount", "-l", self.alloy.storage])
        processes.enter_context(self.alloy)
        self.clients = {one.signal: Client(one.signal, self.port, random.Random(seed)) for one in self.graph.pipelines}
        for client in self.clients.values():
            client.thread.start()
            processes.callback(client.ending.set)

    def config(self):
        return self.graph.text(self.port, self.backend.address)

    def books(self, name):
        """Returns {component: sum} of one of the metrics that all components have."""
        sums = collections.Counter()
        for series, value in self.alloy.metrics().items():
            if series.startswith(name + "{"):
                sums[re.search('component_id="([^"]*)"', series)[1]] += value
        return sums

    def is_healthy(self):
        return http(self.alloy.url("/-/healthy"))[0] == 200

    def has(self, *events):
        return any(event.split()[0] in events for event in self.events)

    def play(self):
        # Rounds with few kinds of events allow the oracle fewer excuses.
        kinds = [self.change_mood] * 3 + self.chance.sample(
            [self.reload, self.rename, self.stop, self.kill, self.fill_disk], self.chance.randrange(3))
        if os.environ.get("ALLOY_SIMULATION_FLOODS") and self.chance.random() < 0.2:
            self.flood()
        for _ in range(EVENTS):
            self.chance.choice(kinds)()
            time.sleep(self.chance.uniform(0.2, 2))

    def change_mood(self, mood=None):
        destination = self.chance.choice(self.graph.destinations)
        # Behind the gateway, 413 and 429 would become codes of gRPC that OTLP calls final.
        moods = ("down", "down", "slow", "well", "rejecting") + (() if destination.is_grpc else ("busy", "small"))
        self.backend.moods[destination.name] = mood = mood or self.chance.choice(moods)
        self.events.append(f"{mood} {destination.name}")
        return destination

    def reload(self):
        self.events.append("reload")
        marker = f'discovery.relabel "r{len(self.events)}" {{\ntargets = []\n}}\n'
        assert self.alloy.reload(self.config() + marker)[0] == 200

    def rename(self):
        destination = self.chance.choice(self.graph.destinations)
        self.events.append(f"rename {destination.name}")
        destination.renames += 1
        assert self.alloy.reload(self.config())[0] == 200

    def stop(self):
        self.events.append("stop")
        assert self.alloy.stop() == 0
        self.alloy.start()

    def kill(self):
        self.events.append("kill")
        self.alloy.kill()
        for pipeline in self.graph.pipelines:
            if pipeline.has("tail_sampling"):
                self.undecided.update(range(self.clients["traces"].sent))
        self.alloy.start()

    def fill_disk(self):
        if not self.has_own_disk:
            return
        self.events.append("full")
        filler = self.alloy.storage / "filler"
        with contextlib.suppress(OSError), open(filler, "wb", buffering=0) as file:
            while file.write(bytes(1 << 16)):
                pass
        time.sleep(self.chance.uniform(0.5, 2))
        filler.unlink()

    def flood(self):
        """One backend is away for very many requests, and its neighbours must go on."""
        dead = self.change_mood("down")
        self.events.append("flood")
        client = self.clients[dead.signal]
        client.pause, goal = 0, client.sent + FLOOD_REQUESTS
        eventually(lambda: client.sent >= goal, 100, "the flood to be sent")
        client.pause = 0.03
        pipeline = next(one for one in self.graph.pipelines if one.signal == dead.signal)
        for neighbour in pipeline.destinations:
            if neighbour is not dead and pipeline.has("batch"):
                eventually(lambda: max(self.backend.settled(neighbour.name), default=0) >= goal,
                           what=f"{neighbour.name} to get data while {dead.name} is down")

    def stay_down(self):
        """Health is red exactly while nothing can leave."""
        assert self.is_healthy()
        dead = self.change_mood("down")
        eventually(lambda: not self.is_healthy(), 40, f"{dead.id} to be unhealthy", step=1)
        health = self.alloy.component(dead.id)["health"]
        assert health["state"] == "unhealthy", health

    def recover(self):
        self.backend.moods.clear()
        for client in self.clients.values():
            client.ending.set()
            client.thread.join()
            eventually(lambda: client.send(1), what=f"{client.signal} to be taken again")
        for one in self.graph.destinations:
            last = self.clients[one.signal].acknowledged[-1]
            eventually(lambda: last in self.backend.settled(one.name) or not self.clients[one.signal].send(1)
                       or max(self.backend.settled(one.name)) > last, what=f"data to flow to {one.name} again", step=0.5)
        eventually(lambda: sum(self.books("alloy_data_waiting").values()) == 0, what="nothing to wait")
        eventually(self.is_healthy, what="all components to be healthy")
        self.send_what_was_left()

    def send_what_was_left(self):
        """A renamed component leaves its queue behind. That is said, and a command sends it."""
        storage = f"--storage.path={self.alloy.storage}"
        for one in self.graph.destinations:
            for former in (f"{one.id.rsplit('_', 1)[0]}_{i}" for i in range(one.renames)):
                listed = subprocess.run([ALLOY, "tools", "storage", "list", storage], capture_output=True, text=True).stdout
                if not re.search(rf"\| {re.escape(former)} +\| +[1-9]", listed):
                    continue
                eventually(lambda: re.search(f"no longer exists.*{former}", self.alloy.log()), what=f"a warning of {former}")
                sent = subprocess.run([ALLOY, "tools", "storage", "send", storage, *FLAGS, f"--through={one.id}", former,
                                       self.alloy.config_path], capture_output=True, text=True, timeout=200)
                assert sent.returncode == 0, sent.stderr

    def broken_promises(self):
        lost, out = self.books("alloy_data_lost_total"), self.books("alloy_data_out_total")
        return [f"{one.name}: {what}" for pipeline in self.graph.pipelines for one in pipeline.destinations
                for what in self.judge(pipeline, one, lost, out)]

    def judge(self, pipeline, destination, lost, out):
        client = self.clients[pipeline.signal]
        with self.backend.lock:
            arrived, rejected = list(self.backend.arrived[destination.name]), set(self.backend.rejected[destination.name])
        counters_are_whole = not self.has("stop", "kill", "rename")
        missing = set(client.acknowledged) - set(arrived) - rejected
        if pipeline.signal == "traces":
            missing -= self.undecided
        # While its neighbours take data, an output that is too far behind loses its oldest.
        may_overflow = len(pipeline.destinations) > 1 and self.has("flood")
        counted = sum(count for component, count in lost.items() if pipeline.signal in component)
        if missing and not (may_overflow and (len(missing) <= counted or not counters_are_whole)):
            yield f"{len(missing)} acknowledged items are missing, {counted:g} were counted: {sorted(missing)[:10]}"
        if any(not 0 <= number < client.sent for number in arrived):
            yield "items were invented"
        # A batch processor can't know what became of the batches that were under way to a renamed output.
        may_repeat = self.has("kill") or (destination.renames > 0 and pipeline.has("batch"))
        # A stop has five seconds, and repeats the request that a slow backend hasn't answered by then.
        may_repeat |= self.has("stop") and f"slow {destination.name}" in self.events
        if len(arrived) > len(set(arrived)) and not may_repeat:
            copies = [number for number, count in collections.Counter(arrived).items() if count > 1]
            yield f"{len(arrived) - len(set(arrived))} copies arrived without a kill: {copies[:10]}"
        acknowledged = set(client.acknowledged)
        firsts = [number for number in dict.fromkeys(arrived) if number in acknowledged]
        is_ordered = destination.keeps_order and destination.renames == 0 and not pipeline.has("tail_sampling")
        if is_ordered and firsts != sorted(firsts):
            yield f"the order changed: {[pair for pair in zip(firsts, firsts[1:]) if pair[0] > pair[1]][:5]}"
        if counters_are_whole and out[destination.id] != len(arrived):
            yield f"{len(arrived)} items arrived, but the books say {out[destination.id]:g}"
        if counters_are_whole and not may_overflow and lost[destination.id] != len(rejected):
            yield f"{len(rejected)} items were rejected, but the books say {lost[destination.id]:g}"


class Simulation(Story):

    def run_round(self, seed, story=Round.play):
        """Returns what went wrong, or nothing."""
        folder = self.folder / str(seed)
        folder.mkdir()
        with contextlib.ExitStack() as processes:
            one = Round(seed, folder, processes)
            try:
                story(one)
                one.recover()
                with contextlib.suppress(AssertionError):  # The last answers may be under way.
                    eventually(lambda: not one.broken_promises(), 4, step=0.5)
                problems = one.broken_promises()
            except (AssertionError, OSError) as error:
                problems = [repr(error)[:1500]]
            if problems and os.environ.get("ALLOY_SIMULATION_KEEP"):
                shutil.copytree(folder, f"{self.folder}-{seed}")
        shutil.rmtree(folder, ignore_errors=True)
        return problems and "\n  ".join([f"seed {seed}: {one.graph}", f"events: {', '.join(one.events)}", *problems])

    def test_what_was_acknowledged_arrives(self):
        with concurrent.futures.ThreadPoolExecutor(ROUNDS_AT_ONCE + 1) as pool:
            rounds = [pool.submit(self.run_round, -FIRST, Round.stay_down)]
            rounds += [pool.submit(self.run_round, seed) for seed in range(FIRST, LAST + 1)]
            failures = [one.result() for one in rounds if one.result()]
        self.assertFalse(bool(failures), "\n" + "\n".join(failures))


if __name__ == "__main__":
    unittest.main()
