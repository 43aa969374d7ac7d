"""Runs the Collector's receivers that ask a server for metrics, from a Collector's file."""
import contextlib
import http.server
import json
import socket
import socketserver
import ssl
import subprocess
import threading
import unittest

import peers
import postgres_server
from kafka_peers import KafkaCluster
from peers import ALLOY, BUSY, Certificate, Process, Story, eventually, free_port, has
from postgres_server import PostgresServer


def plain(value):
    (kind, content), = value.items()
    if kind == "arrayValue":
        return [plain(element) for element in content["values"]]
    return int(content) if kind == "intValue" else content


def attributes_of(owner):
    return {each["key"]: plain(each["value"]) for each in owner.get("attributes", [])}


class Collection:
    """The points of one collection, each with its own attributes and those of its resource."""

    def __init__(self, line):
        self.points = [
            (metric["name"], {**attributes_of(resource.get("resource", {})), **attributes_of(point)},
             int(point["asInt"]) if "asInt" in point else float(point["asDouble"]))
            for resource in json.loads(line)["resourceMetrics"]
            for scope in resource["scopeMetrics"]
            for metric in scope["metrics"]
            for point in metric.get("sum", metric.get("gauge"))["dataPoints"]]

    def find(self, name, wanted=None):
        return [(attributes, value) for each, attributes, value in self.points
                if each == name and all(attributes.get(key) == value for key, value in (wanted or {}).items())]

    def values(self, name, wanted=None):
        return [value for _, value in self.find(name, wanted)]


def switched_on(*names):
    return {name: {"enabled": True} for name in names}


class ReceiverStory(Story):
    def collect(self, kind, settings, *variables):
        """Starts the program with one receiver. JSON is YAML too."""
        self.output = self.folder / "metrics.json"
        self.api = free_port()
        config = self.folder / "c.yaml"
        config.write_text(json.dumps({
            "receivers": {kind: {"collection_interval": "200ms", "initial_delay": "0s", "timeout": "60s", **settings}},
            "exporters": {"file": {"path": str(self.output), "flush_interval": "50ms"}},
            "service": {"pipelines": {"metrics": {"receivers": [kind], "exporters": ["file"]}},
                        "telemetry": {"metrics": {"level": "none"}}}}))
        self.collector = self.enter(Process(
            ["env", "-i", *variables, ALLOY, "otel", f"--config={config}", f"--storage.path={self.folder}/storage",
             f"--server.http.listen-addr=127.0.0.1:{self.api}"], self.folder, "collector"))

    def latest(self, condition=lambda collection: True):
        """Returns the newest collection as soon as it meets the condition."""
        def look():
            assert self.collector.alive(), self.collector.log()
            collection = Collection(self.output.read_text().split("\n")[-2])
            return condition(collection) and collection
        return eventually(look, what="a collection")

    def wait_for_health(self, state, words=""):
        def look():
            components = json.loads(peers.http(f"http://127.0.0.1:{self.api}/api/v0/web/components")[1])
            health, = [each["health"] for each in components if each["name"].startswith("otelcol.receiver.")]
            assert health["state"] == state and words in health["message"], health
            return True
        eventually(look, what=f"the receiver to be {state}")

    def serve(self, server):
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server


class Answering(http.server.BaseHTTPRequestHandler):
    def answer(self, status, body, **headers):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        with contextlib.suppress(ConnectionError):  # The program may have been stopped.
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass


class Site(Answering):
    def do_GET(self):
        self.answer(200 if self.path == "/up" else 503, b'{"checks": [{"status": "up"}]}')

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(201, f"{self.headers['Content-Type']} {self.headers['X-Key']} ".encode() + body)


