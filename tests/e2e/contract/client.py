"""Provides the numbered items of one feed. A request is repeated until it is acknowledged."""
import contextlib
import http.client
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from http_targets import Quiet, Server

from . import wire
from .configuration import Ports
from .graph import TEAMS
from .history import History, Sending

PAUSE_SECONDS = 0.06
WAITING_PROFILES_MAX = 500
LARGE_BYTES, LARGE_EVERY = 2 << 20, 5  # Of spans under a memory limit.


class Client(threading.Thread):
    def __init__(self, feed: str, ports: Ports, folder: str, history: History) -> None:
        super().__init__(daemon=True)
        self.feed, self.folder, self.history = feed, folder, history
        self.number = 0  # Of the newest items.
        self.is_ending = threading.Event()
        self._port = getattr(ports, feed, ports.otlp)
        self._first_ms = time.time_ns() // 1_000_000

    def run(self) -> None:
        {"file": self._write_lines, "scraped": self._serve_scrapes,
         "profiles": self._push_profiles}.get(self.feed, self._push)()

    def _next_items(self) -> list[wire.Item]:
        self.number += 1
        return [wire.Item(f"{self.feed}_{team}", self.number) for team in TEAMS]

    def _begin(self, items: list[wire.Item], attempts: int) -> Sending:
        sending = Sending(time.monotonic(), attempts=attempts)
        self.history.sent.update(dict.fromkeys(items, sending))
        return sending

    def _time_ms(self, items: list[wire.Item]) -> int:
        return self._first_ms + 50 * items[0].number

    def _write_lines(self) -> None:
        while not self.is_ending.wait(PAUSE_SECONDS):
            sending = self._begin(items := self._next_items(), attempts=1)
            for team, item in zip(TEAMS, items):
                with open(f"{self.folder}/app-{team}.log", "a") as file:
                    file.write(f"{item}\n")
            sending.acknowledged = time.monotonic()

    def _serve_scrapes(self) -> None:
        """The next scrape on the same connection acknowledges one, because a timeout or a kill would have closed it."""
        client = self

        class Target(Quiet):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True
            previous = None

            def do_GET(self) -> None:
                if self.previous:
                    self.previous.acknowledged = time.monotonic()
                if client.is_ending.is_set():
                    self.previous = None
                    return self.answer(200, b"", "text/plain")
                self.previous = client._begin(items := client._next_items(), attempts=1)
                # The program rightly drops what a target dates long before its start.
                time_ms = client._time_ms(items) + client.history.days_ahead * 86_400_000
                self.answer(200, wire.exposition(items, time_ms), "text/plain")

        with Server(Target, port=self._port):
            self.is_ending.wait()

    def _push_profiles(self) -> None:
        """During an outage, the answer to a profile takes 15 s, so none waits for another."""
        def push(item: wire.Item) -> None:
            with self._connect() as connection:
                self._deliver(connection, [item])

        with ThreadPoolExecutor(WAITING_PROFILES_MAX) as pool:
            while not self.is_ending.wait(3 * PAUSE_SECONDS):
                pool.map(push, self._next_items())

    def _push(self) -> None:
        with self._connect() as connection:
            while not self.is_ending.wait(PAUSE_SECONDS):
                self._deliver(connection, self._next_items())

    def _connect(self) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._port, timeout=120))

    def _deliver(self, connection: http.client.HTTPConnection, items: list[wire.Item]) -> None:
        sending = self._begin(items, attempts=0)
        is_large = self.history.plan.graph.has_memory_limit and items[0].number % LARGE_EVERY == 0
        request = wire.encode(self.feed, items, self._time_ms(items), LARGE_BYTES * is_large)
        while not _post(connection, *request, sending):
            if self.history.is_over:
                return
            time.sleep(PAUSE_SECONDS)
        sending.acknowledged = time.monotonic()


def _post(connection: http.client.HTTPConnection, path: str, body: bytes, headers: dict[str, str],
          sending: Sending) -> bool:
    try:
        if connection.sock is None:
            connection.connect()
        sending.attempts += 1
        connection.request("POST", path, body, headers)
        response = connection.getresponse()
        response.read()
        return response.status in (200, 204)
    except (OSError, http.client.HTTPException):
        connection.close()
        return False
