"""Runs one real Kafka broker on free loopback ports.

The tests of Kafka use librdkafka's mock brokers. With ALLOY_KAFKA_JARS, the folder with the libraries
of a Kafka server (org.apache.kafka:kafka_2.13 with its dependencies, from Maven), they use this one."""
import os
import pathlib
import socket
import subprocess

from peers import Process, eventually, free_port

JARS = os.environ.get("ALLOY_KAFKA_JARS")
HEAP = "384m"

PROPERTIES = """
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
advertised.listeners=PLAINTEXT://127.0.0.1:{port}
controller.listener.names=CONTROLLER
log.dirs={folder}/data
auto.create.topics.enable=false
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
"""


class KafkaBroker(Process):

    def __init__(self, folder, jars=JARS, properties="", format_flags=()):
        """`properties` take precedence over the usual ones."""
        self.format_flags = format_flags
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(exist_ok=True)
        self.port = free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.properties = self.folder / "server.properties"
        self.properties.write_text(
            (PROPERTIES + properties).format(port=self.port, controller=free_port(), folder=self.folder))
        self.java = ["java", f"-Xmx{HEAP}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                     "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{jars}/*"]
        super().__init__([*self.java, "kafka.Kafka", self.properties], folder, "kafka")

    def start(self):
        if not (self.folder / "data").exists():
            subprocess.run([*self.java, "kafka.tools.StorageTool", "format", "-t", "AAAAAAAAAAAAAAAAAAAAAQ",
                            "-c", self.properties, *self.format_flags], check=True, capture_output=True)
        super().start()
        try:
            eventually(self._listens, 30, "the broker to listen")
        except AssertionError as error:
            self.kill()
            raise AssertionError(f"{error}\n{self.log()[-3000:]}") from None
        return self

    def _listens(self):
        with socket.create_connection(("127.0.0.1", self.port), 5):
            return True
