"""Runs random graphs of real components through outages, slow and refusing backends, reloads, refused
reloads, renames, stops, kills, full disks and losses of power. An oracle outside the program holds each acknowledgement
as an obligation.

A seed decides the graph and the events.

    ALLOY_SIMULATION_SEEDS=100-400  runs other seeds than the few of every change
    ALLOY_SIMULATION_MINUTES=60     runs seeds from the first one on for this long
    ALLOY_SIMULATION_FLOODS=1       adds floods of requests
    ALLOY_SIMULATION_KEEP=1         leaves the folders of failed rounds
"""
import collections
import concurrent.futures
import contextlib
import copy
import itertools
import json
import os
import random
import re
import shutil
import socket
import subprocess
import sys
import time
import unittest

from peers import Alloy, Story, eventually, free_port, http
from simulated_disk import Disk
from simulated_graph import Graph
from simulated_oracle import Account, books_of, uncounted
from simulated_peers import Backend, Client

FIRST, LAST = map(int, os.environ.get("ALLOY_SIMULATION_SEEDS", "1-14").split("-"))
MINUTES = float(os.environ.get("ALLOY_SIMULATION_MINUTES", 0))
ROUNDS_AT_ONCE = 5
EVENTS = 7
LONG_OUTAGE_EVERY = 40  # One of so many seeds waits for a component to become unhealthy.
PATIENCE = 60  # A component is healthy for so many seconds of an outage.
FLOOD_REQUESTS = 12_000  # More than any queue holds by default.
UNDER_WAY_SECONDS = 3  # So long after an answer, the program has surely noted it.
FLAGS = ["--stability.level=experimental"]


