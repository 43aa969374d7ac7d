"""Tests who gets stored and held data when writers change, also on a full disk, and that one tenant leaves room to others."""
import json
import os
import socket
import subprocess
import unittest

from backlogs_test import BATCH, ITEMS, LARGE_BYTES, LOKI, file_source, noise, write_lines
from collector_test import CollectorStory
from log_sink import LogSink
from peers import ALLOY, Alloy, eventually, free_port, http
from simulated_disk import Disk
from simulated_graph import block
from stores import EXPORTER, FLAGS, Backend, Client, StoreStory, endpoint, exporter


class Writers(StoreStory):
    def writer(self, label, more="", site="hosted"):
        return block(LOKI, label, endpoint(LOKI, self.backend.url(site), more))

    def start(self, config, **options):
        self.alloy = self.enter(Alloy(self.folder, config, FLAGS, **options))


class Changes(Writers):
    def shift_tokens(self, change):
        client = Client("api")
        accounts = lambda tokens: "".join(self.writer(label, f'bearer_token = "{token}"') for label, token in zip("abc", tokens))
        self.start(client.receiver(f"{LOKI}.a") + accounts("ABC"))
        client.send(ITEMS)
        change(accounts("BC"))
        self.assertEqual(self.check_arrivals({}), ITEMS)

    def test_a_backlog_does_not_get_the_token_that_moves_up_at_a_reload(self):
        self.shift_tokens(self.reload)

    def test_a_backlog_does_not_get_the_token_that_moves_up_at_a_start(self):
        self.shift_tokens(self.restart)

    def test_an_unchanged_writer_goes_on_with_the_backlog_of_its_removed_twin(self):
        client = Client("api")
        self.start(client.receiver(f"{LOKI}.a") + self.writer("a") + self.writer("b"))
        client.send(ITEMS)
        self.reload(client.receiver(f"{LOKI}.b") + self.writer("b"))
        self.check_arrivals({"hosted": client.acknowledged})

    def loop(self, client, *items):
        """Only the items named "a" have a source. The others have the same destination, unless their tenant differs."""
        source = client.receiver(f"{LOKI}.out").replace("{\n", '{\nlifecycle { enabled = item.name == "a" }\n', 1)
        collection = ", ".join(f'{{name = "{name}", note = "{note}", tenant = "{tenant}"}}' for name, note, tenant in items)
        return block("foreach", "each", f'collection = [{collection}]\nvar = "item"\ntemplate {{\n{source}'
                     + self.writer("out", "tenant_id = item.tenant") + "}")

    def test_a_backlog_follows_an_item_that_changes(self):
        client = Client("api")
        self.start(self.loop(client, "a1x"))
        for change, item in ((self.reload, "a2x"), (self.restart, "a3x")):
            client.send(ITEMS)
            change(self.loop(client, item))
        self.assertEqual(self.check_arrivals({"hosted/x": client.acknowledged}), 0)

    def test_a_backlog_waits_for_its_item_if_no_new_one_has_its_destination(self):
        client = Client("api")
        self.start(self.loop(client, "a1x", "b1x"))
        client.send(ITEMS)
        waiting = self.listed()
        for change, item in ((self.reload, "a1y"), (self.restart, "a2y")):
            change(self.loop(client, item, "b1x"))
        self.check_arrivals({})
        self.assertEqual(self.listed(), waiting)

    def test_a_held_line_stays_with_its_tenant(self):
        client = Client("api")
        stage = f'stage.multiline {{\nfirstline = "."\nmax_wait_time = "1h"\n}}\nforward_to = [{LOKI}.out.receiver]'
        pipeline = client.receiver("loki.process.join") + block("loki.process", "join", stage)
        self.start(pipeline + self.writer("out", 'tenant_id = "a"'))
        client.send(ITEMS)
        self.reload(pipeline + self.writer("out", 'tenant_id = "b"'))
        self.restart(self.writer("out", 'tenant_id = "b"') + self.writer("former", 'tenant_id = "a"'))
        self.check_arrivals({"hosted/a": client.acknowledged})

    def test_an_open_batch_stays_with_its_tenant_as_the_plan_says(self):
        client = Client("spans")
        config = lambda tenant: (
            client.receiver(f"{BATCH}.all") + block(BATCH, "all", f'timeout = "1h"\noutput {{ traces = [{EXPORTER}.out.input] }}')
            + exporter("out", self.backend.url("hosted")).replace("client {", f'client {{\nheaders = {{"X-Scope-OrgID" = "{tenant}"}}'))
        self.backend.status = 200
        self.start(config("a"))
        client.send(ITEMS)
        (self.folder / "next").write_text(config("b"))
        plan = subprocess.check_output([ALLOY, "plan", f"--endpoint={self.alloy.url('')}", self.folder / "next"], text=True)
        self.assertIn(f"Data waits in {BATCH}.all ({ITEMS} items): it loses its owner.", plan)
        self.reload(config("b"))
        self.restart(config("a"))
        self.check_arrivals({"hosted/a": client.acknowledged})

    def test_syslog_that_waits_at_a_full_queue_survives_a_stop(self):
        sink, port = self.enter(LogSink()), free_port()
        sink.status = 503
        config = (block("loki.source.syslog", "in", f'listener {{\naddress = "127.0.0.1:{port}"\n}}\nforward_to = [{LOKI}.out.receiver]')
                  + block(LOKI, "out", f'endpoint {{\nurl = "{sink.url}"\nbatch_wait = "20ms"\nqueue_config {{ capacity = "1KiB" }}\n}}'))
        self.start(config)
        lines = [os.urandom(2000).hex() for _ in range(3)]
        with socket.create_connection(("127.0.0.1", port)) as connection:
            connection.sendall(f"<13>1 - - - - - - {lines[0]}\n".encode())
            eventually(lambda: self.alloy.metric_sum("loki_write_batch_retries_total") > 0)
            connection.sendall("".join(f"<13>1 - - - - - - {line}\n" for line in lines[1:]).encode())
            self.restart(config)
        sink.status = 204
        eventually(lambda: not sink.missing(lines))

    def test_a_renamed_file_exporter_goes_on_with_its_file(self):
        client, path = Client("spans"), self.folder / "spans.json"
        path.write_text("former\n")
        config = lambda label: client.receiver(f"otelcol.exporter.file.{label}") + block("otelcol.exporter.file", label, f'path = "{path}"')
        self.start(config("a"))
        client.send(1)
        self.reload(config("b"))
        client.send(1)
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual([line[:16] for line in path.read_text().splitlines()], ['{"resourceSpans"'] * 2)

    def test_a_tenant_that_is_locked_out_leaves_the_size_of_the_queue_to_others(self):
        client = Client("spans")
        self.backend.own_status = {"hosted/a": 401, "hosted/b": 200}
        self.start(client.receiver(f"{EXPORTER}.out").replace("http {", "http {\ninclude_metadata = true")
                   + block("otelcol.auth.headers", "t", 'header {\nkey = "X-Scope-OrgID"\nfrom_context = "tenant"\n}')
                   + exporter("out", self.backend.url("hosted"), "queue_size = 3")
                   .replace("client {", "client {\nauth = otelcol.auth.headers.t.handler"))

        def offer(tenant):
            *request, headers = client.next_request()
            return client.post(*request, {**headers, "tenant": tenant})

        self.assertEqual([offer("a") for _ in range(4)], [True, True, True, False])
        eventually(lambda: offer("b"))
        self.assertFalse(offer("a"))
        self.check_arrivals({"hosted/b": client.acknowledged[3:]})


