"""Provides the clients and the backend of simulation_test.py. Each item has a number, and both ends
write down what they saw."""
import gzip
import http.client
import json
import random
import re
import threading
import time

from http_targets import Quiet, Server, sink

NUMBER = re.compile(rb"item_(\d{8})_")
BODY_BYTES_MAX = 2000  # A backend that refuses large requests takes this much.
# The rest of a division of its number says to which stream and which series an item belongs.
STREAMS = 8
SERIES = 8 * STREAMS

# The values of points begin with these bytes, by which the backend finds them in protobuf.
MARK = 0x0ABCDE << 32
POINT = re.compile(rb"\x31(....)\xde\xbc\x0a\x00", re.S)


def request_of(signal, numbers, began_ms):
    """Returns OTLP as JSON, with a resource for each stream."""
    def name(number):
        return f"item_{number:08}_"

    def moment(number):
        return str((began_ms + number) * 1_000_000)

    def attributes(key, value):
        return [{"key": key, "value": {"stringValue": f"s{value}"}}]

    def scopes(own):
        if signal == "traces":
            return {"scopeSpans": [{"spans": [
                {"traceId": f"{n + 1:032x}", "spanId": f"{n + 1:016x}", "name": name(n), "startTimeUnixNano": moment(n),
                 "endTimeUnixNano": moment(n)} for n in own]}]}
        if signal == "logs":
            return {"scopeLogs": [{"logRecords": [{"timeUnixNano": moment(n), "body": {"stringValue": name(n)}} for n in own]}]}
        return {"scopeMetrics": [{"metrics": [{"name": "simulated", "gauge": {"dataPoints": [
            {"timeUnixNano": moment(n), "asInt": str(MARK + n), "attributes": attributes("series", n % SERIES)}
            for n in own]}}]}]}

    key = {"traces": "resourceSpans", "logs": "resourceLogs", "metrics": "resourceMetrics"}[signal]
    return {key: [{"resource": {"attributes": attributes("service.name", first % STREAMS)}, **scopes(numbers[i::STREAMS])}
                  for i, first in enumerate(numbers[:STREAMS])]}


class Client:
    """Sends numbered items of one signal, one request after the other. It never repeats one."""

    def __init__(self, signal, port, chance):
        self.signal, self.port, self.chance = signal, port, chance
        self.sent = 0
        self.acknowledged = []
        self.pause = 0.03
        self.large_requests = 0  # So many of the next requests are large.
        self.began_ms = int(time.time() * 1000)
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self):
        while not self.ending.wait(self.pause):
            if self.large_requests > 0:
                self.large_requests -= 1
                self.send(200)
            else:
                self.send(self.chance.choice((1, 3, 20)) if self.pause else 1)

    def send(self, count):
        numbers = range(self.sent, self.sent + count)
        self.sent += count
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=600)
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


class Endpoint:
    """The backend of one destination. Its mood says how it answers:

    well       takes everything at once
    slow       takes everything, each request after a delay of its own, so that they overtake each other
    flaky      is slow, and fails some of the requests
    hanging    takes everything, and answers when its mood changes
    down, busy fail everything for now
    small      refuses large requests
    rejecting  refuses everything for good
    """

    def __init__(self, chance):
        self.chance = chance
        self.mood = "well"
        self.changed = threading.Condition()  # It guards the lists, too.
        self.arrived = []
        self.answered = set()  # These have arrived, and the program was told so.
        self.rejected = set()
        self.too_large = set()

    def set_mood(self, mood):
        with self.changed:
            self.mood = mood
            self.changed.notify_all()

    def serve(self, numbers, size):
        """Returns the status."""
        self.dawdle()
        with self.changed:
            status = self.take(numbers, size)
            self.changed.wait_for(lambda: self.mood != "hanging")
        self.dawdle()
        with self.changed:
            self.answered.update(numbers if status == 200 else ())
        return status

    def dawdle(self):
        if self.mood in ("slow", "flaky"):
            time.sleep(self.chance.choice((0, 0.02, 0.05, 0.2)))

    def take(self, numbers, size):
        if self.mood == "rejecting":
            self.rejected.update(numbers)
            return 400
        if self.mood == "small" and size > BODY_BYTES_MAX and len(numbers) > 1:
            self.too_large.update(numbers)
            return 413
        if self.mood in ("down", "busy"):
            return 502 if self.mood == "down" else 429
        if self.mood == "flaky" and self.chance.random() < 0.2:
            return 503
        self.arrived += numbers
        return 200

    def settled(self):
        with self.changed:
            return set(self.arrived) | self.rejected


class Backend(Server):
    """Serves all destinations, each below its name."""

    def __init__(self, names, seed):
        self.endpoints = endpoints = {name: Endpoint(random.Random(seed)) for name in names}

        class Handler(Quiet):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def do_POST(self):
                size = int(self.headers.get("Content-Length", 1))
                body = self.rfile.read(size)
                if len(body) < size:
                    return  # The program was killed.
                if self.headers["Content-Encoding"] == "gzip":
                    body = gzip.decompress(body)
                status = endpoints[self.path.split("/")[1]].serve(numbers_in(self.path, body), len(body))
                self.answer(status, b"" if status == 200 else b"<html>not now</html>",
                            "application/x-protobuf" if status == 200 else "text/html")

        super().__init__(Handler)

    def recover(self):
        for endpoint in self.endpoints.values():
            endpoint.set_mood("well")
