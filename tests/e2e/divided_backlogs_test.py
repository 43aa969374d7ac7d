"""A backlog keeps to its owners behind converters, routes and failover, and whatever names the account."""
import itertools
import unittest

from certificates import NAMES, issue
from http_targets import Quiet, Server
from peers import Alloy, eventually
from simulated_graph import block, output
from stores import EXPORTER, FLAGS, SIGNAL_OF, Client, StoreStory, endpoint, exporter, for_tenant, processor

ITEMS = 3
SERIALS = itertools.count()
BATCH, FORK, SAMPLING = (f"otelcol.processor.{name}" for name in ("batch", "attributes", "tail_sampling"))
TO_LOKI, TO_PROMETHEUS = "otelcol.exporter.loki", "otelcol.exporter.prometheus"
ROUTING, FAILOVER = "otelcol.connector.routing", "otelcol.connector.failover"


class Backlogs(StoreStory):

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS))

    def batch(self, timeout, *outputs):
        inputs = [f"{each}.input" for each in outputs]
        return self.client.receiver(f"{BATCH}.b") + block(
            BATCH, "b", f'timeout = "{timeout}"\n' + output(SIGNAL_OF[self.client.feed], inputs))

    def kill_and_start(self, config):
        self.alloy.kill()
        self.alloy.config_path.write_text(config)
        self.alloy.start()

    def send_newer(self, *destinations, team="red"):
        self.client.send(1, team)
        eventually(lambda: all(self.client.acknowledged[-1] in self.backend.taken[each] for each in destinations),
                   what="the newest item")


class Replacements(Backlogs):

    def check(self, feed, first, behind, change, site="site/{}"):
        """`behind` makes the components that lead to "stays" and to a tenant, and `first` is the id of the first."""
        self.client, self.backend.status = Client(feed), 200
        self.start(self.batch("1h", first) + behind("a"))
        self.client.send(ITEMS)
        change(self.batch("10ms", first) + behind("b"))
        self.send_newer("stays", site.format("b"))
        items = self.client.acknowledged
        self.assertEqual(self.backend.taken[site.format("b")], items[ITEMS:])
        eventually(lambda: self.flow("waiting") == 0, what="all answers")
        self.reload(self.batch("10ms", first) + behind("a"))
        self.check_arrivals({"stays": items, site.format("a"): items[:ITEMS], site.format("b"): items[ITEMS:]})

    def writer(self, kind, tenant):
        return block(kind, "w", endpoint(kind, self.backend.url("stays"))
                     + endpoint(kind, self.backend.url("site"), f'headers = {{"X-Scope-OrgID" = "{tenant}"}}'))

    def test_one_of_two_endpoints_for_samples(self):
        self.check("points", f"{TO_PROMETHEUS}.p", lambda tenant: self.writer("prometheus.remote_write", tenant) + block(
            TO_PROMETHEUS, "p", "include_target_info = false\nforward_to = [prometheus.remote_write.w.receiver]"), self.reload)

    def test_one_of_two_endpoints_behind_a_stage_that_holds_lines(self):
        self.check("logs", f"{TO_LOKI}.l", lambda tenant: (
            block(TO_LOKI, "l", "forward_to = [loki.process.p.receiver]") + self.writer("loki.write", tenant)
            + block("loki.process", "p", 'stage.multiline {\nfirstline = "."\nmax_wait_time = "50ms"\n}\n'
                    "forward_to = [loki.write.w.receiver]")), self.kill_and_start)

    def test_the_tenant_of_a_stage_in_front_of_one_of_two_writers(self):
        self.check("logs", f"{TO_LOKI}.l", lambda tenant: (
            block(TO_LOKI, "l", "forward_to = [loki.process.p.receiver, loki.write.stays.receiver]")
            + block("loki.process", "p", f'stage.tenant {{ value = "{tenant}" }}\nforward_to = [loki.write.site.receiver]')
            + "".join(block("loki.write", each, endpoint("loki.write", self.backend.url(each))) for each in ("stays", "site"))),
            self.reload)

    def test_one_of_two_exporters_of_lines_that_become_records_again(self):
        self.check("logs", f"{TO_LOKI}.l", lambda tenant: (
            block(TO_LOKI, "l", "forward_to = [otelcol.receiver.loki.r.receiver]")
            + block("otelcol.receiver.loki", "r", output("logs", [f"{EXPORTER}.stays.input", f"{EXPORTER}.e.input"]))
            + exporter("stays", self.backend.url("stays"), "num_consumers = 1")
            + for_tenant(exporter("e", self.backend.url("site")), tenant)), self.reload)

    def test_an_account_of_failover_beside_another_output(self):
        levels = "".join(f"priority_level {{\n{output('metrics', [f'{EXPORTER}.{each}.input'])}\n}}\n" for each in ("e", "standby"))
        self.check("points", f"{FORK}.p", lambda user: (
            processor(FORK, "p", "points", [f"{FAILOVER}.f", f"{EXPORTER}.stays"]) + block(FAILOVER, "f", levels)
            + exporter("e", self.backend.url(user).replace("//", f"//{user}:secret@"))
            + "".join(exporter(each, self.backend.url(each)) for each in ("stays", "standby"))), self.reload, site="{}")


