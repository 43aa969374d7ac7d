"""Guards stay shut when what they depend on fails or is empty, and secrets aren't shown."""
import base64
import hashlib
import io
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import textwrap
import unittest
import urllib.error
import urllib.request
import zipfile

from peers import ALLOY, BUSY, Alloy, Certificate, Story, eventually, free_port, http

RECEIVER = """
otelcol.receiver.otlp "in" {
  http {
    endpoint = "127.0.0.1:%d"
    auth     = %s
  }
  output {
    logs = [otelcol.processor.batch.end.input]
  }
}

otelcol.processor.batch "end" {
  output { }
}
"""
USERS = """
otelcol.auth.basic "%s" {
  htpasswd {
    file = "%s"
  }
}
"""
PASSWORD = """
http {
  auth {
    basic {
      username = "me"
      password = %s
    }
    filter {
      paths = ["/metrics"]
    }
  }
}
"""


def send(port, login=None):
    """Returns the status with which a receiver answers, or None if nothing listens."""
    headers = {"Content-Type": "application/json"}
    if login:
        headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
    try:
        with urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}/v1/logs", b"{}", headers), timeout=30):
            return 200
    except urllib.error.HTTPError as error:
        return error.code
    except urllib.error.URLError:
        return None


class Guards(Story):
    def test_a_receiver_keeps_its_users_while_the_new_ones_cant_be_read(self):
        port, old, new = free_port(), self.folder / "old", self.folder / "new"
        old.write_text("ann:first\n")
        first = USERS % ("old", old)
        alloy = self.enter(Alloy(self.folder, first + RECEIVER % (port, "otelcol.auth.basic.old.handler")))
        eventually(lambda: send(port, "ann:first") == 200)
        status, _ = alloy.reload(first + USERS % ("new", new) + RECEIVER % (port, "otelcol.auth.basic.new.handler"))
        self.assertEqual((status, send(port), send(port, "ann:first")), (400, 401, 200))
        self.assertIn("waiting for otelcol.auth.basic.new", alloy.component("otelcol.receiver.otlp.in")["health"]["message"])
        new.write_text("bob:second\n")
        eventually(lambda: send(port, "bob:second") == 200, 60, "the new users, without another reload")
        self.assertEqual((send(port), send(port, "ann:first")), (401, 401))

    def test_the_beginning_of_a_password_that_is_being_written_lets_nobody_in(self):
        port, users = free_port(), self.folder / "users"
        users.write_text("ann:first\n")
        self.enter(Alloy(self.folder, USERS % ("u", users) + RECEIVER % (port, "otelcol.auth.basic.u.handler")))
        eventually(lambda: send(port, "ann:first") == 200)
        with users.open("ab", buffering=0) as file:
            file.write(b"bob:s")
            self.assertEqual((send(port, "bob:s"), send(port, "ann:first")), (401, 200))
            file.write(b"econd")
            self.assertEqual(send(port, "bob:second"), 401)
        self.assertEqual(send(port, "bob:second"), 200)

    def test_a_guard_that_turns_out_null_refuses_everybody(self):
        port = free_port()
        alloy = self.enter(Alloy(self.folder, RECEIVER % (port, 'encoding.from_json("null")')))
        self.assertEqual(eventually(lambda: send(port)), 401)
        self.assertEqual(alloy.component("otelcol.receiver.otlp.in")["health"]["state"], "unhealthy")
        self.assertIn("http.auth is set but empty", alloy.log())

    def test_the_password_of_the_http_block_never_becomes_the_empty_one(self):
        alloy = self.enter(Alloy(self.folder, PASSWORD % '"pw"'))

        def statuses():
            return [http(alloy.url("/metrics"), auth=("me", password))[0] for password in ("pw", "")]
        missing = f'local.file "p" {{\n  filename = "{self.folder}/missing"\n}}\n'
        self.assertEqual(alloy.reload(missing + PASSWORD % "local.file.p.content")[0], 400)
        self.assertEqual(statuses(), [200, 401])
        self.assertEqual(alloy.reload(PASSWORD % 'sys.env("NOT_SET_ANYWHERE")')[0], 200)
        self.assertEqual(statuses(), [401, 401])
        self.assertIn("auth.basic.password is set but empty", alloy.log())

    def test_a_filter_that_was_written_for_grafana_alloy_guards_our_own_routes(self):
        config = 'logging { level = "debug" }\n' + (PASSWORD % '"pw"').replace('"/metrics"', '"%s"')
        alloy = self.enter(Alloy(self.folder, config % "/api/v0/web", ["--server.http.enable-graphql", "--stability.level=experimental"]))
        routes = eventually(lambda: re.search(r'serving routes.*paths="([^"]*)"', alloy.log()))[1].split()
        own = [route for route in routes if route.startswith("/api/v1/") and "/ckit/" not in route] + ["/graphql"]

        def guarded():
            return {route for route in own if http(alloy.url(route), method="OPTIONS")[0] == 401}
        reload = "/api/v1/configuration/reload"
        self.assertGreater(len(own), 10)
        self.assertEqual(guarded(), set(own) - {reload})
        self.assertEqual(alloy.reload(config % "/-/reload")[0], 200)
        self.assertEqual(guarded(), {reload})

    def test_an_item_with_a_password_gets_a_hashed_name_and_keeps_its_folder(self):
        items = {"pg://ann:PRIVATE@db/a": "pg___ann_PRIVATE_db_a", "ann:PRIVATE@tcp(db)/": "ann_PRIVATE_tcp_db__",
                 "host=db password=PRIVATE": "host_db_password_PRIVATE", "Server=db;Pwd=PRIVATE": "Server_db_Pwd_PRIVATE"}
        folder = self.folder / "storage/foreach.all"
        for spelled in items.values():
            (folder / f"foreach_{spelled}_1").mkdir(parents=True)
            (folder / f"foreach_{spelled}_1/data").write_text(spelled)
        alloy = self.enter(Alloy(self.folder, f"""foreach "all" {{
            collection = {json.dumps([*items, "nginx:1@sha256:2"])}
            var        = "each"
            template {{
              discovery.relabel "r" {{ targets = [] }}
            }}
        }}""", args=["--stability.level=experimental"]))
        names = {f"foreach_{hashlib.sha256(item.encode()).hexdigest()}_1": spelled for item, spelled in items.items()}
        self.assertCountEqual(alloy.component("foreach.all")["createdModuleIDs"],
                              [f"foreach.all/{name}" for name in (*names, "foreach_nginx_1_sha256_2_1")])
        self.assertEqual({name: (folder / name / "data").read_text() for name in names}, names)
        self.assertNotIn("PRIVATE", alloy.log() + json.dumps(alloy.component("foreach.all")))

    def test_an_item_whose_name_suggests_a_credential_gets_a_hashed_name(self):
        template = 'template {\ndiscovery.relabel "r" { targets = [] }\n}\n}\n'
        alloy = self.enter(Alloy(self.folder, 'foreach "a" {\ncollection = ["PRIVATE"]\nvar = "token"\n' + template
                                 + 'foreach "b" {\ncollection = [{api_key = "PRIVATE"}]\nvar = "each"\nid = "api_key"\n' + template
                                 + 'foreach "c" {\ncollection = [{name = "red"}]\nvar = "token"\nid = "name"\n' + template,
                                 args=["--stability.level=experimental"]))
        hashed = hashlib.sha256(b"PRIVATE").hexdigest()
        for label, name in (("a", hashed), ("b", hashed), ("c", "red")):
            self.assertEqual(alloy.component(f"foreach.{label}")["createdModuleIDs"], [f"foreach.{label}/foreach_{name}_1"])
        self.assertNotIn("PRIVATE", alloy.log())

    def test_different_items_with_one_name_get_a_warning(self):
        config = 'foreach "f" {\ncollection = [%s]\nvar = "each"\ntemplate {\n}\n}\n'
        alloy = self.enter(Alloy(self.folder, config % '"a-b", "a-b", "c"', args=["--stability.level=experimental"]))
        for count, items in enumerate(('"a-b", "a.b"', 'to_secret("a"), to_secret("b")')):
            self.assertEqual(alloy.log().count("different items get the same name") > 0, count > 0)
            before = alloy.log().count("different items get the same name")
            self.assertEqual(alloy.reload(config % items)[0], 200)
            eventually(lambda before=before: alloy.log().count("different items get the same name") > before)

    def test_a_failed_start_shows_no_secrets_around_the_error(self):
        for error in ("no_such_argument = 1", "= ="):
            alloy = Alloy(self.folder, f"""
remote.http "a" {{
  url = "http://ann:PRIVATE@127.0.0.1:{free_port()}/"
  client {{ {error} }}
  headers = {{"Authorization" = "PRIVATE"}} // bearer_token: "PRIVATE"
}}
""")
            with self.subTest(error), alloy.start_only():
                self.assertEqual(alloy.child.wait(60 * BUSY), 1)
                self.assertIn(f"4 |   client {{ {error} }}", alloy.log())
                self.assertNotIn("PRIVATE", alloy.log())

    def test_no_command_shows_a_password_that_is_written_wrongly_or_stands_near_an_error(self):
        config, file = 'remote.http "a" {\nurl = "http://127.0.0.1:1/"\nclient {\n%s\n}\n}\n', self.folder / "wrong.alloy"
        alloy = self.enter(Alloy(self.folder, ""))
        for text in ('bearer_token "839201!x"', "bearer_token `839201!x`", "bearer_token = 83920174", "bearer_token = x839201",
                     'bearer_token = "839201"\nno_such_argument = 1'):
            with self.subTest(text):
                status, shown = alloy.reload(config % text)
                self.assertEqual(status, 400)
                shown += http(alloy.url("/api/v1/configuration"))[1] + alloy.log()
                file.write_text(config % text)
                for form in ("text", "json", "sarif"):
                    done = subprocess.run([ALLOY, "validate", "--strict", f"--format={form}", file],
                                          capture_output=True, text=True, timeout=60 * BUSY, check=False)
                    self.assertEqual(done.returncode, 1)
                    shown += done.stdout + done.stderr
                self.assertNotIn("839201", shown)
        self.assertIn('attribute "url"', alloy.reload('// Set the token "url" here.\nremote.http "a" { }')[1])

    def test_the_arguments_of_a_module_are_hidden_by_their_usual_names(self):
        values = {name: '"PRIVATE"' for name in ("db_pass", "passwd", "pwd", "passphrase", "jwt")}
        values |= {"tokens": '{team = "PRIVATE"}', "auth": '{user = "ann", password = "PRIVATE"}', "bypass": '"cache"',
                   "credentials": '{id = "a", key = "PRIVATE"}'}
        alloy = self.enter(Alloy(self.folder, 'declare "m" {\n' + "".join(f'argument "{name}" {{ }}\n' for name in values) +
                                 '}\nm "a" {\n' + "".join(f"{name} = {value}\n" for name, value in values.items()) + "}\n"))
        shown = json.dumps(alloy.component("m.a"))
        self.assertNotIn("PRIVATE", shown)
        self.assertIn('"ann"', shown)
        self.assertIn('"cache"', shown)

    def test_a_failed_start_of_a_collectors_file_shows_no_value_of_a_variable(self):
        (self.folder / "otel.yaml").write_text("""
receivers: {otlp: {protocols: {http: {endpoint: "127.0.0.1:0"}}}}
processors: {transform: {log_statements: [{context: log, statements: ['set(attributes["k"], "${env:KEY}"']}]}}
exporters: {debug: {}}
service: {pipelines: {logs: {receivers: [otlp], processors: [transform], exporters: [debug]}}}
""")
        done = subprocess.run([ALLOY, "run", "otel.yaml", "--config.format=otelcol", "--stability.level=experimental",
                               "--server.http.listen-addr=127.0.0.1:0", "--disable-reporting"], cwd=self.folder,
                              env={"KEY": "PRIVATE-VALUE"}, capture_output=True, text=True, timeout=60 * BUSY, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("set(attributes", done.stderr)
        self.assertNotIn("PRIVATE", done.stdout + done.stderr)

    def test_no_error_or_label_has_a_part_of_a_malformed_secret(self):
        secret, file = "Hush4n0body", self.folder / "secret"
        reader = f'local.file "s" {{\nfilename = "{file}"\nis_secret = true\n}}\n'
        probe = "modules:\n  m:\n    prober: http\n    http:\n      %s\n"
        for name, argument, text, status in [
                ("mysql", "data_source_name", f"me:{secret}/Q@tcp(127.0.0.1:9)", 400),
                ("blackbox", "targets = []\nconfig", probe % f"bearer_token: *{secret}", 400),
                ("blackbox", "targets = []\nconfig", probe % f"authorization: {secret}", 400),
                ("blackbox", "targets = []\nconfig", probe % f"basic_auth: {{password:{secret}}}", 400),
                ("snmp", "targets = []\nconfig", f"auths:\n  a:\n    community: *{secret}\n", 400),
                ("postgres", "data_source_names", f"password={secret} sslrootcert=file://x", 400),
                ("oracledb", "connection_string", f"me:{secret}@127.0.0.1:9/x", 200)]:
            file.write_text(text)
            with self.subTest(text), Alloy(self.folder, reader) as alloy:
                value = "[local.file.s.content]" if argument.endswith("names") else "local.file.s.content"
                answer = alloy.reload(reader + f'prometheus.exporter.{name} "p" {{\n{argument} = {value}\n}}\n')
                self.assertEqual(answer[0], status)
                self.assertNotIn(secret[:6], f'{answer} {alloy.component(f"prometheus.exporter.{name}.p")} {alloy.log()}')

    def test_no_error_of_a_type_and_no_proxy_shows_a_password(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "HTTPS_PROXY=me:PRIVATE@127.0.0.1:1"]))
        for text in ('loki.write "w" {\nendpoint {\nurl = "http://127.0.0.1:1"\nheaders = {Authorization = ["Bearer PRIVATE"]}\n}\n}',
                     'declare "m" {\nargument "password" { }\n}\nm "a" { password = "PRIVATE" - 1 }'):
            status, answer = alloy.reload(text)
            self.assertEqual(status, 400)
            self.assertNotIn("PRIVATE", answer + alloy.log())
        alloy.reload('loki.write "w" {\nendpoint {\nurl = "you:PRIVATE@127.0.0.1:1"\nproxy_url = "me:PRIVATE@127.0.0.1:1"\n}\n}')
        shown = [http(alloy.url(path))[1] for path in ("/api/v1/configuration", "/api/v0/web/components/loki.write.w")]
        self.assertIn("me:xxxxx@", shown[0])
        self.assertNotIn("PRIVATE", f"{shown} {alloy.log()}")
        with urllib.request.urlopen(alloy.url("/-/support?duration=1"), timeout=60) as answer:
            variables = zipfile.ZipFile(io.BytesIO(answer.read())).read("alloy-support-bundle/alloy-environment.txt")
        self.assertIn(b"HTTPS_PROXY=me:xxxxx@127.0.0.1:1", variables)

    def test_a_variable_that_leaves_a_guard_of_grafana_agent_empty_shuts_its_server(self):
        own = Certificate(self.folder)
        files = f"cert_file: {own.cert}, key_file: {own.key}"
        jobs = ["syslog: {listen_address: '127.0.0.1:%d', tls_config: {%s, ca_file:\n        ${UNSET}\n        }}" % (free_port(), files)]
        for guard in ("client_auth_type: '${UNSET}'", "client_auth_type: RequireAndVerifyClientCert, client_ca_file: '${UNSET}'"):
            jobs.append("loki_push_api: {server: {http_listen_address: 127.0.0.1, http_listen_port: %d, grpc_listen_address: 127.0.0.1, "
                        "grpc_listen_port: %d, http_tls_config: {%s, %s}}}" % (free_port(), free_port(), files, guard))
        server = "\n      loki_push_api: {server: {http_listen_address: 127.0.0.1, http_listen_port: %d, http_tls_config: %s}}"
        for tls in ("${UNSET} ", "\n        ${UNSET}\n        ", "# From the environment.\n        ${UNSET}\n        ",
                    "{%s, client_ca_file: &ca '${UNSET}'}" % files, "{%s, client_ca_file: *ca }" % files):
            jobs.append(server % (free_port(), tls))
        config = (f"logs:\n  positions_directory: {self.folder}\n  configs:\n  - name: a\n    clients: [url: 'http://127.0.0.1:{free_port()}/']\n"
                  "    scrape_configs:\n" + "".join(f"    - {{job_name: j{i}, {job}}}\n" for i, job in enumerate(jobs)))
        alloy = self.enter(Alloy(self.folder, config, ["--config.format=static", "--config.extra-args=-config.expand-env",
                                                       "--config.bypass-conversion-errors"]))
        for name in ("syslog.logs_a_j0", *(f"api.logs_a_j{i}" for i in range(1, 8))):
            self.assertIn("every client is refused", alloy.component("loki.source." + name)["health"]["message"])
        converted = subprocess.run([ALLOY, "convert", "-f", "static", "-b", "--extra-args=-config.expand-env", alloy.config_path],
                                   capture_output=True, text=True, timeout=60, check=True).stdout
        self.assertEqual(len(re.findall(r'client_ca_file += sys.env\(""\)', converted)), 6)

    def test_a_client_ca_of_promtail_without_a_certificate_gets_a_warning(self):
        alloy = self.enter(Alloy(self.folder, f"""positions: {{filename: {self.folder}/positions}}
clients: [url: 'http://127.0.0.1:{free_port()}/']
scrape_configs:
- job_name: a
  loki_push_api: {{server: {{http_listen_address: 127.0.0.1, http_listen_port: {free_port()}, http_tls_config: {{client_ca_file: a}}}}}}
""", ["--config.format=promtail"]))
        self.assertIn("its client CA lets everybody in", alloy.log())

    def test_a_listener_of_promtail_stays_shut_if_its_file_is_cut_off_before_its_guard(self):
        certificate, port = Certificate(self.folder), free_port()
        start = (f"positions: {{filename: {self.folder}/positions}}\nclients: [url: 'http://127.0.0.1:{free_port()}/']\n"
                 f"scrape_configs:\n- job_name: a\n  syslog:\n    listen_address: 127.0.0.1:{port}\n")
        tls = f"    tls_config:\n      cert_file: {certificate.cert}\n      key_file: {certificate.key}\n"
        guard = f"      ca_file: {certificate.cert}\n"

        def listens():
            with socket.socket() as client:
                return client.connect_ex(("127.0.0.1", port)) == 0

        for name, wrap in (("promtail", str), ("static", lambda text: "logs:\n  configs:\n  - name: a\n" + textwrap.indent(text, "    "))):
            with self.subTest(name):
                folder, flags = self.folder / name, [f"--config.format={name}"]
                folder.mkdir()
                with Alloy(folder, wrap(start + tls + guard), flags) as alloy:
                    eventually(listens, what="the listener")
                    alloy.config_path.write_text(wrap(start + tls + f"      ca: {json.dumps(pathlib.Path(certificate.cert).read_text())}\n"))
                    self.assertEqual(http(alloy.url("/-/reload"))[0], 200)
                    self.assertNotIn("the last job is left out", alloy.log())
                    nameless = start.replace("job_name: a\n  ", "")
                    for cut in (start + tls, start[:start.index("- job_name")], nameless, start):
                        alloy.config_path.write_text(wrap(cut))
                        self.assertEqual(http(alloy.url("/-/reload"))[0], 200)
                        eventually(lambda: not listens(), what="the listener to end")
                with Alloy(folder, wrap(start), flags) as alloy:
                    self.assertIn("the last job is left out", alloy.log())
                    self.assertFalse(listens())
                    alloy.config_path.write_text(wrap(start) + "...\n")
                    self.assertEqual(http(alloy.url("/-/reload"))[0], 200)
                    eventually(listens, what="the listener without a guard")

    def test_graphql_shows_references_instead_of_their_values(self):
        config = (f"receivers: {{otlp: {{protocols: {{http: {{endpoint: '127.0.0.1:{free_port()}'}}}}}}}}\n"
                  f"exporters: {{otlphttp: {{endpoint: 'http://127.0.0.1:{free_port()}', headers: {{X-License: '${{env:K}}'}}}}}}\n"
                  "service: {pipelines: {logs: {receivers: [otlp], exporters: [otlphttp]}}}\n")
        flags = ["--config.format=otelcol", "--server.http.enable-graphql", "--stability.level=experimental"]
        alloy = self.enter(Alloy(self.folder, config, flags, wrap=["env", "K=verylongPRIVATE"]))
        query = urllib.request.Request(alloy.url("/graphql"), b'{"query":"{components{arguments}}"}', {"Content-Type": "application/json"})
        with urllib.request.urlopen(query, timeout=60) as answer:
            shown = answer.read().decode()
        self.assertIn("${env:K}", shown)
        self.assertNotIn("PRIVATE", shown)

    def test_a_secret_of_which_only_the_written_part_is_left_gets_a_warning(self):
        config = 'otelcol.auth.bearer "%s" { token = "team-" + sys.env("%s") }\n'
        alloy = self.enter(Alloy(self.folder, config % ("hollow", "NOT_SET_ANYWHERE") + config % ("whole", "PATH")))
        self.assertEqual(re.findall(r"token is only what is written here.*bearer\.(\w+)", alloy.log()), ["hollow"])
        (file := self.folder / "rest").write_text("a")
        alloy.reload(f'local.file "f" {{ filename = "{file}" }}\notelcol.auth.bearer "emptied" {{ token = "team-" + local.file.f.content }}')
        file.write_text("")
        eventually(lambda: re.search(r"token is only what is written here.*bearer.emptied", alloy.log()))

    def test_a_secret_that_a_function_makes_of_nothing_gets_a_warning(self):
        tokens = {"formatted": 'string.format("team-%s", UNSET)', "joined": 'string.join(["team", UNSET], "-")', "hashed": "sha256(UNSET)",
                  "chosen": 'coalesce(UNSET, "a")', "whole": 'string.format("%s%s", UNSET, sys.env("PATH"))',
                  "emptied": '"team-" + string.replace(sys.env("PATH"), sys.env("PATH"), "")', "looked_up": 'sys.env(UNSET + "PATH")',
                  "with_constant": 'string.to_lower("TEAM-") + UNSET'}
        config = "".join(f'otelcol.auth.bearer "{label}" {{ token = {token} }}\n' for label, token in tokens.items())
        alloy = self.enter(Alloy(self.folder, config.replace("UNSET", 'sys.env("NOT_SET_ANYWHERE")'), ["--stability.level=experimental"]))
        self.assertCountEqual(re.findall(r"token is only what is written here.*bearer\.(\w+)", alloy.log()),
                              ["formatted", "joined", "hashed", "emptied", "with_constant"])

    def test_a_start_waits_for_the_writer_of_a_secret(self):
        alloy = Alloy(self.folder, f'local.file "t" {{\nfilename = "{self.folder}/token"\nis_secret = true\n}}\n'
                                   'discovery.relabel "shown" { targets = [{token = convert.nonsensitive(local.file.t.content)}] }')
        with open(self.folder / "token", "wb", buffering=0) as writer:
            writer.write(b"half")
            self.enter(alloy.start_only())
            eventually(lambda: "starting complete graph evaluation" in alloy.log(), step=0.01)
            with self.assertRaises(AssertionError):
                eventually(lambda: "Alloy is running" in alloy.log(), 6 / BUSY)  # A whole line gets 5 s.
            writer.write(b" and half")
        eventually(lambda: "half and half" in json.dumps(alloy.component("discovery.relabel.shown")))

    def test_a_start_with_a_half_written_configuration_does_not_lose_the_password(self):
        guard = 'http {\nauth {\nbasic {\nusername = "me"\npassword = "pw"\n}\nfilter {\npaths = ["/metrics"]\n}\n}\n}\n'
        with Alloy(self.folder, "logging { }\n" + guard) as alloy:
            self.assertEqual(http(alloy.url("/metrics"))[0], 401)
        alloy = Alloy(self.folder, "logging { }\n")
        with open(alloy.config_path, "a"):
            self.enter(alloy.start_only())
            self.assertEqual(alloy.child.wait(60 * BUSY), 1)
        self.assertIn("and the block http is gone; if that is meant, remove", alloy.log())
        with Alloy(self.folder, "logging { }\n") as alloy:
            self.assertEqual(http(alloy.url("/metrics"))[0], 200)
            self.assertIn("the block http of the last run is gone", alloy.log())

    def test_a_start_with_an_emptied_file_does_not_lose_the_password(self):
        guard = 'http {\nauth {\nbasic {\nusername = "me"\npassword = "pw"\n}\nfilter {\npaths = ["/metrics"]\n}\n}\n}\n'
        with Alloy(self.folder, guard):
            pass
        for then in ("restart", "fill", "hang up"):
            with self.subTest(then), Alloy(self.folder, "") as alloy:
                def status(login, alloy=alloy):
                    return http(alloy.url("/metrics"), headers={"Authorization": "Basic " + base64.b64encode(login).decode()})[0]

                self.assertIn("has lost all its blocks, so the server refuses everybody", alloy.log())
                self.assertEqual([status(b":"), status(b"me:pw")], [401, 401])
                if then == "fill":
                    alloy.config_path.write_text(guard)
                    eventually(lambda status=status: status(b"me:pw") == 200, what="the filled file to be loaded")
                    self.assertEqual(status(b":"), 401)
                if then == "hang up":
                    alloy.child.send_signal(signal.SIGHUP)
                    eventually(lambda status=status: status(b":") == 200, what="the requested reload")

    def test_a_start_waits_for_the_late_writer_of_a_named_pipe(self):
        alloy = Alloy(self.folder, "")
        alloy.config_path.unlink()
        os.mkfifo(alloy.config_path)
        self.enter(alloy.start_only())
        with open(eventually(lambda: os.open(alloy.config_path, os.O_WRONLY | os.O_NONBLOCK)), "w") as pipe:
            pipe.write('http {\nauth {\nbasic {\nusername = "me"\npassword = "pw"\n}\nfilter {\npaths = ["/metrics"]\n}\n}\n}\n')
        alloy.wait_ready()
        self.assertEqual(http(alloy.url("/metrics"))[0], 401)

    def test_a_guard_is_remembered_if_it_came_with_a_component_that_fails(self):
        guard = 'http {\nauth {\nbasic {\nusername = "me"\npassword = "pw"\n}\nfilter {\npaths = ["/metrics"]\n}\n}\n}\n'
        with Alloy(self.folder, "logging { }\n") as alloy:
            self.assertEqual(alloy.reload(f'{guard}local.file "f" {{ filename = "{self.folder}/missing" }}\n')[0], 400)
            self.assertEqual(http(alloy.url("/metrics"))[0], 401)
        alloy = Alloy(self.folder, "logging { }\n")
        with open(alloy.config_path, "a"):
            self.enter(alloy.start_only())
            self.assertEqual(alloy.child.wait(60 * BUSY), 1)
        self.assertIn("and the block http is gone", alloy.log())

    def test_errors_of_a_module_do_not_quote_its_secret_text(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "KEY=hunter2PRIVATE"]))
        for wrong in ("filename = %s", 'filename = 1 + "%s"', 'filename = "a"\npoll_frequency = "%s"', 'filename = "a" %s'):
            text = f'`declare "m" {{\nlocal.file "f" {{\n{wrong}\n}}\n}}`'
            status, answer = alloy.reload(f'import.string "i" {{ content = string.format({text}, to_secret(sys.env("KEY"))) }}\ni.m "x" {{ }}')
            self.assertEqual(status, 400)
            self.assertNotIn("PRIVATE", answer + alloy.log())

    def test_a_gap_in_the_text_of_an_import_shuts_the_server_of_an_import_in_it(self):
        server = (f'declare "m" {{\nfaro.receiver "f" {{\nserver {{\nlisten_port = {free_port()}\napi_key = "KEY"\n}}\noutput {{ }}\n}}\n}}')
        (self.folder / "text").write_text(f'declare "m" {{\nimport.string "inner" {{ content = `{server}` }}\ninner.m "x" {{ }}\n}}')
        alloy = self.enter(Alloy(self.folder, f"""
            local.file "t" {{ filename = "{self.folder}/text" }}
            import.string "outer" {{ content = string.replace(local.file.t.content, "KEY", sys.env("UNSET")) }}
            outer.m "x" {{ }}"""))
        self.assertIn("api_key is set but empty, so every client is refused", alloy.log())

    def test_a_gap_shuts_the_server_on_every_way_to_the_text_of_an_import(self):
        server = f'declare "m" {{\nfaro.receiver "f" {{\nserver {{\nlisten_port = {free_port()}\napi_key = "KEY"\n}}\noutput {{ }}\n}}\n}}'
        imported = 'import.string "i" { content = %s }\ni.m "a" { }\n'
        filled = 'string.replace(%s, "KEY", sys.env("UNSET"))'
        text = filled % json.dumps(server)
        escaped = 'import.string "j" { content = %s }\ndeclare "m" {\nj.m "x" { }\n}' % json.dumps(server)
        for way, config in (("export", 'declare "r" {\nexport "text" { value = %s }\n}\nr "t" { }\n' % text + imported % "r.t.text"),
                            ("item", 'foreach "f" {\ncollection = [%s]\nvar = "t"\nhash_string_id = true\ntemplate {\n%s}\n}' % (text, imported % "t")),
                            ("loop", imported % ('string.join([for n in ["UNSET"] : %s], "")' % text.replace('"UNSET"', "n"))),
                            ("escaped", imported % (filled % json.dumps(escaped)))):
            (folder := self.folder / way).mkdir()
            with self.subTest(way), Alloy(folder, config, ["--stability.level=experimental"]) as alloy:
                eventually(lambda alloy=alloy: "api_key is " in alloy.log())
                self.assertIn("api_key is set but empty, so every client is refused", alloy.log())

    def test_a_loop_over_literals_leaves_no_gap_in_the_text_of_an_import(self):
        server = f'declare "NAME" {{\nfaro.receiver "f" {{\nserver {{\nlisten_port = {free_port()}\napi_key = ""\n}}\noutput {{ }}\n}}\n}}\n'
        content = f'string.join([for n in ["m", "k"] : string.replace({json.dumps(server)}, "NAME", n)], "")'
        alloy = self.enter(Alloy(self.folder, f'import.string "i" {{ content = {content} }}\ni.m "a" {{ }}'))
        eventually(lambda: "api_key is " in alloy.log())
        self.assertIn("keeps nobody out", alloy.log())

    def test_an_error_quotes_no_word_of_a_secret_document_on_one_line(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "TEXT=auths: {a: {version: 3, username: u, password: ab,hunter2PRIVATE}}"]))
        status, answer = alloy.reload('prometheus.exporter.snmp "a" {\nconfig = to_secret(sys.env("TEXT"))\ntargets = []\n}')
        self.assertEqual(status, 400)
        self.assertIn("field *** not found", answer)
        self.assertNotIn("PRIVATE", answer + alloy.log())

    def test_an_error_quotes_neither_the_end_nor_a_line_of_a_variable(self):
        pattern = r'replace_pattern(log.body, "a=${env:K}\\s", "")'
        for statement, value in ((pattern, "x[Zq77PRIVATE"), (pattern, "x[]Zq77PRIVATE"), (pattern, r"x[a\\]Zq77PRIVATE"),
                                 ("set(log.body, ${env:K})", "One1\nZq77PRIVATE\n")):
            (file := self.folder / "c.yaml").write_text(
                f"receivers: {{otlp: {{protocols: {{http: {{}}}}}}}}\nprocessors: {{transform: {{log_statements: ['{statement}']}}}}\nexporters: {{nop: {{}}}}\n"
                "service: {pipelines: {logs: {receivers: [otlp], processors: [transform], exporters: [nop]}}}\n")
            done = subprocess.run([ALLOY, "otel", "validate", f"--config={file}"], env={"K": value}, capture_output=True, text=True, timeout=60, check=False)
            self.assertIn("${env:K}", done.stderr)
            self.assertNotIn("PRIVATE", done.stderr)

    def test_a_key_that_is_only_a_line_end_refuses_a_tried_reload(self):
        source = (f'loki.source.awsfirehose "f" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {free_port()}\n}}\n'
                  'forward_to = []\naccess_key = sys.env("%s")\n}\n')
        alloy = self.enter(Alloy(self.folder, source % "GOOD", ["--config.on-failure=keep"], wrap=["env", "GOOD=key", "BAD=\n"]))
        status, answer = alloy.reload(source % "BAD")
        self.assertEqual(status, 400)
        self.assertIn("access_key is set but empty", answer)

    def test_half_a_word_is_not_exported_even_if_it_is_no_secret(self):
        self.assert_waits_for_the_rest(b"latter")

    def test_half_a_password_in_a_list_of_users_is_not_exported(self):
        self.assert_waits_for_the_rest(b"ann:first\nbob:latter")

    def assert_waits_for_the_rest(self, beginning):
        with open(self.folder / "token", "wb", buffering=0) as writer:
            alloy = self.enter(Alloy(self.folder, f'local.file "t" {{ filename = "{self.folder}/token" }}'))
            writer.write(beginning)
            with self.assertRaises(AssertionError):
                eventually(lambda: "latter" in json.dumps(alloy.component("local.file.t")), 3 / BUSY)  # Other texts get 2 s.
            writer.write(b"-end\n")
            eventually(lambda: "latter-end" in json.dumps(alloy.component("local.file.t")))

    def test_a_udp_listener_whose_guard_is_empty_does_not_listen(self):
        alloy = self.enter(Alloy(self.folder, f'loki.source.syslog "s" {{\nforward_to = []\nlistener {{\nprotocol = "udp"\n'
                                              f'address = "127.0.0.1:{free_port()}"\ntls_config {{ ca_file = sys.env("UNSET") }}\n}}\n}}'))
        eventually(lambda: "its guard is set but empty" in alloy.log())
        self.assertIn("UDP has no TLS", alloy.log())

    def test_hidden_arguments_are_shown_nowhere(self):
        alloy = self.enter(Alloy(self.folder, f"""
otelcol.auth.basic "users" {{
  htpasswd {{
    inline = "ann:PRIVATE"
  }}
}}

otelcol.auth.oauth2 "token" {{
  client_id       = "a"
  client_secret   = "PRIVATE"
  token_url       = "http://127.0.0.1:{free_port()}/token?k=PRIVATE"
  endpoint_params = {{"assertion" = ["PRIVATE"]}}
}}

otelcol.extension.health_check "check" {{
  endpoint         = "127.0.0.1:{free_port()}"
  response_headers = {{"Set-Cookie" = "PRIVATE"}}
}}

prometheus.exporter.self "own" {{ }}

declare "ship" {{
  argument "password" {{ }}
  argument "servers" {{ }}
}}

ship "a" {{
  password = "PRIVATE"
  servers  = [{{api_token = "PRIVATE", key = "public", params = {{token = ["PRIVATE"]}}}}, "http://ann:PRIVATE@host/"]
}}

prometheus.scrape "own" {{
  targets         = prometheus.exporter.self.own.targets
  forward_to      = [prometheus.remote_write.out.receiver]
  scrape_interval = "1s"
  scrape_timeout  = "1s"
}}

prometheus.scrape "down" {{
  targets         = [{{"__address__" = "127.0.0.1:{free_port()}"}}]
  params          = {{"token" = ["PRIVATE"], "module" = ["public"]}}
  forward_to      = []
  scrape_interval = "1s"
  scrape_timeout  = "1s"
}}

prometheus.remote_write "out" {{
  endpoint {{
    url = "http://127.0.0.1:{free_port()}/push?api_key=PRIVATE"

    queue_config {{
      batch_send_deadline = "100ms"
    }}
  }}
}}
""", args=["--server.http.enable-graphql", "--stability.level=experimental",
           "--cluster.discover-peers=provider=digitalocean tag_name=a api_token=PRIVATE"]))
        eventually(lambda: "api_key=" in alloy.log(), 60, "a failed request in the log")
        eventually(lambda: "1 of 1 targets down" in http(alloy.url("/api/v1/overview"))[1], 60, "a failed scrape")
        self.assertIn("public", http(alloy.url("/api/v1/configuration"))[1])
        shown = {"log": alloy.log()}
        pages = [f"/api/v1/{page}" for page in ("configuration", "overview", "graph", "components", "targets")]
        for path in pages + ["/debug/pprof/cmdline"] + [f"/api/v0/web/components/{name}" for name in (
                "ship.a", "prometheus.scrape.down", "otelcol.auth.basic.users", "otelcol.auth.oauth2.token", "prometheus.remote_write.out",
                "otelcol.extension.health_check.check")]:
            status, shown[path] = http(alloy.url(path))
            self.assertEqual(status, 200, path)
        query = urllib.request.Request(alloy.url("/graphql"), b'{"query":"{components{arguments}}"}',
                                       {"Content-Type": "application/json"})
        with urllib.request.urlopen(query, timeout=30) as answer:
            shown["graphql"] = answer.read().decode()
        self.assertIn("endpoint_params", shown["graphql"])
        self.assertIn("public", shown["/api/v0/web/components/ship.a"])
        self.assertIn("tag_name=a", shown["/debug/pprof/cmdline"])
        with urllib.request.urlopen(alloy.url("/-/support?duration=1"), timeout=60) as answer:
            bundle = zipfile.ZipFile(io.BytesIO(answer.read()))
        shown |= {name: bundle.read(name).decode("latin1") for name in bundle.namelist()}
        self.assertEqual([place for place, text in shown.items() if "PRIVATE" in text], [])


if __name__ == "__main__":
    unittest.main()
