"""Measures how fast a backlog of pushed data leaves after an outage of the sink."""
import json
import time
from collections.abc import Callable

from .processes import Process
from .run import Figures, Run, wait_until

SECONDS_BEFORE = 5
# The lag wavers by so much at a steady rate: writers wait a second to fill a batch.
SECONDS_OF_BATCH = 1


def seconds_of_load(run: Run) -> float:
    """New data keeps coming while the backlog leaves."""
    return float(SECONDS_BEFORE + 1.5 * run.options.outage)


def measure(run: Run, generator: Process, total_name: str,
            seconds_delivered: Callable[[dict[str, float]], float]) -> Figures:
    """`seconds_delivered` converts what has arrived into the generator's time. `total_name` is where the
    generator's report has the number of items that the agent has taken."""

    def lag() -> float:
        offered = min(time.monotonic() - generator.started, seconds_of_load(run))
        return offered - seconds_delivered(run.arrived())

    time.sleep(SECONDS_BEFORE)
    lag_max = max(lag(), SECONDS_OF_BATCH) + SECONDS_OF_BATCH
    before = run.now()
    memory_before = run.memory.figures()["rss_peak"]
    run.begin_outage()
    time.sleep(run.options.outage)
    back = time.monotonic()
    has_caught_up = wait_until(lambda: lag() <= lag_max, run.options.limit)
    seconds = time.monotonic() - back if has_caught_up else None
    noise = run.now().noise_since(before)
    total = json.loads(generator.wait(run.options.limit))[total_name]
    run.wait_for_arrival(total, quiet_seconds=8)
    arrived = run.arrived()
    return {"catch_up_s": seconds, "rss_before": memory_before, "lost": total - arrived["unique"],
            "dups": arrived["dups"], "reordered": arrived.get("reordered"), "noise_cores": noise,
            **run.memory.figures(before.time)}
