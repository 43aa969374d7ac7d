"""Tests what clients meet while a reload changes their port, its guard or the account behind it."""
import concurrent.futures
import contextlib
import json
import select
import signal
import socket
import threading
import unittest

from entrance_test import TIMEOUT, post
from http_targets import Quiet, Server
from log_sink import LogSink
from peers import Alloy, Certificate, Story, eventually, free_port, http
from safe_changes_test import KEEP, QUICK, api, is_open, otlp, writer
from sender_shapes_test import SYSLOG, is_listening

PASSWORD = 'http {\nauth {\nbasic {\nusername = "a"\npassword = "b"\n}\n}\n}\n'
# This holds a commit up once the first writer has changed.
AFTER_WRITER = 'declare "pause" {\nargument "after" { }\nSLOW}\npause "a" { after = loki.write.out.receiver }\n'
OUT, OTHER = "loki.write.out.receiver", "loki.write.other.receiver"


def push(port, line):
    return post(port, "/loki/api/v1/raw", line.encode())


def syslog(port, label="in"):
    return (f'loki.source.syslog "{label}" {{\nlistener {{\naddress = "127.0.0.1:{port}"\nprotocol = "udp"\n}}\n'
            "forward_to = [loki.write.out.receiver]\n}\n")


def two_sources(ports, outputs):
    return "".join(api(f"{ports}.{name}", name).replace(OUT, f"{outputs}.{name}") for name in ("own", "other"))


def fetcher(server):
    return f'remote.http "slow" {{\nurl = "http://127.0.0.1:{server.port}"\npoll_timeout = "10m"\npoll_frequency = "1h"\n}}\n'


class Stall(Server):
    """Answers the first requests at once, and the next one when it is released."""

    def __init__(self, at_once, status, body=b""):
        self.reached, self.released = reached, released = threading.Event(), threading.Event()
        free = threading.Semaphore(at_once)

        class Handler(Quiet):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                if not free.acquire(blocking=False):
                    reached.set()
                    released.wait(TIMEOUT)
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)
            do_POST = do_PUT = do_GET
        super().__init__(Handler)


