"""Lets several clients at once ask for pages that are large beside the memory limit."""
import concurrent.futures
import gzip
import json
import re
import socket
import subprocess
import unittest
import urllib.parse
import urllib.request

from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, http
from products_test import MIB, peak_bytes
from standing_memory_test import Page

LIMIT = 200


class LargePages(Story):
    def start(self, config, limit=f"{LIMIT}MiB"):
        self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental", "--server.http.enable-graphql"],
                                      wrap=["env", "GOMEMLIMIT=" + limit]))

    def serve(self, answer):
        body = json.dumps(answer).encode()

        class Handler(Quiet):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                self.send_response(200)
                self.send_header("Content-Length", len(body))
                self.end_headers()
                self.wfile.write(body)
            do_POST = do_GET
        return "http://" + self.enter(Server(Handler)).address

    def ask_at_once(self, *paths):
        with concurrent.futures.ThreadPoolExecutor(len(paths)) as pool:
            answers = list(pool.map(lambda path: http(self.alloy.url(path), timeout=300), paths))
        self.assertLess(peak_bytes(self.alloy.child.pid), LIMIT * MIB)
        return answers

    def test_the_page_of_a_component_is_made_while_it_is_read(self):
        self.start('discovery.relabel "r" {\ntargets = [for i in range(2500) : {a = string.format("%9000d", i)}]\n}')
        path = "/api/v0/web/components/discovery.relabel.r"
        query = urllib.parse.quote('{component(id: "discovery.relabel.r") {a: exports b: exports c: exports}}')
        *pages, shortened = self.ask_at_once(path, path, path, "/api/v1/components/discovery.relabel.r?with=values")
        self.assertEqual(len(set(pages)), 1)
        targets = json.loads(pages[0][1])["exports"][0]["value"]["value"]
        self.assertEqual([int(target["value"][0]["value"]["value"]) for target in targets], list(range(2500)))
        self.assertIn("left_out", json.loads(shortened[1])["exports"][0]["value"]["value"][-1])
        # On a busy machine, the limit of time comes first.
        self.assertRegex(self.ask_at_once("/graphql?query=" + query)[0][1], "memory limit|more than 10 seconds")

    def test_pages_are_not_made_for_a_crowd_that_has_left(self):
        self.start('discovery.relabel "r" {\ntargets = [%s]\n}' % "".join(f'{{a = "{i:200}"}},\n' for i in range(30_000)), limit="off")
        address = urllib.parse.urlsplit(self.alloy.url("/"))
        clients = [self.enter(socket.create_connection((address.hostname, address.port), timeout=300)) for _ in range(100)]
        for client in clients:
            client.sendall(b"GET /api/v1/configuration HTTP/1.1\r\nHost: localhost\r\n\r\n")
            client.shutdown(socket.SHUT_WR)  # To the server, this looks like leaving.
        self.assertIn(b"HTTP/1.1 503", {client.recv(12) for client in clients})

    def fetch_target_with(self, series):
        target = self.enter(Page("".join(f'm{{n="{i}"}} 1\n' for i in range(series)), "text/plain; version=0.0.4"))
        self.start(f'prometheus.scrape "s" {{\ntargets = [{{__address__ = "{target.address}"}}]\nforward_to = []\nscrape_interval = "1000h"\n}}',
                   limit="128MiB")
        key = eventually(lambda: re.search(r'"target":"(\w+)"', http(self.alloy.url("/api/v1/targets"))[1]))[1]
        answer = json.loads(http(self.alloy.url(f"/api/v1/targets/fetch?component=prometheus.scrape.s&target={key}"), method="POST", timeout=300)[1])
        self.assertLess(peak_bytes(self.alloy.child.pid), 128 * MIB)
        self.assertEqual(len(answer["body"]), 256 << 10)
        return answer

    def test_a_look_at_a_large_target_shows_its_beginning_and_counts_the_rest(self):
        answer = self.fetch_target_with(300_000)
        self.assertEqual((answer["error"], answer["series_total"], len(answer["series"])), ("", 300_000, 2000))

    def test_a_look_at_a_target_that_does_not_fit_says_so(self):
        self.assertIn("memory limit of 128 MiB", self.fetch_target_with(900_000)["error"])

    def start_exporter(self, name_bytes, count, **options):
        url = self.serve({"cluster_name": "x" * name_bytes, "version": {"number": "7.0.0"},
                          "nodes": {f"n{i}": {"name": f"n{i}", "roles": ["data"]} for i in range(count)}})
        self.start(f'prometheus.exporter.elasticsearch "e" {{\naddress = "{url}"\nall = true\n}}', **options)
        return "/api/v0/component/prometheus.exporter.elasticsearch.e/metrics"

    def test_the_page_of_an_exporter_stays_within_the_memory_limit(self):
        # With names of this length, the page's buffer would double just after the limit must have refused it.
        path = self.start_exporter(94_000, 200)
        for status, text in self.ask_at_once(path, path, path):
            self.assertEqual((status, text), (503, f"the page doesn't fit into what is left of the memory limit of {LIMIT} MiB\n"))

    def test_a_page_in_pieces_is_complete_in_each_format_and_coding(self):
        path = self.start_exporter(300, 40)
        url = self.alloy.url(path)
        count = http(url)[1].count("n39")
        self.assertGreater(count, 50)
        with urllib.request.urlopen(urllib.request.Request(url, headers={"Accept-Encoding": "gzip"})) as answer:
            self.assertEqual(answer.headers["Transfer-Encoding"], "chunked")
            self.assertEqual(gzip.decompress(answer.read()).count(b"n39"), count)
        protobuf = "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited"
        for flags in (["-H", "Accept-Encoding: zstd"], ["--http2-prior-knowledge"], ["-H", "Accept: " + protobuf]):
            self.assertEqual(subprocess.check_output(["curl", "-sf", "--noproxy", "*", "--compressed", *flags, url]).count(b"n39"), count)

    def test_only_a_few_clients_can_leave_a_large_page_unread(self):
        path = self.start_exporter(8000, 40, limit="off")
        statuses = []
        while b"503" not in statuses and len(statuses) < 10:
            client = self.enter(socket.create_connection(("127.0.0.1", self.alloy.port), 300))
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            statuses.append(client.recv(100).split()[1])
        self.assertEqual(statuses[:3] + statuses[-1:], [b"200"] * 3 + [b"503"])

    def test_fewer_clients_can_leave_a_page_unread_under_a_small_limit(self):
        self.start('prometheus.exporter.static "s" {\ntext = string.join([for i in range(2000) : '
                   'string.format("m{a=\\"%3000d\\"} 1\\n", i)], "")\n}', limit="100MiB")
        statuses = []
        for _ in range(12):
            client = self.enter(socket.create_connection(("127.0.0.1", self.alloy.port), 300))
            client.sendall(b"GET /api/v0/component/prometheus.exporter.static.s/metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
            statuses.append(client.recv(100).split()[1])
        self.assertEqual(statuses[:3] + statuses[-1:], [b"200"] * 3 + [b"503"])

    def test_a_profile_does_not_read_the_whole_program(self):
        self.start("")
        before = peak_bytes(self.alloy.child.pid)
        self.assertEqual({status for status, _ in self.ask_at_once(*["/debug/pprof/heap"] * 4)}, {200})
        self.assertLess(peak_bytes(self.alloy.child.pid) - before, 32 * MIB)

    def test_the_targets_of_one_object_cannot_repeat_its_labels_without_end(self):
        url = self.serve({"type_url": "type.googleapis.com/kuma.observability.v1.MonitoringAssignment", "resources": [
            {"labels": {"a": "x" * 100_000}, "targets": [{"address": f"h{i}"} for i in range(8000)]}]})
        self.start(f'discovery.kuma "k" {{\nserver = "{url}"\nrefresh_interval = "1h"\n}}')
        eventually(lambda: "repeat too many long labels" in self.alloy.log())
        self.assertLess(peak_bytes(self.alloy.child.pid), 400 * MIB)


if __name__ == "__main__":
    unittest.main()
