"""Each command that runs a Collector's file has the same rules for guards that are cut off or hollow."""
import base64
import json
import signal
import subprocess
import unittest
import urllib.request

from peers import ALLOY, Process, Story, eventually, free_port, http

SERVICE = """exporters: {debug: {}}
service:
  telemetry: {metrics: {level: none}}
  extensions: [bearertokenauth]
  pipelines: {logs: {receivers: [otlp], exporters: [debug]}}
"""
RECEIVER = "receivers:\n  otlp:\n    protocols:\n      http:\n        endpoint: 127.0.0.1:%d\n"
GUARD = "        auth:\n          authenticator: bearertokenauth\n"
TOKEN = "extensions:\n  bearertokenauth:\n    token: "


class OtelStory(Story):
    def setUp(self):
        super().setUp()
        self.port, self.file = free_port(), self.folder / "c.yaml"
        self.receiver, self.address = RECEIVER % self.port, f"127.0.0.1:{free_port()}"

    def command(self):
        return ["otel", f"--config={self.file}"]

    def start(self, text):
        self.file.write_text(text)
        argv = ["env", "SET=red", "KEY=privatevalue", ALLOY, *self.command(), f"--server.http.listen-addr={self.address}",
                f"--storage.path={self.folder}/data", "--disable-reporting"]
        self.program = self.enter(Process(argv, self.folder, f"p{free_port()}"))
        eventually(lambda: "Alloy is running" in self.program.log(), 60)

    def reload(self, text):
        self.file.write_text(text)
        before = self.program.log().count("config reloaded")
        self.program.child.send_signal(signal.SIGHUP)
        eventually(lambda: self.program.log().count("config reloaded") > before, 60, "the reload")

    def accepts(self, token=None):
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        return eventually(lambda: http(f"http://127.0.0.1:{self.port}/v1/logs", method="POST", headers=headers)[0]) != 401


