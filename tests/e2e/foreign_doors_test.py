"""Knocks at each guard of doors.txt that a file of Grafana Agent can set, and looks for the values of its variables."""
import io
import json
import os
import pathlib
import re
import subprocess
import unittest
import unittest.mock
import urllib.request
import zipfile

from doors_test import PATHS, DoorStory, put
from peers import ALLOY, BUSY, Alloy, Story, eventually, free_port, http
from safe_changes_test import is_open as is_listening

CONVERT = pathlib.Path(__file__).parents[2] / "src/convert"
ARGUMENTS = "-config.expand-env -enable-features=integrations-next"
STATIC = ["--config.format=static", f"--config.extra-args={ARGUMENTS}", "--stability.level=experimental"]
JOBS = {"loki.source.api": "loki_push_api", "loki.source.gcplog": "gcplog", "loki.source.heroku": "heroku_drain"}
# The Agent has no keys for these. The rest of `http` has a test of its own below.
NOT_IN_THE_AGENT = re.compile(r"/auth$|^http/auth/|^http/tls/client_ca_pem$")
UNSET = "${NOT_SET_ANYWHERE}"


def can_be_converted(door):
    """The converters name the components that they write, except those for `traces`."""
    sources = "".join(path.read_text() for name in ("agent", "promtail", "prometheus") for path in (CONVERT / name).glob("*.cc"))
    is_for_traces = door.signal == "traces" and ("otelcol.receiver." in door.component or "sampling" in door.component)
    return (is_for_traces or f'"{door.component}"' in sources) and not NOT_IN_THE_AGENT.search(door.path)


def as_agent(door):
    """Returns the list that has the door's item, that item, and the path to the guard in it."""
    tls = {"cert_file": str(door.certificate.cert), "key_file": str(door.certificate.key)}
    item, address = {}, f"127.0.0.1:{door.port}"
    if door.component == "faro.receiver":
        return "faro", {"server": {"host": "127.0.0.1", "port": door.port}}, ["server", door.guard]
    if door.component == "loki.source.syslog":
        item = {"job_name": door.label, "syslog": {"listen_address": address, "tls_config": tls}}
        return "logs", item, ["syslog", "tls_config", door.guard.removesuffix("_pem")]
    if door.component in JOBS:
        kind = JOBS[door.component]
        server = {"http_listen_address": "127.0.0.1", "http_listen_port": door.port, "grpc_listen_address": "127.0.0.1",
                  "grpc_listen_port": free_port(), "http_tls_config": tls}
        item = {"job_name": door.label, kind: {"server": server, **({"subscription_type": "push"} if kind == "gcplog" else {})}}
        return "logs", item, [kind, "server", "http_tls_config", door.guard]
    assert door.yaml_path, f"a converter writes {door.component}, so {door.path} needs a case here"
    item = {"name": door.label, "remote_write": [{"endpoint": f"127.0.0.1:{free_port()}", "insecure": True}], "receivers": {}}
    kind, *blocks = door.yaml_path.split("/")
    if kind == "jaegerremotesampling":
        item["receivers"]["zipkin"] = {"endpoint": f"127.0.0.1:{free_port()}"}
        item["jaeger_remote_sampling"] = [{"source": {"contents": "{}"}, "http": door.settings(free_port()),
                                           "grpc": door.settings(free_port()), blocks[0]: door.settings(door.port)}]
        return "traces", item, ["jaeger_remote_sampling", 0, *blocks, "tls", door.guard]
    put(item, ["receivers", kind, *blocks], door.settings(door.port))
    return "traces", item, ["receivers", kind, *blocks, "tls", door.guard]


