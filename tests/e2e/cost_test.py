"""Holds budgets and the page "Cost" against a backend that counts what it gets, and applies what the page offers."""
import collections
import itertools
import json
import re
import threading
import time
import unittest
import urllib.parse
import urllib.request

from browser import MISSING, Browser
from http_targets import Quiet, Server, Sink, sink
from peers import Alloy, Story, eventually, free_port
from totals_test import RECEIVE
from write_requests import write

EXPERIMENTAL = "--stability.level=experimental"
SIGNALS = ("metrics", "logs", "traces", "profiles")
# The field of each type of OTLP metric, and that of the attributes in its points.
POINTS = ((5, 7), (7, 7), (9, 9), (10, 1), (11, 7))

SCRAPE = """
prometheus.scrape "pods" {
  targets         = [for_jobs]
  forward_to      = [prometheus.budget.jobs.receiver]
  scrape_interval = "500ms"
  scrape_timeout  = "500ms"
}
"""

# The comments are those above the texts that the page offers.
PIPELINES = """
prometheus.budget "jobs" {
  label      = "job"
  max_series = 50
  overrides  = {roomy = 400}
  forward_to = [prometheus.remote_write.first.receiver, prometheus.remote_write.second.receiver]
}
prometheus.remote_write "first" {
  external_labels = {region = "north", replica = "a"}
  endpoint {
    url     = "%(url)s/first"
    headers = {"X-Scope-OrgID" = "red"}
    queue_config { batch_send_deadline = "100ms" }
    // At the end of each endpoint of prometheus.remote_write:
  }
}
prometheus.remote_write "second" {
  endpoint {
    url              = "%(url)s/second"
    basic_auth { username = "planted" }
    tenant {
      label      = "job"
      keep_label = true
    }
    protobuf_message = "io.prometheus.write.v2.Request"
    queue_config { batch_send_deadline = "100ms" }
    write_relabel_config {
      source_labels = ["__name__"]
      regex         = "steady"
      action        = "drop"
    }
  }
}
loki.source.api "in" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = %(loki)d
  }
  forward_to = [loki.process.less.receiver]
}
loki.process "less" {
  forward_to = [loki.write.out.receiver]
  // As the last stage of a loki.process:
}
loki.write "out" {
  endpoint {
    url        = "%(url)s/loki"
    tenant_id  = "green"
    batch_wait = "100ms"
  }
}
pyroscope.receive_http "in" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = %(pyroscope)d
  }
  forward_to = [pyroscope.relabel.less.receiver]
}
pyroscope.relabel "less" {
  forward_to = [pyroscope.write.out.receiver]
  // In a pyroscope.relabel:
}
pyroscope.write "out" {
  endpoint { url = "%(url)s/pyroscope" }
}
otelcol.receiver.otlp "in" {
  http { endpoint = "127.0.0.1:%(otlp)d" }
  to processor.filter.less
}
otelcol.processor.filter "less" {
  // In an otelcol.processor.filter:
  to processor.transform.less
}
otelcol.processor.transform "less" {
  // In an otelcol.processor.transform:
  to processor.batch.all
}
otelcol.processor.batch "all" {
  to connector.failover.one
}
otelcol.connector.failover "one" {
priority_level {
  to exporter.otlphttp.out
}
}
otelcol.exporter.otlphttp "out" {
  client {
    endpoint    = "%(url)s/otlp"
    compression = "none"
    headers     = {"X-Scope-OrgID" = "blue", "X-Account-Auth" = "planted"}
  }
}
"""


def below(message, *path):
    """Returns the values that a path of field numbers leads to."""
    found = [message]
    for step in path:
        found = [value for each in found for number, value in sink.fields(each) if number == step]
    return found


def series_of(request, is_v2):
    symbols = below(request, 4)
    for series in below(request, 5 if is_v2 else 1):
        texts, at = [], 0
        while is_v2 and at < len(below(series, 1)[0]):
            number, at = sink.read_varint(below(series, 1)[0], at)
            texts.append(symbols[number])
        yield tuple(zip(texts[::2], texts[1::2]) if is_v2 else zip(below(series, 1, 1), below(series, 1, 2)))


