"""Opens a page with Faro's SDK in a real browser, which sends to faro.receiver from another origin.
Log lines must arrive at a Loki, and traces at an OTLP endpoint."""
import gzip
import json
import pathlib
import shutil
import tempfile
import unittest
import urllib.parse

from browser import MISSING, Browser
from http_targets import Quiet, Server
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port
from sdk_clients import FARO

KEY = "open sesame"
PAGE = b'<!doctype html><meta charset="utf-8"><title>Shop</title><body><script src="/shop.min.js"></script>'

CONFIG = """
faro.receiver "web" {{
  server {{
    listen_port          = {port}
    cors_allowed_origins = ["{origin}"]
    api_key              = "{key}"
  }}

  sourcemaps {{
    {source_maps}
  }}

  log_format       = "json"
  extra_log_labels = {{job = "browsers", kind = ""}}

  output {{
    logs   = [loki.write.out.receiver]
    traces = [otelcol.exporter.otlphttp.out.input]
  }}
}}

loki.write "out" {{
  endpoint {{
    url        = "{loki}"
    batch_wait = "100ms"
  }}
}}

otelcol.exporter.otlphttp "out" {{
  encoding = "json"

  client {{
    endpoint = "http://{otlp}"
  }}
}}
"""

DOWNLOADED = """
    download_from_origins = ["{origin}"]
    download_timeout      = "100s"
"""

FROM_FOLDER = """
    download = false

    location {{
      path                 = "{folder}/{{{{ .Release }}}}"
      minified_path_prefix = "{origin}/"
    }}
"""


class Site(Server):
    """Serves the page with its bundle and source map, and remembers the requests."""

    def __init__(self):
        self.requests = {}  # {path: headers}
        outer = self

        class Handler(Quiet):
            def do_GET(self):
                path = urllib.parse.urlsplit(self.path).path
                outer.requests[path] = self.headers
                if path in ("/shop.min.js", "/shop.min.js.map"):
                    self.answer(200, (FARO.folder / "site" / path[1:]).read_bytes(), "text/javascript")
                else:
                    self.answer(200, PAGE if path == "/" else b"5", "text/html")

        super().__init__(Handler)
        self.origin = f"http://{self.address}"


class TraceSink(Server):
    """Takes traces as OTLP in JSON."""

    def __init__(self):
        self.spans = []  # [(attributes of the resource, span)]
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                body = gzip.decompress(self.rfile.read(int(self.headers["Content-Length"])))
                for each in json.loads(body)["resourceSpans"]:
                    resource = {a["key"]: a["value"].get("stringValue") for a in each["resource"]["attributes"]}
                    outer.spans += [(resource, span) for scope in each["scopeSpans"] for span in scope["spans"]]
                self.answer(200, b"{}", "application/json")

        super().__init__(Handler)


def line_with(text, file):
    """Returns the number of the line in a source of the page that contains the text."""
    lines = (FARO.folder / file).read_text().splitlines()
    return next(number for number, line in enumerate(lines, 1) if text in line)


