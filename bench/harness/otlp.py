"""Scenarios that send OTLP through a receiver, a batch processor and an exporter."""
import argparse
import json
import time

from . import backlog
from .processes import Process
from .run import Figures, Run, answers, free_port, per, wait_until


def job_of(options: argparse.Namespace) -> str:
    return "otlp-gateway" if options.gateway else "otlp"


def start_pipeline(run: Run) -> str:
    """Returns the address that clients send to."""
    options = run.options
    url = run.start_sink("otlpsink", *["-count-later"] * options.prepared)
    addresses = {protocol: f"127.0.0.1:{free_port()}" for protocol in ("http", "grpc")}
    is_http = options.otlp_out == "http"
    run.start_agent(job_of(options), HTTP_ADDR=addresses["http"], GRPC_ADDR=addresses["grpc"],
                    EXPORTER="otlphttp" if is_http else "otlp", SINK=url if is_http else url.split("//")[1],
                    COMPRESSION=options.otlp_compression, INSECURE="false" if options.tls else "true")
    wait_until(lambda: all(map(answers, addresses.values())), 20)
    time.sleep(1)
    return addresses[options.otlp_in]


def start_clients(run: Run, address: str, items: int, rate: float) -> Process:
    options = run.options
    return run.start_load("otlp", "-to", address, "-proto", options.otlp_in, "-signal", options.signal,
                          "-batch", options.otlp_batch, "-conns", options.conns, "-total", items,
                          "-rate", rate, "-limit", f"{options.limit}s", *["-gzip"] * options.gzip,
                          *["-prepared"] * options.prepared)


def closed_loop(run: Run) -> Figures:
    address = start_pipeline(run)
    before = run.now()
    clients = start_clients(run, address, run.options.items, run.options.rate)
    report = json.loads(clients.wait(run.options.limit + 40))
    if run.options.prepared:
        time.sleep(4)  # Asking the sink makes it count, which would take a core from the last traces.
    run.wait_for_arrival(report["sent"], quiet_seconds=5)
    after, arrived = run.now(), run.arrived()
    items = arrived["unique"]
    return {"cpu_s_per_M": per((after.agent - before.agent) * 1e6, items),
            "items_per_s": per(items * 1000, arrived["last_ms"] - arrived["first_ms"]),
            "wire_B_per_item": per(arrived["wire_bytes"], items), "p99_us": report.get("p99_us"),
            "failed": report["failed"], "lost": report["sent"] - items, "dups": arrived["dups"],
            "noise_cores": after.noise_since(before), **run.memory.figures(before.time)}


def outage(run: Run) -> Figures:
    rate = run.options.rate or 20000
    clients = start_clients(run, start_pipeline(run), int(rate * backlog.seconds_of_load(run)), rate)
    return backlog.measure(run, clients, "sent", lambda arrived: arrived["unique"] / rate)
