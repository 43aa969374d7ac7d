"""Tests that a backlog stays whole and with its destination when a second thing happens during an outage: an edit, a
neighbour on the disk, a loss of power, a memory limit, or a dead output beside a working one."""
import base64
import random
import tempfile
import unittest

from contract import wire
from contract.program import memory_peak
from conformlib import protowire, schemas, snappy  # The package contract has put it on the path.
from peers import Alloy, eventually, free_port
from simulated_disk import Disk
from simulated_graph import STORAGE, block
from stores import EXPORTER, FLAGS, SILENCE, SMALL_QUEUE, Client, StoreStory, endpoint, exporter, processor

BATCH, SAMPLER = "otelcol.processor.batch", "otelcol.processor.tail_sampling"
ATTRIBUTES = "otelcol.processor.attributes"
PROMETHEUS, LOKI = "prometheus.remote_write", "loki.write"
ITEMS = 10
# A queue may have half of a disk of this size.
DISK_MEBIBYTES = 200
LARGE_BYTES = 64 << 10


def noise():
    """Returns a text of LARGE_BYTES that the queues can't compress."""
    return base64.b64encode(random.randbytes(LARGE_BYTES // 4 * 3)).decode()


def file_source(path, *writers):
    receivers = ", ".join(f"{LOKI}.{label}.receiver" for label in writers)
    return block("loki.source.file", "app", f'targets = [{{__path__ = "{path}"}}]\nforward_to = [{receivers}]')


def write_lines(path, count, filling=str):
    items = [wire.Item("file_red", number) for number in range(1, count + 1)]
    with open(path, "w") as file:
        file.writelines(f"{item} {filling()}\n" for item in items)
    return items


class Spellings(StoreStory):
    def test_lines_keep_their_tenant_when_its_header_becomes_an_argument(self):
        client = Client("api")

        def config(tenant):
            return client.receiver(f"{LOKI}.out") + block(LOKI, "out", endpoint(LOKI, self.backend.url("hosted"), tenant))
        self.alloy = self.enter(Alloy(self.folder, config('headers = {"X-Scope-OrgID" = "a"}')))
        client.send(ITEMS)
        self.reload(config('tenant_id = "a"'))
        self.assertEqual(self.check_arrivals({"hosted/a": client.acknowledged}), 0)


class ReturningLabels(StoreStory):
    def test_a_backlog_keeps_its_order_when_a_writer_gets_a_former_label_back(self):
        for kind, signal in ((LOKI, "api"), (PROMETHEUS, "samples")):
            client, self.backend.status = Client(signal), 503
            self.backend.taken.clear()

            def config(label, *others, kind=kind, client=client):
                endpoints = "".join(endpoint(kind, self.backend.url(name)) for name in ("hosted", *others))
                return client.receiver(f"{kind}.{label}") + block(kind, label, endpoints)
            with self.subTest(kind):
                self.alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config("first", "other")))
                for step in (config("second"), config("first", "other"), config("third")):
                    client.send(ITEMS)
                    self.reload(step)
                self.check_arrivals({"hosted": client.acknowledged})


class MovedEndpoints(StoreStory):
    def test_a_backlog_goes_first_when_its_endpoint_moves_to_another_writer_in_two_steps(self):
        client, self.backend.status = Client("samples"), SILENCE

        def config(first, second):
            writers = {"first": first, "second": second}
            return client.receiver(*(f"{PROMETHEUS}.{label}" for label in writers)) + "".join(
                block(PROMETHEUS, label, "".join(endpoint(PROMETHEUS, self.backend.url(site), f'name = "{site}"') for site in sites))
                for label, sites in writers.items())
        self.alloy = self.enter(Alloy(self.folder, config(["one", "moving"], ["two"])))
        client.send(ITEMS)
        eventually(lambda: ("moving", SILENCE) in self.backend.failures)
        self.reload(config(["one"], ["two"]))
        self.backend.own_status["moving"] = 200
        self.reload(config(["one"], ["two", "moving"]))
        client.send(ITEMS)
        eventually(lambda: len(self.backend.taken["moving"]) >= 2 * ITEMS)
        self.assertEqual(self.backend.taken["moving"], client.acknowledged)


