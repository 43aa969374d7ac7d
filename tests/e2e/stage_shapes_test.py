"""Gives every log stage, and the pages that senders fill, small inputs in which one large part meets many small ones."""
import json
import pathlib
import re
import resource
import socket
import subprocess
import unittest
import urllib.request
from collections import Counter

from log_sink import LogSink
from peers import ALLOY, BUSY, Alloy, Story, eventually, free_port, http
from products_test import MIB, peak_bytes

LONG = "x" * 200_000
MANY = 20_000
# Each has the settings with which it copies or searches the most.
STAGES = {
    "cri": "", "decolorize": "", "docker": "", "split_json": "",
    "drop": 'source = "a"\nexpression = "y$"',
    "eventlogmessage": 'source = "a"',
    "json": 'regex = ".*"',
    "label_keep": 'values = ["a", "job"]',
    "label_drop": 'values = ["b"]',
    "labels": 'values = {a = "", n = ""}',
    "limit": "rate = 10000000\nburst = 1",
    "logfmt": 'regex = ".*"',
    "luhn": "skip_regex = `\\d+`",
    "match": 'selector = `{a=~".*y"}`\naction = "drop"',
    "metrics": 'metric.histogram {\nname = "n"\nbuckets = range(100)\n}',
    "multiline": 'firstline = "^0"\nmax_lines = 1\nmax_wait_time = "10ms"',
    "output": 'source = "a"',
    "pack": 'labels = ["a"]',
    "pattern": 'source = "a"\npattern = "<b>y<c>"',
    "regex": 'source = "a"\nexpression = "(?P<b>y.*)"',
    "replace": 'expression = "(4111)"\nreplace = "{{ .a }}"',
    "static_labels": 'values = {b = "c"}',
    "structured_metadata": 'regex = "^[akn]"',
    "structured_metadata_drop": 'values = ["k0"]',
    "sampling": "rate = 1",
    "template": 'source = "b"\ntemplate = "{{ .a }}"',
    "tenant": 'source = "a"',
    "truncate": 'rule {\nsource_type = "structured_metadata"\nlimit = "1B"\n}',
    "timestamp": 'source = "a"\nformat = "RFC3339"',
    "windowsevent": 'source = "a"',
}
# It needs a database, and only reads an address.
WITHOUT_CASE = ["geoip"]
# These stand before each, so that one pushed line becomes many that share a value.
FIRST = ('stage.json { expressions = {a = "a || \'a\'", list = ""} }\nstage.split_json { source = "list" }\n'
         "stage.regex { expression = `^(?P<n>\\d+)$` }\n")
NAMES = {f"k{i}": "vv" for i in range(MANY)}
SHAPES = {
    "a long value for many elements": ({}, [[json.dumps({"a": LONG, "list": list(range(MANY))})]]),
    "a long label for many matches": ({"a": LONG}, [["4111111111111111 " * MANY]]),
    "many labels": (NAMES, [["x"]] * 3),
    "much metadata": ({}, [["x", NAMES], [json.dumps({"list": list(range(MANY))}), NAMES]]),
    "many keys": ({}, [[json.dumps(NAMES)], [" ".join(f"{name}=v" for name in NAMES)]]),
    "a long title for many fields": ({}, [[json.dumps({"a": f"d\r\n\r\n{LONG}:" + "".join(f"\r\n{n}:v" for n in NAMES)})]]),
}


class StageStory(Story):
    def config(self, stages, end=""):
        return (f'loki.source.api "in" {{\nhttp {{\nlisten_address = "127.0.0.1"\nlisten_port = {self.port}\n}}\n'
                f'grpc {{\nlisten_address = "127.0.0.1"\nlisten_port = {free_port()}\n}}\nforward_to = [loki.process.p.receiver]\n}}\n'
                f'loki.process "p" {{\n{stages}\nforward_to = [{"loki.write.w.receiver" if end else ""}]\n}}\n'
                + (f'loki.write "w" {{\nendpoint {{\nurl = "{end}"\nbatch_wait = "10ms"\n}}\n}}\n' if end else ""))

    def setUp(self):
        super().setUp()
        self.port = free_port()

    def push(self, labels, lines):
        eventually(lambda: socket.create_connection(("127.0.0.1", self.port)).close() or True)
        body = {"streams": [{"stream": {"job": "j", **labels}, "values": [["1", *line] for line in lines]}]}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/loki/api/v1/push", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=60 * BUSY) as answer:
            self.assertEqual(answer.status, 204)

    @staticmethod
    def confine(alloy):
        """Limits the time on the processor, which other programs don't add to, and ends a runaway early."""
        resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (15, 15))
        resource.prlimit(alloy.child.pid, resource.RLIMIT_DATA, (3000 * MIB, 3000 * MIB))
        return alloy