def billed(path, body):
    """Returns the signal of a request, the series of each of its items, and the bytes."""
    if path in ("/first", "/second"):
        request = sink.snappy_uncompress(body)
        return "metrics", list(series_of(request, path == "/second")), len(request)
    if path == "/loki":
        request = sink.snappy_uncompress(body)
        texts = below(request, 1, 2, 2) + below(request, 1, 2, 3, 1) + below(request, 1, 2, 3, 2)
        return "logs", [below(stream, 1)[0] for stream in below(request, 1) for _ in below(stream, 2)], sum(map(len, texts))
    if path == "/otlp/v1/metrics":
        return "metrics", [(*below(resource, 1), *below(metric, 1), *below(point, labels)) for resource in below(body, 1)
                           for metric in below(resource, 2, 2) for kind, labels in POINTS for point in below(metric, kind, 1)], len(body)
    if path.startswith("/otlp"):
        return path.split("/")[-1], [None] * len(below(body, 1, 2, 2)), len(body)
    return "profiles", [None] * (1 if "ingest" in path else len(below(body, 1, 2))), len(body)


class Backend(Server):
    """Counts for each signal and destination, after a first attempt that fails. It is also a target with churn."""

    def __init__(self):
        self.items, self.bytes = collections.defaultdict(list), collections.Counter()
        self.lock, self.tenants = threading.Lock(), {}
        self.status = 200  # What it answers when it has stored a request.
        outer, scrapes = self, itertools.count()

        class Handler(Quiet):
            def do_GET(self):
                scrape = next(scrapes)
                lines = [f'steady{{n="{n}"}} 1\n' for n in range(20)]
                lines += [f'churn{{code="{n % 2}",id="{scrape}-{n}"}} 1\n' for n in range(25)]
                lines += [f'wait_bucket{{id="{scrape}",le="{n}"}} 1\n' for n in range(9)]
                lines += [f'pause{{id="{scrape}",quantile="0.5"}} 1\n']
                self.answer(200, "".join(lines).encode())

            def do_POST(self):
                signal, items, size = billed(self.path, self.rfile.read(int(self.headers["Content-Length"])))
                key = signal, self.path.split("/")[1]
                with outer.lock:
                    fails = key not in outer.tenants and key[1] != "otlp"
                    outer.tenants.setdefault(key, set()).add(self.headers.get("X-Scope-OrgID", ""))
                    if not fails:
                        outer.items[key] += items
                        outer.bytes[key] += size
                self.send_response(503 if fails else outer.status)
                self.send_header("X-Prometheus-Remote-Write-Samples-Written", str(len(items)))
                self.send_header("Content-Type", "application/proto")
                self.send_header("Content-Length", "0")
                self.end_headers()

        super().__init__(Handler)

    def bill(self):
        with self.lock:
            return {key: (None if None in items else len(set(items)), len(items), self.bytes[key])
                    for key, items in self.items.items() if items}

    def samples(self, job):
        """Returns the name and the labels of each sample that the first writer has sent."""
        with self.lock:
            return [(dict(labels)[b"__name__"].decode(), labels) for labels in self.items["metrics", "first"]
                    if (b"job", job.encode()) in labels]

    def scrape(self, *jobs):
        return SCRAPE.replace("for_jobs", ", ".join(f'{{__address__ = "{self.address}", job = "{job}"}}' for job in jobs))


def ask(alloy, route="", **parameters):
    with urllib.request.urlopen(alloy.url(f"/api/v1/cost{route}?{urllib.parse.urlencode(parameters)}"), timeout=120) as answer:
        return json.load(answer)


def rows(alloy, member, **parameters):
    return {row["name"]: row[member] for row in ask(alloy, **parameters)["list"]["items"]}


def attributes(pairs):
    return [{"key": key, "value": {"intValue" if isinstance(value, int) else "stringValue": value}} for key, value in pairs.items()]


def field(number, content):
    return bytes([number << 3 | 2, len(content)]) + content


