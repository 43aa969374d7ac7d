"""Sends spans from many clients at once through a gateway that works on all cores."""
import collections
import concurrent.futures
import json
import unittest
import urllib.request

from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port

CLIENTS = 8
REQUESTS = 25
SPANS_PER_REQUEST = 100

CONFIG = """
otelcol.receiver.otlp "in" {
  http { endpoint = "127.0.0.1:PORT" }
  output { traces = [otelcol.processor.filter.probes.input] }
}

otelcol.processor.filter "probes" {
  traces { span = [`IsMatch(attributes["url.path"], "^/(healthz|readyz)$")`] }
  output { traces = [otelcol.processor.transform.paths.input] }
}

otelcol.processor.transform "paths" {
  trace_statements {
    context    = "span"
    statements = [
      `set(resource.attributes["cluster"], "eu-1")`,
      `replace_pattern(attributes["url.path"], "/[0-9]+$", "/{id}")`,
      `delete_key(attributes, "client.address")`,
    ]
  }
  output { traces = [otelcol.processor.tail_sampling.all.input] }
}

otelcol.processor.tail_sampling "all" {
  decision_wait = "50ms"
  policy {
    name = "all"
    type = "always_sample"
  }
  output { traces = [otelcol.processor.batch.all.input] }
}

otelcol.processor.batch "all" {
  output { traces = [otelcol.exporter.otlphttp.out.input] }
}

otelcol.exporter.otlphttp "out" {
  encoding = "json"
  client {
    endpoint    = "http://BACKEND"
    compression = "none"
  }
  sending_queue { num_consumers = 1 }
}
"""


def attributes(**texts):
    return [{"key": key.replace("_", "."), "value": {"stringValue": text}} for key, text in texts.items()]


def texts_of(holder):
    return {pair["key"]: pair["value"]["stringValue"] for pair in holder["attributes"]}


def is_probe(number):
    return number % 7 == 3


def request_of(client, numbers):
    spans = [{"traceId": f"{client + 1:016x}{number // 4:016x}", "spanId": f"{number + 1:016x}", "name": str(number),
              "attributes": attributes(url_path="/readyz" if is_probe(number) else f"/shop{client}/{number}",
                                       client_address="192.0.2.1")} for number in numbers]
    return {"resourceSpans": [{"resource": {"attributes": attributes(service_name=str(client))},
                               "scopeSpans": [{"spans": spans}]}]}


class Gateway(Story):

    def test_the_spans_of_each_client_arrive_changed_once_and_in_order(self):
        arrived = collections.defaultdict(list)

        class Backend(Quiet):
            def do_POST(self):
                for part in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["resourceSpans"]:
                    resource = texts_of(part["resource"])
                    arrived[resource["cluster"], resource["service.name"]] += [
                        (span["name"], texts_of(span)) for scope in part["scopeSpans"] for span in scope["spans"]]
                self.answer(200, b"{}", "application/json")

        port = free_port()
        backend = self.enter(Server(Backend))
        self.enter(Alloy(self.folder, CONFIG.replace("PORT", str(port)).replace("BACKEND", backend.address)))
        numbers = range(REQUESTS * SPANS_PER_REQUEST)

        def send(client):
            for first in numbers[::SPANS_PER_REQUEST]:
                body = json.dumps(request_of(client, numbers[first:first + SPANS_PER_REQUEST])).encode()
                urllib.request.urlopen(urllib.request.Request(
                    f"http://127.0.0.1:{port}/v1/traces", body, {"Content-Type": "application/json"}), timeout=60).close()

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as clients:
            list(clients.map(send, range(CLIENTS)))
        kept = [number for number in numbers if not is_probe(number)]
        eventually(lambda: sum(map(len, list(arrived.values()))) >= CLIENTS * len(kept), 60, "all spans")
        for client in range(CLIENTS):
            self.assertEqual(arrived["eu-1", str(client)],
                             [(str(number), {"url.path": f"/shop{client}/{{id}}"}) for number in kept])


if __name__ == "__main__":
    unittest.main()
