"""Gives commands, updates, statements, stages and operators products that no budget has foreseen."""
import concurrent.futures
import json
import subprocess
import unittest

from entrance_test import post
from log_sink import LogSink
from peers import ALLOY, BUSY, Alloy, Story, eventually, free_port
from products_test import MIB, peak_bytes
from stage_shapes_test import StageStory

EXPERIMENTAL = ["--stability.level=experimental"]


def relabelling(label, targets, label_bytes):
    return (f'discovery.relabel "{label}" {{\ntargets = [for i in range({targets}) : {{}}]\n'
            f'rule {{\ntarget_label = "b"\nreplacement = string.format("%0{label_bytes}d", 1)\n}}\n}}\n')


# Each of them is within its own limit.
MANY_COMPONENTS = "".join(relabelling(f"r{i}", 120, 999_999) for i in range(40))


class Ceilings(Story):

    def command(self, *arguments):
        done = subprocess.run([ALLOY, *arguments], cwd=self.folder, capture_output=True, text=True, timeout=120 * BUSY, check=False,
                              env={"GOMEMLIMIT": "1GiB"})
        return done.returncode, done.stderr

    def test_a_command_ends_with_its_usual_status_and_names_the_limit(self):
        (self.folder / "a.alloy").write_text('loki.echo "e" { }')
        # Each block of lines is within its own limit.
        lines = 'input.logs {\nat = "loki.echo.e"\nlabels = {a = string.format("%0999999d", 1)}\nlines = [for i in range(60) : "x"]\n}\n'
        (self.folder / "a_test.alloy").write_text('test "t" {\n%s}\n' % (lines * 80))
        status, errors = self.command("test")
        self.assertIn("the command takes more than 3072 MiB", errors)
        self.assertEqual(status, 2)

    def test_the_components_of_a_load_share_a_ceiling_and_each_has_one(self):
        alloy = self.enter(Alloy(self.folder, "", EXPERIMENTAL, wrap=["env", "GOMEMLIMIT=2GiB"]))
        self.assertIn("it takes more than 1 GiB of memory", alloy.reload(relabelling("r", 400_000, 4000))[1])
        self.assertEqual(alloy.reload(relabelling("r", 10, 4000))[0], 200)
        self.assertEqual(alloy.stop(), 0)
        alloy.start()
        self.assertIn("the load more than 3 GiB", alloy.reload(MANY_COMPONENTS)[1])
        self.assertLess(peak_bytes(alloy.child.pid), 3500 * MIB)

    def grow_foreach(self, template, count, beside=""):
        """Lets a file give a foreach its items, under a small memory limit and without a reload."""
        (items := self.folder / "items").write_text("[]")
        alloy = self.enter(Alloy(self.folder, (
            f'local.file "items" {{ filename = "{items}" }}\nforeach "f" {{\ncollection = encoding.from_json(local.file.items.content)\n'
            f'var = "item"\ntemplate {{\n{template}}}\n}}\n{beside}'), EXPERIMENTAL, wrap=["env", "GOMEMLIMIT=256MiB"]))
        items.write_text(json.dumps(list(range(count))))
        return alloy

    def test_instances_share_a_large_pattern(self):
        alloy = self.grow_foreach('loki.process "p" {\nforward_to = []\nstage.regex { expression = `(?P<u>[\\pL\\d]{1,32}) ` }\n}\n', 300)
        eventually(lambda: alloy.log().count("node_id=loki.process.p ") >= 300)
        self.assertNotIn("level=error", alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 200 * MIB)

    def test_the_components_that_one_change_reaches_share_a_ceiling(self):
        alloy = self.grow_foreach(relabelling("r", 50, 999_999), 40)
        eventually(lambda: "a plan or a change gets less" in alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 900 * MIB)

    def test_a_change_at_its_ceiling_still_reaches_a_component_that_exists(self):
        # It depends on the same file as the foreach, so it is part of the same change.
        alloy = self.grow_foreach(relabelling("r", 50, 999_999), 40, (
            'discovery.relabel "first" { targets = [{items = local.file.items.content}] }\n'
            'discovery.relabel "last" { targets = discovery.relabel.first.output }\n'))
        eventually(lambda: "a plan or a change gets less" in alloy.log())
        (self.folder / "items").write_text(json.dumps(list(range(41))))
        eventually(lambda: "39, 40]" in json.dumps(alloy.component("discovery.relabel.last")["exports"]))
        self.assertNotRegex(alloy.log(), r"level=error.*discovery\.relabel\.(first|last)")

    def test_one_statement_cannot_multiply_a_record(self):
        port = free_port()
        alloy = self.enter(Alloy(self.folder, (
            f'otelcol.receiver.otlp "in" {{\nhttp {{ endpoint = "127.0.0.1:{port}" }}\noutput {{ logs = [otelcol.processor.transform.t.input] }}\n}}\n'
            'otelcol.exporter.nop "end" { }\notelcol.processor.transform "t" {\nerror_mode = "ignore"\n'
            'statements { log = [`set(log.body, Len(String([%s])))`] }\noutput { logs = [otelcol.exporter.nop.end.input] }\n}\n'
            % ",".join(["log.body"] * 800)), EXPERIMENTAL))
        for text, status in (("x" * 1_000_000, 400), ("x", 200)):
            body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": text}}]}]}]}).encode()
            self.assertEqual(eventually(lambda: post(port, "/v1/logs", body, {"Content-Type": "application/json"})), status)
        self.assertLess(peak_bytes(alloy.child.pid), 700 * MIB)

    def test_records_that_statements_multiply_take_turns(self):
        port = free_port()
        alloy = self.enter(Alloy(self.folder, (
            f'otelcol.receiver.otlp "in" {{\nhttp {{ endpoint = "127.0.0.1:{port}" }}\noutput {{ logs = [otelcol.processor.transform.t.input] }}\n}}\n'
            'otelcol.exporter.nop "end" { }\notelcol.processor.transform "t" {\n'
            'statements { log = [for i in range(12) : `set(log.body, Concat([log.body, log.body], ""))`] }\n'
            'output { logs = [otelcol.exporter.nop.end.input] }\n}\n'), EXPERIMENTAL, wrap=["env", "GOMEMLIMIT=128MiB"]))

        def push(length):
            body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "x" * length}}]}]}]}).encode()
            return post(port, "/v1/logs", body, {"Content-Type": "application/json"})
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            answers = set(pool.map(lambda _: eventually(lambda: push(70_000)), range(12)))
        self.assertEqual(answers - {503}, {400})
        eventually(lambda: push(10) == 200)
        self.assertLess(peak_bytes(alloy.child.pid), 128 * MIB)

    def test_a_line_gets_no_more_than_the_memory_limit_has(self):
        sink = self.enter(LogSink())
        (self.folder / "a.log").write_text(f"before\n{'x' * 3000}\nafter\n")
        alloy = self.enter(Alloy(self.folder, (
            f'loki.source.file "f" {{\ntargets = [{{__path__ = "{self.folder}/a.log"}}]\nforward_to = [loki.process.p.receiver]\n}}\n'
            'loki.process "p" {\nforward_to = [loki.write.w.receiver]\nstage.regex { expression = `%s` }\n}\n'
            % "".join(f"(?P<g{i}>x)" for i in range(3000)) +
            f'loki.write "w" {{\nendpoint {{\nurl = "{sink.url}"\nbatch_wait = "10ms"\n}}\n}}\n'), wrap=["env", "GOMEMLIMIT=128MiB"]))
        eventually(lambda: "after" in sink.lines, 60)
        self.assertEqual(sink.lines, {"before": 1, "after": 1})
        self.assertEqual(alloy.metric_sum("alloy_loki_process_too_costly_lines_total"), 1)
        self.assertLess(peak_bytes(alloy.child.pid), 150 * MIB)

    def test_a_search_in_xml_that_finds_each_node_many_times_fails(self):
        port = free_port()
        alloy = self.enter(Alloy(self.folder, (
            f'otelcol.receiver.otlp "in" {{\nhttp {{ endpoint = "127.0.0.1:{port}" }}\noutput {{ logs = [otelcol.processor.transform.t.input] }}\n}}\n'
            'otelcol.exporter.nop "end" { }\notelcol.processor.transform "t" {\nerror_mode = "ignore"\n'
            'statements { log = [`set(log.body, GetXML(log.body, "//a//b"))`] }\noutput { logs = [otelcol.exporter.nop.end.input] }\n}\n'),
            EXPERIMENTAL, wrap=["env", "GOMEMLIMIT=200MiB"]))
        text = "<a>" * 190 + "<b/>" * 100_000 + "</a>" * 190
        body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": text}}]}]}]}).encode()
        self.assertEqual(eventually(lambda: post(port, "/v1/logs", body, {"Content-Type": "application/json"})), 200)
        eventually(lambda: "xpath: the work takes more than 100 MiB" in alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 200 * MIB)

    def test_the_neighbours_of_a_record_that_operators_multiply_arrive(self):
        sink = self.enter(LogSink())
        (self.folder / "a.log").write_text(f"before\nbad\n{'x' * 500_000}\nafter\n")
        alloy = self.enter(Alloy(self.folder, (
            f'otelcol.receiver.filelog "f" {{\ninclude = ["{self.folder}/a.log"]\nstart_at = "beginning"\n'
            'operators = array.concat([{type = "add", field = "attributes.m.a", value = "a"}], [for i in range(24) :\n'
            '{type = "copy", from = "attributes.m", to = "attributes.m.c" + to_string(i), "if" = `body == "bad"`}],\n'
            '[for i in range(1000) : {type = "copy", from = "body", to = "attributes.b" + to_string(i), "if" = "len(body) > 9"}])\n'
            'output { logs = [otelcol.exporter.loki.l.input] }\n}\notelcol.exporter.loki "l" { forward_to = [loki.write.w.receiver] }\n'
            f'loki.write "w" {{\nendpoint {{\nurl = "{sink.url}"\nbatch_wait = "10ms"\n}}\n}}\n'), EXPERIMENTAL))
        eventually(lambda: len(sink.lines) == 2, 60)
        self.assertCountEqual([json.loads(line)["body"] for line in sink.lines], ["before", "after"])
        self.assertEqual(alloy.metric_sum("alloy_data_lost_total"), 2)
        self.assertIn('reason="too_large"', "".join(name for name in alloy.metrics() if "dropped_log_records" in name))
        self.assertIn("the operators may take 512 MiB", alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 400 * MIB)


class Stages(StageStory):

    def test_the_neighbours_of_a_line_that_one_stage_multiplies_arrive(self):
        sink = self.enter(LogSink())
        stages = ('stage.json { expressions = {for i in range(400) : "n" + to_string(i) => "a"} }\n'
                  'stage.pack { labels = [for i in range(400) : "n" + to_string(i)] }')
        alloy = self.confine(self.enter(Alloy(self.folder, self.config(stages, sink.url), EXPERIMENTAL)))
        self.push({}, [["before"], [json.dumps({"a": "x" * 1_000_000})], ["after"]])
        eventually(lambda: len(sink.lines) == 2)
        self.assertCountEqual([json.loads(line)["_entry"] for line in sink.lines], ["before", "after"])
        self.assertEqual(alloy.metric_sum("alloy_loki_process_too_costly_lines_total"), 1)
        self.assertLess(peak_bytes(alloy.child.pid), 450 * MIB)


if __name__ == "__main__":
    unittest.main()
