"""Holds the lists in families/, from which the manual has the exporters' metrics, against the program.

exporters_test.py does so with real servers. Here, mocks stand in for servers that Debian lacks. Families that no
story brings about (those marked "?") are compared with the sources instead."""
import functools
import http.server
import json
import pathlib
import re
import socketserver
import threading
import unittest
import urllib.request

import families
import peers
from peers import Alloy, Story, eventually, free_port

COMPONENTS = pathlib.Path(__file__).parents[2] / "src/components"
# A name or a part of one, perhaps a second word and a type, and a help text, which begins with a capital letter.
DECLARATION = re.compile(r'"([a-z{][\w{}]*)"(?:,[^";]*?\))?,\s*(?:"(\w*)",\s*)?(?:[\w:]+,\s*)?(?:fmt::format\(\s*)?'
                         r'"(?!SELECT |WITH )[A-Z0-9][^"]* [^"]*"')
# Arguments, fields of /proc/cpuinfo and lines of the log look like declarations.
NO_METRIC = re.compile(r'(?:optional|required|block|blocks)<[^(;]*>\(\s*"\w+"|value\("\w+"|\{"(?:err|msg)",')


@functools.cache
def sources_of(exporter):
    """Returns the text of an exporter's sources, with adjacent literals joined."""
    folders = [COMPONENTS / "prometheus/exporter" / exporter, COMPONENTS / "shared" / exporter]
    paths = [path for folder in folders for path in sorted(folder.rglob("*"))
             if path.suffix in (".cc", ".h") and not path.name.endswith("_test.cc")]
    text = "".join(path.read_text() for path in paths)
    if "add_handler_metrics(" in text:
        text += (COMPONENTS / "shared/exporter/handler_metrics.h").read_text()
    return re.sub(r'"\s+"', "", text)


@functools.cache
def pieces_of(exporter):
    """Returns the pieces of text from which an exporter can compose names."""
    # The second form is a key in TOML.
    literals = re.findall(r'"([\w{}]+)"|(\w+) = (?=[")])', sources_of(exporter))
    return {piece.strip("_") for literal in literals for piece in "".join(literal).split("{}")}


def is_composed(name, pieces, count_max=4):
    """Tells whether a name consists of a few pieces. Underscores and the 6 of IPv6 can stand between them."""
    return name in pieces or count_max > 1 and any(
        name[:gap.start()] in pieces and is_composed(name[gap.end():], pieces, count_max - 1)
        for gap in re.finditer("6?_", name))


def unlisted_declarations(exporter, listed):
    """Returns the names, or parts of names, that the sources declare and the list lacks."""
    names = "\n".join(rule.lstrip("?") for rule in listed)

    def is_listed(part):
        pattern = part.strip("_").replace("{}", ".+")
        return part and (families.rule_for(part, listed) or re.search(f"(^|_){pattern}($|_)", names, re.M))
    # A column "value" adds nothing to the name of its query.
    return sorted({first for first, second in DECLARATION.findall(NO_METRIC.sub("", sources_of(exporter)))
                   if first != "value" and not is_listed(first) and not is_listed(second)})


def lists():
    """Returns {exporter: list}. The names of SNMP are in its modules, not in its code."""
    return {path.stem: families.read_list(path) for path in sorted(families.LISTS.glob("*.txt")) if path.stem != "snmp"}


