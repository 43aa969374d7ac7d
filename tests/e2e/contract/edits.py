"""Edits of a graph. Each says what it did, or returns None if it doesn't apply.

An accepted edit never changes which series a remaining destination gets, never reuses a name or a
login, and never changes both the name and the url of a destination.
"""
from .drawing import PROCESSOR_FOR, Drawing
from .graph import BATCH, EXPORTER, Graph, Node

EDITS = ("add", "remove", "replace", "reorder", "rename", "insert", "move", "password")


class Editor:
    """Changes `graph` in place, mostly around a destination that is down."""

    def __init__(self, graph: Graph, draw: Drawing, down: set[str]) -> None:
        self.graph, self.draw = graph, draw
        pairs = [(writer, each) for writer in graph.writers() for each in writer.destinations]
        ailing = [pair for pair in pairs if pair[1].id in down] if draw.chance(0.7) else []
        self.writer, self.destination = draw.choice(ailing or pairs)

    def add(self) -> str | None:
        kind = self.writer.kind
        if kind != EXPORTER and self.draw.chance(0.7):
            new = self.draw.destination(kind)
            self._put(self.writer.destinations, new)
            return f"endpoint {new.id} of {kind}.{self.writer.label}"
        parent = self.draw.choice(self.graph.parents(self.writer))
        # It is open whether what waits in a batch for this processor is meant for a new output.
        if parent.kind != BATCH and any(node.is_small() for node in parent.below()):
            return None
        writer = self.draw.writer(kind)
        self._put(parent.outputs, writer)
        self._put(self.graph.nodes, writer)
        return f"{writer.destinations[0].id} as an output of {parent.kind}.{parent.label}"

    def remove(self) -> str | None:
        self.writer.destinations.remove(self.destination)
        graph = self.graph
        if not all(graph.source(feed).carries(feed) for feed in graph.feeds):
            return None
        graph.nodes = [node for node in graph.nodes if any(map(node.carries, graph.feeds))]
        for node in graph.nodes:
            node.outputs = [output for output in node.outputs if output in graph.nodes]
        return self.destination.id

    def replace(self) -> str | None:
        added = self.add()
        removed = added and self.remove()
        return removed and f"{removed} by {added}"

    def reorder(self) -> str | None:
        lists: list[list] = [each for node in self.graph.nodes
                             for each in (node.outputs, node.destinations) if len(each) > 1]
        for each in lists:
            each.append(each.pop(self.draw.randrange(len(each) - 1)))
        self.draw.shuffle(self.graph.nodes)
        return "endpoints and outputs" if lists else None

    def rename(self) -> str:
        writers = self._one_or_all()
        for writer in writers:
            writer.label = self.draw.word()
        is_reordered = self.draw.chance(0.3) and self.reorder()
        return f"the writers of {_ids(writers)}" + (", and reorder" if is_reordered else "")

    def insert(self) -> str:
        writers = self._one_or_all()
        for writer in writers:
            is_batch = writer.kind == EXPORTER and self.draw.chance(0.25, "batch")
            kind = BATCH if is_batch else PROCESSOR_FOR[writer.kind]
            new = Node(kind, self.draw.word(), [writer], drops=writer.drops)
            for parent in self.graph.parents(writer):
                parent.outputs[parent.outputs.index(writer)] = new
            self._put(self.graph.nodes, new)
        return f"processors before the writers of {_ids(writers)}"

    def move(self) -> str | None:
        if not self.destination.name and self.writer.kind != EXPORTER:
            return None
        self.destination.login = self.destination.login._replace(site=self.draw.word())
        return f"{self.destination.id} to another url"

    def password(self) -> str | None:
        if not self.destination.login.account:
            return None
        self.destination.login = self.destination.login._replace(password=self.draw.word())
        return f"of {self.destination.id}"

    def spoil(self) -> str:
        """Makes a file that has to be refused, and that would do harm if any of it ran."""
        graph, draw = self.graph, self.draw
        graph.failure = draw.choice(("htpasswd", "htpasswd", "provider", "local.file"))
        harms = ["stages", "tenants", "urls", "names", "outputs"]
        harms = draw.sample(harms + ["files", "files"] * ("file" in graph.feeds), 2)
        if "outputs" in harms:
            self.insert()
            self.add()
        for node in graph.nodes:
            if "stages" in harms and node.kind in PROCESSOR_FOR.values():
                node.spoils = True
                node.drops = draw.choice((node.drops, ".*"))
            if "names" in harms and node.destinations:
                node.label = draw.word()
        for each in graph.destinations().values():
            if "tenants" in harms:
                each.login = each.login._replace(tenant=draw.word())
            if "urls" in harms:
                each.login = each.login._replace(site=draw.word())
        if "files" in harms:
            graph.files = "private"
        return f"for its {graph.failure}, with other {' and '.join(dict.fromkeys(harms))}"

    def _one_or_all(self) -> list[Node]:
        return self.graph.writers() if self.draw.chance(0.65) else [self.writer]

    def _put(self, elements: list, new: object) -> None:
        elements.insert(self.draw.randint(0, len(elements)), new)


def _ids(writers: list[Node]) -> str:
    return ", ".join(each.id for writer in writers for each in writer.destinations)
