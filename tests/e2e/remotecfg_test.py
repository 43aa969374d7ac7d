"""Tests remote configuration with a server that is down or sends configurations that can't be
loaded."""
import functools
import http.server
import io
import threading
import unittest
import urllib.request
import zipfile

from http_targets import Server
from peers import Alloy, Story, eventually, free_port, http as ask

GOOD = 'local.file "remote" {\n  filename = "/etc/hostname"\n}\n'
BROKEN = 'local.file "remote" {\n  filename = \n'
FAILING = 'local.file "remote" {\n  filename = "/nowhere"\n}\n'
DETAIL = "/api/v0/web/remotecfg/components/local.file.remote"


def varint(number):
    out = bytearray()
    while number >= 0x80:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes(out) + bytes([number])


class Collector(http.server.BaseHTTPRequestHandler):
    """A configuration server (Connect over HTTP/1.1)."""

    def do_POST(self):
        asked = self.rfile.read(int(self.headers["Content-Length"]))
        procedure = self.path.rsplit("/", 1)[1]
        self.server.calls.append((procedure, asked))
        body = b""
        status = 200
        if procedure == "GetConfig":
            status, body = self.server.configuration(asked)
        self.send_response(status)
        self.send_header("Content-Type", "application/proto")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def configuration(content, name=b"h1"):
    """Returns the response of a server that has this configuration under this hash."""
    content = content.encode()
    return 200, b"\x0a" + varint(len(content)) + content + b"\x12" + varint(len(name)) + name


NOT_MODIFIED = 200, b"\x18\x01"