class References(OtelStory):
    def test_an_error_that_ignores_case_shows_the_reference(self):
        self.start(SERVICE + TOKEN + "a\n" + self.receiver)
        processor = f"processors: {{attributes: {{actions: [{{key: a, action: '${{file:{self.folder}/action}}'}}]}}}}\n"
        self.file.write_text(processor + SERVICE.replace("exporters: [debug]", "processors: [attributes], exporters: [debug]") + TOKEN + "a\n" + self.receiver)
        for value in ("Hunter2: [x", "Zebra"):
            (self.folder / "action").write_text(value)
            shown = http(f"http://{self.address}/-/reload", method="POST")[1]
            self.assertIn('unsupported action "${file:', shown)
            self.assertNotIn(value.lower(), shown.lower())

    def test_the_first_letters_that_a_dead_writer_leaves_in_a_referenced_file_are_no_token(self):
        token = self.folder / "token"
        for setting, start in (("token", ""), ("tokens", "- ")):
            with self.subTest(setting):
                token.write_text(start + "a-token-that-is-long-enough\n")
                text = SERVICE + self.receiver + GUARD + TOKEN.replace(" token:", f" {setting}:") + f"${{file:{token}}}\n"
                self.start(text)
                token.write_text(start + "a")
                self.reload(text)
                self.assertFalse(self.accepts("a"))
                self.assertIn("may be cut off", self.program.log())
                self.assertEqual(self.program.stop(), 0)
                self.start(text)
                self.assertFalse(self.accepts("a"))
                token.write_text(start + "shorter-one:a")
                self.reload(text)
                self.assertTrue(self.accepts("shorter-one:a"))
                self.assertEqual(self.program.stop(), 0)

    def test_a_short_token_without_a_line_end_stays_valid_when_a_long_one_is_revoked(self):
        token = self.folder / "token"
        token.write_text("short")
        text = SERVICE + self.receiver + GUARD + TOKEN.replace(" token:", " tokens:") + f"['${{file:{token}}}', %s]\n"
        self.start(text % "a-token-that-is-long-enough")
        self.reload(text % "")
        self.assertFalse(self.accepts("a-token-that-is-long-enough"))
        self.assertTrue(self.accepts("short"))
        token.write_text("another-token-that-is-long\n")
        self.reload(text % "dev")
        token.write_text("anoth")
        self.reload(text % "dev")
        self.assertEqual([self.accepts("anoth"), self.accepts("dev")], [False, True])
        for content in ("another-token-that-is-long\n", "", "ano"):
            token.write_text(content)
            self.reload(text % "dev")
        self.assertFalse(self.accepts("ano"))

    def test_the_first_letters_that_a_dead_writer_leaves_in_an_htpasswd_file_are_no_password(self):
        def accepts(login):
            headers = {"Content-Type": "application/json", "Authorization": "Basic " + base64.b64encode(login).decode()}
            return eventually(lambda: http(f"http://127.0.0.1:{self.port}/v1/logs", method="POST", headers=headers)[0]) != 401

        users = self.folder / "users"
        users.write_text("u:a-password-that-is-long\n")
        self.start((SERVICE + self.receiver + GUARD).replace("bearertokenauth", "basicauth")
                   + f"extensions: {{basicauth: {{htpasswd: {{file: {users}}}}}}}\n")
        self.assertTrue(accepts(b"u:a-password-that-is-long"))
        users.write_text("u:a")
        self.assertFalse(accepts(b"u:a"))
        with users.open("wb", buffering=0) as file:
            file.write(b"v:other\n")
            self.assertTrue(accepts(b"v:other"))
            file.write(b"u:a")
        self.assertFalse(accepts(b"u:a"))
        users.write_text("u:a\n")
        self.assertTrue(accepts(b"u:a"))

    def test_the_beginning_of_a_token_in_a_file_that_stays_open_does_not_become_valid(self):
        token = self.folder / "token"
        token.write_text("abcdefgh")
        self.start(SERVICE + self.receiver + GUARD + TOKEN + f"${{file:{token}}}\n")
        with token.open("wb", buffering=0) as file:
            file.write(b"h")
            self.program.child.send_signal(signal.SIGHUP)
            eventually(lambda: "is still open for writing" in self.program.log(), 60)
            self.assertEqual((self.accepts("h"), self.accepts("abcdefgh")), (False, True))
            self.assertEqual(self.program.stop(), 0)
            restart = subprocess.run([ALLOY, *self.command(), f"--storage.path={self.folder}/data", "--disable-reporting"],
                                     capture_output=True, text=True, timeout=120, check=False)
            self.assertEqual(restart.returncode, 1)
            self.assertIn("has become shorter", restart.stderr)
        self.start(self.file.read_text())
        self.assertTrue(self.accepts("h"))


class LaterSource(OtelStory):
    def command(self):
        return [*super().command(), f"--config=yaml:receivers::otlp::protocols::http: {self.later}"]

    def test_a_reference_that_replaces_a_guard_is_logged(self):
        (self.folder / "server").write_text(f"endpoint: 127.0.0.1:{self.port}\n...\n")
        self.later = "${file:%s/server}" % self.folder
        self.start(SERVICE + self.receiver + GUARD + TOKEN + "a\n")
        self.assertRegex(self.program.log(), "a later source replaces the section of receiver/otlp: http without its auth")

    def test_a_guard_that_is_removed_by_null_is_a_choice(self):
        self.later = "{auth: null}"
        self.start(SERVICE + self.receiver + GUARD + TOKEN + "a\n")
        self.assertTrue(self.accepts())
        self.assertNotIn("a later source replaces", self.program.log())


