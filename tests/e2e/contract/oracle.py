"""Holds a history against the contract. Each rule has one function.

1. Nothing is lost. An acknowledged item or written line reaches each destination to which the running
   configuration sent it, unless that is removed. A destination stays the same if it keeps its name (an exporter's
   is its label), or else its url, tenant and account. The name of its writer and its place in a list don't matter.
   401, 403, 404, 429 and 5xx are outages. While an accepted reload or a restart is under way, either configuration
   counts. A former url or password answers 503 for ever, so a backlog has to follow the new one.
2. Nothing goes astray, not even in a request that is refused, and nothing is invented. A removed destination has no
   heir. One that is added behind a file or a batch processor may get what those could still hold: items newer than
   all that the backends had seen 2 s before the edit.
3. First arrivals are in order, for each Loki stream and each series of remote write or OTLP.
4. Copies have a cause. A client's repetition allows one, and so does a request whose connection ended before the
   answer. A kill allows three (one for each queue on the way) of what was acknowledged or delivered in the 2 s
   before it, of what had overtaken an older item of its series, and of 10 more waiting items per series. SIGTERM
   and reloads allow none.
5. A refused reload leaves no trace. Its urls, tenants, stages and files are never used.
6. An outage stays with its destination. Before it ends, each working destination gets fresh items of each series.
7. The counters agree. alloy_data_lost_total, read before each event and at the end, shows no loss beyond that of
   removed destinations and what partial successes have rejected. It shows all of the latter since the last edit or start.
8. Memory stays below its limit, apart from the tenth that a control group leaves, however large a backlog is.

The two levels of a failover are one destination, which works while one of them does. No rule depends on the clock.
"""
import math
from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from .graph import MEMORY_MEBIBYTES, Login
from .history import Event, History, Request
from .wire import Item

UNDER_WAY_SECONDS = 2
HANDED_OVER_MAX = 10  # Older items of a series that a kill may catch between two components.
COPIES_PER_KILL = 3  # Each queue on the way may repeat an item, and there are at most so many.
EXCUSED = 0  # This stands for the rule of what would be a breach without an excuse.


class Breach(NamedTuple):
    rule: int
    what: str
    item: Item | None = None


def find_breaches(history: History) -> list[Breach]:
    return [breach for breach in _judge(history) if breach.rule != EXCUSED]


def count_excuses(history: History) -> Counter[str]:
    """Also counts all items that were due at a destination, as "deliveries"."""
    return Counter((breach.what for breach in _judge(history) if breach.rule == EXCUSED),
                   deliveries=sum(map(len, history.arrivals().values())))


def _judge(history: History) -> list[Breach]:
    rules = (_lost, _misdirected, _out_of_order, _copied, _refused_but_run, _starved, _counted,
             _uncounted, _too_large)
    return [breach for rule in rules for breach in rule(history)]


def _lost(history: History) -> Iterator[Breach]:
    for id, item in history.missing():
        yield Breach(1, f"never arrived at {id}", item)


def _misdirected(history: History) -> Iterator[Breach]:
    """Also a request that a backend refused has shown its items to it."""
    refused, passed = _refused_logins(history), _passed_before_edits(history)
    for request in history.requests:
        id = history.owners.get(request.login)
        for item in request.items:
            if request.login in refused or item.series.startswith("private"):
                continue  # That is rule 5.
            if item not in history.sent:
                yield Breach(2, "never sent by a client", item)
            elif id is None:
                yield Breach(2, f"sent with {request.login}, which no configuration has", item)
            elif any(id in choice for choice in history.choices(item)):
                continue
            elif not _may_be_held(history, item, id, passed):
                yield Breach(2, f"sent to {id}, but not meant for it", item)
            elif request.is_taken:
                yield Breach(EXCUSED, "held until a destination was added", item)


def _may_be_held(history: History, item: Item, id: str, passed: list[dict[str, int]]) -> bool:
    """What a file or a batch still holds may also go to a destination that is added behind it."""
    return any(after[item.series].get(id) and item.number > newest[item.series]
               for after, newest in zip(history.routes[1:], passed))


def _passed_before_edits(history: History) -> list[dict[str, int]]:
    """For each edit, the highest number of each series that a backend had seen well before it."""
    passed: list[dict[str, int]] = []
    for edit in history.edits():
        newest: dict[str, int] = defaultdict(int)
        for request in history.requests:
            if request.at < edit.begun - UNDER_WAY_SECONDS:
                for item in request.items:
                    newest[item.series] = max(newest[item.series], item.number)
        passed.append(newest)
    return passed