class Agent(DoorStory):
    def setUp(self):
        super().setUp()
        self.doors = [door for door in self.doors if can_be_converted(door)]

    def text(self, value, levels_up=0):
        """Writes the value for each guard, or for a section around it. Without a value, there are no guards."""
        lists = {"faro": [], "logs": [], "traces": []}
        for door in self.doors:
            name, node, path = as_agent(door)
            lists[name].append(node)
            *around, last = path[:len(path) - levels_up]
            for key in around:
                node = node[key]
            if value is not None:
                node[last] = "VALUE"
        logs = {"name": "a", "clients": [{"url": f"http://127.0.0.1:{free_port()}/"}], "scrape_configs": lists["logs"]}
        config = {"integrations": {"app_agent_receiver_configs": lists["faro"]}, "traces": {"configs": lists["traces"]},
                  "logs": {"positions_directory": str(self.folder), "configs": [logs]}}
        return json.dumps(config, indent=1).replace('"VALUE"', f"{value} ")

    def assert_shut(self):
        def is_open(door):
            return is_listening(door.port) and door.is_open()
        self.assertEqual([door.path for door in self.doors if is_open(door)], [])

    def convert(self, text):
        (self.folder / "agent.yaml").write_text(text)
        return subprocess.run([ALLOY, "convert", "-f", "static", f"--extra-args={ARGUMENTS}", self.folder / "agent.yaml"],
                              capture_output=True, text=True, timeout=60 * BUSY, check=True)

    def test_an_empty_variable_shuts_every_door(self):
        alloy = self.enter(Alloy(self.folder, self.text(None), STATIC, patience=60))
        self.assert_open(self.doors, True)
        for value in (UNSET, f'"{UNSET}"'):
            with self.subTest(value):
                self.assertEqual(alloy.reload(self.text(value))[0], 200)
                self.assert_open(self.doors, False)
                converted = self.convert(self.text(value))
                self.assertEqual(converted.stdout.count('sys.env("")'), len(self.doors))
                self.assertEqual(converted.stderr.count("so it lets nobody in"), len(self.doors))

    def test_an_empty_variable_for_a_section_shuts_every_door(self):
        self.doors = [door for door in self.doors if door.is_tls]
        alloy = self.enter(Alloy(self.folder, self.text(UNSET, 1), STATIC, patience=60))
        self.assertEqual(len(set(re.findall(r"every client is refused.*(door\d+)", alloy.log()))), len(self.doors))
        self.assert_shut()

    def test_an_empty_variable_for_a_whole_server_keeps_its_guard(self):
        # Such a server has its default port, so it is only converted.
        self.doors = [door for door in self.doors if door.component in (*JOBS, "otelcol.receiver.otlp", "otelcol.receiver.zipkin")]
        self.assertEqual(len(re.findall(r'client_ca_file += sys.env\(""\)', self.convert(self.text(UNSET, 2)).stdout)), len(self.doors))
        self.assertIn('api_key', self.convert(f"integrations:\n app_agent_receiver_configs:\n - server: {UNSET}\n").stdout)

    def test_a_variable_that_yaml_reads_as_nothing_is_empty(self):
        _, start = self.faro()
        for value in (" ", "\n", "null", "#Xk29fLq81", "&Xk29fLq81", "!Xk29fLq81"):
            with self.subTest(value), unittest.mock.patch.dict(os.environ, KEY=value):
                self.assertRegex(self.convert(start + "      api_key: ${KEY}\n").stdout, r'api_key += sys.env\(""\)')
        with unittest.mock.patch.dict(os.environ, KEY="#Xk29fLq81"):
            self.assertIn("#Xk29fLq81", self.convert(start + '      api_key: "${KEY}"\n').stdout)

    def test_an_empty_variable_for_the_item_of_faro_shuts_it(self):
        self.assertIn("api_key", self.convert(f"integrations:\n app_agent_receiver_configs:\n - {UNSET}\n").stdout)

    def test_an_empty_variable_beside_a_bare_protocol_shuts_nothing(self):
        start = "traces:\n configs:\n - name: a\n   remote_write: [{endpoint: 'a:1'}]\n   receivers:\n    otlp:\n     protocols:"
        for rest in (f"\n      grpc: # endpoint: {UNSET}\n", ' {grpc: , http: {endpoint: "%s:4318"}}\n' % UNSET, f"\n      grpc:\n      {UNSET}\n"):
            with self.subTest(rest):
                self.assertNotIn("client_ca_file", self.convert(start + rest).stdout)
        self.assertIn("client_ca_file", self.convert(f"{start}\n      grpc:\n       {UNSET}\n").stdout)

    def test_a_shorter_value_of_a_variable_at_the_end_is_no_cut(self):
        door, start = self.faro()
        alloy = self.enter(Alloy(self.folder, start + "      api_key: a-key-that-is-much-longer\n", STATIC))
        self.assertEqual(alloy.reload(start + "      api_key: ${NOT_SET_ANYWHERE:-a-shorter-key}")[0], 200)
        self.assertNotIn("may have been cut off", alloy.log())
        eventually(lambda: is_listening(door.port))

    def test_only_the_tls_settings_of_the_own_server_can_be_set(self):
        self.assertEqual([path for path in PATHS if path.startswith("http/") and not NOT_IN_THE_AGENT.search(path)],
                         ["http/tls/client_auth_type", "http/tls/client_ca_file"])
        for name in ("client_auth_type", "client_ca_file"):
            text = f"server:\n http_tls_config:\n  cert_file: a\n  key_file: b\n  {name}: {UNSET}\n"
            self.assertRegex(self.convert(text).stdout, name + r' += sys.env\(""\)')
        self.assertNotIn("lets nobody in", self.convert(text).stderr)
        self.assertIn("lets nobody in", self.convert(text + "  client_auth_type: RequireAndVerifyClientCert\n").stderr)

    def faro(self):
        [door] = [door for door in self.doors if door.guard == "api_key"]
        # Before its variable is replaced, the first line is no YAML.
        return door, ("server: {log_level: ${NOT_SET_ANYWHERE:-info}}\nintegrations:\n  app_agent_receiver_configs:\n  - instance: a\n"
                      f"    server:\n      host: 127.0.0.1\n      port: {door.port}\n")

    def test_a_key_that_is_written_empty_or_in_part_gets_a_warning(self):
        door, start = self.faro()
        alloy = self.enter(Alloy(self.folder, start + f"      api_key: team-{UNSET}\n", STATIC))
        self.assertIn("what is left is the key", alloy.log())
        self.assertEqual(alloy.reload(start + '      api_key: ""\n')[0], 200)
        self.assert_open([door], True)
        self.assertIn("api_key is empty, so it keeps nobody out", alloy.log())

    def test_a_file_that_is_cut_off_anywhere_in_the_faro_receiver_leaves_it_out(self):
        door, start = self.faro()
        whole = start + "      api_key: long-enough\n"
        with Alloy(self.folder, whole, STATIC) as alloy:
            self.assert_open([door], False)
            # The plan shows what would listen, without taking the default port.
            for end in ("  - ", "instance: a\n", "server:\n"):
                (self.folder / "next").write_text(whole[:whole.rindex(end) + len(end)])
                plan = subprocess.check_output([ALLOY, "plan", f"--endpoint={alloy.url('')}", self.folder / "next"], text=True)
                self.assertRegex(plan, r"(stop|remove) +faro.receiver")
            for end in ("", "      api_key:", "      api_key: lo"):
                self.assertEqual(alloy.reload(start + end)[0], 200)
                eventually(lambda: not is_listening(door.port), what="the receiver to end")
        with Alloy(self.folder, start, STATIC) as alloy:
            self.assertIn("api_key is gone", alloy.log())
            self.assertFalse(is_listening(door.port))
            self.assertEqual(alloy.reload(start + "...\n")[0], 200)
            self.assert_open([door], True)

    def test_a_file_that_is_cut_off_in_the_server_for_sampling_leaves_it_out(self):
        port, own = free_port(), self.certificate
        start = (f"traces:\n  configs:\n  - name: a\n    receivers: {{zipkin: {{endpoint: '127.0.0.1:{free_port()}'}}}}\n"
                 f"    remote_write: [endpoint: '127.0.0.1:{free_port()}']\n    jaeger_remote_sampling:\n    - source: {{contents: '{{}}'}}\n"
                 f"      grpc: {{endpoint: '127.0.0.1:{free_port()}'}}\n      http:\n        endpoint: 127.0.0.1:{port}\n")
        guard = f"        tls: {{cert_file: {own.cert}, key_file: {own.key}, client_ca_file: {own.cert}}}\n"
        alloy = self.enter(Alloy(self.folder, start + guard, STATIC))
        eventually(lambda: is_listening(port), what="the server")
        self.assertEqual(alloy.reload(start)[0], 200)
        self.assertIn("client_ca_file is gone", alloy.log())
        eventually(lambda: not is_listening(port), what="the server to end")


