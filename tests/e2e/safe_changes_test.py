"""Tests --config.on-failure=keep, --config.watch and `alloy plan` on a program with waiting data."""
import concurrent.futures
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import threading
import unittest
import urllib.request

from http_targets import CountingTarget, Quiet, Server, Sink
from kubernetes_api import KubernetesApi
from log_sink import LogSink
from peers import ALLOY, Alloy, Story, eventually, free_port, http

KEEP = ["--config.on-failure=keep"]
LINES = [f"line {i}" for i in range(50)]
QUICK = 'batch_wait = "50ms"\nmin_backoff_period = "50ms"\nmax_backoff_period = "200ms"'


def writer(urls, label="out"):
    return f'loki.write "{label}" {{\n' + "".join(f'endpoint {{\nurl = "{url}"\n{QUICK}\n}}\n' for url in urls) + "}\n"


def api(port, label="in", to="out"):
    return (f'loki.source.api "{label}" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\n'
            f"forward_to = [loki.write.{to}.receiver]\n}}\n")


def otlp(port, label="in"):
    return (f'otelcol.receiver.otlp "{label}" {{\nhttp {{\nendpoint = "127.0.0.1:{port}"\n}}\n'
            "output {\nlogs = [otelcol.exporter.loki.bridge.input]\n}\n}\n"
            'otelcol.exporter.loki "bridge" {\nforward_to = [loki.write.out.receiver]\n}\n')


def stage(expression):
    return f'loki.process "p" {{\nforward_to = [loki.write.out.receiver]\nstage.regex {{\nexpression = "{expression}"\n}}\n}}\n'


