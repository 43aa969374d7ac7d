"""Provides the oracle of simulation_test.py. It holds each acknowledgement as an obligation, and knows
the few events that release the program from a part of it. docs/storage.md names them all."""
import collections
import re


def books_of(alloy):
    """Returns {"in" | "out" | "lost" | "refused" | "waiting": {component: items}}."""
    books = collections.defaultdict(collections.Counter)
    for series, value in alloy.metrics().items():
        if found := re.match('alloy_data_([a-z]+).*component_id="([^"]*)"', series):
            books[found[1]][found[2]] += int(value)
    return books


class Account:
    """What the program owes to one destination."""

    def __init__(self, pipeline, destination, client, endpoint):
        self.pipeline, self.destination, self.client, self.endpoint = pipeline, destination, client, endpoint
        self.may_miss, self.may_repeat, self.may_be_late = set(), set(), set()

    def so_far(self):
        return set(range(self.client.sent))

    def answered(self):
        with self.endpoint.changed:
            return set(self.endpoint.answered)

    def oldest_open(self):
        """Returns a number below which each acknowledged item has been delivered or rejected."""
        acknowledged = set(self.client.acknowledged)
        with self.endpoint.changed:
            still_open = acknowledged - self.endpoint.answered - self.endpoint.rejected
        return min(still_open, default=max(acknowledged, default=0))

    def note_kill(self, oldest_open):
        """What is newer than `oldest_open` was under way, or has overtaken something that was."""
        self.may_repeat |= self.so_far() - {number for number in self.client.acknowledged if number < oldest_open}
        if self.pipeline.has("tail_sampling"):
            self.may_miss |= self.so_far()  # It holds undecided traces in memory.

    def note_loss_of_power(self):
        self.note_kill(oldest_open=0)
        if not self.pipeline.has_fsync:
            self.may_miss |= self.so_far()
            self.may_be_late |= self.so_far()  # A queue in front may bring back what a later one has lost.

    def note_end(self, answered_before, was_unanswered, was_full):
        """A component on the way has ended in good order, with the program or because it was renamed."""
        under_way = self.so_far() - answered_before
        # Nobody knows what became of a request without an answer, and only whole requests count as sent.
        self.may_repeat |= under_way if was_unanswered else set()
        self.may_repeat |= self.endpoint.too_large
        if was_full:
            self.may_repeat |= self.so_far()  # There is no room to note what has arrived.
            self.may_miss |= under_way if self.pipeline.has("tail_sampling") else set()

    def broken_promises(self):
        with self.endpoint.changed:
            arrived, rejected = list(self.endpoint.arrived), set(self.endpoint.rejected)
        acknowledged = set(self.client.acknowledged)
        if missing := acknowledged - set(arrived) - rejected - self.may_miss:
            yield f"{len(missing)} acknowledged items are missing: {sorted(missing)[:10]}"
        if invented := set(arrived) - self.so_far():
            yield f"items were invented: {sorted(invented)[:10]}"
        if copies := {number for number, count in collections.Counter(arrived).items() if count > 1} - self.may_repeat:
            yield f"{len(copies)} items arrived more than once: {sorted(copies)[:10]}"
        if pairs := self.overtaken(arrived, acknowledged - self.may_be_late):
            yield f"the order changed: {pairs[:5]}"

    def overtaken(self, arrived, ordered):
        """Returns the pairs of items of one stream or series that are in the wrong order."""
        strands = 0 if self.pipeline.has("tail_sampling") else self.destination.ordered_strands
        last, pairs = {}, []
        for number in dict.fromkeys(arrived):
            if strands and number in ordered:
                if last.get(number % strands, -1) > number:
                    pairs.append((last[number % strands], number))
                last[number % strands] = number
        return pairs

    def excuses_used(self):
        """Counts the acknowledged items, and those of them that only an excuse lets pass."""
        with self.endpoint.changed:
            arrived, rejected = list(self.endpoint.arrived), set(self.endpoint.rejected)
        acknowledged = set(self.client.acknowledged)
        return collections.Counter(items=len(acknowledged), missing=len(acknowledged - set(arrived) - rejected),
                                   copies=len(arrived) - len(set(arrived)), late=len(self.overtaken(arrived, acknowledged)))

    def wrong_books(self, books, are_whole):
        """Counters begin anew with their component, so they aren't always whole."""
        with self.endpoint.changed:
            arrived, rejected = len(self.endpoint.arrived), len(self.endpoint.rejected)
        taken, out, lost = (books[part][self.destination.id] for part in ("in", "out", "lost"))
        if are_whole and (taken, out, lost) != (arrived + rejected, arrived, rejected) or out > arrived:
            yield f"{arrived} items arrived and {rejected} were rejected, but the books say in {taken}, out {out}, lost {lost}"
        # After a kill, a copy may be rejected, or come too late for its series.
        on_the_way = [*self.pipeline.processor_ids, *self.destination.bridges]
        lost += sum(books["lost"][component] for component in on_the_way)
        if lost > rejected and not self.may_repeat | self.may_be_late:
            yield f"{rejected} items were rejected, but the books say that {lost} were lost on the way"


def uncounted(pipeline, before, after):
    """One item has passed the pipeline between two looks at the books. Says where they don't show it."""
    expected = {component: (1, 1) for component in pipeline.processor_ids}
    if pipeline.has("batch") and pipeline.id == pipeline.processor_ids[-1]:
        expected[pipeline.id] = (1, len(pipeline.destinations))  # It counts once for each output.
    for destination in pipeline.destinations:
        expected.update({component: (1, 1) for component in (*destination.bridges, destination.id)})
        if destination.kind == "prometheus":
            expected[destination.bridges[0]] = (0, 1)  # Like a source, it counts the samples that it makes.
    for component, amounts in expected.items():
        counted = tuple(after[part][component] - before[part][component] for part in ("in", "out"))
        if counted != amounts:
            yield f"{component} counted {counted} as in and out instead of {amounts}"
