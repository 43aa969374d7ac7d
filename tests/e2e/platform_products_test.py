"""Lets a long text meet many small parts in the components for Kafka, Kubernetes and clouds.

Work or memory that grows with their product exceeds the limits of CPU time and memory here."""
import re
import resource
import socket
import unittest

from costly_work_test import RECEIVER
from entrance_test import post
from http_targets import Quiet, Server
from kafka_peers import KafkaCluster
from peers import Alloy, Story, eventually, free_port
from products_test import MIB, PodsApi, field, peak_bytes

FLAGS = ["--stability.level=experimental", "--feature.community-components.enabled"]
NOP = 'otelcol.exporter.nop "n" { }\n'
TO_NOP = "output {\nmetrics = [otelcol.exporter.nop.n.input]\nlogs = [otelcol.exporter.nop.n.input]\n}\n"
PEAK_MAX = 300 * MIB
IDS = field(1, b"t" * 16) + field(2, b"s" * 8)


def attribute(number, key, text=b""):
    return field(number, field(1, key) + field(2, field(1, text)))


def request(attributes, items):
    """Returns the telemetry of one resource. All signals have their items at the same place."""
    return field(1, field(1, attributes) + field(2, b"".join(field(2, item) for item in items)))


class Bounded(Story):
    cpu_seconds = 5

    def start(self, config, wrap=()):
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS, wrap=wrap))
        resource.prlimit(self.alloy.child.pid, resource.RLIMIT_CPU, (self.cpu_seconds, self.cpu_seconds))

    def start_exporter(self, signal, name, arguments, more=""):
        self.port, self.path = free_port(), "/v1/" + signal
        receiver = RECEIVER % (self.port, signal, f"otelcol.exporter.{name}.e")
        self.start(receiver.replace("http { ", "http {\ninclude_metadata = true\n") + f'otelcol.exporter.{name} "e" {{\n{arguments}\n}}\n' + more)

    def push(self, body, **headers):
        self.assertEqual(self.wait(lambda: post(self.port, self.path, body, headers)), 200)

    def wait(self, condition):
        """Also fails if the program has taken too much of either."""
        result = eventually(lambda: not self.alloy.alive() or peak_bytes(self.alloy.child.pid) > PEAK_MAX or condition(), 60)
        self.assertTrue(self.alloy.alive(), "the program has used up its CPU time")
        self.assertLessEqual(peak_bytes(self.alloy.child.pid), PEAK_MAX)
        return result

    def await_count(self, metric, count):
        self.wait(lambda: self.alloy.metric_sum(metric) >= count)