def is_open(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


class WithWaitingLines(Story):
    """Fifty lines wait for the second of two endpoints."""

    def start(self, more, flags=(), wrap=()):
        self.first, self.second = self.enter(LogSink()), self.enter(LogSink())
        self.second.status = 503
        (self.folder / "app.log").write_text("\n".join(LINES) + "\n")
        self.source = (f'loki.source.file "app" {{\ntargets = [{{"__path__" = "{self.folder}/app.log"}}]\n'
                       "forward_to = [loki.write.out.receiver]\n}\n")
        self.both = writer([self.first.url, self.second.url])
        self.alloy = self.enter(Alloy(self.folder, self.source + self.both + more, args=flags, wrap=wrap))
        eventually(lambda: not self.first.missing(LINES), what="the first endpoint to get the lines")
        eventually(lambda: self.alloy.metric_sum("loki_write_queue_pending_entries") == 50, what="the lines to wait")

    def assert_all_arrive_once(self):
        self.second.status = 204
        eventually(lambda: not self.second.missing(LINES), what="the second endpoint to get the lines")
        self.assertEqual((self.first.repeated(), self.second.repeated()), ({}, {}))


class Apply(WithWaitingLines):

    def test_a_failed_reload_raises_its_alert_until_all_blocks_run(self):
        port = free_port()
        self.start(api(port))
        missing = f'local.file "f" {{\nfilename = "{self.folder}/late"\n}}\n'
        self.assertEqual(self.alloy.reload(self.source + self.both + api(port, "renamed") + missing)[0], 400)
        eventually(lambda: self.alloy.component("loki.source.api.renamed")["health"]["state"] == "healthy")
        self.assertEqual(self.alloy.metrics()["alloy_config_last_load_refused"], 1)
        (self.folder / "late").write_text("")
        eventually(lambda: "alloy_config_last_load_refused" not in self.alloy.metrics())


class Keep(WithWaitingLines):

    def test_a_refused_reload_drops_no_queue_and_stops_nothing(self):
        port, otlp_port = free_port(), free_port()
        holder = self.enter(socket.create_server(("127.0.0.1", free_port())))
        taken = holder.getsockname()[1]
        self.start(api(port) + otlp(otlp_port) + stage("(?P<a>.)"), KEEP)
        running = [name for name in self.alloy.metrics() if name.startswith("alloy_config_hash")]
        syslog = f'loki.source.syslog "s" {{\nlistener {{\naddress = "127.0.0.1:{taken}"\n}}\nforward_to = []\n}}\n'
        faro = f'faro.receiver "f" {{\nserver {{\nlisten_port = {taken}\n}}\noutput {{ }}\n}}\n'
        in_use = "address already in use"
        for mistake, reason in [
                (api(taken), in_use), (api(taken, "new"), in_use), (otlp(taken), in_use), (otlp(taken, "new"), in_use),
                (syslog, in_use), (faro, in_use), (api(port) + api(port, "twin"), in_use), (stage("("), "missing"),
                (api(free_port()) + otlp(taken), in_use),
                (f'local.file "f" {{\nfilename = "{self.folder}/none"\n}}\n', "no such file"),
                (api(port).replace("listen_port =", "listen_port = [1] +"), "config.alloy:")]:
            with self.subTest(mistake):
                status, answer = self.alloy.reload(writer([self.first.url]) + mistake)
                self.assertEqual(status, 400)
                self.assertRegex(answer, f"the former configuration goes on.*{reason}")
                self.assertTrue(is_open(port) and is_open(otlp_port))
                self.assertEqual(http(self.alloy.url("/-/healthy"))[0], 200)
        last = json.loads(http(self.alloy.url("/api/v1/configuration"))[1])["last_load"]
        self.assertTrue(last["error"] and not last["applied"])
        metrics = self.alloy.metrics()
        self.assertEqual((metrics[running[0]], metrics["alloy_config_last_load_successful"]), (1, 0))
        self.assertNotIn("node exited", self.alloy.log())
        self.assert_all_arrive_once()
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_source_that_refuses_its_update_leaves_the_writer_its_endpoints(self):
        pods = 'loki.source.kubernetes "k" {\ntargets = []\nforward_to = [loki.write.out.receiver]\nclient {\n%s\n}\n}\n'
        server = self.enter(LogSink()).address
        self.start(pods % f'api_server = "http://{server}"', KEEP)
        status, answer = self.alloy.reload(writer([self.first.url]) + pods % f'kubeconfig_file = "{self.folder}/none"')
        self.assertEqual(status, 400)
        self.assertRegex(answer, "the former configuration goes on.*updating component")
        self.assert_all_arrive_once()
        self.assertEqual(self.alloy.reload(writer([self.first.url]))[0], 200)
        self.assertNotIn(self.second.url, json.dumps(self.alloy.component("loki.write.out")["arguments"]))

    def test_a_writer_keeps_its_queue_when_the_disk_fails_the_next_writer(self):
        self.start(writer([f"{self.enter(LogSink()).url}?copy={i}" for i in range(2)], "second"), KEEP)
        queues = self.alloy.storage / "loki.write.second" / "queue"
        queues.rename(self.folder / "moved")
        queues.touch()
        # With other labels, it needs a new queue.
        second = writer([self.first.url], "second").replace("{\n", '{\nexternal_labels = {a = "b"}\n', 1)
        status, answer = self.alloy.reload(self.source + writer([self.first.url]) + second)
        self.assertEqual(status, 400)
        self.assertRegex(answer, "the former configuration goes on.*not a directory")
        self.assert_all_arrive_once()

    def test_a_writer_that_comes_back_keeps_its_queue_until_the_load_succeeds(self):
        self.start("", KEEP)
        self.assertEqual(self.alloy.reload("")[0], 200)
        self.assertEqual(self.alloy.reload(writer([self.first.url]) + stage("("))[0], 400)
        self.assertEqual(self.alloy.reload(self.both)[0], 200)
        self.assertEqual(self.alloy.metric_sum("loki_write_queue_pending_entries"), 50)
        self.assertEqual(self.alloy.reload(writer([self.first.url]))[0], 200)
        # An endpoint that hasn't failed yet first gets another attempt.
        eventually(lambda: self.alloy.metric_sum("alloy_writer_abandoned_entries_total") == 50)

    def test_a_good_reload_is_applied_during_an_outage_and_hands_ports_over(self):
        port, otlp_port, moved = free_port(), free_port(), free_port()
        self.start(api(port) + otlp(otlp_port), KEEP)
        pipeline = self.source + self.both.replace("200ms", "100ms")
        self.assertEqual(self.alloy.reload(pipeline + api(port, "renamed") + otlp(otlp_port, "renamed")),
                         (200, "config reloaded\n"))
        self.assertEqual(self.alloy.reload(pipeline + api(moved, "renamed") + otlp(port, "renamed"))[0], 200)
        eventually(lambda: is_open(port) and is_open(moved) and not is_open(otlp_port), what="the ports to move")
        self.assertEqual(http(self.alloy.url("/-/healthy"))[0], 200)
        self.assert_all_arrive_once()

    def test_changed_writers_of_all_kinds_are_rehearsed_without_harm(self):
        sink = self.enter(LogSink())
        address = sink.url.split("/")[2]
        writers = "".join([
            f'prometheus.remote_write "w" {{\nendpoint {{\nurl = "{sink.url}"\nremote_timeout = "7s"\n}}\n}}\n',
            f'pyroscope.write "w" {{\nendpoint {{\nurl = "{sink.url}"\nremote_timeout = "7s"\n}}\n}}\n',
            f'otelcol.exporter.otlphttp "w" {{\nclient {{\nendpoint = "{sink.url}"\ntimeout = "7s"\n}}\n}}\n',
            f'otelcol.exporter.otlp "w" {{\ntimeout = "7s"\nclient {{\nendpoint = "{address}"\n}}\n}}\n',
            'otelcol.processor.batch "w" {\ntimeout = "7s"\noutput {\nlogs = [otelcol.exporter.otlp.w.input]\n}\n}\n',
            'otelcol.processor.tail_sampling "w" {\ndecision_wait = "7s"\npolicy {\nname = "a"\ntype = "always_sample"\n}\n'
            "output {\ntraces = [otelcol.exporter.otlp.w.input]\n}\n}\n"])
        alloy = self.enter(Alloy(self.folder, writers, args=KEEP))
        self.assertEqual(alloy.reload(writers.replace("7s", "8s")), (200, "config reloaded\n"))
        self.assertEqual(alloy.stop(), 0)


class LateRefusal(Server):
    """A server for `remotecfg` that fails the third step of a reload, once the test lets it."""

    def __init__(self):
        asked, may_answer = self.asked, self.may_answer = threading.Event(), threading.Event()

        class Handler(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                asked.set()
                may_answer.wait(120)
                self.answer(400, b"")

        super().__init__(Handler)


class KeepWhileUndecided(WithWaitingLines):
    """The components have been updated, and the load is refused some time after that."""

    @contextlib.contextmanager
    def undecided(self, config, *updated):
        with LateRefusal() as server, concurrent.futures.ThreadPoolExecutor(1) as pool:
            last = f'remotecfg {{\nurl = "http://{server.address}"\nname = if true then "a" else [{", ".join(updated)}]\n}}\n'
            reload = pool.submit(self.alloy.reload, config + last)
            try:
                eventually(lambda: server.asked.is_set() or self.assertFalse(reload.done() and reload.result()),
                           what="the last update")
                yield
            finally:
                server.may_answer.set()
            self.assertIn("the former configuration goes on", reload.result()[1])

    def test_a_queue_does_not_go_to_a_changed_address(self):
        self.start("", KEEP)
        other = self.enter(LogSink())
        with self.undecided(self.source + writer([self.first.url, other.url]), "loki.write.out"):
            self.assert_all_arrive_once()
        self.assertEqual(other.requests, 0)
        self.second.status = 503
        with open(self.folder / "app.log", "a") as log:
            log.write("later\n")
        self.assertEqual(self.alloy.reload(self.source + writer([self.first.url, other.url]))[0], 200)
        eventually(lambda: not other.missing(["later"]), what="a good reload to change the address")

    def test_events_of_kubernetes_go_on_from_their_position(self):
        def events(namespaces):
            return (f'otelcol.receiver.k8s_events "e" {{\nauth_type = "kubeConfig"\nnamespaces = {namespaces}\n'
                    "output {\nlogs = [otelcol.exporter.loki.e.input]\n}\n}\n"
                    'otelcol.exporter.loki "e" {\nforward_to = [loki.write.e.receiver]\n}\n' + writer([third.url], "e"))
        server, third = self.enter(KubernetesApi()), self.enter(LogSink())
        kubeconfig = self.folder / "kubeconfig"
        kubeconfig.write_text(json.dumps({"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "k"}}],
                                          "clusters": [{"name": "k", "cluster": {"server": server.url}}]}))
        self.start(events("[]"), [*KEEP, "--stability.level=experimental"], ["env", "-i", f"KUBECONFIG={kubeconfig}"])
        eventually(lambda: any("watch" in path for path in server.requests), what="the watch")
        with self.undecided(self.source + self.both + events('["other"]'), "otelcol.receiver.k8s_events.e"):
            server.put("/api/v1/events", "meanwhile", message="meanwhile")
            eventually(lambda: list(third.lines), what="the event")
        self.assertEqual([path for path in server.requests if "other" in path], [])

    def test_files_that_would_be_no_targets_keep_their_positions(self):
        def filelog(name):
            return (f'otelcol.receiver.filelog "f" {{\ninclude = ["{self.folder}/{name}"]\nstart_at = "beginning"\n'
                    'poll_interval = "20ms"\nattributes = {"loki.format" = "raw"}\n'
                    "output {\nlogs = [otelcol.exporter.loki.f.input]\n}\n}\n"
                    'otelcol.exporter.loki "f" {\nforward_to = [loki.write.f.receiver]\n}\n' + writer([third.url], "f"))
        third = self.enter(LogSink())
        self.start(filelog("app.log"), [*KEEP, "--stability.level=public-preview"])
        with self.undecided(self.source.replace("app.log", "none") + self.both + filelog("none"),
                            "loki.source.file.app", "otelcol.receiver.filelog.f"):
            # A file that is given up is read to its end first.
            for line in ("one", "two", "three"):
                with open(self.folder / "app.log", "a") as log:
                    log.write(line + "\n")
                for sink in (self.first, third):
                    eventually(lambda: not sink.missing([line]), what=line)
        self.assert_all_arrive_once()
        self.assertEqual(third.repeated(), {})

    def test_the_totals_of_a_rule_go_on(self):
        target, sink = self.enter(CountingTarget()), self.enter(Sink())
        config = (f'prometheus.scrape "s" {{\ntargets = [{{__address__ = "{target.address}"}}]\nscrape_interval = "100ms"\n'
                  'scrape_timeout = "100ms"\nforward_to = [prometheus.aggregate.a.receiver]\n}\n'
                  'prometheus.aggregate "a" {\ninterval = "1s"\nforward_to = [prometheus.remote_write.w.receiver]\n'
                  'rule {\nmatch = "up"\nby = ["job"]\nprefix = "former:"\n}\n}\n'
                  f'prometheus.remote_write "w" {{\nendpoint {{\nurl = "{sink.write_url}"\n'
                  'queue_config {\nbatch_send_deadline = "50ms"\n}\n}\n}\n')
        self.alloy = self.enter(Alloy(self.folder, config, args=[*KEEP, "--stability.level=experimental"]))
        eventually(lambda: sink.values("former:up"), what="a result")
        with self.undecided(config.replace("former:", "next:"), "prometheus.aggregate.a"):
            count = len(sink.values("former:up"))
            eventually(lambda: len(sink.values("former:up")) > count + 2, what="more results")
        self.assertEqual(sink.values("next:up"), [])

    def test_processors_keep_what_waits_for_an_output(self):
        port, down = free_port(), self.enter(LogSink())
        down.status = 503

        def processors(*outputs):
            inputs = ", ".join(f"otelcol.exporter.{output}.input" for output in outputs)
            return (f'otelcol.processor.batch "p" {{\ntimeout = "10ms"\noutput {{\ntraces = [{inputs}]\n}}\n}}\n'
                    'otelcol.processor.tail_sampling "p" {\ndecision_wait = "10ms"\npolicy {\nname = "a"\n'
                    f'type = "always_sample"\n}}\noutput {{\ntraces = [{inputs}]\n}}\n}}\n'
                    f'otelcol.receiver.otlp "in" {{\nhttp {{\nendpoint = "127.0.0.1:{port}"\n}}\noutput {{\n'
                    "traces = [otelcol.processor.batch.p.input, otelcol.processor.tail_sampling.p.input]\n}\n}\n")

        def waiting():
            return [self.alloy.metric_sum(name) for name in ("alloy_batch_pending_spans", "otelcol_processor_unsent_items")]

        exporters = (f'otelcol.exporter.otlphttp "down" {{\nclient {{\nendpoint = "http://{down.address}"\n}}\n'
                     "sending_queue {\nenabled = false\n}\nretry_on_failure {\nenabled = false\n}\n}\n"
                     'otelcol.exporter.debug "up" { }\notelcol.exporter.debug "other" { }\n')
        former = exporters + processors("debug.up", "otlphttp.down")
        self.alloy = self.enter(Alloy(self.folder, former, args=[*KEEP, "--stability.level=experimental"]))
        span = {"traceId": "1" * 32, "spanId": "1" * 16, "name": "a"}
        request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/traces", headers={"Content-Type": "application/json"},
                                         data=json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}).encode())
        eventually(lambda: urllib.request.urlopen(request, timeout=60).status == 200)
        eventually(lambda: waiting() == [1, 1], what="the span to wait in both")
        for outputs in (["debug.up"], ["debug.up", "debug.other"]):
            with self.undecided(exporters + processors(*outputs), "otelcol.receiver.otlp.in"):
                pass
        # They are removed, and come back with one output in a load that is refused.
        self.assertEqual(self.alloy.reload(exporters)[0], 200)
        with self.undecided(exporters + processors("debug.up"), "otelcol.receiver.otlp.in"):
            pass
        self.assertEqual(self.alloy.reload(former)[0], 200)
        eventually(lambda: waiting() == [1, 1], what="the span to wait in both again")
        self.assertEqual(self.alloy.reload(exporters + processors("debug.up"))[0], 200)
        eventually(lambda: waiting() == [0, 0], what="a good reload to drop the span")