class RemoteConfiguration(Story):
    def setUp(self):
        super().setUp()
        self.port = free_port()

    def serve(self, content):
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Collector)
        self.server.calls = []
        self.server.content = content
        self.server.configuration = lambda _: configuration(self.server.content)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.addCleanup(self.end_server)

    def end_server(self):
        self.server.shutdown()
        self.server.server_close()

    def config(self, extra=""):
        return (f'remotecfg {{\n  url = "http://127.0.0.1:{self.port}"\n'
                f'  poll_frequency = "10s"\n{extra}}}\n')

    def run_alloy(self):
        self.alloy = self.enter(Alloy(self.folder, self.config()))

    def runs(self):
        return ask(self.alloy.url(DETAIL))[0] == 200

    def is_healthy(self):
        return '"state":"healthy"' in ask(self.alloy.url(DETAIL))[1]

    def reported(self, text):
        return any(text in asked for procedure, asked in list(self.server.calls)
                   if procedure == "GetConfig")

    def test_a_configuration_that_fails_is_reported_and_the_one_before_restored(self):
        self.serve(GOOD)
        self.run_alloy()
        eventually(self.is_healthy, what="the remote configuration to run")
        for content, report in ((BROKEN, b"expected expression"), (FAILING, b"/nowhere")):
            with self.subTest(report):
                self.server.content = content
                # A change of the arguments triggers a request at once.
                extra = '  attributes = {"round" = "%d"}\n' % len(content)
                self.assertEqual(self.alloy.reload(self.config(extra))[0], 200)
                eventually(lambda: self.reported(report), what="the failure to be reported")
                eventually(self.is_healthy, what="the configuration before to be restored")
                eventually(lambda: self.alloy.metrics()["remotecfg_last_load_successful"] == 1,
                           what="that to be counted")
                eventually(lambda: any(name.startswith("remotecfg_refused_hash") for name in self.alloy.metrics()),
                           what="the failed one to be named")
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_cached_configuration_ends_only_two_starts(self):
        is_deadly = threading.Event()

        class Deadly(Collector):
            def do_GET(self):
                if is_deadly.is_set():
                    return alloy.child.kill()
                self.send_response(200)
                self.end_headers()
        target = self.enter(Server(Deadly))
        self.serve(f'remote.http "r" {{\n  url = "http://{target.address}/"\n}}\n')
        alloy = self.alloy = self.enter(Alloy(self.folder, self.config(), ["--config.on-failure=keep"]))
        eventually(lambda: any((alloy.storage / "remotecfg").glob("????????")), what="the configuration to be stored")
        self.assertEqual(alloy.stop(), 0)
        is_deadly.set()
        self.server.content = GOOD
        for _ in range(2):
            alloy.start_only()
            eventually(lambda: not alloy.alive(), what="the start to end")
        alloy.start()
        eventually(self.is_healthy, what="the server's configuration to run")
        self.assertIn("so that is set aside", alloy.log())

    def test_with_keep_a_failed_configuration_is_refused_once_and_named(self):
        self.serve(GOOD)
        self.alloy = self.enter(Alloy(self.folder, self.config(), args=["--config.on-failure=keep"]))
        eventually(self.is_healthy, what="the remote configuration to run")
        self.server.content = FAILING.replace("remote", "other")
        for name in ("a", "b", "c"):  # A change of the arguments triggers a request at once.
            self.assertEqual(self.alloy.reload(self.config(f'  name = "{name}"\n'))[0], 200)
            eventually(lambda: self.server.calls[-1][0] == "GetConfig", what="the server to be asked")
            eventually(lambda: self.reported(b"was refused"), what="the failure to be reported")
        refused = [name for name in self.alloy.metrics() if name.startswith("remotecfg_refused_hash")]
        self.assertTrue(self.reported(refused[0].split('"')[1].encode()))
        self.assertTrue(self.is_healthy())
        self.assertNotIn("node exited", self.alloy.log())
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(self.alloy.log().count("refused the new remote configuration"), 1)

    def test_a_start_with_a_broken_configuration_runs_the_cached_one(self):
        self.serve(GOOD)
        self.run_alloy()
        eventually(self.is_healthy, what="the remote configuration to run")
        self.assertEqual(self.alloy.stop(), 0)
        self.server.content = BROKEN
        self.server.calls.clear()
        self.alloy.start()
        eventually(self.is_healthy, what="the cached configuration to run")
        eventually(lambda: self.reported(b"expected expression"), what="the failure to be reported")
        self.assertEqual(self.alloy.metrics()["remotecfg_last_load_successful"], 0)
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_server_that_comes_up_after_the_start_is_registered_with(self):
        self.serve(GOOD)
        self.run_alloy()
        eventually(self.is_healthy, what="the remote configuration to run")
        self.assertEqual(self.alloy.stop(), 0)
        self.end_server()
        self.alloy.start()
        eventually(self.is_healthy, what="the cached configuration to run")
        self.serve(GOOD)
        eventually(lambda: self.server.calls, 40, "the server to be asked")
        self.assertEqual(self.server.calls[0][0], "RegisterCollector")

    def serve_by_hash(self, answers):
        """Sends these responses first, then "not modified" to clients that have the last
        configuration's hash."""
        self.serve(GOOD)

        def answer(asked):
            if answers:
                return answers.pop(0)
            return NOT_MODIFIED if b"\x1a\x02h2" in asked else configuration(GOOD, b"h2")
        self.server.configuration = answer

    def test_content_that_was_not_used_is_asked_for_again(self):
        other = GOOD.replace("remote", "other")
        for name, answers in {"after a failure": [(503, b""), configuration(GOOD, b"h2")],
                              "changed between two calls": [configuration(other),
                                                            configuration(GOOD, b"h2")]}.items():
            with self.subTest(name):
                self.serve_by_hash(answers)
                self.run_alloy()
                eventually(self.is_healthy, 40, "the remote configuration to run")
                self.assertEqual(self.alloy.stop(), 0)
                self.end_server()

    def test_a_configuration_that_needs_a_server_runs_once_that_is_up(self):
        late = free_port()
        self.serve(f'remote.http "remote" {{\n  url = "http://127.0.0.1:{late}/"\n}}\n')
        content = self.server.content.encode()
        self.server.configuration = lambda asked: (
            NOT_MODIFIED if b"\x1a\x02h1" in asked else configuration(content.decode()))
        self.run_alloy()
        eventually(lambda: self.reported(b"connection refused"), what="the failure to be reported")
        files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=self.folder)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", late), files)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        detail = DETAIL.replace("local.file", "remote.http")
        eventually(lambda: '"state":"healthy"' in ask(self.alloy.url(detail))[1], 40,
                   "the remote configuration to run")

    def test_a_reload_goes_on_with_the_conversation(self):
        self.serve_by_hash([])
        self.run_alloy()
        eventually(lambda: len(self.server.calls) >= 4, what="the conversation to begin")
        before = len(self.server.calls)
        self.assertEqual(self.alloy.reload(self.config('  name = "other"\n'))[0], 200)

        def calls():
            """Returns the calls from the registration on. Before it, the old component may have
            asked once more."""
            procedures = [procedure for procedure, _ in self.server.calls[before:]]
            return self.server.calls[before:][procedures.index("RegisterCollector"):]
        eventually(lambda: len(calls()) >= 2, what="the server to be asked")
        second, asked = calls()[1]
        self.assertEqual(second, "GetConfig")
        self.assertIn(b"\x1a\x02h2", asked)
        self.assertNotIn(b"local.file", asked)

    def test_without_the_block_its_components_end(self):
        self.serve(GOOD)
        self.run_alloy()
        eventually(self.runs, what="the remote configuration to run")
        self.assertEqual(self.alloy.reload("logging { }\n")[0], 200)
        eventually(lambda: not self.runs(), what="the remote configuration to end")
        self.assertEqual(self.alloy.reload(self.config())[0], 200)
        eventually(self.runs, what="the remote configuration to run again")

    def test_its_listener_moves_into_the_file_in_one_reload(self):
        port = free_port()
        source = f'loki.source.api "in" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\nforward_to = []\n}}\n'
        self.serve(GOOD + source)
        for mode in ("keep", "apply"):
            with self.subTest(mode), Alloy(self.folder, self.config(), [f"--config.on-failure={mode}"]) as self.alloy:
                eventually(lambda: ask(f"http://127.0.0.1:{port}/ready")[0] == 200)
                self.assertEqual(self.alloy.reload(source)[0], 200)
                self.assertFalse(self.runs())
                self.assertEqual(ask(f"http://127.0.0.1:{port}/ready")[0], 200)

    def test_the_support_bundle_holds_it(self):
        self.serve(GOOD)
        self.run_alloy()
        eventually(self.runs, what="the remote configuration to run")
        with urllib.request.urlopen(self.alloy.url("/-/support?duration=1"), timeout=1000) as answer:
            bundle = zipfile.ZipFile(io.BytesIO(answer.read()))
        text = bundle.read("alloy-support-bundle/sources/remote-config/remote.alloy").decode()
        self.assertIn('local.file "remote"', text)


if __name__ == "__main__":
    unittest.main()
