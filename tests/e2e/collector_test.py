"""Runs files of an OpenTelemetry Collector with `alloy otel`."""
import functools
import http.server
import json
import os
import pathlib
import signal
import subprocess
import threading
import unittest
import urllib.request

import peers
from peers import ALLOY, BUSY, Process, Story, eventually, free_port
from stores import Backend, Client

SMALL = """receivers:
  otlp:
    protocols:
      http:
        endpoint: 127.0.0.1:0
processors:
  batch:
    timeout: 1s
exporters:
  nop:
service:
  pipelines:
    logs:
      receivers: [otlp]
      processors: [batch]
      exporters: [nop]
"""
FUZZ_SEEDS = pathlib.Path(__file__).parents[1] / "fuzz/corpus"
NO_METRICS = "--set=service.telemetry.metrics.level=none"


def attributes(**values):
    return [{"key": key, "value": {"stringValue": value}} for key, value in values.items()]


class QuietFiles(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class CollectorStory(Story):
    def write(self, name, text):
        path = pathlib.Path(self.folder) / name
        path.write_text(text)
        return path

    def validate(self, *flags, program=(ALLOY, "otel"), **variables):
        done = subprocess.run([*program, "validate", *flags], cwd=self.folder, env=variables,
                              capture_output=True, text=True, timeout=60 * BUSY, check=False)
        return done.returncode, done.stderr

    def run_collector(self, text, *flags):
        """Returns when the health check passes."""
        self.port, self.health = free_port(), free_port()
        self.config = self.write("c.yaml", text)
        self.collector = self.enter(Process(
            ["env", f"PORT={self.port}", ALLOY, "otel", f"--config={self.config}", *flags,
             f"--set=extensions.health_check.endpoint=127.0.0.1:{self.health}",
             *([] if "extensions: [" in text else ["--set=service.extensions=[health_check]"]),
             f"--storage.path={self.folder}/data"], self.folder, "collector"))
        eventually(lambda: not self.collector.alive() or self.get(self.health, "/")[0] == 200)
        self.assertTrue(self.collector.alive(), self.collector.log())

    def serve_folder(self):
        """Returns the port."""
        handler = functools.partial(QuietFiles, directory=self.folder)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server.server_port

    def get(self, port, path):
        return peers.http(f"http://127.0.0.1:{port}{path}")

    def post(self, name, body, headers=None):
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.port}/v1/{name}", json.dumps(body).encode(),
            {"Content-Type": "application/json", **(headers or {})})
        with urllib.request.urlopen(request, timeout=30 * BUSY) as response:
            self.assertEqual(response.status, 200)


