"""An item of a foreach takes the id of a removed one. It gets its own backlog, and not the removed one's."""
import unittest

from backlogs_test import BATCH, ITEMS, LOKI
from peers import Alloy
from simulated_graph import block
from stores import EXPORTER, FLAGS, Client, StoreStory, endpoint, exporter, processor


class AlikeTexts(StoreStory):
    """Both items are called team_a, and numbered by their positions."""
    feed = "api"

    def id_of(self, site, _position):
        return {"a": '"team-a"', "b": '"team.a"'}[site]

    def pipeline(self, client):
        return client.receiver(f"{LOKI}.out") + block(LOKI, "out", endpoint(LOKI, "URL"))

    def config(self, sites):
        items = ", ".join(f'{{name = {self.id_of(site, position)}, port = {self.clients[site].port}, url = "{self.backend.url(site)}"}}'
                          for position, site in enumerate(sites))
        port = self.clients["a"].port
        template = (self.pipeline(self.clients["a"]).replace(f"= {port}", "= item.port").replace('"URL', 'item.url + "')
                    .replace(f'"127.0.0.1:{port}"', 'string.format("127.0.0.1:%d", item.port)'))
        return block("foreach", "each", f'collection = [{items}]\nvar = "item"\nid = "name"\ntemplate {{\n{template}}}')

    def setUp(self):
        super().setUp()
        self.clients = {site: Client(self.feed) for site in "ab"}
        self.alloy = self.enter(Alloy(self.folder, self.config("ab"), FLAGS))
        for site, client in self.clients.items():
            client.send(ITEMS, site)

    def check_own_arrivals(self, sites):
        self.check_arrivals({site: self.clients[site].acknowledged for site in sites}, unordered=sites if self.feed == "spans" else ())

    def test_at_a_reload(self):
        self.reload(self.config("b"))
        self.check_own_arrivals("b")

    def test_at_a_start(self):
        self.restart(self.config("b"))
        self.check_own_arrivals("b")

    def test_the_removed_item_gets_its_backlog_when_it_returns(self):
        self.reload(self.config("b"))
        self.reload(self.config("ab"))
        self.check_own_arrivals("ab")

    def test_the_removed_item_gets_its_backlog_at_another_position(self):
        self.reload(self.config("b"))
        self.reload(self.config("ba"))
        self.check_own_arrivals("ab")


class Secrets(AlikeTexts):
    feed = "spans"

    def id_of(self, site, _position):
        return f'to_secret("{site}")'

    def pipeline(self, client):
        return client.receiver(f"{EXPORTER}.out") + exporter("out", "URL")


class NumberedIds(AlikeTexts):
    def id_of(self, _site, position):
        return f'"slot{position}"'


class Batches(Secrets):
    def pipeline(self, client):
        return client.receiver(f"{BATCH}.all") + processor(BATCH, "all", "spans", [f"{EXPORTER}.out"]) + exporter("out", "URL")


if __name__ == "__main__":
    unittest.main()
