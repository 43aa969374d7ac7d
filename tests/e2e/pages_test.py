"""Tests the web UI in a real browser, with the real program and data flowing."""
import pathlib
import unittest

from browser import MISSING, Browser
from http_targets import CountingTarget, Sink
from log_sink import LogSink
from peers import Alloy, Story, eventually, http

CONFIG = """
discovery.relabel "shop" {
  targets = [
    {"__address__" = "%(up)s", "zone" = "a"},
    {"__address__" = "%(down)s", "zone" = "b"},
    {"__address__" = "127.0.0.1:1", "zone" = "old"},
  ]
  rule {
    source_labels = ["zone"]
    regex         = "old"
    action        = "drop"
  }
}
prometheus.scrape "shop" {
  targets         = discovery.relabel.shop.output
  forward_to      = [prometheus.relabel.few.receiver]
  scrape_interval = "1s"
  scrape_timeout  = "1s"
}
prometheus.relabel "few" {
  forward_to = [prometheus.remote_write.sink.receiver]
  rule {
    source_labels = ["__name__"]
    regex         = "e2e_bulk"
    action        = "drop"
  }
}
prometheus.remote_write "sink" {
  endpoint { url = "%(metrics)s" }
}
loki.source.file "lines" {
  targets    = [{"__path__" = "%(lines)s"}]
  forward_to = [loki.process.shop.receiver]
}
loki.process "shop" {
  forward_to = [loki.write.sink.receiver]
  stage.drop { expression = "debug" }
  stage.json { expressions = {level = ""} }
}
loki.write "sink" {
  endpoint { url = "%(logs)s" }
}
livedebugging { enabled = true }
"""


