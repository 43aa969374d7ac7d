"""Two pipelines swap their labels, or one takes the label of the other. Nothing of a customer may reach the other one."""
import collections
import concurrent.futures
import contextlib
import gzip
import http.client
import re
import subprocess
import unittest

from backlogs_test import BATCH, ITEMS, LOKI, SAMPLER
from http_targets import Quiet, Server, Sink
from peers import ALLOY, Alloy, Story, eventually
from simulated_graph import block
from stores import EXPORTER, FLAGS, LATE_REFUSAL, Client, StoreStory, all_stores, endpoint, exporter, processor


class OnlyTheAddressDiffers(StoreStory):
    """A new address alone may also be that of a backend which has moved."""

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS))

    def test_held_lines_stay_with_their_customer(self):
        clients = {"a": Client("api"), "b": Client("api")}

        def config(labels):
            stage = 'stage.multiline {\nfirstline = "."\nmax_wait_time = "1h"\n}\n'
            return "".join(client.receiver(f"loki.process.{label}") + block(LOKI, label, endpoint(LOKI, self.backend.url(site)))
                           + block("loki.process", label, f"{stage}forward_to = [{LOKI}.{label}.receiver]")
                           for label, (site, client) in zip(labels, clients.items()))
        self.start(config("xy"))
        clients["a"].send(ITEMS, "red")
        clients["b"].send(ITEMS, "blue")
        self.reload(config("yx"))
        self.check_arrivals({site: client.acknowledged for site, client in clients.items()})

    def kill_with_held_lines(self):
        """Returns the clients, and a function that gives the sources, stages and writers of their sites to labels."""
        clients = {site: Client("api") for site in "ab"}

        def config(wait="20ms", **site_of_label):
            stage = f'stage.multiline {{\nfirstline = "."\nmax_wait_time = "{wait}"\n}}\n'
            return "".join(re.sub(r"port_\d+", label, clients[site[0]].receiver(f"loki.process.{label}"))
                           + block("loki.process", label, f"{stage}forward_to = [{LOKI}.{label}.receiver]")
                           + block(LOKI, label, endpoint(LOKI, self.backend.url(site))) for label, site in site_of_label.items())
        self.backend.status = 200
        self.start(config("1h", x="a", y="b"))
        clients["a"].send(1, "red")
        clients["b"].send(1, "blue")
        self.alloy.kill()
        return clients, config

    def start_again(self, config):
        self.alloy.config_path.write_text(config)
        self.alloy.start()

    def await_held_lines(self, sources):
        eventually(lambda: self.backend.taken or self.alloy.log().count("no other gets the lines that were held") == sources)

    def test_lines_that_were_held_at_a_kill_stay_away_from_a_customer_who_takes_the_label(self):
        _, config = self.kill_with_held_lines()
        self.start_again(config(x="b"))
        self.await_held_lines(1)
        self.check_arrivals({})

    def test_lines_that_were_held_at_a_kill_wait_for_their_customer(self):
        clients, config = self.kill_with_held_lines()
        self.start_again(config(x="b", y="a"))
        self.await_held_lines(2)
        self.assertFalse(self.backend.taken)
        # At the second of these starts, nothing tells any more that a and b are two customers.
        self.restart(config(x="b"))
        self.restart(config(x="b"))
        self.restart(config(x="a", y="b"))
        self.check_arrivals({site: client.acknowledged for site, client in clients.items()})

    def test_lines_that_were_held_at_a_kill_follow_a_backend_that_moves(self):
        clients, config = self.kill_with_held_lines()
        self.start_again(config(x="a_moved", y="b"))
        self.check_arrivals({"a_moved": clients["a"].acknowledged, "b": clients["b"].acknowledged})

    def test_lines_that_were_held_at_a_kill_follow_to_a_backend_that_another_pipeline_has_reached_first(self):
        clients, config = self.kill_with_held_lines()
        self.start_again(config(x="a", y="b").replace(self.backend.url("a"), self.backend.url("b")))
        self.check_arrivals({"b": sorted(clients["a"].acknowledged + clients["b"].acknowledged)}, unordered=["b"])

    def start_sampling(self, exporter_to=None):
        """Returns the clients, and a function that gives the pipelines of their sites to labels."""
        exporter_to = exporter_to or (lambda label, site: exporter(label, self.backend.url(site)))
        clients = {site: Client("spans") for site in "ab"}

        def config(**site_of_label):
            return "".join(clients[site].receiver(f"{SAMPLER}.{label}") + exporter_to(label, site)
                           + processor(SAMPLER, label, "spans", [f"{EXPORTER}.{label}"]).replace('"20ms"', '"1h"')
                           for label, site in site_of_label.items())
        self.backend.status = 200
        self.start(config(x="a", y="b"))
        clients["a"].send(ITEMS, "red")
        clients["b"].send(ITEMS, "blue")
        return clients, config

    def check_traces(self, clients):
        self.assertEqual(self.alloy.stop(), 0)  # It decides the traces that still wait.
        self.alloy.start()
        self.check_arrivals({site: client.acknowledged for site, client in clients.items()}, unordered=clients)

    def test_undecided_traces_stay_with_their_customer(self):
        clients, config = self.start_sampling()
        self.reload(config(x="b", y="a"))
        self.check_traces(clients)

    def exporter_with_token(self, label, token):
        return exporter(label, self.backend.url("shared")).replace("client {\n", f'client {{\nheaders = {{"X-Customer-Token" = "{token}"}}\n')

    def test_undecided_traces_stay_with_their_token(self):
        clients, config = self.start_sampling(self.exporter_with_token)
        self.reload(config(x="b", y="a"))
        self.check_traces({f"shared/{token}": client for token, client in clients.items()})

    def test_undecided_traces_follow_a_renewed_token(self):
        clients, config = self.start_sampling(self.exporter_with_token)
        self.reload(config(x="a", y="b").replace('Token" = "a"', 'Token" = "renewed"'))
        self.assertEqual(self.alloy.metric_sum("otelcol_processor_tail_sampling_sampling_traces_on_memory"), 2 * ITEMS)
        self.check_traces({"shared/renewed": clients["a"], "shared/b": clients["b"]})

    def test_undecided_traces_of_a_removed_customer_wait_for_its_return(self):
        clients, config = self.start_sampling()
        self.reload(config(x="b"))
        self.restart(config(x="a", y="b"))
        self.check_traces(clients)

    def test_undecided_traces_follow_a_backend_that_moves(self):
        clients, config = self.start_sampling()
        self.reload(config(x="a", y="b").replace(self.backend.url("a"), self.backend.url("moved")))
        self.assertEqual(self.alloy.metric_sum("otelcol_processor_tail_sampling_sampling_traces_on_memory"), 2 * ITEMS)
        self.check_traces({"moved": clients["a"], "b": clients["b"]})

    def start_without_queues(self):
        """Returns the clients, and a function that gives the pipelines of their sites to labels. Each exporter is retrying a request."""
        clients = {site: Client("spans") for site in "ab"}

        def config(**site_of_label):
            return "".join(clients[site[0]].receiver(f"{BATCH}.{label}") + processor(BATCH, label, "spans", [f"{EXPORTER}.{label}"])
                           + exporter(label, self.backend.url(site), "enabled = false") for label, site in site_of_label.items())
        self.start(config(x="a", y="b"))
        clients["a"].send(ITEMS, "red")
        clients["b"].send(ITEMS, "blue")
        eventually(lambda: {site for site, _ in self.backend.failures} == set(clients))
        return clients, config

    def test_requests_of_exporters_without_a_queue_stay_with_their_customer(self):
        clients, config = self.start_without_queues()
        self.reload(config(x="b", y="a"))
        self.check_requests({site: client.acknowledged for site, client in clients.items()})

    def test_requests_of_an_exporter_without_a_queue_follow_a_backend_that_moves(self):
        clients, config = self.start_without_queues()
        self.reload(config(x="a_moved", y="b"))
        self.check_requests({"a_moved": clients["a"].acknowledged, "b": clients["b"].acknowledged})

    def test_a_waiting_client_succeeds_when_the_backend_of_an_exporter_without_a_queue_moves(self):
        client = Client("spans")
        config = lambda site: client.receiver(f"{EXPORTER}.x") + exporter("x", self.backend.url(site), "enabled = false")
        self.backend.own_status["moved"] = 200
        self.start(config("a"))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(client.offer)
            eventually(lambda: self.backend.failures)
            self.reload(config("moved"))
            self.assertTrue(answer.result())
        self.check_requests({"moved": client.acknowledged})

    def start_hanging_request(self):
        """Returns a client of the site "a", its coming answer, and a function that gives sites to the labels x and y."""
        client = Client("spans")
        config = lambda x, y: client.receiver(f"{EXPORTER}.x") + "".join(
            exporter(label, self.backend.url(site), "enabled = false") for label, site in (("x", x), ("y", y)))
        self.backend.status, self.backend.own_status["a"] = 200, LATE_REFUSAL
        self.start(config("a", "b"))
        answer = self.enter(concurrent.futures.ThreadPoolExecutor()).submit(client.offer)
        self.addCleanup(self.backend.may_refuse.set)
        eventually(lambda: self.backend.failures)
        self.backend.own_status.clear()
        return client, answer, config

    def test_a_request_that_outlasts_a_swap_and_a_move_stays_away_from_the_other_customer(self):
        _, answer, config = self.start_hanging_request()
        self.reload(config("b", "a"))
        self.reload(config("b_moved", "a"))
        self.backend.may_refuse.set()
        self.assertFalse(answer.result())
        self.check_arrivals({})

    def test_a_request_that_outlasts_a_swap_and_its_rollback_arrives(self):
        client, answer, config = self.start_hanging_request()
        self.reload(config("b", "a"))
        self.reload(config("a", "b"))
        self.backend.may_refuse.set()
        self.assertTrue(answer.result())
        self.check_requests({"a": client.acknowledged})

    def start_scraping_without_queues(self):
        """Returns the (site, customer, scrape) of all attempts, and a function that gives customers and their sites to labels."""
        attempts, scrapes = set(), collections.Counter()

        class Both(Quiet):
            def do_GET(self):
                scrapes[self.path] += 1
                self.answer(200, f'orders{{mark="<{self.path[1:]}{scrapes[self.path]}>"}} 1\n'.encode())

            def do_POST(self):
                body = gzip.decompress(self.rfile.read(int(self.headers["Content-Length"]))).decode(errors="replace")
                attempts.update((self.path[1], *mark) for mark in re.findall(r"<([ab])(\d+)>", body))
                self.answer(503, b"")
        server = self.enter(Server(Both))

        def config(**pipelines):
            return "".join(
                block("prometheus.scrape", customer, f'targets = [{{__address__ = "{server.address}", __metrics_path__ = "/{customer}"}}]\n'
                      f'scrape_interval = "300ms"\nscrape_timeout = "300ms"\nforward_to = [otelcol.receiver.prometheus.{customer}.receiver]')
                + block("otelcol.receiver.prometheus", customer, f"output {{ metrics = [{EXPORTER}.{label}.input] }}")
                + exporter(label, f"http://{server.address}/{site}", "enabled = false") for label, (customer, site) in pipelines.items())
        self.start(config(x="aa", y="bb"))
        self.addCleanup(self.alloy.kill)
        eventually(lambda: {site for site, _, _ in set(attempts)} == {"a", "b"})
        return attempts, config

    def test_scrapes_that_wait_without_a_queue_stay_away_from_the_other_customer(self):
        attempts, config = self.start_scraping_without_queues()
        self.reload(config(x="bb", y="aa"))
        strays = lambda: [attempt for attempt in set(attempts) if attempt[0] != attempt[1]]
        eventually(lambda: strays() or all(self.flow("lost_total", f"{EXPORTER}.{label}") for label in "xy"))
        self.assertEqual(strays(), [])

    def test_scrapes_that_wait_without_a_queue_follow_to_a_backend_that_another_pipeline_has_reached_first(self):
        attempts, config = self.start_scraping_without_queues()
        waiting = {("b", customer, scrape) for _, customer, scrape in set(attempts)}
        self.reload(config(x="ab", y="bb"))
        eventually(lambda: waiting <= set(attempts))

    def check_requests(self, expected):
        self.assertEqual(self.check_arrivals(expected, unordered=expected), 0)

    def test_the_backlog_of_a_removed_customer_stays_behind_as_the_plan_says(self):
        # During an outage, a client of profiles waits for its answer, and tail sampling refuses spans.
        chosen = lambda: [store for store in all_stores() if store.client.feed not in ("profiles", "spans")]
        stores, others = chosen(), chosen()
        self.backend.own_status["b"] = 200
        self.start("".join(store.text("one", self.backend.url("a")) + other.text("two", self.backend.url("b"))
                           for store, other in zip(stores, others)))
        for store, other in zip(stores, others):
            store.client.send(ITEMS, "red")
            other.client.send(1, "blue")
        eventually(lambda: len(self.backend.taken["b"]) == len(others))
        of_others = sorted(self.backend.taken["b"])
        remaining = "".join(store.text("one", self.backend.url("b")) for store in stores)
        (self.folder / "next").write_text(remaining)
        plan = subprocess.check_output([ALLOY, "plan", f"--endpoint={self.alloy.url('')}", self.folder / "next"], text=True)
        self.assertIn(f"Data waits in {LOKI}.one ({ITEMS} items): it loses its owner.", plan)
        self.reload(remaining)
        self.assertLessEqual({store.id("one") for store in stores},
                             {folder.split("-removed")[0] for folder in self.listed() if "-removed" in folder})
        self.check_arrivals({"b": of_others}, unordered=["b"])

    def test_a_backlog_follows_to_an_address_that_a_writer_has_left_earlier(self):
        client, trial = Client("api"), Client("api")
        writer = lambda label, site: block(LOKI, label, endpoint(LOKI, self.backend.url(site)))
        self.backend.own_status["b"] = 200
        self.start(trial.receiver(f"{LOKI}.trial") + writer("trial", "b"))
        trial.send(1, "blue")
        eventually(lambda: self.backend.taken["b"])
        self.reload(client.receiver(f"{LOKI}.main") + writer("main", "a"))
        folder = self.alloy.storage / f"{LOKI}.trial"
        eventually(lambda: (folder / "unowned").exists() or not folder.exists())
        client.send(ITEMS)
        self.reload(client.receiver(f"{LOKI}.main") + writer("main", "b"))
        self.check_arrivals({"b": trial.acknowledged + client.acknowledged})

    def test_a_backlog_follows_to_an_address_that_an_item_which_is_not_running_has_too(self):
        client, other = Client("api"), Client("api")
        pipeline = lambda sender, site: sender.receiver(f"{LOKI}.out") + block(LOKI, "out", endpoint(LOKI, self.backend.url(site)))
        loop = lambda items: block("foreach", "each", f'collection = [{items}]\nvar = "item"\ntemplate {{\n{pipeline(other, "b")}}}')
        self.backend.own_status["b"] = 200
        self.start(pipeline(client, "a") + loop('"late"'))
        other.send(1, "blue")
        eventually(lambda: self.backend.taken["b"])
        client.send(ITEMS)
        self.restart(pipeline(client, "b") + loop(""))
        self.check_arrivals({"b": other.acknowledged + client.acknowledged})

    def test_a_later_customer_with_the_same_label_gets_nothing(self):
        client = Client("api")
        config = lambda site: client.receiver(f"{LOKI}.one") + block(LOKI, "one", endpoint(LOKI, self.backend.url(site)))
        self.start(config("a"))
        client.send(ITEMS)
        self.reload("")
        eventually((self.alloy.storage / f"{LOKI}.one" / "unowned").exists)
        self.reload(config("b"))
        self.assertEqual([(folder.split("-removed-")[0], "-removed-" in folder, items) for folder, items in self.listed().items()],
                         [(f"{LOKI}.one", True, ITEMS)])
        self.check_arrivals({})

    def leave_backlog_in_module(self):
        """Returns a client, and a function that makes a module with its writer for a site, or without one."""
        client = Client("api")

        def config(site, instance='team "red" { }'):
            pipeline = client.receiver(f"{LOKI}.one") + block(LOKI, "one", endpoint(LOKI, self.backend.url(site))) if site else ""
            return block("declare", "team", pipeline + block("loki.echo", "stays", "")) + instance
        self.start(config("a"))
        client.send(ITEMS)
        return client, config

    def reload_without_owner(self, config):
        self.reload(config)
        eventually(lambda: self.alloy.metric_sum("alloy_storage_unowned_items") == ITEMS)

    def check_set_aside(self):
        self.check_arrivals({})
        self.assertEqual([("-removed-" in folder, items) for folder, items in self.listed().items()], [(True, ITEMS)])

    def test_a_later_customer_with_the_same_label_in_a_module_gets_nothing(self):
        _, config = self.leave_backlog_in_module()
        self.reload_without_owner(config(None))
        self.reload(config("b"))
        self.check_set_aside()

    def test_a_later_customer_with_the_label_of_a_module_gets_nothing(self):
        _, config = self.leave_backlog_in_module()
        self.reload_without_owner(config("a", ""))
        self.restart(config("b"))
        self.check_set_aside()

    def test_a_module_that_was_switched_off_sends_its_backlog_to_a_new_address(self):
        client, config = self.leave_backlog_in_module()
        self.reload_without_owner(config("a", 'team "red" {\nlifecycle { enabled = false }\n}'))
        self.reload(config("moved"))
        self.check_arrivals({"moved": client.acknowledged})

    def test_an_item_that_returns_with_a_renewed_token_gets_its_backlog(self):
        client = Client("api")

        def config(items, token):
            template = client.receiver(f"{LOKI}.out") + block(LOKI, "out", endpoint(LOKI, self.backend.url("a"), f'bearer_token = "{token}"'))
            return block("foreach", "each", f'collection = [{items}]\nvar = "item"\ntemplate {{\n{template}}}')
        self.start(config('"one"', "former"))
        client.send(ITEMS)
        self.reload(config("", "former"))
        eventually(lambda: list(self.alloy.storage.glob(f"foreach.each/*/{LOKI}.out/unowned")))
        self.reload(config('"one"', "renewed"))
        self.check_arrivals({"a": client.acknowledged})

    def test_an_open_batch_does_not_stay_in_an_item_that_passes_to_the_next_customer(self):
        clients = {site: Client("spans") for site in "abc"}

        def config(sites):
            items = ", ".join(f'{{slot = "s{slot}", address = "127.0.0.1:{clients[site].port}", url = "{self.backend.url(site)}"}}'
                              for slot, site in enumerate(sites))
            template = (self.batch(clients["a"], "all", "out").replace(f'"127.0.0.1:{clients["a"].port}"', "item.address")
                        + exporter("out", "URL").replace('"URL"', "item.url"))
            return block("foreach", "each", f'collection = [{items}]\nvar = "item"\nid = "slot"\ntemplate {{\n{template}}}')
        self.start(config("ab"))
        clients["b"].send(ITEMS)
        self.reload(config("bc"))
        self.restart(config("ab"))
        self.check_arrivals({"b": clients["b"].acknowledged})

    def batch(self, client, label, output):
        return client.receiver(f"{BATCH}.{label}") + block(
            BATCH, label, f'timeout = "1h"\noutput {{ traces = [{EXPORTER}.{output}.input] }}')

    def test_the_open_batch_of_a_removed_processor_does_not_follow_swapped_exporters(self):
        client = Client("spans")
        exporters = lambda labels: "".join(exporter(label, self.backend.url(site)) for label, site in zip(labels, "ab"))
        self.start(self.batch(client, "all", "x") + exporters("xy"))
        client.send(ITEMS)
        self.reload(exporters("yx"))
        self.restart(self.batch(client, "all", "y") + exporters("yx"))
        self.check_arrivals({"a": client.acknowledged})