def note(text):
    return f'discovery.relabel "note" {{\ntargets = [{{text = "{text}"}}]\n}}\n'


class Watch(Story):

    def shows(self, text):
        eventually(lambda: f'"{text}"' in json.dumps(self.alloy.component("discovery.relabel.note")), what=text)

    def test_it_follows_writes_and_renames_but_not_an_emptied_file(self):
        self.alloy = self.enter(Alloy(self.folder, note("first"), args=["--config.watch"]))
        self.alloy.config_path.write_text(note("written"))
        self.shows("written")
        (self.folder / "draft").write_text(note("renamed"))
        os.replace(self.folder / "draft", self.alloy.config_path)
        self.shows("renamed")
        self.alloy.config_path.write_text("// Generated.\n")
        eventually(lambda: "the configuration is empty" in self.alloy.log(), what="a warning")
        self.shows("renamed")
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_file_that_is_being_written_keeps_its_guard(self):
        self.alloy = Alloy(self.folder, "", args=["--config.watch"])
        folder = self.alloy.config_path
        folder.unlink()
        folder.mkdir()
        (folder / "note.alloy").write_text(note("first"))
        (folder / "http.alloy").write_text('http {\n auth {\n basic {\n username = "me"\n password = "pw"\n }\n'
                                           ' filter {\n paths = ["/metrics"]\n }\n }\n}\n')
        self.enter(self.alloy)
        for count, text in enumerate(("", "// Generated.\n"), 1):
            (folder / "http.alloy").write_text(text)
            eventually(lambda: self.alloy.log().count("has lost all its blocks") == count, what="a warning")
            self.assertEqual(http(self.alloy.url("/metrics"))[0], 401)
        self.assertEqual(http(self.alloy.url("/-/reload"), method="POST")[0], 200)
        self.assertEqual(http(self.alloy.url("/metrics"))[0], 200)
        self.assertIn("the guard auth.basic.password has been removed", self.alloy.log())
        (folder / "note.alloy").write_text(note("second"))
        self.shows("second")
        self.assertEqual(self.alloy.stop(), 0)
        self.alloy.start()
        eventually(lambda: "any guard that it had is gone" in self.alloy.log(), what="the warning at a start")

    def test_a_file_that_is_written_in_two_steps_keeps_its_guard(self):
        guard = 'http {\n auth {\n basic {\n username = "me"\n password = "pw"\n }\n filter {\n paths = ["/metrics"]\n }\n }\n}\n'
        self.alloy = self.enter(Alloy(self.folder, note("first") + guard, args=["--config.watch"]))
        self.alloy.config_path.write_text(note("second"))
        eventually(lambda: re.search("the block http is gone|config reloaded", self.alloy.log()), what="the watch")
        self.assertEqual(http(self.alloy.url("/metrics"))[0], 401)
        with open(self.alloy.config_path, "a") as file:
            self.alloy.child.send_signal(signal.SIGHUP)
            eventually(lambda: re.search("and the block http is gone|config reloaded", self.alloy.log()), what="the reload")
            self.assertEqual(http(self.alloy.url("/metrics"))[0], 401)
            file.write(guard)
        self.shows("second")
        self.assertNotIn("has been removed", self.alloy.log())

    def test_it_notices_that_an_emptied_file_is_deleted(self):
        self.alloy = Alloy(self.folder, "", args=["--config.watch"])
        folder = self.alloy.config_path
        folder.unlink()
        folder.mkdir()
        (folder / "note.alloy").write_text(note("first"))
        (folder / "other.alloy").write_text("logging { }\n")
        self.enter(self.alloy)
        (folder / "other.alloy").write_text("")
        eventually(lambda: "has lost all its blocks" in self.alloy.log(), what="a warning")
        (folder / "other.alloy").unlink()
        eventually(lambda: "config reloaded" in self.alloy.log(), what="the reload")

    def test_it_waits_for_a_generator_that_pauses_between_blocks(self):
        self.alloy = self.enter(Alloy(self.folder, note("first"), args=["--config.watch"]))
        with open(self.alloy.config_path, "w", buffering=1) as file:
            file.write(note("second") + "\n")
            eventually(lambda: "still open for writing" in self.alloy.log(), what="the watch to wait")
            self.shows("first")
        self.shows("second")

    def test_a_requested_reload_waits_for_the_generator_too(self):
        self.alloy = self.enter(Alloy(self.folder, note("first")))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with open(self.alloy.config_path, "w", buffering=1) as file:
                file.write("logging {\n")
                reload = pool.submit(http, self.alloy.url("/-/reload"), method="POST")
                concurrent.futures.wait([reload], timeout=0.5)
                file.write("}\n" + note("second"))
            self.assertEqual(reload.result()[0], 200)
        self.shows("second")

    def test_an_import_waits_for_the_generator_of_its_module_and_then_warns(self):
        module = self.folder / "module.alloy"
        with open(module, "w", buffering=1) as file:
            file.write('declare "first" {\n' + note("first") + "}\n")
            self.alloy = self.enter(Alloy(self.folder, f'import.file "m" {{ filename = "{module}" }}\nm.first "x" {{ }}\n'))
            self.assertIn("module.alloy is still open for writing", self.alloy.log())

    def test_it_tries_again_what_was_refused_for_a_missing_file(self):
        self.alloy = self.enter(Alloy(self.folder, note("first"), args=["--config.watch", "--config.on-failure=keep"]))
        late = self.folder / "later" / "token"
        late.parent.mkdir()
        self.alloy.config_path.write_text(note("second") + f'local.file "late" {{\n filename = "{late}"\n}}\n')
        eventually(lambda: "failed to reload config" in self.alloy.log(), what="the refusal")
        late.write_text("here")
        self.shows("second")

    def test_it_follows_a_folder_whose_links_change_as_in_a_config_map(self):
        self.alloy = Alloy(self.folder, "", args=["--config.watch"])
        folder = self.alloy.config_path
        folder.unlink()
        folder.mkdir()

        def publish(text):
            (folder / f"..{text}").mkdir()
            (folder / f"..{text}" / "note.alloy").write_text(note(text))
            (folder / "..data_tmp").symlink_to(f"..{text}")
            os.replace(folder / "..data_tmp", folder / "..data")

        publish("first")
        (folder / "note.alloy").symlink_to("..data/note.alloy")
        self.enter(self.alloy)
        publish("second")
        self.shows("second")
        (folder / "more.alloy").write_text(note("more").replace('"note"', '"more"'))
        eventually(lambda: self.alloy.component("discovery.relabel.more"), what="the new file to be loaded")