class Validation(CollectorStory):
    def test_mistakes_are_reported_at_their_line(self):
        for old, new, expected in [
                ("batch", "bacth", 'c.yaml:7: \'processors\' unknown type: "bacth" for id: "bacth"; '
                                   'did you mean "batch"?'),
                ("nop", "warehouse", "datadog, debug, "),
                ("nop", '"@metrics"', "exporter/@metrics: the type is unknown"),
                ("timeout: 1s", "timeuot: 1s", "c.yaml:8: processor/batch: there is no counterpart"),
                ("timeout: 1s", "timeout: soon", "c.yaml:8: not a valid duration"),
                ("timeout: 1s", "send_batch_max_size: 5", "c.yaml:7: processor/batch: "),
                ("1s", "${1}", 'c.yaml:8: "1" is not the name of a variable'),
                ("1s", "${vault:x}", 'c.yaml:8: the scheme "vault" is none of'),
                ("1s", "${env:LOOP}", "c.yaml:8: there are too many references"),
                ("[nop]", "[nop/2]", 'c.yaml:16: service::pipelines::logs: references exporter'),
                ("[batch]", "[batch, batch]", 'c.yaml:15: processor "batch" is in this pipeline twice'),
                ("batch", "span", 'c.yaml:15: processor "span" doesn\'t pass on logs'),
                ("logs:", "profiles:", 'c.yaml:13: unknown pipeline type "profiles"'),
                ("  nop:", "  nop:\n    auth: {authenticator: a}", "c.yaml:11: exporter/nop: ")]:
            with self.subTest(new):
                self.write("c.yaml", SMALL.replace(old, new))
                status, said = self.validate("--config=c.yaml", LOOP="${env:LOOP}")
                self.assertEqual(status, 1)
                self.assertIn(expected, said)

    def test_later_sources_win_and_are_named(self):
        self.write("c.yaml", SMALL)
        self.write("bad.yaml", "processors:\n  batch:\n    timeout: soon\n")
        both = ("--config", "c.yaml", "--config=file:bad.yaml")
        self.assertIn("bad.yaml:3: not a valid", self.validate(*both)[1])
        for mend in ("--set=processors.batch.timeout=2s", "--config=env:MEND",
                     "--config=yaml:processors::batch::timeout: ${UNSET:-2s}",
                     "--config=yaml:processors::batch: ${env:MAP}"):
            with self.subTest(mend):
                self.assertEqual(self.validate(*both, mend, MAP="{timeout: 2s}",
                                               MEND="processors: {batch: {timeout: 2s}}"), (0, ""))
        self.assertIn("--set a.b:1: ", self.validate("--config=c.yaml", "--set=a.b=1")[1])
        self.assertIn("at least one config flag", self.validate()[1])

    def test_a_source_can_be_a_url_and_the_program_can_be_called_otelcol(self):
        self.write("c.yaml", SMALL.replace("  nop:", "  nop:\n  warehouse:"))
        link = pathlib.Path(self.folder) / "otelcol"
        link.symlink_to(os.path.abspath(ALLOY))
        url = f"--config=http://127.0.0.1:{self.serve_folder()}/"
        status, said = self.validate(url + "c.yaml", "--feature-gates=a.b", program=[link])
        self.assertEqual(status, 0, said)
        self.assertIn('(http):11: exporter "warehouse" has an unknown type, but is not in use', said)
        self.assertIn("the feature gate a.b has no effect", said)
        self.assertIn("answered 404", self.validate(url + "none", program=[link])[1])

    def test_a_detector_has_its_older_and_its_newer_name(self):
        for name in ("k8snode", "k8s_api"):
            done = subprocess.run([ALLOY, "convert", "-f", "otel", "-"], capture_output=True, text=True, check=True,
                                  input=SMALL.replace("batch", "resourcedetection").replace(
                                      "timeout: 1s", f"detectors: [{name}]"))
            self.assertIn('detectors = ["kubernetes_node"]', done.stdout)

    def test_the_format_otel_converts_what_grafana_alloy_lacks(self):
        path = self.write("c.yaml", SMALL)
        convert = functools.partial(subprocess.run, capture_output=True, text=True, check=False)
        self.assertIn('otelcol.exporter.nop "default"',
                      convert([ALLOY, "convert", "-f", "otel", path]).stdout)
        self.assertIn('the format "otel" converts it',
                      convert([ALLOY, "convert", "-f", "otelcol", path]).stderr)


