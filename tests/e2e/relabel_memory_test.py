"""Relabels many series and streams with rules that make much of each."""
import json
import unittest

from entrance_test import post
from http_targets import Quiet, Server
from peers import BUSY, Alloy, Story, eventually, free_port
from products_test import MIB, field, peak_bytes, varint
from sender_shapes_test import is_listening

LIMIT = 128 * MIB
# Joined to each of the series, the note takes several times the limit.
COUNT = 8000
NOTE = "x" * 100_000
JOIN = 'source_labels = ["note", "a"]\ntarget_label = "key"\n'
PATIENCE = 60 * BUSY


class RelabelMemory(Story):
    def start(self, config, limit=LIMIT):
        self.alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"], wrap=["env", f"GOMEMLIMIT={limit}"]))

    def scrape(self, receiver, note=NOTE, count=COUNT):
        self.page = "".join(f'm{{a="{i}"}} 1\n' for i in range(count)).encode()
        story = self

        class Page(Quiet):
            def do_GET(self):
                self.answer(200, story.page)
        address = self.enter(Server(Page)).address
        return (f'prometheus.scrape "s" {{\ntargets = [{{__address__ = "{address}", note = "{note}"}}]\n'
                f'scrape_interval = "2s"\nscrape_timeout = "2s"\nforward_to = [{receiver}.receiver]\n}}\n')

    def await_sum(self, name, least):
        eventually(lambda: self.alloy.metric_sum(name) >= least, PATIENCE, f"{name} to reach {least}")

    def assert_small_peak(self):
        self.assertLess(peak_bytes(self.alloy.child.pid), 2 * LIMIT)

    def test_series_without_room_are_counted_and_the_others_go_on(self):
        self.start(self.scrape("prometheus.relabel.r", NOTE[:4000], 100_000)
                   + f'prometheus.relabel "r" {{\nforward_to = [prometheus.relabel.up.receiver]\nrule {{\n{JOIN}}}\n}}\n'
                   'prometheus.relabel "up" {\nforward_to = []\nrule {\naction = "keep"\nsource_labels = ["__name__"]\nregex = "up"\n}\n}\n')
        self.await_sum("alloy_relabel_samples_shed_total", 1)
        eventually(lambda: any(value > 0 for series, value in self.alloy.metrics().items()
                               if series.startswith("alloy_prometheus_relabel_metrics_written") and "relabel.up" in series), PATIENCE, "up to go on")
        self.await_sum("alloy_prometheus_relabel_cache_hits", 1)
        self.assert_small_peak()
        self.assertRegex(self.alloy.log(), r"relabelling refuses new series.*prometheus.relabel.r.*memory limit")

    def test_a_writer_relabels_a_scrape_that_is_larger_than_the_memory(self):
        self.start(self.scrape("prometheus.remote_write.w") + 'prometheus.remote_write "w" {\n'
                   f'endpoint {{\nurl = "http://127.0.0.1:{free_port()}/"\nwrite_relabel_config {{\n{JOIN}}}\n}}\n}}\n')
        self.await_sum("prometheus_remote_storage_samples_in_total", COUNT)
        self.assert_small_peak()
        self.assertNotRegex(self.alloy.log(), "relabelling refuses")

    def test_a_push_of_series_that_can_never_fit_is_refused(self):
        port = free_port()
        self.start(f'prometheus.receive_http "a" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\n'
                   f'grpc {{\nlisten_address = "127.0.0.1"\nlisten_port = {free_port()}\n}}\nforward_to = [prometheus.relabel.r.receiver]\n}}\n'
                   f'prometheus.relabel "r" {{\nforward_to = []\nrule {{\nsource_labels = ["a"]\ntarget_label = "key"\nreplacement = "{NOTE}$1"\n}}\n}}\n')
        eventually(lambda: is_listening("http", port))

        def push(count):
            body = b"".join(field(1, field(1, field(1, b"__name__") + field(2, b"m")) + field(1, field(1, b"a") + field(2, b"%d" % i)) + field(2, b"\x10\x01"))
                            for i in range(count))
            packed = varint(len(body)) + b"\xfc" + (len(body) - 1).to_bytes(4, "little") + body  # One literal of Snappy.
            return post(port, "/api/v1/metrics/write", packed, {"Content-Type": "application/x-protobuf", "Content-Encoding": "snappy"})
        self.assertEqual(push(COUNT), 413)
        self.assertEqual(self.alloy.metric_sum("alloy_relabel_batches_refused_total"), 1)
        self.assert_small_peak()
        eventually(lambda: push(100) == 204, PATIENCE, "room for a small push")

    def push_streams(self, source, rest):
        port = free_port()
        self.start(f'loki.source.api "a" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\n'
                   f'grpc {{\nlisten_address = "127.0.0.1"\nlisten_port = {free_port()}\n}}\nlabels = {{note = "{NOTE}"}}\n{source}\n}}\n'
                   f'loki.relabel "r" {{\nforward_to = []\nrule {{\n{JOIN}}}\n}}\n{rest}')
        eventually(lambda: is_listening("http", port))

        def push(count):
            streams = [{"stream": {"a": str(i)}, "values": [["1", "line"]]} for i in range(count)]
            return post(port, "/loki/api/v1/push", json.dumps({"streams": streams}).encode(), {"Content-Type": "application/json"})
        return push

    def test_lines_whose_labels_are_larger_than_the_memory_all_go_on(self):
        push = self.push_streams("forward_to = [loki.relabel.r.receiver]", "")
        self.assertEqual(push(COUNT), 204)
        self.assertEqual(self.alloy.metric_sum("loki_relabel_entries_written"), COUNT)
        self.assert_small_peak()

    def test_a_push_that_the_rules_of_its_source_blow_up_is_refused(self):
        push = self.push_streams("forward_to = []\nrelabel_rules = loki.relabel.r.rules", "")
        self.assertIn(push(COUNT), (413, 503))
        self.assert_small_peak()
        eventually(lambda: push(10) == 204, PATIENCE, "room for a small push")


if __name__ == "__main__":
    unittest.main()
