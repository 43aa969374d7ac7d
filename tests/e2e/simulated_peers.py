"""Provides the clients and the backend of simulation_test.py. Each item has a number, and both ends
write down what they saw."""
import collections
import gzip
import http.client
import json
import re
import threading
import time

from http_targets import Quiet, Server, sink

NUMBER = re.compile(rb"item_(\d{8})_")
BODY_BYTES_MAX = 2000  # A backend that refuses large requests takes this much.


def request_of(signal, numbers, began_ms):
    """Returns OTLP as JSON. The points of metrics are of one series, so their order matters."""
    def name(number):
        return f"item_{number:08}_"

    def moment(number):
        return str((began_ms + number) * 1_000_000)

    if signal == "traces":
        return {"resourceSpans": [{"scopeSpans": [{"spans": [
            {"traceId": f"{n + 1:032x}", "spanId": f"{n + 1:016x}", "name": name(n), "startTimeUnixNano": moment(n),
             "endTimeUnixNano": moment(n)} for n in numbers]}]}]}
    if signal == "logs":
        return {"resourceLogs": [{"scopeLogs": [{"logRecords": [
            {"timeUnixNano": moment(n), "body": {"stringValue": name(n)}} for n in numbers]}]}]}
    return {"resourceMetrics": [{"scopeMetrics": [{"metrics": [{"name": "simulated", "gauge": {"dataPoints": [
        {"timeUnixNano": moment(n), "asInt": str(MARK + n)} for n in numbers]}}]}]}]}


# The values of points begin with these bytes, by which the backend finds them in protobuf.
MARK = 0x0ABCDE << 32
POINT = re.compile(rb"\x31(....)\xde\xbc\x0a\x00", re.S)


class Client:
    """Sends numbered items of one signal, one request after the other. It never repeats one."""

    def __init__(self, signal, port, chance):
        self.signal, self.port, self.chance = signal, port, chance
        self.sent = 0
        self.acknowledged = []
        self.pause = 0.03
        self.began_ms = int(time.time() * 1000)
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self):
        while not self.ending.wait(self.pause):
            self.send(self.chance.choice((1, 3, 20)) if self.pause else 1)

    def send(self, count):
        numbers = range(self.sent, self.sent + count)
        self.sent += count
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=100)
        try:
            connection.request("POST", f"/v1/{self.signal}", json.dumps(request_of(self.signal, numbers, self.began_ms)),
                               {"Content-Type": "application/json"})
            status = connection.getresponse().status
        except (OSError, http.client.HTTPException):
            status = 0
        finally:
            connection.close()
        if status == 200:
            self.acknowledged.extend(numbers)
        return status == 200


def numbers_in(path, body):
    if path.endswith("/prometheus"):
        return [int(value) - MARK for labels, samples in sink.decode_write_request(body)
                if labels["__name__"] == "simulated" for _, value in samples]
    if path.endswith("/loki"):
        body = "\n".join(line for _, lines in sink.decode_push_request(body) for line in lines).encode()
    if path.endswith("/metrics"):
        return [int.from_bytes(number, "little") for number in POINT.findall(body)]
    return [int(number) for number in NUMBER.findall(body)]


class Backend(Server):
    """Serves all destinations, each below its name and in its own mood."""

    def __init__(self):
        self.moods = collections.defaultdict(lambda: "well")
        self.arrived = collections.defaultdict(list)
        self.rejected = collections.defaultdict(set)
        self.lock = threading.Lock()
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                size = int(self.headers["Content-Length"])
                body = self.rfile.read(size)
                if len(body) < size:
                    return  # The program was killed.
                if self.headers["Content-Encoding"] == "gzip":
                    body = gzip.decompress(body)
                name = self.path.split("/")[1]
                status = outer.take(name, numbers_in(self.path, body), len(body))
                if outer.moods[name] == "slow":
                    time.sleep(0.2)
                self.answer(status, b"" if status == 200 else b"<html>not now</html>",
                            "application/x-protobuf" if status == 200 else "text/html")

        super().__init__(Handler)

    def take(self, name, numbers, size):
        with self.lock:
            mood = self.moods[name]
            if mood == "rejecting":
                self.rejected[name].update(numbers)
                return 400
            if mood == "small" and size > BODY_BYTES_MAX and len(numbers) > 1:
                return 413
            if mood in ("down", "busy"):
                return 502 if mood == "down" else 429
            self.arrived[name] += numbers
            return 200

    def settled(self, name):
        with self.lock:
            return set(self.arrived[name]) | self.rejected[name]
