#!/usr/bin/env python3
"""Two programs with the same configuration and the same load: CPU time and memory of each.

  same_config.py [--items N] [--rounds N] [--scenario NAME]... OURS OTHER

OURS and OTHER are programs that understand `run CONFIG`. Each scenario starts one of them, sends the load,
waits until the last request has reached the endpoint, and reads the process's clock of CPU time. The CPU
time of the start isn't counted. Requests are made beforehand, and are the same for both programs. Everything
is on loopback.

The scenarios with Kafka use the broker that tests/e2e/kafka_broker.py describes, or a mock broker.
"""
import argparse
import collections
import concurrent.futures
import ctypes
import dataclasses
import functools
import gzip
import http.client
import http.server
import json
import os
import pathlib
import random
import shutil
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "tests/e2e"))
from kafka_peers import KafkaCluster  # noqa: E402
from peers import free_port  # noqa: E402

SPANS_PER_REQUEST = 1000
SPANS_PER_TRACE = 10
PARTITIONS = 4
# The sample types of the profiles that pyroscope.scrape asks for by default.
SAMPLE_TYPES = {
    "profile": ["cpu/nanoseconds"],
    "allocs": ["alloc_objects/count", "alloc_space/bytes", "inuse_objects/count", "inuse_space/bytes"],
    "block": ["contentions/count", "delay/nanoseconds"],
    "mutex": ["contentions/count", "delay/nanoseconds"],
    "goroutine": ["goroutine/count"],
}
SCRAPES_MAX = 10


# --- The endpoint -------------------------------------------------------------------------------

class Endpoint(http.server.BaseHTTPRequestHandler):
    """Accepts everything, and remembers when the last request came."""
    protocol_version = "HTTP/1.1"
    last = 0.0
    received = 0
    scrapes = collections.Counter()

    def do_GET(self):
        """Answers as the profiler of a Go program does, whose numbers grow from scrape to scrape."""
        path = self.path.split("?")[0]
        Endpoint.scrapes[path] += 1
        body = make_profile(path.split("/")[-1], min(Endpoint.scrapes[path], SCRAPES_MAX))
        self.send_response(200)
        self.send_header("Content-Type", "application/octet-stream")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        if "chunked" in self.headers.get("Transfer-Encoding", ""):
            while size := int(self.rfile.readline(), 16):
                self.rfile.read(size + 2)
            self.rfile.readline()
        else:
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
        Endpoint.received += 1
        Endpoint.last = time.monotonic()
        self.send_response(200)
        self.send_header("Content-Type", self.headers.get("Content-Type", "application/x-protobuf"))
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


# --- What is sent -------------------------------------------------------------------------------

def varint(value):
    out = bytearray()
    while value >= 0x80:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes(out + bytes([value]))


def field(number, content):
    """A field of a protobuf message: text, bytes, or a number of 64 bits."""
    if isinstance(content, int):
        return varint(number << 3 | 1) + struct.pack("<Q", content)
    content = content.encode() if isinstance(content, str) else content
    return varint(number << 3 | 2) + varint(len(content)) + content


def attribute(key, value):
    return field(1, key) + field(2, field(1, value))


