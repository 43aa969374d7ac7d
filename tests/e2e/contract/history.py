"""What happened in a run, and what follows from it for each item. Times are time.monotonic()."""
import math
from collections import defaultdict
from dataclasses import dataclass, field

from .graph import Login
from .plan import EDITS, Plan, Step
from .wire import Item


@dataclass
class Sending:
    """A client's request, or a write to a file."""
    begun: float
    acknowledged: float = math.inf
    attempts: int = 0  # Those that may have reached the program.


@dataclass
class Request:
    """A request that reached a backend."""
    at: float
    login: Login
    items: list[Item]
    is_ordered: bool  # Whether its protocol and signal promise an order.
    is_spoiled: bool  # Whether it has the mark of a refused file's processor.
    is_taken: bool = False
    answered: float = math.inf  # It stays so if either side hangs up first.
    is_partial: bool = False  # The answer says that one item was rejected.


@dataclass
class Event:
    step: Step
    begun: float
    done: float = math.inf


@dataclass
class History:
    """Threads only add to it, so a reader takes a copy of a list or dict and needs no lock."""
    plan: Plan
    events: list[Event] = field(default_factory=list)
    sent: dict[Item, Sending] = field(default_factory=dict)
    requests: list[Request] = field(default_factory=list)
    starved: list[str] = field(default_factory=list)  # What didn't arrive beside an outage.
    losses: dict[tuple[int, str], float] = field(default_factory=dict)  # By process and labels.
    memory_peak: int = 0  # The most resident bytes that a process has had.
    days_ahead: int = 0  # Of the clocks of the program and of its scrape target.
    is_over: bool = False  # The program has ended for good.

    def __post_init__(self) -> None:
        graphs = self.plan.accepted()
        self.routes = [graph.routes() for graph in graphs]
        self.owners = {each.login: id for graph in graphs
                       for id, each in graph.destinations().items()}
        self.remaining = set(graphs[-1].destinations())

    def edits(self) -> list[Event]:
        """The edit with index n leads from routes[n] to routes[n + 1]."""
        return [event for event in self.events if event.step.event in EDITS]

    def choices(self, item: Item) -> list[set[str]]:
        """The item's destinations in each configuration that may have run while it was sent."""
        sending, edits = self.sent[item], self.edits()
        first = sum(edit.done < sending.begun for edit in edits)
        last = sum(edit.begun <= sending.acknowledged for edit in edits)
        return [set(routes[item.series]) for routes in self.routes[first:last + 1]]

    def arrivals(self) -> dict[str, dict[Item, list[Request]]]:
        """For each destination the items that it took, in the order of their first arrivals."""
        found: dict[str, dict[Item, list[Request]]] = defaultdict(dict)
        for request in list(self.requests):
            if request.is_taken and request.login in self.owners:
                for item in request.items:
                    found[self.owners[request.login]].setdefault(item, []).append(request)
        return found

    def missing(self) -> list[tuple[str, Item]]:
        """What the remaining destinations are still owed."""
        arrivals = self.arrivals()
        return [(id, item) for item, sending in self.sent.copy().items()
                if sending.acknowledged < math.inf
                for id in sorted(self.remaining.intersection(*self.choices(item)))
                if item not in arrivals[id]]

    def moment(self, time: float) -> str:
        begun = [event for event in self.events if event.begun <= time]
        if not begun:
            return "before event 1"
        return f"{'during' if time <= begun[-1].done else 'after'} event {len(begun)}"
