"""Carries out a plan and writes its history. Only a lack of progress ends a wait early."""
import time
from collections.abc import Callable
from pathlib import Path

from peers import free_port

from .backend import Backend
from .client import Client
from .configuration import Ports, render
from .graph import TEAMS, Graph
from .history import Event, History
from .plan import OUTAGES, Step
from .program import FAKETIME, PATIENCE_SECONDS, Program, memory_peak

STANDSTILL_SECONDS = 30
DEFAULT_PAUSE_SECONDS_MAX = 45  # That of an exporter, with its jitter.
IDLE_SECONDS = 5  # Enough once the newest items are there and the program says that nothing waits.


class Run:
    def __init__(self, history: History, folder: Path) -> None:
        ports = Ports(*(free_port() for _ in Ports._fields))
        self.history, self.folder, self.ports = history, folder, ports
        self.graph = history.plan.graph
        self.backend = Backend(ports.backend, history)
        self.program = Program(folder, self._render(self.graph), history.plan)
        self.clients = [Client(feed, ports, str(folder), history) for feed in self.graph.feeds]

    def carry_out(self) -> None:
        (self.folder / "present").touch()
        for team in TEAMS:
            (self.folder / f"app-{team}.log").touch()
            (self.folder / f"private-{team}.log").write_text(f"[private_{team}:1]\n")
        try:
            with self.program:
                for client in self.clients:
                    client.start()
                for step in self.history.plan.steps:
                    self._take(step)
                self._drain()
        finally:
            self.history.is_over = True
            for client in self.clients:
                client.is_ending.set()

    def _take(self, step: Step) -> None:
        time.sleep(step.pause)
        if step.event == "recover" and self.backend.outages and not self.history.starved:
            self.history.starved = self._await_fresh_items()
        self._read_losses()
        event = Event(step, time.monotonic())
        self.history.events.append(event)
        if step.event == "recover":
            self.backend.outages = {}
        elif step.event in OUTAGES:
            self.backend.spared = self.backend.spared - step.down | step.spared
            self.backend.outages |= dict.fromkeys(step.down, step.event)
        elif step.graph and step.graph.failure:
            self._refuse(step.graph)
        else:
            self._change(step.graph or self.graph, step)
        event.done = time.monotonic()

    def _refuse(self, graph: Graph) -> None:
        self.backend.is_provider_slow = graph.failure == "htpasswd"
        self.program.check_reload(self._render(graph), expected=400)
        self.backend.is_provider_slow = False
        self.program.config_path.write_text(self._render(self.graph))

    def _change(self, graph: Graph, step: Step) -> None:
        if step.way == "reload":
            self.program.check_reload(self._render(graph), expected=200)
        else:
            (self.program.kill if step.way == "kill" else self.program.terminate)()
            if step.event == "clock" and FAKETIME:
                self.history.days_ahead += 3
                self.program.put_clock_ahead(self.history.days_ahead)
            self.program.config_path.write_text(self._render(graph))
            self.program.start()
        now = graph.destinations()
        self.backend.retired |= {each.login for id, each in self.graph.destinations().items()
                                 if id in now and now[id].login != each.login}
        self.graph = graph

    def _await_fresh_items(self) -> list[str]:
        """Waits until each working destination gets something newer than now, of each series."""
        newest = {f"{each.feed}_{team}": each.number for each in self.clients for team in TEAMS}
        wanted = {(id, series) for series, ids in self.graph.routes().items()
                  for id in ids if id not in self.backend.outages or id in self.backend.spared}

        def progress() -> int | None:
            arrivals = self.history.arrivals()
            wanted.difference_update((id, item.series) for id, items in arrivals.items()
                                     for item in items if item.number > newest.get(item.series, 0))
            older = sum((id, item.series) in wanted for id in arrivals for item in arrivals[id])
            return older if wanted else None

        self._await(progress)
        return [f"{id} got nothing of {series} after number {newest[series]}"
                for id, series in sorted(wanted)]

    def _drain(self) -> None:
        time.sleep(0.5)
        for client in self.clients:
            client.is_ending.set()
        for client in self.clients:
            client.join(PATIENCE_SECONDS)
            assert not client.is_alive(), f"it doesn't take {client.feed} although all backends work"
        self._await(lambda: len(self.history.missing()) or None, is_idle=self._is_idle)
        self._await(lambda: sum(self.program.metric("alloy_data_waiting").values()) or None)
        # Copies and strays may come last.
        count, deadline = -1, time.monotonic() + STANDSTILL_SECONDS
        while count != len(self.history.requests) and time.monotonic() < deadline:
            count = len(self.history.requests)
            time.sleep(1)
        self._read_losses()

    def _is_idle(self) -> bool:
        last = {f"{each.feed}_{team}": each.number for each in self.clients for team in TEAMS}
        return (all(item.number < last[item.series] for _, item in self.history.missing())
                and not any(self.program.metric("alloy_data_waiting").values()))

    def _await(self, progress: Callable[[], int | None],
               is_idle: Callable[[], bool] = lambda: False) -> None:
        """Returns when `progress` gives None, or has given the same for too long."""
        last, still = None, 0.0
        still_max = STANDSTILL_SECONDS + DEFAULT_PAUSE_SECONDS_MAX * self.graph.has_default_pauses
        while (now := progress()) is not None:
            # Adding up pauses, and not reading a clock, gives more time on a busy machine.
            last, still = now, still + 0.25 if now == last else 0
            if still > still_max or still > IDLE_SECONDS and is_idle():
                return
            self.program.check_alive()
            time.sleep(0.25)

    def _read_losses(self) -> None:
        """Counters end with their process or component, so they are read before each event."""
        for labels, value in self.program.metric("alloy_data_lost_total").items():
            key = (self.program.starts, labels)
            self.history.losses[key] = max(value, self.history.losses.get(key, 0))
        self.history.memory_peak = max(self.history.memory_peak, memory_peak(self.program))

    def _render(self, graph: Graph) -> str:
        """Also leaves a copy of each event's configuration for whoever looks into a failure."""
        text = render(graph, self.ports, str(self.folder))
        copy = self.folder / f"event-{len(self.history.events)}.alloy"
        if not copy.exists():
            copy.write_text(text)
        return text