class Round:
    """One graph with its clients and its backend, and all that happened to it."""

    def __init__(self, seed):
        self.seed = seed
        self.chance = random.Random(seed)
        # Rounds with few kinds of events allow the oracle fewer excuses. The first kind is sure to happen.
        kinds = [self.lose_power, self.reload, self.rename, self.stop, self.lose_power, self.kill, self.fill_disk]
        self.kinds = [kinds[seed % len(kinds)], *self.chance.sample(kinds, self.chance.randrange(3))]
        has_fsync = self.chance.random() < (0.7 if self.lose_power in self.kinds else 0.1)
        self.graph = Graph(("storage", "flag")[seed % 2] * has_fsync, self.chance)
        self.keeps = seed % 3 == 0  # It runs with --config.on-failure=keep.
        self.events = []
        self.problems = []
        self.troubled_since = {}  # When the backend of a signal had its first bad mood.
        self.progress = []  # Each is a time, and the oldest item of each signal that was open then.

    def start(self, folder, processes):
        self.backend = processes.enter_context(Backend([one.name for one in self.graph.destinations], self.seed))
        processes.callback(self.backend.recover)
        self.port = free_port()
        for destination in self.graph.destinations:
            destination.port = free_port()
        if gateway := "".join(one.gateway_text(self.backend.address) for one in self.graph.destinations):
            (folder / "gateway").mkdir()
            processes.enter_context(Alloy(folder / "gateway", gateway))
        self.disk = processes.enter_context(Disk(folder))
        flags = FLAGS + ["--config.on-failure=keep"] * self.keeps + ["--storage.fsync"] * (self.graph.fsync == "flag")
        self.alloy = processes.enter_context(Alloy(folder, self.config(), flags, self.disk.path, self.disk.watched))
        self.clients = {one.signal: Client(one.signal, self.port, random.Random(self.seed)) for one in self.graph.pipelines}
        self.accounts = [Account(self.graph.pipeline_of(one), one, self.clients[one.signal], self.backend.endpoints[one.name])
                         for one in self.graph.destinations]
        for client in self.clients.values():
            client.thread.start()
            processes.callback(client.ending.set)

    def config(self):
        return self.graph.text(self.port, self.backend.address)

    def has(self, *events):
        return any(event.split()[0] in events for event in self.events)

    def play(self):
        if self.seed % LONG_OUTAGE_EVERY == 5:
            return self.stay_down()
        # Noting the syncs of a flood would take too long.
        if os.environ.get("ALLOY_SIMULATION_FLOODS") and self.seed % 10 == 0 and not self.graph.fsync:
            self.flood()
        events = self.chance.choices([self.change_mood] * 3 + [self.pile_up] + self.kinds, k=EVENTS - 1)
        events.insert(self.chance.randrange(1, EVENTS), self.kinds[0])
        if self.keeps:
            for position in (EVENTS - 1, 2):
                events.insert(position, self.refuse_reload)
        for event in events:
            event()
            time.sleep(self.chance.uniform(0.2, 2))
            self.check_health()
            self.note_progress()

    def note_progress(self):
        """Outputs may share a position, so the slowest one counts. A full disk has no room for positions."""
        oldest = {signal: min(one.oldest_open() for one in self.accounts if one.pipeline.signal == signal)
                  for signal in self.clients}
        if not self.disk.is_full():
            self.progress.append((time.monotonic(), oldest))

    def change_mood(self, mood=None, destination=None):
        destination = destination or self.chance.choice(self.graph.destinations)
        # Behind the gateway, 413 and 429 would become codes of gRPC that OTLP calls final.
        moods = ("down", "down", "slow", "flaky", "hanging", "well", "rejecting") + ("busy", "small") * (not destination.is_grpc)
        mood = mood or self.chance.choice(moods)
        self.events.append(f"{mood} {destination.name}")
        self.troubled_since.setdefault(destination.signal, time.monotonic())
        self.backend.endpoints[destination.name].set_mood(mood)
        return destination

    def pile_up(self):
        """A backlog of many requests meets a backend that lets them overtake each other."""
        destination = self.change_mood("down")
        self.events.append("backlog")
        self.clients[destination.signal].large_requests = 5
        time.sleep(1)
        self.change_mood(self.chance.choice(("slow", "flaky")), destination)

    def reload(self):
        self.events.append("reload")
        marker = f'discovery.relabel "r{len(self.events)}" {{\ntargets = []\n}}\n'
        assert self.alloy.reload(self.config() + marker)[0] == 200

    def refuse_reload(self):
        """The file renames, redirects and removes destinations, and one of its components fails. The oracle
        excuses nothing for it."""
        graph = copy.deepcopy(self.graph)
        for pipeline in graph.pipelines:
            pipeline.renames += self.chance.randrange(2)
            pipeline.destinations = self.chance.sample(pipeline.destinations, max(1, len(pipeline.destinations) - 1))
            pipeline.destinations[0].renames += self.chance.randrange(2)
        mistake = self.chance.choice(("port", "file", "certificate"))
        self.events.append(f"refused {mistake}")
        with socket.create_server(("127.0.0.1", free_port())) as holder:
            taken = holder.getsockname()[1]
            text = graph.text(taken if mistake == "port" else self.port, f"127.0.0.1:{taken}")
            missing = self.alloy.folder / "missing"
            text += {"port": "", "file": f'local.file "f" {{\nfilename = "{missing}"\n}}\n',
                     # This only fails when the load is applied.
                     "certificate": f'http {{\ntls {{\ncert_file = "{missing}"\nkey_file = "{missing}"\n}}\n}}\n'}[mistake]
            status, answer = self.alloy.reload(text)
        assert status == 400 and "the former configuration goes on" in answer, answer
        self.alloy.config_path.write_text(self.config())

    def rename(self):
        renamed = self.chance.choice(self.graph.destinations + [one for one in self.graph.pipelines if one.has("batch")])
        self.events.append(f"rename {renamed.id}")
        with self.ending([one for one in self.accounts if renamed in (one.destination, one.pipeline)]):
            renamed.renames += 1
            assert self.alloy.reload(self.config())[0] == 200

    def stop(self):
        self.events.append("stop")
        with self.ending(self.accounts):
            assert self.alloy.stop() == 0
        self.alloy.start()

    @contextlib.contextmanager
    def ending(self, accounts):
        """Surrounds the orderly end of components. They have to say if a request got no answer."""
        answered, log_start = [one.answered() for one in accounts], len(self.alloy.log())
        yield
        warnings = "".join(re.findall("stopping without an answer.*", self.alloy.log()[log_start:]))
        for account, before in zip(accounts, answered):
            was_unanswered = any(f".{name}_" in warnings for name in (account.destination.name, account.pipeline.signal))
            account.note_end(before, was_unanswered, self.disk.is_full())

    def kill(self):
        self.events.append("kill")
        since = time.monotonic() - UNDER_WAY_SECONDS
        oldest = next((oldest for at, oldest in reversed(self.progress) if at < since), {})
        self.alloy.kill()
        for account in self.accounts:
            account.note_kill(oldest.get(account.pipeline.signal, 0))
        self.alloy.start()

    def lose_power(self):
        if self.chance.random() < 0.7:  # Without an outage, little is on the disk.
            self.change_mood("down")
            time.sleep(0.5)
        written = self.chance.choice((0, 0, 0.5, 0.9))
        self.events.append(f"power {written}")
        self.alloy.kill()
        for account in self.accounts:
            account.note_loss_of_power()
        self.disk.lose_power(random.Random(self.seed), written)
        self.alloy.start()

    def fill_disk(self):
        """The disk stays full during the next events, until this one comes again."""
        if self.disk.is_full():
            self.events.append("free")
            self.disk.free()
        elif self.disk.can_fill:
            self.events.append("full")
            self.disk.fill()

    def flood(self):
        """One backend is away for very many requests. Its neighbours go on if they have positions of their own."""
        dead = self.change_mood("down")
        self.events.append("flood")
        client = self.clients[dead.signal]
        client.pause, goal = 0, client.sent + FLOOD_REQUESTS
        eventually(lambda: client.sent >= goal, 100, "the flood to be sent")
        client.pause = 0.03
        pipeline = self.graph.pipeline_of(dead)
        for neighbour in pipeline.destinations:
            if neighbour is not dead and pipeline.has("batch"):
                eventually(lambda: max(self.backend.endpoints[neighbour.name].settled(), default=0) >= goal,
                           what=f"{neighbour.name} to get data while {dead.name} is down")

    def unhealthy(self):
        """Returns {component: message}."""
        components = json.loads(http(self.alloy.url("/api/v0/web/components"))[1])
        return {one["localID"]: one["health"]["message"] for one in components if one["health"]["state"] == "unhealthy"}

    def check_health(self):
        """No component is unhealthy before an outage has lasted."""
        unhealthy = self.unhealthy()
        lasting = [signal for signal, since in self.troubled_since.items() if time.monotonic() - since >= PATIENCE]
        for component, message in unhealthy.items():
            assert any(word in component for word in lasting), f"{component} is unhealthy: {message}"

    def stay_down(self):
        """The one destination that delivers nothing is unhealthy, and says why and how much waits."""
        dead = self.change_mood("down")
        others = [self.change_mood("flaky", one) for one in self.graph.destinations if one is not dead]
        while time.monotonic() < self.troubled_since[dead.signal] + PATIENCE:
            self.check_health()
            time.sleep(1)
        eventually(lambda: re.search(r"cannot deliver to .*\(waiting: [1-9]", self.unhealthy()[dead.id]),
                   what=f"{dead.id} to be unhealthy", step=1)
        assert [http(self.alloy.url(path))[0] for path in ("/-/healthy", "/-/healthy?all")] == [200, 500]
        unhealthy = self.unhealthy()
        assert not any(one.id in unhealthy for one in others), unhealthy

    def recover(self):
        self.disk.free()
        self.backend.recover()
        for client in self.clients.values():
            client.ending.set()
            client.thread.join()
        self.let_everything_arrive()
        eventually(lambda: http(self.alloy.url("/-/healthy?all"))[0] == 200, what="all components to be healthy")

    def let_everything_arrive(self):
        for client in self.clients.values():
            eventually(lambda: client.send(1), what=f"{client.signal} to be taken again")
        for one in self.accounts:
            eventually(lambda: one.client.acknowledged[-1] in one.endpoint.settled(), 60,
                       f"data to flow to {one.destination.name} again")
        eventually(lambda: not any(books_of(self.alloy)["waiting"].values()), 60, "nothing to wait")

    def broken_promises(self):
        books, are_whole = books_of(self.alloy), not self.has("stop", "kill", "power", "rename")
        return [f"{one.destination.name}: {what}" for one in self.accounts
                for what in (*one.broken_promises(), *one.wrong_books(books, are_whole))]

    def uncounted(self):
        """Whatever has happened before, each component counts a further item."""
        before = books_of(self.alloy)
        self.let_everything_arrive()
        return settled(lambda: [what for one in self.graph.pipelines for what in uncounted(one, before, books_of(self.alloy))])


