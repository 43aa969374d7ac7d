"""Tests otelcol.receiver.kafka with a mock broker: which messages it reads, where it starts, and
that it reads what otelcol.exporter.kafka writes."""
import json
import time
import unittest
import urllib.request

from kafka_peers import KafkaCluster
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port
from slow_value import SlowValue
from stores import EXPORTER, exporter

CONFIG = """
otelcol.receiver.kafka "in" {{
  brokers          = ["{brokers}"]
  protocol_version = "2.0.0"
  initial_offset   = "earliest"
  group_id         = "g"
  logs {{
    topics   = ["logs"]
    encoding = "{encoding}"
  }}
  autocommit {{
    interval = "100ms"
  }}
  output {{
    logs = [otelcol.processor.{first}.input]
  }}
}}
otelcol.processor.batch "all" {{
  output {{
    logs = [otelcol.processor.attributes.raw.input]
  }}
}}
otelcol.processor.attributes "raw" {{
  action {{
    key    = "loki.format"
    value  = "raw"
    action = "insert"
  }}
  output {{
    logs = [otelcol.exporter.loki.out.input]
  }}
}}
otelcol.exporter.loki "out" {{
  forward_to = [loki.write.out.receiver]
}}
loki.write "out" {{
  endpoint {{
    url        = "{url}"
    batch_wait = "50ms"
  }}
}}
"""
# The lines that the test pushes go through Kafka.
ROUND_TRIP = """
loki.source.api "in" {{
  http {{
    listen_address = "127.0.0.1"
    listen_port    = {port}
  }}
  forward_to = [otelcol.receiver.loki.in.receiver]
}}
otelcol.receiver.loki "in" {{
  output {{
    logs = [otelcol.exporter.kafka.out.input]
  }}
}}
otelcol.exporter.kafka "out" {{
  brokers          = ["{brokers}"]
  protocol_version = "2.0.0"
  topic            = "logs"
}}
"""
# Each resource names its topic.
TOPICS = """
otelcol.receiver.otlp "in" {{
  http {{
    endpoint = "127.0.0.1:{port}"
  }}
  output {{
    logs = [otelcol.exporter.kafka.out.input]
  }}
}}
otelcol.exporter.kafka "out" {{
  brokers              = ["{brokers}"]
  protocol_version     = "2.0.0"
  topic_from_attribute = "topic"
  producer {{
    allow_auto_topic_creation = false
  }}
}}
"""


