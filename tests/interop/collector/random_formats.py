"""Makes input from a seed for the receivers that don't take OTLP. Each public method is a format in cases.txt."""
import json
import struct

from random_telemetry import KEYS, NAMES, START, TEXTS, Telemetry

WORDS = ["a", "sold out", "größe", "7", "-1.5", "x=y", "a,b", 'say "hi"', "C:\\tmp", "[0]", "", " pad ", "true"]
LEVELS = ["INFO", "info", "Warn", "warning", "ERROR", "err", "error3", "fatal", "trace", "loud", "404", "503", "9", ""]
TAGS = {"error": ["", "true", "false", "broken"], "otel.status_code": ["STATUS_CODE_ERROR", "STATUS_CODE_OK", "ERROR", "OK"],
        "otel.status_description": ["bad"], "status.code": ["0", "2"], "status.message": ["worse"],
        "http.status_code": ["200", "404", "503"], "host.name": ["web1"], "service.version": ["1"], "hostname": ["web2"],
        "otel.library.name": ["lib"], "otel.library.version": ["1"], "otel.scope.name": ["scope"], "otel.scope.version": ["2"],
        "w3c.tracestate": ["k=v"], "span.kind": ["client", "server", "producer", "internal", "other"], "peer.service": ["db"],
        "a": TEXTS, "b": TEXTS, "list": ["[1,2]", '["x"]']}
ORIGINS = ["host.name", "otel.library.name", "otel.library.version", "service.version", "otel.scope.name", "otel.scope.version"]


def packed(value):
    """Returns MessagePack. A tuple is an event's time, in seconds and nanoseconds."""
    if isinstance(value, (str, bytes)):
        data = value.encode() if isinstance(value, str) else value
        return struct.pack(">BH", 0xda if isinstance(value, str) else 0xc5, len(data)) + data
    if isinstance(value, (list, dict)):
        items = value if isinstance(value, list) else [each for member in value.items() for each in member]
        return bytes([(0x90 if isinstance(value, list) else 0x80) + len(value)]) + b"".join(map(packed, items))
    if value is None or isinstance(value, bool):
        return {None: b"\xc0", False: b"\xc2", True: b"\xc3"}[value]
    if isinstance(value, tuple):
        return struct.pack(">BBII", 0xd7, 0, *value)
    return struct.pack(">Bd", 0xcb, value) if isinstance(value, float) else struct.pack(">Bq", 0xd3, value)


def thrift(value):
    """Returns the type and the binary form. A map is a struct by the numbers of its fields, and a tuple a 32-bit number."""
    if isinstance(value, dict):
        fields = [(number, *thrift(each)) for number, each in value.items()]
        return 12, b"".join(struct.pack(">Bh", kind, number) + data for number, kind, data in fields) + b"\0"
    if isinstance(value, list):
        return 15, struct.pack(">Bi", 12, len(value)) + b"".join(thrift(each)[1] for each in value)
    if isinstance(value, str):
        return 11, struct.pack(">i", len(value.encode())) + value.encode()
    kind, layout = {bool: (2, ">?"), float: (4, ">d"), tuple: (8, ">i"), int: (10, ">q")}[type(value)]
    return kind, struct.pack(layout, value[0] if kind == 8 else value)


