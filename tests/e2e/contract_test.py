"""Edits, restarts and kills random pipelines while their backends are down, and holds what arrives against the
contract in contract/oracle.py.

    ALLOY_CONTRACT_SEEDS=100-400     runs other seeds than the few of every change
    ALLOY_CONTRACT_MINUTES=60        runs seeds from the first one on for this long
    ALLOY_CONTRACT_WITHOUT=kill,api  draws none of these EVENTS (contract/plan.py) and FEATURES (contract/drawing.py)
    ALLOY_CONTRACT_JOBS=2            runs so many seeds side by side
    ALLOY_CONTRACT_KEEP=1            leaves a failed seed's configurations, log, storage and history.txt
"""
import collections
import concurrent.futures
import itertools
import multiprocessing
import os
import time
import unittest

from contract.drawing import FEATURES
from contract.graph import Login
from contract.history import Event, History, Request, Sending
from contract.oracle import count_excuses, find_breaches
from contract.plan import EVENTS, Step, draw_plan
from contract.verdict import try_seed
from contract.wire import Item

SEEDS = os.environ.get("ALLOY_CONTRACT_SEEDS", "1-12").split("-")
FIRST, LAST = int(SEEDS[0]), int(SEEDS[-1])
MINUTES = float(os.environ.get("ALLOY_CONTRACT_MINUTES", 0))
# TODO(#48): Draw "memory" by default once the peak stays within a tenth of a small limit.
WITHOUT = os.environ.get("ALLOY_CONTRACT_WITHOUT", "memory")
JOBS = int(os.environ.get("ALLOY_CONTRACT_JOBS", 4))
KEEPS_FILES = bool(os.environ.get("ALLOY_CONTRACT_KEEP"))
EXCUSED_SHARE_MAX = 0.05


def run_seed(seed, without):
    """Each seed has a process of its own, so that its clients and its backend don't wait for those of others.
    Returns whether it has passed, and its excuses."""
    plan = draw_plan(seed, set(EVENTS) - without, set(FEATURES) - without)
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
        passed, text, excuses = process.submit(try_seed, seed, plan, KEEPS_FILES).result()
    if not passed:
        text += (f"\n    to run it again in tests/e2e: ALLOY_CONTRACT_SEEDS={seed} ALLOY_CONTRACT_WITHOUT={WITHOUT} "
                 "ALLOY_CONTRACT_KEEP=1 python3 -B -m unittest contract_test")
    print(text, flush=True)
    return passed, excuses


class Contract(unittest.TestCase):

    def test_the_contract_holds_through_edits_during_outages(self):
        without = set(filter(None, WITHOUT.split(",")))
        self.assertEqual(without - {*EVENTS, *FEATURES}, set(), "these are neither events nor features")
        end, seeds, results = time.monotonic() + MINUTES * 60, itertools.count(FIRST), {}

        def work():
            for seed in seeds:
                if time.monotonic() > end if MINUTES else seed > LAST:
                    return
                results[seed] = run_seed(seed, without)

        with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
            for worker in [pool.submit(work) for _ in range(JOBS)]:
                worker.result()
        failed = [seed for seed in sorted(results) if not results[seed][0]]
        excuses = sum((own for _, own in results.values()), collections.Counter())
        deliveries = excuses.pop("deliveries", 0)
        print(f"{len(results) - len(failed)} of the seeds {FIRST}-{max(results)} have passed")
        print(f"of {deliveries} deliveries, these needed an excuse: {dict(excuses)}")
        self.assertEqual(failed, [], "these seeds have failed, as printed above")
        if len(results) >= 10:  # One kill may be much of a single seed.
            self.assertLessEqual(excuses.total(), EXCUSED_SHARE_MAX * deliveries)


class Oracle(unittest.TestCase):
    """Spoils a faultless history in one way at a time."""

    def setUp(self):
        self.history = History(draw_plan(1, {"503"}, {"api"}))
        self.history.events.append(Event(Step("recover"), 0, 0))
        for number in (1, 2):
            item = Item("api_red", number)
            self.history.sent[item] = Sending(begun=number, acknowledged=number, attempts=1)
            self.history.requests += [Request(number, login, [item], True, False, True, number)
                                      for login in self.history.owners]

    def broken_rules(self):
        return {breach.rule for breach in find_breaches(self.history)}

    def test_it_accepts_a_faultless_history(self):
        self.assertEqual(self.broken_rules(), set())

    def test_it_notices_a_loss(self):
        self.history.requests[0].is_taken = False
        self.assertEqual(self.broken_rules(), {1})

    def test_it_notices_another_tenant_even_if_it_refuses(self):
        self.history.requests.append(Request(3, Login("hosted", "stranger", "", ""), [Item("api_red", 1)], True, False))
        self.assertEqual(self.broken_rules(), {2})

    def test_it_notices_a_wrong_order(self):
        self.history.requests.reverse()
        self.assertEqual(self.broken_rules(), {3})

    def test_it_notices_a_copy(self):
        self.history.requests.append(self.history.requests[0])
        self.assertEqual(self.broken_rules(), {4})

    def test_it_notices_a_false_loss_in_the_counters(self):
        self.history.losses[1, '{reason="queue_full"}'] = 1
        self.assertEqual(self.broken_rules(), {7})

    def test_it_wants_exactly_the_rejected_items_to_be_counted(self):
        self.history.requests[0].is_partial = True
        for lost, rules in ((0, {7}), (1, set()), (2, {7})):
            self.history.losses[1, '{reason="rejected"}'] = lost
            self.assertEqual(self.broken_rules(), rules)

    def test_it_notices_too_much_memory(self):
        self.history.plan.graph.has_memory_limit = True
        self.history.memory_peak = 1 << 30
        self.assertEqual(self.broken_rules(), {8})

    def test_it_counts_a_copy_that_a_kill_excuses(self):
        self.history.events.append(Event(Step("kill", way="kill"), 2, 3))
        self.history.requests.append(self.history.requests[0])
        self.assertEqual(self.broken_rules(), set())
        self.assertEqual(count_excuses(self.history)["copied by a kill"], 1)


if __name__ == "__main__":
    unittest.main()
