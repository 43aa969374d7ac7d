"""Draws the first graph of a seed, and the parts that edits add to it."""
import itertools
import random
import string

from .graph import (API, ATTRIBUTES, BATCH, EXPORTER, FILE, LOKI_WRITE, OTLP, PROCESS, PROFILE_RELABEL,
                   PROFILE_WRITE, PROFILES, RECEIVE, RELABEL, REMOTE_WRITE, ROUTING, SCRAPE, SOURCE_OF,
                   TEAMS, TO_LOKI, TO_PROMETHEUS, TOTALS, WAITING, Destination, Graph, Login, Node)

FEATURES = (*SOURCE_OF, "file-match", "processor", "batch", "bridge", "one-url", "unnamed",
            "parallel", "small-queue", "blocking", "waiting", "default-pauses", "stopped",
            "failover", "routing", "fork", "memory")
PROCESSOR_FOR = {LOKI_WRITE: PROCESS, REMOTE_WRITE: RELABEL, PROFILE_WRITE: PROFILE_RELABEL,
                 EXPORTER: ATTRIBUTES}


class Drawing(random.Random):
    def __init__(self, seed: int, features: set[str]) -> None:
        super().__init__(seed)
        self.features = features
        self._numbers = itertools.count(1)

    def chance(self, share: float, feature: str = "") -> bool:
        return self.random() < share and (not feature or feature in self.features)

    def word(self) -> str:
        """A word that is never used again, at a random place in the alphabet."""
        return "".join(self.choices(string.ascii_lowercase, k=2)) + str(next(self._numbers))

    def destination(self, kind: str, is_first_graph: bool = False) -> Destination:
        """Later ones have a tenant or account of their own, so that none looks like a move."""
        id = self.word()
        site = "hosted" if self.chance(0.7, "one-url") else self.word()
        owners = [(id, ""), (id, ""), ("", id), (id, id), ("common", id), (id, "common")]
        if is_first_graph and site != "hosted":
            owners.append(("", ""))
        tenant, account = self.choice(owners)
        return Destination(
            id, Login(site, tenant, account, self.word() if account else ""),
            name="" if kind == EXPORTER or self.chance(0.6, "unnamed") else id,
            drops=self.choice(TEAMS) if kind == REMOTE_WRITE and self.chance(0.5) else "")

    def writer(self, kind: str, is_first_graph: bool = False) -> Node:
        count = self.randint(1, 3) if is_first_graph and kind != EXPORTER else 1
        node = Node(kind, self.word())
        node.destinations = [self.destination(kind, is_first_graph) for _ in range(count)]
        if kind == EXPORTER and not self.chance(0.6, "parallel"):
            node.queue.append("num_consumers = 1")
        node.has_standby = kind == EXPORTER and self.chance(0.25, "failover")
        return node

    def graph(self) -> Graph:
        possible = [feed for feed in SOURCE_OF if feed in self.features]
        if not possible:
            raise ValueError("no feed is left")
        feeds = self.sample(possible, min(len(possible), self.randint(2, 4)))
        if "deltas" in feeds:  # Their processor takes no other signal.
            feeds = [feed for feed in feeds if feed == "deltas" or SOURCE_OF[feed] != OTLP]
        loki = [self.writer(LOKI_WRITE, True) for _ in range(self.choice((1, 1, 2)))]
        prometheus = [self.writer(REMOTE_WRITE, True) for _ in range(self.choice((1, 1, 2)))]
        sources = [Node(kind, self.word(), self._fan_out(writers, processor))
                   for kind, writers, processor in
                   ((FILE, loki, PROCESS), (API, loki, PROCESS), (RECEIVE, prometheus, RELABEL),
                    (PROFILES, [self.writer(PROFILE_WRITE, True)], PROFILE_RELABEL))
                   if any(SOURCE_OF[feed] == kind for feed in feeds)]
        if "scraped" in feeds:  # Series such as `up` have no team and no numbers.
            numbered = Node(RELABEL, self.word(), self._fan_out(prometheus, RELABEL), drops="^$")
            sources.append(Node(SCRAPE, self.word(), [numbered]))
        if any(SOURCE_OF[feed] == OTLP for feed in feeds):
            bridges = [Node(kind, self.word(), self._fan_out(writers, processor))
                       for feed, kind, writers, processor in
                       (("logs", TO_LOKI, loki, PROCESS),
                        ("points", TO_PROMETHEUS, prometheus, RELABEL))
                       if feed in feeds and self.chance(0.5, "bridge")]
            sources.append(self._receiver(bridges, "deltas" in feeds))
        nodes = list(dict.fromkeys(node for each in sources for node in (each, *each.below())))
        self.shuffle(nodes)
        return Graph(feeds, nodes, matches_files=self.chance(0.5, "file-match"),
                     has_default_pauses=self.chance(0.15, "default-pauses"),
                     has_memory_limit="spans" in feeds and self.chance(0.5, "memory"))

    def _receiver(self, bridges: list[Node], has_deltas: bool) -> Node:
        exporters = [self.writer(EXPORTER, True) for _ in range(self.choice((1, 2, 2, 2, 3, 3)))]
        outputs = self._fan_out(exporters + bridges, ATTRIBUTES)
        if self.chance(0.35, "routing"):
            for output in outputs[1:]:
                output.drops = self.choice((*TEAMS, output.drops))
            outputs = [Node(ROUTING, self.word(), outputs)]
        if has_deltas:
            outputs = [Node(TOTALS, self.word(), outputs)]
        if self.chance(0.75, "batch"):
            outputs = [Node(BATCH, self.word(), outputs)]
            # Only here: without a batch, a full queue rightly refuses the clients.
            for exporter in exporters:
                if self.chance(0.7, "small-queue"):
                    exporter.queue.append(f"queue_size = {self.randint(2, 5)}")
                    if self.chance(0.5, "blocking"):
                        exporter.queue.append("block_on_overflow = true")
                elif self.chance(0.5, "waiting"):
                    exporter.queue.append(self.choice(WAITING))
        return Node(OTLP, self.word(), outputs)

    def _fan_out(self, ends: list[Node], processor: str) -> list[Node]:
        """The outputs that lead to all `ends`, some of them through processors."""
        outputs = []
        for end in self.sample(ends, len(ends)):
            if self.chance(0.25, "processor"):
                end = Node(processor, self.word(), [end])
                if processor != ATTRIBUTES and self.chance(0.5):
                    end.drops = self.choice(TEAMS)
            outputs.append(end)
        if self.chance(0.25, "fork"):
            return self._fork(Node(processor, self.word(), outputs))
        return [Node(processor, self.word(), outputs)] if self.chance(0.4, "processor") else outputs

    def _fork(self, meeting: Node) -> list[Node]:
        """The teams part, and meet again in one processor."""
        ways = [Node(meeting.kind, self.word(), [meeting], drops=team) for team in TEAMS]
        return [Node(ROUTING, self.word(), ways)] if meeting.kind == ATTRIBUTES else ways