class Clouds(Bounded):
    def test_datadog_reads_the_names_of_a_resource_once(self):
        class Intake(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.answer(200, b"")
        url = "http://" + self.enter(Server(Intake)).address
        self.start_exporter("traces", "datadog", 'hostname = "h"\napi { api_key = "k" }\nhost_metadata { enabled = false }\n'
                            + "".join(f'{block} {{ endpoint = "{url}" }}\n' for block in ("metrics", "logs", "traces")))
        # Digits are left out at the beginning of a name, so its limit never ends the search.
        for key in (b"service.name", b"operation.name") * 3:
            self.push(request(attribute(1, key, b"1" * MIB), [IDS] * 1000))
        self.await_count("otelcol_exporter_sent_spans_total", 6000)

    def test_cloud_trace_does_not_search_a_span_for_each_attribute_of_its_resource(self):
        closed = self.enter(socket.socket())
        closed.bind(("127.0.0.1", 0))
        backend = f'endpoint = "127.0.0.1:{closed.getsockname()[1]}"\nuse_insecure = true\n'
        self.start_exporter("traces", "googlecloud", 'project = "p"\n' + "".join(f"{block} {{\n{backend}}}\n" for block in ("metric", "trace", "log")))
        self.push(request(b"".join(attribute(1, b"r%06d" % i) for i in range(100_000)),
                          [IDS + b"".join(attribute(9, b"s%06d" % i) for i in range(100_000))]))
        self.wait(lambda: "connection refused" in self.alloy.log().lower())


class Kafka(Bounded):
    def start_kafka(self, exporter, receiver=None):
        self.cluster = self.enter(KafkaCluster(jars=None))
        self.cluster.topic("logs")
        client = f'brokers = ["{self.cluster.brokers}"]\nprotocol_version = "2.0.0"\n'
        reader = (f'{NOP}otelcol.receiver.kafka "k" {{\n{client}initial_offset = "earliest"\nlogs {{ topics = ["logs"] }}\n'
                  f"{receiver}\n{TO_NOP.replace('metrics = [otelcol.exporter.nop.n.input]', '')}}}\n")
        self.start_exporter("logs", "kafka", f'{client}topic = "logs"\n{exporter}', "" if receiver is None else reader)

    def start_with_a_long_header(self):
        self.start_kafka('record_headers = {h = string.format("%100000d", 1)}', 'header_extraction {\nextract_headers = true\nheaders = ["h"]\n}')

    def test_a_message_is_refused_if_its_resources_would_repeat_a_long_header_too_often(self):
        self.start_with_a_long_header()
        self.push(request(b"", [b""]) * 5000)
        self.await_count("otelcol_kafka_receiver_unmarshal_failed_log_records_total", 1)

    def test_a_batch_counts_what_its_messages_have_become(self):
        self.cpu_seconds = 60
        self.start_with_a_long_header()
        for _ in range(20):
            self.push(request(b"", [b""]) * 200)
        self.await_count("otelcol_receiver_accepted_log_records_total", 2 * 20 * 200)

    def test_a_message_has_many_headers(self):
        self.start_kafka('record_headers = {for i in range(80000) : string.format("%05d", i) => ""}', "")
        self.push(request(b"", [b""]))
        self.await_count("otelcol_receiver_accepted_log_records_total", 2)

    def test_the_headers_of_a_sender_count_for_each_message(self):
        self.start_kafka('logs { encoding = "raw" }\ninclude_metadata_keys = ["h"]')
        self.push(request(b"", [field(5, field(1, b"a"))] * 10_000), h="x" * 60_000)
        self.await_count("otelcol_exporter_sent_log_records_total", 10_000)

    def test_the_key_of_a_sender_is_not_read_for_each_item(self):
        self.start_kafka('topic_from_attribute = "t"\nlogs { message_key_from_metadata_key = "k" }')
        body = request(b"", [b""] * 200_000)
        for _ in range(20):
            self.push(body, k="x" * 60_000)
        self.await_count("otelcol_exporter_sent_log_records_total", 20 * 200_000)


class KindsApi(PodsApi):
    """Knows the kinds of which it has objects."""
    kind = "Thing"

    def serve(self, handler, path, query):
        if path == "/apis":
            return self.say(handler, {"groups": []})
        if not re.search(r"/v\d$", path):
            return super().serve(handler, path, query)
        plurals = [each.removeprefix(path + "/") for each in self.objects if each.startswith(path + "/")]
        return self.say(handler, {"groupVersion": "v1", "resources": [{"name": each, "kind": self.kind, "namespaced": True} for each in plurals]})


class Kubernetes(Bounded):
    def setUp(self):
        super().setUp()
        self.api = self.enter(KindsApi())

    def follow(self, receiver, arguments=""):
        self.start(f'{NOP}otelcol.receiver.{receiver} "k" {{\nauth_type = "kubeConfig"\n{arguments}\n{TO_NOP}}}\n', ["env", self.api.kubeconfig(self.folder)])

    def test_a_slice_with_a_long_type_of_addresses_and_many_zones(self):
        self.api.put("/api/v1/pods", "p")
        self.api.put("/apis/discovery.k8s.io/v1/endpointslices", "s", addressType="x" * 100_000, endpoints=[{"zone": str(i)} for i in range(1500)])
        self.follow("k8s_cluster", 'metrics = {"k8s.service.endpoint.count" = {enabled = true}}')
        self.await_count("otelcol_receiver_accepted_metric_points_total", 1)

    def follow_objects(self, kind, body, warning):
        client = "" if kind == "discovery.kubernetes" else "client"
        server = f'api_server = "{self.api.url}"'
        self.api.put("/api/v1/namespaces", "d")
        self.api.objects["/api/v1/namespaces"]["d"]["metadata"].pop("namespace")
        self.start(f'{kind} "k" {{\n{body}\n{f"client {{ {server} }}" if client else server}\n}}\n', ["env", "GOMEMLIMIT=256MiB"])
        self.wait(lambda: re.search(warning + ".*takes more than 128 MiB", self.alloy.log()))

    def test_endpoints_with_many_addresses_and_ports(self):
        addresses = [{"ip": f"127.0.{i // 250}.{i % 250}"} for i in range(3000)]
        self.api.put("/api/v1/endpoints", "e", subsets=[{"addresses": addresses, "ports": [{"port": i + 1} for i in range(3000)]}])
        self.follow_objects("discovery.kubernetes", 'role = "endpoints"', "an object gets no targets")

    def test_a_probe_with_many_targets_and_a_long_label(self):
        targets = {"staticConfig": {"static": [f"t{i}" for i in range(20_000)], "labels": {"a": "x" * 500_000}}}
        self.api.put("/apis/monitoring.coreos.com/v1/probes", "p", spec={"prober": {"url": f"127.0.0.1:{free_port()}"}, "targets": targets})
        self.follow_objects("prometheus.operator.probes", "forward_to = []", "error generating scrapeconfig")

    def test_pod_logs_whose_annotations_each_container_repeats(self):
        for i in range(300):
            self.api.add_pod(f"p{i}")
        path = "/apis/monitoring.grafana.com/v1alpha2/podlogs"
        self.api.put(path, "l", spec={"selector": {}, "namespaceSelector": {}})
        self.api.objects[path]["l"]["metadata"]["annotations"] = {f"a{i}": "x" * 100 for i in range(10_000)}
        self.follow_objects("loki.source.podlogs", "forward_to = []", "failed to reconcile PodLogs")

    def test_a_quota_with_a_long_namespace_and_many_resources(self):
        share = {"namespace": "x" * 100_000, "status": {"hard": {str(i): "1" for i in range(5000)}}}
        self.api.put("/api/v1/pods", "p")
        self.api.put("/apis/quota.openshift.io/v1/clusterresourcequotas", "q", status={"namespaces": [share]})
        self.follow("k8s_cluster", 'distribution = "openshift"')
        self.await_count("otelcol_receiver_accepted_metric_points_total", 5000)

    def test_a_service_selects_a_pod_by_many_labels(self):
        labels = {f"{i:06}": "" for i in range(100_000)}
        self.api.put("/api/v1/pods", "p")
        self.api.objects["/api/v1/pods"]["p"]["metadata"]["labels"] = labels
        self.api.put("/api/v1/services", "s", spec={"selector": labels})
        self.follow("k8s_cluster")
        self.await_count("otelcol_receiver_accepted_log_records_total", 2)

    def test_a_kind_with_a_long_name_and_many_objects(self):
        self.api.kind = "x" * MIB
        for i in range(450):
            self.api.put("/api/v1/things", str(i))
        self.follow("k8sobjects", 'objects { name = "things" }')
        self.await_count("otelcol_receiver_accepted_log_records_total", 450)

    def test_a_kubelet_repeats_a_container_or_a_volume_with_a_long_label(self):
        pod = {"metadata": {"uid": "u"}, "status": {"containerStatuses": [{"name": "a", "containerID": "x" * 4 * MIB}]},
               "spec": {"volumes": [{"name": "a", "persistentVolumeClaim": {"claimName": "x" * 4 * MIB}}]}}
        for part, label in (("containers", "container.id"), ("volume", "k8s.volume.type")):
            answers = {"pods": {"items": [pod]}, "summary": {"node": {}, "pods": [{"podRef": {"uid": "u"}, part: [{"name": "a"}] * 100_000}]}}
            self.api.serve = lambda handler, path, _, answers=answers: self.api.say(handler, answers[path.split("/")[-1]])
            with self.subTest(part):
                self.follow("kubeletstats", f'endpoint = "n"\ninitial_delay = "0s"\nmetric_groups = ["container", "volume"]\nextra_metadata_labels = ["{label}"]')
                self.wait(lambda: self.alloy.component("otelcol.receiver.kubeletstats.k")["health"]["state"] == "unhealthy")
                self.assertIn("MiB", self.alloy.component("otelcol.receiver.kubeletstats.k")["health"]["message"])
                self.alloy.kill()


if __name__ == "__main__":
    unittest.main()