class Removals(Backlogs):

    def check_route(self, feed, front, change):
        self.client, self.backend.status = Client(feed), 200

        def config(wait, *teams):
            def to(label):
                return output(SIGNAL_OF[feed], [f"{EXPORTER}.{label}.input", f"{EXPORTER}.archive.input"])
            routes = "".join(f'route {{\ncondition = `attributes["team"] == "{each}"`\n{to(each)}\n}}\n' for each in teams)
            return front(wait, f"{ROUTING}.r") + block(ROUTING, "r", routes + to("rest")) + "".join(
                for_tenant(exporter(each, self.backend.url("site")), each) for each in (*teams, "rest", "archive"))
        self.start(config("1h", "red", "blue"))
        for team in ("red", "blue", "green"):
            self.client.send(1, team)
        change(config("10ms", "blue"))
        self.send_newer("site/rest")
        red, blue, green, newer = items = self.client.acknowledged
        self.assertNotIn(red, self.backend.taken["site/rest"])
        self.reload(config("10ms", "red", "blue"))
        expected = {"site/red": [red], "site/blue": [blue], "site/rest": [green, newer], "site/archive": sorted(items)}
        self.check_arrivals(expected, unordered=expected)

    def test_a_route_is_removed_at_a_reload(self):
        self.check_route("logs", self.batch, self.reload)

    def test_a_route_is_removed_after_a_kill(self):
        self.check_route("logs", self.batch, self.kill_and_start)

    def test_a_route_is_removed_behind_undecided_traces(self):
        self.check_route("spans", lambda wait, router: self.client.receiver(f"{SAMPLING}.s") + processor(
            SAMPLING, "s", "spans", [router]).replace("20ms", "1s"), self.reload)

    def test_an_open_batch_waits_for_a_removed_exporter(self):
        self.client, self.backend.status = Client("points"), 200

        def config(*labels):
            return self.batch("1h", *(f"{EXPORTER}.{each}" for each in labels)) + "".join(
                exporter(each, self.backend.url(each)) for each in labels)
        self.start(config("stays", "site"))
        self.client.send(ITEMS)
        self.reload(config("stays"))
        self.assertEqual(self.flow("lost_total", "output_removed"), ITEMS)
        self.reload(config("stays", "site"))
        self.check_arrivals(dict.fromkeys(("stays", "site"), self.client.acknowledged))

    def test_an_open_batch_waits_for_no_level_of_failover(self):
        self.client, self.backend.status = Client("points"), 200

        def config(*labels):
            levels = "".join(f"priority_level {{\n{output('metrics', [f'{EXPORTER}.{each}.input'])}\n}}\n" for each in labels)
            return self.batch("1h", f"{FAILOVER}.f") + block(FAILOVER, "f", levels) + "".join(
                exporter(each, self.backend.url(each).replace("//", f"//{each}:secret@")) for each in labels)
        self.start(config("first", "stays", "last"))
        self.client.send(ITEMS)
        self.reload(config("stays"))
        self.assertEqual(self.check_arrivals({"stays": self.client.acknowledged}), 0)
        self.assertEqual(self.listed(), {})

    def test_traces_stay_undecided_if_no_route_is_removed(self):
        self.client, self.backend.status = Client("spans"), 200

        def config(*tenants):
            return (self.client.receiver(f"{SAMPLING}.s") + processor(SAMPLING, "s", "spans", [f"{FORK}.p"]).replace("20ms", "1h")
                    + processor(FORK, "p", "spans", [f"{EXPORTER}.{each}" for each in tenants])
                    + "".join(for_tenant(exporter(each, self.backend.url("site")), each) for each in tenants))
        self.start(config("a", "b"))
        self.client.send(ITEMS)
        self.reload(config("a"))
        self.client.send(ITEMS)
        self.assertEqual(sum(value for name, value in self.alloy.metrics().items() if "count_traces_sampled" in name), 0)

    def test_spans_that_are_in_totals_do_not_wait_to_be_counted_again(self):
        self.client, kind = Client("spans"), "prometheus.remote_write"

        def config(*sites):
            return (self.batch("1h", "otelcol.connector.spanmetrics.m")
                    + block("otelcol.connector.spanmetrics", "m",
                            "histogram {\nexplicit {}\n}\n" + output("metrics", [f"{TO_PROMETHEUS}.p.input"]))
                    + block(TO_PROMETHEUS, "p", f"forward_to = [{kind}.w.receiver]")
                    + block(kind, "w", "".join(endpoint(kind, self.backend.url(each)) for each in sites)))
        self.start(config("stays", "site"))
        self.client.send(ITEMS)
        self.kill_and_start(config("stays"))
        eventually(lambda: self.flow("waiting", BATCH) == 0, what="the backlog to be counted")
        self.assertEqual(self.flow("lost_total"), 0)