class Pipelines(Story):
    def setUp(self):
        super().setUp()
        self.backend = self.enter(Backend())
        self.ports = {name: free_port() for name in ("loki", "pyroscope", "otlp")}
        outputs = "output {\n" + "".join(rf"{signal} = [otelcol.\1.input]\n" for signal in SIGNALS[:3]) + "}"
        self.config = re.sub(r"  to (\S+)", outputs, PIPELINES % {"url": f"http://{self.backend.address}", **self.ports})
        self.alloy = self.enter(Alloy(self.folder, self.config, [EXPERIMENTAL]))
        ask(self.alloy)

    def post(self, port, path, body, headers=()):
        kind, data = ("proto", body) if isinstance(body, bytes) else ("json", json.dumps(body).encode())
        request = urllib.request.Request(f"http://127.0.0.1:{self.ports[port]}{path}", data, {"Content-Type": f"application/{kind}", **dict(headers)})
        eventually(lambda: urllib.request.urlopen(request, timeout=120).close() is None, 60, "the receiver")

    def push(self, turn):
        """Pushes ten items of each kind, and two profiles, for each of two services."""
        now = str(time.time_ns())
        for service in ("bank", "shop"):
            details = [{"attributes": attributes({"db.statement": "x" * 200, "code": n % 2, "id": f"{turn}-{n}"})} for n in range(10)]
            spans = [{"name": f"GET /{n % 2}", "traceId": "1" * 32, "spanId": "2" * 16, "events": [each], "links": [each], **each} for n, each in enumerate(details)]
            records = [{"severityText": "DEBUG" if n < 7 else "ERROR", **each} for n, each in enumerate(details)]
            metrics = [{"name": "db.calls", "gauge": {"dataPoints": [{"asInt": 1, "timeUnixNano": now, **each} for each in details]}}]
            for signal, kind, items in (("traces", "Spans", {"spans": spans}), ("logs", "Logs", {"logRecords": records}),
                                        ("metrics", "Metrics", {"metrics": metrics})):
                self.post("otlp", f"/v1/{signal}", {f"resource{kind}": [{
                    "resource": {"attributes": attributes({"service.name": service, "host.name": "h" * 100})},
                    f"scope{kind}": [{"scope": {"name": "sql"}, **items}]}]})
            self.post("loki", "/loki/api/v1/push", {"streams": [
                {"stream": {"app": service, "pod": str(turn)}, "values": [[now, f"line {n}", {"trace": "t" * 32}] for n in range(10)]}]})
            self.post("pyroscope", f"/ingest?name={service}", b"main;work 1")
            label = field(1, field(1, b"service_name") + field(2, service.encode()))
            self.post("pyroscope", "/push.v1.PusherService/Push", field(1, label + field(2, field(1, b"profile"))))

    def reload(self, config):
        status, text = self.alloy.reload(config)
        self.assertEqual(status, 200, text)

    def await_items(self, **counts):
        eventually(lambda: all(ask(self.alloy, signal=signal, match='{__family__!="prometheus"}')["total"]["sent_items"] == count
                               for signal, count in counts.items()), 60, f"the items {counts}")