class Metrics(Story):
    def setUp(self):
        super().setUp()
        self.sinks = {"a": self.enter(Sink()), "b": self.enter(Sink())}

        class Target(Quiet):
            def do_GET(self):
                self.answer(200, b'# TYPE orders_total counter\norders_total{customer="%s",pod="p"} 1\n' % self.path[1:].encode())
        self.target = self.enter(Server(Target))

    def endpoint_of(self, customer, sink):
        return endpoint("prometheus.remote_write", f"http://{sink.address}", f'headers = {{"X-Scope-OrgID" = "{customer}"}}')

    def config(self, labels, aggregates):
        text = ""
        for label, (customer, sink) in zip(labels, self.sinks.items()):
            output = f"prometheus.remote_write.{customer}.receiver"
            text += block("prometheus.remote_write", customer, self.endpoint_of(customer, sink))
            if aggregates:
                text += block("prometheus.aggregate", label, f'interval = "1s"\nmax_delay = "1s"\nforward_to = [{output}]\n'
                              'rule {\nmatch = "orders_total"\nwithout = ["pod"]\n}')
                output = f"prometheus.aggregate.{label}.receiver"
            text += block("prometheus.scrape", label, f'targets = [{{__address__ = "{self.target.address}", __metrics_path__ = "/{customer}", '
                          f'instance = "{customer}"}}]\nscrape_interval = "500ms"\nscrape_timeout = "500ms"\nforward_to = [{output}]')
        return text

    def await_results(self, labels):
        """By then, whatever had ended with the former label would have been sent."""
        for label, (customer, sink) in zip(labels, self.sinks.items()):
            count = lambda sink=sink, job=f"prometheus.scrape.{label}", customer=customer: len(sink.values("orders_total", job=job, instance=customer))
            before = count()
            eventually(lambda count=count, before=before: count() >= before + 4)

    def swap(self, aggregates, by_restart=False):
        alloy = self.enter(Alloy(self.folder, self.config("xy", aggregates), FLAGS))
        self.await_results("xy")
        if by_restart:
            self.assertEqual(alloy.stop(), 0)
            alloy.config_path.write_text(self.config("yx", aggregates))
            alloy.start()
        else:
            self.assertEqual(alloy.reload(self.config("yx", aggregates))[0], 200)
        self.await_results("yx")
        if aggregates:
            self.assertTrue(any('reason="other_tenant"' in series for series in alloy.metrics()))
        self.assertEqual(alloy.stop(), 0)
        for customer, sink in self.sinks.items():
            self.assertEqual({dict(labels)["instance"] for labels in sink.series}, {customer})

    def test_markers_stay_away_from_the_other_tenant(self):
        self.swap(aggregates=False)

    def test_markers_stay_away_from_the_other_tenant_if_the_instance_stays(self):
        config = lambda labels: re.sub(r'instance = "."', 'instance = "same"', self.config(labels, aggregates=False))
        alloy = self.enter(Alloy(self.folder, config("xy"), FLAGS))
        for labels in ("xy", "yx"):
            self.assertEqual(alloy.reload(config(labels))[0], 200)
            for label, (customer, sink) in zip(labels, self.sinks.items()):
                eventually(lambda: sink.values("orders_total", job=f"prometheus.scrape.{label}", customer=customer))
        self.assertEqual(alloy.stop(), 0)
        for customer, sink in self.sinks.items():
            self.assertEqual({dict(labels).get("customer", customer) for labels in sink.series}, {customer})

    def test_totals_stay_away_from_the_other_tenant(self):
        self.swap(aggregates=True)

    def test_stored_totals_stay_away_from_the_other_tenant(self):
        self.swap(aggregates=True, by_restart=True)


