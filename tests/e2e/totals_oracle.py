"""Judges each second of a trial of prometheus.aggregate by what Prometheus answers for the raw series.

Every pod counts at a constant rate and dates its own samples, so a busy machine changes which samples exist, but
not what they say. A step has one of three verdicts:

- `equal`: the result is within TOLERANCE of the raw answer.
- `bounded`: the raw answer itself is off, because a pod has begun, ended, been reset, or lacks samples in the range.
  The result lies between the true rates without and with the pods that changed. One that only lacked samples for
  less than max_delay counts in full.
- the reason of an upset: the result may be absent or too low. A quantile may be wrong only if pushed buckets came apart and too late.

No step may exceed the true rate by more than TOLERANCE, plus a quarter of each pod that is being made up for.
Where a pod changes between raw and aggregated, PromQL extrapolates both, so it may count twice for one range.
"""
import collections
import json
import math
import urllib.parse

from peers import http

RANGE = 4
MAX_DELAY = 10
TOLERANCE = 0.02

# Each query has the factor by which it exceeds a rate, and says whether only pushed pods have its metric.
SUMS = {"sum by (job) (rate(%sreq_total[4s]))": (1, False),
        "sum by (job) (irate(%sreq_total[4s]))": (1, False),
        "sum by (job) (increase(%sreq_total[4s]))": (RANGE, False),
        "sum by (job) (histogram_count(rate(%snative[4s])))": (1, True),
        # A node that stops leaves its raw series without staleness markers.
        'sum by (job) (%sload unless timestamp(%sload{pod!=""}) < time() - 3)': (1, False)}
QUANTILES = {"histogram_quantile(0.9, sum by (job, le) (rate(%sclassic_bucket[4s])))": False,
             "histogram_quantile(0.9, sum by (job) (rate(%snative[4s])))": True}


def touches(spans, step):
    return any(begin - 1 <= step <= end + RANGE + 1 for begin, end in spans)


class History:
    """The spans of time in which a pod was other than steady."""

    def __init__(self, pod, samples, passed, stops):
        """`passed` are the times of the samples that were sent without being aggregated."""
        times = [ms / 1000 for ms, value in samples if value == value]
        markers = [ms / 1000 for ms, value in samples if value != value]
        self.pod = pod
        self.life = [(times[0], max(times + markers) if pod.has_ended and markers else math.inf)]
        self.changes = [(-math.inf, times[0]), (times[-1], math.inf)]
        self.gaps = [(marker, marker) for marker in markers]
        self.catching_up, self.switches = [], []
        for begin, end in zip(times, times[1:]):
            if end - begin > 0.55:
                self.gaps.append((begin, end))
            if any(begin <= last and first <= end for first, last in pod.changes):
                self.changes.append((begin, end))
            if (begin in passed) != (end in passed):
                self.switches.append((begin, end))
        self.changes += self.switches + [(at, at) for at in passed]
        for begin, end in pod.arrivals or zip(times, times[1:]):
            # No interval waits for the first push of a pod.
            if end - begin > MAX_DELAY - 3 or (begin, end) in pod.arrivals[:1]:
                self.catching_up.append((begin - 1, end + 4 * (end - begin + 1)))
            # A stop closes the intervals until the newest sample of any pod.
            self.catching_up += [(begin, last + 4 * max(last - begin, 1))
                                 for first, last in stops if begin <= last and first <= end]

    def bounds(self, step, is_gauge):
        if touches(self.switches, step):
            return 0, 2 * self.pod.rate
        if touches(self.catching_up, step):
            return 0, self.pod.rate * (1 if is_gauge else 1.25)
        is_unsure = touches(self.changes, step) or (is_gauge and touches(self.gaps, step))
        return 0 if is_unsure else self.pod.rate, self.pod.rate

    def is_steady(self, step):
        return not touches(self.changes + self.gaps + self.catching_up, step)


class Oracle:
    def __init__(self, server, histories, upsets, steps):
        self.server, self.histories, self.upsets, self.steps = server, histories, upsets, steps
        self.verdicts = collections.Counter()
        self.faults = []
        self.error_max = 0

    def ask(self, query):
        """Returns {(job, step): value}."""
        arguments = urllib.parse.urlencode({"query": query, "start": self.steps[0], "end": self.steps[-1], "step": 1})
        status, body = http(f"{self.server.base_url}/api/v1/query_range?{arguments}", ("alloy", "secret"), 150)
        assert status == 200, body
        return {(series["metric"]["job"], step): float(value) for series in json.loads(body)["data"]["result"]
                for step, value in series["values"] if value != "NaN"}

    def places(self, only_pushed):
        for job in sorted({history.pod.job for history in self.histories}):
            own = [one for one in self.histories if one.pod.job == job and (one.pod.arrivals or not only_pushed)]
            for step in self.steps:
                yield (job, step), [one for one in own if touches(one.life, step)]

    def judge(self):
        for query, (factor, only_pushed) in SUMS.items():
            results, raw = self.ask(query.replace("%s", "")), self.ask(query.replace("%s", "raw_"))
            for place, pods in self.places(only_pushed):
                bounds = [pod.bounds(place[1], "load" in query) for pod in pods]
                low, high = (factor * sum(bound[side] for bound in bounds) for side in (0, 1))
                self.check(query.replace("%s", ""), place, pods, results.get(place), raw.get(place), (low, high))
        for query, only_pushed in QUANTILES.items():
            results, raw = self.ask(query % ""), self.ask(query % "raw_")
            for place, pods in self.places(only_pushed):
                own = [history.pod.quantile(0.9) for history in pods] or [0]
                self.check(query % "", place, pods, results.get(place), raw.get(place), (min(own), max(own)))

    def check(self, query, place, pods, result, raw, bounds):
        job, step = place
        low, high = bounds
        verdict = next((reason for reason, span in self.upsets if touches([span], step)), None)
        if not verdict and not any(pod.bounds(step, "load" in query)[0] for pod in pods):
            verdict = "no steady input"
        if "classic" in query and any(pod.pod.arrivals and touches(pod.catching_up, step) for pod in pods):
            verdict, low, high = "some buckets of a pushed histogram were overdue", 0, math.inf
        if verdict:
            # A sum of gauges and a quantile may be absent, but not wrong.
            low = low if result is not None and ("quantile" in query or "load" in query) else 0
        elif raw and all(pod.is_steady(step) for pod in pods):
            verdict, low, high = "equal", raw, raw
            self.error_max = max(self.error_max, abs((result or 0) / raw - 1))
        self.verdicts[verdict or "bounded"] += 1
        if not low * (1 - TOLERANCE) <= (result or 0) <= high * (1 + TOLERANCE):
            self.faults.append(f"second {step - self.steps[0]}, {job}, {verdict or 'bounded'}: {query} is {result}, "
                               f"not {low:.5g} to {high:.5g}; raw {raw}")
