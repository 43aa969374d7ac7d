"""The scenario that passes pushed profiles on to Pyroscope."""
from . import backlog
from .run import Figures, Run, answers, free_port, wait_until


def outage(run: Run) -> Figures:
    rate = run.options.rate or 100
    port = free_port()
    run.start_agent("profiles", RECEIVER_PORT=port, URL=run.start_sink("profilesink"))
    wait_until(lambda: answers(f"127.0.0.1:{port}"), 20)
    clients = run.start_load("profiles", "-to", f"127.0.0.1:{port}", "-rate", rate,
                             "-total", int(rate * backlog.seconds_of_load(run)))
    return backlog.measure(run, clients, "sent", lambda arrived: arrived["unique"] / rate)
