"""Tests that a batch which is refused at a full queue, and then offered again, counts once everywhere."""
import collections
import json
import re
import socket
import time
import unittest
import urllib.error
import urllib.request

from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port
from simulated_graph import block

WORKING, FULL = "otelcol.exporter.otlphttp.working.input", "otelcol.exporter.otlphttp.full.input"
NOW = time.time_ns()


def logs(*lines):
    records = [{"timeUnixNano": str(NOW), "body": {"stringValue": line}} for line in lines]
    return {"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}


def metrics(*names):
    service = [{"key": key, "value": {"stringValue": "s"}} for key in ("service.name", "service.instance.id")]
    gauges = [{"name": name, "gauge": {"dataPoints": [{"timeUnixNano": str(NOW), "asInt": "1"}]}} for name in names]
    return {"resourceMetrics": [{"resource": {"attributes": service}, "scopeMetrics": [{"metrics": gauges}]}]}


def output(**signals):
    return "output {\n" + "".join(f"{signal} = [{inputs}]\n" for signal, inputs in signals.items()) + "}\n"


def post(port, path, content):
    body = content if isinstance(content, str) else json.dumps(content)
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body.encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.status
    except urllib.error.HTTPError as refusal:
        return refusal.code


class Backends(Server):
    """The backend "working" takes everything, and "full" nothing while it is down."""

    def __init__(self):
        self.is_down = False
        self.refusals = 0
        self.bodies = collections.defaultdict(list)
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                body, name = self.rfile.read(int(self.headers["Content-Length"])), self.path.split("/")[1]
                if name == "full" and outer.is_down:
                    outer.refusals += 1
                    return self.answer(503, b"")
                outer.bodies[name].append(body.decode())
                self.answer(200, b"{}", "application/json")

        super().__init__(Handler)

    def items(self, name):
        return re.findall(r'"(item[^"]*)"', "".join(self.bodies[name]))


class RetriedRequests(Story):
    def setUp(self):
        super().setUp()
        self.backends = self.enter(Backends())
        self.port, self.filler_port = free_port(), free_port()

    def exporter(self, name, queue, retry=""):
        return block("otelcol.exporter.otlphttp", name, f'''encoding = "json"
            client {{\nendpoint = "http://{self.backends.address}/{name}"\ncompression = "none"\ntimeout = "1h"\n}}
            sending_queue {{ {queue} }}
            retry_on_failure {{\ninitial_interval = "50ms"\nmax_interval = "100ms"\n{retry}\n}}''')

    def otlp(self, label="in", port=None, **signals):
        return block("otelcol.receiver.otlp", label, f'http {{ endpoint = "127.0.0.1:{port or self.port}" }}\n' + output(**signals))

    def api(self):
        return block("loki.source.api", "in", f'http {{\nlisten_address = "127.0.0.1"\nlisten_port = {self.port}\n}}\n'
                                              'labels = {a = "b"}\nforward_to = [loki.process.p.receiver]')

    def push(self, *lines):
        return post(self.port, "/loki/api/v1/push", {"streams": [{"stream": {"a": "b"}, "values": [[str(NOW), line] for line in lines]}]})

    def start(self, config, queue="queue_size = 1", retry=""):
        config += self.exporter("working", "") + self.exporter("full", queue, retry)
        config += self.otlp("filler", self.filler_port, logs=FULL, metrics=FULL)
        self.config = config
        self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))

    def with_next_tenant(self):
        return self.config.replace('/full"\n', '/next"\nheaders = {"X-Scope-OrgID" = "next"}\n')

    def stages(self, text):
        return (block("loki.process", "p", f"forward_to = [otelcol.receiver.loki.lines.receiver]\n{text}")
                + block("otelcol.receiver.loki", "lines", output(logs=FULL)))

    def fill(self, signal):
        self.backends.is_down = True
        filler = logs("filler") if signal == "logs" else metrics("filler")
        eventually(lambda: post(self.filler_port, f"/v1/{signal}", filler) == 503, what="a full queue")

    def recover(self):
        self.backends.is_down = False
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_queue_size") == 0, what="empty queues")

    def check(self, **expected):
        eventually(lambda: all(set(items) <= set(self.backends.items(name)) for name, items in expected.items()), what="all items")
        self.recover()
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual({name: sorted(self.backends.items(name)) for name in expected}, expected)

    def test_a_refused_request_uses_up_no_rate_limit(self):
        self.start(self.otlp(logs="otelcol.exporter.loki.l.input")
                   + block("otelcol.exporter.loki", "l", "forward_to = [loki.process.p.receiver]")
                   + self.stages("stage.limit {\nrate = 0.001\nburst = 2\ndrop = true\n}"))
        self.fill("logs")
        self.assertEqual(post(self.port, "/v1/logs", logs("item 1", "item 2")), 503)
        self.recover()
        self.assertEqual(post(self.port, "/v1/logs", logs("item 1", "item 2")), 200)
        eventually(lambda: "item 2" in "".join(self.backends.bodies["full"]), what="the lines")
        self.assertEqual(self.alloy.metric_sum("loki_process_dropped_lines_total"), 0)

    def hold_a_line_at_a_full_queue(self):
        self.start(self.api() + self.stages('stage.multiline {\nfirstline = "^item"\nmax_wait_time = "1h"\n}'),
                   "\nqueue_size = 1\nnum_consumers = 1\n")
        self.assertEqual(self.push("item 0", "item 1"), 204)
        eventually(lambda: self.backends.items("full"), what="the first block")
        self.recover()  # Until its answer is read, that block fills the queue.
        self.fill("logs")

    def check_blocks(self, *blocks):
        """Two more blocks end the last one, and show that nothing else is under way."""
        eventually(lambda: self.push("item end", "item open") == 204, what="room for the end")
        eventually(lambda: "item end" in self.backends.items("full"), what="the end")
        self.assertEqual(self.backends.items("full"), [*blocks, "item end"])

    def test_a_refused_push_goes_on_with_its_open_block(self):
        self.hold_a_line_at_a_full_queue()
        self.assertEqual(self.push("a", "item 2", "b"), 204)
        self.assertEqual(self.push("c", "item 3", "d"), 503)
        self.recover()
        self.assertEqual(self.push("c", "item 3", "d"), 204)
        self.check_blocks("item 0", r"item 1\na", r"item 2\nb\nc", r"item 3\nd")

    def test_a_client_that_gives_up_strands_no_held_line(self):
        self.hold_a_line_at_a_full_queue()
        self.push("item 2")
        self.recover()
        eventually(lambda: "item 1" in self.backends.items("full"), what="the line that was held")

    def test_a_retry_without_times_repeats_no_held_line(self):
        self.hold_a_line_at_a_full_queue()
        requests = ["item 2\nitem 3\n", "item 4\nitem 5\n"]
        refused = [body for body in requests if post(self.port, "/loki/api/v1/raw", body) != 204]
        self.recover()
        self.assertEqual({post(self.port, "/loki/api/v1/raw", body) for body in refused}, {204})
        self.check_blocks(*(f"item {number}" for number in range(6)))

    def test_a_stop_at_a_full_queue_repeats_no_line_beside_a_held_one(self):
        self.hold_a_line_at_a_full_queue()
        self.assertEqual(self.alloy.stop(), 0)
        self.backends.is_down = False
        self.alloy.start()
        self.check_blocks("item 0", "item 1")

    def test_nor_does_a_new_tenant(self):
        self.hold_a_line_at_a_full_queue()
        self.assertEqual(self.alloy.reload(self.with_next_tenant())[0], 200)
        self.assertEqual(self.push("item 2", "item 3"), 204)
        eventually(lambda: self.backends.items("next"), what="a line for the next tenant")
        self.backends.is_down = False
        self.assertEqual(self.alloy.reload(self.config)[0], 200)
        self.check_blocks("item 0", "item 1")
        self.assertNotIn("item 1", self.backends.items("next"))

    def test_a_retried_push_reaches_the_tenant_that_has_come_meanwhile(self):
        self.hold_a_line_at_a_full_queue()
        self.assertEqual(self.push("item of the former tenant"), 204)
        requests = ("item 1", "item 2"), ("item 3", "item 4")
        self.assertEqual([self.push(*lines) for lines in requests], [503, 503])
        self.assertEqual(self.alloy.reload(self.with_next_tenant())[0], 200)
        self.assertEqual([self.push(*lines) for lines in requests], [204, 204])
        self.assertEqual(self.push("item 5"), 204)
        eventually(lambda: "item 4" in self.backends.items("next"), what="the last whole block")
        self.assertEqual(self.backends.items("next"), [*requests[0], *requests[1]])

    def test_a_full_route_makes_no_other_output_get_copies(self):
        routes = 'route {\ncondition = "true"\n' + output(logs=FULL) + "}\n" + output()
        self.start(self.otlp(logs=WORKING + ", otelcol.connector.routing.r.input") + block("otelcol.connector.routing", "r", routes))
        self.fill("logs")
        self.assertEqual(post(self.port, "/v1/logs", logs("item")), 200)
        self.recover()
        self.check(working=["item"], full=["item"])

    def test_a_full_queue_of_metrics_repeats_no_event_of_splunk(self):
        self.start(block("otelcol.receiver.splunkhec", "in", f'endpoint = "127.0.0.1:{self.port}"\n' + output(logs=WORKING, metrics=FULL)))
        self.fill("metrics")
        self.assertEqual(post(self.port, "/services/collector", '{"event":"item"}{"event":"metric","fields":{"metric_name:item":1}}'), 200)
        self.recover()
        self.check(working=["item"], full=["item"])

    def test_a_full_queue_of_logs_repeats_no_span_of_faro(self):
        other_port = free_port()
        self.start(block("otelcol.receiver.faro", "in", f'endpoint = "127.0.0.1:{self.port}"\n' + output(traces=WORKING, logs=FULL))
                   + block("faro.receiver", "in", f"server {{ listen_port = {other_port} }}\n"
                           + output(traces=WORKING, logs="otelcol.receiver.loki.lines.receiver")) + self.stages(""))
        self.fill("logs")
        spans = [{"traceId": "1" * 32, "spanId": "2" * 16, "name": "item"}]
        payload = {"logs": [{"message": "line", "level": "info"}], "traces": {"resourceSpans": [{"scopeSpans": [{"spans": spans}]}]}}
        self.assertEqual([post(self.port, "/", payload), post(other_port, "/collect", payload)], [202, 202])
        self.check(working=["item", "item"])

    def test_an_exporter_without_a_queue_repeats_no_syslog_to_another(self):
        self.backends.is_down = True
        self.start(block("loki.source.syslog", "in", f'listener {{ address = "127.0.0.1:{self.port}" }}\n'
                                                     "forward_to = [otelcol.receiver.loki.lines.receiver]")
                   + block("otelcol.receiver.loki", "lines", output(logs=f"{WORKING}, {FULL}")), "enabled = false", "enabled = false")
        with socket.create_connection(("127.0.0.1", self.port)) as sender:
            sender.sendall(b"<13>1 2026-01-01T00:00:00Z h a - - - item\n")
            eventually(lambda: self.backends.refusals >= 3, what="some attempts")
            self.backends.is_down = False
            self.check(working=["item"], full=["item"])

    def test_the_excess_of_a_budget_overflows_once(self):
        self.start(self.otlp(metrics="otelcol.exporter.prometheus.e.input")
                   + block("otelcol.exporter.prometheus", "e", "forward_to = [prometheus.budget.b.receiver]\ninclude_target_info = false")
                   + block("prometheus.budget", "b", 'label = "job"\nmax_series = 1\nforward_to = [otelcol.receiver.prometheus.within.receiver]\n'
                                                     "overflow_to = [otelcol.receiver.prometheus.over.receiver]")
                   + block("otelcol.receiver.prometheus", "within", output(metrics=FULL))
                   + block("otelcol.receiver.prometheus", "over", output(metrics=WORKING)))
        self.fill("metrics")
        for _ in range(3):
            self.assertEqual(post(self.port, "/v1/metrics", metrics("item1", "item2")), 503)
        self.recover()
        self.assertEqual(post(self.port, "/v1/metrics", metrics("item1", "item2")), 200)
        self.check(working=["item2"], full=["item1"])


if __name__ == "__main__":
    unittest.main()