class Variables(Story):
    ENVIRONMENT = ["env", "Q=PRIVATEquery", "K=PRIVATE\\x41key", "MAP={X-Other: PRIVATEmap}", "L=PRIVATElabel", "S=Zq7", "JOB=production"]

    def setUp(self):
        super().setUp()
        self.agent = f"""# Q was PRIVATEquery.
metrics:
  global:
    external_labels: {{a: $L, b: "x${{S}}"}}
    remote_write:
    - url: http://127.0.0.1:{free_port()}/push?license=${{Q}}
      headers: {{X-License: "${{K:-other}}"}}
    - url: http://127.0.0.1:{free_port()}/push
      headers: ${{MAP}}
  configs:
  - name: a
    scrape_configs: [{{job_name: "${{JOB}}", static_configs: [targets: ["127.0.0.1:{free_port()}"]]}}]
"""

    def shown(self, alloy):
        components = [each["localID"] for each in json.loads(http(alloy.url("/api/v0/web/components"))[1])]
        answers = [http(alloy.url(path)) for path in
                   ("/api/v1/configuration", "/metrics", *(f"/api/v0/web/components/{each}" for each in components))]
        self.assertEqual({status for status, _ in answers}, {200})
        with urllib.request.urlopen(alloy.url("/-/support?duration=1"), timeout=60 * BUSY) as answer:
            bundle = zipfile.ZipFile(io.BytesIO(answer.read()))
        return f"{answers} {alloy.log()} " + " ".join(bundle.read(name).decode(errors="replace") for name in bundle.namelist())

    def assert_hidden(self, shown, *references):
        self.assertEqual(re.findall(r".{0,40}(?:PRIVATE|xZq7)", shown), [])
        self.assertEqual([each for each in references if each not in shown], [])

    def test_the_agent_shows_references_instead_of_their_values(self):
        alloy = self.enter(Alloy(self.folder, self.agent, STATIC, wrap=self.ENVIRONMENT))
        self.assert_hidden(self.shown(alloy), "${Q}", "${K}", "${MAP}", "${L}", "x${S}", "prometheus.scrape.metrics_a_production")
        for changed, expected in ((self.agent, False), (self.agent.replace("${Q}", "${Q}&a=b"), True)):
            (self.folder / "next").write_text(changed)
            plan = subprocess.check_output([ALLOY, "plan", f"--endpoint={alloy.url('')}", self.folder / "next"], text=True)
            self.assertEqual("prometheus.remote_write" in plan, expected, plan)
            self.assert_hidden(plan)
        status, answer = alloy.reload(self.agent + "server: {log_level: '${L}'}\n")
        self.assertEqual(status, 400)
        self.assert_hidden(answer + alloy.log(), "${L}")

    def test_a_failed_start_and_a_validation_show_references(self):
        (self.folder / "c").write_text("server:\n  http_tls_config:\n    client_auth_type: ${Q}\n    cert_file: ${L}\n")
        for command in (["validate"], ["run", f"--storage.path={self.folder}/data", f"--server.http.listen-addr=127.0.0.1:{free_port()}"]):
            done = subprocess.run([*self.ENVIRONMENT, ALLOY, *command, *STATIC, self.folder / "c"], capture_output=True, text=True,
                                  timeout=60 * BUSY, check=False)
            self.assertEqual(done.returncode, 1)
            self.assert_hidden(done.stdout + done.stderr, "${Q}")

    def test_prometheus_shows_references_instead_of_its_external_labels(self):
        config = f"global: {{external_labels: {{a: '${{L}}', b: $Q}}}}\nremote_write: [url: 'http://127.0.0.1:{free_port()}/']\n"
        alloy = self.enter(Alloy(self.folder, config, ["--config.format=prometheus"], wrap=self.ENVIRONMENT))
        self.assert_hidden(self.shown(alloy), "${L}", "${Q}")


if __name__ == "__main__":
    unittest.main()
