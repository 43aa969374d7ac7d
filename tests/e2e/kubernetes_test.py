"""Finds pods and reads their logs through a Kubernetes API server that forgets versions and breaks
connections, while alloy is killed. Every line must arrive, and only those that were on their way at
a kill may arrive twice."""
import json
import re
import sys
import time
import unittest

from kubernetes_api import KubernetesApi
from log_sink import LogSink
from peers import Alloy, Story, eventually

CONFIG = """
discovery.kubernetes "pods" {{
  api_server = "{api}"
  role       = "pod"
}}

loki.source.kubernetes "pods" {{
  targets    = discovery.kubernetes.pods.targets
  forward_to = [loki.write.out.receiver]
  client {{
    api_server = "{api}"
  }}
}}

loki.source.kubernetes_events "all" {{
  forward_to = [loki.write.out.receiver]
  log_format = "json"
  client {{
    api_server = "{api}"
  }}
}}

loki.write "out" {{
  endpoint {{
    url                = "{sink}"
    batch_wait         = "100ms"
    max_backoff_period = "500ms"
  }}
}}
"""


class KubernetesLogs(Story):

    def setUp(self):
        super().setUp()
        self.api = self.enter(KubernetesApi())
        self.sink = self.enter(LogSink())
        self.written = []
        self.alloy = Alloy(self.folder, CONFIG.format(api=self.api.url, sink=self.sink.url))

    def write(self, pod, count):
        for _ in range(count):
            text = f"{pod} {len(self.written)}"
            self.api.write(pod, text)
            self.written.append(text + "\n")

    def all_arrived(self):
        eventually(lambda: not self.sink.missing(self.written), 40, "all lines to arrive")

    def followed(self):
        """Returns the names of the pods whose logs are being read."""
        info = json.dumps(self.alloy.component("loki.source.kubernetes.pods").get("debugInfo"))
        return [pod for pod in ("a", "b") if f"d/{pod}:" in info]

    def test_every_line_arrives_once_however_often_connections_break(self):
        self.api.add_pod("a")
        self.write("a", 20)
        self.enter(self.alloy)
        self.all_arrived()
        for turn in range(5):
            self.api.bookmark("/api/v1/pods")
            self.write("a", 10)
            (self.api.forget if turn % 2 else self.api.break_streams)()
            self.write("a", 10)
            self.api.add_pod(f"b{turn}")
            self.write(f"b{turn}", 10)
            self.all_arrived()
        self.assertEqual(self.sink.repeated(), {})
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_restart_goes_on_behind_the_last_line_and_event(self):
        self.api.add_pod("a")
        about = {"kind": "Pod", "namespace": "d", "name": "a"}
        before, later = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - ago)) for ago in (20, 10))
        self.api.put("/api/v1/events", "e1", involvedObject=about, message="first", type="Normal",
                     lastTimestamp=before)
        self.write("a", 50)
        self.enter(self.alloy)
        self.all_arrived()
        eventually(lambda: any("first" in line for line in self.sink.lines), 20, "the event")
        self.assertEqual(self.alloy.stop(), 0)
        self.write("a", 50)
        self.api.put("/api/v1/events", "e2", involvedObject=about, message="second", type="Normal",
                     lastTimestamp=later)
        self.alloy.start()
        self.all_arrived()
        eventually(lambda: any("second" in line for line in self.sink.lines), 20, "the event")
        self.assertEqual(self.sink.repeated(), {})

    def test_a_kill_loses_nothing(self):
        self.api.add_pod("a")
        self.enter(self.alloy)
        for _ in range(3):
            self.write("a", 200)
            eventually(lambda: len(self.sink.lines) > 0, 20, "the first lines")
            self.alloy.kill()
            self.write("a", 50)
            self.alloy.start()
            self.all_arrived()

    def test_pods_that_are_gone_are_left_alone(self):
        self.api.add_pod("a")
        self.write("a", 5)
        self.enter(self.alloy)
        self.all_arrived()
        self.assertEqual(self.followed(), ["a"])
        self.api.remove("/api/v1/pods", "a")
        eventually(lambda: self.followed() == [], 20, "its log to be left alone")
        self.api.add_pod("b")
        self.write("b", 5)
        self.all_arrived()