def spans(batch):
    """An OTLP request; its traces differ from those of every other batch. Routes and customers make 10,000 pairs."""
    now = time.time_ns()
    out = []
    for i in range(SPANS_PER_REQUEST):
        trace = struct.pack(">QQ", 7, batch * SPANS_PER_REQUEST + i // SPANS_PER_TRACE)
        number = batch * SPANS_PER_REQUEST + i
        attributes = {"http.request.method": "POST" if i % 2 else "GET",
                      "http.route": f"/api/v1/orders/{number % 100}", "server.address": "shop.example.com",
                      "url.path": f"/api/v1/orders/{number % 100}/items/{i}", "customer": f"c{number // 100 % 100}",
                      "user_agent.original": "Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0"}
        span = (field(1, trace) + field(2, struct.pack(">Q", number + 1)) + field(5, "GET /api/v1/orders/{id}")
                + b"\x30\x02" + field(7, now) + field(8, now + 1_000_000 * (i % 300))
                + b"".join(field(9, attribute(k, v)) for k, v in attributes.items()))
        out.append(field(2, span))
    resource = field(1, b"".join(field(1, attribute(k, v)) for k, v in
                                 {"service.name": "checkout", "host.name": "web-1"}.items()))
    return field(1, resource + field(2, b"".join(out)))


def lines(batch):
    """Log lines."""
    return [f"2026-01-02T03:04:05.678Z INFO request {i} GET /api/v1/orders/{i % 1000} took {i % 300} ms\n".encode()
            for i in range(batch * SPANS_PER_REQUEST, (batch + 1) * SPANS_PER_REQUEST)]


def zipkin(batch):
    """The same number of spans as Zipkin's JSON."""
    now = time.time_ns() // 1000
    return json.dumps([{
        "traceId": f"{batch * SPANS_PER_REQUEST + i // SPANS_PER_TRACE + 1:032x}",
        "id": f"{batch * SPANS_PER_REQUEST + i + 1:016x}", "name": "get /api/v1/orders", "kind": "SERVER",
        "timestamp": now, "duration": 1000 * (i % 300) + 1, "localEndpoint": {"serviceName": "checkout"},
        "tags": {"http.method": "GET", "http.path": f"/api/v1/orders/{i}", "customer": f"c{i % 100}"},
    } for i in range(SPANS_PER_REQUEST)]).encode()


def thrift_text(number, text):
    return b"\x0b" + struct.pack(">hi", number, len(text)) + text.encode()


def thrift_i64(number, value):
    return b"\x0a" + struct.pack(">hq", number, value)


def thrift_list(number, items):
    return b"\x0f" + struct.pack(">hbi", number, 12, len(items)) + b"".join(items)


def jaeger(batch):
    """The same number of spans as a Batch of jaeger.thrift, in the binary protocol."""
    now = time.time_ns() // 1000

    def tag(key, value):
        return thrift_text(1, key) + b"\x08" + struct.pack(">hi", 2, 0) + thrift_text(3, value) + b"\0"

    out = []
    for i in range(SPANS_PER_REQUEST):
        number = batch * SPANS_PER_REQUEST + i
        tags = [tag("http.method", "GET"), tag("http.path", f"/api/v1/orders/{i}"), tag("customer", f"c{i % 100}")]
        out.append(thrift_i64(1, number // SPANS_PER_TRACE + 1) + thrift_i64(2, 0) + thrift_i64(3, number + 1)
                   + thrift_i64(4, 0) + thrift_text(5, "GET /api/v1/orders") + b"\x08" + struct.pack(">hi", 7, 1)
                   + thrift_i64(8, now) + thrift_i64(9, 1000 * (i % 300)) + thrift_list(10, tags) + b"\0")
    process = thrift_text(1, "checkout") + thrift_list(2, [tag("host.name", "web-1")]) + b"\0"
    return b"\x0c" + struct.pack(">h", 1) + process + thrift_list(2, out) + b"\0"


@functools.cache
def make_profile(kind="profile", scrape=1):
    """A profile in pprof's format: 2,000 stacks of 30 functions."""
    types = SAMPLE_TYPES[kind]
    texts = ["", *"/".join(types).split("/")]
    first_name = len(texts)
    texts += [f"example.com/shop/package{i}.Function{i}" for i in range(1000)]
    pick = random.Random(1)
    out = b"".join(field(1, bytes([8, 2 * i + 1, 16, 2 * i + 2])) for i in range(len(types)))
    for _ in range(2000):
        stack = b"".join(varint(pick.randrange(1, 1001)) for _ in range(30))
        out += field(2, field(1, stack) + field(2, varint(10_000_000 * scrape) * len(types)))
    for i in range(1, 1001):
        out += field(4, b"\x08" + varint(i) + field(4, b"\x08" + varint(i)))
        out += field(5, b"\x08" + varint(i) + b"\x10" + varint(first_name + i - 1))
    out += b"".join(field(6, text) for text in texts)
    return gzip.compress(out + b"\x48" + varint(time.time_ns()) + b"\x50" + varint(10_000_000_000), 6)


@functools.cache
def make_push():
    """The same profile as Pyroscope's push call has it."""
    labels = {"__name__": "process_cpu", "region": "eu", "service_name": "shop"}
    series = b"".join(field(1, field(1, name) + field(2, value)) for name, value in labels.items())
    return field(1, series + field(2, field(1, make_profile())))


# --- The scenarios ------------------------------------------------------------------------------

@dataclasses.dataclass
class Scenario:
    """`config` lies between `first.input`, which the load reaches, and the exporter `last.input`."""
    config: str
    path: str = "/v1/traces"
    body: object = spans
    content_type: str = "application/x-protobuf"
    per_request: int = SPANS_PER_REQUEST
    items: int = 1_000_000
    patience: float = 1.5  # The endpoint has got everything when nothing came for so long.
    ends: bool = True  # False: something is sent for ever, and the measurement ends after the patience.
    lines: int = 0  # Log lines in a file instead of requests.
    senders: int = 1  # They send at the same time.
    scrapes: float = 0  # For so many seconds, the program fetches the items itself.
    messages: object = None  # Makes the messages of a batch, which go to Kafka instead of requests.


def processor(text, **more):
    receiver = """
otelcol.receiver.otlp "in" {
  http { endpoint = "127.0.0.1:@PORT@" }
  output { traces = [FIRST] }
}
"""
    name = text.split("{")[0].split()
    return Scenario(receiver.replace("FIRST", f"{name[0]}.x.input") + text, **more)


def receiver(text, **more):
    return Scenario(text, **more)


OUT = "\n  output { traces = [otelcol.exporter.otlphttp.last.input] }\n}\n"
PROFILE_WRITER = 'pyroscope.write "last" { endpoint { url = "http://127.0.0.1:@SINK@" } }\n'
PROFILE_TARGETS = ",".join(
    f'{{__address__ = "127.0.0.1:@SINK@", service_name = "shop{i}", __profile_path_prefix__ = "/{i}"}}'
    for i in range(15))
PROFILES = """
pyroscope.receive_http "in" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = @PORT@
  }
  forward_to = [pyroscope.write.last.receiver]
}
""" + PROFILE_WRITER
SCENARIOS = {
    "transform": processor("""otelcol.processor.transform "x" {
  trace_statements {
    context    = "span"
    statements = [`set(attributes["deployment.environment"], "production")`, `delete_key(attributes, "customer")`]
  }""" + OUT),
    "filter nothing": processor("""otelcol.processor.filter "x" {
  traces { span = [`attributes["http.route"] == "/health"`] }""" + OUT),
    "filter half": processor("""otelcol.processor.filter "x" {
  traces { span = [`attributes["http.request.method"] == "POST"`] }""" + OUT),
    "tail sampling": processor("""otelcol.processor.tail_sampling "x" {
  decision_wait = "10s"
  num_traces    = 200000
  policy {
    name = "slow"
    type = "latency"
    latency { threshold_ms = 295 }
  }""" + OUT, patience=16),
    "span metrics": processor("""otelcol.connector.spanmetrics "x" {
  histogram { explicit { } }
  dimension { name = "http.route" }
  dimension { name = "customer" }
  dimension { name = "http.request.method" }
  metrics_flush_interval = "5s"
  output { metrics = [otelcol.exporter.otlphttp.last.input] }
}
""", patience=11, ends=False),
    "jaeger": receiver("""otelcol.receiver.jaeger "in" {
  protocols { thrift_http { endpoint = "127.0.0.1:@PORT@" } }""" + OUT,
                       path="/api/traces", body=jaeger, content_type="application/x-thrift"),
    "zipkin": receiver("""otelcol.receiver.zipkin "in" {
  endpoint = "127.0.0.1:@PORT@\"""" + OUT, path="/api/v2/spans", body=zipkin, content_type="application/json"),
    "filelog": receiver("""otelcol.receiver.filelog "in" {
  include  = ["@FOLDER@/*.log"]
  start_at = "beginning"
  output { logs = [otelcol.exporter.otlphttp.last.input] }
}
""", lines=1_000_000),
    # A message per batch of spans, as exporters write them.
    "kafka spans": receiver("""otelcol.receiver.kafka "in" {
  brokers          = ["@BROKERS@"]
  protocol_version = "2.1.0"
  initial_offset   = "earliest"
  traces { topic = "in" }""" + OUT, messages=lambda batch: [spans(batch)]),
    # A message per line, as applications write them.
    "kafka lines": receiver("""otelcol.receiver.kafka "in" {
  brokers          = ["@BROKERS@"]
  protocol_version = "2.1.0"
  initial_offset   = "earliest"
  logs {
    topic    = "in"
    encoding = "text"
  }
  output { logs = [otelcol.processor.batch.x.input] }
}
otelcol.processor.batch "x" {
  output { logs = [otelcol.exporter.otlphttp.last.input] }
}
""", messages=lines),
    "profiles": receiver(PROFILES, body=lambda _: make_profile(), content_type="application/octet-stream",
                         path="/ingest?name=shop%7Bregion%3Deu%7D&format=pprof&from=1700000000&until=1700000010",
                         per_request=1, items=2000),
    "profiles_push": receiver(PROFILES, body=lambda _: make_push(), content_type="application/proto",
                              path="/push.v1.PusherService/Push", per_request=1, items=2000),
    "profiles_scrape": receiver(f"""
pyroscope.scrape "in" {{
  targets         = [{PROFILE_TARGETS}]
  scrape_interval = "3s"
  scrape_timeout  = "4s"

  delta_profiling_duration = "2s"
  forward_to      = [pyroscope.write.last.receiver]
}}
""" + PROFILE_WRITER, scrapes=9),
}
SCENARIOS["profiles_many"] = dataclasses.replace(SCENARIOS["profiles"], senders=16, items=4000)
SCENARIOS["profiles_push_many"] = dataclasses.replace(SCENARIOS["profiles_push"], senders=16, items=4000)
EXPORTER = """
otelcol.exporter.otlphttp "last" {
  client {
    endpoint    = "http://127.0.0.1:@SINK@"
    compression = "none"
  }
}
"""


class Program:
    """A running program, and what it has used."""

    def __init__(self, path, folder, config):
        self.port = free_port()
        (folder / "config.alloy").write_text(config)
        self.log = open(folder / "log", "w")
        self.child = subprocess.Popen(
            [path, "run", folder / "config.alloy", f"--storage.path={folder}/data", "--disable-reporting",
             "--stability.level=experimental", f"--server.http.listen-addr=127.0.0.1:{self.port}"],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log)
        end = time.monotonic() + 120
        while not self.is_ready():
            if self.child.poll() is not None or time.monotonic() > end:
                raise SystemExit((folder / "log").read_text()[-3000:])
            time.sleep(0.05)
        time.sleep(1)

    def is_ready(self):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/-/ready", timeout=5) as answer:
                return answer.status == 200
        except (OSError, urllib.error.HTTPError):
            return False

    def cpu(self):
        """Seconds in user and system mode."""
        clock = ctypes.c_int()
        assert ctypes.CDLL(None).clock_getcpuclockid(self.child.pid, ctypes.byref(clock)) == 0
        return time.clock_gettime(clock.value)

    def memory(self):
        """The largest resident memory so far, in MiB."""
        status = pathlib.Path(f"/proc/{self.child.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) / 1024

    def stop(self):
        self.child.terminate()
        try:
            self.child.wait(60)
        except subprocess.TimeoutExpired:
            self.child.kill()
            self.child.wait()
        self.log.close()


@functools.lru_cache(maxsize=1)
def bodies(make, count):
    """The bodies of all requests. To make one takes longer than a program needs for it."""
    return [make(batch) for batch in range(count)]


def send(port, scenario, load):
    """Posts the load over one connection, each request after the answer to the last one."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    for body in load:
        for _ in range(100):
            connection.request("POST", scenario.path, body, {"Content-Type": scenario.content_type})
            answer = connection.getresponse()
            text = answer.read()
            if answer.status not in (429, 503):
                break
            time.sleep(0.1)
        assert answer.status < 300, (answer.status, text[:300])


def write_lines(folder, count):
    """Writes a log file that appears as a whole."""
    with open(folder / "new", "w") as file:
        for batch in range(count // SPANS_PER_REQUEST):
            file.write(b"".join(lines(batch)).decode())
    os.rename(folder / "new", folder / "app.log")


def write_messages(folder, scenario, items):
    """Writes the messages for Kafka, a part of them for each partition."""
    batches = items // scenario.per_request
    for part in range(PARTITIONS):
        with open(folder / f"part{part}", "wb") as file:
            for batch in range(part, batches, PARTITIONS):
                for message in scenario.messages(batch):
                    file.write(struct.pack("<I", len(message)) + message)


def prepare_scrapes():
    """Makes all profiles that the endpoint may be asked for."""
    Endpoint.scrapes.clear()
    for kind in SAMPLE_TYPES:
        for scrape in range(1, SCRAPES_MAX + 1):
            make_profile(kind, scrape)


def measure_scrapes(program, seconds):
    """Like measure(). The first scrapes aren't counted, because they have nothing to subtract from."""
    time.sleep(4)
    before, received = program.cpu(), Endpoint.received
    time.sleep(seconds)
    assert Endpoint.received > received, "nothing arrived\n" + pathlib.Path(program.log.name).read_text()[-2000:]
    return (program.cpu() - before) * 1e6 / (Endpoint.received - received), program.memory()


def measure(path, scenario, items):
    """CPU seconds for a million items, and memory in MiB."""
    if not scenario.messages:
        return measure_with(path, scenario, items)
    with KafkaCluster() as kafka:
        kafka.topic("in", PARTITIONS)
        return measure_with(path, scenario, items, kafka)


def measure_with(path, scenario, items, kafka=None):
    folder = pathlib.Path(tempfile.mkdtemp(prefix="same-config-"))
    sink = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Endpoint)
    threading.Thread(target=sink.serve_forever, daemon=True).start()
    port = free_port()
    config = scenario.config + (EXPORTER if "exporter.otlphttp" in scenario.config else "")
    for name, value in {"@PORT@": port, "@SINK@": sink.server_port, "@FOLDER@": folder,
                        "@BROKERS@": kafka and kafka.brokers}.items():
        config = config.replace(name, str(value))
    if kafka:  # Beforehand, as messages that trickle in cost more.
        write_messages(folder, scenario, items)
    is_sent = not (kafka or scenario.lines or scenario.scrapes)
    load = bodies(scenario.body, items // scenario.per_request) if is_sent else []
    if scenario.scrapes:
        prepare_scrapes()
    program = Program(path, folder, config)
    try:
        if scenario.scrapes:
            return measure_scrapes(program, scenario.scrapes)
        Endpoint.last, Endpoint.received = time.monotonic(), 0
        before = program.cpu()
        if scenario.lines:
            items = scenario.lines
            write_lines(folder, items)
            patience = 6
        elif kafka:
            for part in range(PARTITIONS):
                kafka.tell("file", "in", part, folder / f"part{part}")
            patience = 6
        else:
            with concurrent.futures.ThreadPoolExecutor(scenario.senders) as senders:
                shares = [load[i::scenario.senders] for i in range(scenario.senders)]
                list(senders.map(functools.partial(send, port, scenario), shares))
            patience = scenario.patience
        sent = time.monotonic()
        while time.monotonic() - (Endpoint.last if scenario.ends else sent) < patience:
            time.sleep(0.1)
        used = program.cpu() - before
        assert Endpoint.received, "nothing arrived\n" + (folder / "log").read_text()[-2000:]
        return used * 1e6 / items, program.memory()
    finally:
        program.stop()
        sink.shutdown()
        shutil.rmtree(folder, ignore_errors=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("ours")
    parser.add_argument("other")
    parser.add_argument("--items", type=int)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--scenario", action="append", choices=SCENARIOS)
    options = parser.parse_args()
    print(f"{'scenario':<16}{'CPU s per million':>24}{'ratio':>8}{'peak MiB':>18}{'ratio':>8}")
    for name in options.scenario or SCENARIOS:
        scenario = SCENARIOS[name]
        rows = [[measure(path, scenario, options.items or scenario.items) for path in (options.ours, options.other)]
                for _ in range(options.rounds)]
        (cpu, memory), (other_cpu, other_memory) = (
            [statistics.median(row[i][what] for row in rows) for what in (0, 1)] for i in (0, 1))
        print(f"{name:<16}{cpu:>12.2f}{other_cpu:>12.2f}{other_cpu / cpu:>7.1f}×"
              f"{memory:>9.0f}{other_memory:>9.0f}{other_memory / memory:>7.1f}×", flush=True)


if __name__ == "__main__":
    main()