class Counts(Backlogs):

    def test_each_stage_counts_the_lines_of_a_backlog_once(self):
        self.client, self.backend.status = Client("logs"), 200

        def config(timeout, **stages):
            text = self.batch(timeout, f"{TO_LOKI}.l") + block(
                TO_LOKI, "l", f"forward_to = [{', '.join(f'loki.process.{each}.receiver' for each in stages)}]")
            for label, sites in stages.items():
                counter = f'stage.metrics {{\nmetric.counter {{\nname = "{label}"\nmatch_all = true\naction = "inc"\n}}\n}}\n'
                text += block("loki.process", label, f"{counter}forward_to = [{', '.join(f'loki.write.{each}.receiver' for each in sites)}]")
                text += "".join(block("loki.write", each, endpoint("loki.write", self.backend.url(each), f'tenant_id = "{each}"'))
                                for each in sites)
            return text
        whole = {"shared": ["s", "a"], "replaced": ["b"], "removed": ["c"], "unwritten": []}
        self.start(config("1h", **whole))
        self.client.send(ITEMS)
        self.reload(config("10ms", shared=["s"], replaced=["new"], unwritten=[]))
        eventually(lambda: len(self.backend.taken["s/s"]) == ITEMS, what="the first pass")
        self.reload(config("10ms", **whole))
        eventually(lambda: len(self.backend.taken["a/a"]) == ITEMS and self.flow("waiting") == 0, what="the second pass")
        self.assertEqual({each: self.alloy.metric_sum(f"loki_process_custom_{each}") for each in whole}, dict.fromkeys(whole, ITEMS))
        self.check_arrivals({f"{each}/{each}": self.client.acknowledged for each in "sabc"})


class Accounts(Backlogs):

    def check(self, logins):
        """`logins` returns, for an account, the arguments of an endpoint and of a client, and further components."""
        lines, points = Client("api"), Client("points")

        def config(account):
            of_endpoint, of_client, more = logins(account)
            return (lines.receiver("loki.write.w") + points.receiver(f"{EXPORTER}.e") + more
                    + block("loki.write", "w", endpoint("loki.write", self.backend.url("lines"), of_endpoint))
                    + exporter("e", self.backend.url("points")).replace("client {\n", f"client {{\n{of_client}\n"))
        self.start(config("ann"))
        lines.send(ITEMS)
        points.send(ITEMS)
        self.reload(config("ann"))
        self.assertEqual(self.flow("lost_total"), 0)
        self.reload(config("bob"))
        # An endpoint that hasn't failed yet gets a last chance first.
        eventually(lambda: self.flow("lost_total", "_removed") == 2 * ITEMS, what="both backlogs to be counted")
        self.restart(config("ann"))
        self.check_arrivals({"lines": lines.acknowledged, "points": points.acknowledged})

    def test_a_certificate_names_an_account_by_its_file_and_subject(self):
        def logins(account):
            made = issue(self.folder, account, NAMES, subject=f"{account}-{next(SERIALS)}")  # Each call renews it.
            return (f'tls_config {{\ncert_file = "{made.cert}"\nkey_file = "{made.key}"\n}}',
                    f'tls {{\ncert_file = "{made.cert}"\nkey_file = "{made.key}"\n}}', "")
        self.check(logins)

    def test_a_certificate_in_the_configuration_names_an_account_by_its_subject(self):
        made = {"ann": [issue(self.folder, f"ann{i}", NAMES, subject="ann") for i in (1, 2, 2)], "bob": [issue(self.folder, "bob", NAMES)]}

        def logins(account):
            one = made[account].pop(0)
            texts = f"cert_pem = `{one.cert.read_text()}`\nkey_pem = `{one.key.read_text()}`"
            return f"tls_config {{\n{texts}\n}}", f"tls {{\n{texts}\n}}", ""
        self.check(logins)

    def test_a_client_id_names_another_account_in_another_realm(self):
        class Tokens(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.answer(200, b'{"access_token": "t", "token_type": "Bearer"}', "application/json")
        tokens = self.enter(Server(Tokens))

        def logins(realm):
            url = f"http://{tokens.address}/realms/{realm}/token{next(SERIALS)}"  # Each call corrects it.
            login = f'client_id = "alloy"\nclient_secret = "s"\ntoken_url = "{url}"'
            return f"oauth2 {{\n{login}\n}}", "auth = otelcol.auth.oauth2.o.handler", block("otelcol.auth.oauth2", "o", login)
        self.check(logins)


if __name__ == "__main__":
    unittest.main()