class Formats(Telemetry):
    def text(self, make, count=12):
        return "".join(make() + "\n" for _ in range(count)).encode(errors="surrogateescape")

    def sometimes(self, members, share=0.7):
        return {key: value for key, value in members.items() if self.random() < share}

    def plain(self, depth=0):
        if depth < 2 and self.random() < 0.2:
            return self.choice([self.some(lambda: self.plain(depth + 1), 2), self.members(depth + 1)])
        return self.choice([*WORDS, 0, 7, -3, 2.5, 1e21, True, None])

    def members(self, depth=0):
        return {self.choice(KEYS[:5]): self.plain(depth) for _ in range(self.randrange(4))}

    def stamp(self):
        return f"2025-06-{self.randint(10, 28)}T04:05:{self.randint(10, 59)}" + self.choice(["", ".5", ".123456"])

    def zoned(self):
        return self.stamp() + self.choice(["Z", "Z", "+02:00", "-07:30"])

    def lines(self, ends=("", "", "", "\r", " \t")):
        def line():
            start = self.choice([f"{self.zoned()} {self.choice(LEVELS)} "] * 3 + ["", "\tat ", "  "])
            return start + self.choice(WORDS + ["bad \udcff byte", "x" * 70]) + self.choice(ends)
        return self.text(line, 16) + b"2025-06-30T00:00:00Z INFO end\n"

    def unix_lines(self):
        """Unlike in the Collector, the patterns of our file_log see no carriage return at the end of a line."""
        return self.lines(ends=("", "", " \t"))

    def json_lines(self):
        def line():
            known = {"time": self.zoned(), "epoch": self.choice([1750000000, 1750000000.25, "1750000000.5"]), **self.ids(),
                     "level": self.choice(LEVELS + [404, 9]), "flags": "01", "message": self.choice(WORDS), "inner": self.members(1)}
            return self.choice([json.dumps(self.members() | self.sometimes(known, 0.85))] * 9 + ["[1]", "{broken"])
        return self.text(line)

    def pairs(self):
        def pair():
            value = self.choice(WORDS)
            return self.choice(KEYS[:5]) + "=" + self.choice([json.dumps(value, ensure_ascii=False)] * 3 + [f"'{value}'", value])
        return self.text(lambda: self.choice([" ", " ", "  "]).join(self.some(pair, 3, 1)))

    def rows(self):
        def cell():
            value = self.choice(WORDS)
            return self.choice([value, '"' + value.replace('"', '""') + '"'])
        return self.text(lambda: ",".join(cell() for _ in range(self.choice([3, 3, 3, 3, 2]))))

    def addresses(self):
        parts = [["", "", "https://shop.example", "http://me:secret@[::1]:80", "//host"], ["", "/", "/a%20b/ö", "/a//b", "a"],
                 ["", "?", "?a=1&a=2&b", "?q=a+b%26c", "?a=1;b=2", "?a=%zz"], ["", "", "#top"]]
        return self.text(lambda: "".join(map(self.choice, parts)) or "-")

    def containers(self):
        style = self.choice(["docker", "containerd", "crio"])

        def line():
            stream, word = self.choice(["stdout", "stderr"]), self.choice(WORDS)
            if style == "docker":
                return json.dumps({"log": word + "\n", "stream": stream, "time": self.stamp() + "Z"})
            start = self.stamp() + ("Z" if style == "containerd" else "+02:00") + f" {stream} "
            return "".join(f"{start}P {each}\n" for each in self.some(lambda: self.choice(WORDS[:5]), 1)) + f"{start}F {word}"
        return self.text(line)

    def message_5424(self):
        data = self.choice(["-", "-", '[a@1 x="1"]', '[a@1 x="\\"\\]\\\\" y=""][b z="ö"]', "[c]"])
        head = [self.choice([each, each, "-"]) for each in (self.zoned(), "web1", "app", "77", "ID4")]
        return f"<{self.randrange(192)}>1 {' '.join(head)} {data}" + self.choice(["", *[" \ufeffmarked"] * 3, *(f" {each}" for each in WORDS)])

    def rfc5424(self):
        return self.text(lambda: self.choice([self.message_5424()] * 9 + ["no header", "<999>1 - - - - - - x"]))

    def counted(self):
        messages = [(self.message_5424() + self.choice(["", " two\nlines"])).strip().encode() for _ in range(12)]
        return b"".join(b"%d %s" % (len(each), each) for each in messages)

    def rfc3164(self):
        parts = [["<0>", "<14>", "<165>", "<191>", ""], ["Jan  1 00:00:07 ", "Jun 15 04:05:06 ", "Feb 03 04:05:06 "],
                 ["web1 ", "10.1.2.3 "], ["app: ", "app[77]: ", "a/b-c.d[x]: ", "app ", "app:", ""], WORDS[:10]]
        return self.text(lambda: "".join(map(self.choice, parts)))

    def fluent(self):
        def entry():
            seconds = self.time() // 10**9
            known = {self.choice(["message", "log"]): self.choice([*WORDS, b"bytes", 7]), "raw": b"\x01a"}
            return [self.choice([seconds, (seconds, 5)]), self.members() | self.sometimes(known)]
        forms = [lambda: ["one", *entry()], lambda: ["list", self.some(entry, 3, 1), {}],
                 lambda: ["packed", b"".join(map(packed, self.some(entry, 3, 1)))]]
        return b"".join(packed(form()) for form in forms * 2)

    def tags(self):
        return {key: self.choice(TAGS[key]) for key in self.sample(list(TAGS), self.randrange(5))}

    def endpoint(self):
        address = self.choice([{"ipv4": "10.1.2.3"}, {"ipv6": "2001:db8::1"}])
        return self.sometimes({"serviceName": self.choice(["shop", "Cart", ""]), "port": 80, **address})

    def zipkin_ids(self):
        return {"traceId": self.randbytes(self.choice([8, 16])).hex(), "id": self.randbytes(8).hex(), "name": self.choice(NAMES),
                **self.sometimes({"parentId": "01" * 8, "timestamp": self.time() // 1000, "duration": 1500, "debug": True})}

    def zipkin_v2(self):
        def note():
            return {"timestamp": self.time() // 1000, "value": self.choice(["retry", 'retry|{"n":1,"s":"x"}|2', "a|b"])}

        def span(service, origin):
            tags = {key: value for key, value in self.tags().items() if key not in ORIGINS}
            return {**self.zipkin_ids(), "localEndpoint": self.endpoint() | {"serviceName": service}, "tags": tags | origin,
                    **self.sometimes({"kind": self.choice(["CLIENT", "SERVER", "PRODUCER", "CONSUMER"]), "shared": True,
                                      "remoteEndpoint": self.endpoint(), "annotations": self.some(note, 2)})}
        # The Collector keeps the tags of the resource and the scope only from a service's first span, and no version without a name.
        origins = {service: {key: TAGS[key][0] for key in ORIGINS[:count]}
                   for service, count in (("", 0), ("shop", self.randint(1, 4)), ("Cart", self.randint(4, 6)))}
        return json.dumps([span(*each) for each in origins.items() for _ in range(4)]).encode()

    def zipkin_v1(self):
        def span():
            place = {"endpoint": self.endpoint()}
            notes = self.choice([["cs", "cr"], ["sr", "retry", "ss"], ["ms"], ["mr"], ["retry"], []])
            return {**self.zipkin_ids(), "annotations": [{"timestamp": self.time() // 1000, "value": each, **place} for each in notes],
                    "binaryAnnotations": [{"key": key, "value": value, **place} for key, value in self.tags().items()]}
        return json.dumps([span() for _ in range(12)]).encode()

    def jaeger_thrift(self):
        def tags():
            typed = [{1: "error", 2: (2,), 5: self.random() < 0.7}, {1: "http.status_code", 2: (3,), 6: self.choice([200, 404, 500])},
                     {1: "share", 2: (1,), 4: 0.5}, {1: "raw", 2: (4,), 7: "\x01"}, {1: "event", 2: (0,), 3: "retry"}]
            chosen = [{1: key, 2: (0,), 3: value} for key, value in self.tags().items()] + self.sample(typed, self.randrange(3))
            return list({each[1]: each for each in chosen}.values())

        def span():
            low, high, parent = self.getrandbits(63), self.choice([0, -5]), self.choice([0, 9])
            references = self.some(lambda: {1: (self.randrange(2),), 2: self.choice([low, 3]), 3: high, 4: self.choice([9, 4])}, 2)
            return {1: low, 2: high, 3: self.getrandbits(63), 4: parent, 5: self.choice(NAMES), 6: references, 7: (self.randrange(4),),
                    8: self.time() // 1000, 9: 1500, 10: tags(), 11: self.some(lambda: {1: self.time() // 1000, 2: tags()}, 1)}
        return thrift({1: {1: self.choice(["shop", "shop", ""]), 2: tags()}, 2: [span() for _ in range(12)]})[1]

    def family(self, name, is_open):
        kind = self.choice(["counter", "gauge", "histogram", "summary", "", *(["info", "stateset", "gaugehistogram"] if is_open else [])])
        unit = self.choice(["", "seconds", "bytes"]) if kind not in ("info", "stateset") else ""
        name += f"_{unit}" if unit else ""
        total = "_total" if kind == "counter" and (is_open or self.random() < 0.7) else ""
        head = name if is_open else name + total
        lines = self.choice([[], [f"# HELP {head} Says \\\\ so."]]) + [f"# TYPE {head} {kind}"] * bool(kind)
        lines += [f"# UNIT {head} {unit}"] * (is_open and bool(unit))
        buckets = [("_bucket", f'le="{bound}",', count) for count, bound in enumerate(["0.5", self.choice(["1", "1e3"]), "+Inf"], 1)]
        samples = {"histogram": [*buckets, ("_sum", "", 2.5), ("_count", "", 3)], "info": [("_info", "", 1)],
                   "gaugehistogram": [*buckets, ("_gsum", "", 2.5), ("_gcount", "", 3)], "stateset": [("", f'{name}="on",', 1)],
                   "summary": [("", 'quantile="0.5",', "NaN"), ("", 'quantile="1",', 2), ("_sum", "", 2.5), ("_count", "", 3)]}
        for number in range(self.randint(1, 2)):
            more = self.sample(['a="x\\n\\"ö"', 'b=""', 'job="inner"', 'instance="other:1"', 'otel_scope_name="lib"',
                                'otel_scope_version="1"', 'otel_scope_c="d"', 'le="7"' * (kind == "gauge") or 'n="7"'], self.randrange(3))
            labels, time = ",".join([*more, f'id="{number}"']), self.choice(["", "", f" {START // 10**(9 if is_open else 6)}"])
            parts = samples.get(kind, [(total, "", self.choice([0, 7, 2.5, "+Inf", "NaN"]))])
            parts = [each for each in parts if len(parts) == 1 or self.random() < 0.93]
            for suffix, label, value in parts:
                has_exemplar = is_open and suffix in ("_total", "_bucket") and self.random() < 0.4
                ids = self.choice([f'trace_id="{"ab" * 16}",span_id="{"cd" * 8}"', 'trace_id="abcd",k="v"', 'span_id="no"'])
                lines.append(f"{name}{suffix}{{{label}{labels}}} {value}{time}" + f" # {{{ids}}} 0.25 1750000000.5" * has_exemplar)
            if kind in ("counter", "histogram", "summary") and is_open and self.random() < 0.5:
                lines.append(f"{name}_created{{{labels}}} 1700000000.25{time}")
        return lines

    def exposition(self, is_open=False):
        lines = [line for number in range(12) for line in self.family(self.choice(["a", "a:b"]) + str(number), is_open)]
        lines += self.choice([[], ["# TYPE target_info gauge", 'target_info{host_name="web1",service_name="shop"} 1']])
        return "\n".join([*lines, '{"my.dotted","a.b"="c"} 1', "# EOF\n" * is_open]).encode()

    def open_metrics(self):
        return self.exposition(is_open=True)
