"""A generated configuration numbers its pipelines, and a new customer is put in front of the others. Each label then
passes to another customer, who differs only in the address. Nothing of a former one may reach the next."""
import re
import unittest

from backlogs_test import BATCH, ITEMS, LOKI, SAMPLER
from http_targets import Quiet, Server, Sink
from peers import Alloy, Story, eventually
from simulated_graph import block, output
from stores import EXPORTER, FLAGS, Client, Store, StoreStory, all_stores, endpoint, exporter, processor

BEFORE, AFTER = "ab", "nab"
TEAMS = {"a": "red", "b": "blue", "n": "green"}


def numbered(pipeline, sites, order=1):
    """Returns a pipeline for each site, in the order of their labels, or with -1 in the opposite one."""
    return "".join([pipeline(f"p{number}", site) for number, site in enumerate(sites)][::order])


class ShiftedLabels(StoreStory):
    def start(self, feed, pipeline):
        self.clients = {site: Client(feed) for site in AFTER}
        self.alloy = self.enter(Alloy(self.folder, numbered(pipeline, BEFORE), FLAGS))
        self.clients["a"].send(ITEMS, "red")
        self.clients["b"].send(ITEMS, "blue")

    def source(self, label, site, target):
        return re.sub(r"port_\d+", label, self.clients[site].receiver(target))

    def check_each_has_its_own(self):
        self.clients["n"].send(ITEMS, "green")
        self.restart(self.alloy.config_path.read_text())  # The stop passes on what is still held.
        self.check_arrivals({site: client.acknowledged for site, client in self.clients.items()}, unordered=self.clients)

    def sampling(self, label, site):
        return (self.source(label, site, f"{SAMPLER}.{label}") + exporter(label, self.backend.url(site))
                + processor(SAMPLER, label, "spans", [f"{EXPORTER}.{label}"]).replace('"20ms"', '"1h"'))

    def shift_undecided_traces(self, order):
        self.backend.status = 200
        self.start("spans", self.sampling)
        self.reload(numbered(self.sampling, AFTER, order))
        self.check_each_has_its_own()

    def test_undecided_traces_stay_with_their_customer(self):
        self.shift_undecided_traces(1)

    def test_undecided_traces_stay_with_their_customer_in_the_opposite_order_of_blocks(self):
        self.shift_undecided_traces(-1)

    def test_undecided_traces_follow_a_backend_that_moves_while_their_source_is_renamed(self):
        self.backend.status = 200
        self.start("spans", self.sampling)
        self.reload(numbered(self.sampling, BEFORE).replace('otlp "p0"', 'otlp "renamed"')
                    .replace(self.backend.url("a"), self.backend.url("moved")))
        self.restart(self.alloy.config_path.read_text())
        self.check_arrivals({"moved": self.clients["a"].acknowledged, "b": self.clients["b"].acknowledged}, unordered=["moved", "b"])

    def test_requests_of_exporters_without_a_queue_stay_with_their_customer(self):
        def pipeline(label, site):
            return (self.source(label, site, f"{BATCH}.{label}") + processor(BATCH, label, "spans", [f"{EXPORTER}.{label}"])
                    + exporter(label, self.backend.url(site), "enabled = false"))
        self.start("spans", pipeline)
        eventually(lambda: {site for site, _ in self.backend.failures} == set(BEFORE))
        self.reload(numbered(pipeline, AFTER))
        self.backend.status = 200
        self.check_each_has_its_own()

    def test_lines_that_were_held_at_a_kill_stay_away_from_the_new_customer(self):
        def pipeline(label, site, wait="1h"):
            stage = f'stage.multiline {{\nfirstline = "."\nmax_wait_time = "{wait}"\n}}\n'
            return (self.source(label, site, f"loki.process.{label}") + block(LOKI, label, endpoint(LOKI, self.backend.url(site)))
                    + block("loki.process", label, f"{stage}forward_to = [{LOKI}.{label}.receiver]"))
        self.backend.status = 200
        self.start("api", pipeline)
        eventually(lambda: all(len(self.backend.taken[site]) == ITEMS - 1 for site in BEFORE))
        self.alloy.kill()
        self.alloy.config_path.write_text(numbered(lambda label, site: pipeline(label, site, "20ms"), AFTER))
        self.alloy.start()
        eventually(lambda: self.backend.taken["n"] or self.alloy.log().count("no other gets the lines that were held") == 2)
        self.assertEqual(self.backend.taken["n"], [])

    def test_an_open_batch_stays_away_from_the_writer_of_another_pipeline(self):
        def pipeline(label, site, writer=None):
            return (self.source(label, site, f"{BATCH}.{label}")
                    + block(BATCH, label, 'timeout = "1h"\n' + output("logs", [f"otelcol.exporter.loki.{label}.input"]))
                    + block("otelcol.exporter.loki", label, f"forward_to = [{LOKI}.{writer or label}.receiver]")
                    + block(LOKI, label, endpoint(LOKI, self.backend.url(site))))
        self.backend.status = 200
        self.start("logs", pipeline)
        self.reload(pipeline("p0", "a", writer="p1") + pipeline("p1", "b"))
        self.restart(numbered(pipeline, BEFORE))
        self.check_arrivals({site: self.clients[site].acknowledged for site in BEFORE})

    def test_backlogs_stay_with_tokens_that_were_renewed_in_their_files(self):
        def pipeline(label, site):
            header = f'header {{\nkey = "X-Customer-Token"\nvalue_file = "{self.folder / site}"\n}}'
            return (self.source(label, site, f"{EXPORTER}.{label}") + block("otelcol.auth.headers", label, header)
                    + exporter(label, self.backend.url("shared")).replace("client {", f"client {{\nauth = otelcol.auth.headers.{label}.handler"))
        for site in AFTER:
            (self.folder / site).write_text(f"{site}1")
        self.start("points", pipeline)
        for site in AFTER:
            (self.folder / "next").write_text(f"{site}2")
            (self.folder / "next").rename(self.folder / site)
        eventually(lambda: {"shared/a2", "shared/b2"} <= {site for site, _ in self.backend.failures})
        self.reload(numbered(pipeline, AFTER))
        self.check_arrivals({f"shared/{site}2": self.clients[site].acknowledged for site in BEFORE})