class ChangingHands(Story):
    def setUp(self):
        super().setUp()
        self.sink, self.port = self.enter(LogSink()), free_port()
        self.out = writer([self.sink.url])

    def start(self, config, flags=KEEP):
        self.alloy = self.enter(Alloy(self.folder, config, [*flags, "--stability.level=experimental"]))

    def connect(self, port, request):
        connection = self.enter(socket.create_connection(("127.0.0.1", port), TIMEOUT))
        connection.sendall(request.encode())
        return connection

    @contextlib.contextmanager
    def committing(self, config):
        """Holds a reload in the middle of its commit. The slow block stands where the text has SLOW."""
        stall = self.enter(Stall(0, 200, b'{"auth": {"client_token": "t"}, "data": {"data": {"a": "b"}}}'))
        # Only such a login waits for the commit, because it may work only once.
        slow = f'remote.vault "slow" {{\nserver = "http://127.0.0.1:{stall.port}"\npath = "secret/a"\nauth.approle {{\nrole_id = "r"\nsecret = "s"\n}}\n}}\n'
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reloaded = pool.submit(self.alloy.reload, config.replace("SLOW", slow))
            try:
                self.assertTrue(stall.reached.wait(TIMEOUT))
                yield
            finally:
                stall.released.set()
            self.assertEqual(reloaded.result()[0], 200)

    def test_a_renamed_listener_gets_what_has_come_in_between(self):
        self.start(self.out + api(self.port) + syslog(self.port))
        eventually(lambda: is_listening("udp", self.port))
        with self.committing("SLOW" + self.out + api(self.port, "next") + syslog(self.port, "next")):
            client = self.connect(self.port, "POST /loki/api/v1/raw HTTP/1.0\r\nContent-Length: 6\r\n\r\npushed")
            self.enter(socket.socket(type=socket.SOCK_DGRAM)).sendto((SYSLOG % b"-").strip(), ("127.0.0.1", self.port))
        self.assertIn(b" 204 ", client.recv(100))
        eventually(lambda: not self.sink.missing(["pushed", "t"]))

    def test_a_renamed_receiver_listens_without_keep(self):
        config = ('otelcol.receiver.otlp "%s" {\nhttp { endpoint = "127.0.0.1:%d" }\n'
                  'output { logs = [otelcol.exporter.nop.n.input] }\n}\notelcol.exporter.nop "n" { }')
        self.start(config % ("a", self.port), [])
        self.assertEqual(self.alloy.reload(config % ("b", self.port))[0], 200)
        eventually(lambda: b" 404 " in self.connect(self.port, "GET / HTTP/1.0\r\n\r\n").recv(100))
        self.assertNotIn("failed to start receiver", self.alloy.log())

    def test_a_port_is_free_once_its_listener_has_moved(self):
        self.start(self.out + syslog(self.port))
        eventually(lambda: is_listening("udp", self.port))
        self.assertEqual(self.alloy.reload(self.out + syslog(free_port()))[0], 200)
        eventually(lambda: not is_listening("udp", self.port))

    def test_statsd_keeps_its_connections_when_its_arguments_change(self):
        config = f'prometheus.exporter.statsd "in" {{\nlisten_udp = ""\nlisten_tcp = "127.0.0.1:{self.port}"\ncache_size = 1\n}}\n'
        self.start(config)
        page = self.alloy.url("/api/v0/component/prometheus.exporter.statsd.in/metrics")
        eventually(lambda: is_listening("tcp", self.port))
        client = self.connect(self.port, "before:1|c\naf")
        eventually(lambda: "\nbefore 1" in http(page)[1])
        self.assertEqual(self.alloy.reload(config.replace("size = 1", "size = 2"))[0], 200)
        client.sendall(b"ter:1|c\n")
        eventually(lambda: "\nafter 1" in http(page)[1])

    def test_no_pipeline_changes_while_a_server_is_asked(self):
        other = self.enter(LogSink())
        self.start(self.out + writer([other.url], "other") + api(self.port))
        with self.committing(writer([other.url]) + writer([self.sink.url], "other") + "SLOW" + api(self.port, to="other")):
            self.assertEqual(push(self.port, "own"), 204)
            eventually(lambda: not self.sink.missing(["own"]))
        self.assertFalse(other.lines)

    def test_no_line_meets_writers_that_have_half_swapped_their_labels(self):
        other = self.enter(LogSink())
        self.start(self.out + writer([other.url], "other") + api(self.port) + syslog(self.port) + api(free_port(), "second", "other"))
        eventually(lambda: is_listening("udp", self.port))
        sources = (api(self.port) + syslog(self.port)).replace(".out.", ".other.")
        with self.committing(writer([other.url]) + AFTER_WRITER + writer([self.sink.url], "other") + api(free_port(), "second") + sources):
            client = self.connect(self.port, "POST /loki/api/v1/raw HTTP/1.0\r\nContent-Length: 6\r\n\r\npushed")
            self.enter(socket.socket(type=socket.SOCK_DGRAM)).sendto((SYSLOG % b"-").strip(), ("127.0.0.1", self.port))
        self.assertIn(b" 204 ", client.recv(100))
        eventually(lambda: not self.sink.missing(["pushed", "t"]))
        self.assertFalse(other.lines)

    def swap_writers_behind(self, sources, swap=lambda text: text.replace("OWN", "@").replace("OTHER", "OWN").replace("@", "OTHER")):
        """The text sends from our port to OWN, and from another one to OTHER. A reload swaps the writers' labels."""
        other = self.enter(LogSink())
        text = sources.replace("PORTS", f"own = {self.port}, other = {free_port()}")
        self.start(self.out + writer([other.url], "other") + text.replace("OWN", OUT).replace("OTHER", OTHER))
        swapped = swap(text).replace("OWN", OUT).replace("OTHER", OTHER)
        with self.committing(writer([other.url]) + AFTER_WRITER + writer([self.sink.url], "other") + swapped):
            client = self.connect(self.port, "POST /loki/api/v1/raw HTTP/1.0\r\nContent-Length: 6\r\n\r\npushed")
            # The commit stands still, so a source that runs has ample time to answer.
            self.assertFalse(select.select([client], [], [], 0.3)[0])
        self.assertIn(b" 204 ", client.recv(100))
        eventually(lambda: not self.sink.missing(["pushed"]))
        self.assertFalse(other.lines)

    def test_writers_swap_their_labels_behind_a_local_value(self):
        self.swap_writers_behind("locals {\nports = {PORTS}\nto = {own = OWN, other = OTHER}\n}\n" + two_sources("locals.ports", "locals.to"))

    def test_writers_swap_their_labels_and_sources_take_other_keys_of_a_local_value(self):
        self.swap_writers_behind("locals {\nports = {PORTS}\nto = {own = OWN, other = OTHER}\n}\n" + two_sources("locals.ports", "locals.to"),
                                 lambda text: text.replace("to.own", "@").replace("to.other", "to.own").replace("@", "to.other"))

    def test_writers_swap_their_labels_behind_a_foreach(self):
        self.swap_writers_behind('foreach "f" {\ncollection = [{id = "a", ports = {PORTS}, to = {own = OWN, other = OTHER}}]\nvar = "i"\n'
                                 'id = "id"\ntemplate {\n' + two_sources("i.ports", "i.to") + "}\n}\n")

    def test_writers_swap_their_labels_behind_a_module_whose_export_is_used(self):
        self.swap_writers_behind('declare "m" {\nargument "ports" { }\nargument "to" { }\nexport "name" { value = "m" }\n'
                                 + two_sources("argument.ports.value", "argument.to.value")
                                 + '}\nm "a" {\nports = {PORTS}\nto = {own = OWN, other = OTHER}\n}\nlocals { name = m.a.name }\n')

    def exported_writers(self, other, own="out", others="other", pause="", tenant=""):
        """Returns a module that exports a writer to our sink and one to the other, under these labels."""
        writers = {own: writer([self.sink.url], own).replace("url =", tenant + "url ="), others: writer([other.url], others)}
        return (f'declare "m" {{\n{writers["out"]}{pause}{writers["other"]}export "own" {{ value = loki.write.{own}.receiver }}\n'
                f'export "other" {{ value = loki.write.{others}.receiver }}\n}}\n')

    def test_writers_swap_their_labels_behind_the_exports_of_a_module(self):
        other = self.enter(LogSink())
        users = 'm "a" { }\n' + two_sources("locals.ports", "m.a") + f"locals {{ ports = {{own = {self.port}, other = {free_port()}}} }}\n"
        self.start(self.exported_writers(other) + users)
        with self.committing(self.exported_writers(other, "other", "out", AFTER_WRITER) + users):
            client = self.connect(self.port, "POST /loki/api/v1/raw HTTP/1.0\r\nContent-Length: 6\r\n\r\npushed")
            self.assertFalse(select.select([client], [], [], 0.3)[0])
        self.assertIn(b" 204 ", client.recv(100))
        eventually(lambda: not self.sink.missing(["pushed"]))
        self.assertFalse(other.lines)

    def test_a_source_waits_for_a_swap_that_fails_in_an_imported_module(self):
        other, library, token = self.enter(LogSink()), self.folder / "library", self.folder / "token"
        library.write_text(self.exported_writers(other))
        self.start(f'import.file "l" {{ filename = "{library}" }}\nl.m "a" {{ }}\n' + two_sources("locals.ports", "l.m.a")
                   + f"locals {{ ports = {{own = {self.port}, other = {free_port()}}} }}\n", [])
        reader = f'local.file "f" {{ filename = "{token}" }}\n'
        library.with_suffix(".new").write_text(self.exported_writers(other, "other", "out", reader, "tenant_id = local.file.f.content\n"))
        library.with_suffix(".new").rename(library)
        eventually(lambda: "waiting for l.m.a.own" in self.alloy.component("loki.source.api.own")["health"]["message"])
        eventually(lambda: not is_open(self.port))
        token.write_text("tenant")
        eventually(lambda: push(self.port, "own") == 204)
        eventually(lambda: not self.sink.missing(["own"]))
        self.assertFalse(other.lines)

    def test_a_swap_does_not_need_the_files_of_a_module_with_sources_again(self):
        other, file = self.enter(LogSink()), self.folder / "file"
        file.write_text("a")
        module = (f'declare "m" {{\nargument "to" {{ }}\nlocal.file "f" {{ filename = "{file}" }}\n'
                  + api(self.port).replace(OUT, "argument.to.value") + '}\nm "a" { to = %s }\n' + api(free_port(), "second").replace(OUT, "%s"))
        self.start(self.out + writer([other.url], "other") + module % (OUT, OTHER))
        file.unlink()
        self.assertEqual(self.alloy.reload(writer([other.url]) + writer([self.sink.url], "other") + module % (OTHER, OUT))[0], 200)
        self.assertEqual(push(self.port, "own"), 204)
        eventually(lambda: not self.sink.missing(["own"]))

    def test_a_listener_that_cannot_move_does_not_feed_the_new_tenant_of_its_writer(self):
        taken = self.enter(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        self.start(self.out + api(self.port), [])
        self.assertEqual(self.alloy.reload(self.out.replace("url =", 'tenant_id = "next"\nurl =') + api(taken))[0], 400)
        self.assertFalse(is_open(self.port))

    def swap_ports_and_backends(self, flags, change):
        """Two pipelines take their ports and backends from a file, whose entries change places."""
        other, port, table = self.enter(LogSink()), free_port(), self.folder / "table.json"
        entries = [{"address": f"127.0.0.1:{self.port}", "url": self.sink.url}, {"address": f"127.0.0.1:{port}", "url": other.url}]
        pipeline = (writer(["URL"], "p#").replace('"URL"', "locals.table[#].url") +
                    'loki.source.syslog "p#" {\nlistener { address = locals.table[#].address }\nforward_to = [loki.write.p#.receiver]\n}\n')
        pipelines = pipeline.replace("#", "0") + pipeline.replace("#", "1")
        table.write_text(json.dumps(entries))
        self.start(pipelines + change(table, json.dumps(entries)), flags)
        eventually(lambda: is_open(self.port) and is_open(port))
        has_swapped = threading.Event()
        self.addCleanup(has_swapped.set)

        def send_meanwhile():
            for _ in range(5000):
                with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
                    connection.sendall(b"<14>1 - h a - - - meanwhile\n")
                if has_swapped.wait(0.002):
                    return
        threading.Thread(target=send_meanwhile, daemon=True).start()
        eventually(lambda: not other.missing(["meanwhile"]))
        if (text := change(table, json.dumps(entries[::-1]))).startswith("locals"):
            self.assertEqual(self.alloy.reload(pipelines + text)[0], 200)
        eventually(lambda: f":{port}" in str(self.alloy.component("loki.source.syslog.p0").get("debugInfo")) and
                   f":{self.port}" in str(self.alloy.component("loki.source.syslog.p1").get("debugInfo")))
        self.connect(self.port, "<14>1 - h a - - - own\n")
        self.connect(port, "<14>1 - h a - - - other\n")
        eventually(lambda: not self.sink.missing(["own"]) and not other.missing(["other"]))
        self.assertEqual(set(self.sink.lines), {"own"})

    def test_ports_keep_their_backends_when_a_reload_renumbers_the_pipelines(self):
        self.swap_ports_and_backends([], lambda _, text: f"locals {{ table = encoding.from_json(`{text}`) }}\n")

    def test_ports_keep_their_backends_when_a_file_renumbers_the_pipelines(self):
        def change(table, text):
            table.with_suffix(".new").write_text(text)
            table.with_suffix(".new").rename(table)
            return f'local.file "t" {{ filename = "{table}" }}\nlocals {{ table = encoding.from_json(local.file.t.content) }}\n'
        self.swap_ports_and_backends(KEEP, change)

    def move_with_the_backend(self, source, next_source=None):
        """The source listens on PORT. One reload gives it another port, and its writer another backend."""
        other, port = self.enter(LogSink()), free_port()
        self.start(self.out + source.replace("PORT", str(self.port)))
        self.assertEqual(push(self.port, "own"), 204)
        eventually(lambda: not self.sink.missing(["own"]))
        with self.committing(writer([other.url]) + AFTER_WRITER + (next_source or source).replace("PORT", str(port))):
            self.assertFalse(is_open(self.port))
        self.assertEqual(push(port, "other"), 204)
        eventually(lambda: not other.missing(["other"]))

    def test_a_source_in_a_module_leaves_its_port_before_its_writer_changes(self):
        self.move_with_the_backend('declare "m" {\nargument "port" { }\nargument "to" { }\nlocals { port = argument.port.value }\n'
                                   + api("locals.port").replace(OUT, "argument.to.value") + f'}}\nm "a" {{\nport = PORT\nto = {OUT}\n}}\n')

    def test_the_source_of_a_removed_item_leaves_its_port_before_its_writer_changes(self):
        each = 'foreach "f" {\ncollection = [PORT]\nvar = "port"\ntemplate {\n' + api("port") + "%s\n}\n}\n"
        self.move_with_the_backend(each % "", each % "locals { after = pause.a }")

    def test_a_source_that_gets_a_new_output_leaves_its_port_before_its_writer_changes(self):
        self.move_with_the_backend(api("PORT"), api("PORT").replace(OUT, OUT + ", loki.echo.new.receiver") + 'loki.echo "new" { }\n')

    def test_a_source_leaves_a_port_from_a_table_of_outputs_before_its_writer_changes(self):
        self.move_with_the_backend(f"locals {{ row = {{port = PORT, to = {OUT}}} }}\n" + api("locals.row.port").replace(OUT, "locals.row.to"))

    def test_a_source_that_is_switched_off_leaves_its_port_before_its_writer_changes(self):
        off = api(self.port).replace("forward_to", "lifecycle { enabled = false }\nforward_to")
        self.move_with_the_backend(api("PORT"), off + api("PORT", "next"))

    def test_modules_swap_their_ports_without_keep(self):
        other, port = self.enter(LogSink()), free_port()
        config = (self.out + writer([other.url], "other") + 'declare "m" {\nargument "port" { }\nargument "to" { }\n'
                  + api("argument.port.value").replace(OUT, "argument.to.value")
                  + f'}}\nm "a" {{\nport = %d\nto = {OUT}\n}}\nm "b" {{\nport = %d\nto = {OTHER}\n}}\n')
        self.start(config % (self.port, port), [])
        self.assertEqual(self.alloy.reload(config % (port, self.port))[0], 200)
        self.assertEqual([push(port, "a"), push(self.port, "b")], [204, 204])
        eventually(lambda: not self.sink.missing(["a"]) and not other.missing(["b"]))

    def test_a_source_keeps_its_connections_when_another_of_its_ports_moves_with_its_writer(self):
        source = 'loki.source.syslog "in" {\nlistener { address = "127.0.0.1:%d" }\nlistener { address = "127.0.0.1:%d" }\nforward_to = [' + OUT + "]\n}\n"
        self.start(self.out + source % (self.port, free_port()), [])
        eventually(lambda: is_open(self.port))
        client = self.connect(self.port, "<14>1 - h a - - - before\n")
        eventually(lambda: not self.sink.missing(["before"]))
        changed = self.out.replace("url =", 'batch_size = "2MiB"\nurl =')
        self.assertEqual(self.alloy.reload(changed + source % (self.port, free_port()))[0], 200)
        client.sendall(b"<14>1 - h a - - - after\n")
        eventually(lambda: not self.sink.missing(["after"]))

    def test_a_source_leaves_one_of_its_ports_before_its_writer_gets_another_backend(self):
        other, staying = self.enter(LogSink()), free_port()
        source = 'loki.source.syslog "in" {\nlistener { address = "127.0.0.1:%d" }\nlistener { address = "127.0.0.1:%d" }\nforward_to = [' + OUT + "]\n}\n"
        self.start(self.out + source % (staying, self.port))
        eventually(lambda: is_open(self.port))
        with self.committing(writer([other.url]) + AFTER_WRITER + source % (staying, free_port())):
            self.assertFalse(is_open(self.port))
            self.connect(staying, "<14>1 - h a - - - meanwhile\n")
        eventually(lambda: not other.missing(["meanwhile"]))

    def test_a_receiver_takes_the_port_that_another_leaves_and_says_when_it_gets_none(self):
        receiver = ('otelcol.receiver.otlp "%s" {\nhttp { endpoint = "127.0.0.1:%d" }\noutput { logs = [otelcol.exporter.nop.n.input] }\n}\n')
        nop, port, taken = 'otelcol.exporter.nop "n" { }\n', free_port(), free_port()
        self.start(nop + receiver % ("a", self.port), [])
        config = nop + receiver % ("b", self.port) + receiver % ("a", port)
        self.assertEqual(self.alloy.reload(config)[0], 200)
        self.assertEqual([post(each, "/", b"") for each in (self.port, port)], [404, 404])
        with socket.create_server(("127.0.0.1", taken)):
            self.alloy.reload(config + receiver % ("c", taken))
            eventually(lambda: self.alloy.component("otelcol.receiver.otlp.c")["health"]["state"] == "exited")
        self.assertIn("address already in use", self.alloy.component("otelcol.receiver.otlp.c")["health"]["message"])
        self.assertEqual(http(self.alloy.url("/-/healthy?all"))[0], 500)
        self.alloy.reload(config + receiver % ("c", taken))
        eventually(lambda: http(self.alloy.url("/-/healthy?all"))[0] == 200)

    def test_a_source_waits_for_the_half_of_a_swap_that_has_failed(self):
        self.fail_half_of_a_swap("in")

    def test_a_renamed_source_waits_for_the_half_of_a_swap_that_has_failed(self):
        self.fail_half_of_a_swap("renamed")

    def fail_half_of_a_swap(self, label):
        other, port, token = self.enter(LogSink()), free_port(), self.folder / "token"
        self.start(self.out + writer([other.url], "other") + api(self.port) + api(port, "in_second", "other"), [])
        failing = writer([self.sink.url], "other").replace("url =", "tenant_id = local.file.f.content\nurl =")
        reader = f'local.file "f" {{ filename = "{token}" }}\n'
        sources = api(self.port, label, "other") + api(port, label + "_second")
        self.assertEqual(self.alloy.reload(reader + writer([other.url]) + failing + sources)[0], 400)
        self.assertIn("waiting for loki.write.other", self.alloy.component(f"loki.source.api.{label}")["health"]["message"])
        self.assertEqual(push(port, "second"), 204)
        token.write_text("tenant")
        eventually(lambda: self.alloy.component(f"loki.source.api.{label}")["health"]["state"] == "healthy" and push(self.port, "first") == 204)
        eventually(lambda: not self.sink.missing(["first"]) and not other.missing(["second"]))
        self.assertEqual((list(self.sink.lines), list(other.lines)), (["first"], ["second"]))

    def test_processors_that_change_places_form_no_circle_if_one_fails(self):
        def chain(labels, broken=""):
            outputs = [f"loki.process.{label}.receiver" for label in labels] + [OUT]
            text = self.out + api(self.port).replace(OUT, outputs[0])
            for label, output in zip(labels, outputs[1:]):
                bad = 'stage.regex { expression = "(" }\n' if label == broken else ""
                text += (f'loki.process "{label}" {{\nforward_to = [{output}]\n{bad}'
                         f'stage.static_labels {{\nvalues = {{{label} = "passed"}}\n}}\n}}\n')
            return text
        self.start(chain("abc"), [])
        # The last pair has the mistake in a reload of its own.
        texts = [chain("bac", "a"), chain("abc"), chain("cab", "b"), chain("abc"), chain("abc", "a"), chain("bac", "a"), chain("bac")]
        for number, text in enumerate(texts):
            self.assertEqual(self.alloy.reload(text)[0], 400 if "regex" in text else 200)
            eventually(lambda: push(self.port, str(number)) == 204)
            eventually(lambda: not self.sink.missing([str(number)]))
        for labels in self.sink.labels:
            self.assertEqual(labels.count("passed"), 3, labels)

    def test_a_source_leaves_a_writer_before_that_changes(self):
        other = self.enter(LogSink())
        self.start(self.out + api(self.port))
        with self.committing(writer([other.url]) + AFTER_WRITER + writer([self.sink.url], "new") + api(self.port, to="new")):
            self.assertEqual(push(self.port, "own"), 204)
        eventually(lambda: not self.sink.missing(["own"]))
        self.assertFalse(other.lines)

    def test_a_module_keeps_a_renamed_writer_until_its_users_have_followed(self):
        def config(label, pause=""):
            return (f'declare "m" {{\n{writer([self.sink.url], label)}export "input" {{ value = loki.write.{label}.receiver }}\n}}\nm "a" {{ }}\n'
                    + pause.replace(OUT, "m.a.input") + api(self.port).replace(OUT, "m.a.input"))
        self.start(config("first"))
        with self.committing(config("second", AFTER_WRITER)):
            self.assertEqual(push(self.port, "meanwhile"), 204)
        self.assertEqual(push(self.port, "after"), 204)
        eventually(lambda: not self.sink.missing(["meanwhile", "after"]))
        self.assertEqual(self.sink.repeated(), {})

    def test_a_module_that_changes_by_itself_stops_what_it_has_replaced(self):
        library = self.folder / "library"
        text = 'declare "m" {\n%sexport "input" { value = loki.write.%s.receiver }\n}\n'
        library.write_text(text % (writer([self.sink.url], "first"), "first"))
        self.start(f'import.file "l" {{ filename = "{library}" }}\nl.m "a" {{ }}\n' + api(self.port).replace(OUT, "l.m.a.input"), [])
        self.sink.status = 503
        self.assertEqual(push(self.port, "before"), 204)
        library.with_suffix(".new").write_text(text % (writer([self.sink.url], "second"), "second"))
        library.with_suffix(".new").rename(library)
        eventually(lambda: any("node exited" in line and "loki.write.first" in line for line in self.alloy.log().splitlines()))
        self.sink.status = 204
        self.assertEqual(push(self.port, "after"), 204)
        eventually(lambda: not self.sink.missing(["before", "after"]))

    def test_a_receiver_moves_into_a_running_module(self):
        module = 'declare "m" {\n%s}\nm "a" { }\n'
        self.start(module % self.out + self.out + otlp(self.port), [])
        eventually(lambda: is_open(self.port))
        stall = self.enter(Stall(0, 200))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reloaded = pool.submit(self.alloy.reload, module % (self.out + otlp(self.port)) + 'declare "pause" {\n' + fetcher(stall) + '}\npause "a" { }')
            self.assertTrue(stall.reached.wait(TIMEOUT))
            stall.released.set()
            self.assertEqual(reloaded.result()[0], 200)
        eventually(lambda: b" 404 " in self.connect(self.port, "GET / HTTP/1.0\r\n\r\n").recv(100))
        self.assertNotIn("failed to start receiver", self.alloy.log())

    def test_a_receiver_swaps_its_own_ports(self):
        config = self.out + otlp("%d").replace("output {", 'grpc { endpoint = "127.0.0.1:%d" }\noutput {')
        for flags in ([], KEEP):
            ports = (free_port(), free_port())
            with self.subTest(flags), Alloy(self.folder, config % ports, flags) as alloy:
                eventually(lambda ports=ports: is_open(ports[1]))
                self.assertEqual(alloy.reload(config % ports[::-1])[0], 200)
                eventually(lambda ports=ports: b" 404 " in self.connect(ports[1], "GET / HTTP/1.0\r\n\r\n").recv(100))

    def start_with_failing_processor(self, rest, flags):
        """Returns the text of a processor in front of the writer, which goes on with its former arguments."""
        targets = self.folder / "targets.json"  # Unlike the text of a file, no refusal holds a discovered label back.
        targets.write_text("[]")
        processor = (f'discovery.file "f" {{\nfiles = ["{targets}"]\nrefresh_interval = "100ms"\n}}\nloki.relabel "p" {{\nforward_to = [{OUT}]\n'
                     'max_cache_size = encoding.from_json(try(discovery.file.f.targets[0]["size"], "100"))\n'
                     'rule {\ntarget_label = "team"\nreplacement = locals.team\n}\n}\n')
        self.start(processor + rest, flags)
        targets.write_text(json.dumps([{"targets": ["a:1"], "labels": {"size": "["}}]))
        eventually(lambda: self.alloy.component("loki.relabel.p")["health"]["state"] == "unhealthy")
        return processor

    def test_a_reload_is_refused_if_a_failing_processor_would_miss_its_change(self):
        rest = 'locals { team = "red" }\n' + self.out.replace("url =", "tenant_id = locals.team\nurl =")
        processor = self.start_with_failing_processor(rest, KEEP)
        self.assertEqual(self.alloy.reload(processor + rest.replace("red", "blue"))[0], 400)
        self.assertEqual(self.alloy.reload(processor + rest.replace("50ms", "60ms"))[0], 200)

    def test_a_source_is_renamed_in_front_of_a_failing_processor(self):
        rest = 'locals { team = "red" }\n' + self.out + api(self.port).replace(OUT, "loki.relabel.p.receiver")
        processor = self.start_with_failing_processor(rest, KEEP)
        port = free_port()
        edited = rest.replace("50ms", "60ms").replace('"in"', '"next"').replace(f"= {self.port}", f"= {port}")
        self.assertEqual(self.alloy.reload(processor + edited)[0], 200)
        self.assertEqual(push(port, "own"), 204)
        eventually(lambda: not self.sink.missing(["own"]))

    def test_nobody_can_take_a_new_port_before_the_commit(self):
        self.start(self.out)
        with self.committing("SLOW" + self.out + api(self.port)), self.assertRaises(OSError):
            socket.create_server(("127.0.0.1", self.port)).close()
        self.assertEqual(push(self.port, "own"), 204)

    def test_the_commit_uses_the_texts_that_were_tried_and_follows_them(self):
        self.start("")
        for name in ("added", "changed"):
            stall, path = self.enter(Stall(1, 200)), self.folder / name
            path.write_text("tried")
            user = 'discovery.relabel "r" { targets = [{a = convert.nonsensitive(local.file.f.content)}] }\n'
            self.assertEqual(self.alloy.reload(fetcher(stall) + f'local.file "f" {{ filename = "{path}" }}\n' + user)[0], 200)
            self.assertFalse(stall.reached.is_set())
            eventually(lambda: path.write_text(name) and name in str(self.alloy.component("discovery.relabel.r")["exports"]))

    def test_a_listener_that_cannot_move_does_not_serve_without_its_key(self):
        config = 'loki.source.awsfirehose "a" {\nhttp {\nlisten_address = "127.0.0.1"\nlisten_port = %d\n}\nforward_to = []\n%s\n}'
        taken = free_port()
        holder = self.enter(socket.create_server(("127.0.0.1", taken)))
        self.start(config % (self.port, 'access_key = "k"'), [])
        self.assertEqual(self.alloy.reload(config % (taken, 'access_key = "k"'))[0], 400)
        self.assertEqual(post(self.port, "/awsfirehose/api/v1/push", b"{}"), 401)
        self.assertEqual(self.alloy.reload(config % (taken, ""))[0], 400)
        self.assertFalse(is_open(self.port))
        self.assertIn("address already in use", self.alloy.component("loki.source.awsfirehose.a")["health"]["message"])
        holder.close()
        eventually(lambda: post(taken, "/awsfirehose/api/v1/push", b"{}") == 200)

    def test_a_listener_that_cannot_move_does_not_serve_without_its_new_authority(self):
        own = Certificate(self.folder)
        files = f'cert_file = "{own.cert}"\nkey_file = "{own.key}"\n'
        for config, tls in [
                ('otelcol.receiver.otlp "a" {\nhttp {\nendpoint = "127.0.0.1:%d"\n%s}\n'
                 'output { logs = [otelcol.exporter.nop.n.input] }\n}\notelcol.exporter.nop "n" { }',
                 f'tls {{\n{files}client_ca_file = "{own.cert}"\n}}\n'),
                ('loki.source.syslog "a" {\nlistener {\naddress = "127.0.0.1:%d"\n%s}\nforward_to = []\n}',
                 f'tls_config {{\n{files}ca_file = "{own.cert}"\n}}\n')]:
            port, taken = free_port(), free_port()
            with self.subTest(config), Alloy(self.folder, config % (port, ""), ["--stability.level=experimental"]) as alloy:
                eventually(lambda port=port: is_open(port))
                with socket.create_server(("127.0.0.1", taken)):
                    alloy.reload(config % (taken, tls))
                    eventually(lambda port=port: not is_open(port), what="the former port to close")
                eventually(lambda taken=taken: is_open(taken), what="the new port to open")

    def test_listeners_that_swap_their_labels_go_on_feeding_their_backends(self):
        other, port = self.enter(LogSink()), free_port()
        writers = self.out + writer([other.url], "other")
        self.start(writers + api(self.port, "a") + api(port, "b", "other"), [])
        self.alloy.reload(writers + api(self.port, "b") + api(port, "a", "other"))
        eventually(lambda: push(port, "second") == 204)
        eventually(lambda: push(self.port, "first") == 204)
        eventually(lambda: not self.sink.missing(["first"]) and not other.missing(["second"]))

    def test_the_password_stays_while_a_reload_is_undecided(self):
        stall = self.enter(Stall(0, 500))
        self.start("")
        self.assertEqual(self.alloy.reload(PASSWORD)[0], 200)
        self.alloy.config_path.write_text(f'remotecfg {{ url = "http://127.0.0.1:{stall.port}" }}')
        self.alloy.child.send_signal(signal.SIGHUP)
        self.assertTrue(stall.reached.wait(TIMEOUT))
        self.assertEqual(http(self.alloy.url("/metrics"))[0], 401)
        stall.released.set()

    def test_an_empty_web_page_is_no_remote_configuration(self):
        class Proxy(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.answer(200, b"", "text/html")
        self.start("")
        answer = self.alloy.reload(f'remotecfg {{ url = "http://{self.enter(Server(Proxy)).address}" }}')[1]
        eventually(lambda: "the answer is a web page" in answer + self.alloy.log())

    def test_a_newline_is_no_password(self):
        receiver = ('otelcol.auth.basic "a" {\nusername = "a"\npassword = "\\n"\n}\notelcol.exporter.nop "n" { }\n'
                    f'otelcol.receiver.otlp "a" {{\nhttp {{\nendpoint = "127.0.0.1:{self.port}"\nauth = otelcol.auth.basic.a.handler\n}}\n'
                    "output { logs = [otelcol.exporter.nop.n.input] }\n}\n")
        self.start(receiver)
        self.assertEqual(self.alloy.reload(receiver + PASSWORD.replace('"b"', '"\\n"'))[0], 200)
        for port in (self.alloy.port, self.port):
            self.assertEqual(http(f"http://127.0.0.1:{port}/v1/logs", ("a", "\n"), method="POST",
                                  headers={"Content-Type": "application/x-protobuf"})[0], 401)

    def test_what_cannot_be_opened_refuses_the_reload(self):
        self.start(self.out + api(self.port))
        (self.alloy.storage / "loki.write.blocked").touch()
        missing = self.folder / "no/such"
        for config in (f'otelcol.exporter.file "f" {{ path = "{missing}" }}', f'otelcol.exporter.file "f" {{ path = "{self.folder}" }}',
                       f'otelcol.receiver.fluentforward "f" {{\nendpoint = "unix://{missing}"\noutput {{ logs = [otelcol.exporter.nop.n.input] }}\n}}\n'
                       'otelcol.exporter.nop "n" { }',
                       f'prometheus.exporter.statsd "s" {{\nlisten_udp = ""\nlisten_tcp = ""\nlisten_unixgram = "{missing}"\n}}',
                       writer([self.sink.url], "blocked")):
            status, reason = self.alloy.reload(config)
            self.assertRegex(f"{status} {reason}", "^400 .*directory")
            self.assertTrue(is_open(self.port), config)

    def test_a_new_guard_ends_open_connections_and_streams(self):
        own = Certificate(self.folder)
        for guard, path in [(PASSWORD, "/api/v1/events"),
                            (f'http {{\ntls {{\ncert_file = "{own.cert}"\nkey_file = "{own.key}"\n}}\n}}', "/-/ready")]:
            with self.subTest(path), Alloy(self.folder, "", storage=path.rsplit("/")[-1]) as alloy:
                client = self.connect(alloy.port, f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n")
                self.assertIn(b" 200 ", client.recv(20))
                self.assertEqual(alloy.reload(guard)[0], 200)
                eventually(lambda: client.recv(1 << 20) == b"", what="the end of the connection")

    def test_a_client_that_never_shakes_hands_does_not_hold_up_a_stop(self):
        own = Certificate(self.folder)
        self.start(f'otelcol.receiver.otlp "a" {{\ngrpc {{\nendpoint = "127.0.0.1:{self.port}"\n'
                   f'tls {{\ncert_file = "{own.cert}"\nkey_file = "{own.key}"\n}}\n}}\n'
                   'output { logs = [otelcol.exporter.nop.n.input] }\n}\notelcol.exporter.nop "n" { }')
        eventually(lambda: self.connect(self.port, ""))
        with contextlib.suppress(ConnectionResetError):  # Once this one is refused, the first one has been accepted.
            self.connect(self.port, "no handshake").recv(1)
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_label_that_passes_to_another_account_takes_no_backlog_along(self):
        def account(label, token):
            return writer([self.sink.url], label).replace(QUICK, f'{QUICK}\nbearer_token = "{token}"')
        self.sink.status, other = 503, free_port()
        self.start(account("a", "A") + account("b", "B") + api(self.port, "a", "a") + api(other, "b", "b"))
        self.assertEqual((push(self.port, "of A"), push(other, "of B")), (204, 204))
        eventually(lambda: self.alloy.metric_sum("loki_write_queue_pending_entries") == 2)
        self.assertEqual(self.alloy.reload(account("a", "B") + api(other, "b", "a"))[0], 200)
        eventually(lambda: self.alloy.metric_sum("alloy_writer_abandoned_entries_total") == 1)
        self.sink.status = 204
        eventually(lambda: not self.sink.missing(["of B"]))
        self.assertNotIn("of A", self.sink.lines)


if __name__ == "__main__":
    unittest.main()