class Tenants(StoreStory):
    """The endpoints have one URL and no names. Each tenant gets the samples of its own team."""

    def config(self, *teams):
        def own(team):
            return (f'headers = {{"X-Scope-OrgID" = "{team}"}}\n'
                    f'write_relabel_config {{\nsource_labels = ["team"]\nregex = "{team}"\naction = "keep"\n}}')
        endpoints = "".join(endpoint(PROMETHEUS, self.backend.url("hosted"), own(team)) for team in teams)
        return self.client.receiver(f"{PROMETHEUS}.out") + block(PROMETHEUS, "out", endpoints)

    def setUp(self):
        super().setUp()
        self.client = Client("samples")
        self.alloy = self.enter(Alloy(self.folder, self.config("a", "b")))
        self.client.send(ITEMS, "a")
        self.client.send(ITEMS, "b")
        self.own = {"hosted/a": self.client.acknowledged[:ITEMS], "hosted/b": self.client.acknowledged[ITEMS:]}

    def test_each_keeps_its_own_when_endpoints_are_added_and_exchanged(self):
        self.reload(self.config("c", "a", "b"))
        self.restart(self.config("d", "b", "c", "a"))
        self.assertEqual(self.check_arrivals(self.own), 0)

    def test_the_backlog_of_a_removed_endpoint_goes_to_nobody_and_waits_for_its_return(self):
        # A second attempt shows that the outage is known. Before that, a removed endpoint would get a last chance.
        eventually(lambda: self.backend.failures.count(("hosted/a", 503)) >= 2, what="a second attempt")
        self.reload(self.config("c", "b"))
        self.backend.status = 200
        eventually(lambda: len(self.backend.taken["hosted/b"]) >= ITEMS, what="the other tenant's samples")
        eventually(lambda: self.alloy.metric_sum("alloy_storage_unowned_items") == ITEMS, what="the folder to be found")
        self.assertEqual(self.flow("lost_total", "endpoint_removed"), ITEMS)
        self.assertEqual([items for folder, items in self.listed().items() if folder.startswith(f"{PROMETHEUS}.out-removed-")],
                         [ITEMS])
        self.reload(self.config("c", "b", "a"))
        self.check_arrivals(self.own)
        self.assertEqual(self.listed(), {})


class NewTenant(StoreStory):
    def config(self, tenant, label="out"):
        header = f'header {{\nkey = "X-Scope-OrgID"\nfrom_context = "tenant"\ndefault_value = "{tenant}"\n}}'
        return (self.client.receiver(f"{SAMPLER}.all") + block("otelcol.auth.headers", label, header)
                + processor(SAMPLER, "all", "spans", [f"{EXPORTER}.{label}"]).replace("20ms", "1h")
                + exporter(label, self.backend.url("hosted")).replace("client {", f"client {{\nauth = otelcol.auth.headers.{label}.handler"))

    def replace_tenant(self, **changes):
        self.client = Client("spans")
        self.backend.status = 200
        self.alloy = self.enter(Alloy(self.folder, self.config("a"), FLAGS))
        self.client.send(ITEMS)
        self.reload(self.config("b", **changes))
        self.client.send(ITEMS)
        self.restart(self.config("b", **changes))
        eventually(lambda: len(self.backend.taken["hosted/b"]) >= ITEMS, what="the new tenant's spans")
        self.restart(self.config("a"))
        eventually(lambda: len(self.backend.taken["hosted/a"]) >= ITEMS, what="the former tenant's spans")
        self.assertCountEqual(self.backend.taken["hosted/a"], self.client.acknowledged[:ITEMS])
        self.assertCountEqual(self.backend.taken["hosted/b"], self.client.acknowledged[ITEMS:])

    def test_undecided_traces_stay_with_the_former_default_of_a_header(self):
        self.replace_tenant()

    def test_undecided_traces_stay_with_the_tenant_of_the_former_output(self):
        self.replace_tenant(label="other")