class Bill(Pipelines):
    def assert_agreement(self):
        def both():
            bill, cost = self.backend.bill(), {}
            for signal in SIGNALS:
                for row in ask(self.alloy, signal=signal, by="__destination__")["list"]["items"]:
                    key = signal, row["name"].split()[0].split("/")[3]
                    cost[key] = (bill.get(key, [None])[0] and row["series"], row["sent_items"], row["sent_bytes"])
            return bill, cost
        try:
            eventually(lambda: dict.__eq__(*both()), 60)
        except AssertionError:
            self.assertEqual(*both())

    def test_under_churn_the_backend_stays_within_the_budgets_and_cost_agrees_with_it(self):
        def scrapes(job):
            return sum(name == "steady" for name, _ in self.backend.samples(job)) // 20

        def series(job):
            return len({labels for name, labels in self.backend.samples(job) if not re.match("up|scrape_", name)})
        for turn in (1, 2):
            goal = scrapes("tight") + 8
            self.reload(self.config + self.backend.scrape("tight", "roomy"))
            self.push(turn)
            eventually(lambda: scrapes("tight") >= goal and series("roomy") >= 200 * turn, 120, "the churn")
            self.reload(self.config)
            self.await_items(metrics=20 * turn, logs=40 * turn, traces=20 * turn, profiles=4 * turn)
            self.assert_agreement()
            self.assertEqual(self.alloy.stop(), 0)
            self.alloy.start()
        self.assert_agreement()
        self.assertEqual(len(self.backend.bill()), 7)
        self.assertEqual((series("tight"), series("roomy")), (50, 400))
        self.assertEqual(next(iter(rows(self.alloy, "series", by="__name__"))), "churn")
        self.assertEqual(list(rows(self.alloy, "series", by="__destination__", match="steady").values()), [40])
        for signal in SIGNALS:
            self.assertEqual(set(rows(self.alloy, "series", signal=signal, by="__tenant_id__")),
                             {tenant for key, tenants in self.backend.tenants.items() if key[0] == signal for tenant in tenants})
        self.assertNotIn(b"planted", (self.folder / "storage/alloy_cost").read_bytes())
        self.assertEqual(rows(self.alloy, "sent_items", signal="logs", by="__service__"), {"bank": 40, "shop": 40})
        self.assertEqual(rows(self.alloy, "sent_items", signal="traces", by="__name__"), {"GET /0": 20, "GET /1": 20})
        self.assertEqual({key: size for key, size in rows(self.alloy, "sent_bytes", signal="traces", by="__attribute__").items() if "db." in key},
                         dict.fromkeys(("db.statement", "spanevent.db.statement", "spanlink.db.statement"), 40 * 223))

    def test_lines_count_that_a_backend_stores_beside_a_bad_one(self):
        self.backend.status = 400
        self.post("loki", "/loki/api/v1/push", {"streams": [{"stream": {"app": "shop"}, "values": [[str(time.time_ns()), "line"]]}]})
        eventually(self.backend.bill, 60, "the line")
        self.assert_agreement()

    def test_all_types_of_points_count_for_the_tenant_that_is_passed_on(self):
        self.reload("""
            otelcol.receiver.otlp "in" {
              http {
                endpoint         = "127.0.0.1:%(otlp)d"
                include_metadata = true
              }
              output { metrics = [otelcol.exporter.otlphttp.out.input, otelcol.exporter.prometheus.out.input] }
            }
            otelcol.auth.headers "tenant" {
              header {
                key          = "X-Scope-OrgID"
                from_context = "X-Scope-OrgID"
              }
            }
            otelcol.exporter.otlphttp "out" {
              client {
                endpoint    = "%(url)s/otlp"
                compression = "none"
                auth        = otelcol.auth.headers.tenant.handler
              }
            }
            otelcol.exporter.prometheus "out" { forward_to = [prometheus.remote_write.out.receiver] }
            prometheus.remote_write "out" {
              endpoint {
                url                    = "%(url)s/first"
                send_native_histograms = true
                queue_config { batch_send_deadline = "100ms" }
              }
            }""" % {"url": f"http://{self.backend.address}", **self.ports})
        kinds = ("gauge", "sum", "histogram", "exponentialHistogram", "summary")
        points = [{"timeUnixNano": str(time.time_ns()), "attributes": attributes({"n": n})} for n in range(3)]
        metrics = [{"name": kind, kind: {"dataPoints": points, "aggregationTemporality": 2}} for kind in kinds]
        self.post("otlp", "/v1/metrics", {"resourceMetrics": [{"scopeMetrics": [{"metrics": metrics}]}]}, {"X-Scope-OrgID": "pink"})
        eventually(lambda: ask(self.alloy, match="exponentialHistogram")["total"]["sent_items"] == 6, 60, "both destinations")
        self.assert_agreement()
        self.assertEqual(rows(self.alloy, "series", by="__name__", match='{__tenant_id__="pink"}'), dict.fromkeys(kinds, 3))

    def applied(self, offers):
        config = self.config
        for offer in offers:
            for text in re.split(r"^(?=// (?:In|As|At) )", offer["text"], flags=re.M)[1:]:
                self.assertIn(text.splitlines()[0], config)
                config = config.replace(text.splitlines()[0], text)
        return config

    def test_the_offered_stages_and_statements_save_what_is_promised(self):
        self.push(1)
        counts = collections.Counter(metrics=20, logs=40, traces=20, profiles=4)
        self.await_items(**counts)
        self.assert_agreement()
        usual = {signal: ask(self.alloy, signal=signal)["total"]["sent_bytes"] for signal in SIGNALS}
        bank = {"match": '{__service__="bank"}', "action": "drop"}
        rounds = [
            ({signal: bank for signal in SIGNALS}, dict(metrics=10, logs=20, traces=10, profiles=2)),
            ({"metrics": {"match": "db.calls", "without": "id"}, "logs": {"without": "trace,db.statement"},
              "traces": {"match": '{"resource.service.name"=~"b.*"}', "without": "db.statement,resource.host.name,spanevent.db.statement"}},
             dict(metrics=4, logs=40, traces=20, profiles=4)),
            ({signal: {"match": match, "action": "drop"} for signal, match in (
                ("metrics", '{code="1", absent=""}'), ("logs", '{__severity__="DEBUG"}'), ("traces", '{__name__!="GET /0", __scope__="sql"}'))},
             dict(metrics=10, logs=26, traces=10, profiles=4))]
        offers = [{signal: ask(self.alloy, "/try", signal=signal, **remedy) for signal, remedy in remedies.items()} for remedies, _ in rounds]
        matched = [{signal: ask(self.alloy, signal=signal, match=remedy.get("match", ""))["total"]["sent_bytes"]
                    for signal, remedy in remedies.items()} for remedies, _ in rounds]
        for (_, remaining), offered, sizes in zip(rounds, offers, matched):
            before = self.backend.bytes.copy()
            self.reload(self.applied(offered.values()))
            self.push(1)
            counts.update(remaining)
            self.await_items(**counts)
            for signal, offer in offered.items():
                saved = usual[signal] - sum(size for key, size in (self.backend.bytes - before).items() if key[0] == signal)
                promised = sizes[signal] * (1 - offer["after"]["bytes"] / offer["before"]["bytes"])
                # A resource stays as long as one of its items does, and here it is 6 % of the bytes.
                self.assertAlmostEqual(saved / promised, 1, delta=0.07, msg=offer["text"])

    def test_the_offered_rule_for_a_job_spares_up(self):
        self.reload(self.config + self.backend.scrape("shop-1"))
        eventually(lambda: ask(self.alloy, match="up")["total"]["series"], 60, "a scrape")
        offer = ask(self.alloy, "/try", match='{__service__=~"shop-.*"}', action="drop")
        self.reload(self.applied([offer]))
        self.reload(self.applied([offer]) + self.backend.scrape("shop-2", "bank"))
        eventually(lambda: len(self.backend.samples("shop-2")) > 2 and len(self.backend.samples("bank")) > 50, 60, "more scrapes")
        self.assertEqual({name for name, _ in self.backend.samples("shop-2")}, {"up"})
        self.assertNotIn("__tmp", str(self.backend.samples("shop-2")))