class ShiftedLabelsAndRenewedTokens(StoreStory):
    """Each component that stores has a pipeline for each customer. All send to one address, with a token that each
    version of the configuration renews. So only the sources tell whose a backlog is."""

    def setUp(self):
        super().setUp()
        self.stores = {site: all_stores() for site in AFTER}

    def pipeline(self, store: Store, label, token):
        text = store.text(label, self.backend.url(store.name))
        header = f'headers = {{"X-Customer-Token" = "{token}"}}\n'
        return re.sub(r"port_\d+", f"{store.name}_{label}", re.sub(r"(?m)^ *(client|endpoint) {\n", rf"\g<0>{header}", text))

    def config(self, sites, version):
        return numbered(lambda label, site: "".join(self.pipeline(store, label, f"{site}{version}") for store in self.stores[site]), sites)

    def shift(self, change, before, after):
        self.alloy = self.enter(Alloy(self.folder, self.config(before, 1), FLAGS))
        for number, site in enumerate(before):
            for store in self.stores[site]:
                if store.kind == "pyroscope.write":
                    store.client.leave(lambda folder=store.id(f"p{number}"): folder in self.listed(), TEAMS[site])
                else:  # A sampler refuses further spans once its exporter's small queue is full.
                    store.client.send(1 if store.kind == SAMPLER else ITEMS, TEAMS[site])
        change(self.config(after, 2))
        return {f"{store.name}/{site}1": list(store.client.acknowledged) for site in before for store in self.stores[site]}

    def check_backlogs_wait(self, change, before, after):
        """The new tokens only get new items, and the backlogs leave when their tokens are back."""
        expected = self.shift(change, before, after)
        self.backend.status = 200
        for site in after:
            for store in self.stores[site]:
                store.client.send(1, TEAMS[site])
                items = expected[f"{store.name}/{site}2"] = store.client.acknowledged[-1:]
                eventually(lambda name=f"{store.name}/{site}2", items=items: items[0] in self.backend.taken[name])
        self.restart(self.config(before, 1))
        self.check_arrivals(expected, unordered=[name for name in expected if "tail_sampling" in name])

    def test_a_reload_puts_a_customer_in_front(self):
        self.check_backlogs_wait(self.reload, BEFORE, AFTER)

    def test_a_restart_puts_a_customer_in_front(self):
        self.check_backlogs_wait(self.restart, BEFORE, AFTER)

    def test_a_reload_removes_the_first_customer(self):
        self.check_backlogs_wait(self.reload, AFTER, BEFORE)

    def test_a_restart_removes_the_first_customer(self):
        self.check_backlogs_wait(self.restart, AFTER, BEFORE)

    def test_a_reload_swaps_two_customers(self):
        self.check_backlogs_wait(self.reload, "ab", "ba")

    def test_backlogs_follow_their_tokens_when_a_customer_is_added_at_the_end(self):
        expected = {name[:-1] + "2": items for name, items in self.shift(self.reload, "ab", "abn").items()}
        self.check_arrivals(expected, unordered=[name for name in expected if "tail_sampling" in name])


class ShiftedTotals(Story):
    def pipeline(self, label, site):
        target = f'{{__address__ = "{self.target.address}", instance = "{site}"}}'
        return (block("prometheus.scrape", label, f'targets = [{target}]\nscrape_interval = "500ms"\nscrape_timeout = "500ms"\n'
                      f"forward_to = [prometheus.aggregate.{label}.receiver]")
                + block("prometheus.aggregate", label, 'interval = "1s"\nmax_delay = "1s"\nrule {\nmatch = "orders_total"\n'
                        f'without = ["pod"]\n}}\nforward_to = [prometheus.remote_write.{label}.receiver]')
                + block("prometheus.remote_write", label, endpoint("prometheus.remote_write", f"http://{self.sinks[site].address}")))

    def await_results(self, sites):
        for number, site in enumerate(sites):
            labels = {"job": f"prometheus.scrape.p{number}", "instance": site}
            eventually(lambda site=site, labels=labels: len(self.sinks[site].values("orders_total", **labels)) >= 4)

    def shift(self, change):
        class Target(Quiet):
            def do_GET(self):
                self.answer(200, b'# TYPE orders_total counter\norders_total{pod="p"} 1\n')
        self.target, self.sinks = self.enter(Server(Target)), {site: self.enter(Sink()) for site in AFTER}
        alloy = self.enter(Alloy(self.folder, numbered(self.pipeline, BEFORE), FLAGS))
        self.await_results(BEFORE)
        change(alloy, numbered(self.pipeline, AFTER))
        self.await_results(AFTER)
        self.assertEqual(alloy.stop(), 0)
        for site, sink in self.sinks.items():
            self.assertEqual({dict(labels)["instance"] for labels in sink.series}, {site})

    def test_totals_stay_away_from_the_new_customer(self):
        self.shift(lambda alloy, config: self.assertEqual(alloy.reload(config)[0], 200))

    def test_stored_totals_stay_away_from_the_new_customer(self):
        def restart(alloy, config):
            self.assertEqual(alloy.stop(), 0)
            alloy.config_path.write_text(config)
            alloy.start()
        self.shift(restart)


if __name__ == "__main__":
    unittest.main()
