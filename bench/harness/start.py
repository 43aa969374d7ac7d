"""Scenarios that only start an agent, with an empty or a very large configuration."""
import time

from .agents import NOWHERE
from .run import Figures, Run, get_json

ALLOY_WRITER = """logging { level = "error" }
prometheus.remote_write "sink" {
  endpoint { url = "%s/api/v1/write" }
}
""" % NOWHERE
ALLOY_PAIR = """
discovery.relabel "r%(job)d" {
  targets = [{"__address__" = "127.0.0.1:9", "idx" = "%(job)d", "team" = string.format("team-%%d", %(team)d)}]

  rule {
    source_labels = ["team"]
    target_label  = "owner"
    regex         = "team-(.*)"
    replacement   = "o$1"
  }
}

prometheus.scrape "s%(job)d" {
  targets         = discovery.relabel.r%(job)d.output
  forward_to      = [prometheus.remote_write.sink.receiver]
  job_name        = "job%(job)d"
  scrape_interval = "1h"
}
"""
PROMETHEUS_JOB = """- job_name: job%(job)d
  scrape_interval: 1h
  static_configs:
  - targets: ["127.0.0.1:9"]
    labels: {idx: "%(job)d", team: "team-%(team)d"}
  relabel_configs:
  - source_labels: [team]
    target_label: owner
    regex: "team-(.*)"
    replacement: "o$1"
"""


def at_rest(run: Run, ready_seconds: float) -> Figures:
    before = run.now()
    time.sleep(run.options.duration or 5)
    after, memory = run.now(), run.process.memory()
    return {"ready_s": ready_seconds, "cpu_s_at_ready": before.agent, "rss": memory.resident,
            "anon": memory.anonymous, "idle_cores": (after.agent - before.agent) / (after.time - before.time)}


def empty(run: Run) -> Figures:
    return at_rest(run, run.start_agent("idle")) | {"binary_bytes": run.agent.program.stat().st_size}


def many_components(run: Run) -> Figures:
    """Half of the components relabel a target, and the others scrape it. Peers get a job for each pair."""
    jobs = run.options.components // 2
    is_alloy = run.agent.kind == "alloy"
    text = ALLOY_WRITER if is_alloy else "scrape_configs:\n"
    text += "".join((ALLOY_PAIR if is_alloy else PROMETHEUS_JOB) % {"job": job, "team": job % 50}
                    for job in range(jobs))
    if run.agent.kind == "prometheus":
        text += f"remote_write:\n- url: {NOWHERE}/api/v1/write\n"
    config = run.folder / "large.cfg"
    config.write_text(text)

    def is_loaded(port: int) -> bool:
        # Peers say that they are ready before they have read their jobs.
        url = f"http://127.0.0.1:{port}/api/v1/targets?state=active"
        return is_alloy or len(get_json(url)["data"]["activeTargets"]) >= jobs

    return at_rest(run, run.start_agent("scale", is_loaded, CONFIG=config))
