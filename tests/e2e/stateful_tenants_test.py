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

    def send(self, content, tenant="none", signal="metrics"):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/{signal}", json.dumps(content).encode(),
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

    def divided(self, kind, arguments, *tenants, signal="metrics"):
        """A batch is passed on with its fourth item, or when a tenant goes."""
        return (self.receiver("otelcol.processor.batch.b.input").replace("metrics", signal)
                + block("otelcol.processor.batch", "b", 'timeout = "1h"\nsend_batch_size = 4\n' + output(signal, [f"otelcol.{kind}.p.input"]))
                + block(f"otelcol.{kind}", "p", arguments + output("metrics", [f"otelcol.exporter.otlphttp.{each}.input" for each in tenants]))
                + "".join(self.for_tenant(each, each) for each in tenants))

    def check_divided_backlogs(self, kind, make_point, expected):
        """Twice, a tenant is removed while three points wait for it, and returns after the other has got them."""
        values, sent = self.backend.values, iter(range(1, 15))
        self.start(self.divided(kind, "", "a", "b"))
        for _ in range(2):
            for count in (4, 3):
                for _ in range(count):
                    self.assertEqual(self.send(make_point(last := next(sent))), 200)
                if count == 4:
                    eventually(lambda one=expected(last): one in values["a"] and one in values["b"])
            for tenants in ("a", "ab"):
                self.assertEqual(self.alloy.reload(self.divided(kind, "", *tenants))[0], 200)
                eventually(lambda one=expected(last), tenant=tenants[-1]: one in values[tenant], what="the backlog")
        self.assertEqual(values["b"], values["a"])
        self.assertEqual(values["a"][-13:], [expected(each) for each in range(2, 15)])

    def test_a_backlog_that_returns_gives_the_same_totals(self):
        self.check_divided_backlogs("processor.deltatocumulative", lambda n: point(DELTA, 2 * n - 1), lambda n: n * n)

    def test_a_backlog_that_returns_gives_the_same_differences(self):
        self.check_divided_backlogs("processor.cumulativetodelta", lambda n: point(CUMULATIVE, n * n, BEGIN), lambda n: 2 * n - 1)

    def test_a_backlog_that_returns_first_takes_no_points_from_the_other_tenant(self):
        def config(*tenants):
            return (self.divided("processor.deltatocumulative", "", *tenants).replace("size = 4", "size = 1")
                    .replace("sending_queue {", "sending_queue {\nqueue_size = 2"))
        self.backend.suspended = {"a", "b"}
        self.start(config("a", "b"))
        for _ in range(7):
            self.assertEqual(self.send(point(DELTA, 1)), 200)
        for tenants in ("a", "ab"):
            self.assertEqual(self.alloy.reload(config(*tenants))[0], 200)
        self.backend.suspended = set()
        self.assertEqual(self.send(point(DELTA, 1)), 200)
        eventually(lambda: all(8 in self.backend.values[each] for each in "ab"), what="the last total")
        self.assertEqual(self.backend.values, dict.fromkeys("ab", list(range(1, 9))))

    def check_span_counts(self, temporality, total_of):
        def config(*tenants):
            arguments = f'aggregation_temporality = "{temporality}"\nmetrics_flush_interval = "50ms"\nhistogram {{\ndisable = true\nexplicit {{}}\n}}\n'
            return self.divided("connector.spanmetrics", arguments, *tenants, signal="traces")
        resource = {"attributes": [{"key": "service.name", "value": {"stringValue": "s"}}]}
        self.start(config("a", "b"))
        self.assertEqual(self.send({"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": [{"name": "n"}] * 3}]}]}, signal="traces"), 200)
        self.alloy.kill()
        self.alloy.config_path.write_text(config("a"))
        self.alloy.start()
        eventually(lambda: 3 in self.backend.values["a"], what="the first pass")
        self.assertEqual(self.alloy.reload(config("a", "b"))[0], 200)
        eventually(lambda: self.alloy.metric_sum("alloy_batch_passed_spans_total") == 6, what="the second pass")
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual([total_of(self.backend.values[each]) for each in "ab"], [3, 3])

    def test_spans_that_return_are_in_totals_once(self):
        self.check_span_counts("CUMULATIVE", max)

    def test_spans_that_return_are_in_deltas_once(self):
        self.check_span_counts("DELTA", sum)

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