class HeldLines(Writers):
    JOIN = 'stage.multiline {\nfirstline = "."\nmax_wait_time = "1h"\n}\n'

    def setUp(self):
        super().setUp()
        self.client = Client("api")

    def pipeline(self, tenant, stages=JOIN, front=None):
        """The lines pass a component that holds none, so the source has to look beyond that."""
        return ((front or self.client.receiver("loki.process.join"))
                + block("loki.process", "join", stages + "forward_to = [loki.relabel.on.receiver]")
                + block("loki.relabel", "on", f"forward_to = [{LOKI}.out.receiver]") + self.writer("out", f'tenant_id = "{tenant}"'))

    def kill_and_change(self, config, other):
        self.backend.status = 200
        self.start(config)
        self.client.send(1)
        self.alloy.kill()
        self.alloy.config_path.write_text(other)
        self.alloy.start()
        eventually(lambda: "a destination is gone" in self.alloy.log())
        [folder] = self.listed()
        self.assertIn("-removed-", folder)
        self.assertEqual(self.backend.taken, {})
        return folder

    def test_they_wait_for_their_tenant_after_a_kill(self):
        self.kill_and_change(self.pipeline("a"), self.pipeline("b", ""))
        self.restart(self.pipeline("a", ""))
        self.check_arrivals({"hosted/a": self.client.acknowledged})

    def test_they_go_where_the_user_says_after_a_stage_has_got_another_tenant(self):
        stage = 'stage.tenant { value = "%s" }\n'
        folder = self.kill_and_change(self.pipeline("a", self.JOIN + stage % "x"), self.pipeline("a", stage % "y"))
        self.assertEqual(self.alloy.stop(), 0)
        status, text = self.send_folder(folder, f"loki.source.api.port_{self.client.port}")
        self.assertEqual(status, 0, text)
        self.alloy.start()
        self.check_arrivals({"hosted/y": self.client.acknowledged})

    def test_their_copy_in_a_batch_processor_waits_for_their_tenant_too(self):
        self.client = Client("logs")
        front = (self.client.receiver(f"{BATCH}.all") + block(BATCH, "all", "output { logs = [otelcol.exporter.loki.lines.input] }")
                 + block("otelcol.exporter.loki", "lines", "forward_to = [loki.process.join.receiver]"))
        self.kill_and_change(self.pipeline("a", front=front), self.pipeline("b", "", front))
        self.restart(self.pipeline("a", "", front))
        eventually(lambda: self.backend.taken)
        self.assertEqual(list(self.backend.taken), ["hosted/a"])

    def test_they_leave_before_a_reload_leads_them_to_another_writer(self):
        config = self.pipeline("a") + self.writer("other", 'tenant_id = "b"')
        self.start(config)
        self.client.send(1)
        self.reload(config.replace(f"{LOKI}.out.receiver", f"{LOKI}.other.receiver"))
        self.restart(self.alloy.config_path.read_text())
        self.check_arrivals({"hosted/a": self.client.acknowledged})


