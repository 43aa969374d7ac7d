"""Scenarios that scrape targets and send the samples by remote write."""
import sys
import time

from .processes import Process
from .run import Figures, Run, answers, free_port, get_json, note, per, post, wait_until


class Scraping:
    """Starts the targets, the sink and the agent."""

    def __init__(self, run: Run, series: int, job: str = "metrics") -> None:
        options = run.options
        self.run = run
        self.interval: float = options.interval
        per_target = min(options.per_target, series)
        self.series: int = series // per_target * per_target
        url = run.start_sink("rwsink")
        admin = f"127.0.0.1:{free_port()}"
        self._targets = f"http://{admin}"
        targets = run.start_load("targets", "-targets", series // per_target, "-series", per_target,
                                 "-port", free_port(), "-admin", admin, "-churn", options.churn,
                                 *["-gzip"] * options.gzip)
        wait_until(lambda: not targets.is_alive() or answers(f"{self._targets}/targets"), 90)
        if not targets.is_alive():
            raise RuntimeError(f"the targets don't start: {targets.last_words()}")
        run.start_agent(job, TARGETS=run.agent.targets_text(get_json(f"{self._targets}/targets")),
                        INTERVAL=f"{round(self.interval * 1000)}ms", URL=url)

    def served(self) -> float:
        return float(get_json(f"{self._targets}/stats")["samples"])

    def warm_up(self, default_seconds: float) -> None:
        """Waits until each series has arrived once, and a while longer."""
        if not wait_until(lambda: self.run.arrived()["series"] >= self.series, 3 * self.interval + 40, 0.25):
            self.run.check_agent()
            note(f"  only {self.run.arrived()['series']} of {self.series} series after the warm-up")
        time.sleep(default_seconds if self.run.options.warm is None else self.run.options.warm)

    def measure(self, default_seconds: float) -> Figures:
        before, arrived_before = self.run.now(), self.run.arrived()
        time.sleep(self.run.options.duration or default_seconds)
        after, arrived = self.run.now(), self.run.arrived()
        seconds, cpu = after.time - before.time, after.agent - before.agent
        samples = arrived["unique"] - arrived_before["unique"]
        return {"offered_per_s": self.series / self.interval, "samples_per_s": samples / seconds,
                "cores": cpu / seconds, "cpu_s_per_M": per(cpu * 1e6, samples),
                "wire_B_per_sample": per(arrived["wire_bytes"] - arrived_before["wire_bytes"], samples),
                "lag_max_ms": arrived["lag_max_ms"], "noise_cores": after.noise_since(before),
                **self.run.memory.figures(before.time)}

    def count_losses(self) -> Figures:
        """Stops the targets, and waits for what is under way."""
        post(f"{self._targets}/control?stop=1")
        time.sleep(0.5)
        served = self.served()
        self.run.wait_for_arrival(served, quiet_seconds=8)
        arrived = self.run.arrived("?gaps=1")
        return {"lost": served - arrived["unique"],
                **{name: arrived[name] for name in ("dups", "gaps", "reordered")}}


def steady(run: Run) -> Figures:
    scraping = Scraping(run, run.options.series)
    scraping.warm_up(scraping.interval)
    return scraping.measure(6 * scraping.interval) | scraping.count_losses()


def aggregate(run: Run) -> Figures:
    """Few samples arrive, so the figures are per sample that the targets have served."""
    scraping = Scraping(run, run.options.series, "metrics-aggregate")
    if not wait_until(lambda: scraping.served() >= 2 * scraping.series, 4 * scraping.interval + 40, 0.25):
        run.check_agent()
        note("  the targets weren't scraped twice during the warm-up")
    before, served_before = run.now(), scraping.served()
    time.sleep(run.options.duration or 8 * scraping.interval)
    after, samples = run.now(), scraping.served() - served_before
    return {"cpu_s_per_M": per((after.agent - before.agent) * 1e6, samples),
            "samples_per_s": samples / (after.time - before.time), "series_sent": run.arrived()["series"],
            "noise_cores": after.noise_since(before), **run.memory.figures(before.time)}


def overload(run: Run) -> Figures:
    """Busy processes take most of the agent's core, so that the load generator isn't the limit."""
    scraping = Scraping(run, run.options.series)
    loop = "import os\nparent = os.getppid()\nwhile os.getppid() == parent: pass"
    for _ in range(run.options.rivals):
        run.callback(Process([sys.executable, "-c", loop], run.folder / "rival.log", {}, run.agent_cpus).stop)
    time.sleep(50 if run.options.warm is None else run.options.warm)
    return scraping.measure(15)


def figures_if_held(run: Run, series: int) -> Figures | None:
    """A rate is held if 97 % of it arrive, in time for a batch's deadline of 5 s, with hardly a gap."""
    scraping = Scraping(run, series)
    scraping.warm_up(1)
    wait_until(lambda: run.arrived()["lag_ms"] < 1000 * scraping.interval + 500, 60)
    gaps_before = run.arrived("?gaps=1")["gaps"]
    figures = scraping.measure(15) | scraping.count_losses()
    rate, lag, gaps = (figures[name] or 0 for name in ("samples_per_s", "lag_max_ms", "gaps"))
    is_held = (rate >= 0.97 * scraping.series / scraping.interval and lag < 6500
               and gaps - gaps_before <= 0.002 * rate * (run.options.duration or 15))
    note(f"  {series} series: {rate:.0f} samples/s, {lag:.0f} ms late, {'held' if is_held else 'not held'}")
    return figures if is_held else None


def highest_rate(run: Run) -> Figures:
    """Raises the number of series until the agent no longer keeps up, then tries half a step back."""
    held: Figures = {}
    held_series, failed_series, series = 0, 0, run.options.series
    for _ in range(run.options.max_steps):
        is_last = held_series and failed_series
        with Run(run.options, run.agent) as attempt:
            figures = figures_if_held(attempt, series)
        if figures:
            held, held_series = figures, series
        else:
            failed_series = series
        if is_last:
            break
        if held_series and failed_series:
            series = int((held_series * failed_series) ** 0.5)
        else:
            series = int(series * run.options.max_factor ** (1 if figures else -1))
    return held


def outage(run: Run) -> Figures:
    scraping = Scraping(run, run.options.series)
    scraping.warm_up(2 * scraping.interval)
    before = run.now()
    memory_before = run.memory.figures(before.time - scraping.interval)["rss_peak"]
    run.begin_outage()
    time.sleep(run.options.outage)
    back = time.monotonic()

    def has_caught_up() -> bool:
        # At a steady rate, one scrape and a batch's deadline of 5 s may be under way.
        under_way = scraping.series * (1.05 + 5 / scraping.interval)
        served, arrived = scraping.served(), run.arrived()
        return (served - arrived["unique"] <= under_way and arrived["last_ms"] > arrived["up_at_ms"]
                and arrived["lag_ms"] < 1000 * (scraping.interval + 6))

    is_in_time = wait_until(has_caught_up, run.options.limit, 0.2)
    seconds = time.monotonic() - back if is_in_time else None
    return {"catch_up_s": seconds, "rss_before": memory_before, "noise_cores": run.now().noise_since(before),
            **scraping.count_losses(), **run.memory.figures(before.time)}