class Sources(unittest.TestCase):
    maxDiff = None

    def test_each_declared_family_is_listed(self):
        for exporter, listed in lists().items():
            with self.subTest(exporter):
                self.assertEqual(unlisted_declarations(exporter, listed), [])

    def test_each_field_of_redis_is_listed(self):
        """These have no help text by which to find them."""
        text = (COMPONENTS / "prometheus/exporter/redis/fields.h").read_text()
        names = re.findall(r'\{"[^"]+",\s*"(\w+)"\}', text)
        listed = lists()["redis"]
        self.assertGreater(len(names), 200)
        self.assertEqual([name for name in names if not any(
            families.rule_for(prefix + name, listed) for prefix in ("redis_", "redis_connected_client_"))], [])

    def test_a_type_that_stands_beside_a_name_is_the_listed_one(self):
        compared = 0
        for exporter, listed in lists().items():
            for kind, name in re.findall(r'\b(counter|gauge|untyped)[(,]\s*"(\w+)",', sources_of(exporter)):
                if family := listed.get("?" + name):
                    compared += 1
                    self.assertEqual(family.kind, kind, name)
        self.assertGreater(compared, 100)

    def test_each_family_that_may_be_missing_is_in_the_sources(self):
        for exporter, listed in lists().items():
            words = set(re.findall(r"\w+", sources_of(exporter).lower()))
            # The build's information is the framework's.
            optional = {rule.strip("?*_"): family for rule, family in listed.items()
                        if rule[0] == "?" and not rule.endswith("_build_info")}
            with self.subTest(exporter):
                self.assertEqual([name for name in optional if not is_composed(name, pieces_of(exporter))], [])
                self.assertEqual([(name, label) for name, family in optional.items()
                                  for label in family.labels.split(",") if label != "-" and label.lower() not in words], [])


class Pages(http.server.BaseHTTPRequestHandler):
    """Answers with the server's page for the path, whatever the query."""

    def do_GET(self):
        page = self.server.pages.get(self.path.partition("?")[0], {})
        body = (page if isinstance(page, str) else json.dumps(page)).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Last-Modified", "Wed, 01 May 2024 10:00:00 GMT")
        for name in ("Limit", "Remaining", "Reset"):
            self.send_header(f"X-RateLimit-{name}", "60")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Memcached(socketserver.StreamRequestHandler):
    """Reports every statistic that the exporter knows."""

    def handle(self):
        values = {"number": "1", "seconds": "1.5", "yes_no": "yes"}
        known = re.findall(r'Stat\{"(\w+)",.*?Reading::(\w+)', sources_of("memcached"), re.S)
        stats = {key: values[reading] for key, reading in known} | {"version": "1.6.21", "get_hits": "1"}
        prefixes = {b"stats items": ["items:1:"], b"stats slabs": ["", "1:"]}
        for command in self.rfile:
            lines = [f"STAT {prefix}{key} {value}\r\n" for prefix in prefixes.get(command.strip(), [""])
                     for key, value in stats.items()]
            self.wfile.write("".join([*lines, "END\r\n"]).encode())