@unittest.skipIf(MISSING, MISSING)
class Faro(Story):

    @classmethod
    def setUpClass(cls):
        FARO.install()
        folder = pathlib.Path(tempfile.mkdtemp(prefix="alloy-e2e-"))
        cls.addClassCleanup(shutil.rmtree, folder, ignore_errors=True)
        cls.browser = Browser(folder)
        cls.addClassCleanup(cls.browser.__exit__)
        cls.browser.start()

    def setUp(self):
        super().setUp()
        self.site = self.enter(Site())
        self.loki = self.enter(LogSink())
        self.traces = self.enter(TraceSink())
        self.port = free_port()
        self.alloy = None

    def tearDown(self):
        if self.has_failed() and self.alloy:
            print(self.alloy.log()[-4000:], *self.browser.complaints(), *self.lines(), sep="\n")
        self.browser.open("about:blank")

    def start(self, source_maps=DOWNLOADED):
        source_maps = source_maps.format(origin=self.site.origin, folder=self.folder)
        self.alloy = self.enter(Alloy(self.folder, CONFIG.format(
            port=self.port, origin=self.site.origin, key=KEY, source_maps=source_maps, loki=self.loki.url,
            otlp=self.traces.address)))

    def visit(self, site, **query):
        query = {"collector": f"http://127.0.0.1:{self.port}/collect", "key": KEY} | query
        self.browser.open(f"{site.origin}/?{urllib.parse.urlencode(query)}")

    def failed_requests(self):
        """Returns the browser's new complaints about this collector. The page of the previous test
        may still be sending to another one."""
        return [each for each in self.browser.complaints() if f"127.0.0.1:{self.port}/collect" in each]

    def lines(self):
        with self.loki.lock:
            return [json.loads(line) for line in self.loki.lines]

    def line(self, **fields):
        """Waits for the log line with these fields."""
        return eventually(lambda: next((line for line in self.lines() if fields.items() <= line.items()), None),
                          what=f"a line with {fields}")

    def assert_has(self, line, **fields):
        self.assertEqual({name: line.get(name) for name in fields}, fields)

    def check_exception(self):
        exception = self.line(kind="exception", value="the cart is empty")
        self.assertEqual(exception["type"], "RangeError")
        for text, file in (("throw new", "cart.js"), ("checkOut([])", "shop.js")):
            self.assertIn(f"({self.site.origin}/{file}:{line_with(text, file)}:", exception["stacktrace"])
        self.assertNotIn("shop.min.js", exception["stacktrace"])

    def check_trace(self):
        def own_trace():
            spans = self.traces.spans
            resource, parent = next(each for each in spans if each[1]["name"] == "ask for the price")
            return resource, parent, next(span for _, span in spans if span.get("parentSpanId") == parent["spanId"])
        resource, parent, request = eventually(own_trace, what="the span of the page and that of its request")
        self.assert_has(resource, **{"service.name": "shop", "service.version": "1.2.3"})
        self.assertEqual(request["traceId"], parent["traceId"])
        self.assertEqual(self.site.requests["/price"]["traceparent"], f"00-{request['traceId']}-{request['spanId']}-01")
        self.assertIn({"intValue": "200"}, [attribute["value"] for attribute in request["attributes"]])

    def check_refused(self, complaint):
        eventually(lambda: any(complaint in each for each in self.failed_requests()),
                   what=f"the browser to complain of {complaint}")
        self.assertEqual(self.alloy.metric_sum("faro_receiver_logs_total"), 0)
        self.assertEqual(self.lines(), [])

    def test_everything_that_a_page_sends_arrives(self):
        self.start()
        self.visit(self.site)
        log = self.line(kind="log", message='the "cart" costs 5 €')
        self.assert_has(log, level="warn", context_cart="blue", app_name="shop", app_version="1.2.3",
                        app_environment="test", user_id="customer-7", page_url=self.browser.run("return location.href"))
        self.assertIn("Chrom", log["browser_name"])
        self.assert_has(self.line(kind="event", event_name="cart_opened"), event_data_items="3",
                        session_id=log["session_id"])
        self.assert_has(self.line(kind="measurement", type="cart"), value_weight=2.5)
        self.check_exception()
        self.check_trace()
        self.assertEqual(self.loki.labels, {f'{{job="browsers", kind="{kind}"}}'
                                            for kind in ("log", "event", "measurement", "exception")})
        # The browser would complain of each payload that was refused, also of the SDK's own ones.
        self.assertEqual(self.failed_requests(), [])

    def test_a_compressed_exception_is_resolved_by_the_source_map_of_its_release(self):
        (self.folder / "r7").mkdir()
        shutil.copy(FARO.folder / "site/shop.min.js.map", self.folder / "r7")
        self.start(FROM_FOLDER)
        self.visit(self.site, compress="yes")
        self.check_exception()
        self.assertNotIn("/shop.min.js.map", self.site.requests)

    def test_a_page_with_another_key_is_refused(self):
        self.start()
        self.visit(self.site, key="open barley")
        self.check_refused("status of 401")

    def test_the_browser_sends_nothing_from_an_origin_that_is_not_listed(self):
        self.start()
        self.visit(self.enter(Site()))
        self.check_refused("blocked by CORS policy")


if __name__ == "__main__":
    unittest.main()