@unittest.skipIf(MISSING, MISSING)
class Pages(Story):

    def setUp(self):
        super().setUp()
        self.lines = pathlib.Path(self.folder) / "shop.log"
        self.lines.write_text("")
        self.logs = self.enter(LogSink())
        self.metrics = self.enter(Sink())
        self.up = self.enter(CountingTarget(series=5))
        self.late = CountingTarget()  # The port is bound, but nothing answers yet.
        self.config = CONFIG % {"up": self.up.address, "down": self.late.address, "lines": self.lines,
                                "metrics": self.metrics.write_url, "logs": self.logs.url}

    def begin(self, *args, prefix=""):
        self.alloy = self.enter(Alloy(self.folder, self.config, args))
        self.browser = self.enter(Browser(self.folder))
        self.browser.open(self.alloy.url(prefix + "/"))

    def write(self, *lines):
        with open(self.lines, "a") as file:
            file.writelines(line + "\n" for line in lines)

    def fetch_now(self):
        """Clicks again if the target was too busy to respond in time, as a user would."""
        for _ in range(20):
            self.browser.click("Fetch now")
            self.browser.wait("!document.querySelector('.opened button.main').disabled")
            if self.browser.run("return document.querySelector('.opened .series') !== null"):
                return
        self.fail("the target did not answer")

    def test_a_lost_line_is_found_by_its_reason_in_two_clicks(self):
        self.begin()
        page = self.browser
        page.wait_text("Data arrives")
        self.logs.status = 400  # This endpoint rejects data for good.
        self.write("one", "two")
        page.wait_text("Data is being lost")
        page.click("", of=".number.bad")
        page.wait("document.querySelector('tbody a.component')?.innerText === 'loki.write.sink'")
        page.click("loki.write.sink", of="tbody a")
        page.wait_text("lines lost · ingester error")
        page.wait_text("Last log lines")
        self.assertEqual(page.complaints(), [])

    def test_a_target_that_breaks_and_recovers(self):
        self.begin()
        page = self.browser
        page.click("Targets")
        page.wait_text(self.late.address)
        page.wait("document.querySelectorAll('tbody .badge.bad').length === 1")
        self.enter(self.late)
        page.wait("document.querySelectorAll('tbody .badge.good').length === 2")
        page.click(self.up.address, of="tbody button")
        self.fetch_now()
        page.wait_text("left out by prometheus.relabel.few: drop if __name__ matches e2e_bulk")
        self.assertEqual(page.complaints(), [])

    def test_every_page_shows_what_it_is_for(self):
        self.begin()
        page = self.browser
        page.press("d")
        page.wait_text("rule 1: drop if zone matches old")
        page.press("g")
        page.wait("document.querySelectorAll('svg .edge.flows').length > 0")
        page.run("document.querySelector('[aria-label^=\"prometheus.relabel.few\"]').dispatchEvent("
                 "new MouseEvent('click', {bubbles: true, cancelable: true}))")
        page.wait("document.querySelector('aside')?.innerText.includes('left out relabelling')")
        page.press("l")
        page.click("Try", of="button.main")
        page.wait_text("ends at drop")
        page.press("c")
        page.wait("document.querySelector('.source a[href=\"component/loki.write.sink\"]') !== null")
        page.press("n")
        page.wait_text("this program works alone")
        page.open(self.alloy.url("/debug/loki.process.shop"))
        page.wait_text("Waiting for data to pass")
        self.write("one order", "debug nothing")
        page.wait("document.querySelector('section[aria-label=out]')?.innerText.includes('one order')")
        self.assertNotIn("debug", page.run("return document.querySelector('section[aria-label=out]').innerText"))
        self.assertEqual(page.complaints(), [])

    def test_the_manual_is_built_in_and_can_be_searched(self):
        self.begin()
        page = self.browser
        page.open(self.alloy.url("/component/loki.process.shop"))
        page.click("Documentation")
        page.wait_text("Processes log entries in stages")
        page.open(self.alloy.url("/manual?q=lines+twice"))
        page.click("Troubleshooting › Lines arrive twice")
        page.wait_text("this is the price of losing nothing")
        page.open(self.alloy.url("/manual?q=how+do+I+drop+debug+lines%3F"))
        page.wait_text("Log stages by example › stage.drop")
        for metric, exporter in [("memcached_current_bytes", "memcached"), ("mysql_global_status_uptime", "mysql"),
                                 ("pg_process_idle_seconds_bucket", "postgres")]:
            page.open(self.alloy.url(f"/manual?q={metric}"))
            page.wait_text(f"prometheus.exporter.{exporter} › Exported metrics")
        self.assertEqual(page.complaints(), [])

    def test_the_page_of_a_process_says_which_stage_drops_lines(self):
        self.begin()
        self.write("debug nothing")
        eventually(lambda: self.alloy.metric_sum("loki_process_dropped_lines_total") > 0, what="a line to be dropped")
        self.browser.open(self.alloy.url("/component/loki.process.shop"))
        self.browser.wait("/1\\. stage.drop.*drop stage/s.test(document.body.innerText)")
        self.write("this is no JSON")
        eventually(lambda: "this is no JSON" in str(self.alloy.component("loki.process.shop")), what="the second line")
        self.browser.open(self.alloy.url("/component/loki.process.shop"))
        self.browser.wait("/2\\. stage.json.*this is no JSON/s.test(document.body.innerText)")
        self.assertEqual(self.browser.complaints(), [])

    def test_a_reload_tells_what_is_wrong_and_what_has_changed(self):
        self.begin()
        page = self.browser
        page.press("c")
        page.wait_text("loaded")
        self.alloy.config_path.write_text(self.config.replace("enabled = true", "enabled = maybe"))
        page.click("Reload")
        page.wait_text("last load failed")
        [refused] = page.complaints()  # The browser returns its log only once.
        self.assertIn("configuration/reload", refused)
        self.alloy.config_path.write_text(self.config.replace('"1s"', '"2s"'))
        page.click("Reload")
        page.wait_text("config reloaded")
        page.click("Last change")
        page.wait_text('scrape_interval = "2s"')
        self.assertEqual(page.complaints(), [])

    def test_below_a_prefix_and_behind_a_password(self):
        self.config += """
http {
  auth {
    basic { username = "u"
            password = "secret word" }
    filter { paths = ["/some/where"] }
  }
}
"""
        self.begin("--server.http.ui-path-prefix=/some/where", prefix="/some/where")
        self.assertEqual(http(self.alloy.url("/some/where/api/v1/overview"))[0], 401)
        page = self.browser
        page.open(self.alloy.url("/some/where/").replace("//", "//u:secret%20word@"))
        page.wait_text("Data arrives")
        page.click("Configuration")
        page.wait_text("(secret)")
        self.assertNotIn("secret word", page.text())
        page.click("Reload")
        page.wait_text("config reloaded")
        self.assertTrue(page.run("return location.pathname").startswith("/some/where/"))

    def test_a_link_cannot_make_a_page_request_another_route(self):
        self.begin()
        for step in ("%252e%252e/", "..%5C", ".%09./", "%E0"):
            with self.subTest(step):
                self.browser.open(self.alloy.url(f"/component/{step * 3}-/reload"))
                asked = eventually(lambda: self.browser.run(
                    "return performance.getEntriesByType('resource').find(e => e.name.includes('-/reload'))?.name"))
                self.assertIn("/api/v1/components/", asked)
        self.assertNotIn("config reloaded", self.alloy.log())

    def test_users_text_stays_text(self):
        self.config = self.config.replace('"zone" = "a"', '"zone" = "<img src=x onerror=alert(1)>"')
        self.begin()
        page = self.browser
        page.press("t")
        page.click(self.up.address, of="tbody button")
        page.wait_text("<img src=x onerror=alert(1)>")
        self.assertEqual(page.run("return document.querySelectorAll('img').length"), 0)

    def test_the_playground_of_graphql_asks_and_shows_text(self):
        self.config = 'local.file "note" { filename = "%s" }' % self.lines
        self.lines.write_text("<img src=x onerror=alert(1)>")
        self.begin("--stability.level=experimental", "--server.http.enable-graphql",
                   "--server.http.enable-graphql-playground", "--server.http.ui-path-prefix=/ui", prefix="/ui")
        page = self.browser
        page.open(self.alloy.url("/ui/graphql/playground"))
        page.wait_text("component(id: ID!): Component")
        page.run("document.querySelector('#query').value = '{ components { exports } }'")
        page.click("Run")
        page.wait_text("onerror=alert(1)")
        self.assertEqual(page.run("return document.querySelectorAll('img').length"), 0)
        self.assertEqual(page.complaints(), [])

    def test_a_lost_connection_is_said_and_found_again(self):
        self.begin()
        page = self.browser
        page.wait_text("Data arrives")
        self.alloy.stop()
        page.wait_text("The program does not answer")
        self.alloy.start()
        page.wait("!document.body.innerText.includes('The program does not answer')")


if __name__ == "__main__":
    unittest.main()