class Running(CollectorStory):
    def test_pipelines_share_components_as_in_the_collector_and_reload(self):
        served, own, pprof, zpages = (free_port() for _ in range(4))
        text = f"""
receivers: {{otlp: {{protocols: {{http: {{endpoint: "127.0.0.1:${{env:PORT}}"}}}}}}}}
processors:
  batch: {{timeout: 10ms}}
  resource: {{attributes: [{{key: stage, value: first, action: upsert}}]}}
  filter: {{metrics: {{exclude: {{match_type: regexp, metric_names: ["^hid.*"]}}}}}}
connectors: {{count: , forward: }}
exporters:
  prometheus:
    endpoint: 127.0.0.1:{served}
    namespace: shop
    without_scope_info: true
    const_labels: {{price: $$5}}
    resource_to_telemetry_conversion: {{enabled: true}}
extensions: {{pprof: {{endpoint: "127.0.0.1:{pprof}"}}, zpages: {{endpoint: "127.0.0.1:{zpages}"}}}}
service:
  extensions: [health_check, pprof, zpages]
  telemetry: {{metrics: {{readers: [pull: {{exporter: {{prometheus: {{host: 127.0.0.1, port: {own}}}}}}}]}}}}
  pipelines:
    logs: {{receivers: [otlp], processors: [batch], exporters: [count]}}
    metrics: {{receivers: [count], processors: [batch], exporters: [prometheus]}}
    metrics/in: {{receivers: [otlp], processors: [filter], exporters: [forward]}}
    metrics/out: {{receivers: [forward], processors: [resource], exporters: [prometheus]}}
"""
        self.run_collector(text)

        def send(second):
            point = {"startTimeUnixNano": str(second * 10**9), "timeUnixNano": str((second + 1) * 10**9)}
            delta = {"aggregationTemporality": 1, "isMonotonic": True,
                     "dataPoints": [{**point, "asInt": "3"}]}
            histogram = {"aggregationTemporality": 2, "dataPoints": [
                {**point, "count": "3", "sum": 9, "explicitBounds": [2, 10], "bucketCounts": [1, 2, 0]}]}
            self.post("metrics", {"resourceMetrics": [{"scopeMetrics": [{"metrics": [
                {"name": "orders", "sum": delta}, {"name": "hidden", "sum": delta},
                {"name": "wait", "unit": "s", "histogram": histogram}]}]}]})

        def page():
            return self.get(served, "/metrics")[1]
        send(1)
        send(2)
        self.post("logs", {"resourceLogs": [{"scopeLogs": [{"logRecords": [{}, {}]}]}]})
        eventually(lambda: 'shop_log_record_count_total{price="$5"} 2\n' in page())
        labels = 'price="$5",stage="first"'
        self.assertIn(f"shop_orders_total{{{labels}}} 6\n", page())
        self.assertNotIn("hidden", page())
        self.assertIn("# TYPE shop_wait_seconds histogram\n", page())
        self.assertEqual([line.split()[-1] for line in page().splitlines() if line.startswith("shop_wait")],
                         ["1", "3", "3", "9", "3"])
        self.assertIn("otelcol_receiver_accepted_log_records_total", self.get(own, "/metrics")[1])
        self.assertIn("otelcol.processor.batch.logs_default", self.get(zpages, "/debug/servicez")[1])
        self.assertEqual(self.get(pprof, "/debug/pprof/")[0], 200)
        for port in (own, pprof, zpages, served):
            self.assertEqual(self.get(port, "/-/ready")[0], 404)

        self.config.write_text(text.replace("10ms", "soon"))
        self.collector.child.send_signal(signal.SIGHUP)
        eventually(lambda: "c.yaml:4: not a valid duration" in self.collector.log())
        self.config.write_text(text.replace("first", "second"))
        self.collector.child.send_signal(signal.SIGHUP)
        eventually(lambda: "config reloaded" in self.collector.log())
        send(3)
        self.assertIn('shop_orders_total{price="$5",stage="second"} 3\n', page())
        self.assertIn(f"shop_orders_total{{{labels}}} 6\n", page())
        self.assertEqual(self.collector.stop(), 0)

    def test_routes_take_their_items_although_one_backend_is_down(self):
        names = ("errors", "acme", "copies", "rest")
        files = "".join(f"  file/{name}: {{path: {self.folder}/{name}, flush_interval: 10ms}}\n"
                        for name in names)
        pipelines = "".join(f"    logs/{name}: {{receivers: [routing], exporters: [file/{name}]}}\n"
                            for name in names)
        self.run_collector(f"""
receivers: {{otlp: {{protocols: {{http: {{endpoint: "127.0.0.1:${{PORT}}", include_metadata: true}}}}}}}}
processors: {{batch: {{timeout: 10ms, metadata_keys: [X-Tenant]}}}}
connectors:
  routing:
    default_pipelines: [logs/rest]
    table:
      - {{statement: 'route() where attributes["team"] == "a"', action: copy,
          pipelines: [logs/down, logs/copies]}}
      - {{context: log, condition: severity_number >= 17, pipelines: [logs/errors]}}
      - {{context: request, condition: 'request["X-Tenant"] == "acme"', pipelines: [logs/acme]}}
exporters:
  otlp_http: {{endpoint: "http://127.0.0.1:{free_port()}"}}
{files}service:
  pipelines:
    logs: {{receivers: [otlp], processors: [batch], exporters: [routing]}}
    logs/down: {{receivers: [routing], exporters: [otlp_http]}}
{pipelines}""", NO_METRICS)
        for team, tenant in (("a", "acme"), ("b", "other")):
            records = [{"severityNumber": number, "body": {"stringValue": f"{team}{number}"}}
                       for number in (9, 17)]
            self.post("logs", {"resourceLogs": [{"resource": {"attributes": attributes(team=team)},
                                                 "scopeLogs": [{"logRecords": records}]}]},
                      {"X-Tenant": tenant})

        def bodies(name):
            return sorted(record["body"]["stringValue"]
                          for line in (pathlib.Path(self.folder) / name).read_text().splitlines()
                          for resource in json.loads(line)["resourceLogs"]
                          for scope in resource["scopeLogs"] for record in scope["logRecords"])
        expected = [["a17", "b17"], ["a9"], ["a17", "a9"], ["b9"]]
        eventually(lambda: self.assertEqual([bodies(name) for name in names], expected) is None)

    def test_refused_requests_are_sent_again_with_the_same_file(self):
        backend, client = self.enter(Backend()), Client("logs")
        backend.status = 400
        site = self.write("site", backend.url("private_name"))
        self.run_collector(f"""
receivers: {{otlp: {{protocols: {{http: {{endpoint: "127.0.0.1:{client.port}"}}}}}}}}
exporters: {{otlp_http/out: {{endpoint: "${{file:{site}}}", retry_on_failure: {{initial_interval: 10ms}}}}}}
service: {{pipelines: {{logs: {{receivers: [otlp], exporters: [otlp_http/out]}}}}}}
""", NO_METRICS)
        client.leave(lambda: backend.failures)
        self.assertEqual(self.collector.stop(), 0)
        folder, = (self.folder / "data/refused").iterdir()
        backend.status = 200
        done = subprocess.run([ALLOY, "tools", "storage", "send", f"--storage.path={self.folder}/data",
                               f"--through={folder.name}", f"refused/{folder.name}", self.config],
                              capture_output=True, text=True, timeout=60 * BUSY, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(backend.taken["private_name"], client.acknowledged)
        self.assertNotIn("private_name", done.stderr)

    def test_a_component_that_cannot_be_built_is_named_without_the_values_of_variables(self):
        self.write("c.yaml", """receivers:
  hostmetrics: {root_path: none, scrapers: {disk: {include: {devices: ["${SECRET}"]}}}}
exporters: {nop: }
service: {pipelines: {metrics: {receivers: [hostmetrics], exporters: [nop]}}}
""")
        done = subprocess.run([ALLOY, "otel", "--config=c.yaml", NO_METRICS], cwd=self.folder, check=False,
                              env={"SECRET": "hunter2"}, capture_output=True, text=True, timeout=60 * BUSY)
        self.assertEqual(done.returncode, 1)
        self.assertIn("c.yaml:2: receiver/hostmetrics: ", done.stderr)
        self.assertNotIn("hunter2", done.stderr)

    def test_the_health_check_fails_while_a_receiver_has_no_port(self):
        self.run_collector(SMALL, NO_METRICS)
        self.config.write_text(SMALL.replace("otlp", "otlp/2").replace(":0", f":{self.health}"))
        self.collector.child.send_signal(signal.SIGHUP)
        eventually(lambda: self.get(self.health, "/") == (503, '{"status":"Server not available"}'))

    def test_host_metrics_agree_with_proc(self):
        out = pathlib.Path(self.folder) / "out"

        def kernel(file, name):
            [line] = [line for line in pathlib.Path("/proc", file).read_text().splitlines()
                      if line.split()[0] == name]
            return int(line.split()[1])
        before = kernel("stat", "processes"), kernel("net/dev", "lo:")
        self.run_collector(f"""
receivers:
  host_metrics:
    initial_delay: 0s
    scrapers:
      cpu: {{metrics: {{system.cpu.time: {{attributes: [cpu, state]}}}}}}
      memory: {{metrics: {{system.memory.limit: {{enabled: true}}, system.memory.usage: {{enabled: false}}}}}}
      network: {{include: {{interfaces: [lo], match_type: strict}}}}
      filesystem: {{include_virtual_filesystems: true, include_mount_points: {{mount_points: [^/$], match_type: regexp}}}}
      process: {{include: {{names: [alloy]}}}}
      processes:
exporters: {{file: {{path: {out}, flush_interval: 10ms}}}}
service: {{pipelines: {{metrics: {{receivers: [host_metrics], exporters: [file]}}}}}}
""", NO_METRICS)
        resources = eventually(lambda: json.loads(out.read_text().splitlines()[0])["resourceMetrics"])

        def values(name, **wanted):
            return [float(point.get("asInt", point.get("asDouble", 0)))
                    for resource in resources for scope in resource["scopeMetrics"]
                    for metric in scope["metrics"] if metric["name"] == name
                    for point in metric["sum"]["dataPoints"]
                    if all(pair in point["attributes"] for pair in attributes(**wanted))]
        self.assertEqual(values("system.memory.limit"), [kernel("meminfo", "MemTotal:") * 1024])
        self.assertEqual(values("system.memory.usage"), [])
        self.assertEqual([len(values("system.cpu.time", state="idle"))], values("system.cpu.logical.count"))
        [created], [received] = values("system.processes.created"), values("system.network.io", direction="receive")
        self.assertTrue(before[0] <= created <= kernel("stat", "processes"))
        self.assertTrue(before[1] <= received <= kernel("net/dev", "lo:"))
        disk = os.statvfs("/")
        self.assertEqual(sum(values("system.filesystem.usage")[:3]), disk.f_blocks * disk.f_bsize)
        self.assertIn({"key": "process.pid", "value": {"intValue": str(self.collector.child.pid)}},
                      [pair for each in resources for pair in each.get("resource", {}).get("attributes", [])])

    def test_spans_come_back_from_zipkin_and_a_kubelet_is_read(self):
        out, zipkin = pathlib.Path(self.folder) / "out", free_port()
        (pathlib.Path(self.folder) / "stats").mkdir()
        self.write("stats/summary", (FUZZ_SEEDS / "kubelet_summary/one_pod").read_text())
        served = free_port()
        self.run_collector(f"""
receivers:
  otlp: {{protocols: {{http: {{endpoint: "127.0.0.1:${{PORT}}"}}}}}}
  zipkin: {{endpoint: "127.0.0.1:{zipkin}"}}
  kubeletstats: {{auth_type: none, endpoint: "127.0.0.1:{self.serve_folder()}", initial_delay: 0s,
                  collection_interval: 1s, metric_groups: [node, container, volume]}}
exporters:
  zipkin: {{endpoint: "http://127.0.0.1:{zipkin}/api/v2/spans"}}
  file: {{path: {out}, flush_interval: 10ms}}
  prometheus: {{endpoint: "127.0.0.1:{served}", without_scope_info: true,
               resource_to_telemetry_conversion: {{enabled: true}}}}
service:
  pipelines:
    traces: {{receivers: [otlp], exporters: [zipkin]}}
    traces/back: {{receivers: [zipkin], exporters: [file]}}
    metrics: {{receivers: [kubeletstats], exporters: [prometheus]}}
""", NO_METRICS)
        span = {"traceId": "a1" * 16, "spanId": "b2" * 8, "parentSpanId": "c3" * 8, "name": "get", "kind": 2,
                "startTimeUnixNano": "1700000000000000000", "endTimeUnixNano": "1700000000000005000",
                "attributes": attributes(shelf="7"), "status": {"code": 2, "message": "sold out"},
                "events": [{"timeUnixNano": "1700000000000001000", "name": "retry",
                            "attributes": attributes(why="slow")}]}
        self.post("traces", {"resourceSpans": [{"resource": {"attributes": attributes(**{"service.name": "shop"})},
                                                "scopeSpans": [{"spans": [span]}]}]})
        [back] = eventually(lambda: json.loads(out.read_text())["resourceSpans"])
        self.assertEqual(back["resource"]["attributes"], attributes(**{"service.name": "shop"}))
        self.assertEqual({key: back["scopeSpans"][0]["spans"][0].get(key) for key in span}, span)
        page = eventually(lambda: self.get(served, "/metrics")[1])
        pod = 'k8s_namespace_name="shop",k8s_pod_name="web",k8s_pod_uid="u1"'
        for line in ('k8s_node_cpu_usage{k8s_node_name="n1"} 0.25',
                     'k8s_node_network_io_bytes_total{direction="receive",interface="eth0",k8s_node_name="n1"} 7',
                     f'container_cpu_time_seconds_total{{k8s_container_name="app",{pod}}} 1.5',
                     f'k8s_volume_inodes_free_ratio{{{pod},k8s_volume_name="data"}} 4'):
            self.assertIn(line + "\n", page)
        self.assertNotIn("k8s_pod_filesystem", page)


if __name__ == "__main__":
    unittest.main()