class HttpCheck(ReceiverStory):
    def test_each_url_gets_its_status_or_its_error(self):
        site = f"127.0.0.1:{self.serve(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Site)).server_port}"
        nobody = f"http://127.0.0.1:{free_port()}"
        self.collect("http_check", {
            "metrics": switched_on("httpcheck.validation.passed", "httpcheck.validation.failed"),
            "targets": [
                {"endpoints": [f"http://{site}/up", f"http://a:hidden@{site}/down", nobody],
                 "validations": [{"json_path": "$.checks.0.status", "equals": "up"}, {"max_size": 5}]},
                {"endpoint": f"http://{site}/echo", "method": "POST", "body": "[1]", "auto_content_type": True,
                 "headers": {"X-Key": "k"}, "validations": [{"contains": "application/json k [1]"}]}]})
        found = self.latest()
        self.assertEqual(
            {(each["http.url"], each["http.method"], each["http.status_class"], each["http.status_code"])
             for each, value in found.find("httpcheck.status") if value},
            {(f"http://{site}/up", "GET", "2xx", 200), (f"http://a:xxxxx@{site}/down", "GET", "5xx", 503),
             (f"http://{site}/echo", "POST", "2xx", 201)})
        self.assertEqual(found.values("httpcheck.status", {"http.status_code": None}), [0] * 17)
        self.assertEqual([each["http.url"] for each, _ in found.find("httpcheck.error")], [nobody])
        self.assertEqual([each["validation.type"] for each, _ in found.find("httpcheck.validation.passed")],
                         ["json_path", "json_path", "contains"])
        self.assertEqual(found.values("httpcheck.validation.failed", {"validation.type": "size"}), [1, 1])
        self.wait_for_health("unhealthy", "connection refused")

    def test_certificate_and_phases(self):
        certificate = Certificate(self.folder)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.cert, certificate.key)
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Site)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        self.collect("httpcheck", {
            "metrics": switched_on("httpcheck.tls.cert_remaining", "httpcheck.tls.handshake.duration"),
            "targets": [{"endpoint": f"https://127.0.0.1:{self.serve(server).server_port}/up",
                         "tls": {"ca_file": str(certificate.cert)}}]})
        found = self.latest()
        (names, remaining), = found.find("httpcheck.tls.cert_remaining")
        self.assertEqual(names["http.tls.san"], ["127.0.0.1", "localhost"])
        self.assertEqual(names["http.tls.issuer"], "CN=" + names["http.tls.cn"])
        self.assertGreater(remaining, 3600)
        self.assertGreater(found.values("httpcheck.tls.handshake.duration")[0], 0)
        self.wait_for_health("healthy", "succeeded")