class References(CollectorStory):
    def start(self, status, *flags):
        backend, client = self.enter(Backend()), Client("spans")
        backend.status = status
        self.write("key", "hunter2hunter2")
        self.run_collector(json.dumps({
            "receivers": {"otlp": {"protocols": {"http": {"endpoint": f"127.0.0.1:{client.port}"}}}},
            "exporters": {"otlphttp": {"endpoint": backend.url(f"${{file:{self.folder}/key}}")}},
            "service": {"pipelines": {"traces": {"receivers": ["otlp"], "exporters": ["otlphttp"]}}}}),
            "--set=service.telemetry.metrics.level=none", *flags)
        return client

    def test_a_search_of_the_page_cost_finds_no_value_of_a_reference(self):
        address = f"127.0.0.1:{free_port()}"
        client = self.start(200, f"--server.http.listen-addr={address}")
        found = lambda word: json.loads(http(f"http://{address}/api/v1/cost?signal=traces&by=__destination__&q={word}")[1])["list"]["total"]
        eventually(lambda: client.offer() and found("127.0.0.1"))
        self.assertEqual(found("hunter"), 0)

    def test_a_later_run_finds_no_value_of_a_reference_among_the_refused_requests(self):
        self.start(400).offer()
        eventually(lambda: "Dropping data" in self.collector.log())
        storage = self.folder / "data"
        [folder] = storage.glob("refused/*")
        shown = subprocess.check_output([ALLOY, "tools", "storage", "show", f"--storage.path={storage}", f"refused/{folder.name}"], text=True)
        self.assertIn("${file:", shown)
        self.assertNotIn("hunter2", shown)


