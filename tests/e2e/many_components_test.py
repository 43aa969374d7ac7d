"""Tests the web UI with 5,000 components and 50,000 targets: every page must work, and the
program stay nearly idle."""
import contextlib
import json
import os
import pathlib
import threading
import unittest
from http.client import HTTPConnection, HTTPException

from browser import MISSING, Browser
from http_targets import CountingTarget, Sink
from log_sink import LogSink
from peers import Alloy, Story, eventually

STAGES = 4994  # Together with the rest of the configuration, that makes 5,000 components.
TARGETS = 50_000
OLD = 100  # A rule drops this many of them.
PAGES = 10

CONFIG = """
discovery.file "all" { files = ["%(found)s"] }
discovery.relabel "all" {
  targets = discovery.file.all.targets
  rule {
    source_labels = ["zone"]
    regex         = "old"
    action        = "drop"
  }
}
prometheus.scrape "all" {
  targets         = discovery.relabel.all.output
  forward_to      = [prometheus.remote_write.sink.receiver]
  scrape_interval = "1h"
}
prometheus.remote_write "sink" {
  endpoint { url = "%(metrics)s" }
}
loki.source.file "lines" {
  targets    = [{"__path__" = "%(lines)s"}]
  forward_to = [%(stages)s]
}
loki.write "sink" {
  endpoint { url = "%(logs)s" }
}
"""
STAGE = """
loki.process "s%(number)04d" {
  forward_to = [loki.write.sink.receiver]
  stage.drop { expression = "debug" }
  stage.static_labels { values = {"stage" = "%(number)d"} }
}
"""


class Visitor:
    """Behaves like an open page: it follows the stream and fetches its list after each event."""

    def __init__(self, alloy, path):
        self.alloy = alloy
        self.path = path
        self.events = 0
        self.thread = threading.Thread(target=self.visit, daemon=True)

    def visit(self):
        with contextlib.suppress(OSError, HTTPException):  # The program has ended first.
            self.follow()

    def follow(self):
        stream = HTTPConnection("127.0.0.1", self.alloy.port)
        lists = HTTPConnection("127.0.0.1", self.alloy.port)
        stream.request("GET", "/api/v1/events")
        for line in stream.getresponse():
            if line.startswith(b"event:"):
                lists.request("GET", self.path, headers={"Accept-Encoding": "gzip"})
                lists.getresponse().read()
                self.events += 1


class ManyComponents(Story):

    def setUp(self):
        super().setUp()
        self.lines = pathlib.Path(self.folder) / "lines.log"
        self.lines.write_text("one\ntwo\ndebug\n")
        self.logs = self.enter(LogSink())
        self.metrics = self.enter(Sink())
        self.target = self.enter(CountingTarget(series=3))

    def begin(self, targets):
        found = pathlib.Path(self.folder) / "found.json"
        addresses = [self.target.address, "127.0.0.1:1"]  # The second one refuses connections.
        found.write_text(json.dumps([
            {"targets": [addresses[number % 2]],
             "labels": {"number": str(number), "zone": "old" if number < OLD else "new"}}
            for number in range(targets)]))
        stages = [f"loki.process.s{number:04d}.receiver" for number in range(STAGES)]
        config = CONFIG % {"found": found, "metrics": self.metrics.write_url, "logs": self.logs.url,
                           "lines": self.lines, "stages": ", ".join(stages)}
        config += "".join(STAGE % {"number": number} for number in range(STAGES))
        self.alloy = self.enter(Alloy(self.folder, config, patience=60))

    def wait_for_flows(self):
        """Waits until each line has passed each component."""
        eventually(lambda: sum(self.logs.lines.values()) == 2 * STAGES, 60, "all lines to arrive")

    @unittest.skipIf(MISSING, MISSING)
    def test_every_page_shows_its_part(self):
        self.walk(self.open_browser())

    def open_browser(self):
        self.begin(TARGETS)
        self.wait_for_flows()
        return self.enter(Browser(self.folder, traced=True))

    def walk(self, page):
        """Fails unless each page shows what it should. Returns the longest frame of each, in milliseconds
        of processor time, for bench/page_frames.py."""
        page.open(self.alloy.url("/"))
        slow = {}

        def see(what, condition):
            page.wait(condition)
            slow[what] = round(max(page.frames()))

        rows = "document.querySelectorAll('tbody tr').length"
        see("overview", f"{rows} === 100")
        page.press("/")
        page.press("s0042")
        see("a search", f"{rows} === 1")
        page.open(self.alloy.url("/component/loki.write.sink"))
        see("a component that thousands use", "document.querySelector('.values') !== null")
        page.press("g")
        see("the choice of a graph", f"{rows} === 100")
        page.press("/")
        page.press("write")
        page.click("loki.write.sink", of="tbody a")
        see("the graph around it", "document.querySelectorAll('svg .node').length > 50")
        page.press("\ue00c")  # The Escape key leaves the field.
        page.press("t")
        see("targets", f"{rows} === 100")
        page.click("Next")
        see("more targets", "document.querySelector('.pager')?.innerText.includes('101')")
        page.click("http://", of="tbody button")
        see("one target", "document.querySelector('.opened') !== null")
        page.press("d")
        see("discovery", f"{rows} === 100")
        page.click("Dropped")
        see("dropped targets", f"{rows} === {OLD}")
        page.press("c")
        see("the configuration", "document.querySelector('.source a') !== null")
        page.run("scrollTo(0, document.body.scrollHeight / 2)")
        see("its middle", "[...document.querySelectorAll('.source .number')].some(e => +e.innerText > 5000)")
        page.press("v")
        see("the choice of live data", f"{rows} === 100")
        return slow

    def test_ten_open_pages_cost_little(self):
        self.begin(OLD)
        self.wait_for_flows()
        lists = ["components?limit=100", "components?limit=100&sort=out", "components/loki.write.sink", "targets", "graph"]
        visitors = [Visitor(self.alloy, f"/api/v1/{lists[number % len(lists)]}") for number in range(PAGES)]
        before = self.processor_seconds()
        for visitor in visitors:
            visitor.thread.start()
        eventually(lambda: min(visitor.events for visitor in visitors) >= 10, 60, "ten events for each page")
        # The measure is what the start took, which depends as much on the machine and on the build.
        each = (self.processor_seconds() - before) / sum(visitor.events for visitor in visitors)
        self.assertLess(each, before / 50)

    def processor_seconds(self):
        fields = pathlib.Path(f"/proc/{self.alloy.child.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


if __name__ == "__main__":
    unittest.main()
