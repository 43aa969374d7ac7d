"""Checks what `alloy otel` shows and lets in when its sources and references change, hang or are cut off."""
import http.server
import json
import re
import signal
import subprocess
import threading
import unittest
import urllib.error

from collector_test import NO_METRICS, CollectorStory
from peers import ALLOY, Process, eventually, free_port

LOGS = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "sold"}}]}]}]}
BASE = """extensions: {bearertokenauth: {token: abcdefghij}}
exporters: {nop: }
service: {extensions: [health_check, bearertokenauth], pipelines: {logs: {receivers: [otlp], exporters: [nop]}}}
"""
HTTP = "receivers:\n  otlp:\n    protocols:\n      http:\n"
ADDRESS = "        endpoint: 127.0.0.1:${env:PORT}\n"
GUARD = "        include_metadata: true\n        auth:\n          authenticator: bearertokenauth\n"
SET_ADDRESS = "--set=receivers.otlp.protocols.http.endpoint=127.0.0.1:${env:PORT}"


def config(exporter, settings, value="plain", **server):
    return json.dumps({
        "extensions": {"bearertokenauth": {"token": "abcdefghij"}},
        "receivers": {"otlp": {"protocols": {"http": {"endpoint": "127.0.0.1:${env:PORT}", **server}}}},
        "processors": {"attributes": {"actions": [{"key": "k", "value": value, "action": "insert"}]}},
        "exporters": {exporter: settings},
        "service": {"pipelines": {"logs": {"receivers": ["otlp"], "processors": ["attributes"], "exporters": [exporter]}}}})