MODULE = """
locals {{
  is_on = {is_on}
  names = {names}
}}
declare "pair" {{
  argument "on" {{ }}
  discovery.relabel "inner" {{
    lifecycle {{ enabled = argument.on.value }}
    targets = []
  }}
}}
pair "a" {{ on = locals.is_on }}
discovery.relabel "rules" {{
  targets = []
  dynamic "rule" {{
    for_each = locals.names
    content {{ target_label = rule.value }}
  }}
}}
"""


class Plan(WithWaitingLines):

    def plan(self, config, *flags):
        (self.folder / "next").write_text(config)
        ended = subprocess.run([ALLOY, "plan", f"--endpoint={self.alloy.url('')}", *flags, self.folder / "next"],
                               capture_output=True, text=True, timeout=200)
        return ended.returncode, ended.stdout + ended.stderr

    def test_it_says_what_would_happen_and_changes_nothing(self):
        port, other = free_port(), free_port()
        module = MODULE.format(is_on="true", names='["x"]')
        self.start(api(port) + module)
        same = self.source.replace("= [loki", "= [ // A comment.\nloki").replace("receiver]", "receiver,\n]")
        self.assertEqual(self.plan(same + self.both.replace("50ms", "0.05s") + api(port) + module), (0, "No changes.\n"))
        status, text = self.plan(self.source + writer([self.first.url]) + api(other)
                                 + MODULE.format(is_on="false", names='["y"]') + note("new"))
        self.assertEqual(status, 0, text)
        for line in ("add discovery.relabel.note\n", '    ~ rule[0].target_label = "x" -> "y"\n',
                     f"restart loki.source.api.in: its server starts anew\n    ~ http.listen_port = {port} -> {other}\n",
                     f'    - endpoint[1].url = "{self.second.url}"\n', "remove pair.a/discovery.relabel.inner\n",
                     "1 to add, 2 to change, 1 to restart, 1 to remove.\n",
                     "Data waits in loki.write.out (50 items): what waits for a removed endpoint loses its owner.\n"):
            self.assertIn(line, text)
        text = self.plan((self.source + self.both).replace('"out"', '"new"').replace(".out.", ".new."))[1]
        self.assertIn("~ forward_to = [loki.write.out.receiver] -> [loki.write.new.receiver]", text)
        self.assertNotIn("Data waits", text)
        for config in ("", self.source + self.both.replace(QUICK, QUICK + '\ntenant_id = "other"')):
            self.assertIn("Data waits in loki.write.out (50 items): it loses its owner.", self.plan(config)[1])
        status, text = self.plan('loki.write "a" {\nnonsense = 1\n}\n')
        self.assertEqual(status, 1)
        self.assertIn("next:2:1", text)
        self.assertTrue(is_open(port) and not is_open(other))
        self.assert_all_arrive_once()

    def test_it_shows_the_colon_of_a_loop(self):
        config = 'discovery.relabel "r" { targets = %s }'
        self.alloy = self.enter(Alloy(self.folder, config % "[]"))
        self.assertRegex(self.plan(config % '[for a in [sys.env("A")] : {b = a}]', "--text-only")[1], r"for a in .*\] ?: ")

    def test_its_validation_follows_the_rules_for_clients(self):
        self.alloy = self.enter(Alloy(self.folder, ""))
        scrape = 'prometheus.scrape "s" {\ntargets = []\nforward_to = []\nscrape_interval = %s\n}\n'
        self.assertIn('invalid duration "SOON"', self.plan(scrape % 'string.to_upper("soon")')[1])
        for known in ('string.format("%s", "soon")', '[for a in ["soon"] : a][0]'):
            self.assertIn('invalid duration "soon"', self.plan(scrape % known)[1])
        for unknown in ("constants.hostname", 'sys.env("HOME")'):
            self.assertEqual(self.plan(scrape % unknown, "--text-only")[0], 0, unknown)
        # Each of these loops would take a second.
        numbers = list(range(200))
        loop = f"[for a in {numbers} : [for b in {numbers} : [for c in {numbers} : 1 if false]]]"
        for block in (f'm "s" {{\na = {loop}\n}}\n', scrape % loop):
            blocks = "".join(block.replace('"s"', f'"s{i}"') for i in range(2000))
            self.assertIn("too much work for a plan", self.plan('declare "m" {\nargument "a" { }\n}\n' + blocks)[1])

    def test_it_is_guarded_like_a_reload_and_shows_no_secret(self):
        sink = self.enter(LogSink())
        (self.folder / "password").write_text("hunter-login")
        (self.folder / "file").write_text("hunter-file")
        config = f"""
            http {{
              auth {{
                basic {{
                  username = "admin"
                  password = "hunter-login"
                }}
                filter {{ paths = ["/-/reload"] }}
              }}
            }}
            locals {{ token = "hunter-local" }}
            local.file "f" {{ filename = "{self.folder}/file" }}
            loki.write "out" {{
              endpoint {{
                url          = "{sink.url}?key=hunter-url"
                bearer_token = locals.token
                headers      = {{"X-Api-Key" = "hunter-header"}}
                tenant_id    = "a"
              }}
            }}
            """
        self.alloy = self.enter(Alloy(self.folder, config, wrap=["env", "TENANT=hunter-environment"]))
        self.assertIn("401", self.plan(config)[1])
        login = ["--username=admin", f"--password-file={self.folder}/password"]
        for tenant in ('sys.env("TENANT")', "local.file.f.content"):
            status, text = self.plan(config.replace("hunter", "hunter2").replace('"a"', tenant), *login)
            self.assertEqual(status, 0, text)
            self.assertIn(f'tenant_id = "a" -> {tenant}', text)
            self.assertIn('bearer_token = "..." (another value)', text)
            self.assertNotIn("hunter", text)
        # A condition must not tell a stranger whether a guess is right.
        for guess in ("hunter-environment", "wrong"):
            switched = f'discovery.relabel "g" {{\ntargets = []\nlifecycle {{ enabled = sys.env("TENANT") == "{guess}" }}\n}}\n'
            self.assertIn("add discovery.relabel.g", self.plan(config + switched, "--text-only", *login)[1])


if __name__ == "__main__":
    unittest.main()