class Served(Story):
    def serve(self, handler, pages=None):
        """Starts a mock and returns its address."""
        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler)
        server.daemon_threads, server.pages = True, pages
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def start(self, exporter, arguments):
        self.exporter = exporter
        self.alloy = self.enter(Alloy(self.folder, f'prometheus.exporter.{exporter} "x" {{\n{arguments}\n}}\n',
                                      ["--stability.level=experimental"]))

    def check(self, *queries):
        def as_listed():
            url = self.alloy.url(f"/api/v0/component/prometheus.exporter.{self.exporter}.x/metrics")
            answers = [peers.http(url + query) for query in queries or [""]]
            assert all(status == 200 and "# TYPE" in body for status, body in answers), answers
            found = families.differences(self.exporter, "".join(body for _, body in answers))
            assert not found, "\n".join(found)
            return True
        eventually(as_listed, what=f"the families of {self.exporter}.txt")

    def test_apache(self):
        numbers = ["ParentServerConfigGeneration", "Load1", "Total Accesses", "Total kBytes", "Total Duration",
                   "CPUUser", "Uptime", "BusyWorkers", "Processes", "ConnsTotal",
                   *(f"ProxyBalancer[0]Worker[0]{key}" for key in ("Status", "Elected", "Busy", "Sent", "Rcvd"))]
        page = "ServerVersion: Apache/2.4.57\nScoreboard: _W.\n" + "".join(f"{key}: 1\n" for key in numbers)
        self.start("apache", f'scrape_uri = "http://{self.serve(Pages, {"/": page})}/?auto"')
        self.check()

    def test_blackbox(self):
        address = self.serve(Pages, {})
        self.start("blackbox", 'config = "{modules: {web: {prober: http}, port: {prober: tcp}}}"\n'
                               f'target {{\nname = "a"\naddress = "{address}"\nmodule = "web"\n}}')
        self.check(f"?target={address}&module=web", f"?target={address}&module=port")

    def test_catchpoint(self):
        port = free_port()
        self.start("catchpoint", f'port = "{port}"\nwebhook_path = "/"')
        summary = dict.fromkeys(re.findall(r'\{"([A-Z]\w+)",', sources_of("catchpoint")), "1")
        body = json.dumps({"TestDetails": {}, "Summary": summary}).encode()

        def post():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/", body, timeout=30) as response:
                return response.status == 200
        eventually(post, what="the webhook to take a result")
        self.check()

    def test_consul(self):
        check = {"Node": "a", "CheckID": "c", "Status": "passing"}
        address = self.serve(Pages, {
            "/v1/status/peers": ["a"], "/v1/status/leader": '"a"', "/v1/catalog/nodes": [{"Node": "a"}],
            "/v1/agent/members": [{"Name": "a", "Status": 1, "Tags": {"dc": "d"}}],
            "/v1/health/state/any": [check, {**check, "ServiceID": "web", "ServiceName": "web"}],
            "/v1/catalog/services": {"web": []},
            "/v1/health/service/web": [{"Node": {"Node": "a"}, "Service": {"ID": "web", "Tags": ["t"]}, "Checks": []}],
            "/v1/kv/shop": [{"Key": "shop/size", "Value": "MQ=="}]})
        self.start("consul", f'server = "http://{address}"\nkv_prefix = "shop"')
        self.check()

    def test_elasticsearch(self):
        """A number that an answer lacks counts as 0, so one member of each collection is enough."""
        one = {"a": {}}
        node = {"roles": ["data"], "breakers": one, "thread_pool": one,
                "jvm": {"mem": {"pools": one}, "gc": {"collectors": one}},
                "fs": {"data": [{}], "io_stats": {"devices": [{}]}}}
        address = self.serve(Pages, {
            "/_nodes/_local/stats": {"nodes": {"a": node}}, "/_all/_stats": {"indices": {"a": {"shards": {"0": [{}]}}}},
            "/_alias": {"a": {"aliases": one}}, "/_all/_settings": one,
            "/_data_stream/*/_stats": {"data_streams": [{}]},
            "/_slm/stats": {"policy_stats": [{}]}, "/_snapshot": one, "/_snapshot/a/_all": {"snapshots": [{}]}})
        parts = ["shards", "indices_settings", "cluster_settings", "snapshots", "data_stream", "slm"]
        self.start("elasticsearch", f'address = "http://{address}"\n' + "".join(f"{part} = true\n" for part in parts))
        self.check()

    def test_github(self):
        address = self.serve(Pages, {"/repos/o/r": {"name": "r", "owner": {"login": "o"}}, "/repos/o/r/pulls": [],
                                     "/repos/o/r/releases": [{"assets": [{}]}]})
        self.start("github", f'api_url = "http://{address}"\nrepositories = ["o/r"]')
        self.check()

    def test_memcached(self):
        self.start("memcached", f'address = "{self.serve(Memcached)}"\ntimeout = "20s"')
        self.check()

    def test_process(self):
        """The exporter watches itself."""
        self.start("process", f'matcher {{\ncmdline = ["{self.folder.name}"]\n}}')
        self.check()

    def test_unix(self):
        """What the other collectors find depends on the machine."""
        collectors = ["cpu", "entropy", "filefd", "filesystem", "loadavg", "meminfo", "netdev", "netstat", "processes",
                      "stat", "time", "timex", "uname", "vmstat"]
        self.start("unix", f"set_collectors = {json.dumps(collectors)}")
        self.check()


if __name__ == "__main__":
    unittest.main()
