"""The `http` block: certificates that are replaced while the program runs, clients' certificates, filters."""
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import tempfile
import types
import unittest

from peers import Alloy, Certificate, Story, eventually, http

TLS = """
http {{
  tls {{
    cert_file = "{cert}"
    key_file  = "{key}"
    {more}
  }}
}}
"""
AUTH = """
http {
  auth {
    basic {
      username = "me"
      password = "pw"
    }
    %s
  }
}
prometheus.exporter.static "e" {
  text = "demo 1\\n"
}
prometheus.scrape "s" {
  targets         = prometheus.exporter.static.e.targets
  forward_to      = []
  scrape_interval = "1s"
  scrape_timeout  = "1s"
}
"""
ME = ("me", "pw")


class Tls(Story):
    def run_with(self, certificate, more=""):
        self.alloy = self.enter_only(
            Alloy(self.folder, TLS.format(cert=certificate.cert, key=certificate.key, more=more)))

    def enter_only(self, alloy):
        self.addCleanup(alloy.__exit__)
        alloy.start_only()
        eventually(lambda: "Alloy is running" in alloy.log(), what="alloy to run")
        return alloy

    def ask(self, trusted, client=None):
        """Returns the status line of a response, over a connection that trusts only one
        certificate."""
        context = ssl.create_default_context(cafile=trusted.cert)
        if client:
            context.load_cert_chain(client.cert, client.key)
        with socket.create_connection(("127.0.0.1", self.alloy.port), timeout=100) as plain:
            with context.wrap_socket(plain, server_hostname="localhost") as connection:
                connection.sendall(b"GET /-/ready HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
                return connection.recv(100).split(b"\r\n")[0]

    def test_a_start_fails_if_the_file_with_tls_was_emptied(self):
        self.run_with(Certificate(self.folder))
        self.assertEqual(self.alloy.stop(), 0)
        with Alloy(self.folder, "").start_only() as alloy:
            self.assertEqual(alloy.child.wait(100), 1)
            self.assertIn("had the block http and has lost all its blocks", alloy.log())
        self.assertEqual(http(self.enter(Alloy(self.folder, "http { }")).url("/metrics"))[0], 200)

    def test_a_new_certificate_serves_the_next_connection(self):
        old = Certificate(self.folder, "old")
        self.run_with(old)
        self.assertEqual(self.ask(old), b"HTTP/1.1 200 OK")
        new = Certificate(self.folder, "new")
        os.replace(new.key, old.key)
        new_cert = new.cert.read_bytes()
        os.replace(new.cert, old.cert)
        new.cert.write_bytes(new_cert)
        eventually(lambda: self.ask(new) == b"HTTP/1.1 200 OK", what="the new certificate")
        self.assertEqual(self.alloy.stop(), 0)

    def test_clients_need_a_certificate_that_the_authority_signed(self):
        server = Certificate(self.folder, "server")
        client = Certificate(self.folder, "client")
        stranger = Certificate(self.folder, "stranger")
        self.run_with(server, f'client_ca_file = "{client.cert}"\n'
                              '    client_auth_type = "RequireAndVerifyClientCert"')
        self.assertEqual(self.ask(server, client), b"HTTP/1.1 200 OK")
        for other in (None, stranger):
            with self.subTest(other), self.assertRaises((ssl.SSLError, ConnectionError)):
                if self.ask(server, other) == b"":
                    raise ConnectionError("hung up")

    def test_a_new_authority_counts_while_a_new_certificate_waits_for_its_key(self):
        server, former, client, renewed = (Certificate(self.folder, name) for name in ("server", "former", "client", "renewed"))
        served, authority = self.folder / "served.crt", self.folder / "authority.crt"
        served.write_bytes(server.cert.read_bytes())
        authority.write_bytes(former.cert.read_bytes())
        self.run_with(types.SimpleNamespace(cert=served, key=server.key),
                      f'client_ca_file = "{authority}"\n    client_auth_type = "RequireAndVerifyClientCert"')
        self.assertEqual(self.ask(server, former), b"HTTP/1.1 200 OK")
        os.replace(renewed.cert, served)
        authority.write_bytes(client.cert.read_bytes())
        eventually(lambda: self.ask(server, client) == b"HTTP/1.1 200 OK", what="the new authority")
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            if self.ask(server, former) == b"":
                raise ConnectionError("hung up")

    def test_an_authority_that_is_empty_is_not_those_of_the_system(self):
        server = Certificate(self.folder, "server")
        client = Certificate(self.folder, "client")
        more = 'client_ca_file = sys.env("NOT_SET_ANYWHERE")\n    client_auth_type = "RequireAndVerifyClientCert"'
        self.alloy = self.enter_only(Alloy(self.folder, TLS.format(cert=server.cert, key=server.key, more=more),
                                           wrap=["env", f"SSL_CERT_FILE={client.cert}"]))
        self.assertIn("tls.client_ca_file is set but empty", self.alloy.log())
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            if self.ask(server, client) == b"":
                raise ConnectionError("hung up")

    def test_the_routes_of_the_cluster_are_shut_while_a_new_authority_is_missing(self):
        server = Certificate(self.folder)
        alloy = self.enter(Alloy(self.folder, "", ["--cluster.enabled", "--cluster.advertise-address=127.0.0.1"]))
        strict, absent = '\nclient_auth_type = "RequireAndVerifyClientCert"', 'local.file "f" { filename = "/no/such/file" }\n'

        def with_tls(more):
            return TLS.format(cert=server.cert, key=server.key, more=more)

        def load(text, status):
            alloy.config_path.write_text(text)
            alloy.child.send_signal(signal.SIGHUP)
            eventually(lambda: http(alloy.url("/metrics"))[0] == status, what="the reload")
            return http(alloy.url("/api/v1/ckit/transport/message"), method="POST")[0] != 401

        for text in (with_tls('client_ca_file = "/no/such/file"' + strict), absent + with_tls("client_ca_pem = local.file.f.content" + strict),
                     with_tls(f'client_ca_file = "{server.cert}"\nclient_auth_type = sys.env("NOT_SET_ANYWHERE")')):
            with self.subTest(text):
                self.assertFalse(load(text, 401))
                self.assertTrue(load("", 200))
        self.assertTrue(load(absent + 'http {\nauth {\nbasic {\nusername = "me"\npassword = local.file.f.content\n}\n}\n}\n', 401))

    def test_a_reload_turns_it_off_and_on(self):
        server = Certificate(self.folder)
        self.run_with(server)
        config = self.alloy.config_path.read_text()
        context = ["curl", "-s", "--max-time", "100", "--cacert", server.cert]
        url = f"localhost:{self.alloy.port}/-/"
        self.alloy.config_path.write_text("")
        subprocess.run([*context, f"https://{url}reload"], check=True, capture_output=True)
        eventually(lambda: http(f"http://{url}ready")[0] == 200, what="plain HTTP")
        self.alloy.config_path.write_text(config)
        self.assertEqual(http(f"http://{url}reload")[0], 200)
        eventually(lambda: self.ask(server) == b"HTTP/1.1 200 OK", what="TLS")


class Auth(Story):
    def test_a_filter_that_misses_the_moved_routes_is_reported(self):
        with Alloy(self.folder, AUTH % 'filter { paths = ["/api"] }', args=["--stability.level=experimental", "--server.http.ui-path-prefix=/ui"]) as alloy:
            self.assertIn("has moved", alloy.log())
            self.assertIn("route=/ui/api/v0/web/components/", alloy.log())

    def statuses(self, filters, more=""):
        alloy = Alloy(self.folder, AUTH % filters + more, args=["--stability.level=experimental"])
        self.addCleanup(alloy.__exit__)
        alloy.start_only()
        eventually(lambda: "Alloy is running" in alloy.log(), what="alloy to run")
        # The program's requests to itself need no credentials.
        scrape = alloy.url("/api/v0/web/components/prometheus.scrape.s")
        eventually(lambda: '"value":"up"' in http(scrape, auth=ME)[1], what="the exporter to be up")
        return {path: http(alloy.url(path))[0] for path in ("/-/ready", "/metrics", "/-/healthy")}

    def test_without_a_filter_everything_needs_credentials(self):
        self.assertEqual(set(self.statuses("").values()), {401})

    def test_an_empty_filter_asks_for_nothing(self):
        self.assertEqual(set(self.statuses("filter { }").values()), {200})

    def test_a_path_that_turns_out_empty_exempts_nothing(self):
        self.assertEqual(self.statuses('filter {\n paths = ["/metrics", sys.env("NOT_SET_ANYWHERE")]\n'
                                       ' authenticate_matching_paths = false\n }'),
                         {"/-/ready": 401, "/metrics": 200, "/-/healthy": 401})
        self.assertIn("which exempts no path", (self.folder / "alloy.log").read_text())

    def test_each_path_that_lacks_a_part_is_named(self):
        unset = 'sys.env("NOT_SET_ANYWHERE")'
        lacking = {"/api": f'"/api" + {unset}', "/b": '"/b" + local.file.empty.content', "/c": "d.d.path", "/d": f'{unset} + "/d"',
                   "/e/f": f'file.path_join("/e", {unset}, "f")', "/g": f'string.format("/g%.6s", {unset})'}
        chosen = ['"/metrics"', '"/h" + ""', f'coalesce({unset}, "/i")', f'"/j" + coalesce({unset}, "/k")', f'if {unset} == "" then "/l" else "/m"']
        (self.folder / "empty").touch()
        more = (f'local.file "empty" {{ filename = "{self.folder}/empty" }}\n'
                f'declare "d" {{\nexport "path" {{ value = "/c" + {unset} }}\n}}\nd "d" {{ }}\n')
        statuses = self.statuses(f'filter {{\n paths = [{", ".join([*lacking.values(), *chosen])}]\n authenticate_matching_paths = false\n }}', more)
        self.assertEqual(statuses, {"/-/ready": 401, "/metrics": 200, "/-/healthy": 401})
        self.assertEqual(set(re.findall(r"may lack a part.* path=(\S+)", (self.folder / "alloy.log").read_text())), set(lacking))

    def test_a_path_that_is_only_a_newline_covers_everything(self):
        self.assertEqual(set(self.statuses('filter { paths = ["\\n"] }').values()), {401})

    def test_a_path_from_a_file_is_covered_despite_its_newline(self):
        self.assertEqual(self.statuses('filter { paths = ["/metrics\\n"] }'), {"/-/ready": 200, "/metrics": 401, "/-/healthy": 200})

    def test_a_path_is_covered_although_a_part_of_it_turns_out_empty(self):
        self.assertEqual(self.statuses('filter { paths = ["/" + sys.env("NOT_SET_ANYWHERE") + "/metrics"] }'),
                         {"/-/ready": 200, "/metrics": 401, "/-/healthy": 200})

    def test_a_filter_whose_meaning_is_missing_exempts_nothing(self):
        statuses = self.statuses('filter {\n paths = ["/metrics"]\n authenticate_matching_paths = encoding.from_json("{}")["k"]\n }')
        self.assertEqual(set(statuses.values()), {401})
        self.assertIn("authenticate_matching_paths is null", (self.folder / "alloy.log").read_text())

    def test_a_filter_whose_meaning_comes_from_an_unset_variable_exempts_nothing(self):
        statuses = self.statuses('filter {\n paths = ["/metrics"]\n authenticate_matching_paths = to_bool(sys.env("NOT_SET_ANYWHERE"))\n }')
        self.assertEqual(set(statuses.values()), {401})

    def test_an_operator_does_not_hide_that_the_meaning_of_a_filter_is_unset(self):
        unset = 'to_bool(sys.env("NOT_SET_ANYWHERE"))'
        for meaning in (f"!{unset}", f"(true && {unset})", f"{unset} == true", f"false != {unset}", f"if {unset} then true else false"):
            with self.subTest(meaning):
                self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
                statuses = self.statuses(f'filter {{\n paths = ["/metrics"]\n authenticate_matching_paths = {meaning}\n }}')
                self.assertEqual(set(statuses.values()), {401})

    def test_a_filter_may_ask_whether_a_variable_is_set(self):
        meaning = 'sys.env("NOT_SET_ANYWHERE") == "" || to_bool(sys.env("NOT_SET_ANYWHERE"))'
        self.assertEqual(self.statuses(f'filter {{\n paths = ["/metrics"]\n authenticate_matching_paths = {meaning}\n }}'),
                         {"/-/ready": 200, "/metrics": 401, "/-/healthy": 200})

    def test_a_folder_that_is_left_over_in_a_local_value_is_not_exempt(self):
        values = ('locals {\nsum = "/-/" + sys.env("NOT_SET_ANYWHERE")\njoined = file.path_join("/-", sys.env("NOT_SET_ANYWHERE"))\n'
                  'list = [locals.sum, locals.joined, locals.chosen]\nchosen = "/metrics"\n}\n')
        self.assertEqual(self.statuses("filter {\n paths = locals.list\n authenticate_matching_paths = false\n }", values),
                         {"/-/ready": 401, "/metrics": 200, "/-/healthy": 401})

    def test_a_folder_that_is_left_over_in_a_loop_is_not_exempt(self):
        paths = '[for p in string.split("ready," + sys.env("NOT_SET_ANYWHERE"), ",") : "/-/" + p]'
        self.assertEqual(self.statuses(f"filter {{\n paths = {paths}\n authenticate_matching_paths = false\n }}"),
                         {"/-/ready": 200, "/metrics": 401, "/-/healthy": 401})

    def test_a_folder_that_is_left_over_is_not_exempt_whatever_has_made_it(self):
        unset = 'sys.env("NOT_SET_ANYWHERE")'
        module = ('declare "d" {\nargument "a" { }\nexport "given" { value = argument.a.value }\n'
                  f'export "own" {{ value = "/-/" + {unset} }}\n}}\nd "d" {{ a = "/-/" + {unset} }}\n')
        for paths in (f'[string.join(["/-", {unset}], "/")]', f'[string.replace("/-/NAME", "NAME", {unset})]',
                      f'string.split("/-/" + {unset} + ",/-/" + {unset}, ",")', "[d.d.own]", "[d.d.given]",
                      f'[string.format("/-/%.8s", {unset})]'):
            with self.subTest(paths):
                self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
                statuses = self.statuses(f'filter {{\n paths = array.concat({paths}, [coalesce({unset}, "/metrics")])\n'
                                         " authenticate_matching_paths = false\n }", module)
                self.assertEqual(statuses, {"/-/ready": 401, "/metrics": 200, "/-/healthy": 401})

    def test_a_folder_that_a_condition_chooses_is_exempt(self):
        paths = 'if sys.env("NOT_SET_ANYWHERE") != "" then ["/-/ready"] else ["/-/", "/-/more/" + sys.env("NOT_SET_ANYWHERE")]'
        self.assertEqual(self.statuses(f"filter {{\n paths = {paths}\n authenticate_matching_paths = false\n }}"),
                         {"/-/ready": 200, "/metrics": 401, "/-/healthy": 200})

    def test_a_folder_that_a_local_value_spells_out_is_exempt(self):
        self.assertEqual(self.statuses("filter {\n paths = [locals.a]\n authenticate_matching_paths = false\n }", 'locals { a = "/-/" }'),
                         {"/-/ready": 200, "/metrics": 401, "/-/healthy": 200})

    def test_a_filter_whose_meaning_is_unset_in_a_local_value_exempts_nothing(self):
        statuses = self.statuses('filter {\n paths = ["/metrics"]\n authenticate_matching_paths = locals.a\n }',
                                 'locals { a = to_bool(sys.env("NOT_SET_ANYWHERE")) }')
        self.assertEqual(set(statuses.values()), {401})

    def test_only_the_paths_that_are_named(self):
        self.assertEqual(self.statuses('filter {\n paths = ["/metrics", "/-/h"]\n }'),
                         {"/-/ready": 200, "/metrics": 401, "/-/healthy": 401})

    def test_all_but_the_paths_that_are_named(self):
        self.assertEqual(
            self.statuses('filter {\n paths = ["/metrics"]\n authenticate_matching_paths = false\n }'),
            {"/-/ready": 401, "/metrics": 200, "/-/healthy": 401})


if __name__ == "__main__":
    unittest.main()
