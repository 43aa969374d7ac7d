"""Makes requests of OTLP from a seed. Few names and values recur, so that rules match and series continue."""
import random

START = 1_750_000_000 * 10**9
KEYS = ["a", "b", "n", "a.b", "a_b", "k..d", "__y", "_z", "1st", "job", "instance", "user.id", "http.url", "größe"]
TEXTS = ["", "x", "y", "X", "7", "-1.5", "1e3", "true", " 8", "/api/v1/7", "4111111111111111 paid", 'ä"<\n', '{"k":1}']
NAMES = ["get", "GET /api/v1/7", "put", ""]
METRICS = ["requests", "http.duration", "a:b", "1st", "x_total", "total.x", "size_bytes", "two__parts", "größe", "_x"]
UNITS = ["", "1", "s", "ms", "By", "By/s", "{items}", "{items}/s", "%", "1/h", "km/h", "Cel", "KiBy", "TiBy", "a b"]
KINDS = ["gauge", "sum", "histogram", "exponentialHistogram", "summary"]
CONVENTIONS = {"peer.service": ["pay", ""], "db.name": ["orders"], "db.system": ["mysql"], "error": ["true", "x"],
               "net.peer.ip": ["10.1.2.3", "::1", "web"], "net.peer.port": ["80"], "net.host.ip": ["10.0.0.1"],
               "network.peer.address": ["10.3.2.1"], "service.peer.name": ["bank"]}


def pair(key, text):
    return {"key": key, "value": {"stringValue": text}}


