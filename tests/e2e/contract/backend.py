"""One server that plays all destinations, and the slow provider."""
import base64
import random
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

from . import wire
from .configuration import SPOILED
from conformlib import compression
from .graph import STANDBY, Login
from .history import History, Request

REQUESTS_PER_SECOND, BURST = 4, 3  # Of a rate limit. Each writer wants more.
SLOW_SECONDS = 0.4


class Backend(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 1024

    def __init__(self, port: int, history: History) -> None:
        super().__init__(("127.0.0.1", port), _Handler)
        self.history = history
        self.outages: dict[str, str] = {}  # The event that each destination suffers from.
        self.spared: set[str] = set()  # The outage of these leaves their standby alone.
        self.retired: set[Login] = set()  # Former urls and passwords answer 503 for ever.
        self.is_provider_slow = False  # For the running file. For a refused one it always is.
        self._lock = threading.Lock()  # Guards everything below, and the order of requests.
        self._buckets: dict[str, tuple[float, float]] = {}
        self._coin = random.Random(0)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def receive(self, request: Request, is_standby: bool, is_otlp: bool) -> str:
        """Notes the request. Returns the outage that it meets, or ""."""
        id = self.history.owners.get(request.login, "")
        with self._lock:
            outage = "" if is_standby and id in self.spared else self.outages.get(id, "")
            if request.login in self.retired:
                outage = "503"
            request.is_partial = outage == "partial" and is_otlp and len(request.items) > 1
            if outage == "rate-limit":
                outage = "" if self._take_token(id) else "429"
            request.is_taken = (outage in ("", "slow", "partial")
                                or outage == "hang-up" and self._coin.random() < 0.5)
            self.history.requests.append(request)
        return outage

    def _take_token(self, id: str) -> bool:
        now = time.monotonic()
        tokens, then = self._buckets.get(id, (BURST, now))
        tokens = min(BURST, tokens + (now - then) * REQUESTS_PER_SECOND)
        self._buckets[id] = (tokens - 1 if tokens >= 1 else tokens, now)
        return tokens >= 1


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Backend

    def handle(self) -> None:
        try:
            super().handle()
        except OSError:
            pass  # The program has gone.

    def do_GET(self) -> None:
        if self.server.is_provider_slow or self.path != "/usual":
            time.sleep(SLOW_SECONDS)
        self._answer(503 if self.path == "/broken" else 200)

    def do_POST(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionResetError
        _, site, protocol, *_ = self.path.split("/")
        is_otlp = protocol == "v1"
        request = self._parse(body, site.removesuffix(STANDBY))
        outage = self.server.receive(request, site.endswith(STANDBY), is_otlp)
        if outage == "slow":
            time.sleep(SLOW_SECONDS)
        if outage == "hang-up" or self._has_peer_left():
            self.close_connection = True
            return
        if request.is_taken:
            self._answer(200, body=wire.ONE_REJECTED * request.is_partial)
        elif outage == "retry-after":
            self._answer(429, retry_after="1")
        else:
            self._answer(int(outage))
        request.answered = time.monotonic()

    def _parse(self, body: bytes, site: str) -> Request:
        is_writer = self.path.endswith(("/push", "/write"))
        try:
            name = "snappy" if is_writer else self.headers.get("Content-Encoding", "")
            body = compression.decompress(name, body)
            items = wire.decode(self.path, body)
        except (ValueError, KeyError):
            items = [wire.UNREADABLE]
        credentials = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic "))
        account, _, password = credentials.decode().partition(":")
        tenant = ",".join(self.headers.get_all("X-Scope-OrgID", []))
        return Request(time.monotonic(), Login(site, tenant, account, password),
                       items, is_ordered=is_writer or self.path.endswith("/metrics"),
                       is_spoiled=SPOILED.encode() in body or SPOILED in self.path)

    def _has_peer_left(self) -> bool:
        try:
            return not self.connection.recv(1, socket.MSG_PEEK | socket.MSG_DONTWAIT)
        except BlockingIOError:
            return False

    def _answer(self, status: int, retry_after: str = "", body: bytes = b"") -> None:
        self.send_response_only(status)
        if retry_after:
            self.send_header("Retry-After", retry_after)
        self.send_header("Content-Type", "application/x-protobuf")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        pass