class Shapes(StageStory):
    def test_every_stage_has_a_case(self):
        schema = (pathlib.Path(__file__).parents[2] / "src/components/loki/process/stage_arguments.h").read_text()
        self.assertCountEqual(re.findall(r'block<&S::\w+>\(\s*"(\w+)"', schema), [*STAGES, *WITHOUT_CASE])

    def test_every_stage_stays_within_bounds(self):
        for name, settings in STAGES.items():
            config = self.config(f"{FIRST}stage.{name} {{\n{settings}\n}}")
            with self.subTest(name), Alloy(self.folder, config, ["--stability.level=experimental"], name) as alloy:
                self.confine(alloy)
                for labels, lines in SHAPES.values():
                    self.push(labels, lines)
                self.assertEqual(http(alloy.url("/metrics"))[0], 200)
                self.assertLess(peak_bytes(alloy.child.pid), 600 * MIB)

    def test_the_neighbours_of_a_costly_line_arrive(self):
        sink = self.enter(LogSink())
        stages = f'stage.multiline {{\nfirstline = "."\nmax_wait_time = "10ms"\n}}\nstage.replace {{\n{STAGES["replace"]}\n}}'
        alloy = self.confine(self.enter(Alloy(self.folder, self.config(stages, sink.url))))
        self.push({"a": LONG}, [["before"], ["4111" * MANY], ["between"], ["4111" * MANY], ["after"]])
        eventually(lambda: "after" in sink.lines)
        self.assertEqual(sink.lines, {"before": 1, "between": 1, "after": 1})
        self.assertEqual(alloy.metric_sum("alloy_loki_process_too_costly_lines_total"), 2)
        self.assertEqual(alloy.metric_sum("alloy_data_lost_total"), 2)

    def test_a_large_push_of_wide_lines_is_within_the_budget(self):
        stages = 'stage.json { regex = ".*" }\nstage.structured_metadata { regex = "^k" }\nstage.pack { labels = ["a"] }'
        alloy = self.confine(self.enter(Alloy(self.folder, self.config(stages))))
        self.push({"a": "x" * 1000}, [[json.dumps({f"k{i}": i for i in range(200)})]] * 3000)
        self.assertEqual(alloy.metric_sum("alloy_data_lost_total"), 0)
        self.assertLess(peak_bytes(alloy.child.pid), 300 * MIB)

    def test_the_elements_of_a_large_array_can_wait_in_a_stage(self):
        sink = self.enter(LogSink())
        self.enter(Alloy(self.folder, self.config(f"{FIRST}stage.limit {{\nrate = 5000\nburst = 100\n}}", sink.url)))
        self.push({}, [[json.dumps({"list": [f"{i:500}" for i in range(1000)]})]])
        eventually(lambda: len(sink.lines) == 1000)

    def test_json_that_is_wide_or_deep(self):
        stages = 'stage.json { regex = ".*" }\nstage.template {\nsource = "b"\ntemplate = "{{ fromJson .deep | toPrettyJson }}"\n}'
        alloy = self.confine(self.enter(Alloy(self.folder, self.config(stages))))
        deep = "[" * 900 + "1," * 400_000 + "1" + "]" * 900
        self.push({}, [[json.dumps({f"k{i}": 1 for i in range(200_000)})], [json.dumps({"deep": deep})]])
        self.assertLess(peak_bytes(alloy.child.pid), 400 * MIB)

    def test_long_labels_leave_room_for_other_series(self):
        stages = FIRST + "".join(f"stage.{name} {{\n{STAGES[name]}\n}}\n" for name in ("labels", "metrics"))
        alloy = self.confine(self.enter(Alloy(self.folder, self.config(stages), ["--stability.level=experimental"])))
        self.push({"a": LONG[:100_000]}, [[str(i)] for i in range(400)])
        self.push({"a": "short"}, [["7"]])
        self.assertEqual(alloy.metric_sum("loki_process_custom_n_sum"), 7)
        self.assertEqual(alloy.metric_sum("alloy_loki_process_unrecorded_values_total"), 399)

    def test_statsd_shares_tags_among_values_and_repetitions(self):
        config = f'prometheus.exporter.statsd "s" {{\nlisten_udp = ""\nlisten_tcp = "127.0.0.1:{self.port}"\n}}'
        alloy = self.confine(self.enter(Alloy(self.folder, config)))
        tags = ",".join(f"k{i}:v" for i in range(250))
        with eventually(lambda: socket.create_connection(("127.0.0.1", self.port))) as client:
            client.sendall((f"t{':1' * 1000}|ms|@0.000001|#{tags}\n" + "".join(f"n{i}:1|ms|#{tags}\n" for i in range(1500))
                            + "last:1|c\n").encode())
        url = alloy.url("/api/v0/component/prometheus.exporter.statsd.s/metrics")
        eventually(lambda: "\nlast 1\n" in http(url)[1])
        page = http(url)[1]
        [(labels, count)] = re.findall(r"^t_count\{(.*)\} (\S+)$", page, re.M)
        self.assertEqual((labels.count("="), float(count)), (250, 1e9))
        self.assertTrue('statsd_exporter_events_error_total{reason="too_many_series"}' in page)
        self.assertLess(peak_bytes(alloy.child.pid), 300 * MIB)


