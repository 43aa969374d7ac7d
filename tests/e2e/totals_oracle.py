"""Judges each second of a trial of prometheus.aggregate by what Prometheus answers for the raw series.

Every pod counts at a constant rate and dates its own samples, so a busy machine changes which samples exist, but
not what they say. The long form also has pods without timestamps, whose jitter is in the raw samples too.
Each query must get one of these verdicts at each step, whatever has happened to the nodes:

- `equal to raw`: the result is within TOLERANCE of the answer for the raw series.
- `equal to their sum`: PromQL extrapolates a raw series that begins, ends or lacks samples in the range. The result is
  within TOLERANCE of the answer for one series that has all increases between raw samples, at the times of its points.
- `absent`: the range has too few points. Each second without a point needs the reason of an upset. A total may also
  lack points at the first stop of a single node, which sends the open intervals as one point.
- `late`: samples of a pod came after their interval was sent. Only the share of that pod may differ: it lies between
  nothing and a quarter too much. That is allowed after a wait beyond max_delay, and for the first samples of a pod in a
  cluster.
- `mixed at a stop`: the last point of a first run has all counts, although some pods are known further than others. Its
  rates are right, but the quantiles of a range that it begins or ends may differ by STOP_TOLERANCE.
- `not handed over`: a process was replaced by one that has neither its disk nor a cluster. Rates may lack the time
  between the two, and nothing else.

Each point of a gauge must be the sum of its pods. One that begins, ends or fails at that time may count or not. A change of
the rule moves a gauge up to SWITCH_DELAY later than its counter, and it must then be either raw or in the result.
"""
import bisect
import collections
import itertools
import json
import math
import urllib.parse

from peers import http
from write_requests import write

RANGE = 4
MAX_DELAY = 10
SWITCH_DELAY = 2.25  # A scrape interval, the notice, and the rest of an interval.
TOLERANCE = 0.01
STOP_TOLERANCE = 0.1

# Each query has the factor by which it exceeds a rate.
QUERIES = {'sum by (job) (rate(%sreq_total{%s}[4s]))': 1,
           'sum by (job) (irate(%sreq_total{%s}[4s]))': 1,
           'sum by (job) (increase(%sreq_total{%s}[4s]))': RANGE,
           'sum by (job) (histogram_count(rate(%snative{%s}[4s])))': 1,
           'histogram_quantile(0.9, sum by (job, le) (rate(%sclassic_bucket{%s}[4s])))': None,
           'histogram_quantile(0.9, sum by (job) (rate(%snative{%s}[4s])))': None}


def touches(spans, first, last):
    return any(begin - 1 <= last and first <= end + 1 for begin, end in spans)


def quantile(rates):
    """The buckets are (1, 2], (2, 4] and so on."""
    left = 0.9 * sum(rates)
    for index, rate in enumerate(rates):
        if left <= rate:
            return 2**index * (1 + left / rate)
        left -= rate


class History:
    """The raw samples of a pod, and the spans of time in which it was other than steady."""

    def __init__(self, pod, series, passed, trial):
        """`passed` are the times of the samples that were sent without being aggregated."""
        self.pod, self.series, self.passed = pod, series, passed
        self.times = times = [ms / 1000 for ms, value in series["req_total", None] if value == value]
        steps = list(zip(times, times[1:]))
        markers = [ms / 1000 for ms, value in series["req_total", None] if value != value]
        self.end = max(times + markers) if pod.has_ended and markers else math.inf
        self.unsure = [(times[0], times[0]), (times[-1], self.end), *zip(markers, markers)]
        self.unsure += [(begin, end) for begin, end in steps if end - begin > 0.9]
        self.switches = [(begin, end) for begin, end in steps if (begin in passed) != (end in passed)]
        upsets = [span for _, span in trial.upsets]
        self.late = []
        for begin, end in pod.arrivals or steps:
            if end - begin > MAX_DELAY - 2 and not touches(upsets, begin, begin):
                self.late.append((begin, end + 4 * (end - begin + 1)))
        self.unsure += trial.seams
        if trial.is_cluster:
            self.unsure += self.switches  # The target may have moved to a member without the rule.
            starts = [times[0], *(end for begin, end in steps if begin in passed and end not in passed)]
            self.late += [(start, start + MAX_DELAY) for start in starts]

    def rises(self, key, moments):
        """Returns for each moment how far the value, or each bucket, has risen."""
        samples = [(ms / 1000, value if key[0] == "native" else [value]) for ms, value in self.series[key] if value == value]
        times = [at for at, _ in samples]
        sums = [[0] * len(samples[0][1])]
        for (begin, before), (end, after) in zip(samples, samples[1:]):
            counts = begin not in self.passed and end not in self.passed
            sums.append([total + counts * (new - old * (new >= old)) for total, old, new in zip(sums[-1], before, after)])
        for moment in moments:
            place = bisect.bisect(times, moment)
            if 0 < place < len(times):
                share = (moment - times[place - 1]) / (times[place] - times[place - 1])
                yield [old + share * (new - old) for old, new in zip(sums[place - 1], sums[place])]
            else:
                yield sums[max(place - 1, 0)]

    def shares(self, first, last):
        """Returns whether it counts in this time, or both 0 and 1."""
        if touches(self.unsure + self.late + self.switches, first, last):
            return [0, 1]
        return [self.times[0] < last < self.end and self.times[bisect.bisect(self.times, last) - 1] not in self.passed]

    def gauge_shares(self, step, raw_time):
        """`raw_time` is that of the raw sample which a query sees at this step, or 0."""
        is_switching = any(begin - 1 <= step <= end + SWITCH_DELAY for begin, end in self.switches)
        if is_switching and step < self.end and not touches(self.unsure + self.late, step, step):
            return [raw_time <= step - 1]
        return self.shares(step, step)


