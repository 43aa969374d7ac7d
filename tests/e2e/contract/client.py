"""Sends the numbered items of one feed. A request is repeated until it is acknowledged."""
import http.client
import threading
import time

from . import wire
from .configuration import Ports
from .graph import TEAMS
from .history import History, Sending

PAUSE_SECONDS = 0.06


class Client(threading.Thread):
    def __init__(self, feed: str, ports: Ports, folder: str, history: History) -> None:
        super().__init__(daemon=True)
        self.feed, self.folder, self.history = feed, folder, history
        self.number = 0  # Of the newest items.
        self.is_ending = threading.Event()
        port = {"api": ports.api, "samples": ports.samples}.get(feed, ports.otlp)
        self._connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)

    def run(self) -> None:
        first_ms = time.time_ns() // 1_000_000
        while not self.is_ending.wait(PAUSE_SECONDS):
            self.number += 1
            items = [wire.Item(f"{self.feed}_{team}", self.number) for team in TEAMS]
            sending = Sending(time.monotonic())
            self.history.sent.update(dict.fromkeys(items, sending))
            if self.feed == "file":
                self._append(items, sending)
            else:
                request = wire.encode(self.feed, items, first_ms + 50 * self.number)
                while not self._post(*request, sending):
                    time.sleep(PAUSE_SECONDS)
            sending.acknowledged = time.monotonic()

    def _append(self, items: list[wire.Item], sending: Sending) -> None:
        sending.attempts = 1
        for team, item in zip(TEAMS, items):
            with open(f"{self.folder}/app-{team}.log", "a") as file:
                file.write(f"{item}\n")

    def _post(self, path: str, body: bytes, headers: dict[str, str], sending: Sending) -> bool:
        try:
            if self._connection.sock is None:
                self._connection.connect()
            sending.attempts += 1
            self._connection.request("POST", path, body, headers)
            response = self._connection.getresponse()
            response.read()
            return response.status in (200, 204)
        except (OSError, http.client.HTTPException):
            self._connection.close()
            return False
