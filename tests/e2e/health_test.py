"""Tests that a component is unhealthy when its backend has taken nothing for a minute, however the backend does that,
and that no probe restarts the program for it."""
import unittest

from peers import Alloy, eventually, http
from simulated_graph import block, output
from stores import ALL_REJECTED, EXPORTER, FLAGS, SILENCE, SMALL_QUEUE, Client, StoreStory, endpoint, exporter, processor

BATCH, FORK = "otelcol.processor.batch", "otelcol.connector.routing"
FEEDS = {"prometheus.remote_write": "samples", "loki.write": "api", EXPORTER: "points"}
TENANTS = {"prometheus.remote_write": 'headers = {"X-Scope-OrgID" = "a"}', "loki.write": 'tenant_id = "a"'}
CASES = [(kind, status) for kind in FEEDS for status in (200, 400, 404, 413, 429, 503, SILENCE)] + [(EXPORTER, ALL_REJECTED)]


class Health(StoreStory):

    def setUp(self):
        super().setUp()
        self.clients = {case: Client(FEEDS[case[0]]) for case in CASES}
        config = ""
        for (kind, status), client in self.clients.items():
            site = f"{client.feed}_{status}"
            url = self.backend.url(site)
            self.backend.own_status[site + "/a" * (kind in TENANTS)] = status
            config += client.receiver(f"{kind}.{site}")
            config += exporter(site, url) if kind == EXPORTER else block(kind, site, endpoint(kind, url, TENANTS[kind]))
        # These exporters go on taking the processor's data, although none of it leaves.
        self.shared = Client("logs")
        config += (self.shared.receiver(f"{BATCH}.b") + processor(BATCH, "b", "logs", [f"{FORK}.f"])
                   + block(FORK, "f", f'route {{\ncontext = "log"\ncondition = "true"\n{output("logs", [f"{EXPORTER}.left.input"])}\n}}\n'
                           + output("logs", [f"{EXPORTER}.right.input"]))
                   + "".join(exporter(site, self.backend.url(site), SMALL_QUEUE) for site in ("left", "right")))
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS))

    def check_health(self, expected):
        """Sends an item to each component first."""
        for client in *self.clients.values(), self.shared:
            client.offer()
        unhealthy = {(kind, status) for kind, status in CASES
                     if self.alloy.component(f"{kind}.{FEEDS[kind]}_{status}")["health"]["state"] == "unhealthy"}
        self.assertEqual(unhealthy, expected)
        return True

    def health_of_batch(self):
        self.shared.offer()
        return self.alloy.component(f"{BATCH}.b")["health"]["state"]

    def probes(self):
        return [http(self.alloy.url(path))[0] for path in ("/-/healthy", "/-/healthy?all")]

    def test_it_follows_what_the_backend_takes(self):
        failing = {case for case in CASES if case[1] != 200}
        eventually(lambda: self.check_health(failing), 80, "the right components to be unhealthy", step=2)
        self.assertEqual(self.probes(), [200, 500])
        rejecting = f'"{EXPORTER}.points_{ALL_REJECTED}"'
        self.assertEqual(self.flow("out_total", rejecting), 0)
        self.assertGreater(self.flow("lost_total", rejecting), 0)
        eventually(lambda: self.health_of_batch() == "unhealthy", step=1)

        self.backend.status = 200
        eventually(lambda: self.health_of_batch() == "healthy", step=1)
        self.backend.own_status = {name: status if status == SILENCE else 200 for name, status in self.backend.own_status.items()}
        eventually(lambda: self.check_health({case for case in CASES if case[1] == SILENCE}), what="the others to recover", step=1)


if __name__ == "__main__":
    unittest.main()
