"""Tests who gets stored and held data when writers change, also on a full disk, and that one tenant leaves room to others."""
import json
import subprocess
import unittest

from backlogs_test import BATCH, ITEMS, LARGE_BYTES, LOKI, file_source, noise, write_lines
from collector_test import CollectorStory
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

    def test_a_rename_is_finished_when_room_returns(self):
        client = Client("points")
        config = lambda label: client.receiver(f"{EXPORTER}.{label}") + exporter(label, self.backend.url("hosted"))
        self.start(config("a"))
        self.fill_behind(client)
        self.reload(config("b"))
        self.disk.free()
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
