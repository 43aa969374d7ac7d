"""Gives a program with little memory what large installations bring: many archives, targets, series and streams."""
import bz2
import gzip
import json
import re
import tempfile
import threading
import unittest
import urllib.request

from entrance_test import post
from http_targets import Quiet, Server
from peers import Alloy, Story, eventually, free_port, http
from products_test import MIB, field, peak_bytes
from sender_shapes_test import is_listening

LIMIT = 128 * MIB
COPY_RESOURCE = 'statements { log = [`set(log.body, resource.attributes["k"])`] }'


def attribute(key, value):
    return field(6, field(1, key) + field(2, field(1, value)))


class SlowBackend(Quiet):
    """It reads no request before the test lets it."""

    def do_POST(self):
        self.server.is_reading.wait()
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(200, b"", "application/x-protobuf")


class OrdinarySizes(Story):

    def start(self, config):
        self.alloy = self.enter(Alloy(tempfile.mkdtemp(dir=self.folder), config, ["--stability.level=experimental"],
                                      wrap=["env", f"GOMEMLIMIT={LIMIT}"]))

    def check_peak(self):
        self.assertLess(peak_bytes(self.alloy.child.pid), LIMIT)

    def write_archives(self, count, compress, lines):
        """They only differ in their first line, so the rest is compressed once."""
        rest = compress("".join(f"{number:08} {'ab' * 500}\n" for number in range(lines - 1)).encode())
        for number in range(count):
            (self.folder / f"log-{number}-x.packed").write_bytes(compress(f"archive {number}\n".encode()) + rest)

    def test_loki_source_file_unpacks_few_archives_at_a_time(self):
        self.write_archives(60, bz2.compress, 1200)
        self.start(f'''loki.source.file "a" {{
            targets = [{{__path__ = "{self.folder}/*.packed"}}]
            file_match {{ enabled = true }}
            decompression {{\nenabled = true\nformat = "bz2"\n}}
            forward_to = []
        }}''')
        eventually(lambda: self.alloy.metric_sum("loki_source_file_read_lines_total") == 60 * 1200)
        self.check_peak()

    def test_filelog_unpacks_few_archives_at_a_time(self):
        self.write_archives(400, gzip.compress, 1200)
        self.start(f'''otelcol.receiver.filelog "a" {{
            include = ["{self.folder}/*.packed"]
            start_at = "beginning"
            compression = "gzip"
            output {{ logs = [otelcol.exporter.nop.a.input] }}
        }}
        otelcol.exporter.nop "a" {{ }}''')
        eventually(lambda: self.alloy.metric_sum("otelcol_receiver_accepted_log_records_total") == 400 * 1200)
        self.check_peak()

    def test_rules_that_match_nothing_take_no_copy_of_a_long_line(self):
        (self.folder / "a.log").write_text("x" * 4_000_000 + "\n")
        rules = "".join(f'stage.replace {{ expression = "(secret{i}=.+)" }}\n' for i in range(60))
        self.start(f'''loki.source.file "a" {{
            targets    = [{{__path__ = "{self.folder}/a.log"}}]
            forward_to = [loki.process.a.receiver]
        }}
        loki.process "a" {{\nforward_to = []\n{rules}}}''')
        eventually(lambda: self.alloy.metric_sum("loki_source_file_read_lines_total"))
        self.check_peak()

    def test_templates_keep_no_room_for_a_long_line(self):
        (self.folder / "a.log").write_text("x" * 4_000_000 + "\n")
        pipelines = range(40)
        self.start("".join(f'''loki.source.file "a{i}" {{
            targets    = [{{__path__ = "{self.folder}/a.log"}}]
            forward_to = [loki.process.a{i}.receiver]
        }}
        loki.process "a{i}" {{\nforward_to = []\nstage.template {{\nsource = "a"\ntemplate = "{{{{ .Entry }}}}"\n}}\n}}\n''' for i in pipelines))
        eventually(lambda: self.alloy.metric_sum("loki_source_file_read_lines_total") == len(pipelines))
        eventually(lambda: self.alloy.metric_sum("process_resident_memory_bytes") < LIMIT, what="the memory to be freed")

    def test_relabelled_targets_share_their_discovered_labels(self):
        labels = {f"__meta_kubernetes_pod_label_name_{i}": f"the-value-{i}" for i in range(25)}
        (self.folder / "targets.json").write_text(json.dumps([{"targets": [f"pod-{i}:80" for i in range(12_000)], "labels": labels}]))
        self.start(f'discovery.file "a" {{ files = ["{self.folder}/targets.json"] }}\n' + "".join(
            f'discovery.relabel "r{i}" {{\ntargets = discovery.file.a.targets\nrule {{\ntarget_label = "job"\nreplacement = "job-{i}"\n}}\n}}\n'
            f'discovery.relabel "last{i}" {{\ntargets = discovery.relabel.r{i}.output\n'
            'rule {\nsource_labels = ["__address__"]\nregex = "pod-11999:80"\naction = "keep"\n}\n}\n'
            f'discovery.relabel "shown{i}" {{ targets = discovery.relabel.last{i}.output }}\n' for i in range(8)))
        for i in range(8):
            eventually(lambda i=i: f"job-{i}" in str(self.alloy.component(f"discovery.relabel.shown{i}")))
        self.check_peak()

    def push_ids(self, count, stages, behind):
        """Pushes lines that each get a stream of their own."""
        port = free_port()
        self.start(f'''loki.source.api "a" {{
            http {{\nlisten_address = "127.0.0.1"\nlisten_port = {port}\n}}
            forward_to = [loki.process.a.receiver]
        }}
        loki.process "a" {{
            stage.logfmt {{ mapping = {{id = "", took = ""}} }}
            stage.static_labels {{ values = {{cluster = "production", namespace = "shop"}} }}
            stage.labels {{ values = {{id = ""}} }}
            {stages}
            forward_to = [{behind}]
        }}
        loki.write "a" {{\nendpoint {{ url = "http://127.0.0.1:{free_port()}/" }}\n}}''')
        eventually(lambda: is_listening("tcp", port))
        self.assertEqual(post(port, "/loki/api/v1/raw", b"".join(b"id=%d took=2\n" % i for i in range(count))), 204)

    def test_a_push_may_have_a_stream_for_each_line(self):
        self.push_ids(200_000, "", "loki.write.a.receiver")
        self.assertEqual(self.alloy.metric_sum("alloy_writer_received_entries_total"), 200_000)
        self.check_peak()

    def test_many_histograms_of_a_stage_are_served(self):
        self.push_ids(20_000, 'stage.metrics {\nmetric.histogram {\nname = "took"\nbuckets = [1, 2, 3, 4, 5]\n}\n}', "")
        status, page = http(self.alloy.url("/metrics"))
        self.assertEqual((status, page.count("\nloki_process_custom_took_count{")), (200, 20_000))
        self.check_peak()

    def test_own_metrics_are_served_when_several_stages_have_too_many_series(self):
        (self.folder / "a.log").write_text("".join(f"component_id={i}\n" for i in range(200_000)))
        stages = '''stage.logfmt { mapping = {component_id = ""} }
            stage.labels { values = {component_id = ""} }
            stage.metrics {\nmetric.counter {\nname = "lines"\naction = "inc"\nmatch_all = true\n}\n}'''
        self.start("".join(f'loki.process "{name}" {{\n{stages}\nforward_to = []\n}}\n' for name in "abc") + f'''loki.source.file "a" {{
            targets = [{{__path__ = "{self.folder}/a.log"}}]
            forward_to = [loki.process.a.receiver, loki.process.b.receiver, loki.process.c.receiver]
        }}''')
        eventually(lambda: self.alloy.metric_sum("loki_source_file_read_lines_total") == 200_000, step=1)
        shown = [series for series in eventually(self.alloy.metrics) if series.startswith("loki_process_custom_lines{")]
        left_out = eventually(lambda: self.alloy.metric_sum("alloy_loki_process_unrecorded_values_total"))
        self.assertEqual(len(shown) + left_out, 3 * 200_000)
        self.assertEqual(re.findall(r"(\w+)=", shown[0]), ["component_id", "component_path", "exported_component_id", "filename"])
        self.check_peak()

    def test_a_check_keeps_to_the_memory_limit(self):
        self.start("")
        blanks = 'string.format("%900000s", "a")'
        text = f'local.file "a" {{ filename = string.replace({blanks}, " ", {blanks}) }}'
        with urllib.request.urlopen(self.alloy.url("/api/v1/configuration/check"), text.encode(), 100) as answer:
            self.assertIn(b"32 MiB", answer.read())
        self.check_peak()

    def test_a_check_pays_once_for_a_pattern_that_many_blocks_have(self):
        self.start("")
        text = "".join(f'loki.process "p{i}" {{\nforward_to = []\nstage.regex {{ expression = `^(?P<u>[\\p{{L}}\\p{{N}}_]{{1,64}})` }}\n}}\n'
                       for i in range(40))
        with urllib.request.urlopen(self.alloy.url("/api/v1/configuration/check"), text.encode(), 100) as answer:
            self.assertNotIn(b'"error"', answer.read())

    def push_records(self, count, name, arguments, made):
        """The records have twelve attributes, of which the first has a hundred values."""
        port = free_port()
        self.start(f'''otelcol.receiver.otlp "a" {{
            http {{ endpoint = "127.0.0.1:{port}" }}
            output {{ logs = [{name}.a.input] }}
        }}
        {name} "a" {{\n{arguments}\noutput {{ {made} = [otelcol.exporter.nop.a.input] }}\n}}
        otelcol.exporter.nop "a" {{ }}''')
        eventually(lambda: is_listening("tcp", port))
        others = b"".join(attribute(b"%x" % i, b"v") for i in range(11))
        records = b"".join(field(2, attribute(b"k", b"%d" % i) + others) for i in range(100))
        self.assertEqual(post(port, "/v1/logs", field(1, field(2, records * (count // 100)))), 200)
        self.check_peak()

    def test_groupbyattrs_decodes_one_item_at_a_time(self):
        self.push_records(100_000, "otelcol.processor.groupbyattrs", 'keys = ["k"]', "logs")
        self.assertEqual(self.alloy.metric_sum("otelcol_exporter_nop_discarded_log_records_total"), 100_000)

    def test_connectors_take_no_memory_for_each_item_and_metric(self):
        for name, kind in (("count", ""), ("signaltometrics", 'sum { value = "1" }')):
            with self.subTest(name):
                metrics = "".join(f'logs {{\nname = "m{i}"\nattributes {{ key = "k" }}\n{kind}\n}}\n' for i in range(25))
                self.push_records(40_000, f"otelcol.connector.{name}", metrics, "metrics")
                self.assertEqual(self.alloy.metric_sum("otelcol_exporter_nop_discarded_metric_points_total"), 25 * 100)

    def push_records_that_grow(self, outputs, count, through_batch, editing=COPY_RESOURCE):
        """Each output copies a resource of 10 KB to every record."""
        port, sink = free_port(), self.enter(Server(SlowBackend))
        sink.httpd.is_reading = threading.Event()
        self.addCleanup(sink.httpd.is_reading.set)
        inputs = ", ".join(f"otelcol.processor.transform.t{i}.input" for i in range(outputs))
        self.start(f'''otelcol.receiver.otlp "a" {{
            http {{ endpoint = "127.0.0.1:{port}" }}
            output {{ logs = [{"otelcol.processor.batch.a.input" if through_batch else inputs}] }}
        }}
        otelcol.processor.batch "a" {{\nsend_batch_max_size = 0\noutput {{ logs = [{inputs}] }}\n}}
        ''' + "".join(f'''otelcol.processor.transform "t{i}" {{
            {editing}
            output {{ logs = [otelcol.exporter.otlphttp.e{i}.input] }}
        }}
        otelcol.exporter.otlphttp "e{i}" {{\nclient {{\nendpoint = "http://{sink.address}/{i}"\ncompression = "none"\n}}\n}}
        ''' for i in range(outputs)))
        eventually(lambda: is_listening("tcp", port))
        resource = field(1, field(1, field(1, b"k") + field(2, field(1, b"x" * 10_000))))
        records = b"".join(field(2, attribute(b"n", b"%d" % i)) for i in range(count))
        self.assertEqual(post(port, "/v1/logs", field(1, resource + field(2, records))), 200)
        eventually(lambda: self.alloy.metric_sum("otelcol_processor_outgoing_items_total") >= outputs * count)
        sink.httpd.is_reading.set()
        eventually(lambda: self.alloy.metric_sum("otelcol_exporter_sent_log_records_total") == outputs * count)
        self.check_peak()

    def test_outputs_whose_data_grows_do_not_add_up(self):
        self.push_records_that_grow(6, 2500, through_batch=True)

    def test_flattened_records_may_each_get_their_own_resource(self):
        editing = 'flatten_data = true\nstatements { log = [`set(resource.attributes["n"], log.attributes["n"])`] }'
        self.push_records_that_grow(4, 3300, through_batch=True, editing=editing)

    def test_a_push_that_only_the_memory_limit_makes_too_large_is_taken_in_halves(self):
        self.push_records_that_grow(1, 4000, through_batch=False)


if __name__ == "__main__":
    unittest.main()
