"""Data that waits in a processor keeps to its tenant and to its own pipeline."""
import collections
import concurrent.futures
import gzip
import re
import signal
import threading
import unittest

from http_targets import Quiet, Server
from peers import Alloy, eventually
from simulated_graph import block, output
from stores import (EXPORTER, FLAGS, SIGNAL_OF, SILENCE, SMALL_QUEUE, Client, StoreStory, endpoint, exporter, for_tenant,
                    processor)

ITEMS = 8
BATCH, FORK = "otelcol.processor.batch", "otelcol.processor.attributes"


class Processors(StoreStory):

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS))


class Twins(Processors):
    """Two batch processors lead to one exporter, and the first through a filter that drops everything."""

    def config(self, filtered="a", direct="b", module=None):
        text = (exporter("e", self.backend.url("site"), SMALL_QUEUE)
                + block("otelcol.processor.filter", "f", 'logs { log_record = ["true"] }\n' + output("logs", [f"{EXPORTER}.e.input"]))
                + self.other.receiver(f"{BATCH}.{filtered}") + processor(BATCH, filtered, "logs", ["otelcol.processor.filter.f"]))
        if direct:
            text += self.client.receiver(f"{BATCH}.{direct}") + processor(BATCH, direct, "logs", [f"{EXPORTER}.e"])
        return f'declare "both" {{\n{text}}}\nboth "{module}" {{ }}\n' if module else text

    def store_backlog(self, **names):
        self.client, self.other = Client("logs"), Client("logs")
        self.start(self.config(**names))
        self.other.send(1)
        self.client.send(ITEMS)

    def check_backlog(self):
        self.assertEqual(self.check_arrivals({"site": self.client.acknowledged}, unordered=["site"]), 0)

    def test_a_renamed_one_keeps_its_backlog(self):
        self.store_backlog()
        self.restart(self.config(direct="y"))
        self.reload(self.config(direct="z"))
        self.check_backlog()

    def test_each_keeps_its_own_in_a_renamed_module(self):
        self.store_backlog(module="x")
        self.restart(self.config(module="y"))
        self.reload(self.config(module="z"))
        self.check_backlog()

    def test_the_other_does_not_take_the_backlog_of_a_removed_one(self):
        self.store_backlog()
        self.restart(self.config(direct=None))
        self.check_backlog()

    def test_a_renamed_one_gets_its_backlog_after_a_kill_during_the_reload(self):
        self.store_backlog()
        lingering = Client("spans")
        self.backend.own_status = {"silent": SILENCE}
        self.reload(self.config() + lingering.receiver(f"{EXPORTER}.s") + exporter("s", self.backend.url("silent")))
        lingering.send(1)
        eventually(lambda: ("silent", SILENCE) in self.backend.failures, what="a request that holds the next load up")
        self.alloy.config_path.write_text(self.config(direct="z"))
        self.alloy.child.send_signal(signal.SIGHUP)
        eventually(lambda: self.alloy.log().count("finished complete graph evaluation") == 3, what="the updates")
        self.client.send(1)
        self.alloy.kill()
        self.alloy.start()
        self.backend.status = 200
        eventually(lambda: set(self.backend.taken["site"]) == set(self.client.acknowledged), what="all items")