class Outputs(StoreStory):
    """A batch processor and a tail sampler each have a working output and one that is behind."""

    def config(self, labels, is_indirect=False):
        """`labels` gives the exporter of each destination its label, in the order of the outputs."""
        text = ""
        for kind, client in self.clients.items():
            own = {f"{client.feed}_{label}": f"{client.feed}_{name}" for name, label in labels.items()}
            outputs = [f"{ATTRIBUTES if is_indirect else EXPORTER}.{label}" for label in own]
            text += client.receiver(f"{kind}.all") + processor(kind, "all", client.feed, outputs)
            for label, site in own.items():
                text += exporter(label, self.backend.url(site), SMALL_QUEUE * site.endswith("archive"))
                text += processor(ATTRIBUTES, label, client.feed, [f"{EXPORTER}.{label}"]) * is_indirect
        return text

    def setUp(self):
        super().setUp()
        self.clients = {BATCH: Client("logs"), SAMPLER: Client("spans")}
        self.backend.own_status = {"logs_tempo": 200, "spans_tempo": 200}
        self.alloy = self.enter(Alloy(self.folder, self.config({"tempo": "tempo", "archive": "archive"}), FLAGS))
        for client in self.clients.values():
            for count in range(1, ITEMS + 1):
                client.send(1)
                eventually(lambda: len(self.backend.taken[f"{client.feed}_tempo"]) == count, what="the working output", step=0.02)

    def check_both(self):
        expected = {f"{client.feed}_{name}": client.acknowledged for client in self.clients.values() for name in ("tempo", "archive")}
        self.assertEqual(self.check_arrivals(expected, unordered=expected), 0)

    def test_each_keeps_its_position_when_processors_are_put_in_between(self):
        self.restart(self.config({"tempo": "tempo", "archive": "archive"}, is_indirect=True))
        self.check_both()

    def test_each_keeps_its_position_when_both_are_renamed_and_exchanged(self):
        self.reload(self.config({"archive": "z", "tempo": "a"}))
        self.restart(self.config({"tempo": "y", "archive": "b"}))
        self.check_both()

    def test_each_keeps_its_position_when_a_reload_swaps_their_labels(self):
        self.reload(self.config({"tempo": "archive", "archive": "tempo"}))
        self.check_both()

    def test_each_keeps_its_position_when_a_restart_swaps_their_labels(self):
        self.restart(self.config({"tempo": "archive", "archive": "tempo"}))
        self.check_both()

    def test_one_keeps_its_position_when_it_is_renamed_and_the_other_is_removed(self):
        self.reload(self.config({"archive": "renamed"}))
        self.check_both()


class Neighbours(StoreStory):

    def test_a_full_exporter_does_not_stop_a_client_that_also_feeds_a_working_one(self):
        client = Client("points")
        self.backend.own_status = {"working": 200}
        self.alloy = self.enter(Alloy(self.folder, client.receiver(f"{EXPORTER}.full", f"{EXPORTER}.working")
                                      + exporter("full", self.backend.url("full"), SMALL_QUEUE)
                                      + exporter("working", self.backend.url("working"))))
        self.assertEqual([client.offer() for _ in range(ITEMS)], [True] * ITEMS)
        self.assertEqual(self.check_arrivals(dict.fromkeys(("full", "working"), client.acknowledged)), 0)

    def test_points_stay_in_order_between_a_batch_processor_and_an_exporter_without_a_queue(self):
        client = Client("points")
        self.alloy = self.enter(Alloy(self.folder, client.receiver(f"{BATCH}.all")
                                      + processor(BATCH, "all", "points", [f"{EXPORTER}.direct"])
                                      + exporter("direct", self.backend.url("direct"), "enabled = false")))
        client.send(3 * ITEMS)
        self.assertEqual(self.check_arrivals({"direct": client.acknowledged}), 0)

    def test_a_dead_output_behind_a_processor_does_not_stop_a_working_one(self):
        dead = {name: (f"{EXPORTER}.{name}", exporter(name, self.backend.url("dead"), queue)) for name, queue in (
            ("full", SMALL_QUEUE), ("blocking", SMALL_QUEUE + "\nblock_on_overflow = true"),
            ("waiting", "wait_for_result = true"), ("direct", "enabled = false"))}
        dead["balancing"] = ("otelcol.exporter.loadbalancing.balancing", block(
            "otelcol.exporter.loadbalancing", "balancing",
            f'resolver {{\nstatic {{\nhostnames = ["127.0.0.1:{free_port()}"]\n}}\n}}\n'
            f"protocol {{\notlp {{\nclient {{\ntls {{\ninsecure = true\n}}\n}}\nqueue {{\n{SMALL_QUEUE}\n}}\n}}\n}}"))
        clients = {name: Client("spans") for name in dead}
        self.backend.own_status = dict.fromkeys(dead, 200)
        self.alloy = self.enter(Alloy(self.folder, "".join(
            clients[name].receiver(f"{BATCH}.{name}") + processor(BATCH, name, "spans", [f"{ATTRIBUTES}.{name}"])
            + processor(ATTRIBUTES, name, "spans", [f"{EXPORTER}.beside_{name}", identity])
            + exporter(f"beside_{name}", self.backend.url(name)) + text for name, (identity, text) in dead.items()), FLAGS))
        for client in clients.values():
            client.send(50)  # A batch processor has fewer under way.
        try:
            eventually(lambda: all(len(self.backend.taken[name]) >= 50 for name in dead), what="the working outputs")
        finally:
            for name, client in clients.items():
                with self.subTest(name):
                    self.assertEqual(sorted(self.backend.taken[name]), client.acknowledged)


