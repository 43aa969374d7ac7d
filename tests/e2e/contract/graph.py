"""A configuration as the oracle sees it, and where it sends each series."""
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

FILE, API, RECEIVE = "loki.source.file", "loki.source.api", "prometheus.receive_http"
OTLP, SCRAPE, PROFILES = "otelcol.receiver.otlp", "prometheus.scrape", "pyroscope.receive_http"
PROCESS, RELABEL, PROFILE_RELABEL = "loki.process", "prometheus.relabel", "pyroscope.relabel"
BATCH, ATTRIBUTES = "otelcol.processor.batch", "otelcol.processor.attributes"
ROUTING, TOTALS = "otelcol.connector.routing", "otelcol.processor.deltatocumulative"
TO_LOKI, TO_PROMETHEUS = "otelcol.exporter.loki", "otelcol.exporter.prometheus"
LOKI_WRITE, REMOTE_WRITE, PROFILE_WRITE = "loki.write", "prometheus.remote_write", "pyroscope.write"
EXPORTER, FAILOVER = "otelcol.exporter.otlphttp", "otelcol.connector.failover"

# A feed is what one client sends. It has a series for each team, such as "api_red".
SOURCE_OF = {"file": FILE, "api": API, "samples": RECEIVE, "scraped": SCRAPE, "profiles": PROFILES,
             "logs": OTLP, "spans": OTLP, "points": OTLP, "deltas": OTLP}
TEAMS = ("red", "blue")
WAITING = ("wait_for_result = true", "enabled = false")  # Senders of such a queue wait for the backend.
STANDBY = "_standby"  # The site of a failover's second level ends with this.
MEMORY_MEBIBYTES = 64  # A few seconds of large spans are more than this limit.


class Login(NamedTuple):
    """All that a backend knows about the sender of a request. The site is part of the url."""
    site: str
    tenant: str
    account: str
    password: str


@dataclass
class Destination:
    id: str  # No edit changes it, and the program never needs it.
    login: Login
    name: str = ""  # An exporter's name is its label.
    drops: str = ""  # The team that its write_relabel_config leaves out.


@dataclass(eq=False)
class Node:
    kind: str
    label: str
    outputs: list["Node"] = field(default_factory=list)
    destinations: list[Destination] = field(default_factory=list)
    drops: str = "nobody"  # A pattern for the teams that it leaves out, or that the route to it does.
    spoils: bool = False  # A processor of a refused file marks all that passes.
    queue: list[str] = field(default_factory=list)  # An exporter's lines in sending_queue.
    has_standby: bool = False  # The exporter is a failover with two levels, which are one destination.

    def below(self) -> Iterator["Node"]:
        for output in self.outputs:
            yield output
            yield from output.below()

    def carries(self, feed: str) -> bool:
        if {TO_LOKI: "logs", TO_PROMETHEUS: "points"}.get(self.kind, feed) != feed:
            return False
        return bool(self.destinations) or any(output.carries(feed) for output in self.outputs)

    def is_small(self) -> bool:
        """Tells whether most of its backlog waits in front of it."""
        return any(line.startswith("queue_size") or line in WAITING for line in self.queue)


@dataclass
class Graph:
    """No series reaches a destination on two paths."""
    feeds: list[str]
    nodes: list[Node]  # In the order of the file.
    matches_files: bool = False  # The targets come from local.file_match.
    has_default_pauses: bool = False  # Between attempts. Otherwise they are short.
    has_memory_limit: bool = False  # Then spans are large.
    files: str = "app"  # A refused file may name the "private" ones.
    failure: str = ""  # Why this configuration has to be refused.

    def source(self, feed: str) -> Node:
        return next(node for node in self.nodes if node.kind == SOURCE_OF[feed])

    def writers(self) -> list[Node]:
        return [node for node in self.nodes if node.destinations]

    def parents(self, child: Node) -> list[Node]:
        return [node for node in self.nodes if child in node.outputs]

    def destinations(self) -> dict[str, Destination]:
        return {each.id: each for node in self.nodes for each in node.destinations}

    def routes(self) -> dict[str, dict[str, bool]]:
        """For each series its destinations, and whether a file or a batch lies on the way."""
        return {f"{feed}_{team}": dict(_reached(self.source(feed), feed, team, False))
                for feed in self.feeds for team in TEAMS}


def _reached(node: Node, feed: str, team: str, is_held: bool) -> Iterator[tuple[str, bool]]:
    if node.drops == team or not node.carries(feed):
        return
    is_held = is_held or node.kind in (FILE, BATCH)
    yield from ((each.id, is_held) for each in node.destinations if each.drops != team)
    for output in node.outputs:
        yield from _reached(output, feed, team, is_held)
