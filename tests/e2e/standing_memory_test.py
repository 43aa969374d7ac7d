"""Tests that what stays in memory for each target, file, result or series follows the memory limit."""
import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.error

import write_requests
from entrance_test import post, together
from http_targets import Quiet, Server
from log_sink import LogSink
from peers import ALLOY, Alloy, Story, eventually, free_port, http
from products_test import MIB, field, peak_bytes, varint
from sender_shapes_test import is_listening, pair, snappy

LIMIT = 128 * MIB
QUANTILES = """
prometheus.scrape "s" {
  targets         = [{__address__ = "%s"}]
  scrape_interval = "3s"
  scrape_timeout  = "3s"
  forward_to      = [prometheus.aggregate.a.receiver]
}
prometheus.aggregate "a" {
  interval   = "3s"
  forward_to = []
  rule {
    match     = "m"
    by        = ["a"]
    quantiles = [for i in range(99) : (i + 1) / 100.0]
  }
}
"""
CONVERTED = """
prometheus.scrape "s" {
  targets         = [{__address__ = "%s"}]
  scrape_interval = "5s"
  scrape_timeout  = "5s"
  honor_metadata  = true
  forward_to      = [otelcol.receiver.prometheus.r.receiver]
}
otelcol.receiver.prometheus "r" {
  output { metrics = [otelcol.exporter.nop.n.input] }
}
otelcol.exporter.nop "n" { }
"""
SERVED = """
otelcol.receiver.otlp "r" {
  http { endpoint = "127.0.0.1:%d" }
  output { metrics = [otelcol.exporter.prometheus_endpoint.e.input] }
}
otelcol.exporter.prometheus_endpoint "e" { endpoint = "127.0.0.1:%d" }
"""
PUSHED = """
prometheus.receive_http "h" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = %d
  }
  forward_to = [otelcol.receiver.prometheus.r.receiver]
}
otelcol.receiver.prometheus "r" {
  output { metrics = [otelcol.exporter.nop.n.input] }
}
otelcol.exporter.nop "n" { }
"""
MERGED = PUSHED.split("otelcol.receiver")[0] + """prometheus.aggregate.a.receiver]
}
prometheus.aggregate "a" {
  interval   = "2s"
  forward_to = []
  rule {
    match = "h"
    by    = ["service"]
  }
}
"""
SPLIT = """
otelcol.receiver.otlp "r" {
  http { endpoint = "127.0.0.1:%d" }
  output { logs = [otelcol.processor.batch.b.input] }
}
otelcol.processor.batch "b" {
  send_batch_size     = 10
  send_batch_max_size = 10
  output { logs = [otelcol.exporter.nop.n.input] }
}
otelcol.exporter.nop "n" { }
"""


class Page(Server):
    def __init__(self, body, content_type):
        self.body = body
        page = self

        class Handler(Quiet):
            def do_GET(self):
                self.answer(200, page.body.encode(), content_type)

        super().__init__(Handler)