class SmallDisk(StoreStory):

    def setUp(self):
        super().setUp()
        self.disk = self.enter(Disk(self.folder, DISK_MEBIBYTES))
        if not self.disk.can_fill:
            self.skipTest("no right to mount a small disk")

    def await_attempts(self, count):
        before = len(self.backend.failures)
        eventually(lambda: len(self.backend.failures) >= before + count, what="the writer to go on trying")

    def test_a_restart_deletes_nothing_of_a_queue_that_has_most_of_its_share(self):
        client = Client("samples")
        config = client.receiver(f"{PROMETHEUS}.out") + block(PROMETHEUS, "out", endpoint(PROMETHEUS, self.backend.url("out")))
        self.alloy = self.enter(Alloy(self.folder, config, storage=self.disk.path))

        def push(count):
            items = [wire.Item("samples_red", len(client.acknowledged) + n) for n in range(1, count + 1)]
            series = [{"labels": [{"name": "__name__", "value": item.series}, {"name": "noise", "value": noise()}],
                       "samples": [{"value": item.number, "timestamp": client.began_ms}]} for item in items]
            body = snappy.compress(protowire.encode(schemas.PROM, "WriteRequest", {"timeseries": series}))
            self.assertTrue(client.post(items, "/api/v1/metrics/write", body, wire.PROTOBUF))

        for _ in range(72):
            push((1 << 20) // LARGE_BYTES)
        self.restart(config)
        push(1)
        self.assertEqual(self.check_arrivals({"out": client.acknowledged}, unordered=["out"]), 0)

    def test_a_full_queue_deletes_no_lines_when_somebody_else_fills_the_disk(self):
        path = self.folder / "app.log"
        lines = write_lines(path, (110 << 20) // LARGE_BYTES, noise)
        config = file_source(path, "out") + block(LOKI, "out", endpoint(LOKI, self.backend.url("out")))
        self.alloy = self.enter(Alloy(self.folder, config, storage=self.disk.path))
        eventually(lambda: self.flow("waiting", LOKI) * LARGE_BYTES > 56 << 20, 60, "the queue to have much of its share")
        self.await_attempts(5)
        self.disk.fill()
        self.await_attempts(25)
        self.disk.free()
        self.assertEqual(self.check_arrivals({"out": lines}), 0)

    def test_a_full_writer_does_not_stop_another_one_behind_the_same_file(self):
        path = self.folder / "app.log"
        lines = write_lines(path, (110 << 20) // LARGE_BYTES, noise)
        self.backend.own_status = {"working": 200}
        config = file_source(path, "dead", "working") + "".join(
            block(LOKI, name, endpoint(LOKI, self.backend.url(name))) for name in ("dead", "working"))
        self.enter(Alloy(self.folder, config, storage=self.disk.path))
        eventually(lambda: lines[-1] in self.backend.taken["working"], 60, "the last line")
        self.assertEqual(self.backend.taken["working"], lines)


class MemoryLimit(StoreStory):
    """Large spans wait behind a batch processor, and samples have a working backend."""

    def setUp(self):
        super().setUp()
        self.spans, self.samples = Client("spans"), Client("samples")
        self.backend.own_status = {"samples": 200}
        self.config = (self.spans.receiver(f"{BATCH}.all") + processor(BATCH, "all", "spans", [f"{EXPORTER}.spans"])
                       + exporter("spans", self.backend.url("spans")) + self.samples.receiver(f"{PROMETHEUS}.out")
                       + block(PROMETHEUS, "out", endpoint(PROMETHEUS, self.backend.url("samples"))))

    def start(self, limit):
        self.alloy = self.enter(Alloy(self.folder, self.config, wrap=["env", f"GOMEMLIMIT={limit}"]))

    def send_spans(self, count, size):
        for _ in range(count):
            items = [wire.Item("spans_red", len(self.spans.acknowledged) + 1)]
            request = wire.encode("spans", items, self.spans.began_ms, size)
            eventually(lambda: self.spans.post(items, *request), what="a large span to be taken")

    def check_catching_up(self, mebibytes):
        """A control group has a ninth more than the limit that the program derives from it."""
        self.backend.status = 200
        eventually(lambda: len(self.backend.taken["spans"]) >= len(self.spans.acknowledged), what="the backlog")
        self.assertLessEqual(memory_peak(self.alloy) >> 20, mebibytes / 0.9)
        self.check_arrivals({"spans": self.spans.acknowledged, "samples": self.samples.acknowledged}, unordered=["spans"])

    def test_a_backlog_leaves_the_memory_to_a_working_pipeline(self):
        self.start("64MiB")
        for _ in range(100):
            self.send_spans(1, 1 << 20)
            self.samples.send(1)
        self.check_catching_up(64)

    def test_a_backlog_that_was_stored_without_a_limit_leaves_within_one(self):
        self.start("off")
        self.send_spans(20, 14 << 20)
        self.assertEqual(self.alloy.stop(), 0)
        self.start("100MiB")
        self.check_catching_up(100)


class LossOfPower(StoreStory):

    def setUp(self):
        super().setUp()
        self.disk = self.enter(Disk(self.folder))

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS, self.disk.path, self.disk.watched))

    def check_survival(self, expected):
        self.disk.lose_power(random.Random(), written=0)
        self.backend.status = 200
        self.alloy.start()
        for name, items in expected.items():
            eventually(lambda: set(items) <= set(self.backend.taken[name]), what=f"all items of {name}")

    def test_a_storage_with_fsync_covers_the_writers_behind_a_batch_processor(self):
        clients, config = {"loki": Client("logs"), "prometheus": Client("points")}, STORAGE
        for (name, client), kind in zip(clients.items(), (LOKI, PROMETHEUS)):
            settings = "include_target_info = false\n" * (kind == PROMETHEUS)
            config += (client.receiver(f"{BATCH}.{name}") + processor(BATCH, name, client.feed, [f"otelcol.exporter.{name}.out"])
                       + block(f"otelcol.exporter.{name}", "out", f"{settings}forward_to = [{kind}.out.receiver]")
                       + block(kind, "out", endpoint(kind, self.backend.url(name))))
        self.start(config)
        for client in clients.values():
            client.send(ITEMS)
        eventually(lambda: self.flow("in_total", LOKI) == self.flow("in_total", PROMETHEUS) == ITEMS, what="the writers")
        for client in clients.values():
            client.send(1)  # With this, the processor also syncs that it has passed on the others.
        self.alloy.kill()
        self.check_survival({name: client.acknowledged for name, client in clients.items()})

    def test_the_position_of_a_file_is_never_more_durable_than_its_lines(self):
        path = self.folder / "app.log"
        lines = write_lines(path, 200)
        self.start(file_source(path, "out") + block(LOKI, "out", endpoint(LOKI, self.backend.url("out"))))
        positions = self.disk.path / "loki.source.file.app/positions.yml"
        eventually(lambda: f'"{path.stat().st_size}"' in positions.read_text(), what="the position to be saved")
        self.alloy.kill()
        self.disk.sync_names()
        self.check_survival({"out": lines})


if __name__ == "__main__":
    unittest.main()