class SmallDisk(Writers):
    def start(self, config):
        self.disk = self.enter(Disk(self.folder, 100))
        if not self.disk.can_fill:
            self.skipTest("no right to mount a small disk")
        super().start(config, storage=self.disk.path)

    def fill_behind(self, client):
        client.send(ITEMS)
        self.restart(self.alloy.config_path.read_text())
        self.disk.fill()

    def test_a_request_that_is_refused_on_a_full_disk_is_kept(self):
        client = Client("api")
        self.start(client.receiver(f"{LOKI}.out") + self.writer("out"))
        self.fill_behind(client)
        self.backend.status = 400
        eventually(lambda: self.flow("lost_total") == ITEMS)
        self.disk.free()
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(self.listed(), {f"refused/{LOKI}.out": ITEMS})

    def test_requests_that_are_refused_on_a_full_disk_survive_a_later_one_and_a_kill(self):
        client, path = Client("api"), self.folder / "app.log"
        write_lines(path, ITEMS, noise)
        config = client.receiver(f"{LOKI}.out") + self.writer("out")
        self.start(config + file_source(path, "out"))
        eventually(lambda: self.flow("in_total", LOKI) == ITEMS)
        self.restart(config)
        eventually(lambda: (self.disk.path / "refused_reserve").stat().st_blocks > 0)
        self.disk.fill()
        self.backend.status = 400
        eventually(lambda: self.flow("lost_total") == ITEMS)
        self.assertEqual(self.listed().get(f"refused/{LOKI}.out"), ITEMS)
        # A sixteenth of this room is less than what is kept.
        os.truncate(self.disk.filler, self.disk.filler.stat().st_size - (2 << 20))
        client.send(1)
        eventually(lambda: self.flow("lost_total") == ITEMS + 1)
        self.alloy.kill()
        self.assertEqual(self.listed().get(f"refused/{LOKI}.out"), ITEMS + 1)

    def test_a_rename_is_finished_when_room_returns(self):
        client = Client("points")
        config = lambda label: client.receiver(f"{EXPORTER}.{label}") + exporter(label, self.backend.url("hosted"))
        self.start(config("a"))
        self.fill_behind(client)
        self.reload(config("b"))
        self.disk.free()
        self.check_arrivals({"hosted": client.acknowledged})

    def test_a_renamed_exporter_sends_its_backlog_first_while_the_disk_stays_full(self):
        client = Client("points")
        config = lambda label: client.receiver(f"{EXPORTER}.{label}") + exporter(label, self.backend.url("hosted"))
        self.start(config("a"))
        client.send(ITEMS)
        self.restart(config("a"))
        eventually(lambda: (self.disk.path / "refused_reserve").stat().st_blocks > 0)
        self.disk.fill()
        self.reload(config("b"))
        client.offer()
        self.check_arrivals({"hosted": client.acknowledged})

    def test_a_backlog_without_an_heir_is_reported_when_room_returns(self):
        client = Client("points")
        config = lambda tenant: client.receiver(f"{EXPORTER}.out") + exporter("out", self.backend.url(f"hosted/{tenant}"))
        self.start(config(1))
        self.fill_behind(client)
        self.reload(config(2))
        self.disk.free()
        eventually(lambda: self.flow("lost_total", "output_removed") == ITEMS)
        self.assertEqual(sum(self.listed().values()), ITEMS)

    def test_delivered_lines_take_no_room_behind_those_of_a_tenant_that_is_locked_out(self):
        client, path = Client("api"), self.folder / "app.log"
        self.backend.own_status = {"hosted/a": 401, "hosted/b": 200}
        config = client.receiver(f"{LOKI}.out") + self.writer("out", 'tenant_id = "a"')
        self.start(config)
        client.send(ITEMS)
        lines = write_lines(path, (80 << 20) // LARGE_BYTES, noise)
        self.reload(config + file_source(path, "out").replace(LOKI, "loki.process")
                    + block("loki.process", "out", f'stage.tenant {{ value = "b" }}\nforward_to = [{LOKI}.out.receiver]'))
        eventually(lambda: lines[-1] in self.backend.taken["hosted/b"], 60, "the last line")
        self.backend.own_status = {}
        self.assertEqual(self.check_arrivals({"hosted/a": client.acknowledged, "hosted/b": lines}), 0)

    def test_dead_backends_leave_room_for_a_working_one(self):
        path, names = self.folder / "app.log", ("a", "b", "c", "working")
        lines = write_lines(path, (50 << 20) // LARGE_BYTES, noise)
        self.backend.own_status = {"working": 200}
        self.start(file_source(path, *names) + "".join(self.writer(name, site=name) for name in names))
        eventually(lambda: lines[-1] in self.backend.taken["working"], 60, "the last line")
        self.assertEqual(self.backend.taken["working"], lines)


if __name__ == "__main__":
    unittest.main()
