"""The tables that `make compare` prints: each line runs a scenario near and in the field."""
from collections.abc import Callable
from typing import NamedTuple

from . import tables
from .scenarios import Outcome


class Work(NamedTuple):
    command: str
    figures: dict[str, str]  # The titles of the columns that are shown.


class Suite(NamedTuple):
    summary: str
    conditions: dict[str, str]  # The flags for each title.
    tables: dict[str, list[Work]]


def outage_of(signal: str, scenario: str) -> Work:
    return Work(f"{scenario} --outage 30", {"catch_up_s": f"{signal}: seconds to catch up",
                                            "rss_peak": f"{signal}: peak memory"})


SUITES = {
    "cost": Suite("CPU time, rate and memory for each signal", {"near": "", "field": "--field"}, {
        "Metrics": [
            Work("metrics-steady --series 100000 --interval 5 --warm 2 --duration 10",
                 {"cpu_s_per_M": "CPU seconds per million samples", "rss_avg": "memory"})],
        "Logs": [
            Work("logs-max --log-mib 1024",
                 {"cpu_s_per_GiB": "CPU seconds per GiB", "MiB_per_s": "MiB per second",
                  "rss_peak": "peak memory"})],
        "OpenTelemetry": [
            Work("otlp-max --items 400000",
                 {"cpu_s_per_M": "CPU seconds per million spans", "rss_peak": "peak memory"}),
            Work("otlp-max --items 400000 --signal logs",
                 {"cpu_s_per_M": "CPU seconds per million log records"})]}),
    "backlog": Suite("the time to catch up after an outage", {"field": "--field"}, {
        "Backlogs": [outage_of("samples", "metrics-outage"), outage_of("lines", "logs-outage"),
                     outage_of("spans", "otlp-outage"), outage_of("profiles", "profiles-outage")]}),
}


def faults_of(outcome: Outcome, agent: str) -> list[str]:
    return [f"{count:,.0f} {name}"
            for column, name in (("lost", "lost"), ("dups", "twice"), ("reordered", "out of order"))
            if (count := outcome.figure(agent, column))]


def run_suite(suite: Suite, compare: Callable[[list[str]], Outcome]) -> None:
    for title, works in suite.tables.items():
        rows, remarks = [["", "agent", *suite.conditions]], []
        for work in works:
            outcomes = {condition: compare(f"{work.command} {flags}".split())
                        for condition, flags in suite.conditions.items()}
            for column, meaning in work.figures.items():
                rows += [[meaning if place == 0 else "", agent,
                          *(tables.cell(outcome, agent, column) for outcome in outcomes.values())]
                         for place, agent in enumerate(next(iter(outcomes.values())).rounds)]
            remarks += [f"{work.command}, {condition}, {agent}: {fault}\n" for condition, outcome in outcomes.items()
                        for agent in outcome.rounds for fault in faults_of(outcome, agent)]
        print(f"## {title}\n\n{tables.markdown(rows)}\n{''.join(remarks)}", flush=True)
