"""What a plan or a reload under `keep` only tries takes no data, and fails where the commit would."""
import concurrent.futures
import contextlib
import json
import socket
import subprocess
import threading
import unittest

from entrance_test import post
from http_targets import Quiet, Server
from log_sink import LogSink, sink as push_format
from peers import ALLOY, BUSY, Alloy, Certificate, Story, eventually, free_port, http
from safe_changes_test import KEEP, QUICK, api, is_open, writer


def syslog(address):
    return f'loki.source.syslog "in" {{\nlistener {{\naddress = "{address}"\n}}\nforward_to = []\n}}\n'


def statsd(path, label="in"):
    return f'prometheus.exporter.statsd "{label}" {{\nlisten_udp = ""\nlisten_tcp = ""\nlisten_unixgram = "{path}"\n}}\n'


NOWHERE = 'otelcol.exporter.nop "n" { }\n'


def otlp(label, more="", **ports):
    servers = "".join(f'{name} {{\nendpoint = "127.0.0.1:{port}"\n{more}}}\n' for name, port in ports.items())
    return f'otelcol.receiver.otlp "{label}" {{\n{servers}output {{ logs = [otelcol.exporter.nop.n.input] }}\n}}\n'


class Tried(Story):
    def start(self, config, *flags):
        self.alloy = self.enter(Alloy(self.folder, config, [*KEEP, "--stability.level=experimental", *flags]))

    def command(self, name, argument):
        ended = subprocess.run([ALLOY, name, f"--endpoint={self.alloy.url('')}", argument],
                               capture_output=True, text=True, timeout=60 * BUSY, check=False)
        return ended.returncode, ended.stdout + ended.stderr

    def plan(self, config):
        (self.folder / "next").write_text(config)
        return self.command("plan", self.folder / "next")

    def assert_refused(self, config, reason):
        """Returns all that the two have said."""
        plan, reload = self.plan(config), self.alloy.reload(config)
        self.assertEqual((plan[0], reload[0]), (1, 400), (plan, reload))
        self.assertIn(reason, plan[1])
        self.assertIn("the former configuration goes on", reload[1])
        return plan[1] + reload[1]

    def test_a_port_takes_no_connection_before_the_commit(self):
        port, outcomes, is_up = free_port(), [], threading.Event()

        class Knocking(Quiet):
            def do_GET(self):
                with socket.socket() as client:
                    client.settimeout(0.3)
                    outcomes.append(client.connect_ex(("127.0.0.1", port)))
                self.answer(200 if is_up.is_set() else 503, b"a")
        server = self.enter(Server(Knocking))
        # The reference makes the request wait for the copy of the listener.
        config = (f'prometheus.exporter.statsd "in" {{\nlisten_udp = ""\nlisten_tcp = "127.0.0.1:{port}"\n}}\n'
                  f'remote.http "r" {{\nurl = "http://{server.address}/" + prometheus.exporter.statsd.in.targets[0].job\n}}\n')
        self.start("")
        self.assert_refused(config, "503")
        self.assertEqual(len(outcomes), 2)
        self.assertNotIn(0, outcomes)
        is_up.set()
        self.assertEqual(self.alloy.reload(config)[0], 200)
        self.assertTrue(is_open(port))

    def test_a_listener_only_widens_if_nobody_else_has_its_port(self):
        with socket.create_server(("127.0.0.2", 0)) as other:
            port = other.getsockname()[1]
            self.start(syslog(f"127.0.0.1:{port}"))
            eventually(lambda: is_open(port))
            self.assert_refused(syslog(f"0.0.0.0:{port}"), "address already in use")
        self.assertEqual(self.plan(syslog(f"0.0.0.0:{port}"))[0], 0)

    def test_a_unix_socket_is_tried_like_a_port(self):
        own, taken, free = (self.folder / name for name in ("own", "taken", "free"))
        taken.touch()
        self.start(statsd(own))
        eventually(own.exists)
        for config in (statsd(taken), statsd(own) + statsd(own, "b"), statsd(free) + statsd(free, "b")):
            self.assert_refused(config, "address already in use")
        self.assert_refused(statsd(self.folder / ("x" * 200)), "invalid argument")
        self.assertEqual((own.exists(), free.exists()), (True, False))
        self.assertEqual(self.alloy.reload(statsd(own, "renamed"))[0], 200)
        eventually(lambda: own.exists() and "started" in self.alloy.component("prometheus.exporter.statsd.renamed")["health"]["message"])

    def test_a_link_that_leads_nowhere_is_no_place_for_a_file(self):
        (self.folder / "link").symlink_to("unmounted/out")
        self.start("")
        for path in ("link", "link/below", "x" * 300):
            self.assert_refused(f'otelcol.exporter.file "f" {{\npath = "{self.folder / path}"\n}}\n', "open ")

    def test_an_import_that_fails_shows_no_token(self):
        self.start("")
        said = self.assert_refused(f'import.http "m" {{\nurl = "http://127.0.0.1:{free_port()}/?token=" + "PRIVATE"\n}}\n', "token=xxxxx")
        self.assertNotIn("PRIVATE", said + "".join(http(self.alloy.url(f"/api/v1/{page}"))[1] for page in ("configuration", "overview")))

    def test_a_new_component_whose_folder_cannot_be_made_refuses_the_reload(self):
        self.start("")
        for kind, more in (("loki.source.file", "targets = []"), ("loki.source.docker", 'host = "tcp://127.0.0.1:1"\ntargets = []')):
            (self.alloy.storage / f"{kind}.new").write_text("")
            self.assert_refused(f'{kind} "new" {{\n{more}\nforward_to = []\n}}\n', "not a directory")

    def test_a_plan_converts_the_file_as_the_reload_does(self):
        config = "scrape_configs:\n- job_name: a\n  scrape_interval: %s\n"
        self.start(config % "1m", "--config.format=prometheus")
        self.assertEqual(self.plan(config % "60s"), (0, "No changes.\n"))
        self.assertIn("change prometheus.scrape.a\n", self.plan(config % "2m")[1])

    def test_a_plan_names_the_backlog_of_an_item_that_goes(self):
        sink = self.enter(LogSink())
        sink.status = 503
        (self.folder / "a.log").write_text("a line\n")
        config = (f'foreach "all" {{\ncollection = ITEMS\nvar = "each"\nenable_metrics = true\ntemplate {{\nloki.source.file "app" {{\n'
                  f'targets = [{{"__path__" = "{self.folder}/" + each + ".log"}}]\n'
                  f"forward_to = [loki.write.out.receiver]\n}}\n{writer([sink.url])}}}\n}}\n")
        self.start(config.replace("ITEMS", '["a", "b"]'))
        eventually(lambda: self.alloy.metric_sum("loki_write_queue_pending_entries") == 1)
        self.assertIn("loses its owner", self.plan(config.replace("ITEMS", '["b"]'))[1])
        self.assertNotIn("loses its owner", self.plan(config.replace("ITEMS", '["b", "c"]'))[1])

    def test_a_backlog_follows_its_writer_into_and_out_of_an_item(self):
        sink = self.enter(LogSink())
        sink.status = 503
        (self.folder / "a.log").write_text("a line\n")
        source = f'loki.source.file "app" {{\ntargets = [{{"__path__" = "{self.folder}/a.log"}}]\nforward_to = [loki.write.out.receiver]\n}}\n'
        plain = writer([sink.url])
        self.start(source + plain)
        for label, item in (("", ""), ("one", "a"), ("two", "b"), ("", "")):
            config = plain if not item else (f'foreach "{label}" {{\ncollection = ["{item}"]\nvar = "each"\nenable_metrics = true\n'
                                             f"template {{\n{plain}}}\n}}\n")
            eventually(lambda: self.alloy.metric_sum("loki_write_queue_pending_entries") == 1)
            self.assertNotIn("loses its owner", self.plan(config)[1])
            self.assertEqual(self.alloy.reload(config)[0], 200)
        sink.status = 204
        eventually(lambda: not sink.missing(["a line"]))

    def test_a_plan_sees_the_heir_in_a_writer_of_an_item_that_changes_its_destination(self):
        sink = self.enter(LogSink())
        sink.status = 503
        (self.folder / "a.log").write_text("a line\n")
        source = f'loki.source.file "app" {{\ntargets = [{{"__path__" = "{self.folder}/a.log"}}]\nforward_to = [loki.write.out.receiver]\n}}\n'
        item = 'foreach "all" {\ncollection = ["a"]\nvar = "each"\ntemplate {\n%s}\n}\n'
        self.start(source + writer([sink.url]) + item % writer([f"http://127.0.0.1:{free_port()}/"]))
        eventually(lambda: self.alloy.metric_sum("loki_write_queue_pending_entries") == 1)
        self.assertIn("loses its owner", self.plan(item % writer([f"http://127.0.0.1:{free_port()}/"]))[1])
        self.assertNotIn("loses its owner", self.plan(item % writer([sink.url]))[1])
        self.assertEqual(self.alloy.reload(item % writer([sink.url]))[0], 200)
        sink.status = 204
        eventually(lambda: not sink.missing(["a line"]))

    def test_a_text_that_is_held_back_stays_so_when_its_reader_changes(self):
        (file := self.folder / "number").write_text("1")
        config = (f'local.file "f" {{\nfilename = "{file}"\npoll_frequency = "%s"\n}}\n'
                  'discovery.relabel "user" { targets = [{a = string.format("%%v", to_number(local.file.f.content))}] }\n')
        self.start(config % "1s")
        before = self.alloy.component("discovery.relabel.user")["arguments"]
        (self.folder / "new").write_text("no number")
        (self.folder / "new").rename(file)
        eventually(lambda: "refused the new content" in self.alloy.log())
        status, plan = self.plan(config % "2s")
        self.assertEqual((status, "change local.file.f" in plan, "user" in plan), (0, True, False), plan)
        self.assertEqual(self.alloy.reload(config % "2s")[0], 200)
        self.assertEqual(self.alloy.component("discovery.relabel.user")["arguments"], before)
        file.write_text("2")
        eventually(lambda: self.alloy.component("discovery.relabel.user")["arguments"] != before)

    def test_a_backlog_stays_with_a_token_that_passes_to_an_item(self):
        def account(token):
            return writer([sink.url]).replace(QUICK, f'{QUICK}\nbearer_token = "{token}"')
        sink = self.enter(LogSink())
        sink.status = 503
        (self.folder / "a.log").write_text("a line\n")
        self.start(account("first") + f'loki.source.file "app" {{\ntargets = [{{"__path__" = "{self.folder}/a.log"}}]\n'
                   "forward_to = [loki.write.out.receiver]\n}\n")
        eventually(lambda: self.alloy.metric_sum("loki_write_queue_pending_entries") == 1)
        item = f'foreach "f" {{\ncollection = ["a"]\nvar = "each"\nenable_metrics = true\ntemplate {{\n{account("first")}}}\n}}\n'
        self.assertEqual(self.alloy.reload(account("second") + item)[0], 200)

        def waiting():
            return {"foreach" in series: count for series, count in self.alloy.metrics().items()
                    if series.startswith("loki_write_queue_pending_entries")}
        eventually(lambda: waiting() == {True: 1, False: 0})

    def test_a_value_that_changes_to_an_equal_one_reaches_its_users(self):
        config = ('locals { n = VALUE }\ndeclare "m" {\nargument "a" { }\nexport "e" { value = argument.a.value }\n}\n'
                  'm "m" { a = [locals.n] }\n')
        self.start(config.replace("VALUE", "2"))
        for value, result in (("2.0", "0.5"), ("2", "0")):
            self.assertEqual(self.alloy.reload(config.replace("VALUE", value))[0], 200)
            self.assertEqual(self.command("eval", "1 / m.m.e[0]"), (0, result + "\n"))

    def test_a_token_that_turns_out_empty_is_refused_only_for_a_server(self):
        bearer = 'otelcol.auth.bearer "b" { token = %s }\n'
        server = NOWHERE + "locals { h = otelcol.auth.bearer.b.handler }\n" + otlp("a", "auth = locals.h\n", http=free_port())
        self.start(bearer % '"a"' + server)
        self.assert_refused(bearer % 'sys.env("NOT_SET_ANYWHERE")' + server, "every client is refused")
        self.assertEqual(self.alloy.reload(bearer % 'sys.env("NOT_SET_ANYWHERE")')[0], 200)

    def test_a_password_of_the_wrong_type_is_not_shown(self):
        self.start("")
        config = 'declare "m" {\nargument "password" { type = "number" }\n}\nm "a" { password = "PRIVATE" }\n'
        self.assertNotIn("PRIVATE", self.assert_refused(config, "should be number"))

    def test_a_receiver_that_never_got_its_port_has_none_to_hand_over(self):
        taken, own = self.enter(socket.create_server(("127.0.0.1", 0))).getsockname()[1], free_port()
        self.start(NOWHERE + otlp("a", grpc=own) + otlp("b", http=taken))
        eventually(lambda: "failed to start receiver" in self.alloy.log() and is_open(own))
        self.assert_refused(NOWHERE + otlp("c", grpc=own, http=taken), "address already in use")
        self.assertTrue(is_open(own))

    def test_a_receiver_keeps_its_port_when_its_former_certificate_is_gone(self):
        old, new, port = Certificate(self.folder, "old"), Certificate(self.folder, "new"), free_port()

        def config(issued):
            return NOWHERE + otlp("a", f'tls {{\ncert_file = "{issued.cert}"\nkey_file = "{issued.key}"\n}}\n', http=port)
        self.start(config(old))
        eventually(lambda: is_open(port))
        old.cert.unlink()
        self.assertEqual(self.alloy.reload(config(new))[0], 200)
        self.assertTrue(is_open(port))

    def start_with_key(self, more=""):
        """Returns the configuration of a server whose key is in a file, and a function that revokes that key."""
        port, key = free_port(), self.folder / "key"
        key.write_text("old")
        config = (f'local.file "k" {{\nfilename = "{key}"\nis_secret = true\n}}\nloki.source.awsfirehose "a" {{\n'
                  f'http {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\naccess_key = local.file.k.content\nforward_to = []\n}}\n{more}')
        self.start(config)

        def knock():
            return post(port, "/awsfirehose/api/v1/push", b"{}", {"X-Amz-Firehose-Access-Key": "old"})

        def revoke():
            (self.folder / "next_key").write_text("new")
            (self.folder / "next_key").rename(key)
            eventually(lambda: knock() == 401)
        eventually(lambda: knock() == 200)
        return config, revoke

    def slow_reader(self):
        """Returns a block whose server only answers after the second of the events, and these."""
        is_asked, may_answer = threading.Event(), threading.Event()

        class Slow(Quiet):
            def do_GET(self):
                is_asked.set()
                may_answer.wait(600)
                with contextlib.suppress(OSError):
                    self.answer(200, b"a")
        server = self.enter(Server(Slow))
        self.addCleanup(may_answer.set)
        return f'remote.http "slow" {{\nurl = "http://{server.address}"\npoll_frequency = "2h"\npoll_timeout = "1h"\n}}\n', is_asked, may_answer

    def test_a_key_is_revoked_while_a_plan_waits_for_a_server(self):
        reader, is_asked, may_answer = self.slow_reader()
        config, revoke = self.start_with_key()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            plan = pool.submit(self.plan, config + reader)
            eventually(is_asked.is_set)
            revoke()
            self.assertFalse(plan.done())
            may_answer.set()
            self.assertIn("add remote.http.slow", plan.result()[1])

    def test_a_key_is_revoked_while_a_new_module_waits_for_a_server(self):
        reader, is_asked, may_answer = self.slow_reader()
        module = self.folder / "module"
        module.write_text('declare "d" {\nloki.echo "e" { }\n}\n')
        _, revoke = self.start_with_key(f'import.file "m" {{ filename = "{module}" }}\nm.d "a" {{ }}\n')
        (self.folder / "next").write_text(f'declare "d" {{\n{reader}}}\n')
        (self.folder / "next").rename(module)
        eventually(is_asked.is_set)
        revoke()
        may_answer.set()
        eventually(lambda: self.alloy.component("m.d.a/remote.http.slow"))
        self.assertEqual(self.alloy.metric_sum("alloy_config_last_load_successful"), 1)

    def test_a_text_that_switches_a_used_receiver_off_is_refused(self):
        (self.folder / "on").write_text("true")
        self.start(f'local.file "on" {{ filename = "{self.folder}/on" }}\n'
                   'loki.echo "e" {\nlifecycle { enabled = {"true" = true, "false" = false}[local.file.on.content] }\n}\n'
                   'loki.process "p" { forward_to = [loki.echo.e.receiver] }\n')
        (self.folder / "next").write_text("false")
        (self.folder / "next").rename(self.folder / "on")
        eventually(lambda: self.alloy.metric_sum("alloy_config_last_load_successful") == 0)
        self.assertIn("switched off", self.alloy.component("local.file.on")["health"]["message"])
        self.assertEqual(self.alloy.component("loki.process.p")["health"]["state"], "healthy")

    def test_a_plan_says_that_it_has_not_asked_the_server_of_remotecfg(self):
        self.start("")
        self.assertIn("remotecfg: not tried", self.plan(f'remotecfg {{ url = "http://127.0.0.1:{free_port()}" }}\n')[1])

    def test_a_watched_file_is_tried_again_when_its_module_has_followed(self):
        module = self.folder / "module"
        declare = 'declare "d" {\nargument "%s" { }\nloki.echo "e" { }\n}\n'
        config = f'import.file "m" {{ filename = "{module}" }}\nm.d "a" {{ %s = 1 }}\n'
        module.write_text(declare % "old")
        self.start(config % "old", "--config.watch")
        (self.folder / "next").write_text(config % "new")
        (self.folder / "next").rename(self.alloy.config_path)
        eventually(lambda: self.alloy.metric_sum("alloy_config_last_load_successful") == 0)
        (self.folder / "next").write_text(declare % "new")
        (self.folder / "next").rename(module)
        eventually(lambda: self.alloy.metric_sum("alloy_config_last_load_successful") == 1, 60)


