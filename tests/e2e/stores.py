"""Provides a small pipeline for each component that stores data, its client, and one backend for all of them. Items
have numbers, and pauses between attempts are short."""
import collections
import contextlib
import dataclasses
import http.client
import re
import subprocess
import threading
import time

from contract import wire
from conformlib import compression  # The package contract has put it on the path.
from http_targets import Quiet, Server
from peers import ALLOY, BUSY, Story, eventually, free_port
from simulated_graph import block, output

FLAGS = ["--stability.level=experimental"]
EXPORTER = "otelcol.exporter.otlphttp"
SIGNAL_OF = {"logs": "logs", "spans": "traces", "points": "metrics"}
REASON = "no thanks"  # The body of each answer that isn't a success.
SILENCE, LATE_REFUSAL, ALL_REJECTED = "silence", "late_refusal", "all_rejected"  # These can stand for a status.
SMALL_QUEUE = "queue_size = 2"  # Behind a processor, it leaves most of a backlog to that.
BACKOFF = 'min_backoff_period = "50ms"\nmax_backoff_period = "300ms"'
ENDPOINTS = {
    "prometheus.remote_write": 'url = "{}/api/v1/write"\nqueue_config {{\nbatch_send_deadline = "20ms"\nmax_backoff = "300ms"\n}}',
    "loki.write": 'url = "{}/loki/api/v1/push"\nbatch_wait = "20ms"\n' + BACKOFF,
    "pyroscope.write": 'url = "{}"\n' + BACKOFF}
PROCESSORS = {
    "otelcol.processor.batch": "send_batch_size = 1\nsend_batch_max_size = 1\n{}",
    "otelcol.connector.failover": 'retry_interval = "1s"\npriority_level {{\n{}\n}}',
    "otelcol.processor.tail_sampling": 'decision_wait = "20ms"\npolicy {{\nname = "all"\ntype = "always_sample"\n}}\n{}',
    "otelcol.processor.attributes": 'action {{\nkey = "absent"\naction = "delete"\n}}\n{}'}


def endpoint(kind, url, more=""):
    """No request times out, however busy the machine is, because that would allow a copy."""
    return f'endpoint {{\n{ENDPOINTS[kind].format(url)}\nremote_timeout = "1h"\n{more}\n}}\n'


def exporter(label, url, queue=""):
    return block(EXPORTER, label, f'client {{\nendpoint = "{url}"\ntimeout = "1h"\n}}\nsending_queue {{\n{queue}\n}}\n'
                 'retry_on_failure {\ninitial_interval = "50ms"\nmax_interval = "300ms"\n}')


def for_tenant(text, tenant):
    return text.replace("client {\n", f'client {{\nheaders = {{"X-Scope-OrgID" = "{tenant}"}}\n', 1)


def processor(kind, label, feed, outputs):
    return block(kind, label, PROCESSORS[kind].format(output(SIGNAL_OF[feed], [f"{one}.input" for one in outputs])))


class Client:
    """Sends the items of one feed to a receiver of its own."""

    def __init__(self, feed):
        self.feed, self.port = feed, free_port()
        self.acknowledged = []
        self.began_ms = int(time.time() * 1000)

    def receiver(self, *outputs):
        label = f"port_{self.port}"
        if self.feed in SIGNAL_OF:
            return block("otelcol.receiver.otlp", label, f'http {{\nendpoint = "127.0.0.1:{self.port}"\n}}\n'
                         + output(SIGNAL_OF[self.feed], [f"{one}.input" for one in outputs]))
        kind = {"samples": "prometheus.receive_http", "api": "loki.source.api", "profiles": "pyroscope.receive_http"}
        return block(kind[self.feed], label, f'http {{\nlisten_address = "127.0.0.1"\nlisten_port = {self.port}\n}}\n'
                     f"forward_to = [{', '.join(f'{one}.receiver' for one in outputs)}]")

    def next_request(self, team="red"):
        item = wire.Item(f"{self.feed}_{team}", len(self.acknowledged) + 1)
        return [item], *wire.encode(self.feed, [item], self.began_ms + item.number)

    def connect(self):
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=30 * BUSY))

    def post(self, items, path, body, headers):
        with self.connect() as connection:
            connection.request("POST", path, body, headers)
            is_acknowledged = connection.getresponse().status in (200, 204)
        self.acknowledged += items * is_acknowledged
        return is_acknowledged

    def offer(self, team="red"):
        """Tells whether the next item was acknowledged. If not, it is still the next one."""
        return self.post(*self.next_request(team))

    def leave(self, is_stored, team="red"):
        """Sends an item, and takes is_stored() for the answer. During an outage, that to a profile takes 15 s."""
        items, *request = self.next_request(team)
        self.acknowledged += items
        with self.connect() as connection:
            connection.request("POST", *request)
            eventually(is_stored, what=f"{items[0]} to be stored")

    def send(self, count, team="red"):
        for _ in range(count):
            eventually(lambda: self.offer(team), what=f"{self.feed} to be taken")