class MetricsWithOnlyAnotherAddress(Metrics):
    def endpoint_of(self, customer, sink):
        return endpoint("prometheus.remote_write", f"http://{sink.address}")

    def test_totals_stay_away_from_a_customer_who_takes_the_label(self):
        alloy = self.enter(Alloy(self.folder, self.config("yx", aggregates=True), FLAGS))
        self.await_results("yx")
        # The first writer stays, with the second one's address, and the second one goes.
        removed = self.sinks.pop("a")
        self.assertEqual(alloy.reload(self.config("y", aggregates=True).replace('remote_write "b"', 'remote_write "a"')
                                      .replace("remote_write.b.", "remote_write.a."))[0], 200)
        self.await_results("y")
        self.assertEqual(alloy.stop(), 0)
        for customer, sink in {"a": removed, **self.sinks}.items():
            self.assertEqual({dict(labels)["instance"] for labels in sink.series}, {customer})

    def test_totals_go_on_when_pipelines_move_one_at_a_time(self):
        config = self.config("xy", aggregates=True)
        alloy = self.enter(Alloy(self.folder, config, FLAGS))
        self.await_results("xy")
        self.assertEqual(alloy.reload(config.replace(self.sinks["a"].address, self.sinks["b"].address))[0], 200)
        self.sinks["a"] = self.sinks["b"]
        self.await_results("xy")
        self.assertNotIn("drops its totals", alloy.log())


class MetricsWithOnlyAnotherToken(Metrics):
    def setUp(self):
        super().setUp()
        sinks = self.sinks

        class Gateway(Quiet):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                sink = sinks[self.headers["Authorization"].removeprefix("Bearer ")]
                with contextlib.closing(http.client.HTTPConnection(sink.address)) as connection:
                    connection.request("POST", self.path, body)
                    self.answer(connection.getresponse().status, b"")
        self.gateway = self.enter(Server(Gateway))

    def endpoint_of(self, customer, sink):
        return endpoint("prometheus.remote_write", f"http://{self.gateway.address}", f'bearer_token = "{customer}"')


if __name__ == "__main__":
    unittest.main()
