"""Tests ladders, in which each component forwards to both of the next rung. No walk can follow all their ways."""
import unittest
from http.client import HTTPConnection

from entrance_test import post
from peers import BUSY, Alloy, Story, eventually, free_port

RUNGS = 40
FORWARD = "forward_to = [NEXT]"
OUTPUT = "output { metrics = [NEXT] }"
ENDPOINT = 'endpoint { url = "http://127.0.0.1:0/" }'


def ladder(kind, body, end):
    """The components of the first rung are called a0 and b0."""
    export = "input" if kind.startswith("otelcol") else "receiver"
    rungs = [f"{kind}.a{rung}.{export}, {kind}.b{rung}.{export}" for rung in range(1, RUNGS)] + [end]
    return "".join(f'{kind} "{side}{rung}" {{\n{body.replace("NEXT", following)}\n}}\n'
                   for rung, following in enumerate(rungs) for side in "ab")


def batch_before(consumer):
    """Its queue asks for the destinations, and for the headers that they need."""
    return f'otelcol.processor.batch "first" {{\n{OUTPUT.replace("NEXT", consumer)}\n}}\n'


class Ladders(Story):
    def load_and_change(self, config):
        with Alloy(self.folder, config, ["--stability.level=experimental"]) as alloy:
            self.assertEqual(alloy.reload(config.replace(":0/", ":0/other"))[0], 200)
            self.assertEqual(alloy.stop(), 0)

    def load_otelcol(self, kind, body):
        self.load_and_change(batch_before(f"{kind}.a0.input") + ladder(kind, body, "otelcol.exporter.otlphttp.end.input")
                             + 'otelcol.exporter.otlphttp "end" {\nclient { endpoint = "http://127.0.0.1:0/" }\n}')

    def test_lines(self):
        self.load_and_change(ladder("loki.process", FORWARD, "loki.write.end.receiver") + f'loki.write "end" {{\n{ENDPOINT}\n}}')

    def test_samples(self):
        self.load_and_change(batch_before("otelcol.exporter.prometheus.p.input")
                             + 'otelcol.exporter.prometheus "p" { forward_to = [prometheus.relabel.a0.receiver] }\n'
                             + ladder("prometheus.relabel", FORWARD, "prometheus.remote_write.end.receiver")
                             + f'prometheus.remote_write "end" {{\n{ENDPOINT}\n}}')

    def test_processors(self):
        self.load_otelcol("otelcol.processor.transform", OUTPUT)

    def test_queues(self):
        self.load_otelcol("otelcol.processor.batch", OUTPUT)

    def test_routes(self):
        self.load_otelcol("otelcol.connector.routing", f'route {{\ncondition = "true"\n{OUTPUT}\n}}')

    def test_a_chain_that_is_too_long_for_the_stack_refuses_its_data(self):
        port, length = free_port(), 3000
        chain = "".join(f'otelcol.processor.attributes "a{i}" {{\naction {{\nkey = "k"\naction = "delete"\n}}\n'
                        f'output {{ logs = [otelcol.processor.attributes.a{i + 1}.input] }}\n}}\n' for i in range(length))
        chain = chain.replace(f"otelcol.processor.attributes.a{length}.", "otelcol.exporter.nop.end.")
        config = (f'otelcol.receiver.otlp "in" {{\nhttp {{ endpoint = "127.0.0.1:{port}" }}\n'
                  'output { logs = [otelcol.processor.attributes.a0.input] }\n}\notelcol.exporter.nop "end" { }\n' +
                  batch_before("otelcol.processor.attributes.a0.input").replace("metrics", "logs") + chain)
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"], wrap=["prlimit", "--stack=524288"]))
        record = b'{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"a"}}]}]}]}'
        client = HTTPConnection("127.0.0.1", port, timeout=60 * BUSY)
        self.addCleanup(client.close)
        eventually(lambda: client.connect() is None)
        client.request("POST", "/v1/logs", record, {"Content-Type": "application/json"})
        answer = client.getresponse()
        self.assertEqual(answer.status, 503)
        self.assertIn(b"too many components in a row", answer.read())
        self.assertEqual(alloy.stop(), 0)

    def test_profiles(self):
        port = free_port()
        self.enter(Alloy(self.folder, ladder("pyroscope.relabel", FORWARD, "") + f'''pyroscope.receive_http "in" {{
            http {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}
            forward_to = [pyroscope.relabel.a0.receiver]\n}}'''))
        path = "/debuginfo.v1alpha1.DebuginfoService/UploadFinished"
        self.assertEqual(eventually(lambda: post(port, path, b"{}", {"Content-Type": "application/json"})), 503)


if __name__ == "__main__":
    unittest.main()