class Otel(OtelStory):
    def test_what_is_left_of_a_token_lets_nobody_in(self):
        text = SERVICE + self.receiver + GUARD + TOKEN + "team-%s\n"
        self.start(text % "${env:NOT_SET_ANYWHERE}")
        self.assertFalse(self.accepts("team-"))
        self.assertIn("refuses a credential whose references are all empty", self.program.log())
        for reference, value in (("${env:SET}", "red"), ("${env:NOT_SET_ANYWHERE:-}", ""), ("${env:NOT_SET_ANYWHERE:-b}", "b")):
            self.reload(text % reference)
            self.assertTrue(self.accepts("team-" + value), reference)

    def test_the_value_of_a_variable_is_shown_as_its_reference(self):
        exporter = f"otlphttp: {{endpoint: 'http://127.0.0.1:{free_port()}/${{env:KEY}}'}}"
        self.start(SERVICE.replace("debug: {}", exporter).replace("[debug]", "[otlphttp]") + TOKEN + "a\n" + self.receiver)
        record = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "a"}}]}]}]}
        eventually(lambda: urllib.request.urlopen(urllib.request.Request(
            f"http://127.0.0.1:{self.port}/v1/logs", json.dumps(record).encode(), {"Content-Type": "application/json"})).read())
        eventually(lambda: "/${env:KEY}" in self.program.log())
        pages = [http(f"http://{self.address}/api/v1/{page}")[1] for page in ("components/otelcol.exporter.otlphttp.default?with=values", "overview")]
        self.assertIn("/${env:KEY}", pages[0])
        self.assertNotIn("privatevalue", f"{pages} {self.program.log()}")

    def test_a_slip_around_a_credential_does_not_show_it(self):
        text = self.receiver + TOKEN + "a\n" + SERVICE.replace("debug: {}", "debug: {}, otlphttp: {endpoint: 'http://127.0.0.1:1', %s}").replace(
            "[debug]", "[otlphttp]")
        self.start(text % "compression: none")
        for slip, expected in {"headers: {api-key: *hunter2}": "unknown anchor", "auth: Bearer hunter2": "is not in use",
                               "password:hunter2": "password:xxxxx",
                               r'tls: {cert_file: c, key_file: "-----BEGIN PRIVATE KEY-----\nhunter2"}': "key_file"}.items():
            with self.subTest(slip):
                self.file.write_text(text % slip)
                shown = http(f"http://{self.address}/-/reload", method="POST")[1]
                for page in ("v1/configuration", "v1/overview", "v0/web/components/otelcol.exporter.otlphttp.default"):
                    shown += http(f"http://{self.address}/api/{page}")[1]
                self.assertIn(expected, shown + self.program.log())
                self.assertNotIn("hunter2", shown + self.program.log())

    def test_a_file_that_ends_before_its_guard_opens_nothing(self):
        beginning = SERVICE + TOKEN + "abcdefgh\n" + self.receiver
        self.start(beginning + GUARD)
        self.reload(beginning)
        self.assertFalse(self.accepts())
        self.assertEqual(self.program.stop(), 0)
        self.start(beginning)
        self.assertFalse(self.accepts())
        self.assertIn("may have been cut off", self.program.log())
        self.reload(beginning + "...\n")
        self.assertTrue(self.accepts())

    def test_a_file_that_ends_within_its_token_makes_no_part_of_it_valid(self):
        beginning = SERVICE + self.receiver + GUARD + TOKEN
        self.start(beginning + "abcdefgh")
        for end, is_valid in (("hgfedcba", True), ("h", False), ("hgfedcb", False), ("hg\n", True)):
            self.reload(beginning + end)
            self.assertEqual(self.accepts(end.strip()), is_valid, end)
        self.assertIn("may be cut off within it", self.program.log())


class RunAsGrafanaAlloyConverts(Otel):
    FORMAT = "otelcol"

    def command(self):
        return ["run", self.file, f"--config.format={self.FORMAT}", "--stability.level=experimental"]


class RunAsTheCollector(RunAsGrafanaAlloyConverts):
    FORMAT = "otel"


if __name__ == "__main__":
    unittest.main()