# Real peer of receiver redis: Redis.
@unittest.skipUnless(has("redis-server"), "needs redis-server")
class Redis(ReceiverStory):
    def test_server_that_goes_and_comes_back(self):
        port = free_port()
        server = self.enter(Process(["redis-server", "--bind", "127.0.0.1", "--port", port, "--requirepass", "hidden",
                                     "--save", "", "--dir", self.folder], self.folder, "redis"))

        def ask(commands):
            return subprocess.run(["redis-cli", "-p", str(port), "--no-auth-warning", "-a", "hidden", "-n", "3"],
                                  capture_output=True, input=commands, text=True).stdout
        eventually(lambda: "PONG" in ask("PING\n"), what="redis")
        self.assertEqual(ask("SET a 1\nSET b 2 EX 3000\n").count("OK"), 2)
        self.collect("redis", {"endpoint": f"127.0.0.1:{port}", "password": "hidden",
                               "metrics": switched_on("redis.cmd.calls", "redis.role"),
                               "resource_attributes": switched_on("server.port")})
        found = self.latest()
        self.assertEqual(found.values("redis.db.keys", {"db": "3", "server.port": str(port)}), [2])
        self.assertEqual(found.values("redis.db.expires"), [1])
        self.assertEqual(found.values("redis.cmd.calls", {"cmd": "set"}), [2])
        self.assertEqual(found.values("redis.role", {"role": "primary"}), [1])
        self.assertEqual(found.values("redis.maxmemory"), [])
        server.stop()
        self.wait_for_health("unhealthy", "connection refused")
        server.start()
        self.latest(lambda collection: not collection.values("redis.db.keys"))
        self.wait_for_health("healthy")

    def test_a_server_that_quotes_the_login_shows_no_password(self):
        port = free_port()
        self.enter(Process(["redis-server", "--bind", "127.0.0.1", "--port", port, "--rename-command", "AUTH", "OTHER",
                            "--save", "", "--dir", self.folder], self.folder, "redis"))
        self.collect("redis", {"endpoint": f"127.0.0.1:{port}", "password": "PRIVATE" * 30})
        self.wait_for_health("unhealthy", "unknown command")
        eventually(lambda: "unknown command" in self.collector.log())
        self.assertNotIn("PRIVATE", self.collector.log())

    def test_a_silent_server_runs_into_the_timeout(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            self.collect("redis", {"endpoint": f"127.0.0.1:{silent.getsockname()[1]}", "timeout": "100ms"})
            self.wait_for_health("unhealthy", "the timeout of 100ms has passed")


# Real peer of receiver postgresql: PostgreSQL.
@unittest.skipUnless(postgres_server.PROGRAMS, "needs PostgreSQL")
class PostgreSQL(ReceiverStory):
    DATA = r"""
CREATE DATABASE shop;
CREATE DATABASE secret;
CREATE DATABASE skipped;
REVOKE CONNECT ON DATABASE secret FROM PUBLIC;
CREATE ROLE "o'tel" LOGIN IN ROLE pg_monitor;
\c shop
CREATE TABLE orders (id int PRIMARY KEY);
INSERT INTO orders VALUES (1), (2), (3);
DELETE FROM orders WHERE id = 1;
"""

    def test_databases_tables_and_indexes(self):
        server = self.enter(PostgresServer(self.folder, self.DATA, max_connections=40))
        self.collect("postgresql", {"endpoint": f"127.0.0.1:{server.port}", "username": "o'tel", "password": "a \\b",
                                    "exclude_databases": ["skipped"], "tls": {"insecure": True},
                                    "metrics": switched_on("postgresql.database.locks", "postgresql.deadlocks")})
        table = {"postgresql.database.name": "shop", "postgresql.table.name": "public.orders"}
        found = self.latest(lambda collection: collection.values("postgresql.rows", {**table, "state": "live"}) == [2])
        self.assertEqual(found.values("postgresql.operations", {**table, "operation": "ins"}), [3])
        self.assertEqual(len(found.values("postgresql.blocks_read", table)), 8)
        self.assertEqual(found.values("postgresql.index.size", {"postgresql.table.name": "orders",
                                                                "postgresql.index.name": "orders_pkey"}), [16384])
        self.assertEqual(found.values("postgresql.table.count"), [0, 1])
        self.assertEqual(found.values("postgresql.deadlocks"), [0, 0])
        self.assertEqual(found.values("postgresql.database.count"), [3])
        self.assertEqual(found.values("postgresql.connection.max", {
            "service.instance.id": f"{socket.gethostname()}:{server.port}"}), [40])
        self.assertEqual(len(found.values("postgresql.bgwriter.checkpoint.count")), 2)
        self.assertEqual(found.values("postgresql.database.locks", {"relation": "pg_locks"}), [1])
        self.wait_for_health("unhealthy", 'permission denied for database "secret"')
        server.query("GRANT CONNECT ON DATABASE secret TO PUBLIC")
        self.wait_for_health("healthy")
        server.stop()
        self.wait_for_health("unhealthy", "Connection refused")

    def test_logs_are_refused(self):
        self.collect("postgresql", {"username": "a", "password": "b", "events": switched_on("db.server.top_query")})
        eventually(lambda: not self.collector.alive())
        self.assertIn("the event db.server.top_query is not supported", self.collector.log())


class Engine(Answering):
    """Answers as the Engine API does. The container "gone" is removed after it was listed."""

    STATS = {"read": "2026-01-01T00:00:02Z",
             "cpu_stats": {"cpu_usage": {"total_usage": 700}, "system_cpu_usage": 3000, "online_cpus": 4},
             "precpu_stats": {"cpu_usage": {"total_usage": 200}, "system_cpu_usage": 1000},
             "memory_stats": {"usage": 600, "limit": 1000, "stats": {"inactive_file": 100, "file": 300}}}

    def do_HEAD(self):
        self.answer(200, b"", Api_Version="1.44")

    def do_GET(self):
        answers = {"/v1.44/containers/json": [{"Id": name, "State": "running"} for name in ("web", "pause", "gone")]}
        for name in "web", "pause":
            answers[f"/v1.44/containers/{name}/stats?stream=false"] = self.STATS
            answers[f"/v1.44/containers/{name}/json"] = {
                "Id": name, "Name": f"/{name}-1", "Config": {"Image": f"shop/{name}:1", "Env": ["STAGE=a=b"]}}
        status, body = ((500, {"message": "the disk is full"}) if self.server.is_broken else
                        (200, answers[self.path]) if self.path in answers else (404, {"message": "No such container"}))
        self.answer(status, json.dumps(body).encode())


class DockerStats(ReceiverStory):
    def test_running_containers(self):
        engine = socketserver.ThreadingUnixStreamServer(str(self.folder / "engine.sock"), Engine)
        engine.is_broken = False
        self.collect("docker_stats", {"endpoint": f"unix://{self.serve(engine).server_address}", "api_version": 1.25,
                                      "excluded_images": ["*/pause:*"],
                                      "env_vars_to_metric_labels": {"STAGE": "stage"}})
        found = self.latest()
        self.assertEqual(found.values("container.cpu.utilization"), [100.0])
        self.assertEqual(found.values("container.memory.percent", {"container.name": "web-1", "stage": "a=b"}), [50.0])
        self.wait_for_health("healthy", "succeeded")
        engine.is_broken = True
        self.wait_for_health("unhealthy", "the disk is full")


class KafkaMetrics(ReceiverStory):
    def test_brokers_and_topics(self):
        """The mock cluster can't list groups or settings; tests/interop/servers has those."""
        cluster = self.enter(KafkaCluster())
        cluster.topic("orders", 2)
        cluster.topic("_internal")
        cluster.produce("orders", "line", 3, partition=1)
        self.collect("kafkametrics", {"brokers": [cluster.brokers], "scrapers": ["brokers", "topics"]})
        found = self.latest()
        self.assertEqual(found.values("kafka.brokers"), [1])
        self.assertEqual(found.find("kafka.topic.partitions"), [({"topic": "orders"}, 2)])
        self.assertEqual(found.values("kafka.partition.current_offset", {"partition": 1}), [3])
        self.wait_for_health("healthy", "succeeded")
        cluster.down()
        self.wait_for_health("unhealthy", "refused")

    def test_a_name_that_kafka_does_not_allow_is_not_copied_for_each_partition(self):
        cluster = self.enter(KafkaCluster())
        cluster.topic("a" * 250, 2)
        self.collect("kafkametrics", {"brokers": [cluster.brokers], "scrapers": ["topics"]})
        self.wait_for_health("unhealthy", "a topic's name has more than 249 bytes")

    def test_the_memory_limit_caps_the_partitions(self):
        cluster = self.enter(KafkaCluster(jars=None))
        for number in range(33):
            cluster.topic(f"t{number}", 1000)
        self.collect("kafkametrics", {"brokers": [cluster.brokers], "scrapers": ["topics"]}, "GOMEMLIMIT=32MiB")
        self.wait_for_health("unhealthy", "the wanted topics have more than 32768 partitions")

    def test_a_silent_broker_does_not_hold_up_the_stop(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            self.collect("kafkametrics", {"brokers": [f"127.0.0.1:{silent.getsockname()[1]}"], "scrapers": ["brokers"],
                                          "timeout": "1h"})
            silent.settimeout(30 * BUSY)
            # The first connection only finds out whether anybody listens.
            with silent.accept()[0], silent.accept()[0]:
                self.assertEqual(self.collector.stop(), 0)


class HostMetrics(ReceiverStory):
    def test_a_variable_names_the_proc_of_the_host(self):
        (self.folder / "stat").write_text("btime 1000\n")
        (self.folder / "loadavg").write_text("71.5 0 0\n")
        self.collect("hostmetrics", {"scrapers": {"load": None}}, f"HOST_PROC={self.folder}")
        self.assertEqual(self.latest().values("system.cpu.load_average.1m"), [71.5])


if __name__ == "__main__":
    unittest.main()
