"""All that will happen in a run. It only depends on the seed and the options."""
import copy
from dataclasses import dataclass, field

from .drawing import Drawing
from .edits import EDITS, Editor
from .graph import Graph

OUTAGES = ("503", "500", "hang-up", "401", "403", "404", "429", "retry-after", "rate-limit", "slow", "partial")
EVENTS = (*OUTAGES, *EDITS, "refused", "restart", "kill", "clock")
WEIGHTS = {"503": 5, "hang-up": 2, "refused": 3, "kill": 2, "insert": 2, "rename": 2,
           "replace": 2}  # All others have 1.


@dataclass
class Step:
    event: str  # One of EVENTS, or "recover".
    detail: str = ""
    pause: float = 0  # Seconds before it.
    down: set[str] = field(default_factory=set)  # Whom an outage hits.
    spared: set[str] = field(default_factory=set)  # Those of them whose standby goes on.
    graph: Graph | None = None
    way: str = ""  # How the program meets it: "reload", "restart" or "kill".

    def __str__(self) -> str:
        way = f"(by {self.way})" if self.event in EDITS else ""
        return " ".join(filter(None, (self.event, self.detail, way)))


@dataclass
class Plan:
    graph: Graph
    steps: list[Step]
    keeps: bool  # Whether the program runs with --config.on-failure=keep.

    def accepted(self) -> list[Graph]:
        return [self.graph] + [s.graph for s in self.steps if s.graph and not s.graph.failure]

    def refused(self) -> list[Graph]:
        return [step.graph for step in self.steps if step.graph and step.graph.failure]


def draw_plan(seed: int, events: set[str], features: set[str]) -> Plan:
    draw = Drawing(seed, features)
    outages = [event for event in OUTAGES if event in events]
    others = [event for event in EVENTS if event in events and event not in OUTAGES]
    for _ in range(1000):  # An edit may not apply to a graph.
        first = draw.graph()
        if steps := _draw_steps(draw, first, outages, others):
            keeps = any(step.event == "refused" for step in steps) or draw.chance(0.5)
            return Plan(first, steps, keeps)
    raise ValueError("these events don't apply to graphs with these features")


def _draw_steps(draw: Drawing, graph: Graph, outages: list[str], others: list[str]) -> list[Step]:
    # "O" begins an outage and "R" ends all. At least half of the events come during one.
    shape = draw.choice(("Oee", "OeOe", "Oeee", "eOee", "OeeRe", "OeeOe", "OeeeRe", "eOeOee",
                         "OeeROee", "OeOeeRe"))
    steps: list[Step] = []
    down: set[str] = set()
    for letter in shape:
        if letter == "R":
            step, down = Step("recover"), set()
        else:
            choices = (outages or others) if letter == "O" else (others or outages)
            event = draw.choices(choices, [WEIGHTS.get(each, 1) for each in choices])[0]
            tries = (_draw_step(draw, event, graph, down) for _ in range(20))
            if not (found := next(filter(None, tries), None)):
                return []
            step = found
        step.pause = draw.uniform(1.0, 2.0)
        if steps and steps[-1].event == "recover":
            step.pause = draw.uniform(0, 0.6)  # While the backlog leaves.
        elif step.event in ("add", "replace"):
            step.pause = 2.8  # Then some of a backlog is too old to count as under way.
        if step.event in EDITS and step.graph:
            graph = step.graph
        down |= step.down
        steps.append(step)
    return steps + [Step("recover", pause=1.0)]


def _draw_step(draw: Drawing, event: str, graph: Graph, down: set[str]) -> Step | None:
    if event in OUTAGES:
        ids = list(graph.destinations())
        small = [node.destinations[0].id for node in graph.writers() if node.is_small()]
        hit = ids if draw.chance(0.45) else [draw.choice(ids)]
        if small and draw.chance(0.6):  # Its backlog then waits in the batch.
            hit = [draw.choice(small)]
        standbys = [node.destinations[0].id for node in graph.writers() if node.has_standby]
        spared = [id for id in hit if id in standbys and draw.chance(0.6)]
        detail = "for " + ("all" if hit == ids else hit[0]) + "".join(f", not the standby of {id}" for id in spared)
        return Step(event, detail, down=set(hit), spared=set(spared))
    if event in ("restart", "kill", "clock"):  # After "clock", the program finds that three days have passed.
        return Step(event, way="kill" if event == "kill" else "restart")
    editor = Editor(copy.deepcopy(graph), draw, down)
    if event == "refused":
        return Step(event, editor.spoil(), graph=editor.graph, way="reload")
    detail = getattr(editor, event)()
    way = draw.choice(("restart", "restart", "kill")) if draw.chance(0.5, "stopped") else "reload"
    return Step(event, detail, graph=editor.graph, way=way) if detail else None