def _out_of_order(history: History) -> Iterator[Breach]:
    for id, items in history.arrivals().items():
        newest: dict[str, int] = defaultdict(int)
        for item, requests in items.items():
            if requests[0].is_ordered and item.number < newest[item.series]:
                yield Breach(3, f"first arrived at {id} after newer ones", item)
            newest[item.series] = max(newest[item.series], item.number)


def _copied(history: History) -> Iterator[Breach]:
    kills = [event for event in history.events if event.step.way == "kill"]
    for id, items in history.arrivals().items():
        items = {item: requests for item, requests in items.items() if item in history.sent}
        spare: dict[tuple[float, str], int] = defaultdict(lambda: HANDED_OVER_MAX)
        for item, requests in items.items():
            answered = sum(request.answered < math.inf for request in requests)
            allowed = sent = history.sent[item].attempts
            for kill in kills:
                if answered <= allowed or history.sent[item].begun > kill.done:
                    continue
                if _is_under_way(history, item, items, kill):
                    allowed += COPIES_PER_KILL * sent
                elif requests[0].at > kill.begun and spare[kill.begun, item.series] > 0:
                    spare[kill.begun, item.series] -= 1
                    allowed += COPIES_PER_KILL * sent
            if answered > allowed:
                yield Breach(4, f"arrived at {id} too often", item)
            elif answered > sent:
                yield Breach(EXCUSED, "copied by a kill", item)


def _is_under_way(history: History, item: Item, items: dict[Item, list[Request]],
                  kill: Event) -> bool:
    since = kill.begun - UNDER_WAY_SECONDS
    if history.sent[item].acknowledged >= since:
        return True
    before = [request for request in items[item] if request.at <= kill.done]
    has_overtaken = any(other.series == item.series and other.number < item.number
                        and not _is_settled(requests, since) for other, requests in items.items())
    return bool(before) and (before[-1].answered >= since or has_overtaken)


def _refused_but_run(history: History) -> Iterator[Breach]:
    """What a refused reload loses or repeats shows under rules 1 and 4."""
    refused = _refused_logins(history)
    for request in history.requests:
        for item in request.items:
            if request.login in refused:
                yield Breach(5, "sent to a url or tenant that only a refused file has", item)
            if request.is_spoiled:
                yield Breach(5, "in a request with the mark of a refused processor", item)
            if item.series.startswith("private"):
                yield Breach(5, "read from a target that only a refused file has", item)


def _refused_logins(history: History) -> set[Login]:
    return {each.login for graph in history.plan.refused()
            for each in graph.destinations().values()} - set(history.owners)


def _starved(history: History) -> Iterator[Breach]:
    for text in history.starved:
        yield Breach(6, f"while others were down, {text}")


def _counted(history: History) -> Iterator[Breach]:
    arrivals, excused = history.arrivals(), sum(request.is_partial for request in history.requests)
    for edit, before, after in zip(history.edits(), history.routes, history.routes[1:]):
        since = edit.begun - UNDER_WAY_SECONDS
        for item, sending in history.sent.items():
            for id in before[item.series].keys() - after[item.series].keys():
                requests = arrivals[id].get(item, [])
                if sending.begun <= edit.done and not _is_settled(requests, since):
                    excused += 2 * sending.attempts  # Some may be there twice.
    if sum(history.losses.values()) > excused:
        for (_, labels), value in history.losses.items():
            if value:
                yield Breach(7, f"alloy_data_lost_total{labels} was {value:g}")


def _uncounted(history: History) -> Iterator[Breach]:
    since = max((event.done for event in history.events if event.step.way), default=0)
    rejected = sum(request.is_partial and request.answered < math.inf
                   and all(item in history.sent and history.sent[item].begun > since for item in request.items)
                   for request in history.requests)
    if (lost := sum(history.losses.values())) < rejected:
        yield Breach(7, f"partial successes rejected {rejected} items, but only {lost:g} were counted as lost")


def _too_large(history: History) -> Iterator[Breach]:
    if history.plan.graph.has_memory_limit and 0.9 * history.memory_peak > MEMORY_MEBIBYTES << 20:
        yield Breach(8, f"it had {history.memory_peak >> 20} MiB under a limit of {MEMORY_MEBIBYTES}")


def _is_settled(requests: list[Request], since: float) -> bool:
    return any(request.answered < since for request in requests)