class Sources(CollectorStory):
    def serve(self, answer):
        """Returns the URL of a server for which `answer()` gives the status and the body."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                if answered := answer():
                    self.send_response(answered[0])
                    self.end_headers()
                    self.wfile.write(answered[1])
            do_POST = do_GET

            def log_message(self, *_):
                pass
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def post_when_it_listens(self):
        eventually(lambda: self.post("logs", LOGS) is None)

    def test_the_debug_exporter_prints_references_as_the_log_does(self):
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        self.run_collector(config("debug", {"verbosity": "detailed"}, key), NO_METRICS)
        self.post_when_it_listens()
        eventually(lambda: "\nTrace ID" in self.collector.log())
        self.assertIn(f"\n     -> k: Str({key})", self.collector.log())

    def refusal_of_logs(self):
        def refusal():
            try:
                self.post("logs", LOGS)
            except urllib.error.HTTPError as error:
                with error:
                    return error.read().decode()
        return eventually(refusal)

    def test_a_sender_learns_no_key_from_the_url_of_a_failing_backend(self):
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        url = f"{self.serve(lambda: None)}/{key}?code=written-PRIVATE"
        direct = {"sending_queue": {"enabled": False}, "retry_on_failure": {"enabled": False}}
        self.run_collector(config("otlphttp", {"logs_endpoint": url, **direct}), NO_METRICS)
        self.assertIn(f"/{key}?code=xxxxx", self.refusal_of_logs())

    def test_a_sender_learns_no_reference_from_a_failing_statement(self):
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        text = json.loads(config("nop", {}).replace('"attributes"', '"transform"'))
        text["processors"]["transform"] = {
            "error_mode": "propagate", "log_statements": [f'set(log.body, Duration(Concat([log.body, " {key}"], "")))']}
        self.run_collector(json.dumps(text), NO_METRICS)
        refusal = self.refusal_of_logs()
        self.assertIn(key, refusal)
        self.assertNotIn("PRIVATE", refusal)

    def test_a_refused_backlog_shows_no_former_value_of_a_reference(self):
        key = f"${{file:{self.write('key', 'hunter2-PRIVATE')}}}"
        status, ui = 503, free_port()
        text = config("otlp_http", {"endpoint": self.serve(lambda: (status, b""))}, key)
        self.run_collector(text, NO_METRICS)
        self.post_when_it_listens()
        self.assertEqual(self.collector.stop(), 0)
        self.write("key", "another-value")
        status = 400
        self.run_collector(text, NO_METRICS, f"--server.http.listen-addr=127.0.0.1:{ui}")

        def examples():
            return [each["example"] for each in json.loads(self.get(ui, "/api/v1/refused")[1])["items"]]
        self.assertEqual(eventually(examples), ["(hidden)"])
        self.post_when_it_listens()
        eventually(lambda: key in "".join(examples()))

    def test_a_failed_download_shows_no_token_of_its_address(self):
        url = self.serve(lambda: None)
        done = subprocess.run([ALLOY, "otel", "validate", f"--config={url}/c.yaml?token=PRIVATE"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("/c.yaml?token=", done.stderr)
        self.assertNotIn("PRIVATE", done.stderr)

    def test_a_mistake_in_a_referenced_statement_shows_no_word_of_it(self):
        text = config("debug", {}).replace("${env:PORT}", "1").replace('"attributes"', '"transform"').replace('"actions"', '"log_statements"')
        text = text.replace('{"key": "k", "value": "plain", "action": "insert"}', '"${env:S}"')
        done = subprocess.run([ALLOY, "otel", "validate", f"--config={self.write('c.yaml', text)}"], env={"S": "set\nPRIVATE_WORD: }"},
                              capture_output=True, text=True, check=False)
        self.assertIn('unexpected token "${env:S}"', done.stderr)

    def test_a_conversion_shows_no_password_of_an_unsupported_reference(self):
        file = self.write("c.yaml", config("debug", {}, "${http://u:PRIVATE@127.0.0.1:1/v}"))
        done = subprocess.run([ALLOY, "convert", "--source-format=otelcol", file], capture_output=True, text=True, check=False)
        self.assertIn("is not supported for uri", done.stderr)
        self.assertNotIn("PRIVATE", done.stderr)

    def test_a_stop_ends_the_download_of_a_reload(self):
        hangs, is_asked, is_over = threading.Event(), threading.Event(), threading.Event()

        def answer():
            if not hangs.is_set():
                return 200, b"{}"
            is_asked.set()
            is_over.wait()
            return None
        url = self.serve(answer)
        self.addCleanup(is_over.set)
        self.run_collector(config("nop", {}), NO_METRICS, f"--config={url}")
        hangs.set()
        self.collector.child.send_signal(signal.SIGHUP)
        eventually(is_asked.is_set)
        self.assertEqual(self.collector.stop(60), 0)
        self.assertIn("context canceled", self.collector.log())

    def test_a_hangup_waits_for_the_first_download(self):
        is_asked, may_answer = threading.Event(), threading.Event()

        def answer():
            is_asked.set()
            may_answer.wait()
            return 200, b"{}"

        def hang_up():
            is_asked.wait()
            eventually(lambda: hasattr(self, "collector"))
            self.collector.child.send_signal(signal.SIGHUP)
            may_answer.set()
        url = self.serve(answer)
        self.addCleanup(may_answer.set)
        threading.Thread(target=hang_up, daemon=True).start()
        self.run_collector(config("nop", {}), NO_METRICS, f"--config={url}")
        eventually(lambda: "config reloaded" in self.collector.log())

    def test_a_source_that_is_cut_off_does_not_erase_the_guard_of_an_earlier_one(self):
        text = config("nop", {}, auth={"authenticator": "bearertokenauth"})
        text = text.replace('"service": {', '"service": {"extensions": ["health_check", "bearertokenauth"], ')
        begin = "receivers:\n  otlp:\n    protocols:\n      http:\n        "
        for end, is_open in ((begin + "auth: null\n", True), (begin + "auth:\n", False), (begin + "auth: # a\n# b\n", False),
                             ("receivers::otlp::protocols::http::auth:\n", False)):
            with self.subTest(end):
                self.run_collector(text + "\n# It names its extensions: [...]", NO_METRICS,
                                   f"--config={self.write('cut.yaml', end)}")
                self.assertEqual(eventually(self.anonymous_status), 200 if is_open else 401)
                self.assertEqual("write null to remove it" in self.collector.log(), not is_open)
                self.collector.stop()

    def anonymous_status(self):
        try:
            self.post("logs", LOGS)
        except urllib.error.HTTPError as refused:
            return refused.code
        return 200

    def load(self, name, text):
        """Returns once the reload has succeeded or failed."""
        def ends():
            return len(re.findall("config reloaded|failed to reload config", self.collector.log()))
        before = ends()
        self.write(name, text)
        self.collector.child.send_signal(signal.SIGHUP)
        eventually(lambda: ends() > before, step=0.002)

    def is_open(self):
        try:
            return self.anonymous_status() == 200
        except OSError:
            return False

    def check_every_prefix(self, name, text, first=0):
        """The file gets longer, as when it is written. Then each cut comes right after the whole."""
        for size in range(first, len(text) + 1):
            self.load(name, text[:size])
            self.assertFalse(self.is_open(), text[:size])
        for size in range(first, len(text), 3):
            self.load(name, text)
            self.load(name, text[:size])
            self.assertFalse(self.is_open(), text[:size])

    def test_no_prefix_of_an_overlay_opens_the_guard_of_the_last_load(self):
        self.run_collector(BASE + HTTP + ADDRESS, NO_METRICS, f"--config={self.write('cut.yaml', HTTP + GUARD)}", SET_ADDRESS)
        self.check_every_prefix("cut.yaml", "# Newer.\n" + HTTP + GUARD)
        self.load("cut.yaml", HTTP + "        cors: {}\n")
        self.assertEqual(self.collector.stop(), 0)
        self.run_collector(BASE + HTTP + ADDRESS, NO_METRICS, f"--config={self.folder}/cut.yaml", SET_ADDRESS)
        self.assertFalse(self.is_open())
        self.load("cut.yaml", HTTP + "        auth: null\n")
        self.assertTrue(self.is_open())

    def test_no_prefix_of_the_only_file_opens_the_guard_of_the_last_load(self):
        self.run_collector(BASE + HTTP + GUARD, NO_METRICS, SET_ADDRESS)
        self.check_every_prefix("c.yaml", BASE + HTTP + GUARD)

    def test_no_prefix_of_a_referenced_section_opens_the_guard_of_the_last_load(self):
        section = self.write("cut.yaml", ADDRESS + GUARD)
        self.run_collector(BASE + HTTP + f"        ${{file:{section}}}", NO_METRICS, SET_ADDRESS)
        self.check_every_prefix("cut.yaml", ADDRESS + GUARD)
        self.collector.stop()
        self.run_collector(BASE + HTTP + f"        ${{file:{self.write('cut.yaml', ADDRESS + GUARD)}}}", NO_METRICS)
        # Without its address, the server would take the default port.
        self.check_every_prefix("cut.yaml", ADDRESS + GUARD, len(ADDRESS))

    def test_an_empty_file_for_a_section_above_the_server_leaves_its_guard_in_memory(self):
        whole = "# Newer.\n" + HTTP + ADDRESS + GUARD
        lines = whole.splitlines(keepends=True)
        for depth in (2, 3):
            with self.subTest(depth=depth):
                text = lines[0] + "".join(lines[depth + 1:])
                reference = "".join(lines[1:depth + 1]) + "  " * depth + f"${{file:{self.write('cut.yaml', text)}}}"
                self.run_collector(BASE + reference, NO_METRICS, f"--storage.path={self.folder}/{depth}")
                for size in range(text.index("http:")):
                    for step in (text, text[:size], text[:text.index(GUARD)]):
                        self.load("cut.yaml", step)
                    self.assertFalse(self.is_open(), text[:size])
                self.collector.stop()

    def test_no_prefix_opens_the_guard_of_an_earlier_source_at_the_first_start(self):
        guarded, cut = f"        ${{file:{self.write('guard.yaml', GUARD)}}}\n", self.folder / "cut.yaml"
        cases = [(GUARD, HTTP + GUARD, [f"--config={cut}"]), (guarded, HTTP + "        cors: {}", [f"--config={cut}"]),
                 (GUARD, GUARD, [f"--config=yaml:{HTTP}        ${{file:{cut}}}"])]
        for base, text, flags in cases:
            self.port = free_port()
            command = ["env", f"PORT={self.port}", ALLOY, "otel", f"--config={self.write('c.yaml', BASE + HTTP + base)}", *flags,
                       NO_METRICS, SET_ADDRESS, "--set=extensions.health_check.endpoint=127.0.0.1:0"]
            for size in range(len(text)):
                cut.write_text(text[:size])
                name = f"{self.port}-{size}"
                with Process([*command, f"--storage.path={self.folder}/{name}"], self.folder, name) as collector:
                    eventually(lambda: "Alloy is running" in collector.log() or not collector.alive(), step=0.005)
                    self.assertFalse(self.is_open(), text[:size])

    def test_an_overlay_that_ends_in_a_bare_key_keeps_the_guard_of_a_later_path(self):
        beginning = HTTP + ADDRESS + "exporters:\n"
        whole = beginning + "  nop: {}\nreceivers::otlp::protocols::http::auth::authenticator: bearertokenauth\n"
        self.run_collector(BASE, NO_METRICS, f"--config={self.write('cut.yaml', whole)}", "--set=exporters.nop={}")
        self.load("cut.yaml", beginning)
        self.assertEqual(self.anonymous_status(), 401)

    def test_a_guard_can_be_deleted_where_its_file_goes_on(self):
        self.run_collector(HTTP + ADDRESS + GUARD + BASE, NO_METRICS, f"--config={self.write('more.yaml', 'connectors:')}")
        self.assertFalse(self.is_open())
        self.load("c.yaml", HTTP + ADDRESS + BASE)
        self.assertTrue(self.is_open())

    def test_a_guard_can_be_deleted_from_a_file_that_ends_with_a_component_without_settings(self):
        rest = BASE.replace("exporters: {nop: }\n", "") + "exporters:\n  nop:\n"
        self.run_collector(HTTP + ADDRESS + GUARD + rest, NO_METRICS)
        self.assertFalse(self.is_open())
        self.load("c.yaml", HTTP + ADDRESS + rest)
        self.assertTrue(self.is_open())

    def test_mistakes_in_the_cors_of_an_extension_are_warnings(self):
        self.run_collector(config("nop", {}), NO_METRICS, "--set=extensions.health_check.cors={origins: [a], max_age: long}",
                           "--set=extensions.health_check.response_headers=[a]")
        self.assertRegex(self.collector.log(), "level=warn.*no counterpart of ..origins")


if __name__ == "__main__":
    unittest.main()