class Budgets(Story):
    CONFIG = """
        prometheus.budget "jobs" {
          label       = "job"
          max_series  = 20
          forward_to  = [prometheus.remote_write.out.receiver]
          overflow_to = [prometheus.aggregate.overflow.receiver]
        }
        prometheus.aggregate "overflow" {
          interval   = "1s"
          forward_to = [prometheus.remote_write.out.receiver]
          rule {
            match  = `{__name__!=""}`
            by     = ["job"]
            prefix = "overflow:"
          }
        }
        prometheus.remote_write "out" {
          endpoint {
            url = "%s"
            queue_config { batch_send_deadline = "100ms" }
          }
        }"""

    def setUp(self):
        super().setUp()
        self.target, self.sink = self.enter(Backend()), self.enter(Sink())

    def test_the_excess_is_added_into_one_series_and_its_cause_is_named(self):
        alloy = self.enter(Alloy(self.folder, self.CONFIG % self.sink.write_url + self.target.scrape("shop"), [EXPERIMENTAL]))
        eventually(lambda: self.sink.values("overflow:churn", job="shop").count(25) >= 3, 120, "the sum of the excess")
        self.assertEqual(self.sink.values("churn") + self.sink.values("pause"), [])
        self.assertRegex(json.dumps(alloy.component("prometheus.budget.jobs")["debugInfo"]), '"churn".*"id"')
        eventually(lambda: re.search("series are over their budget.*value=shop.*metric=churn label=id", alloy.log()), 60, "the warning")
        self.assertEqual(alloy.stop(), 0)
        self.assertFalse((self.folder / "storage/alloy_cost").exists(), "nothing is counted unless somebody looks")

    def test_pushed_histograms_stay_whole_while_a_flood_fills_the_budget(self):
        port, now = free_port(), time.time_ns() // 10**6
        config = self.CONFIG.replace("= 20", "= 300") % self.sink.write_url + RECEIVE.replace("aggregate.a", "budget.jobs") % port
        self.enter(Alloy(self.folder, config, [EXPERIMENTAL]))
        for shard in range(4):
            series = [{"__name__": "h_bucket", "k": str(k), "le": str(le)} for k in range(100) for le in range(shard, 12, 4)]
            series += [{"__name__": "flood", "id": f"{shard}-{n}"} for n in range(100)]
            eventually(lambda: write(f"http://127.0.0.1:{port}/api/v1/metrics/write", [(one, [(now, 1)]) for one in series]) is None)

        def passed():
            with self.sink.lock:
                return [dict(labels) for labels in self.sink.series if not dict(labels)["__name__"].startswith("overflow:")]
        eventually(lambda: set(collections.Counter(labels["k"] for labels in passed() if "k" in labels).values()) == {12}, 60, "all parts")
        self.assertLessEqual(len(passed()), 300)

    def test_one_node_shows_the_cost_of_its_cluster(self):
        nodes = []
        for name in ("a", "b"):
            (self.folder / name).mkdir()
            node = Alloy(self.folder / name, self.CONFIG % self.sink.write_url + self.target.scrape(name),
                         [EXPERIMENTAL, "--cluster.enabled", f"--cluster.node-name={name}",
                          *(f"--cluster.join-addresses=127.0.0.1:{other.port}" for other in nodes)])
            node._argv.append(f"--cluster.advertise-address=127.0.0.1:{node.port}")
            nodes.append(self.enter(node))
        eventually(lambda: rows(nodes[0], "series", by="__name__", match="steady", cluster="true") == {"steady": 40}, 120, "both nodes")
        self.assertEqual(rows(nodes[1], "series", by="job", match="steady"), {"b": 20})
        # The target of b moves to a, so both nodes have sent its series.
        self.assertEqual(nodes[0].reload(self.CONFIG % self.sink.write_url + self.target.scrape("b"))[0], 200)
        eventually(lambda: rows(nodes[0], "series", by="job", match="steady") == {"a": 20, "b": 20}, 120, "the moved target")
        self.assertEqual(rows(nodes[0], "series", by="job", match="steady", cluster="true"), {"a": 20, "b": 20})
        self.assertEqual(ask(nodes[1], match="steady", cluster="true")["total"]["series"], 40)
        # Whoever joins needs no password, so a node that has one tells the others nothing.
        self.assertEqual(nodes[1].reload('http {\nauth {\nbasic {\nusername = "a"\npassword = "b"\n}\n}\n}\n')[0], 200)
        answer = ask(nodes[0], match="steady", cluster="true")
        self.assertEqual((answer["nodes"], answer["total"]["series"]), (1, 40))
        # Counts from before a node has left would lack its share.
        self.assertEqual(nodes[1].stop(), 0)
        eventually(lambda: not ask(nodes[0], cluster="true")["missing_nodes"], 60, "the departure")

        def has_begun_anew():
            own, whole = ask(nodes[0]), ask(nodes[0], cluster="true")
            before = answer["counted_seconds"]
            return own["counted_seconds"] - own["sent_seconds"] >= before and whole["counted_seconds"] < own["counted_seconds"] - before / 2
        eventually(has_begun_anew)


