"""Tests work that can't be interrupted, and clients that make the program hold their answers."""
import concurrent.futures
import json
import os
import pathlib
import re
import resource
import socket
import struct
import subprocess
import unittest
import urllib.error
import urllib.request

from entrance_test import post
from http_targets import CountingTarget, Quiet, Server
from peers import ALLOY, BUSY, Alloy, Story, eventually, free_port, http
from products_test import field, peak_bytes

RECEIVER = 'otelcol.receiver.otlp "in" {\nhttp { endpoint = "127.0.0.1:%d" }\noutput { %s = [%s.input] }\n}\n'
LONG_LOG = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "a" * 2_000_000}}]}]}]}
# The one match follows a thousand ways through the whole text.
SLOW_SEARCH = """
otelcol.processor.batch "b" {
  output { logs = [otelcol.processor.transform.t.input] }
}
otelcol.processor.transform "t" {
  statements { log = [`replace_pattern(log.body, "((a*b?){1000})", "x")`] }
  output { logs = [otelcol.exporter.nop.end.input] }
}
otelcol.exporter.nop "end" { }
"""


class CostlyWork(Story):

    def start_and_push(self, config, signal, first, request, wrap=()):
        port = free_port()
        alloy = self.enter(Alloy(self.folder, RECEIVER % (port, signal, first) + config, ["--stability.level=experimental"], wrap=wrap))
        push = urllib.request.Request(f"http://127.0.0.1:{port}/v1/{signal}", json.dumps(request).encode(),
                                      {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(push, timeout=60 * BUSY).status == 200, what="the push")
        return alloy

    def test_a_stop_ends_a_search_without_end_and_blames_its_request(self):
        alloy = self.start_and_push(SLOW_SEARCH, "logs", "otelcol.processor.batch.b", LONG_LOG)
        self.assertEqual(alloy.stop(120), 1)
        self.assertIn("a thread doesn't stop computing", alloy.log())
        self.assertEqual([note.stat().st_size for note in (alloy.storage / "crashes").iterdir()], [1])

    def test_hashes_of_empty_lines_are_charged_as_they_are_made(self):
        port = free_port()
        config = (RECEIVER % (port, "logs", "otelcol.processor.redaction.r") + 'otelcol.exporter.nop "end" { }\n'
                  'otelcol.processor.redaction "r" {\nallow_all_keys = true\nblocked_key_patterns = ["token"]\nhash_function = "hmac-sha512"\n'
                  'hmac_key = "%s"\noutput { logs = [otelcol.exporter.nop.end.input] }\n}\n' % ("k" * 64))
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))
        record = {"attributes": [{"key": "token", "value": {"stringValue": "\n" * 4_000_000}}]}
        body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [record]}]}]}).encode()
        self.assertEqual(eventually(lambda: post(port, "/v1/logs", body, {"Content-Type": "application/json"})), 400)
        self.assertLess(peak_bytes(alloy.child.pid), 700 << 20)

    def test_summaries_are_converted_within_bounds(self):
        port = free_port()
        config = (RECEIVER % (port, "metrics", "otelcol.processor.transform.t") + 'otelcol.exporter.nop "end" { }\n'
                  'otelcol.processor.transform "t" {\nerror_mode = "propagate"\nmetric_statements {\ncontext = "metric"\n'
                  'statements = [`convert_summary_quantile_val_to_gauge() where name == "q"`]\n}\nmetric_statements {\ncontext = "datapoint"\n'
                  'statements = [`convert_summary_sum_val_to_sum("delta", true)`]\n}\noutput { metrics = [otelcol.exporter.nop.end.input] }\n}\n')
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))
        resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (15, 15))

        def push(metrics):
            body = json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": metrics}]}]}).encode()
            return eventually(lambda: post(port, "/v1/metrics", body, {"Content-Type": "application/json"}))
        # Many attributes fail the statement, and a long one fails the batch.
        for attributes, status in (([{"key": f"k{i}"} for i in range(4000)], 503), ([{"key": "k" * 200_000}], 400)):
            point = {"attributes": attributes, "quantileValues": [{}] * 4000}
            self.assertEqual(push([{"name": "q", "summary": {"dataPoints": [point]}}]), status)
        self.assertLess(peak_bytes(alloy.child.pid), 500 << 20)
        self.assertEqual(push([{"name": f"m{i}", "summary": {"dataPoints": [{}]}} for i in range(100_000)]), 200)

    def test_exemplars_find_their_buckets_in_little_time(self):
        port = free_port()
        alloy = self.enter(Alloy(self.folder, RECEIVER % (port, "metrics", "otelcol.exporter.prometheus.p")
                                 + 'otelcol.exporter.prometheus "p" { forward_to = [] }\n'))
        resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (15, 15))
        buckets = 100_000
        above_all = field(8, b"\x19" + struct.pack("<d", 1e9))
        point = field(6, bytes(8 * (buckets + 1))) + field(7, struct.pack(f"<{buckets}d", *range(buckets))) + above_all * 600_000
        body = field(1, field(2, field(2, field(1, b"h") + field(9, field(1, point) + b"\x10\x02"))))
        self.assertEqual(eventually(lambda: post(port, "/v1/metrics", body, {})), 200)

    def test_wrong_passwords_do_not_wait_long_for_their_hashes(self):
        port = free_port()
        receiver = (RECEIVER % (port, "logs", "otelcol.exporter.nop.end")).replace("http { ", "http {\nauth = otelcol.auth.basic.a.handler\n")
        alloy = self.enter(Alloy(self.folder, receiver + 'otelcol.exporter.nop "end" { }\n'
                                 f'otelcol.auth.basic "a" {{\nhtpasswd {{ inline = "u:$2b$14${"." * 53}" }}\n}}\n', ["--stability.level=experimental"]))
        resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (25, 25))

        def ask(_):
            return http(f"http://127.0.0.1:{port}/v1/logs", ("u", "wrong"), 60 * BUSY, "POST", {"Content-Type": "application/json"})[0]
        eventually(lambda: ask(0) == 401, what="the receiver")
        with concurrent.futures.ThreadPoolExecutor(60) as clients:
            self.assertEqual(set(clients.map(ask, range(60))), {401, 503})

    def test_hints_for_labels_take_little_time(self):
        many = [{"key": f"k{i}"} for i in range(50_000)] + [{"key": "a", "value": {"stringValue": "x" * 500_000}}]
        records = [{"attributes": [*many, {"key": "loki.attribute.labels", "value": {"stringValue": hint}}]}
                   for hint in ("a," * 500_000, "." * 1_000_000)]
        port = free_port()
        alloy = self.enter(Alloy(self.folder, RECEIVER % (port, "logs", "otelcol.exporter.loki.l") + 'otelcol.exporter.loki "l" { forward_to = [] }'))
        resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (15, 15))
        body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}).encode()
        self.assertEqual(eventually(lambda: post(port, "/v1/logs", body, {"Content-Type": "application/json"})), 200)

    def test_sorting_does_not_copy_a_long_text_for_each_comparison(self):
        port = free_port()
        config = (RECEIVER % (port, "logs", "otelcol.processor.transform.t") + 'otelcol.exporter.nop "end" { }\n'
                  'otelcol.processor.transform "t" {\nerror_mode = "propagate"\n'
                  'statements { log = [`set(log.body, Len(Sort(Split(log.body, ","))))`] }\noutput { logs = [otelcol.exporter.nop.end.input] }\n}\n')
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))
        resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (15, 15))
        # The element in the middle is the one that all others are compared with.
        record = {"body": {"stringValue": "a," * 100_000 + "b" * 8_000_000 + ",c" * 100_000}}
        body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [record]}]}]}).encode()
        self.assertEqual(eventually(lambda: post(port, "/v1/logs", body, {"Content-Type": "application/json"})), 200)

    def test_declares_that_multiply_are_refused_before_any_instance_is_made(self):
        def uses(level):
            return "".join(f'd{level} "x{i}" {{ }}\n' for i in range(10))
        nested = beside = 'declare "d0" {\nlocals { a = 1 }\n}\n'
        for level in range(9):
            beside += f'declare "d{level + 1}" {{\n{uses(level)}}}\n'
            nested = f'declare "d{level + 1}" {{\n{nested}{uses(level)}}}\n'
        alloy = self.enter(Alloy(self.folder, "", ["--stability.level=experimental"]))
        before = peak_bytes(alloy.child.pid)
        switched = beside + 'd9 "x" {\nlifecycle { enabled = %s }\n}\n'
        for text in (beside + 'd9 "x" { }', nested + 'd9 "x" { }', switched % "true",
                     f'import.string "m" {{ content = `{beside}` }}\nm.d9 "x" {{ }}'):
            self.assertIn("the modules have more than 1000000 blocks", alloy.reload(text)[1])
        self.assertLess(peak_bytes(alloy.child.pid) - before, 200 << 20)
        for text in (beside + 'd2 "x" { }', switched % "false"):
            self.assertEqual(alloy.reload(text)[0], 200)

    def test_a_wait_in_a_test_has_a_limit(self):
        (self.folder / "a.alloy").write_text('otelcol.exporter.nop "end" { }\notelcol.connector.host_info "h" {\nmetrics_flush_interval = "1s"\n'
                                             'output { metrics = [otelcol.exporter.nop.end.input] }\n}\n')
        (self.folder / "a_test.alloy").write_text('test "t" {\nwait { duration = "87600h" }\n}\n')
        done = subprocess.run([ALLOY, "test", "--stability.level=experimental", self.folder], capture_output=True, text=True,
                              timeout=120 * BUSY, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("timers go off more than 1000000 times", done.stdout)

    def test_statements_that_double_a_text_meet_a_limit_within_one_record(self):
        for factors, status in (([2] * 20, 200), ([50] * 6, 200), ([2] * 25 + [1] * 100, 400)):
            with self.subTest(status=status, statements=len(factors)):
                port = free_port()
                statements = "".join('`set(log.body, Concat([%s], ""))`,' % ",".join(["log.body"] * factor) for factor in factors)
                config = (RECEIVER % (port, "logs", "otelcol.processor.transform.t") + 'otelcol.exporter.nop "end" { }\n'
                          'otelcol.processor.transform "t" {\nerror_mode = "ignore"\nstatements { log = [%s] }\n'
                          'output { logs = [otelcol.exporter.nop.end.input] }\n}\n' % statements)
                with Alloy(self.folder, config, ["--stability.level=experimental"]) as alloy:
                    body = b'{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"x"}}]}]}]}'
                    self.assertEqual(eventually(lambda: post(port, "/v1/logs", body, {"Content-Type": "application/json"})), status)
                    self.assertLess(peak_bytes(alloy.child.pid), 700 << 20)

    def test_targets_that_repeat_a_long_text_have_a_limit(self):
        for number in range(200):
            (self.folder / f"{number}.txt").touch()
        long = 'string.format("%0999999d", 1)'
        many = 'targets = [for i in range(200) : {__address__ = "127.0.0.1:%d", i = to_string(i)}]' % free_port()
        for text in (f'discovery.relabel "r" {{\n{many}\nrule {{\ntarget_label = "b"\nreplacement = {long}\n}}\n}}',
                     f'prometheus.scrape "s" {{\n{many}\nforward_to = []\nscrape_interval = "1000h"\nmetrics_path = {long}\n}}',
                     f'local.file_match "m" {{ path_targets = [{{__path__ = "{self.folder}/*.txt", b = {long}}}] }}'):
            with self.subTest(text[:20]), Alloy(self.folder, "", ["--stability.level=experimental"]) as alloy:
                before = len(alloy.log())
                answer = alloy.reload(text)[1]
                eventually(lambda: "beyond 4 KiB each takes more than 128 MiB" in answer + alloy.log()[before:])

    def test_an_answer_of_very_many_values_is_refused_before_it_is_parsed(self):
        class Groups(Quiet):
            def do_GET(self):
                self.answer(200, b'[{"targets":[' + b'"a",' * 10_000_000 + b'"a"]}]', "application/json")
        server = self.enter(Server(Groups))
        alloy = self.enter(Alloy(self.folder, f'discovery.http "d" {{ url = "http://{server.address}/" }}', wrap=["env", "GOMEMLIMIT=256MiB"]))
        eventually(lambda: "which the memory limit has no room for" in alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 256 << 20)

    def test_a_plan_for_a_long_text_stays_near_the_memory_limit(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "GOMEMLIMIT=128MiB"]))
        text = "".join(f'loki.echo "e{i}" {{ }}\n' for i in range(250_000))
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(alloy.url("/-/reload/plan"), json.dumps({"files": [{"name": "a", "text": text}]}).encode(), 60 * BUSY)
        self.assertEqual((refusal.exception.code, b"the memory limit" in refusal.exception.read()), (503, True))
        self.assertLess(peak_bytes(alloy.child.pid), 140 << 20)

    def test_a_plan_for_a_long_text_that_fits_the_memory_limit_is_made(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "GOMEMLIMIT=128MiB"]))
        text = 'loki.echo "e" { }\n' + ("// " + "x" * 996 + "\n") * 4500
        with urllib.request.urlopen(alloy.url("/-/reload/plan"), json.dumps({"files": [{"name": "a", "text": text}]}).encode(), 60 * BUSY) as plan:
            self.assertIn(b"loki.echo.e", plan.read())

    def test_an_answer_of_very_many_elements_is_refused(self):
        class Applications(Quiet):
            def do_GET(self):
                self.answer(200, b"<applications>" + b"<a/>" * 5_000_000 + b"</applications>", "application/xml")
        server = self.enter(Server(Applications))
        alloy = self.enter(Alloy(self.folder, f'discovery.eureka "d" {{ server = "http://{server.address}/" }}', wrap=["env", "GOMEMLIMIT=256MiB"]))
        eventually(lambda: "which the memory limit has no room for" in alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 256 << 20)

    def test_many_rules_share_the_room_for_what_they_write(self):
        config = ('discovery.relabel "r" {\ntargets = [{a = string.format("%0999999d", 1)}]\ndynamic "rule" {\nfor_each = range(300)\n'
                  'content {\nsource_labels = ["a"]\ntarget_label = "b"\n}\n}\n}\n')
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))
        self.assertEqual(alloy.metric_sum("alloy_relabel_too_long_total"), 1)

    def test_keeping_as_many_keys_as_a_record_has_takes_little_time(self):
        port = free_port()
        config = (RECEIVER % (port, "logs", "otelcol.processor.transform.t") + 'otelcol.exporter.nop "end" { }\n'
                  'otelcol.processor.transform "t" {\nerror_mode = "propagate"\nstatements { log = [`keep_keys(log.attributes, Split(log.body, ","))`,\n'
                  '`set(log.body, ParseJSON("wrong")) where Len(log.attributes) != 50000`] }\noutput { logs = [otelcol.exporter.nop.end.input] }\n}\n')
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))
        resource.prlimit(alloy.child.pid, resource.RLIMIT_CPU, (15, 15))
        record = {"attributes": [{"key": f"k{i:06}"} for i in range(100_000)],
                  "body": {"stringValue": ",".join(f"k{i:06}" for i in range(299_999, 49_999, -1))}}
        body = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [record]}]}]}).encode()
        self.assertEqual(eventually(lambda: post(port, "/v1/logs", body, {"Content-Type": "application/json"})), 200)

    def test_a_page_that_repeats_a_long_label_is_made_while_it_is_read(self):
        target = self.enter(CountingTarget(series=3000))
        config = ('locals { long = string.format("%0999999d", 1) }\n'
                  'discovery.relabel "steps" {\ntargets = [{b = locals.long}]\ndynamic "rule" {\nfor_each = range(2000)\n'
                  'content {\ntarget_label = "c"\nreplacement = to_string(rule.value)\n}\n}\n}\n'
                  'discovery.relabel "list" {\ntargets = [for i in range(70) : {b = locals.long}]\n}\n'
                  f'prometheus.scrape "s" {{\ntargets = [{{__address__ = "{target.address}", b = locals.long}}]\n'
                  'forward_to = []\nscrape_interval = "1000h"\n}\n')
        alloy = self.enter(Alloy(self.folder, config, ["--stability.level=experimental"]))
        key = eventually(lambda: re.search(r'"target":"(\w+)"', http(alloy.url("/api/v1/targets"))[1]))[1]
        for method, path in (("GET", "discovery/steps?component=discovery.relabel.steps&index=0"), ("GET", "discovery"),
                             ("GET", "components/discovery.relabel.list?with=values"),
                             ("POST", f"targets/fetch?component=prometheus.scrape.s&target={key}")):
            request = urllib.request.Request(alloy.url(f"/api/v1/{path}"), method=method)
            with self.subTest(path), urllib.request.urlopen(request, timeout=60 * BUSY) as page:
                self.assertEqual(len(page.read(3_000_000)), 3_000_000)
        shown = json.loads(http(alloy.url("/api/v1/discovery?limit=3"))[1])["list"]
        self.assertEqual([len(item["after"]["b"]) for item in shown["items"]], [999_999] * 3)
        self.assertEqual(shown["total"], 71)
        self.assertLess(peak_bytes(alloy.child.pid), 400 << 20)

    def test_the_lines_of_a_test_do_not_repeat_their_labels_without_limit(self):
        (self.folder / "a.alloy").write_text('loki.echo "e" { }')
        (self.folder / "a_test.alloy").write_text('test "t" {\ninput.logs {\nat = "loki.echo.e"\nlabels = {a = string.format("%0100000d", 1)}\n'
                                                  'lines = [for i in range(1000) : "x"]\n}\n}\n')
        done = subprocess.run([ALLOY, "test", self.folder], capture_output=True, text=True, timeout=120 * BUSY, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("the labels times the number of lines take more than 64 MiB", done.stdout + done.stderr)

    def test_a_pipe_is_no_database_of_addresses(self):
        os.mkfifo(self.folder / "pipe")
        config = 'loki.process "p" {\nforward_to = []\nstage.geoip {\ndb = "%s/pipe"\nsource = "a"\ndb_type = "city"\n}\n}'
        self.assertIn("is a named pipe", self.enter(Alloy(self.folder, "")).reload(config % self.folder)[1])

    def test_a_module_that_imports_itself_is_refused(self):
        text = "".join(f'import.file "{label}" {{ filename = "{self.folder}/m" }}\n' for label in "ab")
        (self.folder / "m").write_text(text)
        alloy = self.enter(Alloy(self.folder, text))
        eventually(lambda: "does one import itself?" in alloy.log())

    def test_a_large_module_that_imports_itself_is_read_only_twice(self):
        text = f'import.file "a" {{ filename = "{self.folder}/m" }}\n'
        (self.folder / "m").write_text(text + 'declare "d" {\nlocals { a = [%s] }\n}' % ("1," * 200_000))
        alloy = self.enter(Alloy(self.folder, text))
        eventually(lambda: "does one import itself?" in alloy.log())
        self.assertLess(peak_bytes(alloy.child.pid), 200 << 20)

    def test_a_declare_may_import_the_file_that_it_is_in(self):
        text = f'import.file "m" {{ filename = "{self.folder}/m" }}\n'
        (self.folder / "m").write_text('declare "a" {\n%sm.b "x" { }\n}\ndeclare "b" {\nexport "e" { value = 1 }\n}\n' % text)
        self.assertEqual(self.enter(Alloy(self.folder, "")).reload(text + 'm.a "x" { }')[0], 200)

    def test_the_bodies_that_clients_have_not_finished_share_a_limit(self):
        alloy, size, clients = self.enter(Alloy(self.folder, "", wrap=["env", "GOMEMLIMIT=128MiB"])), 4_000_000, []
        for _ in range(60):
            clients.append(self.enter(socket.create_connection(("127.0.0.1", alloy.port), 60 * BUSY)))
            clients[-1].sendall(b"POST /api/v1/configuration/check HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % size
                                + b" " * (size - 1))
        statuses = set()
        for client in clients:
            client.sendall(b" ")
            statuses.add(client.recv(12, socket.MSG_WAITALL)[9:])
        self.assertEqual(statuses, {b"200", b"503"})
        self.assertLess(peak_bytes(alloy.child.pid), 128 << 20)

    def test_references_share_one_limit_for_what_their_aliases_become(self):
        levels = "".join(f"a{i}: &a{i} [{','.join([f'*a{i - 1}'] * 9)}]\n" for i in range(1, 4))
        (self.folder / "a").write_text("a0: &a0 [x,x,x,x,x,x,x,x,x]\n" + levels)
        (self.folder / "c").write_text(json.dumps({"processors": {"batch": {"x": [f"${{file:{self.folder}/a}}"] * 3000}}}))
        done = subprocess.run([ALLOY, "otel", "validate", "--config", self.folder / "c"], capture_output=True, text=True, timeout=60 * BUSY)
        self.assertIn("of all references take more than 256 MiB", done.stderr)

    def test_the_name_of_a_job_is_charged_for_each_of_its_discoveries(self):
        job = {"job_name": "a" * 300_000, "file_sd_configs": [{"files": ["a.json"]}] * 5000}
        (self.folder / "c").write_text(json.dumps({"scrape_configs": [job]}))
        done = subprocess.run([ALLOY, "convert", "-f", "prometheus", self.folder / "c"], capture_output=True, text=True, timeout=60 * BUSY)
        self.assertIn("makes more than 1024 MiB", done.stderr)

    def test_the_patterns_in_the_file_of_a_component_have_a_limit(self):
        (self.folder / "m").write_text("mappings:\n- &m {match: '.{1000}.{1000}', match_type: regex, name: a}\n" + "- *m\n" * 20_000)
        config = f'prometheus.exporter.statsd "s" {{\nlisten_udp = "127.0.0.1:0"\nlisten_tcp = ""\nmapping_config_path = "{self.folder}/m"\n}}'
        self.assertIn("more than 20000000 instructions", self.enter(Alloy(self.folder, "")).reload(config)[1])

    def test_what_a_text_has_once_is_charged_for_each_copy(self):
        groups = [{"labels": {"a": "x" * 100_000}, "targets": [f"h{i}" for i in range(15_000)]}]
        pipeline = {"receivers": ["nop"], "processors": ["attributes"], "exporters": ["nop"]}
        collector = {"receivers": {"nop": None}, "exporters": {"nop": None},
                     "processors": {"attributes": {"actions": [{"key": "k", "action": "delete"}] * 2000}},
                     "service": {"pipelines": {f"logs/{i}": pipeline for i in range(500)}}}
        path = self.folder / "text.json"
        for command, text in ((["otel", "validate", "--config"], collector),
                              (["convert", "-f", "prometheus"], {"scrape_configs": [{"job_name": "a", "static_configs": groups}]})):
            path.write_text(json.dumps(text))
            done = subprocess.run([ALLOY, *command, path], capture_output=True, text=True, timeout=60 * BUSY)
            self.assertRegex(done.stderr, r"take more than \d+ MiB")
        path.write_text(json.dumps(groups))
        alloy = self.enter(Alloy(self.folder, f'discovery.file "a" {{ files = ["{path}"] }}'))
        eventually(lambda: "too large to be given to each" in alloy.log())

    def test_the_files_of_a_discovery_share_the_limit_for_long_targets(self):
        for i in range(8):
            groups = [{"targets": [f"h:{port}" for port in range(100)], "labels": {"a": "x" * 1_000_000}}]
            (self.folder / f"{i}.json").write_text(json.dumps(groups))
        alloy = self.enter(Alloy(self.folder, f'discovery.file "a" {{ files = ["{self.folder}/*.json"] }}'))
        eventually(lambda: re.search("targets are left out.* count=666", alloy.log()))
        self.assertLess(peak_bytes(alloy.child.pid), 450 << 20)

    def test_the_files_that_a_source_matches_share_the_limit_for_long_targets(self):
        for i in range(200):
            (self.folder / f"{i}.txt").touch()
        target = f'{{__path__ = "{self.folder}/*.txt", a = string.format("%0999999d", 1)}}'
        alloy = self.enter(Alloy(self.folder, f'loki.source.file "f" {{\ntargets = [{target}]\nfile_match {{ enabled = true }}\nforward_to = []\n}}'))
        eventually(lambda: "further long ones are left out" in alloy.log())

    def test_references_that_branch_are_one_mistake(self):
        for i in range(30):
            (self.folder / str(i)).write_text(json.dumps([f"${{file:{i + 1}}}"] * 2))
        done = subprocess.run([ALLOY, "otel", "validate", "--config=yaml:a: ${file:0}"], cwd=self.folder, capture_output=True,
                              text=True, timeout=60 * BUSY)
        self.assertEqual(done.stderr.count("too many references"), 1)

    def test_what_a_batch_has_joined_is_halved_for_the_component_that_finds_it_too_large(self):
        resource = {"attributes": [{"key": "command", "value": {"stringValue": "x" * 20_000}}]}
        logs = {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": [{}] * 8000}]}]}
        # The bridges stand right behind the queue, behind a processor, and side by side.
        config = "".join(f'otelcol.exporter.loki "{label}" {{ forward_to = [] }}\n' for label in "abcd")
        for label, bridges in (("one", "b"), ("two", "cd")):
            outputs = ", ".join(f"otelcol.exporter.loki.{bridge}.input" for bridge in bridges)
            config += f'otelcol.processor.attributes "{label}" {{\noutput {{ logs = [{outputs}] }}\n}}\n'
        config += ('otelcol.processor.batch "b" {\nsend_batch_max_size = 0\noutput { logs = [otelcol.exporter.loki.a.input, '
                   "otelcol.processor.attributes.one.input, otelcol.processor.attributes.two.input] }\n}\n")
        alloy = self.start_and_push(config, "logs", "otelcol.processor.batch.b", logs)
        eventually(lambda: [count for name, count in alloy.metrics().items()
                            if name.startswith("otelcol_exporter_loki_entries_processed")] == [8000] * 4, 60)
        self.assertEqual(alloy.metric_sum("otelcol_processor_rejected_items_total"), 0)
        self.assertEqual(alloy.metric_sum("alloy_data_lost_total"), 0)

    def test_a_computed_text_is_charged_before_it_is_parsed(self):
        alloy = self.enter(Alloy(self.folder, "", ["--stability.level=experimental"]))
        long = 'string.replace(string.format("%%999999d", 1), " ", "%s")'
        stage = 'loki.process "a" {\nforward_to = []\nstage.template {\nsource = "a"\ntemplate = "{{" + %s + "}}"\n}\n}'
        for text in (stage % (long % "1 1 "), 'prometheus.exporter.static "a" { text = %s }' % (long % "a 1\\na 1\\n")):
            request = urllib.request.Request(alloy.url("/api/v1/configuration/check"), text.encode())
            with urllib.request.urlopen(request, timeout=60 * BUSY) as answer:
                self.assertIn(b"makes more than 64 MiB", answer.read())

    def test_a_client_does_not_see_the_statement_that_fails(self):
        config = SLOW_SEARCH.replace('replace_pattern(log.body, "((a*b?){1000})", "x")', 'set(log.body, ParseJSON(log.body)) where log.body != "salt"')
        config = config.replace("  statements", 'error_mode = "propagate"\nstatements')
        port = free_port()
        alloy = self.enter(Alloy(self.folder, RECEIVER % (port, "logs", "otelcol.processor.transform.t") + config,
                                 ["--stability.level=experimental"]))
        eventually(lambda: http(f"http://127.0.0.1:{port}/"))
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}/v1/logs", json.dumps(LONG_LOG).encode(),
                                                          {"Content-Type": "application/json"}), timeout=60 * BUSY)
        self.assertRegex(refused.exception.read().decode(), "^(?!.*salt).*failed to execute statement")
        eventually(lambda: "salt" in alloy.log())

    def test_a_stop_ends_a_write_that_nobody_reads(self):
        os.mkfifo(self.folder / "pipe")
        reader = os.open(self.folder / "pipe", os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        config = (SLOW_SEARCH.split("otelcol.processor.transform ")[0].replace("processor.transform.t", "exporter.file.f")
                  + f'otelcol.exporter.file "f" {{ path = "{self.folder}/pipe" }}')
        alloy = self.start_and_push(config, "logs", "otelcol.processor.batch.b", LONG_LOG)
        eventually(lambda: os.read(reader, 1), what="the write to begin")
        self.assertEqual(alloy.stop(), 0)

    def test_a_certificate_that_nobody_writes_is_an_error(self):
        os.mkfifo(self.folder / "pipe")
        alloy = self.enter(Alloy(self.folder, ""))
        status, text = alloy.reload(f'http {{\ntls {{\ncert_file = "{self.folder}/pipe"\nkey_pem = "k"\n}}\n}}')
        self.assertEqual(status, 400)
        self.assertIn("nothing was written to it", text)

    def test_a_bucket_of_infinite_width_is_converted(self):
        point = {"count": 5, "zeroThreshold": "Infinity", "positive": {"offset": 1, "bucketCounts": [2, 3]}}
        metric = {"name": "m", "exponentialHistogram": {"aggregationTemporality": 1, "dataPoints": [point]}}
        port = free_port()
        self.enter(Alloy(self.folder, RECEIVER % (port, "metrics", "otelcol.processor.transform.t") + (
            'otelcol.exporter.nop "n" { }\notelcol.processor.transform "t" {\nmetric_statements {\ncontext = "metric"\n'
            'statements = [`convert_exponential_histogram_to_histogram("uniform", [1.0, 10.0])`]\n}\n'
            'output { metrics = [otelcol.exporter.nop.n.input] }\n}'), ["--stability.level=experimental"]))
        request = json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}).encode()
        self.assertEqual(eventually(lambda: post(port, "/v1/metrics", request, {"Content-Type": "application/json"})), 200)

    def test_a_template_at_its_limit_is_a_warning(self):
        (self.folder / "a.log").write_text("line\n")
        endless = "`{{ range 1000000 }}{{ end }}`"
        alloy = self.enter(Alloy(self.folder, (
            f'loki.source.file "f" {{\ntargets = [{{__path__ = "{self.folder}/a.log"}}]\nforward_to = [loki.process.p.receiver]\n}}\n'
            f'loki.process "p" {{\nforward_to = []\nstage.template {{\nsource = "a"\ntemplate = {endless}\n}}\n'
            f'stage.replace {{\nexpression = "(line)"\nreplace = {endless}\n}}\n}}')))
        eventually(lambda: alloy.log().count("the template takes too long") == 2)

    def test_a_template_pays_for_the_patterns_that_it_compiles(self):
        (self.folder / "a.log").write_text("line\n")
        template = r'`{{ range $i := until 30000 }}{{ regexMatch (printf "%d\\pL{50}" $i) "a" }}{{ end }}`'
        alloy = self.enter(Alloy(self.folder, (
            f'loki.source.file "f" {{\ntargets = [{{__path__ = "{self.folder}/a.log"}}]\nforward_to = [loki.process.p.receiver]\n}}\n'
            f'loki.process "p" {{\nforward_to = []\nstage.template {{\nsource = "a"\ntemplate = {template}\n}}\n}}')))
        eventually(lambda: "the template takes too long" in alloy.log(), 60)

    def test_a_stop_ends_a_load_that_waits_for_a_server(self):
        for block in ("remote.http", "import.http"):
            silent = self.enter(socket.create_server(("127.0.0.1", 0)))
            silent.settimeout(60 * BUSY)
            alloy = Alloy(self.folder, f'{block} "a" {{\nurl = "http://127.0.0.1:{silent.getsockname()[1]}"\n'
                                       'poll_frequency = "2h"\npoll_timeout = "1h"\n}')
            with self.subTest(block), alloy.start_only(), silent.accept()[0]:
                self.assertEqual(alloy.stop(), 0)

    def test_a_stop_ends_a_load_that_waits_for_the_server_of_remotecfg(self):
        silent = self.enter(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(60 * BUSY)
        alloy = Alloy(self.folder, f'remotecfg {{ url = "http://127.0.0.1:{silent.getsockname()[1]}" }}')
        with alloy.start_only(), silent.accept()[0]:
            # The request itself times out after 30 s, which is longer than this patience.
            self.assertEqual(alloy.stop(5), 0)

    def test_a_stop_does_not_wait_for_the_search_of_a_function(self):
        # The file raises the budget so far that the search could outlast the patience of a stop.
        (self.folder / "text").write_text("a" * 1_500_000)
        alloy = Alloy(self.folder, f'local.file "f" {{ filename = "{self.folder}/text" }}\n'
                                   'locals { a = regex.find_all(local.file.f.content, "(a*)(?:(a)(a)(a)(a)){100}$") }')
        self.enter(alloy.start_only())
        stat = pathlib.Path(f"/proc/{alloy.child.pid}/stat")
        eventually(lambda: int(stat.read_text().split()[13]) > 30 or not alloy.alive(), 60, "the search to use CPU time")
        self.assertEqual(alloy.stop(120), 0, alloy.log())

    def test_a_point_may_take_less_of_a_page_under_a_limit_of_memory(self):
        metrics = [{"name": name, "histogram": {"aggregationTemporality": 2, "dataPoints": [
            {"attributes": [{"key": "k", "value": {"stringValue": "x" * size}}],
             "explicitBounds": list(range(500)), "bucketCounts": [0] * 501}]}} for name, size in (("large", 10_000), ("small", 1))]
        for limit, fits in (("4GiB", True), ("256MiB", False)):
            port = free_port()
            alloy = self.start_and_push(f'otelcol.exporter.prometheus_endpoint "e" {{ endpoint = "127.0.0.1:{port}" }}', "metrics",
                                        "otelcol.exporter.prometheus_endpoint.e",
                                        {"resourceMetrics": [{"scopeMetrics": [{"metrics": metrics}]}]}, ["env", f"GOMEMLIMIT={limit}"])
            eventually(lambda: "small_count" in http(f"http://127.0.0.1:{port}/metrics")[1])
            self.assertEqual("large_count" in http(f"http://127.0.0.1:{port}/metrics")[1], fits)
            self.assertEqual(alloy.stop(), 0)

    def test_only_so_many_scrapers_can_leave_their_page_unread(self):
        port = free_port()
        points = [{"attributes": [{"key": "k", "value": {"stringValue": f"{i:1000}"}}],
                   "explicitBounds": list(range(500)), "bucketCounts": [0] * 501} for i in range(100)]
        metric = {"name": "m", "histogram": {"aggregationTemporality": 2, "dataPoints": points}}
        self.start_and_push(f'otelcol.exporter.prometheus_endpoint "e" {{ endpoint = "127.0.0.1:{port}" }}', "metrics",
                            "otelcol.exporter.prometheus_endpoint.e", {"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})
        clients = [self.enter(eventually(lambda: socket.create_connection(("127.0.0.1", port), 60 * BUSY))) for _ in range(17)]
        statuses = []
        for client in clients:
            client.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
            statuses.append(int(client.recv(12)[9:]))
        self.assertEqual(statuses, [200] * 16 + [503])
        clients[0].close()
        eventually(lambda: http(f"http://127.0.0.1:{port}/metrics")[0] == 200, what="a free place")


if __name__ == "__main__":
    unittest.main()