@dataclasses.dataclass
class Store:
    """A component that stores, with an exporter behind it if it needs one."""
    kind: str
    client: Client

    @property
    def name(self):
        return self.kind.replace(".", "_")

    def id(self, version):
        return f"{self.kind}.{version}"

    def exporter_id(self, version):
        return f"{EXPORTER}.{self.name}_{version}"

    def folders(self, version):
        """Returns the ids of the components that have its backlog, that with the oldest part first."""
        return [self.exporter_id(version)] * (".processor." in self.kind) + [self.id(version)]

    def text(self, version, url):
        if self.kind in ENDPOINTS:
            own = block(self.kind, version, endpoint(self.kind, url))
        elif self.kind == EXPORTER:
            own = exporter(version, url)
        else:
            own = (processor(self.kind, version, self.client.feed, [self.exporter_id(version)])
                   + exporter(f"{self.name}_{version}", url, SMALL_QUEUE))
        return self.client.receiver(self.id(version)) + own


def all_stores():
    return [Store(kind, Client(feed)) for kind, feed in (
        ("prometheus.remote_write", "samples"), ("loki.write", "api"), ("pyroscope.write", "profiles"), (EXPORTER, "points"),
        ("otelcol.processor.batch", "points"), ("otelcol.connector.failover", "points"),
        ("otelcol.processor.tail_sampling", "spans"))]


class Backend(Server):
    """A destination is the first part of the path, followed by "/" and the tenant or the header X-Customer-Token if there is one."""

    def __init__(self):
        self.status = 503
        self.own_status = {}  # For the destinations that differ.
        self.taken = collections.defaultdict(list)
        self.failures = []  # Each is a destination and the status that it gave.
        self.may_refuse = threading.Event()  # A LATE_REFUSAL waits for this.
        outer = self

        class Handler(Quiet):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def do_POST(self):
                size = int(self.headers.get("Content-Length", 1))
                body = self.rfile.read(size)
                if len(body) < size:
                    return  # The program was killed.
                destination = "/".join([self.path.split("/")[1], *self.headers.get_all("X-Scope-OrgID", []),
                                        *self.headers.get_all("X-Customer-Token", [])])
                if (status := outer.own_status.get(destination, outer.status)) != 200:
                    outer.failures.append((destination, status))
                    return self.refuse(status)
                outer.taken[destination].extend(items_in(self.path, self.headers, body))
                self.answer(200, b"", "application/x-protobuf")

            def refuse(self, status):
                if status == SILENCE:
                    self.rfile.read()
                elif status == LATE_REFUSAL:
                    outer.may_refuse.wait(60 * BUSY)
                    self.refuse(503)
                elif status == ALL_REJECTED:  # This holds if the request has one item.
                    self.answer(200, wire.ONE_REJECTED, "application/x-protobuf")
                else:
                    self.answer(status, REASON.encode(), "text/plain")

        super().__init__(Handler)

    def url(self, site):
        return f"http://{self.address}/{site}"


def items_in(path, headers, body):
    encoding = "snappy" if path.endswith(("/push", "/write")) else headers.get("Content-Encoding", "")
    return wire.decode(path, compression.decompress(encoding, body))


class StoreStory(Story):
    """A test with a backend that is down at first. It sets `alloy` itself."""

    def setUp(self):
        super().setUp()
        self.backend = self.enter(Backend())

    def restart(self, config):
        self.assertEqual(self.alloy.stop(), 0)
        self.alloy.config_path.write_text(config)
        self.alloy.start()

    def reload(self, config):
        status, text = self.alloy.reload(config)
        self.assertEqual(status, 200, text)

    def flow(self, name, *parts):
        """Returns the sum of the series of alloy_data_<name> whose labels have all these parts."""
        return sum(value for series, value in self.alloy.metrics().items()
                   if series.startswith(f"alloy_data_{name}{{") and all(part in series for part in parts))

    def tool(self, *arguments):
        """Returns the exit status and the output of `alloy tools storage`."""
        ended = subprocess.run([ALLOY, "tools", "storage", *arguments, f"--storage.path={self.alloy.storage}"],
                               capture_output=True, text=True, timeout=30 * BUSY)
        return ended.returncode, ended.stdout + ended.stderr

    def send_folder(self, folder, through):
        return self.tool("send", *FLAGS, f"--through={through}", folder, self.alloy.config_path)

    def listed(self):
        """Returns {folder: waiting items} for the folders in which some wait."""
        status, text = self.tool("list")
        self.assertEqual(status, 0, text)
        return {folder: int(items) for folder, items in re.findall(r"(?m)^\| (\S+) +\| +([1-9]\d*) \|", text)}

    def check_arrivals(self, expected, unordered=()):
        """Ends the outage and then the program. Each destination has got its items once and in order, and no others."""
        self.backend.status = 200
        taken = self.backend.taken
        try:
            eventually(lambda: all(set(items) <= set(taken[name]) for name, items in expected.items()), what="all items")
        finally:
            lost = self.flow("lost_total")
            self.assertEqual(self.alloy.stop(), 0)
            for name in sorted({*expected, *taken}):
                with self.subTest(name):
                    self.assertEqual(sorted(taken[name]) if name in unordered else taken[name], expected.get(name, []))
        return lost