class StandingMemory(Story):
    def start(self, config):
        return self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config, ["--stability.level=experimental"],
                                wrap=["env", f"GOMEMLIMIT={LIMIT}"]))

    def check_peak(self, alloy):
        # The limit is nine tenths of what a control group would allow.
        self.assertLess(peak_bytes(alloy.child.pid), LIMIT / 0.9)
        self.assertEqual(alloy.stop(), 0)

    def test_aggregated_histograms_stop_growing_at_the_limit(self):
        port = free_port()
        alloy = self.start(MERGED % port)
        eventually(lambda: is_listening("tcp", port))

        def push(series):
            try:
                return write_requests.write(f"http://127.0.0.1:{port}/api/v1/metrics/write", series) is None
            except urllib.error.HTTPError as refusal:
                refusal.close()
                return False

        # The last histograms would take 240 MB.
        for buckets in (2, 250, 500):
            for first in range(0, 30_000, 500):
                sample = (int(time.time() * 1000), [1] * buckets)
                series = [({"__name__": "h", "service": str(i % 50), "pod": str(i)}, [sample]) for i in range(first, first + 500)]
                eventually(lambda series=series: push(series), what="the push to be taken")
        self.assertEqual(alloy.metric_sum("alloy_prometheus_aggregate_input_series"), 30_000)
        self.assertGreater(alloy.metric_sum("alloy_prometheus_aggregate_dropped_samples_total"), 0)
        # Closing the intervals still takes more than the table leaves free.
        self.assertLess(peak_bytes(alloy.child.pid), 1.5 * LIMIT)

    def test_state_that_was_stored_under_a_higher_limit_is_not_read(self):
        storage = self.folder / "storage"
        storage.mkdir()
        for name, size in (("alloy_cost", LIMIT - (1 << 20)), ("feeds", 4 * LIMIT), ("alloy_copies", 4 * LIMIT)):
            with (storage / name).open("wb") as file:
                file.truncate(size)
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", f"GOMEMLIMIT={LIMIT}"]))
        eventually(lambda: "alloy_cost is too large for the memory limit" in alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), LIMIT / 2)

    def test_a_list_that_relabelling_multiplies_is_refused(self):
        group = {"targets": [f"h{i}:80" for i in range(100_000)], "labels": {f"__meta_tag_l{i}": f"value-{i}" for i in range(20)}}
        server = self.enter(Page(json.dumps([group]), "application/json"))
        alloy = self.start(f'discovery.http "h" {{ url = "http://{server.address}" }}\ndiscovery.relabel "r" {{\n'
                           'targets = discovery.http.h.targets\nrule {\naction = "labelmap"\nregex = "__meta_tag_(.*)"\n'
                           'replacement = "%s_$1"\n}\n}\n' % ("n" * 50))
        eventually(lambda: "don't fit below the memory limit" in alloy.log(), 60, "the refusal")
        self.check_peak(alloy)

    def test_a_module_or_file_whose_tree_does_not_fit_is_refused(self):
        module = self.folder / "module"
        module.write_text('declare "a" {\nexport "e" { value = [%s] }\n}' % ("1," * 4_000_000))
        alloy = self.start("")
        status, answer = alloy.reload(f'import.file "m" {{ filename = "{module}" }}\nm.a "x" {{ }}')
        self.assertEqual(status, 400)
        self.assertIn("parsing: the work takes more than", answer + alloy.log())
        self.assertIn("parsing: the work takes more than", alloy.reload(module.read_text())[1])
        self.check_peak(alloy)

    def test_the_files_of_a_folder_share_the_limits_for_texts_and_trees(self):
        cases = [("//" + "x" * 20_000_000, "the module has more than 32 MiB"),
                 ('declare "a#" {\nexport "e" { value = [%s] }\n}' % ("1," * 300_000), "parsing all files: the work takes more than")]
        for text, refusal in cases:
            with self.subTest(refusal):
                files = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
                for i in range(12):
                    (files / f"{i}.alloy").write_text(text.replace("#", str(i)))
                alloy = self.start("")
                status, answer = alloy.reload(f'import.file "m" {{ filename = "{files}" }}\nm.a0 "x" {{ }}')
                self.assertEqual(status, 400)
                self.assertIn(refusal, answer + alloy.log())
                self.check_peak(alloy)
                done = subprocess.run([ALLOY, "run", files, f"--storage.path={files}/data", "--server.http.listen-addr=127.0.0.1:0"],
                                      env={"GOMEMLIMIT": str(LIMIT)}, capture_output=True, text=True, timeout=60, check=False)
                self.assertEqual(done.returncode, 1)
                self.assertIn(refusal, done.stderr)

    def test_pushes_whose_samples_repeat_a_long_label_fit_side_by_side(self):
        port = free_port()
        alloy = self.start(PUSHED % port)
        eventually(lambda: is_listening("tcp", port))
        labels = pair(b"__name__", b"m") + pair(b"a", b"x" * 60_000) + pair(b"instance", b"i") + pair(b"job", b"j")
        body = snappy(field(1, labels + b"".join(field(2, b"\x10" + varint(1_000 + i)) for i in range(1_500))))
        push = lambda _: post(port, "/api/v1/metrics/write", body, {"Content-Encoding": "snappy"})
        self.assertEqual(together(3, push), [204] * 3)
        self.assertEqual(alloy.metric_sum("otelcol_receiver_prometheus_accepted_points_total"), 3 * 1_500)
        self.check_peak(alloy)

    def start_small_queue(self, backend_port, more=""):
        """Returns the program, and a function that pushes samples with a long label."""
        port = free_port()
        alloy = self.start((PUSHED % port).replace("nop.n.input", "otlphttp.n.input") + f'''otelcol.exporter.otlphttp "n" {{
          client {{
            endpoint    = "http://127.0.0.1:{backend_port}"
            compression = "none"
          }}
          retry_on_failure {{ initial_interval = "100ms" }}
          sending_queue {{
            queue_size = 1
            {more}
          }}
        }}''')
        eventually(lambda: is_listening("tcp", port))
        labels = pair(b"__name__", b"m") + pair(b"a", b"x" * 60_000) + pair(b"instance", b"i") + pair(b"job", b"j")

        def push(first_ms, count):
            body = snappy(field(1, labels + b"".join(field(2, b"\x10" + varint(first_ms + i)) for i in range(count))))
            return post(port, "/api/v1/metrics/write", body, {"Content-Encoding": "snappy"})
        return alloy, push

    def test_a_full_queue_takes_all_pieces_of_a_push_or_none(self):
        alloy, push = self.start_small_queue(free_port())
        for first_ms, status in ((1_000, 204), (2_000, 500)):
            self.assertEqual(push(first_ms, 500), status)
            self.assertEqual(alloy.metric_sum("otelcol_receiver_prometheus_accepted_points_total"), 500)

    def test_no_piece_of_a_push_overtakes_one_that_waits_for_the_queue(self):
        port, bodies = free_port(), []

        class Backend(Quiet):
            def do_POST(self):
                bodies.append(self.rfile.read(int(self.headers["Content-Length"])))
                self.answer(200, b"", "application/x-protobuf")
        alloy, push = self.start_small_queue(port, "block_on_overflow = true")
        self.assertEqual(push(1_000, 1), 204)
        threading.Thread(target=push, args=(2_000, 300), daemon=True).start()
        eventually(lambda: alloy.metric_sum("otelcol_receiver_prometheus_accepted_points_total") == 301)
        self.enter(Server(Backend, port))
        first, last = ((time_ms * 10**6).to_bytes(8, "little") for time_ms in (2_000, 2_299))
        places = eventually(lambda: [next(i for i, body in enumerate(bodies) if time in body) for time in (first, last)])
        self.assertLess(*places)

    def test_a_push_that_is_too_large_for_the_next_component_is_refused_for_good(self):
        port = free_port()
        self.enter(Alloy(self.folder, PUSHED % port, ["--stability.level=experimental"], wrap=["env", "GOMEMLIMIT=off"]))
        eventually(lambda: is_listening("tcp", port))
        labels = pair(b"__name__", b"m") + pair(b"a", b"x" * 4_000) + pair(b"instance", b"i") + pair(b"job", b"j")
        body = snappy(field(1, labels + b"".join(field(2, b"\x10" + varint(1_000 + i)) for i in range(80_000))))
        self.assertEqual(post(port, "/api/v1/metrics/write", body, {"Content-Encoding": "snappy"}), 413)

    def test_the_parts_of_a_batch_repeat_their_resource_only_within_the_limit(self):
        port = free_port()
        alloy = self.start(SPLIT % port)
        eventually(lambda: is_listening("tcp", port))
        resource = field(1, field(1, field(1, b"a") + field(2, field(1, b"x" * 1_500_000))))
        self.assertEqual(post(port, "/v1/logs", field(1, resource + field(2, field(2, b"") * 800))), 200)
        eventually(lambda: alloy.metric_sum("alloy_batch_passed_log_records_total") == 800)
        self.assertEqual(alloy.metric_sum("otelcol_processor_batch_batch_send_size_count"), 80)
        # These parts would repeat more than a request may, so the last ones stay together.
        self.assertEqual(post(port, "/v1/logs", field(1, resource + field(2, field(2, b"") * 3_000))), 200)
        eventually(lambda: alloy.metric_sum("alloy_batch_passed_log_records_total") == 3_800)
        self.check_peak(alloy)

    def test_the_targets_of_a_group_share_its_labels(self):
        group = {"targets": [f"h{i}:80" for i in range(40_000)], "labels": {"a": "x" * 2_500}}
        server = self.enter(Page(json.dumps([group]), "application/json"))
        alloy = self.start(f'discovery.http "h" {{\nurl = "http://{server.address}"\nrefresh_interval = "1s"\n}}\n')
        # The second list is made beside the first.
        eventually(lambda: alloy.metric_sum("prometheus_sd_refresh_duration_histogram_seconds_count")
                   - alloy.metric_sum("prometheus_sd_http_failures_total") >= 2)
        self.check_peak(alloy)

    def test_a_refresh_shares_its_unchanged_targets_with_the_last_list(self):
        addresses = [f"h{i}:80" for i in range(380_000)]
        server = self.enter(Page(json.dumps([{"targets": addresses}]), "application/json"))
        alloy = self.start(f'discovery.http "h" {{\nurl = "http://{server.address}"\nrefresh_interval = "2s"\n}}\n')
        eventually(lambda: alloy.metric_sum("prometheus_sd_refresh_duration_histogram_seconds_count")
                   - alloy.metric_sum("prometheus_sd_http_failures_total") >= 2, 60, "the second list")
        self.check_peak(alloy)

    def test_a_long_line_does_not_raise_the_ceiling_of_its_stages(self):
        elements = 1_500_000
        cases = (('stage.template {\nsource = "a"\ntemplate = `{{ splitList " " .Entry | first }}`\n}', " " * 7_000_000 + "x", 1),
                 ("stage.split_json { }", "[" + ",".join("1" * elements) + "]", elements))
        for stage, line, count in cases:
            with self.subTest(stage):
                port = free_port()
                alloy = self.start(f'loki.source.api "a" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\n'
                                   f'forward_to = [loki.process.p.receiver]\n}}\nloki.process "p" {{\nforward_to = [loki.relabel.r.receiver]\n{stage}\n}}\n'
                                   'loki.relabel "r" { forward_to = [] }\n')
                eventually(lambda: is_listening("http", port))
                self.assertEqual(post(port, "/loki/api/v1/raw", line.encode()), 204)
                lost = alloy.metric_sum("alloy_loki_process_too_costly_lines_total")
                self.assertGreater(lost, 0)
                self.assertEqual(lost + alloy.metric_sum("loki_relabel_entries_processed"), count)
                self.check_peak(alloy)

    def test_targets_that_do_not_fit_wait(self):
        # The targets are the test's own server, and few of them are due within the test.
        answer = self.enter(Page("", "text/plain"))
        groups = [{"targets": [answer.address], "labels": {"service_name": str(i)}} for i in range(70_000)]
        discovery = self.enter(Page(json.dumps(groups), "application/json"))
        for scrape in ("prometheus.scrape", "pyroscope.scrape"):
            with self.subTest(scrape):
                alloy = self.start(f'discovery.http "d" {{ url = "http://{discovery.address}" }}\n{scrape} "s" {{\n'
                                   'targets = discovery.http.d.targets\nforward_to = []\nscrape_interval = "24h"\n}\n')
                eventually(lambda: alloy.metric_sum("alloy_scrapes_shed_total") > 0, 60, "targets to wait")
                self.check_peak(alloy)

    def test_targets_whose_series_fill_the_memory_can_still_be_replaced(self):
        answer = self.enter(Page("".join(f'm{{n="{i}"}} 1\n' for i in range(5_000)), "text/plain; version=0.0.4"))

        def listed(generation):
            return json.dumps([{"targets": [answer.address], "labels": {"name": f"{generation}{i}", "__meta_note": "x" * 300}} for i in range(25_000)])

        def keeping(label, names):
            return (f'discovery.relabel "{label}" {{\ntargets = discovery.http.d.targets\n'
                    f'rule {{\naction = "keep"\nsource_labels = ["name"]\nregex = "{names}"\n}}\n}}\n')
        discovery = self.enter(Page(listed("first"), "application/json"))
        alloy = self.start(f'discovery.http "d" {{\nurl = "http://{discovery.address}"\nrefresh_interval = "8s"\n}}\n'
                           'prometheus.scrape "s" {\ntargets = discovery.relabel.some.output\nforward_to = []\nscrape_interval = "3s"\nscrape_timeout = "3s"\n}\n'
                           + keeping("some", "[a-z]+[0-9]{1,3}") + keeping("one", "[a-z]+0"))
        eventually(lambda: alloy.metrics().get('alloy_scrapes_shed_total{component_id="prometheus.scrape.s",component_path="/",reason="memory"}'), 60, "targets to wait")
        discovery.body = listed("second")
        eventually(lambda: "second0" in json.dumps(alloy.component("discovery.relabel.one")["exports"]), 60, "the second list")
        self.check_peak(alloy)

    def test_items_of_a_foreach_that_do_not_fit_wait_and_run_when_others_are_gone(self):
        count = self.folder / "first"
        count.write_text("0")
        alloy = self.start(f'local.file "first" {{ filename = "{count}" }}\n'
                           'foreach "f" {\ncollection = [for i in range(20000) : i if i >= encoding.from_json(local.file.first.content)]\nvar = "i"\n'
                           'template {\nloki.process "p" {\nforward_to = []\nstage.regex { expression = "(?P<a>x+)" }\n}\n}\n}\n')

        def health():
            return alloy.component("foreach.f")["health"]
        eventually(lambda: "items wait, because memory is short" in health()["message"], 60, "items to wait")
        count.write_text("19900")
        eventually(lambda: health()["state"] == "healthy", 60, "the last items")
        self.assertEqual(len(alloy.component("foreach.f")["createdModuleIDs"]), 100)
        self.check_peak(alloy)

    def test_the_readers_of_a_computed_list_share_its_targets(self):
        file = self.folder / "targets.json"
        file.write_text(json.dumps([{f"label{k}": f"value-{i}-{k}" for k in range(20)} for i in range(5_000)]))
        readers = "".join(f'discovery.relabel "r{i}" {{\ntargets = array.concat(locals.all, [{{label0 = "own"}}])\n'
                          f'rule {{\naction = "keep"\nsource_labels = ["label0"]\nregex = "value-{i}-0"\n}}\n}}\n' for i in range(100))
        alloy = self.start(f'local.file "f" {{ filename = "{file}" }}\nlocals {{ all = encoding.from_json(local.file.f.content) }}\n' + readers)
        self.assertIn("value-99-19", json.dumps(alloy.component("discovery.relabel.r99")["exports"]))
        self.check_peak(alloy)

    def test_files_that_do_not_fit_wait_and_are_read_when_others_are_gone(self):
        sink = self.enter(LogSink())
        logs = self.folder / "logs"
        logs.mkdir()
        paths = [logs / f"{i:05}.log" for i in range(30_000)]
        for path in paths:
            path.write_text(path.stem + "\n")
        config = (f'loki.source.file "f" {{\ntargets = [{{__path__ = "{logs}/PATTERN.log"}}]\n'
                  'file_match { enabled = true }\nforward_to = [loki.write.w.receiver]\n}\n'
                  f'loki.write "w" {{\nendpoint {{ url = "{sink.url}" }}\n}}\n')
        alloy = self.start(config.replace("PATTERN", "*"))
        eventually(lambda: "files wait, because memory is short" in alloy.log(), 60, "files to wait")
        eventually(lambda: paths[0].stem in sink.lines, 60, "the first file")
        self.assertEqual(alloy.reload(config.replace("PATTERN", "299*"))[0], 200)
        eventually(lambda: paths[-1].stem in sink.lines, 60, "the last file")
        self.check_peak(alloy)

    def test_a_file_that_waits_to_begin_at_its_end_skips_nothing_new_and_counts_if_it_goes(self):
        sink = self.enter(LogSink())
        paths = [self.folder / f"{i:05}.log" for i in range(30_000)]
        for path in paths:
            path.write_text("old\n")
        config = (f'loki.source.file "f" {{\ntargets = [{{__path__ = "{self.folder}/PATTERN.log"}}]\ntail_from_end = true\n'
                  'file_match {\nenabled = true\nignore_older_than = "1h"\n}\nforward_to = [loki.write.w.receiver]\n}\n'
                  f'loki.write "w" {{\nendpoint {{ url = "{sink.url}" }}\n}}\n')
        alloy = self.start(config.replace("PATTERN", "*"))
        eventually(lambda: "files wait, because memory is short" in alloy.log(), 60, "files to wait")
        # The first files are opened after all others have been looked at.
        with paths[0].open("a", buffering=1) as first:
            eventually(lambda: first.write("first\n") and "first" in sink.lines, 60, "the first file")
        with paths[-1].open("a") as last:
            last.write("new\n")
        paths[-1].rename(f"{paths[-1]}.1")
        paths[-1].write_text("newer\n")
        # A file that has become quiet since it got a line hasn't gone.
        with paths[20_000].open("a") as quiet:
            quiet.write("quiet\n")
        os.utime(paths[20_000], (1, 1))
        paths[-2].unlink()
        self.assertEqual(alloy.reload(config.replace("PATTERN", "?????"))[0], 200)
        eventually(lambda: re.search(r"have gone while they waited for memory.* count=1\b", alloy.log()), 60, "the loss")
        self.check_peak(alloy)
        alloy.config_path.write_text(config.replace("PATTERN", "299*"))
        alloy.start()
        eventually(lambda: "newer" in sink.lines, 60, "the new lines")
        self.assertEqual([line for line in sink.lines if line != "first"], ["new", "newer"])

    def test_scrapes_of_a_page_with_many_families_do_not_copy_them(self):
        receiver, page = free_port(), free_port()
        alloy = self.start(SERVED % (receiver, page))
        eventually(lambda: is_listening("tcp", receiver) and is_listening("tcp", page))
        point = field(5, field(1, b"\x21" + bytes(8)))
        for push in range(100):
            metrics = b"".join(field(2, field(1, b"m%d_%d" % (push, i)) + field(2, b"h" * 300) + point) for i in range(1000))
            self.assertIn(post(receiver, "/v1/metrics", field(1, field(2, metrics))), (200, 503))
        families = together(4, lambda _: http(f"http://127.0.0.1:{page}/metrics", timeout=120)[1].count("# TYPE"))
        self.assertGreater(min(families), 50_000)
        self.check_peak(alloy)

    def test_the_metadata_of_a_large_page_counts_before_it_is_made(self):
        for histograms, fate in ((6_000, "otelcol_receiver_prometheus_accepted_points_total"), (26_000, "alloy_scrapes_shed_total")):
            with self.subTest(fate):
                page = "".join(f'h_bucket{{id="{i}",le="{bound}"}} 1\n' for i in range(histograms) for bound in [*range(30), "+Inf"])
                page += "".join(f'h_count{{id="{i}"}} 1\n' for i in range(histograms))
                alloy = self.start(CONVERTED % self.enter(Page("# TYPE h histogram\n" + page, "text/plain")).address)
                eventually(lambda: alloy.metric_sum(fate) >= (1 if "shed" in fate else histograms), 120, fate)
                self.check_peak(alloy)

    def test_the_metrics_of_many_tenants_are_counted_together(self):
        sink, port = self.enter(LogSink()), free_port()
        alloy = self.start(f'loki.source.api "a" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\nforward_to = [loki.write.w.receiver]\n}}\n'
                           f'loki.write "w" {{\nendpoint {{\nurl = "{sink.url}"\nbatch_wait = "100ms"\n}}\n}}\n')
        eventually(lambda: is_listening("tcp", port))
        push = b'{"streams": [{"stream": {"a": "b"}, "values": [["1", "line"]]}]}'
        for i in range(2_000):
            self.assertEqual(post(port, "/loki/api/v1/push", push, {"Content-Type": "application/json", "X-Scope-OrgID": f"t{i}"}), 204)
        eventually(lambda: alloy.metric_sum("loki_write_sent_entries_total") == 2_000, 120, "all lines")
        self.assertIn('tenant="(others)"', http(f"http://127.0.0.1:{alloy.port}/metrics")[1])
        self.assertEqual(post(port, "/loki/api/v1/raw", b"line", {"X-Scope-OrgID": "t"}), 204)
        eventually(lambda: "raw lines ignore the header X-Scope-OrgID" in alloy.log())

    def test_the_open_requests_of_many_writers_stay_within_the_limit(self):
        sink, port = self.enter(Page("", "text/plain")), free_port()
        writers = "".join(f'loki.write "w{i}" {{\nendpoint {{\nurl = "http://{sink.address}/{i}"\nbatch_wait = "1h"\n}}\n}}\n' for i in range(200))
        receivers = ", ".join(f"loki.write.w{i}.receiver" for i in range(200))
        alloy = self.start(f'loki.source.api "a" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}\nforward_to = [{receivers}]\n}}\n{writers}')
        eventually(lambda: is_listening("tcp", port))
        push = json.dumps({"streams": [{"stream": {"a": "b"}, "values": [["1", "x" * 1000]] * 700}]}).encode()
        self.assertEqual(post(port, "/loki/api/v1/push", push, {"Content-Type": "application/json"}), 204)
        self.assertLess(peak_bytes(alloy.child.pid), LIMIT / 0.9)

    def test_blocks_of_very_many_streams_all_arrive(self):
        sink, log = self.enter(LogSink()), self.folder / "a.log"
        log.write_text("".join(f"{i:080}\n" for i in range(100_000)))
        alloy = self.start(f'loki.source.file "f" {{\ntargets = [{{__path__ = "{log}"}}]\nforward_to = [loki.process.p.receiver]\n}}\n'
                           'loki.process "p" {\nstage.regex { expression = "(?P<id>.*)" }\nstage.labels { values = {id = ""} }\n'
                           'stage.multiline { firstline = "^0" }\nforward_to = [loki.write.w.receiver]\n}\n'
                           f'loki.write "w" {{\nendpoint {{ url = "{sink.url}" }}\n}}\n')
        eventually(lambda: len(sink.lines) == 100_000, 60, "all lines")
        self.check_peak(alloy)

    def test_results_with_many_outputs_are_refused_in_time(self):
        target = self.enter(Page("".join(f'm{{a="{i}",pod="p"}} 1\n' for i in range(30_000)), "text/plain"))
        alloy = self.start(QUANTILES % target.address)
        eventually(lambda: "new series are dropped" in alloy.log(), 60, "series to be dropped")
        self.assertGreater(alloy.metric_sum("alloy_prometheus_aggregate_results"), 1000)
        self.check_peak(alloy)

    def test_results_with_long_labels_are_refused_in_time(self):
        # All results would take 1 GB when they are saved.
        target = self.enter(Page("".join(f'm{{a="{i}",pod="p"}} 1\n' for i in range(10_000)), "text/plain"))
        config = re.sub(r"by +=.*\n.*", 'without = ["pod"]', QUANTILES % target.address)
        alloy = self.start(config.replace("{__address__", f'{{note = "{"x" * 100_000}", __address__'))
        eventually(lambda: "new series are dropped" in alloy.log(), 60, "series to be dropped")
        self.assertGreater(alloy.metric_sum("alloy_prometheus_aggregate_results"), 100)
        self.check_peak(alloy)

    def test_a_page_that_is_full_can_be_served(self):
        port = free_port()
        alloy = self.start(f'prometheus.exporter.statsd "s" {{\nlisten_tcp = "127.0.0.1:{port}"\nlisten_udp = ""\n}}\n')
        eventually(lambda: is_listening("tcp", port))
        with socket.create_connection(("127.0.0.1", port)) as sender:
            sender.sendall("".join(f"m{i}:1|c\n" for i in range(300_000)).encode())
        url = alloy.url("/api/v0/component/prometheus.exporter.statsd.s/metrics")
        eventually(lambda: "too_many_series" in http(url)[1], 30, "a page that tells of dropped series")
        self.check_peak(alloy)

    def test_the_difference_after_a_reload_of_many_lines_takes_little_memory(self):
        config = 'discovery.relabel "r" {\ntargets = [\n' + "".join(f'{{a = "old {i}"}},\n' for i in range(2_000)) + "]\n}\n"
        alloy = self.start(config)
        self.assertEqual(alloy.reload(config.replace("old", "new"))[0], 200)
        self.assertEqual(set(together(4, lambda _: http(alloy.url("/api/v1/configuration"))[0])), {200})
        self.check_peak(alloy)

    def test_joined_objects_are_charged_in_full(self):
        alloy = self.start("")
        status, body = alloy.reload(
            'locals {\nx = [for l in [[for i in range(20000) : {a = "x"}]] : array.combine_maps(l, l, ["a"])]\n}\n')
        self.assertEqual(status, 400)
        self.assertIn("more than 112 MiB of values", body)
        # The budget of a load doesn't follow what is in use.
        self.assertLess(peak_bytes(alloy.child.pid), 1.2 * LIMIT)


if __name__ == "__main__":
    unittest.main()
