"""Gives each component that takes a database's login one in the syntax of another driver."""
import pathlib
import re
import subprocess
import tempfile
import unittest

from peers import ALLOY, Alloy, Story, eventually, free_port, http

LOGINS = ("host=127.0.0.1;port=PORT;dbname=app;user=u;password=PRIVATE",
          "dbname=app,user=u,password=PRIVATE host=127.0.0.1 port=PORT",
          "postgres://127.0.0.1:PORT/app;user=u;password=PRIVATE",
          "sqlserver://127.0.0.1:PORT/app;user=u;Pwd=PRIVATE",
          "sqlserver://127.0.0.1;port=PORT;user=u;password=PRIVATE",
          "tcp(127.0.0.1:PORT)/app;user=u;password=PRIVATE",
          "mongodb://127.0.0.1:PORT/app;user=u;password=PRIVATE",
          *(f"{scheme}://127.0.0.1:PORT;user=u;password=P@PRIVATE" for scheme in ("postgres", "sqlserver", "mongodb", "oracle")),
          'user="u" password="PRIVATE" connectString="127.0.0.1:PORT/s"')
ARGUMENT = re.compile(r"^\| `(data_source_names?|connection_string|mongodb_uri)` \|", re.MULTILINE)


def components_with_logins():
    """The pages are generated from the registry."""
    for page in sorted((pathlib.Path(__file__).parents[2] / "docs/components").glob("*.md")):
        if page.stem.startswith(("prometheus.exporter.", "database_observability.")) and (found := ARGUMENT.search(page.read_text())):
            yield page.stem, found[1]


class ForeignLogins(Story):
    def test_no_part_of_a_login_shows_its_password(self):
        components = list(components_with_logins())
        self.assertGreaterEqual(len(components), 8)
        for name, argument in components:
            with self.subTest(name):
                # A login whose port isn't understood must not lead to a real server.
                alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), "", ["--stability.level=experimental"],
                                         wrap=["env", "PGHOST=127.0.0.1", f"PGPORT={free_port()}"]))
                shown, loaded = "", 0
                for number, login in enumerate(LOGINS):
                    value = "`%s`" % login.replace("PORT", str(free_port()))
                    value = f"[{value}]" if argument.endswith("names") else value
                    more = "forward_to = []" if name.startswith("database") else ""
                    status, answer = alloy.reload(f'{name} "l{number}" {{\n{argument} = {value}\n{more}\n}}\n')
                    loaded += status == 200
                    shown += answer
                    if status == 200:
                        shown += http(alloy.url(f"/api/v0/component/{name}.l{number}/metrics"))[1]
                    shown += http(alloy.url(f"/api/v0/web/components/{name}.l{number}"))[1]
                self.assertGreater(loaded, 0)
                self.assertEqual(alloy.stop(), 0)
                self.assertEqual(re.findall(".{0,120}PRIVATE", shown + alloy.log()), [])

    def test_the_labels_of_an_exporter_hide_a_key_in_its_address(self):
        address = f"//127.0.0.1:{free_port()}/?api_key=PRIVATE"
        alloy = self.enter(Alloy(self.folder, f"""
            prometheus.exporter.redis "e" {{ redis_addr = "redis:{address}" }}
            prometheus.exporter.elasticsearch "e" {{ address = "http:{address}" }}"""))
        for page in ("web/components/prometheus.exporter.redis.e", "component/prometheus.exporter.elasticsearch.e/metrics"):
            shown = http(alloy.url("/api/v0/" + page))[1]
            self.assertIn("api_key=xxxxx", shown)
            self.assertNotIn("PRIVATE", shown)

    def test_logins_in_unusual_places_show_nowhere(self):
        nobody = f"127.0.0.1:{free_port()}"
        probe = "{modules: {m: {prober: http, http: {body: password=PRIVATE}, tcp: {query_response: [send: AUTH PRIVATE]}}}}"
        scrape = f'targets = [{{__address__ = "{nobody}"}}]\nparams = {{api_key = ["PRIVATE"]}}\nforward_to = []'
        alloy = self.enter(Alloy(self.folder, f"""
            prometheus.exporter.redis "a" {{ redis_addr = "ann:PRIVATE@{nobody}" }}
            prometheus.exporter.redis "b" {{ redis_addr = "{nobody},password=PRIVATE" }}
            discovery.consul "a" {{ server = "ann:PRIVATE@{nobody}" }}
            prometheus.exporter.blackbox "a" {{ config = to_secret("{probe}") }}
            pyroscope.scrape "a" {{\n{scrape}\n}}
            prometheus.scrape "a" {{
              {scrape}
              scrape_interval         = "100ms"
              scrape_timeout          = "100ms"
              scrape_failure_log_file = "{self.folder}/failures"
            }}
            declare "m" {{
              argument "connection_string" {{ }}
            }}
            m "a" {{ connection_string = "Endpoint=sb://a/;SharedAccessKey=PRIVATE" }}"""))
        eventually(lambda: "__param_api_key" in str(alloy.component("pyroscope.scrape.a")))
        shown = eventually((self.folder / "failures").read_text)
        for page in ("redis.a/metrics", "redis.b/metrics", f"blackbox.a/metrics?module=m&debug=true&target={nobody}"):
            status, text = http(alloy.url("/api/v0/component/prometheus.exporter." + page))
            self.assertEqual(status, 200)
            shown += text
        for name in ("prometheus.exporter.redis.a", "prometheus.exporter.redis.b", "discovery.consul.a", "pyroscope.scrape.a", "m.a"):
            shown += str(alloy.component(name))
        self.assertEqual(re.findall(".{0,120}PRIVATE", shown + alloy.log()), [])

    def test_an_excerpt_hides_credentials_in_a_wrong_form(self):
        for wrong in ('url = "http://a/"\nheaders = ["Authorization: Bearer PRIVATE"]', 'url = "u:PRIVATE@127.0.0.1:1/a"\nwrong = 1',
                      'url = "http://a/"\nheaders = ["Authorization: Bearer " + "PRIVATE"]', 'url = "a/?api_key=PRIVATE"\nwrong = 1',
                      'url = "u:PRIVATE@a/?next=http://b"\nwrong = 1'):
            (file := self.folder / "c.alloy").write_text(f'loki.write "w" {{\nendpoint {{\n{wrong}\n}}\n}}\n')
            done = subprocess.run([ALLOY, "validate", "--strict", file], capture_output=True, text=True, timeout=60, check=False)
            self.assertIn("url = ", done.stderr)
            self.assertNotIn("PRIVATE", done.stderr)


if __name__ == "__main__":
    unittest.main()
