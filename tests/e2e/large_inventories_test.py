"""Tests that what discoveries and exporters gather from many small answers follows the memory limit."""
import json
import subprocess
import tempfile
import unittest

import postgres_server
from collector_test import CollectorStory
from http_targets import Quiet, Server
from kubernetes_api import KubernetesApi
from peers import Alloy, Process, Story, eventually, free_port, has, http
from products_test import MIB, peak_bytes

LIMIT = 128 * MIB
PODS = "/api/v1/pods"
KEPT = """
discovery.relabel "last" {
  targets = %s.d.targets
  rule {
    action        = "keep"
    source_labels = ["%s"]
    regex         = "%s"
  }
}
"""
INSTANCES = json.dumps([{"Node": {"Node": f"n{i}", "Address": "127.0.0.1", "Meta": {f"m{k}": "v" for k in range(10)}},
                         "Service": {"ID": f"i{i}", "Port": 1}} for i in range(1000)]).encode()


class Consul(Quiet):
    def do_GET(self):
        services = json.dumps({f"s{i}": [] for i in range(150)}).encode()
        self.answer(200, services if "/catalog/" in self.path else INSTANCES, "application/json")


class LargeInventories(Story):
    def start(self, config, limit=LIMIT):
        self.limit = limit
        self.alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config, wrap=["env", f"GOMEMLIMIT={limit}"]))

    def check(self, message):
        eventually(lambda: message in self.alloy.log(), 30, message)
        self.check_peak()

    def check_peak(self):
        # The limit is nine tenths of what a control group would allow.
        self.assertLess(peak_bytes(self.alloy.child.pid), self.limit / 0.9)

    def health(self, name):
        components = json.loads(http(self.alloy.url("/api/v0/web/components"))[1])
        return next(each["health"]["message"] for each in components if each["localID"] == name)

    def kept_targets(self):
        return json.dumps(self.alloy.component("discovery.relabel.last")["exports"])

    def pods(self, count, containers):
        api = self.enter(KubernetesApi())
        spec = {"containers": [{"name": f"c{k}", "image": "i" * 60} for k in range(containers)]}
        for i in range(count):
            api.put(PODS, f"p{i:05}", spec=spec, status={"podIP": "127.0.0.1"})
            api.objects[PODS][f"p{i:05}"]["metadata"]["labels"] = {f"label{k}": "v" * 60 for k in range(20)}
        return api, f'discovery.kubernetes "d" {{\nrole = "pod"\napi_server = "{api.url}"\n}}\n'

    def test_pods_that_do_not_fit_wait_until_others_are_gone(self):
        api, config = self.pods(6_000, containers=8)
        kept = KEPT % ("discovery.kubernetes", "__meta_kubernetes_pod_name", "p00000|p05999")
        self.start(config + kept)
        # The page is refused while memory is full, so a second look might get none.
        first = eventually(lambda: "p05999" in (targets := self.kept_targets()) and targets, 30, "the newest pod")
        self.assertNotIn("p00000", first)
        self.check("new objects get no targets, because memory is short")
        self.assertIn("memory is short", self.health("discovery.kubernetes.d"))
        # Only a new list tells that they are gone, and it has to stand beside the former one.
        with api.lock:
            api.objects[PODS] = {name: pod for name, pod in api.objects[PODS].items() if name < "p03000"}
            api.version += 1
        api.forget()
        eventually(lambda: "p05999" not in self.kept_targets(), 30, "the second list")
        for i in range(100, 3_000):
            api.remove(PODS, f"p{i:05}")
        eventually(lambda: "p00000" in self.kept_targets(), 30, "the oldest pod")
        eventually(lambda: "memory" not in self.health("discovery.kubernetes.d"))

    def test_a_list_that_does_not_fit_fails(self):
        self.start(self.pods(30_000, containers=1)[1], limit=64 * MIB)
        self.check("the list doesn't fit into the memory limit")

    def test_a_second_list_takes_no_memory_for_the_objects_of_the_first(self):
        api, config = self.pods(12_000, containers=1)
        self.start(config + KEPT % ("discovery.kubernetes", "__meta_kubernetes_pod_name", "p11999"), limit=96 * MIB)
        eventually(lambda: "p11999" in self.kept_targets(), 30, "the first list")
        with api.lock:
            del api.objects[PODS]["p11999"]
            api.version += 1
        api.forget()
        eventually(lambda: "p11999" not in self.kept_targets(), 30, "the second list")
        self.check_peak()

    def test_the_services_of_consul_share_the_memory(self):
        self.start(f'discovery.consul "d" {{\nserver = "{self.enter(Server(Consul)).address}"\ndatacenter = "d"\n}}\n')
        self.check("a service keeps its former targets, because memory is short")
        eventually(lambda: "services wait" in self.health("discovery.consul.d"))
        self.check_peak()

    def test_a_large_file_of_targets_is_read_group_by_group(self):
        file = self.folder / "targets.yml"
        file.write_text("".join(f"- targets: [h{i}]\n  labels:\n" + "".join(f"    l{k}: v{i}\n" for k in range(8)) for i in range(40_000)))
        self.start(f'discovery.file "d" {{ files = ["{file}"] }}\n' + KEPT % ("discovery.file", "l0", "v39999"))
        eventually(lambda: "v39999" in self.kept_targets(), 30, "the last group")
        self.check_peak()

    @unittest.skipUnless(has("redis-server", "redis-cli"), "needs redis-server")
    def test_groups_of_keys_have_a_limit(self):
        port = free_port()
        self.enter(Process(["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--dir", self.folder,
                            "--enable-debug-command", "yes"], self.folder, "redis"))
        eventually(lambda: b"OK" in subprocess.run(["redis-cli", "-p", str(port), "DEBUG", "POPULATE", "200000"], capture_output=True).stdout)
        self.start(f'prometheus.exporter.redis "e" {{\nredis_addr = "127.0.0.1:{port}"\ncheck_key_groups = ["^(.*)$"]\n'
                   'connection_timeout = "2m"\n}\n', limit=64 * MIB)
        self.scrape("redis")
        self.check("the groups of keys take more than")

    @unittest.skipUnless(postgres_server.PROGRAMS and has("setpriv"), "needs postgresql")
    def test_answers_of_several_databases_share_the_memory(self):
        server = self.enter(postgres_server.PostgresServer(self.folder, "SELECT 1"))
        for i in range(6):
            server.query(f"CREATE DATABASE d{i}")
        sources = json.dumps([server.url.replace("/postgres?", f"/d{i}?") for i in range(6)])
        queries = self.folder / "queries.yml"
        queries.write_text("c:\n  query: SELECT rpad(current_database() || i, 1000, 'x') l, 1 a FROM generate_series(1, 30000) i\n"
                           "  metrics:\n  - l: {usage: LABEL}\n  - a: {usage: GAUGE}\n")
        self.start(f'prometheus.exporter.postgres "e" {{\ndata_source_names = {sources}\ncustom_queries_config_path = "{queries}"\n}}\n')
        self.scrape("postgres")
        self.check("there is no memory for the answer")

    @unittest.skipUnless(postgres_server.PROGRAMS and has("setpriv"), "needs postgresql")
    def test_a_single_value_is_not_copied_beyond_the_limit(self):
        server = self.enter(postgres_server.PostgresServer(self.folder, "SELECT 1"))
        queries = self.folder / "queries.yml"
        queries.write_text("c:\n  query: SELECT repeat('x', 60000000) l, 1 a\n  metrics:\n  - l: {usage: LABEL}\n  - a: {usage: GAUGE}\n")
        self.start(f'prometheus.exporter.postgres "e" {{\ndata_source_names = ["{server.url}"]\ncustom_queries_config_path = "{queries}"\n}}\n')
        self.scrape("postgres")
        self.check("there is no memory for the answer")

    def scrape(self, exporter):
        http(self.alloy.url(f"/api/v0/component/prometheus.exporter.{exporter}.e/metrics"), timeout=120,
             headers={"X-Prometheus-Scrape-Timeout-Seconds": "110"})


class StaticTargets(CollectorStory):
    def test_their_translation_keeps_few_copies(self):
        address = self.enter(Server(Quiet)).address
        groups = [{"targets": [address], "labels": {"host": f"host{i}.example.com", "team": f"team{i % 40}"}} for i in range(20_000)]
        self.run_collector(json.dumps({
            "receivers": {"prometheus": {"config": {"scrape_configs": [{"job_name": "j", "scrape_interval": "24h", "static_configs": groups}]}}},
            "exporters": {"nop": None}, "service": {"pipelines": {"metrics": {"receivers": ["prometheus"], "exporters": ["nop"]}}}}))
        self.assertLess(peak_bytes(self.collector.child.pid), 256 * MIB)


if __name__ == "__main__":
    unittest.main()