class KafkaReceiver(Story):

    def setUp(self):
        super().setUp()
        self.sink = self.enter(LogSink())
        self.cluster = self.enter(KafkaCluster())
        self.cluster.topic("logs", 2)

    def config(self, encoding, first="attributes.raw"):
        return CONFIG.format(brokers=self.cluster.brokers, encoding=encoding, url=self.sink.url, first=first)

    def arrived(self, lines):
        eventually(lambda: not self.sink.missing(lines), 120, f"{len(lines)} lines to arrive")

    def test_each_message_is_read_and_committed_also_over_a_restart(self):
        lines = [line for p in range(2) for line in self.cluster.produce("logs", f"first {p}", 1000, p)]
        alloy = self.enter(Alloy(self.folder, self.config("text")))
        self.arrived(lines)
        for partition in range(2):
            eventually(lambda p=partition: self.cluster.committed("g", "logs", p) == 1000, 60, "the offset")
        self.assertEqual(alloy.stop(), 0)
        more = self.cluster.produce("logs", "second", 100)
        alloy.start()
        self.arrived(lines + more)
        self.assertEqual(self.sink.repeated(), {})

    def test_a_new_group_goes_on_from_where_it_began_even_without_a_message(self):
        self.cluster.produce("logs", "history", 10)
        alloy = self.enter(Alloy(self.folder, self.config("text").replace("earliest", "latest")))
        eventually(lambda: [self.cluster.committed("g", "logs", p) for p in range(2)] == [10, 0], 60, "the starting points")
        self.assertEqual(alloy.stop(), 0)
        lines = self.cluster.produce("logs", "during the stop", 10)
        alloy.start()
        self.arrived(lines)
        self.assertEqual(set(self.sink.lines), set(lines))

    def test_a_reload_gives_no_message_of_the_former_topic_to_the_next_tenant(self):
        self.cluster.topic("next")
        slow, former = self.enter(SlowValue(lambda: self.cluster.produce("logs", "during the reload", 10))), self.enter(LogSink())

        def config(topic, sink):
            text = self.config("text").replace(self.sink.url, sink.url).replace("batch_wait", f'tenant_id = "{topic}"\nbatch_wait')
            return text.replace('["logs"]', f"[{slow.CONTENT}]") + slow.config(topic, after="loki.write.out.receiver")
        self.cluster.produce("logs", "first", 1)
        alloy = self.enter(Alloy(self.folder, config("logs", former)))
        eventually(lambda: former.lines, 60, "the first line")
        self.assertEqual(alloy.reload(config("next", self.sink))[0], 200)
        lines = self.cluster.produce("next", "next", 1)
        self.arrived(lines)
        self.assertEqual(set(self.sink.lines), set(lines))

    def test_what_a_full_queue_has_stored_is_committed_during_the_outage(self):
        self.cluster.produce("logs", "line", 100)
        config = self.config("text").replace("otelcol.processor.attributes.raw.input", f"{EXPORTER}.down.input", 1)
        self.enter(Alloy(self.folder, config + exporter("down", f"http://127.0.0.1:{free_port()}", "queue_size = 5")))
        eventually(lambda: self.cluster.committed("g", "logs") == 5, 60, "the offset")

    def test_a_cooperative_consumer_can_be_replaced_while_it_joins_its_group(self):
        lines = self.cluster.produce("logs", "first", 10)
        config = self.config("text").replace('group_id ', 'group_rebalance_strategies = ["cooperative-sticky"]\nclient_id = "ID"\ngroup_id ')
        alloy = self.enter(Alloy(self.folder, config.replace("ID", "first")))
        # The mock lets a new group wait for three seconds, and the members of a changed one longer.
        for turn, pause in enumerate([1.5, 5]):
            time.sleep(pause)
            self.assertEqual(alloy.reload(config.replace("ID", f"next{turn}"))[0], 200)
        self.arrived(lines)
        self.assertEqual(alloy.stop(), 0)

    def test_each_message_arrives_once_when_messages_are_joined(self):
        lines = [line for p in range(2) for line in self.cluster.produce("logs", f"first {p}", 5000, p)]
        self.enter(Alloy(self.folder, self.config("text", first="batch.all")))
        self.arrived(lines)
        for partition in range(2):
            eventually(lambda p=partition: self.cluster.committed("g", "logs", p) == 5000, 60, "the offset")
        self.assertEqual(self.sink.repeated(), {})
        self.assertEqual(len(self.sink.lines), len(lines))

    def test_what_the_exporter_writes_comes_back(self):
        port = free_port()
        config = self.config("otlp_proto") + ROUND_TRIP.format(brokers=self.cluster.brokers, port=port)
        self.enter(Alloy(self.folder, config))
        body = {"streams": [{"stream": {"job": "a"}, "values": [["1750000000000000000", "there and back"]]}]}
        request = urllib.request.Request(f"http://127.0.0.1:{port}/loki/api/v1/push", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(request, timeout=20).status == 204, 60, "the line to be taken")
        self.arrived(["there and back"])

    @staticmethod
    def export(port, *topics):
        body = {"resourceLogs": [{
            "resource": {"attributes": [{"key": "topic", "value": {"stringValue": topic}}]},
            "scopeLogs": [{"logRecords": [{"body": {"stringValue": f"for {topic}"}}]}],
        } for topic in topics]}
        request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/logs", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(request, timeout=20).status == 200, 60, "the records to be taken")

    def test_a_missing_topic_holds_back_only_its_own_records(self):
        port = free_port()
        self.enter(Alloy(self.folder, self.config("otlp_proto") + TOPICS.format(
            brokers=self.cluster.brokers, port=port)))
        self.export(port, "missing", "logs")
        self.arrived(["for logs"])

    def test_the_requests_for_many_topics_are_under_way_together(self):
        port, topics = free_port(), [f"topic_{number}" for number in range(70)]
        for topic in topics:
            self.cluster.topic(topic)
        self.cluster.down()
        alloy = self.enter(Alloy(self.folder, TOPICS.format(brokers=self.cluster.brokers, port=port)))
        self.export(port, *topics)
        eventually(lambda: alloy.metric_sum("otelcol_exporter_in_flight_requests") == len(topics), what="all requests to begin")
        self.cluster.up()
        eventually(lambda: alloy.metric_sum("otelcol_exporter_sent_log_records_total") == len(topics), 60, "the records to be sent")

    def test_the_records_of_a_denied_topic_wait_until_it_is_allowed(self):
        if self.cluster.broker:
            self.skipTest("only the mock broker can deny a topic")
        port, produce, topic_authorization_failed = free_port(), 0, 29
        self.cluster.fail(produce, topic_authorization_failed, 3)
        config = TOPICS.format(brokers=self.cluster.brokers, port=port)
        alloy = self.enter(Alloy(self.folder, config.replace("producer {", 'retry_on_failure {\ninitial_interval = "50ms"\n}\nproducer {')))
        self.export(port, "logs")
        eventually(lambda: alloy.metric_sum("otelcol_exporter_sent_log_records_total") == 1, what="the record to be sent")
        self.assertIn("authorization failed", alloy.log())


if __name__ == "__main__":
    unittest.main()
