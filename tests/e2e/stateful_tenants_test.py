"""Tests that processors with state keep tenants apart, and that short memory repeats nothing."""
import collections
import json
import time
import unittest
import urllib.error
import urllib.request

from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port
from simulated_graph import block, output

BEGIN = time.time_ns()
DELTA, CUMULATIVE = 1, 2
HEADER = "X-Scope-OrgID"


def point(temporality, value, start=None):
    now = time.time_ns()
    data = {"startTimeUnixNano": str(start or now - 1), "timeUnixNano": str(now), "asInt": str(value)}
    metric = {"name": "m", "sum": {"aggregationTemporality": temporality, "isMonotonic": True, "dataPoints": [data]}}
    return {"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}


class Backend(Server):
    """Keeps the values of each tenant, and answers 403 to those that are suspended."""

    def __init__(self):
        self.suspended = set()
        self.values = collections.defaultdict(list)
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                body, tenant = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), self.headers[HEADER]
                if tenant in outer.suspended:
                    return self.answer(403, b"")
                outer.values[tenant] += [int(each["asInt"]) for resource in body["resourceMetrics"]
                                         for scope in resource["scopeMetrics"] for metric in scope["metrics"]
                                         for each in metric["sum"]["dataPoints"]]
                self.answer(200, b"{}", "application/json")

        super().__init__(Handler)


class StatefulTenants(Story):
    def setUp(self):
        super().setUp()
        self.backend, self.port = self.enter(Backend()), free_port()

    def exporter(self, label, client, queue=""):
        return block("otelcol.exporter.otlphttp", label, f'''encoding = "json"
client {{\nendpoint = "http://{self.backend.address}"\ncompression = "none"\ntimeout = "1h"\n{client}\n}}
sending_queue {{\n{queue}\n}}\nretry_on_failure {{\ninitial_interval = "50ms"\nmax_interval = "300ms"\n}}''')

    def for_tenant(self, label, tenant):
        return self.exporter(label, f'headers = {{"{HEADER}" = "{tenant}"}}')

    def receiver(self, *inputs):
        return block("otelcol.receiver.otlp", "in", f'http {{\nendpoint = "127.0.0.1:{self.port}"\ninclude_metadata = true\n}}\n'
                     + output("metrics", inputs))

    def chain(self, kind, arguments=""):
        return (self.receiver(f"otelcol.processor.{kind}.p.input") +
                block(f"otelcol.processor.{kind}", "p", arguments + output("metrics", ["otelcol.exporter.otlphttp.e.input"])))

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))

    def send(self, content, tenant="none"):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/metrics", json.dumps(content).encode(),
                                         {"Content-Type": "application/json", HEADER: tenant})
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return answer.status
        except urllib.error.HTTPError as refusal:
            return refusal.code

    def take_turns(self, kind, make_point, turns):
        """Each turn is a tenant, the values that are sent, and all that it has got afterwards."""
        self.start(self.chain(kind) + self.for_tenant("e", turns[0][0]))
        for tenant, sent, expected in turns:
            self.assertEqual(self.alloy.reload(self.chain(kind) + self.for_tenant("e", tenant))[0], 200)
            for value in sent:
                self.assertEqual(self.send(make_point(value)), 200)
            eventually(lambda one=tenant, count=len(expected): len(self.backend.values[one]) >= count)
            self.assertEqual(self.backend.values[tenant], expected)

    def test_each_tenant_has_its_own_totals(self):
        self.take_turns("deltatocumulative", lambda value: point(DELTA, value),
                        [("a", [1, 2], [1, 3]), ("b", [10, 20], [10, 30]), ("a", [4], [1, 3, 7])])

    def test_totals_go_on_while_one_output_keeps_its_tenant(self):
        def config(label, second):
            both = self.chain("deltatocumulative").replace("otlphttp.e.input", f"otlphttp.{label}.input, otelcol.exporter.otlphttp.f.input")
            return both + self.for_tenant(label, "a") + self.for_tenant("f", second)
        self.start(config("e", "b"))
        for count, turn in enumerate([("e", "b"), ("e", "c"), ("renamed", "b"), ("e", "c")], 1):
            self.assertEqual(self.alloy.reload(config(*turn))[0], 200)
            self.assertEqual(self.send(point(DELTA, 1)), 200)
            eventually(lambda wanted=count: len(self.backend.values["a"]) >= wanted)
        self.assertEqual(self.backend.values["a"], [1, 2, 3, 4])

    def test_no_tenant_gets_what_was_counted_for_another(self):
        self.take_turns("cumulativetodelta", lambda value: point(CUMULATIVE, value, BEGIN),
                        [("a", [1, 3], [2]), ("b", [100, 110], [10]), ("a", [1000, 1004], [2, 4])])

    def test_a_tenant_that_returns_gets_no_counts_of_a_series_that_began_without_it(self):
        self.take_turns("cumulativetodelta", lambda value: point(CUMULATIVE, value, BEGIN), [("a", [1, 3], [2])])
        start = None
        for tenant, values, count in [("b", [100, 110], 1), ("a", [1000, 1004], 2)]:
            self.assertEqual(self.alloy.reload(self.chain("cumulativetodelta") + self.for_tenant("e", tenant))[0], 200)
            start = start or time.time_ns()
            for value in values:
                self.assertEqual(self.send(point(CUMULATIVE, value, start)), 200)
            eventually(lambda one=tenant, wanted=count: len(self.backend.values[one]) >= wanted)
        self.assertEqual(self.backend.values["a"], [2, 4])

    def test_a_suspended_tenant_holds_up_only_itself_behind_a_processor_that_holds_data(self):
        self.backend.suspended = {"x"}
        auth = block("otelcol.auth.headers", "h", f'header {{\nkey = "{HEADER}"\nfrom_context = "{HEADER}"\n}}')
        self.start(self.chain("interval", 'interval = "100ms"\n') + auth +
                   self.exporter("e", "auth = otelcol.auth.headers.h.handler", "queue_size = 2"))
        eventually(lambda: self.send(point(CUMULATIVE, 1, BEGIN), "x") == 503, what="the refusal of the suspended tenant")
        for value in range(1, 6):
            eventually(lambda one=value: self.send(point(CUMULATIVE, one, BEGIN), "y") == 200)
            eventually(lambda one=value: one in self.backend.values["y"], what="the other tenant's point")
        self.assertEqual(self.send(point(CUMULATIVE, 1, BEGIN), "x"), 503)

    def test_a_request_that_a_memory_limiter_refuses_reaches_the_other_output_once(self):
        limiter = "otelcol.processor.memory_limiter"
        self.start(self.receiver("otelcol.exporter.otlphttp.direct.input", f"{limiter}.p.input") +
                   block(limiter, "p", 'check_interval = "10ms"\nlimit = "2MiB"\n' +
                         output("metrics", ["otelcol.exporter.otlphttp.e.input"])) +
                   self.for_tenant("direct", "direct") + self.for_tenant("e", "limited"))
        eventually(lambda: "Refusing data" in self.alloy.log())
        request = point(DELTA, 1)
        for _ in range(10):
            self.assertEqual(self.send(request), 503)
            time.sleep(0.03)  # The limiter asks for memory back between two attempts.
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(self.backend.values["direct"], [1])


if __name__ == "__main__":
    unittest.main()