class HeldLines(StageStory):
    JOIN = 'stage.multiline {\nfirstline = "."\nmax_wait_time = "%s"\n}\n'
    # Each match looks at the whole rest of the line. The copies before that make the work run away at once.
    DEADLY = ('stage.template {\nsource = "b"\ntemplate = "{{ .Entry }}"\n}\n' * 20
              + 'stage.replace { expression = "((a*b?){1000})" }\n')
    LINE = "a" * 2_000_000

    @staticmethod
    def die_twice(alloy):
        for deaths in (1, 2):
            alloy.start_only()
            eventually(lambda: [note.stat().st_size for note in (alloy.storage / "crashes").iterdir()] == [deaths], 30)
            alloy.kill()
        alloy.start()

    def test_a_queued_request_is_blamed_for_what_its_held_line_does_later(self):
        port = free_port()
        front = (f'otelcol.receiver.otlp "in" {{\nhttp {{ endpoint = "127.0.0.1:{port}" }}\noutput {{ logs = [otelcol.processor.batch.b.input] }}\n}}\n'
                 'otelcol.processor.batch "b" {\noutput { logs = [otelcol.exporter.loki.l.input] }\n}\n'
                 'otelcol.exporter.loki "l" { forward_to = [loki.process.p.receiver] }\n')
        alloy = self.enter(Alloy(self.folder, front + self.config(self.JOIN % "1h"), wrap=["env", "GOMEMLIMIT=100MiB"]))
        body = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": self.LINE}}]}]}]}
        request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/logs", json.dumps(body).encode(), {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(request, timeout=60 * BUSY).status == 200)
        alloy.kill()
        alloy.config_path.write_text(front + self.config(self.JOIN % "10ms" + self.DEADLY))
        self.die_twice(alloy)
        eventually((alloy.storage / "refused/otelcol.processor.batch.b").exists)

    def test_lines_that_end_two_starts_are_set_aside_and_can_be_sent(self):
        sink = self.enter(LogSink())
        alloy = self.enter(Alloy(self.folder, self.config(self.JOIN % "1h", sink.url), wrap=["env", "GOMEMLIMIT=100MiB"]))
        self.push({}, [[self.LINE]])
        for _ in range(3):
            alloy.kill()
            alloy.start()
            self.push({}, [])
        self.assertFalse((alloy.storage / "refused").exists())
        alloy.kill()
        alloy.config_path.write_text(self.config(self.JOIN % "10ms" + self.DEADLY, sink.url))
        self.die_twice(alloy)
        self.push({}, [["good"]])
        eventually(lambda: "good" in sink.lines)
        self.assertEqual(alloy.metric_sum("alloy_held_log_batches_dropped_total"), 1)
        self.assertEqual(alloy.stop(), 0)
        self.assertIn("held lines have ended the program twice", alloy.log())

        alloy.config_path.write_text(self.config("", sink.url))
        subprocess.run([ALLOY, "tools", "storage", "send", f"--storage.path={alloy.storage}", "--through=loki.source.api.in",
                        "refused/loki.source.api.in", alloy.config_path], check=True, capture_output=True)
        alloy.start()
        eventually(lambda: self.LINE in sink.lines)
        self.assertFalse(sink.repeated())


