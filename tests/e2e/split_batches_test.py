"""A batch is split, between two ways or in time, in front of a working backend and a full queue. No part may be taken
for a second attempt of another one."""
import unittest

from contract import wire
from peers import Alloy, eventually
from simulated_graph import block, output
from stores import EXPORTER, FLAGS, SMALL_QUEUE, Client, StoreStory, endpoint, exporter, processor

TEAMS = ("red", "blue")
ROUNDS = 6
ATTRIBUTES = "otelcol.processor.attributes"
WORKING, FULL = "loki.write.working.receiver", "otelcol.receiver.loki.full.receiver"


class SplitBatches(StoreStory):

    def check(self, config, feed, send):
        """`send` passes on one item of each team in a single batch."""
        self.backend.own_status["working"] = 200
        self.alloy = self.enter(Alloy(self.folder, config + exporter("full", self.backend.url("full"), SMALL_QUEUE), FLAGS))
        sent = []
        for number in range(1, ROUNDS + 1):
            items = [wire.Item(f"{feed}_{team}", number) for team in TEAMS]
            send(items)
            sent += items
            eventually(lambda: set(sent) <= set(self.backend.taken["working"]), what=f"round {number}")
        self.assertEqual(self.check_arrivals({"working": sorted(sent), "full": sorted(sent)}, unordered=["working", "full"]), 0)

    def check_lines(self, first, between):
        log = self.folder / "app.log"
        log.touch()
        config = (block("loki.source.file", "in", f'targets = [{{__path__ = "{log}"}}]\nforward_to = [{first}]') + between
                  + block("loki.write", "working", endpoint("loki.write", self.backend.url("working")))
                  + block("otelcol.receiver.loki", "full", output("logs", [f"{EXPORTER}.full.input"])))

        def append(items):
            with log.open("a") as file:
                file.write("".join(f"{item}\n" for item in items))

        self.check(config, "file", append)

    def check_meeting(self, kind):
        ways = "".join(block("loki.process", team, f'stage.drop {{ expression = "_{team}:" }}\nforward_to = [{kind}.both.receiver]')
                       for team in TEAMS)
        self.check_lines("loki.process.red.receiver, loki.process.blue.receiver",
                         ways + block(kind, "both", f"forward_to = [{WORKING}, {FULL}]"))

    def test_lines_meet_in_loki_relabel(self):
        self.check_meeting("loki.relabel")

    def test_lines_meet_in_loki_process(self):
        self.check_meeting("loki.process")

    def test_a_stage_delays_some_lines_of_a_batch(self):
        self.check_lines("loki.process.p.receiver",
                         block("loki.process", "p", f"stage.limit {{\nrate = 10\nburst = 1\n}}\nforward_to = [{WORKING}, {FULL}]"))

    def test_a_stage_holds_lines_only_for_the_full_queue(self):
        stage = 'stage.multiline {\nfirstline = "."\nmax_wait_time = "50ms"\n}'
        self.check_lines(f"loki.process.p.receiver, {WORKING}", block("loki.process", "p", f"{stage}\nforward_to = [{FULL}]"))

    def test_routes_meet_in_a_processor(self):
        client = Client("spans")
        routes = "".join(f'route {{\ncondition = `resource.attributes["team"] == "{team}"`\n'
                         f'{output("traces", [f"{ATTRIBUTES}.both.input"])}\n}}\n' for team in TEAMS)
        config = (client.receiver("otelcol.processor.batch.in")
                  + block("otelcol.processor.batch", "in", 'timeout = "10ms"\n' + output("traces", ["otelcol.connector.routing.teams.input"]))
                  + block("otelcol.connector.routing", "teams", routes)
                  + processor(ATTRIBUTES, "both", "spans", [f"{EXPORTER}.working", f"{EXPORTER}.full"])
                  + exporter("working", self.backend.url("working")))
        self.check(config, "spans", lambda items: self.assertTrue(client.post(items, *wire.encode("spans", items, client.began_ms))))


class BesideAFullQueue(StoreStory):
    """A client feeds a working backend, and one that is down and whose queue is full."""

    def check(self, client, config):
        self.backend.own_status["working"] = 200
        self.alloy = self.enter(Alloy(self.folder, config + exporter("full", self.backend.url("full"), SMALL_QUEUE), FLAGS))
        for _ in range(2 * ROUNDS):
            self.assertTrue(client.offer())
            eventually(lambda: self.backend.taken["working"] == client.acknowledged, what="each item once")
            eventually(lambda: self.flow("waiting") >= len(client.acknowledged), what="the item to wait for the other")
        self.backend.status = 200
        eventually(lambda: len(self.backend.taken["full"]) >= len(client.acknowledged), what="the backlog")
        self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(len(self.backend.taken["full"]), len(client.acknowledged))
        self.assertEqual(self.backend.taken["working"], client.acknowledged)

    def test_behind_tail_sampling(self):
        client, sampler = Client("spans"), "otelcol.processor.tail_sampling"
        self.check(client, client.receiver(f"{sampler}.s", f"{EXPORTER}.working") + exporter("working", self.backend.url("working"))
                   + processor(sampler, "s", "spans", [f"{EXPORTER}.full"]))

    def test_behind_a_conversion_of_samples(self):
        client = Client("samples")
        rules = "".join(f'rule {{\ntarget_label = "{name}"\nreplacement = "x"\n}}\n' for name in ("job", "instance"))
        self.check(client, client.receiver("prometheus.remote_write.working", "prometheus.relabel.named")
                   + block("prometheus.remote_write", "working", endpoint("prometheus.remote_write", self.backend.url("working")))
                   + block("prometheus.relabel", "named", rules + "forward_to = [otelcol.receiver.prometheus.p.receiver]")
                   + block("otelcol.receiver.prometheus", "p", output("metrics", [f"{EXPORTER}.full.input"])))


if __name__ == "__main__":
    unittest.main()