@unittest.skipIf(MISSING, MISSING)
class SavingsPage(Pipelines):
    def test_the_page_ranks_savings_by_the_users_files(self):
        self.reload(self.config + self.backend.scrape("roomy"))
        self.push(1)
        self.await_items(traces=20)
        eventually(lambda: ask(self.alloy, match="steady")["total"]["series"] == 20, 60, "a scrape")
        page = self.enter(Browser(self.folder))
        page.open(self.alloy.url("/cost"))
        page.click("Savings")
        page.wait_text("Not checked")
        files = {"rules.yml": "groups:\n- name: g\n  rules:\n  - alert: Stuck\n    expr: steady == 0\n",
                 "shop.json": json.dumps({"title": "Shop", "panels": [{"title": "Load", "targets": [{"expr": "sum by (code) (churn)"}]}]})}
        page.run("""const chosen = new DataTransfer(), input = document.querySelector('[type=file]');
                    for (const [name, text] of Object.entries(arguments[0])) chosen.items.add(new File([text], name));
                    input.files = chosen.files;
                    input.dispatchEvent(new Event('change'));""", files)
        page.wait_text("churn without id")
        page.click("Drop steady")
        page.wait_text("The alert Stuck reads it. rules.yml:5")
        page.click("Traces")
        page.click("GET /1", of="tbody button")
        page.click("db.statement", of="tbody button")
        page.wait_text('delete_key(span.attributes, "db.statement") where span.name == "GET /1"')
        self.assertEqual(page.complaints(), [])


if __name__ == "__main__":
    unittest.main()