class Oracle:
    def __init__(self, server, histories, trial, steps):
        self.server, self.steps = server, steps
        self.upsets, self.stops, self.seams = trial.upsets, trial.stops, trial.seams
        self.jobs = collections.defaultdict(list)
        for history in histories:
            self.jobs[history.pod.job].append(history)
        self.verdicts = collections.Counter()
        self.faults = []
        self.raw_gauges = self.ask('label_replace(timestamp(load{pod!=""}), "job", "$1", "pod", "(.*)")')

    def ask(self, query):
        """Returns {(job, step): value}."""
        arguments = urllib.parse.urlencode({"query": query, "start": self.steps[0], "end": self.steps[-1], "step": 1})
        status, body = http(f"{self.server.base_url}/api/v1/query_range?{arguments}", ("alloy", "secret"), 150)
        assert status == 200, body
        return {(series["metric"]["job"], step): float(value) for series in json.loads(body)["data"]["result"]
                for step, value in series["values"] if value != "NaN"}

    def fail(self, job, step, text):
        self.faults.append(f"second {step - self.steps[0]}, {job}: {text}")

    def judge(self):
        results = self.server.query('{job!="", pod=""}[1h]')
        assert len(results) == sum(len({key for pod in pods for key in pod.series}) for pods in self.jobs.values())
        write(self.server.write_url, [one for series in results for one in self.check_points(series)])
        for query, factor in QUERIES.items():
            answers = [self.ask(query % parts) for parts in (("", 'pod=""'), ("raw_", ""), ("sum_", ""))]
            for job, step in itertools.product(self.jobs, self.steps):
                result, raw, summed = (answer.get((job, step)) for answer in answers)
                pods = [one for one in self.jobs[job] if one.pod.arrivals or "native" not in query]
                verdict = (self.verdict(result, raw, summed) or self.lateness(pods, step, factor, result, summed) or
                           self.succession(pods, step, factor, result, summed))
                self.verdicts[verdict or "wrong"] += 1
                if not verdict:
                    self.fail(job, step, f"{query % ('', '')} is {result}; raw {raw}, their sum {summed}")

    def check_replaced(self, before):
        """A query must not see a pod both raw and in the result. A node that stops ends no series, hence `before`."""
        for job, step in itertools.product(self.jobs, self.steps):
            for one in self.jobs[job]:
                if step < before and (one.pod.name, step) in self.raw_gauges and self.gauge_shares(one, step) == [True]:
                    self.fail(job, step, f"{one.pod.name} counts twice")

    def gauge_shares(self, one, step):
        return one.gauge_shares(step, self.raw_gauges.get((one.pod.name, step), 0))

    def check_points(self, series):
        """Yields the series that the result should be, unless it is a gauge."""
        labels, points = series["metric"], dict(series.get("values") or series["histograms"])
        job, key = labels["job"], (labels["__name__"], labels.get("le"))
        pods = [pod for pod in self.jobs[job] if key in pod.series]
        for step in self.steps:
            if step not in points:
                # A total only lacks the points that were in the queue of the writer that failed.
                is_gap = key[0] != "load" and step > min(points) and not any(step - back in points for back in range(MAX_DELAY))
                reasons = [span for _, span in self.upsets] + (self.stops if key[0] != "load" else [])
                if is_gap or not touches(reasons, step, step):
                    self.fail(job, step, f"{key} has no point")
            elif key[0] == "load":
                sums = {sum(share * one.pod.rate for share, one in zip(shares, pods))
                        for shares in itertools.product(*(self.gauge_shares(pod, step) for pod in pods))}
                if float(points[step]) not in sums:
                    self.fail(job, step, f"load is {points[step]}, not in {sums}")
        if key[0] != "load":
            totals = [[sum(bucket) for bucket in zip(*rises)] for rises in zip(*(pod.rises(key, points) for pod in pods))]
            yield ({**labels, "__name__": "sum_" + key[0]},
                   [(round(at * 1000), list(map(round, total)) if key[0] == "native" else total[0]) for at, total in zip(points, totals)])

    @staticmethod
    def verdict(result, raw, summed):
        if result is None:
            return "absent" if summed is None else None
        return next((name for name, value in (("equal to raw", raw), ("equal to their sum", summed))
                     if value is not None and abs(result - value) <= TOLERANCE * value), None)

    def succession(self, pods, step, factor, result, summed):
        if summed is None:
            return None
        if touches(self.seams, step - RANGE, step):
            if factor:
                return "not handed over" if result is not None and result <= summed * (1 + TOLERANCE) else None
            ends = [quantile(one.pod.bucket_rates) for one in pods]
            is_possible = result is None or min(ends) * (1 - TOLERANCE) <= result <= max(ends) * (1 + TOLERANCE)
            return "not handed over" if is_possible else None
        is_mixed = not factor and result is not None and touches(self.stops, step - RANGE, step)
        return "mixed at a stop" if is_mixed and abs(result - summed) <= STOP_TOLERANCE * summed else None

    @staticmethod
    def lateness(pods, step, factor, result, summed):
        late = [pod for pod in pods if touches(pod.late, step - RANGE, step)]
        if not late or result is None or summed is None:
            return None
        if factor:
            share = factor * sum(one.pod.rate for one in late)
            ends = [summed - share, summed + share / 4]
        else:
            mixes = itertools.product(*([0, 1.25] if pod in late else pod.shares(step - RANGE, step) for pod in pods))
            ends = [quantile([sum(share * rate for share, rate in zip(mix, bucket))
                              for bucket in zip(*(one.pod.bucket_rates for one in pods))]) for mix in mixes if any(mix)]
        return "late" if min(ends) * (1 - TOLERANCE) <= result <= max(ends) * (1 + TOLERANCE) else None