class Applied(Story):
    command = Tried.command

    def test_eval_says_why_a_block_has_no_value(self):
        self.alloy = self.enter(Alloy(self.folder, ""))
        self.alloy.reload('locals { n = to_number("x") }\nloki.echo "e" {\nlifecycle { enabled = false }\n}\n')
        self.assertIn("locals.n has failed", self.command("eval", "locals.n + 1")[1])
        self.assertIn("loki.echo.e is switched off", self.command("eval", "loki.echo.e.receiver")[1])

    def test_the_open_batch_still_reaches_a_tenant_that_is_replaced(self):
        arrivals, port, tenant = [], free_port(), self.folder / "tenant"

        class Backend(Quiet):
            def do_POST(self):
                streams = push_format.decode_push_request(self.rfile.read(int(self.headers["Content-Length"])))
                arrivals.extend((self.headers["X-Scope-OrgID"], line) for _, lines in streams for line in lines)
                self.answer(204, b"")
        config = (api(port) + f'local.file "t" {{ filename = "{tenant}" }}\nloki.write "out" {{\nendpoint {{\n'
                  f'url = "http://{self.enter(Server(Backend)).address}"\nbatch_wait = "1h"\ntenant_id = %s\n}}\n}}\n')

        def push(line):
            body = json.dumps({"streams": [{"stream": {"a": "b"}, "values": [["1", line]]}]}).encode()
            eventually(lambda: post(port, "/loki/api/v1/push", body, {"Content-Type": "application/json"}) == 204)
        tenant.write_text("b")
        alloy = self.enter(Alloy(self.folder, config % '"a"'))
        push("before the reload")
        self.assertEqual(alloy.reload(config % "local.file.t.content")[0], 200)
        eventually(lambda: arrivals)
        push("before the new file")
        (self.folder / "next").write_text("c")
        (self.folder / "next").rename(tenant)
        eventually(lambda: len(arrivals) == 2)
        push("last")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(arrivals, [("a", "before the reload"), ("b", "before the new file"), ("c", "last")])
        self.assertNotIn("no other gets the data", alloy.log())

    def test_a_former_address_does_not_get_the_new_token_of_a_file(self):
        former, token, port = self.enter(LogSink()), self.folder / "token", free_port()
        config = api(port) + f'loki.write "out" {{\nendpoint {{\nurl = "%s"\nbatch_wait = "1h"\nbearer_token_file = "{token}"\n}}\n}}\n'
        token.write_text("a")
        alloy = self.enter(Alloy(self.folder, config % former.url))
        body = json.dumps({"streams": [{"stream": {"a": "b"}, "values": [["1", "a line"]]}]}).encode()
        eventually(lambda: post(port, "/loki/api/v1/push", body, {"Content-Type": "application/json"}) == 204)
        token.write_text("b")
        self.assertEqual(alloy.reload(config % self.enter(LogSink()).url)[0], 200)
        eventually(lambda: alloy.metric_sum("alloy_writer_abandoned_entries_total") == 1)
        self.assertFalse(former.lines)

    def test_a_backlog_goes_to_a_writer_that_has_had_its_destination_all_along(self):
        sink = self.enter(LogSink())
        sink.status = 503
        (self.folder / "app.log").write_text("a line\n")
        source = (f'loki.source.file "app" {{\ntargets = [{{"__path__" = "{self.folder}/app.log"}}]\n'
                  "forward_to = [loki.write.out.receiver]\n}\n" + writer([sink.url], "other"))
        alloy = self.enter(Alloy(self.folder, source + writer([sink.url])))
        eventually(lambda: alloy.metric_sum("loki_write_queue_pending_entries") == 1)
        self.assertEqual(alloy.reload(source + writer([sink.url]).replace(QUICK, 'tenant_id = "new"'))[0], 200)
        sink.status = 204
        eventually(lambda: not sink.missing(["a line"]))
        self.assertEqual(alloy.metric_sum("loki_write_dropped_entries_total"), 0)
        self.assertNotIn("no other gets the data", alloy.log())


if __name__ == "__main__":
    unittest.main()