def settled(find_problems):
    """Returns the problems that stay. The last answers may still be under way at first."""
    with contextlib.suppress(AssertionError):
        eventually(lambda: not find_problems(), 4, step=0.5)
    return find_problems()


class Simulation(Story):

    def run_round(self, seed):
        """Returns the round, with what went wrong in `problems`."""
        folder = self.folder / str(seed)
        folder.mkdir()
        one = Round(seed)
        with contextlib.ExitStack() as processes:
            one.start(folder, processes)
            try:
                one.play()
                one.recover()
                one.problems = settled(one.broken_promises) or one.uncounted()
            except (AssertionError, OSError) as error:
                one.problems = [repr(error)[:1500]]
            if one.problems:
                print(f"seed {seed}: {one.graph}", f"events: {', '.join(one.events)}", *one.problems, sep="\n  ", flush=True)
            if one.problems and os.environ.get("ALLOY_SIMULATION_KEEP"):
                one.alloy.__exit__()
                one.disk.free()
                shutil.copytree(one.disk.path, shutil.copytree(folder, f"{self.folder}-{seed}") + "/storage")
        shutil.rmtree(folder, ignore_errors=True)
        return one

    def test_what_was_acknowledged_arrives(self):
        began = time.monotonic()
        seeds = itertools.count(FIRST)
        played, events, excuses, failed = [], collections.Counter(), collections.Counter(), []

        def work():
            for seed in seeds:
                if time.monotonic() > began + MINUTES * 60 if MINUTES else seed > LAST:
                    return
                one = self.run_round(seed)
                played.append(seed)
                events.update(event.split()[0] for event in one.events)
                for account in one.accounts:
                    excuses.update(account.excuses_used())
                failed.extend([seed] if one.problems else [])

        with concurrent.futures.ThreadPoolExecutor(ROUNDS_AT_ONCE) as pool:
            for worker in [pool.submit(work) for _ in range(ROUNDS_AT_ONCE)]:
                worker.result()
        print(f"seeds {FIRST}-{max(played)} in {(time.monotonic() - began) / 60:.1f} minutes: {dict(events)}")
        print(f"of {excuses.pop('items')} items, these needed an excuse: {dict(excuses)}")
        self.assertEqual(failed, [], "these seeds have failed, as printed above")

    def test_the_disk_forgets_what_was_not_synced(self):
        disk = self.enter(Disk(self.folder))
        program = """if True:
            import os
            def write(name, text, is_synced):
                with open(name, "a") as file:
                    print(text, end="", file=file, flush=True)
                    is_synced and os.fdatasync(file.fileno())
            write("kept", "synced", True), write("kept", " and more", False), write("empty", "text", False)
            write("deleted", "comes back", True)
            os.fsync(os.open(".", os.O_RDONLY))
            write("nameless", "synced", True), os.remove("deleted")"""
        subprocess.run([*disk.watched, sys.executable, "-c", program], cwd=disk.path, check=True)
        for _ in range(2):
            disk.lose_power(random.Random(), written=0)
            self.assertEqual({path.name: path.read_text() for path in disk.path.iterdir()},
                             {"kept": "synced", "empty": "", "deleted": "comes back"})


if __name__ == "__main__":
    unittest.main()
