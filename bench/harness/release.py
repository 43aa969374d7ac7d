"""Measures the figures of docs/benchmarks.md and the README, and writes their tables."""
import pathlib
import re
import subprocess
from collections.abc import Callable
from typing import NamedTuple

from . import tables
from .agents import Agent
from .scenarios import Outcome
from .suites import faults_of

PROJECT = pathlib.Path(__file__).resolve().parents[2]
PEER_TITLES = {"alloy": "Grafana Alloy", "vmagent": "vmagent", "fluent-bit": "Fluent Bit",
               "prometheus": "Prometheus", "otelcol": "OpenTelemetry Collector"}
Rows = list[list[str]]
Compare = Callable[[list[str], list[Agent]], Outcome]


class Work(NamedTuple):
    title: str
    command: str
    cpu_column: str = "cpu_s_per_M"
    is_headline: bool = False


SPANS = "otlp-max --field --items 1000000"
WORKS = [
    Work("a million samples, from scrape to remote write", "metrics-steady --field --duration 30", is_headline=True),
    Work("a GiB of log lines, passed on", "logs-max --field --log-mib 512", "cpu_s_per_GiB"),
    Work("a million log lines, parsed as JSON", "pod-logs-parsed", is_headline=True),
    Work("a million log lines, each with a label of its own", "pod-logs-unique"),
    Work("a million log lines, parsed under `alloy otel`", "pod-logs-otel"),
    Work("a million log records, passed on", f"{SPANS} --signal logs"),
    Work("a million spans, passed on", SPANS, is_headline=True),
    Work("a million spans, transformed and sampled", f"{SPANS} --gateway", is_headline=True)]
AGGREGATION = Work("a million samples, aggregated", "metrics-aggregate --field --duration 45")
COUNTED_WORKS = [
    Work("a million samples", "metrics-steady --series 50000 --interval 2 --duration 20"),
    Work("a GiB of log lines", "logs-max --log-mib 512", "cpu_s_per_GiB"),
    Work("a million spans", "otlp-max --items 1000000")]
# Small requests cost the clients nearly as much as the gateway, and they share its cores.
GATEWAY_ON_CORES = "otlp-max --field --gateway --prepared --otlp-batch 200 --items 3000000"
# The first cells of the tables.
CPU, MEMORY, COUNTING, CORES = "CPU seconds for", "peak memory for", "CPU seconds, near, for", "cores"
TABLES_OF_PAGE = {"docs/benchmarks.md": [CPU, MEMORY, COUNTING, CORES], "README.md": [CPU]}


def title_of(peer: Agent) -> str:
    ended = subprocess.run([peer.program, "--version"], capture_output=True, text=True, timeout=60, check=False)
    version = re.search(r"\d+\.\d+", ended.stdout + ended.stderr)
    return PEER_TITLES[peer.kind] + (f" {version[0]}" if version else "")


def place_of_table(path: str, first_cell: str) -> re.Match[str]:
    found = list(re.finditer(rf"(?m)^\| {re.escape(first_cell)} \|.*\n(\|.*\n)*", (PROJECT / path).read_text()))
    if len(found) != 1:
        raise SystemExit(f'{path} must have one table that begins with "{first_cell}".')
    return found[0]


def write_table(path: str, rows: Rows) -> None:
    place = place_of_table(path, rows[0][0])
    lines = [rows[0], ["---", *["---:"] * (len(rows[0]) - 1)], *rows[1:]]
    table = "".join(f"| {' | '.join(line)} |\n" for line in lines)
    (PROJECT / path).write_text(place.string[:place.start()] + table + place.string[place.end():])


def rates_on_cores(ours: Agent, measure: Compare) -> Rows:
    rates = {cores: measure(f"{GATEWAY_ON_CORES} --cores {cores}".split(), [ours]).figure(ours.name, "items_per_s") or 0
             for cores in (1, 2)}
    return [[CORES, "spans per second", "ratio"],
            *([str(cores), f"{round(rate, -3):,.0f}", f"{rate / rates[1]:.2f}×"] for cores, rate in rates.items())]


def publish(agents: list[Agent], compare: Compare) -> None:
    """The first agent is this program. Nothing is written unless it has delivered everything once and in order."""
    ours, *peers = agents
    original = next((peer for peer in peers if peer.kind == "alloy"), None)
    if original is None:
        raise SystemExit("--agents has to name this program first, and Grafana Alloy among the others.")
    titles = {ours: "this program"} | {peer: title_of(peer) for peer in peers}
    # A page that lacks a table would otherwise be noticed when all measuring is done.
    for path, first_cells in TABLES_OF_PAGE.items():
        for first_cell in first_cells:
            place_of_table(path, first_cell)

    def measure(words: list[str], chosen: list[Agent]) -> Outcome:
        outcome = compare(words, chosen)
        if problems := [*outcome.errors.values(), *faults_of(outcome, ours.name)]:
            raise SystemExit(f"{' '.join(words)}: {'; '.join(problems)}")
        return outcome

    def cell(work: Work, agent: Agent, column: str) -> str:
        remarks = [] if column else faults_of(outcomes[work], agent.name)
        return ", ".join([tables.cell(outcomes[work], agent.name, column or work.cpu_column), *remarks])

    def table(head: str, works: list[Work], chosen: list[Agent], column: str = "") -> Rows:
        return [[head, *(titles[agent] for agent in chosen)],
                *([work.title, *(cell(work, agent, column) for agent in chosen)] for work in works)]

    outcomes = {work: measure(work.command.split(), agents) for work in WORKS}
    # Grafana Alloy has no component that aggregates.
    outcomes[AGGREGATION] = measure(AGGREGATION.command.split(), [ours, *(peer for peer in peers if peer.kind != "alloy")])
    counting = [[work.title, *(tables.cell(measure(f"{work.command} {flag}".split(), [ours]), ours.name, work.cpu_column)
                               for flag in ("", "--alloy-args=--cost.count-always"))] for work in COUNTED_WORKS]
    for rows in (table(CPU, list(outcomes), agents), table(MEMORY, list(outcomes), agents, "rss_peak"),
                 [[COUNTING, "not counting", "counting"], *counting], rates_on_cores(ours, measure)):
        write_table("docs/benchmarks.md", rows)
    write_table("README.md", table(CPU, [work for work in WORKS if work.is_headline], [ours, original]))
