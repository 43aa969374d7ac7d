"""Runs all cases in one process of a Collector, ours or the real one, and returns what came out."""
import http.server
import pathlib
import re
import sys
import tempfile
import threading
import urllib.error
import urllib.request

HERE = pathlib.Path(__file__).parent
sys.path += [str(HERE.parents[1] / "e2e"), str(HERE.parents[1] / "conformance")]
import peers  # noqa: E402
from collector_files_test import Recorder  # noqa: E402
from conformlib import otlp, protowire, sinks  # noqa: E402
from conformlib.schemas import OTLP, OTLP_ROOT  # noqa: E402
from random_telemetry import Telemetry  # noqa: E402

SIGNALS = {"m": "metrics", "l": "logs", "t": "traces"}
SECTIONS = {"signal_to_metrics": "connectors", "prometheusremotewrite": "exporters", "debug": "exporters"}
ITEM_START = r"(?m)^(?=(?:Resource|Scope|Span |Metric |LogRecord ))"  # In the output of `debug`.


class Case:
    def __init__(self, letters, identity, settings):
        self.signals = [SIGNALS[each] for each in letters]
        self.id, self.settings = identity, settings.strip()[1:-1]
        self.type, self.name = identity.split("/")[0], identity.replace("/", "-")
        self.section = SECTIONS.get(self.type, "processors")

    def configuration(self, port, sink, folder):
        """Without a queue, the sink has the data when the receiver answers."""
        receiver, exporter, url = f"otlp/{self.name}", f"otlp_http/{self.name}", f"{sink}/{self.name}"
        place = {"prometheusremotewrite": f"endpoint: '{url}/write', ",
                 "debug": f"use_internal_logger: false, output_paths: [{folder}/{self.name}], "}.get(self.type, "")
        yield "receivers", f"{receiver}: {{protocols: {{http: {{endpoint: '127.0.0.1:{port}'}}}}}}"
        yield self.section, f"{self.id}: {{{place}{self.settings}}}"
        if self.section != "exporters":
            yield "exporters", f"{exporter}: {{endpoint: '{url}', sending_queue: {{enabled: false}}}}"
        if self.section == "connectors":
            yield "pipelines", f"metrics/{self.name}-out: {{receivers: [{self.id}], exporters: [{exporter}]}}"
        rest = f"processors: [{self.id}], exporters: [{exporter}]" if self.section == "processors" else f"exporters: [{self.id}]"
        for signal in self.signals:
            yield "pipelines", f"{signal}/{self.name}: {{receivers: [{receiver}], {rest}}}"


CASES = [Case(*each) for each in re.findall(r"(?m)^([mlt]+) (\S+):(.*)", (HERE / "cases.txt").read_text().replace("\n ", ""))]


def configuration(ports, own_port, sink, folder):
    parts = [part for case, port in ports.items() for part in case.configuration(port, sink, folder)]

    def section(name):
        return name + ": {" + ",".join(f"\n    {text}" for where, text in parts if where == name) + "}\n"
    page = f"{{host: 127.0.0.1, port: {own_port}, without_type_suffix: true, without_units: true, without_scope_info: true}}"
    return ("".join(map(section, ["receivers", "processors", "connectors", "exporters"])) + f"service:\n  {section('pipelines')}"
            f"  telemetry: {{resource: {{service.instance.id: one, service.version: v}},\n"
            f"    metrics: {{readers: [pull: {{exporter: {{prometheus: {page}}}}}]}}}}\n")


def post(port, signal, body):
    request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/{signal}", body, {"Content-Type": "application/x-protobuf"})
    try:
        with urllib.request.urlopen(request, timeout=30 * peers.BUSY) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


def records(path, body):
    signal = path.split("/")[-1]
    if signal == "write":
        return sinks.decode_remote_write(body, "", sinks.Store(), {})[0]
    return otlp.records(signal, protowire.decode(OTLP, OTLP_ROOT[signal], body))


class Sink(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Recorder)
        self.requests = []
        threading.Thread(target=self.serve_forever, args=(0.05,)).start()

    def server_close(self):
        self.shutdown()
        super().server_close()


def own_page(port, awaited_metrics):
    def whole_page():
        page = peers.http(f"http://127.0.0.1:{port}/metrics")[1]
        missing = awaited_metrics - set(re.findall(r"(?m)^\w+", page))
        assert not missing, f"missing: {sorted(missing)}"
        return page
    return peers.eventually(whole_page, what="the own metrics")


def run(command, seed, cases=CASES, awaited_metrics=frozenset()):
    """Returns the records of each case by its name, and the page of own metrics.

    Some own metrics appear only when a timer fires, so the page is read until it has the awaited ones."""
    telemetry = Telemetry(seed)
    bodies = {signal: [protowire.encode(OTLP, root, each) for each in getattr(telemetry, signal)()]
              for signal, root in OTLP_ROOT.items()}
    ports, own_port = {case: peers.free_port() for case in cases}, peers.free_port()
    with tempfile.TemporaryDirectory() as name, Sink() as sink:
        folder = pathlib.Path(name)
        (folder / "c.yaml").write_text(configuration(ports, own_port, f"http://127.0.0.1:{sink.server_port}", folder))
        with peers.Process(["env", "-C", folder, *command, "--config=c.yaml", "--feature-gates=transform.flatten.logs"],
                           folder, "collector") as process:
            peers.eventually(lambda: not process.alive() or re.search("Everything is ready|Alloy is running", process.log()))
            assert process.alive(), process.log()
            output = {case.name: [{"statuses": [post(port, signal, body) for signal in case.signals for body in bodies[signal]]}]
                      for case, port in ports.items()}
            page = own_page(own_port, awaited_metrics)
            # The stop sends whatever still waits in a batch, in a queue or for a decision.
            assert process.stop() == 0, process.log()
        for path, _, body in sink.requests:
            output[path.split("/")[1]] += records(path, body)
        for printed in folder.glob("debug-*"):
            output[printed.name] += [{"lines": part.splitlines()} for part in re.split(ITEM_START, printed.read_text())]
    return output, page