class TailedLines(StageStory):
    # The line is short enough to share its batch, so it takes more copies to run away at once.
    DEADLY = 'stage.template {\nsource = "b"\ntemplate = "{{ .Entry }}{{ .Entry }}{{ .Entry }}{{ .Entry }}"\n}\n' * 40 + HeldLines.DEADLY
    LINE = "a" * 250_000
    SOURCE = 'loki.source.file "f" {\ntargets = [{__path__ = "%s"}]\nforward_to = [loki.process.p.receiver]\n}\n'
    FILELOG = ('otelcol.receiver.filelog "f" {\ninclude = ["%s"]\nstart_at = "beginning"\nforce_flush_period = "20ms"\n'
               'multiline { line_start_pattern = "^a" }\noutput { logs = [otelcol.exporter.loki.l.input] }\n}\n'
               'otelcol.exporter.loki "l" { forward_to = [loki.process.p.receiver] }\n')

    def setUp(self):
        super().setUp()
        self.sink, self.file = self.enter(LogSink()), self.folder / "a.log"

    def die_twice(self, text, stages="", source=SOURCE, line_note=1):
        self.file.write_text(text)
        alloy = Alloy(self.folder, source % self.file + self.config(stages + self.DEADLY, self.sink.url),
                      ["--stability.level=experimental"], wrap=["env", "GOMEMLIMIT=100MiB"])
        self.addCleanup(alloy.__exit__)
        # The first note is that of the batch, and the second that of the line. The note of a held line has the size 2.
        for notes in (Counter([1]), Counter([1, line_note])):
            alloy.start_only()
            eventually(lambda: Counter(note.stat().st_size for note in (alloy.storage / "crashes").iterdir()) >= notes, 30)
            alloy.kill()
        return alloy

    def test_a_line_that_ends_two_starts_is_set_aside_alone(self):
        alloy = self.die_twice(f"one\ntwo\n{self.LINE}\nthree\nfour\n").start()
        eventually(lambda: set(self.sink.lines) == {"one", "two", "three", "four"})
        self.assertEqual(alloy.metric_sum("loki_source_file_lost_bytes_total"), len(self.LINE) + 1)
        self.assertEqual(alloy.stop(), 0)
        self.assertRegex(alloy.log(), "a line has ended the program twice, and is not sent.* offset=8 ")
        self.assertEqual(list((alloy.storage / "crashes").iterdir()), [])
        shown = subprocess.run([ALLOY, "tools", "storage", "show", f"--storage.path={alloy.storage}", "refused/loki.source.file.f"],
                               check=True, capture_output=True, text=True).stdout
        self.assertRegex(shown, '(?s)^1 lines of files .*example  "aaa')

    def test_a_line_is_not_set_aside_for_what_a_stage_held_before_it(self):
        alloy = self.die_twice(f"{self.LINE}\ninnocent\nlast\n", HeldLines.JOIN % "1h", line_note=2).start()
        eventually(lambda: "innocent" in self.sink.lines)
        self.assertEqual(alloy.metric_sum("loki_source_file_lost_bytes_total"), len(self.LINE) + 1)

    def check_that_held_lines_of_other_files_are_spared(self, stages):
        others = [self.folder / f"{number}.log" for number in range(8)]
        for other in others:
            other.write_text(other.name + "\n")
        self.file.write_text(self.LINE + "\n")
        targets = ", ".join(f'{{__path__ = "{file}"}}' for file in [*others[:4], self.file, *others[4:]])
        alloy = Alloy(self.folder, self.SOURCE.replace('{__path__ = "%s"}', targets) + self.config(stages, self.sink.url),
                      ["--stability.level=experimental"], wrap=["env", "GOMEMLIMIT=100MiB"])
        self.addCleanup(alloy.__exit__)
        for deaths in (1, 2):
            alloy.start_only()
            eventually(lambda: len(list((alloy.storage / "crashes").iterdir())) >= deaths, 30)
            alloy.kill()
            self.assertEqual(len(list((alloy.storage / "crashes").iterdir())), deaths)
        alloy.start()
        eventually(lambda: set(self.sink.lines) == {other.name for other in others})
        eventually(lambda: alloy.metric_sum("loki_source_file_lost_bytes_total") == len(self.LINE) + 1)

    def test_a_held_line_is_set_aside_without_those_of_other_files(self):
        self.check_that_held_lines_of_other_files_are_spared(HeldLines.JOIN % "300ms" + self.DEADLY)

    def test_a_new_line_is_set_aside_without_the_held_ones_of_other_files(self):
        self.check_that_held_lines_of_other_files_are_spared(self.DEADLY + HeldLines.JOIN % "300ms")

    def check_that_a_last_record_is_set_aside(self, stages, source):
        alloy = self.die_twice(f"{self.LINE}\n", stages, source, line_note=2).start()
        eventually(lambda: "a line has ended the program twice, and is not sent" in alloy.log())
        with self.file.open("a") as file:
            file.write("next\n")
        eventually(lambda: ["next" in line for line in self.sink.lines] == [True])
        self.assertEqual(list((alloy.storage / "crashes").iterdir()), [])

    def test_a_last_record_that_a_stage_joins_is_set_aside(self):
        self.check_that_a_last_record_is_set_aside(HeldLines.JOIN % "10ms", self.SOURCE)

    def test_a_last_record_that_filelog_joins_is_set_aside(self):
        self.check_that_a_last_record_is_set_aside("", self.FILELOG)


if __name__ == "__main__":
    unittest.main()
