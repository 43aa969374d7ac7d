"""Scenarios that follow files and send their lines to Loki."""
import functools
import json
import pathlib
import subprocess
import time
from typing import Any

from . import backlog
from .run import MIB, Figures, Run, note, per

ALL_STYLES = "logfmt,json,nginx"


def write_files(loadgen: pathlib.Path, folder: pathlib.Path, files: int, styles: str, mebibytes: int) -> Any:
    folder.mkdir()
    return json.loads(subprocess.run(
        [loadgen, "logs", "-dir", folder, "-files", str(files), "-style", styles, "-total", str(mebibytes)],
        check=True, capture_output=True).stdout)


@functools.cache
def files_for_all(loadgen: pathlib.Path, work: pathlib.Path, files: int, styles: str,
                  mebibytes: int) -> tuple[pathlib.Path, Any]:
    note(f"writing {mebibytes} MiB of lines")
    folder = work / f"logs-{files}-{styles.replace(',', '-')}-{mebibytes}"
    return folder, write_files(loadgen, folder, files, styles, mebibytes)


def drain(run: Run, job: str) -> Figures:
    """The files are complete beforehand, and the agent's start counts. The pipeline drops debug lines."""
    options = run.options
    is_pipeline = job == "logs-pipeline"
    folder, written = files_for_all(options.loadgen, options.work, options.files,
                                    "json,logfmt" if is_pipeline else ALL_STYLES, options.log_mib)
    wanted = written["lines"] - (written["debug_lines"] if is_pipeline else 0)
    run.start_agent(job, DIR=folder, URL=run.start_sink("lokisink"))
    before = run.now()
    run.wait_for_arrival(wanted, quiet_seconds=30)
    after = run.now()
    time.sleep(1.5)  # Copies may follow.
    arrived = run.arrived()
    mebibytes = written["bytes"] / MIB * arrived["unique"] / wanted
    return {"cpu_s_per_GiB": per(after.agent * 1024, mebibytes),
            "MiB_per_s": per(mebibytes * 1000, arrived["last_ms"] - arrived["first_ms"]),
            "wire_ratio": arrived["wire_bytes"] / written["bytes"], "lost": wanted - arrived["unique"],
            "dups": arrived["dups"], "reordered": arrived["reordered"],
            "noise_cores": after.noise_since(before), **run.memory.figures()}


def outage(run: Run) -> Figures:
    rate = run.options.rate or 10
    folder = run.folder / "logs"
    # The files are there from the start, so the agent doesn't wait for its next search.
    write_files(run.options.loadgen, folder, run.options.files, ALL_STYLES, 0)
    run.start_agent("logs", DIR=folder, URL=run.start_sink("lokisink"))
    generator = run.start_load("logs", "-dir", folder, "-files", run.options.files, "-style", ALL_STYLES,
                               "-rate", rate, "-total", rate * backlog.seconds_of_load(run))
    return backlog.measure(run, generator, "lines",
                           lambda arrived: (arrived["line_bytes"] + arrived["lines"]) / MIB / rate)
