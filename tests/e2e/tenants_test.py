"""Changes the tenant or the way to it during an outage, and uses `alloy tools storage` on what is left."""
import re
import threading
import unittest

from peers import Alloy, eventually, free_port
from stores import (EXPORTER, FLAGS, PROCESSORS, SILENCE, Client, Store, StoreStory, all_stores, endpoint, exporter, for_tenant,
                    processor)

BALANCER = "otelcol.exporter.loadbalancing"
FAILOVER = "otelcol.connector.failover"
IDENTITY = "otelcol.exporter.otlphttp.e"


def balancer(label, port):
    return (f'{BALANCER} "{label}" {{\nprotocol {{\notlp {{\nclient {{\ntls {{ insecure = true }}\n}}\n}}\n}}\n'
            f'resolver {{\nstatic {{ hostnames = ["127.0.0.1:{port}"] }}\n}}\n}}\n')


class Tenants(StoreStory):

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS))

    def test_the_backlog_of_failover_waits_for_its_tenant(self):
        client, kind = Client("points"), "otelcol.connector.failover"

        def config(tenant):
            return (client.receiver(f"{kind}.f") + processor(kind, "f", "points", ["otelcol.exporter.otlphttp.e"]) +
                    for_tenant(exporter("e", self.backend.url("site")), tenant))
        self.start(config("a"))
        client.send(3)
        self.restart(config("b"))
        self.backend.status = 200
        client.send(1)
        eventually(lambda: self.backend.taken["site/b"], what="the new item")
        self.restart(config("a"))
        self.check_arrivals({"site/a": client.acknowledged[:3], "site/b": client.acknowledged[3:]})

    def test_unedited_stores_in_front_of_a_new_tenant_follow_it_before_the_load_ends(self):
        stores = [one for one in all_stores() if one.kind in PROCESSORS]
        lingering = Store(EXPORTER, Client("logs"))

        def config(tenant):
            return "".join(for_tenant(one.text("s", self.backend.url(one.name)), tenant) for one in stores)
        self.backend.status, self.backend.own_status = 200, {"silent": SILENCE}
        self.start(config("a") + lingering.text("s", self.backend.url("silent")))
        lingering.client.send(1)
        eventually(lambda: self.backend.failures, what="a request that gets no answer")
        # The load only ends when the removed exporter has given up that request.
        reloading = threading.Thread(target=self.alloy.reload, args=[config("b")])
        reloading.start()
        eventually(lambda: self.alloy.log().count("finished complete graph evaluation") == 2, what="the updates")
        for one in stores:
            one.client.send(1)
        reloading.join()
        self.check_arrivals({f"{one.name}/b": one.client.acknowledged for one in stores})

    def test_restarts_leave_what_the_load_balancer_has_set_aside(self):
        client, port = Client("spans"), free_port()

        def config(tenant):
            return client.receiver(f"{BALANCER}.l") + for_tenant(balancer("l", port), tenant)
        self.start(config("a"))
        client.send(3)
        for _ in range(3):
            self.restart(config("b"))
        eventually(lambda: self.alloy.metric_sum("alloy_storage_unowned_items") == 3, what="the folder to be found")
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual([path.name.count("-removed-") for path in self.alloy.storage.rglob("*-removed-*")], [1])
        self.assertEqual(sum(self.listed().values()), 3)
        self.assertRegex(self.tool("list")[1], r"l-removed-\w+ +\| +3 \| +\d+ \| gone")

    def test_a_renamed_load_balancer_goes_on_with_the_backlog_of_a_backend_that_is_gone(self):
        client, port = Client("spans"), free_port()

        def config(label):
            return client.receiver(f"{BALANCER}.{label}") + balancer(label, port)
        self.start(config("first"))
        client.send(3)
        self.reload(config("second"))
        eventually(lambda: self.listed() == {f"{BALANCER}.second": 3}, what="the backlog to move")
        self.assertEqual(self.alloy.stop(), 0)
        backends = self.alloy.storage / f"{BALANCER}.second/backends"
        (backends / f"127.0.0.1:{port}").rename(backends / "former-pod:4317")
        self.start(config("third") + exporter("e", self.backend.url("site")) +
                   f'otelcol.receiver.otlp "pod" {{\ngrpc {{ endpoint = "127.0.0.1:{port}" }}\n'
                   "output { traces = [otelcol.exporter.otlphttp.e.input] }\n}\n")
        self.assertEqual(self.check_arrivals({"site": client.acknowledged}, unordered=["site"]), 0)

    def test_send_leaves_the_queue_in_a_storage_to_the_running_exporter(self):
        client, identity = Client("points"), "otelcol.exporter.otlphttp.e"
        config = (client.receiver(identity) + f'otelcol.storage.file "s" {{\ndirectory = "{self.folder}/queues"\n}}\n' +
                  exporter("e", self.backend.url("site"), "storage = otelcol.storage.file.s.handler"))
        self.backend.status = 400
        self.start(config)
        client.send(1)
        eventually(lambda: self.listed() == {f"refused/{identity}": 1}, what="the refusal")
        self.backend.status = 200
        status, text = self.send_folder(f"refused/{identity}", identity)
        self.assertEqual(status, 0, text)
        self.backend.status = 503
        client.send(3)
        eventually(lambda: self.listed() == {identity: 3}, what="the list to show the backlog")
        self.restart(config)
        self.check_arrivals({"site": client.acknowledged})

    def test_delete_removes_the_queue_in_a_storage_too(self):
        client = Client("points")
        config = (client.receiver(IDENTITY) + f'otelcol.storage.file "s" {{\ndirectory = "{self.folder}/queues"\n}}\n' +
                  exporter("e", self.backend.url("site"), "storage = otelcol.storage.file.s.handler"))
        self.start(config)
        client.send(3)
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(self.tool("delete", IDENTITY), (0, f"Deleted {IDENTITY} with 3 waiting items.\n"))
        self.alloy.start()
        client.send(1)
        self.check_arrivals({"site": client.acknowledged[3:]})

    def test_send_gives_refused_requests_to_no_later_tenant_of_their_component(self):
        client = Client("points")
        config = lambda tenant: client.receiver(IDENTITY) + for_tenant(exporter("e", self.backend.url("site")), tenant)
        self.backend.status = 400
        self.start(config("a"))
        client.send(1)
        eventually(lambda: self.listed() == {f"refused/{IDENTITY}": 1}, what="the refusal")
        self.backend.status = 200
        self.reload(config("b"))
        status, text = self.send_folder(f"refused/{IDENTITY}", IDENTITY)
        self.assertEqual(status, 1, text)
        self.assertEqual(self.backend.taken, {})
        (left,) = self.listed()
        self.reload(config("a"))
        status, text = self.send_folder(left, IDENTITY)
        self.assertEqual(status, 0, text)
        self.check_arrivals({"site/a": client.acknowledged})

    def with_tenant_from(self, path, client):
        return (client.receiver(IDENTITY)
                + f'otelcol.auth.headers "h" {{\nheader {{\nkey = "X-Scope-OrgID"\nvalue_file = "{path}"\n}}\n}}\n'
                + exporter("e", self.backend.url("site")).replace("client {", "client {\nauth = otelcol.auth.headers.h.handler"))

    def test_a_backlog_stays_with_the_tenant_that_a_file_has_named(self):
        client, path = Client("points"), self.folder / "tenant"
        path.write_text("a")
        self.start(self.with_tenant_from(path, client))
        client.send(3)
        path.write_text("b")
        eventually(lambda: self.flow("lost_total", "output_removed") == 3, what="the backlog to be set aside")
        client.send(1)
        self.check_arrivals({"site/b": client.acknowledged[3:]})

    def test_a_backlog_goes_on_in_order_when_the_file_of_its_tenant_comes_late(self):
        client, path = Client("points"), self.folder / "tenant"
        path.write_text("a")
        self.start(self.with_tenant_from(path, client))
        client.send(3)
        self.assertEqual(self.alloy.stop(), 0)
        path.unlink()
        self.start(self.with_tenant_from(path, client))
        client.send(3)
        path.write_text("a")
        self.check_arrivals({"site/a": client.acknowledged})

    def test_a_backlog_is_sent_with_a_login_whose_file_comes_late(self):
        client, path = Client("points"), self.folder / "login"
        self.start(self.with_tenant_from(path, client).replace("X-Scope-OrgID", "Authorization"))
        client.send(3)
        path.with_suffix(".new").write_text("Basic dXNlcjpzZWNyZXQ=")
        path.with_suffix(".new").rename(path)
        self.check_arrivals({"site": client.acknowledged})

    def test_what_is_taken_while_the_file_is_empty_goes_to_its_first_tenant(self):
        client, path = Client("points"), self.folder / "tenant"
        path.touch()
        self.backend.own_status["site/"] = 401
        self.start(self.with_tenant_from(path, client))
        client.send(3)
        path.write_text("a")
        self.check_arrivals({"site/a": client.acknowledged})

    def test_an_empty_file_at_a_start_does_not_send_the_backlog_without_its_tenant(self):
        client, path = Client("points"), self.folder / "tenant"
        path.write_text("a")
        self.start(self.with_tenant_from(path, client))
        client.send(3)
        self.assertEqual(self.alloy.stop(), 0)
        path.write_text("")
        self.backend.status = 200
        self.start(self.with_tenant_from(path, client))
        client.send(1)
        self.check_arrivals({"site/": client.acknowledged[3:]})

    def test_failover_keeps_its_backlog_and_its_order_while_the_tenant_of_the_standby_has_no_file(self):
        client, path = Client("points"), self.folder / "tenant"
        config = (self.with_tenant_from(path, client).replace(f"[{IDENTITY}.input]", f"[{FAILOVER}.f.input]")
                  + for_tenant(exporter("first", self.backend.url("first")), "z") + f'{FAILOVER} "f" {{\n'
                  + "".join(f"priority_level {{\noutput {{ metrics = [{each}.input] }}\n}}\n"
                            for each in (f"{EXPORTER}.first", IDENTITY)) + "}\n")
        self.backend.own_status["site/a"] = 503
        self.start(config)
        client.send(3)
        path.write_text("a")
        eventually(lambda: ("site/a", 503) in self.backend.failures, what="the standby to get its tenant")
        self.assertEqual(self.alloy.stop(), 0)
        path.unlink()
        self.start(config)
        client.send(3)
        self.check_arrivals({"first/z": client.acknowledged})

    def test_a_new_address_gets_the_backlog_only_with_the_token_that_a_file_had(self):
        client, path = Client("api"), self.folder / "token"

        def config(site):
            own = endpoint("loki.write", self.backend.url(site), f'bearer_token_file = "{path}"')
            return client.receiver("loki.write.w") + f'loki.write "w" {{\n{own}}}\n'
        path.write_text("of one vendor")
        self.start(config("mistyped"))
        client.send(3)
        self.reload(config("first"))
        path.write_text("of another")
        self.reload(config("second"))
        client.send(1)
        self.backend.status = 200
        eventually(lambda: self.backend.taken["second"], what="the new item")
        path.write_text("renewed")
        self.reload(config("first"))
        self.check_arrivals({"first": client.acknowledged[:3], "second": client.acknowledged[3:]})

    def test_points_stay_in_order_when_failover_is_put_in_front_of_a_backlog(self):
        client, own = Client("points"), exporter("e", self.backend.url("site"))
        self.start(client.receiver(IDENTITY) + own)
        client.send(8)
        failover = client.receiver(FAILOVER + ".f") + processor(FAILOVER, "f", "points", [IDENTITY])
        self.restart(failover + re.sub(r'"\d+ms"', '"1h"', own))
        eventually(lambda: "Will retry" in self.alloy.log().rpartition("Alloy is starting")[2], what="an attempt of this run")
        self.backend.status = 200
        client.send(8)
        eventually(lambda: self.backend.taken or "a level is down" in self.alloy.log(), what="an attempt of failover")
        self.reload(failover + own)
        self.check_arrivals({"site": client.acknowledged})

    def test_points_stay_in_order_when_failover_comes_while_a_backlog_leaves(self):
        client, own = Client("points"), exporter("e", self.backend.url("site"))
        self.start(client.receiver(IDENTITY) + own)
        client.send(8)
        eventually(lambda: len(self.backend.failures) > 1, what="the outage to be noticed")
        client.send(1)
        taken, held, released = self.backend.taken["site"], threading.Event(), threading.Event()
        self.addCleanup(released.set)

        class HoldsThirdRequest(dict):
            def get(self, *_):
                if len(taken) == 2 and not held.is_set():
                    held.set()
                    released.wait()
                return 200
        self.backend.own_status = HoldsThirdRequest()
        eventually(held.is_set, what="the third request")
        self.reload(client.receiver(FAILOVER + ".f") + processor(FAILOVER, "f", "points", [IDENTITY]) + own)
        client.send(1)
        eventually(lambda: len(taken) > 2 or "a level is down" in self.alloy.log(), what="an attempt of failover")
        released.set()
        self.check_arrivals({"site": client.acknowledged})


if __name__ == "__main__":
    unittest.main()