class RemovedBatch(Processors):

    def config(self, chain, tenant="a"):
        text = exporter("e", self.backend.url("one"), SMALL_QUEUE) + for_tenant(exporter("f", self.backend.url("two"), SMALL_QUEUE), tenant)
        outputs = [f"{EXPORTER}.e", f"{EXPORTER}.f"]
        for kind in reversed(chain):
            text += processor(kind, "p", "points", outputs)
            outputs = [f"{kind}.p"]
        return text + self.client.receiver(*outputs)

    def store_backlog(self, *chain):
        self.client = Client("points")
        self.start(self.config(chain))
        self.client.send(ITEMS)

    def test_its_exporters_go_on_in_order_after_restarts(self):
        self.store_backlog(BATCH)
        for _ in range(2):
            self.restart(self.config([]).replace(SMALL_QUEUE, ""))
            self.client.send(1)
        self.assertEqual(self.check_arrivals(dict.fromkeys(("one", "two/a"), self.client.acknowledged)), 0)
        self.assertEqual(self.listed(), {})

    def test_its_exporters_go_on_in_order_after_a_reload(self):
        self.store_backlog(BATCH)
        self.reload(self.config([]))
        self.backend.status = 200
        eventually(lambda: self.flow("waiting") == 0, what="room in both queues")
        self.client.send(1)
        self.assertEqual(self.check_arrivals(dict.fromkeys(("one", "two/a"), self.client.acknowledged)), 0)

    def check_points_during_reload(self, is_killed):
        asked, answers = threading.Event(), threading.Event()

        class Slow(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                asked.set()
                answers.wait()
                self.answer(200, b"", "application/x-protobuf")
        # The reload lasts until this removed exporter has its answer.
        self.client, other = Client("points"), Client("logs")
        slow = exporter("slow", f"http://{self.enter(Server(Slow)).address}") + other.receiver(f"{FORK}.slow")
        self.addCleanup(answers.set)
        self.start(self.config([BATCH]) + slow + processor(FORK, "slow", "logs", [f"{EXPORTER}.slow"]))
        self.client.send(ITEMS)
        other.send(1)
        eventually(asked.is_set)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(self.alloy.reload, self.config([]))
            eventually(lambda: re.search(f"node exited.*{BATCH}", self.alloy.log()), what="the processor to stop")
            self.backend.status = 200
            eventually(lambda: self.flow("waiting", f"{EXPORTER}.e") + self.flow("waiting", f"{EXPORTER}.f") == 0)
            self.client.send(2)
            if is_killed:
                self.alloy.kill()
                self.alloy.start()
            answers.set()
        eventually(lambda: self.flow("waiting") == 0, what="room in both queues")
        self.client.send(1)
        self.assertEqual(self.check_arrivals(dict.fromkeys(("one", "two/a"), self.client.acknowledged)), 0)

    def test_points_that_arrive_during_the_reload_follow_its_backlog(self):
        self.check_points_during_reload(is_killed=False)

    def test_they_also_follow_it_after_a_kill_during_the_reload(self):
        self.check_points_during_reload(is_killed=True)

    def test_its_backlog_skips_no_processor(self):
        self.store_backlog(BATCH)
        self.reload(self.config([BATCH]).replace(f"{EXPORTER}.f.input", f"{FORK}.p.input")
                    + processor(FORK, "p", "points", [f"{EXPORTER}.f"]))
        self.restart(self.config([]))
        eventually(lambda: self.alloy.metric_sum("alloy_storage_unowned_items") == ITEMS - 2, what="the report")
        self.check_arrivals({"one": self.client.acknowledged, "two/a": self.client.acknowledged[:2]})

    def check_withheld(self, site, *changes):
        self.client, early = Client("points"), Client("points")
        front = early.receiver(f"{BATCH}.front") + block(BATCH, "front", 'timeout = "1h"\n' + output("metrics", [f"{BATCH}.p.input"]))
        self.start(self.config([BATCH]) + front)
        self.client.send(1)
        early.send(1, "blue")
        self.alloy.kill()
        # The new tenant's output is held up by its own points before the backlog of the front arrives.
        aside = (self.alloy.storage / f"{BATCH}.front").rename(self.folder / "aside")
        self.alloy.config_path.write_text(self.config([BATCH], "b"))
        self.alloy.start()
        self.client.send(ITEMS)
        aside.rename(self.alloy.storage / f"{BATCH}.front")
        self.reload(self.config([BATCH], "b") + front)
        eventually(lambda: f"{BATCH}.front" not in self.listed(), what="the front to be empty")
        # No exporter gets beyond its first request, so the withheld point stays in its queue.
        for step, (chain, path) in enumerate(changes, 1):
            self.alloy.kill()
            self.backend.status = 200 if step == len(changes) else SILENCE
            text = self.config(chain, "b").replace(SMALL_QUEUE, f"{SMALL_QUEUE}\nnum_consumers = 1")
            self.alloy.config_path.write_text(text.replace("/two", f"/{path}"))
            self.alloy.start()
        eventually(lambda: early.acknowledged[0] in self.backend.taken["one"] and self.flow("waiting") == 0, what="all items")
        self.assertEqual(self.backend.taken[f"{site}/b"], self.client.acknowledged[1:])

    def test_a_new_tenant_gets_nothing_that_was_withheld_from_it(self):
        self.check_withheld("two", ([], "two"))

    def test_data_stays_withheld_at_new_addresses(self):
        self.check_withheld("four", ([BATCH], "three"), ([BATCH], "two"), ([BATCH], "three"), ([BATCH], "four"))

    def test_inherited_data_stays_withheld_at_new_addresses(self):
        self.check_withheld("four", ([], "two"), ([], "three"), ([], "four"))


class Tenants(Processors):

    def check_that_former_tenant_gets_its_own(self, feed, first, behind):
        """`behind` makes the components behind the batch processor for a tenant, and `first` is the id of the first."""
        client = Client(feed)

        def config(tenant, timeout):
            return (client.receiver(f"{BATCH}.b") + behind(tenant)
                    + block(BATCH, "b", f'timeout = "{timeout}"\n' + output(SIGNAL_OF[feed], [f"{first}.input"])))
        self.backend.status = 200
        self.start(config("a", "1h"))
        client.send(ITEMS)
        self.reload(config("b", "10ms"))
        client.send(1)  # It is a newer item of the same series.
        eventually(lambda: self.backend.taken["site/b"], what="the new tenant's item")
        self.reload(config("a", "10ms"))
        self.check_arrivals({"site/a": client.acknowledged[:ITEMS], "site/b": client.acknowledged[ITEMS:]})

    def test_points_stay_with_their_tenant_behind_the_exporter_for_prometheus(self):
        writer = "prometheus.remote_write"
        self.check_that_former_tenant_gets_its_own("points", "otelcol.exporter.prometheus.p", lambda tenant: (
            block("otelcol.exporter.prometheus", "p", "include_target_info = false\nforward_to = [prometheus.relabel.r.receiver]")
            + block("prometheus.relabel", "r", f"forward_to = [{writer}.w.receiver]")
            + block(writer, "w", endpoint(writer, self.backend.url("site"), f'headers = {{"X-Scope-OrgID" = "{tenant}"}}'))))

    def test_records_stay_with_the_tenant_that_a_stage_sets(self):
        self.check_that_former_tenant_gets_its_own("logs", "otelcol.exporter.loki.l", lambda tenant: (
            block("otelcol.exporter.loki", "l", "forward_to = [loki.process.p.receiver]")
            + block("loki.process", "p", f'stage.tenant {{ value = "{tenant}" }}\nforward_to = [loki.write.w.receiver]')
            + block("loki.write", "w", endpoint("loki.write", self.backend.url("site")))))

    def test_the_open_batch_of_a_writer_reaches_a_tenant_that_returns_once(self):
        client, self.backend.status = Client("api"), 200

        def config(tenant):
            return client.receiver("loki.write.w") + block(
                "loki.write", "w", endpoint("loki.write", self.backend.url("site"), f'tenant_id = "{tenant}"').replace('"20ms"', '"1h"'))
        self.start(config("a"))
        for _ in range(20):
            client.send(1)
            self.reload(config("b"))
            self.reload(config("a"))
            eventually(lambda: client.acknowledged[-1] in self.backend.taken["site/a"] and self.flow("waiting") == 0, what="the line")
        self.check_arrivals({"site/a": client.acknowledged})

    def test_held_lines_reach_only_the_former_tenant_of_an_exporter_without_a_queue(self):
        lines, log = collections.defaultdict(list), self.folder / "app.log"

        class Handler(Quiet):
            def do_POST(self):
                body = gzip.decompress(self.rfile.read(int(self.headers["Content-Length"])))
                lines[self.headers["X-Scope-OrgID"]] += re.findall(rb"line \d", body)
                self.answer(200, b"", "application/x-protobuf")
        server = self.enter(Server(Handler))

        def config(tenant):
            return (block("loki.source.file", "f", f'targets = [{{__path__ = "{log}"}}]\nforward_to = [loki.process.p.receiver]')
                    + block("loki.process", "p", 'stage.multiline {\nfirstline = "^line"\nmax_wait_time = "1h"\n}\n'
                            "forward_to = [otelcol.receiver.loki.r.receiver]")
                    + block("otelcol.receiver.loki", "r", output("logs", [f"{EXPORTER}.e.input"]))
                    + for_tenant(exporter("e", f"http://{server.address}", "enabled = false"), tenant))
        log.write_text("line 1\nline 2\n")
        self.start(config("a"))
        eventually(lambda: lines["a"], what="the first block")
        self.reload(config("b"))
        with open(log, "a") as appended:
            appended.write("line 3\nline 4\n")
        eventually(lambda: len(lines["a"] + lines["b"]) >= 3, what="three blocks")
        self.assertEqual(lines, {"a": [b"line 1", b"line 2"], "b": [b"line 3"]})

    def test_the_backlog_of_failover_waits_for_its_account_although_the_standby_stays(self):
        client, failover = Client("points"), "otelcol.connector.failover"

        def config(user):
            levels = "".join(f"priority_level {{\n{output('metrics', [f'{EXPORTER}.{label}.input'])}\n}}\n" for label in ("e", "standby"))
            return (client.receiver(f"{failover}.f") + block(failover, "f", 'retry_interval = "100ms"\n' + levels)
                    + exporter("e", self.backend.url(user).replace("//", f"//{user}:secret@"))
                    + exporter("standby", self.backend.url("standby")))
        self.backend.own_status = {"standby": 503}
        self.start(config("ann"))
        client.send(ITEMS)
        self.reload(config("bob"))
        self.backend.status = 200
        client.send(1, team="blue")
        eventually(lambda: self.backend.taken["bob"], what="the new account's item")
        self.restart(config("ann"))
        self.check_arrivals({"ann": client.acknowledged[:ITEMS], "bob": client.acknowledged[ITEMS:]})

    def test_connectors_give_no_series_to_the_next_tenant(self):
        bodies, lock = collections.defaultdict(bytes), threading.Lock()

        class Handler(Quiet):
            def do_POST(self):
                body = gzip.decompress(self.rfile.read(int(self.headers["Content-Length"])))
                with lock:
                    bodies[self.headers["X-Scope-OrgID"]] += body
                self.answer(200, b"", "application/x-protobuf")
        server, client = self.enter(Server(Handler)), Client("spans")

        def config(tenant, more=""):
            return (client.receiver("otelcol.connector.spanmetrics.s") + for_tenant(exporter("e", f"http://{server.address}"), tenant)
                    + block("otelcol.connector.spanmetrics", "s", 'histogram {\nexplicit { }\n}\nmetrics_flush_interval = "50ms"\n'
                            + more + output("metrics", [f"{EXPORTER}.e.input"])))
        self.start(config("a"))
        client.send(1, team="red")
        eventually(lambda: b"spans_red" in bodies["a"], what="the first tenant's series")
        self.reload(config("b"))
        client.send(1, team="blue")
        eventually(lambda: b"spans_blue" in bodies["b"], what="the second tenant's series")
        self.assertNotIn(b"spans_red", bodies["b"])
        self.reload(config("c", 'namespace = "other"\n'))
        client.send(1, team="red")
        eventually(lambda: b"spans_red" in bodies["c"], what="the series of a tenant that came with another edit")
        self.assertNotIn(b"spans_blue", bodies["c"])


if __name__ == "__main__":
    unittest.main()
