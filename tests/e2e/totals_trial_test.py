"""Sends raw and aggregated series to a real Prometheus through seeded faults. totals_oracle.py compares each second.

ALLOY_TOTALS_ROUNDS asks for the long form (`make totals-trial`), and ALLOY_TOTALS_SEED for other faults."""
import collections
import concurrent.futures
import contextlib
import itertools
import math
import os
import random
import signal
import sys
import threading
import time
import unittest

from http_targets import Sink
from peers import Alloy, Prometheus, Story, eventually, free_port, has
from switchboard import Switchboard
from totals_oracle import MAX_DELAY, RANGE, History, Oracle
from totals_test import EXPERIMENTAL, RECEIVE, WRITER, Pages
from write_requests import write

SEED = int(os.environ.get("ALLOY_TOTALS_SEED", 1))
ROUNDS = int(os.environ.get("ALLOY_TOTALS_ROUNDS", 0))
JOBS = [f"job{number}" for number in range(6)]
BOUNDS = [2, 4, 8, 16]
MAX_OVERLAP = 5
Outcome = collections.namedtuple("Outcome", "verdicts faults diary")

SCRAPE = """
prometheus.scrape "pods" {
  targets                    = [%s]
  forward_to                 = [prometheus.relabel.pods.receiver]
  scrape_interval            = "500ms"
  scrape_timeout             = "500ms"
  track_timestamps_staleness = true
  clustering { enabled = true }
}
prometheus.relabel "pods" {
  forward_to = [prometheus.remote_write.raw.receiver, %s.receiver]  // No kill leaves a sample only in the results.
  rule {
    source_labels = ["pod"]
    regex         = ".+"
    action        = "keep"
  }
}
"""

AGGREGATE = """
prometheus.aggregate "a" {
  interval      = "1s"
  max_delay     = "%ds"
  max_overlap   = "%ds"
  replica_label = "replica"
  forward_to    = [prometheus.remote_write.out.receiver]
  rule {
    match = `{pod=~".+", pod!="%s"}`
    by    = ["job"]
  }
  clustering { enabled = %s }
}
"""


class Pod:
    def __init__(self, job, name, chance):
        self.job, self.name = job, name
        self.bucket_rates = [1000 * chance.randint(1, 9) for _ in BOUNDS]
        self.rate = sum(self.bucket_rates)
        self.zero = time.time() - 100_000
        self.is_failing = self.is_late = self.has_ended = False
        self.replicas = ["a"]
        self.unsent = []
        self.arrivals = []  # For each push, the time of the sample before it, and when it was taken.

    def series(self, time_ms):
        counts = [int(rate * max(time_ms / 1000 - self.zero, 0)) for rate in self.bucket_rates]
        buckets = zip([*BOUNDS, "+Inf"], itertools.accumulate([*counts, 0]))
        return [({"__name__": "req_total"}, sum(counts)), ({"__name__": "load"}, self.rate),
                *(({"__name__": "classic_bucket", "le": str(bound)}, count) for bound, count in buckets),
                ({"__name__": "native"}, counts)]