class InheritedPositions(Story):
    PODLOGS = """
loki.source.podlogs "pods" {{
  forward_to = [loki.write.out.receiver]
  client {{ api_server = "{api}" }}
}}
""" + CONFIG[CONFIG.index('loki.write "out"'):]
    LOG = [f"2026-01-01T00:00:00.{fraction}Z {number}\n"
           for number, fraction in enumerate(("100000000", "123456789", "123456789", "123457000"))]
    # Grafana Alloy stores microseconds (kubetail/tailer.go). Earlier releases add the count of lines at the exact time.
    POSITIONS = {"cursor-d/grafana:c:u-grafana": "1767225600123456",
                 "cursor-d/earlier:c:u-earlier": "1767225600123456",
                 "cursor-exact-cursor-d/earlier:c:u-earlier": "1767225600123456789+1"}

    def test_kubernetes_goes_on_after_grafana_alloy_and_earlier_releases(self):
        self.check(CONFIG, "loki.source.kubernetes.pods", "loki.source.kubernetes.pods")

    def test_podlogs_goes_on_after_grafana_alloy_and_earlier_releases(self):
        self.check(self.PODLOGS, "loki.source.podlogs.pods", "d/all")

    def check(self, config, component, job):
        api, sink = self.enter(KubernetesApi()), self.enter(LogSink())
        api.put("/api/v1/namespaces", "d")
        del api.objects["/api/v1/namespaces"]["d"]["metadata"]["namespace"]
        api.put("/apis/monitoring.grafana.com/v1alpha2/podlogs", "all", spec={"selector": {}, "namespaceSelector": {}})
        for pod in ("grafana", "earlier"):
            api.logs[pod] = [line.replace(" ", f" {pod} ") for line in self.LOG]
            api.add_pod(pod)
        positions = self.folder / "storage" / component / "positions.yml"
        positions.parent.mkdir(parents=True)
        positions.write_text("positions:\n" + "".join(
            f"""  ? path: {path}\n    labels: '{{instance="d/{path.split("-")[-1]}:c", job="{job}"}}'\n  : "{value}"\n"""
            for path, value in self.POSITIONS.items()))
        alloy = self.enter(Alloy(self.folder, config.format(api=api.url, sink=sink.url)))
        expected = {"grafana 3\n": 1, "earlier 2\n": 1, "earlier 3\n": 1}
        eventually(lambda: not sink.missing(expected), what="the unread lines")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(sink.lines, expected)


class CollectorEvents(Story):
    CONFIG = """
otelcol.receiver.k8s_events "all" {{
  auth_type = "kubeConfig"
  output {{ logs = [otelcol.exporter.loki.out.input] }}
}}
otelcol.exporter.loki "out" {{
  forward_to = [loki.write.out.receiver]
}}
loki.write "out" {{
  endpoint {{
    url        = "{sink}"
    batch_wait = "100ms"
  }}
}}
"""

    def start(self, change=lambda config: config):
        api, sink = self.enter(KubernetesApi()), self.enter(LogSink())
        kubeconfig = self.folder / "kubeconfig"
        kubeconfig.write_text(json.dumps({"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "k"}}],
                                          "clusters": [{"name": "k", "cluster": {"server": api.url}}]}))
        alloy = self.enter(Alloy(self.folder, change(self.CONFIG.format(sink=sink.url)), ["--stability.level=experimental"],
                                 wrap=["env", "-i", f"KUBECONFIG={kubeconfig}"]))
        eventually(lambda: list(self.folder.rglob("positions.yml")), what="the first position")
        return api, sink, alloy

    def test_a_renamed_receiver_misses_no_event(self):
        self.rename(*self.start())

    def test_a_renamed_receiver_finds_its_position_in_a_storage(self):
        storage = f'otelcol.storage.file "s" {{\ndirectory = "{self.folder}/kept"\n}}\n'
        self.rename(*self.start(lambda config: storage + config.replace("auth_type", "storage = otelcol.storage.file.s.handler\nauth_type")))

    def rename(self, api, sink, alloy):
        config = alloy.config_path.read_text()
        for name in ("renamed", "all"):
            self.assertEqual(alloy.stop(), 0)
            api.put("/api/v1/events", name, message=name)
            alloy.config_path.write_text(config.replace('"all"', f'"{name}"'))
            alloy.start()
            eventually(lambda: name in {json.loads(line)["body"] for line in list(sink.lines)}, what="the event of the stop")

    def test_a_kill_loses_no_event_even_if_the_server_forgets(self):
        api, sink, alloy = self.start()
        sent = set()

        def add_events():
            for _ in range(50):
                name = f"e{len(sent)}"
                api.put("/api/v1/events", name, message=name)
                sent.add(name)
        for interrupt in (api.break_streams, api.forget):
            add_events()
            alloy.kill()
            add_events()
            interrupt()
            alloy.start()
            eventually(lambda: {json.loads(line)["body"] for line in list(sink.lines)} == sent, what="all events")


class DeepObjects(Story):

    def test_each_watch_logs_the_first_object_that_is_too_deep(self):
        self.addCleanup(sys.setrecursionlimit, sys.getrecursionlimit())
        sys.setrecursionlimit(10_000)
        deep = json.loads("[" * 1100 + "]" * 1100)
        api = self.enter(KubernetesApi())
        api.put("/api/v1/pods", "flat", extra=[[]] * 2000, text='"' + "[" * 2000)
        api.put("/api/v1/pods", "listed", extra=deep)
        api.put("/api/v1/pods", "second", extra=deep)
        alloy = self.enter(Alloy(self.folder, "".join(
            f'discovery.kubernetes "{role}" {{\napi_server = "{api.url}"\nrole = "{role}"\n}}\n' for role in ("pod", "service"))))
        eventually(lambda: sum("watch=true&resourceVersion=" in request for request in api.requests) >= 2)
        api.put("/api/v1/services", "watched", extra=deep)
        eventually(lambda: "d/watched" in alloy.log())
        self.assertEqual(re.findall(r"more than 1000 levels.* object=(\S+)", alloy.log()), ["d/listed", "d/watched"])


if __name__ == "__main__":
    unittest.main()