class Telemetry(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self.now = START
        self.sources = [(self.resource(n), [self.scope(n) for n in range(2)]) for n in range(3)]

    def some(self, make, most, least=0):
        return [make() for _ in range(self.randint(least, most))]

    def value(self, depth=0):
        kinds = [{"stringValue": self.choice(TEXTS)}] * 6 + [
            {"intValue": self.choice([0, 1, 7, -3, 2**53 + 1])}, {"boolValue": self.random() < 0.5},
            {"doubleValue": self.choice([0.0, 1.0, -2.5, 1e-7, 1e15])}, self.choice([{"bytesValue": "AP8="}, {}])]
        if depth < 2 and self.random() < 0.1:
            kinds = [{"arrayValue": {"values": self.some(lambda: self.value(depth + 1), 2)}},
                     {"kvlistValue": {"values": self.attributes(2, depth + 1)}}]
        return self.choice(kinds)

    def attributes(self, most=4, depth=0):
        keys = dict.fromkeys(self.some(lambda: self.choice(KEYS + KEYS[:3] * 3), most))
        return [{"key": key, "value": self.value(depth)} for key in keys]

    def resource(self, number):
        named = [pair(f"service.{key}", f"{key}{number}") for key in ("name", "namespace", "instance.id")
                 if self.random() < 0.7]
        return {"resource": {"attributes": named + self.attributes()}, "schemaUrl": self.choice(["", "https://r"])}

    def scope(self, number):
        return {"scope": {"name": self.choice(["", f"lib.{number}", f"lib.{number}"]), "version": self.choice(["", "1"]),
                          "attributes": self.attributes(1)}, "schemaUrl": self.choice(["", "https://s"])}

    def time(self):
        self.now += self.randrange(10**6, 10**8)
        return self.now

    def ids(self):
        return {"traceId": self.randbytes(16).hex(), "spanId": self.randbytes(8).hex()}

    def span(self, trace):
        return {**self.ids(), "traceId": trace, "parentSpanId": self.choice(["", "01" * 8]), "name": self.choice(NAMES),
                "kind": self.randrange(6), "startTimeUnixNano": self.time(), "endTimeUnixNano": self.time(),
                "traceState": self.choice(["", "", "k=v", "ot=th:0", "k=v,ot=rv:d0000000000000;th:8", "ot=th:c"]),
                "attributes": self.attributes(), "status": self.choice([{}, {"code": 1}, {"code": 2, "message": "bad"}]),
                "events": self.some(lambda: {"name": self.choice(NAMES), "timeUnixNano": self.now,
                                             "attributes": self.attributes(2)}, 2),
                "links": self.some(lambda: {**self.ids(), "attributes": self.attributes(1)}, 1)}

    def log(self):
        return {**self.choice([{}, self.ids(), self.ids()]), "timeUnixNano": self.time(), "body": self.value(),
                "severityNumber": self.choice([0, 5, 9, 13, 17]), "severityText": self.choice(["", "INFO", "error"]),
                "attributes": self.attributes()}

    def series(self):
        """Returns a function that makes the next metric of the same series."""
        kind, number = self.choice(KINDS + ["sum"] * 2), self.choice(["asInt", "asDouble"])
        head = {"name": self.choice(METRICS), "unit": self.choice(UNITS), "description": self.choice(["", "Help."])}
        data = {} if kind in ("gauge", "summary") else {"aggregationTemporality": self.choice([1, 2, 2])}
        if kind == "sum":
            data["isMonotonic"] = self.random() < 0.7
        streams = [{"attributes": self.attributes(3) + [pair("id", self.randbytes(3).hex())],
                    "startTimeUnixNano": self.choice([0, START])} for _ in range(2)]
        counts, scale = [0, 0, 0], self.choice([0, 3, 10])

        def point(stream, is_last):
            # After a histogram's reset, our cumulativetodelta differs on purpose, as its page says.
            is_reset = self.random() < 0.1 and (is_last or not kind.endswith("istogram"))
            counts[:] = [self.randrange(4) + (0 if is_reset else each) for each in counts]
            return {**stream, **self.measured(kind, number, list(counts), scale), "timeUnixNano": self.time(),
                    "flags": int(self.random() < 0.05)}
        return lambda is_last: {**head, kind: {**data, "dataPoints": [point(each, is_last) for each in streams]}}

    def measured(self, kind, number, counts, scale):
        totals = {"count": sum(counts), "sum": sum(counts) * 1.5}
        if kind == "summary":
            return {**totals, "quantileValues": [{"quantile": each, "value": counts[0]} for each in (0.0, 0.5, 1.0)]}
        exemplars = {"exemplars": self.some(lambda: {
            **self.choice([{}, self.ids()]), number: self.randrange(4), "timeUnixNano": self.time(),
            "filteredAttributes": self.attributes(1)}, 1)}
        if kind in ("gauge", "sum"):
            return {number: sum(counts), **exemplars}
        totals |= exemplars | self.choice([{}, {"min": 0.5, "max": 9.0}])
        if kind == "histogram":
            return {**totals, "explicitBounds": [1e-7 if scale else 0.5, 2.0], "bucketCounts": counts}
        return {**totals, "scale": scale, "zeroCount": counts[0], "negative": {"offset": 1, "bucketCounts": counts[1:2]},
                "positive": {"offset": -2, "bucketCounts": [counts[2] // 2, 0, 0, 0, (counts[2] + 1) // 2]}}

    def request(self, word, key, items):
        return {f"resource{word}": [{**resource, f"scope{word}": [{**scope, key: items()} for scope in scopes]}
                                    for resource, scopes in self.sources]}

    def traces(self):
        def trace():
            identity = self.ids()["traceId"]
            return self.some(lambda: self.span(identity), 2, 1)
        return [self.request("Spans", "spans", trace) for _ in range(3)]

    def calls(self):
        """Returns one request of spans that call each other, with the attributes that conventions define."""
        spans = [[], [], []]
        for _ in range(12):
            client, server = (self.span(trace) for trace in [self.ids()["traceId"]] * 2)
            client["kind"], server["kind"] = self.choice([(3, 2), (3, 2), (4, 5)])
            server["parentSpanId"] = client["spanId"]
            sides = self.choice([[client, server], [client, server], [client], [server], [{**server, "parentSpanId": ""}]])
            for span in sides:
                known = [pair(key, self.choice(CONVENTIONS[key])) for key in self.sample(list(CONVENTIONS), self.randrange(3))]
                self.choice(spans).append({**span, "attributes": span["attributes"] + known})
        # Each scope repeats its resource, because the Collector's zipkin gives a scope the tags of the one before it.
        return [{"resourceSpans": [{**resource, "scopeSpans": [{**scope, "spans": own[half::2]}]}
                                   for (resource, scopes), own in zip(self.sources, spans) for half, scope in enumerate(scopes)]}]

    def messages(self):
        """Returns logs with the attributes of syslog."""
        def log():
            element = {"kvlistValue": {"values": self.some(lambda: pair("k", self.choice(TEXTS + ["a]\\"])), 1)}}
            data = {"kvlistValue": {"values": [{"key": "a@1", "value": element}]}}
            known = [*(pair(key, self.choice(["x", "7", "a b", ""])) for key in ("hostname", "appname", "proc_id", "msg_id", "message")),
                     {"key": "priority", "value": {"intValue": self.randrange(192)}}, {"key": "version", "value": {"intValue": 1}},
                     {"key": "structured_data", "value": data}]
            return {**self.log(), "attributes": [each for each in known if self.random() < 0.7]}
        return [self.request("Logs", "logRecords", lambda: self.some(log, 3, 1))]

    def logs(self):
        return [self.request("Logs", "logRecords", lambda: self.some(self.log, 3, 1)) for _ in range(2)]

    def metrics(self):
        series = [self.series() for _ in range(12)]
        made = (each(is_last) for is_last in (False, False, True) for each in series)
        return [self.request("Metrics", "metrics", lambda: [next(made), next(made)]) for _ in range(3)]

    def served(self):
        """Returns metrics of which the Collector's exporter prometheus drops none.

        It drops series whose names or labels clash, deltas that can fall, totals before a gap between deltas, the points
        behind one without a value, and exemplars of deltas and exponential histograms."""
        requests, ends = self.metrics(), {}
        for request in requests:
            metrics = [metric for each in request["resourceMetrics"] for scope in each["scopeMetrics"] for metric in scope["metrics"]]
            for number, metric in enumerate(metrics):
                metric["name"] = metric["name"][0] + str(number) + metric["name"][1:]
                data = next(metric[kind] for kind in KINDS if kind in metric)
                data["dataPoints"][0]["flags"] = 0
                for point in data["dataPoints"]:
                    if "exponentialHistogram" in metric or data.get("aggregationTemporality") == 1:
                        point["exemplars"] = []
                    if data.get("aggregationTemporality") == 1:
                        data |= {"isMonotonic": True} if "sum" in metric else {}
                        stream = str(point["attributes"][-1])
                        point["startTimeUnixNano"], ends[stream] = ends.get(stream, START), point["timeUnixNano"]
                        point["flags"] = 0
            for holder in (*(each["resource"] for each in request["resourceMetrics"]),
                           *(point for metric in metrics for kind in KINDS for point in metric.get(kind, {}).get("dataPoints", []))):
                holder["attributes"] = [each for each in holder["attributes"] if each["key"] not in ("job", "instance", "a_b")]
        return requests