class Trial(contextlib.ExitStack):
    """Each job has two pods that are scraped, one that is pushed, and one that a pair of replicas pushes."""

    def __init__(self, folder, names, events, is_cluster=True, has_timestamps=True):
        super().__init__()
        folder.mkdir()
        self.folder, self.names, self.events, self.is_cluster = folder, list(names), events, is_cluster
        self.has_timestamps = has_timestamps
        self.chance = random.Random(SEED)
        self.pods, self.upsets, self.stops, self.seams, self.diary = [], [], [], [], []
        self.scraped = [self.new_pod(job, self.chance) for job in JOBS * 2]
        self.pushed = [self.new_pod(job, self.chance) for job in JOBS * 2]
        for pod in self.pushed[len(JOBS):]:
            pod.replicas = ["a", "b"]
        self.pushed_raw, self.nodes, self.addresses = {}, {}, {}
        self.overlap = 0
        self.mixed_since = math.inf
        self.ports = collections.defaultdict(free_port)
        self.receiver = self.names[0]
        self.is_over = threading.Event()

    def new_pod(self, job, chance):
        self.pods.append(Pod(job, f"pod{len(self.pods)}", chance))
        return self.pods[-1]

    def page(self, slot):
        pod, now = self.scraped[int(slot)], time.time_ns() // 10**6
        stamp = f" {now}" if self.has_timestamps else ""
        return None if pod.is_failing or not self.pushed[-1].arrivals else "".join(
            f'{labels["__name__"]}{{pod="{pod.name}",le="{labels.get("le", "")}"}} {value}{stamp}\n'
            for labels, value in pod.series(now)[:-1])

    def start(self):
        self.pages = self.enter_context(Pages(self.page))
        self.sink = self.enter_context(Sink())
        self.server = self.enter_context(Prometheus(self.folder, "secret", flags=["--enable-feature=native-histograms"]))
        self.network = self.enter_context(Switchboard())
        self.pusher = threading.Thread(target=self.push, daemon=True)
        self.callback(self.is_over.set)
        with self.upset("first start"):
            for name in self.names:
                self.add_node(name)
            self.wait_for_members(self.nodes.values())
            self.pusher.start()

    def config(self, name, passing=""):
        targets = ", ".join(f'{{__address__ = "{self.pages.address}", __metrics_path__ = "/{slot}", job = "{pod.job}"}}'
                            for slot, pod in enumerate(self.scraped))
        writers = WRITER % self.server.write_url + WRITER.replace('"out"', '"raw"').replace("100ms", "1s") % self.sink.write_url
        if name not in self.names:
            return SCRAPE % (targets, "prometheus.remote_write.out") + writers
        return (SCRAPE % (targets, "prometheus.aggregate.a") + writers + RECEIVE % self.ports[name] +
                AGGREGATE % (MAX_DELAY, self.overlap, passing, str(self.is_cluster).lower()))

    def add_node(self, name):
        (self.folder / name).mkdir(exist_ok=True)
        node = Alloy(self.folder / name, self.config(name), [EXPERIMENTAL])
        if self.is_cluster:
            join = ",".join(self.addresses[other] for other in self.nodes)
            # Behind the switchboard, the port of a node that was killed doesn't refuse connections.
            self.addresses[name] = self.network.add(node) if Trial.split in self.events else f"127.0.0.1:{node.port}"
            node._argv += ["--cluster.enabled", f"--cluster.node-name={name}", f"--cluster.join-addresses={join}",
                           f"--cluster.advertise-address={self.addresses[name]}", "--cluster.rejoin-interval=5s"]
        self.nodes[name] = self.enter_context(node)

    def push(self):
        now = time.time_ns() // 10**6
        while not self.is_over.wait(0.25):
            # Like a sender with a queue, it leaves out no sample when it has been held up.
            while now + 500 <= time.time() * 1000:
                now += 500
                for pod in self.pushed:
                    self.take_samples(pod, now)
            pods = [pod for pod in self.pushed if pod.unsent and not pod.is_late]
            series = [one for pod in pods for one in pod.unsent]
            with contextlib.suppress(OSError):
                # The buckets of a histogram travel in different requests.
                for is_first in (True, False) if series else ():
                    write(f"http://127.0.0.1:{self.ports[self.receiver]}/api/v1/metrics/write",
                          [one for one in series if (one[0].get("le") in ("2", "8")) == is_first])
                for pod in pods:
                    pod.arrivals.append((pod.unsent[0][1][0][0] / 1000 - 0.5, time.time()))
                    pod.unsent = []

    def take_samples(self, pod, now):
        own = {"job": pod.job, "pod": pod.name}
        for labels, value in pod.series(now):
            self.pushed_raw.setdefault(tuple(sorted({**labels, **own}.items())), []).append((now, value))
        for replica in pod.replicas:
            at = now - 200 * (replica == "b")
            pod.unsent += [({**labels, **own, "replica": replica}, [(at, value)]) for labels, value in pod.series(at)]

    def sent_until(self):
        query = " or ".join(f'label_replace(min by (job) (timestamp({name}{{pod=""}})), "of", "{name}", "", "")'
                            for name in ("req_total", "load", "classic_bucket"))
        times = [float(series["value"][1]) for series in self.server.query(query)]
        return min(times) if len(times) == 3 * len(JOBS) else 0

    def settle(self, seconds=0):
        """Waits until all results have reached a time after now."""
        end = time.time() + seconds
        eventually(lambda: self.sent_until() > end, 60, "the results", step=0.5)

    def wait_for_members(self, nodes):
        def agree():
            for node in nodes if self.is_cluster else ():
                seen = sum(value for name, value in node.metrics().items()
                           if name.startswith("cluster_node_peers{") and "participant" in name)
                assert seen == len(nodes), f"{node.folder.name} sees {seen:g} of {len(nodes)}: {node.log()[-3000:]}"
            return True
        eventually(agree, 60, "the members", step=0.5)

    @contextlib.contextmanager
    def upset(self, reason):
        began = self.sent_until()
        yield
        self.wait_for_members(self.nodes.values())
        self.settle()
        self.upsets.append((reason, (began, time.time())))

    def trouble_pods(self, chance=None):
        chance = chance or self.chance
        jobs = chance.sample(range(len(JOBS)), len(JOBS))
        self.scraped[jobs[0]].has_ended = True
        self.scraped[jobs[0]] = self.new_pod(JOBS[jobs[0]], chance)
        for pod in (self.scraped[jobs[1]], self.pushed[jobs[2]]):
            pod.zero = time.time()
        failing, late, pair = self.scraped[jobs[3]], self.pushed[jobs[4]], self.pushed[len(JOBS) + jobs[5]]
        failing.is_failing = late.is_late = True
        length = chance.choice([2, 2, 2, MAX_DELAY * 0.6] if ROUNDS else [2])
        for replica in "ba":
            pair.replicas = [replica]
            time.sleep(length)
        failing.is_failing = late.is_late = False
        pair.replicas = ["a", "b"]

    def change_rule(self):
        pod = self.chance.choice(self.scraped)
        for passing in (pod.name, ""):
            for name, node in self.nodes.items():
                assert node.reload(self.config(name, passing))[0] == 200
            self.settle(1)

    def victim(self):
        """Returns a node and the others. In a cluster, the one that takes the pushes stays."""
        node = self.nodes[self.chance.choice(self.names[1:] or self.names)]
        return node, [other for other in self.nodes.values() if other is not node]

    def restart(self):
        node, _ = self.victim()
        assert node.stop() == 0
        node.start()
        self.wait_for_members(self.nodes.values())

    def first_restart(self):
        """The node can't know yet that its disk lasts."""
        began = self.sent_until()
        self.restart()
        self.stops.append((began, time.time()))

    def replace(self, name):
        """Starts a node with a new name and an empty disk, and then stops the old one, as a Deployment does."""
        self.names[self.names.index(name)] = successor = name + "x"
        self.add_node(successor)
        self.wait_for_members(self.nodes.values())
        self.receiver = self.names[0]
        assert self.nodes.pop(name).stop() == 0
        self.wait_for_members(self.nodes.values())

    def roll_out(self):
        for name in self.names[:None if ROUNDS else 1]:
            self.replace(name)

    def roll_out_without_cluster(self):
        self.overlap = MAX_OVERLAP
        with self.upset("nothing was handed over"):
            began = time.time()
            self.replace(self.names[0])
            self.seams.append((began, time.time() + MAX_OVERLAP))
            self.settle(MAX_OVERLAP)

    def restart_amid_trouble(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            trouble = pool.submit(self.trouble_pods, random.Random(self.chance.random()))
            self.restart()
            trouble.result()

    def kill(self):
        node, others = self.victim()
        with self.upset("a node was killed"):
            node.kill()
            if self.chance.random() < 0.7:
                self.wait_for_members(others)
            node.start()

    def split(self):
        node, others = self.victim()
        with self.upset("a node was cut off"), self.network.without(node):
            self.wait_for_members(others)
            self.settle(2)

    def pause(self):
        node, others = self.victim()
        with self.upset("a node was taken for dead") if others else contextlib.nullcontext():
            node.child.send_signal(signal.SIGSTOP)
            time.sleep(4)
            self.wait_for_members(others)
            node.child.send_signal(signal.SIGCONT)

    def mix(self):
        self.mixed_since = min(self.mixed_since, time.time())
        self.add_node("stranger")
        self.wait_for_members(self.nodes.values())
        self.settle(1)
        assert self.nodes.pop("stranger").stop() == 0
        self.wait_for_members(self.nodes.values())

    def run(self):
        with self:
            began = math.ceil(time.time())
            self.start()
            events = [event for _ in range(ROUNDS) for event in self.chance.sample(self.events, len(self.events))] or self.events
            if not self.is_cluster:
                # After a rollout, the next stop would be a first one again.
                events = [Trial.first_restart, *events, *([Trial.roll_out_without_cluster] if ROUNDS else [])]
            for event in events:
                self.settle(3 * RANGE if ROUNDS else 3)
                self.diary.append(f"second {time.time() - began:.0f}: {event.__name__}")
                event(self)
            self.settle(RANGE + 3)
            steps = range(began, int(self.sent_until()) - 1)
            self.settle()
            eventually(lambda: all(self.has_raw(pod, steps[-1] + 1) for pod in self.scraped), 60, "the raw samples")
            self.is_over.set()
            self.pusher.join()
            oracle = Oracle(self.server, self.write_raw(), self, steps)
            oracle.judge()
            oracle.check_replaced(self.mixed_since)
            return Outcome(oracle.verdicts, oracle.faults, self.diary)

    def has_raw(self, pod, since):
        with self.sink.lock:
            return all(any(ms > since * 1000 and value == value for ms, value in samples)
                       for labels, samples in self.sink.series.items() if ("pod", pod.name) in labels)

    def write_raw(self):
        """Prometheus takes the raw series only in order, which a node that returns from a crash doesn't keep."""
        with self.sink.lock:
            raw = [(dict(labels), sorted(dict(samples).items()))
                   for labels, samples in {**self.sink.series, **self.pushed_raw}.items()]
        write(self.server.write_url, [({**labels, "__name__": "raw_" + labels["__name__"]}, samples) for labels, samples in raw])
        passed = {series["metric"]["pod"]: {at for at, _ in series["values"]}
                  for series in self.server.query('req_total{pod!=""}[1h]')}
        return [History(pod, own, passed.get(pod.name, ()), self) for pod in self.pods
                if (own := {(labels["__name__"], labels.get("le")): samples for labels, samples in raw if labels["pod"] == pod.name})]


def run_trial(*arguments):
    return Trial(*arguments).run()


@unittest.skipUnless(has("prometheus", "htpasswd"), "needs prometheus and htpasswd")
class EveryStep(Story):
    def test_results_agree_with_the_raw_series(self):
        events = [Trial.trouble_pods, Trial.change_rule, Trial.pause, Trial.kill, Trial.restart]
        events += [Trial.restart_amid_trouble] if ROUNDS else []
        trials = {"alone": ("a", events, False),
                  "cluster": ("abc", [*(events if ROUNDS else [Trial.kill, Trial.restart]), Trial.roll_out, Trial.mix])}
        if ROUNDS:
            trials["split"] = ("abc", [Trial.split])  # The nodes need up to 75 s to notice one.
            trials["one replica"] = ("a", [Trial.trouble_pods, Trial.roll_out])
            trials["alone, without timestamps"] = (*trials["alone"], False)
            # A node that wakes scrapes beside its successor. The values may then be in another order than the times
            # of the scrapes, which makes the raw answer itself a spike.
            awake = [event for event in trials["cluster"][1] if event is not Trial.pause]
            trials["cluster, without timestamps"] = ("abc", awake, True, False)
        with concurrent.futures.ProcessPoolExecutor(len(trials)) as pool:
            runs = {name: pool.submit(run_trial, self.folder / name, *plan) for name, plan in trials.items()}
        for name, run in runs.items():
            with self.subTest(name):
                verdicts, faults, diary = run.result()
                print(f"seed {SEED}, {name}: {dict(verdicts)}", file=sys.stderr)
                self.assertEqual(len(faults), 0, "\n".join(["", *diary, *faults[::1 + len(faults) // 20]]))
                self.assertGreater(verdicts["equal to raw"], max(100, 500 * ROUNDS))
                excused = sum(verdicts[name] for name in ("late", "mixed at a stop", "not handed over"))
                self.assertLess(excused, verdicts.total() / 10)


if __name__ == "__main__":
    unittest.main()
