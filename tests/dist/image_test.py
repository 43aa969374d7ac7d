"""Makes one real connection through each library of a release's image, inside its root and with an empty
environment. Where a connection has TLS, only the image's own list of authorities vouches for the server."""
import shutil
import socket
import ssl
import struct
import subprocess
import time
import unittest

import main_job
import postgres_server
from dist_files import OTHER, OWN, SERVERS, package
from http_targets import Quiet, Server
from installed import PrivateStory, container, container_of, in_private, run
from kafka_peers import KafkaCluster, SecureFront
from log_sink import LogSink
from peers import BUSY, Certificate, Process, eventually, free_port


class GitServer(Server):
    """Serves the repositories of a folder over HTTPS, with git's own backend."""

    def __init__(self, folder, certificate):
        class Handler(Quiet):
            protocol_version = "HTTP/1.1"

            def body(self):
                if "Content-Length" in self.headers or self.command == "GET":
                    return self.rfile.read(int(self.headers.get("Content-Length", 0)))
                chunks = iter(lambda: self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2], b"")
                return b"".join(chunks)

            def do_GET(self):
                path, _, query = self.path.partition("?")
                said = subprocess.run([shutil.which("git"), "http-backend"], input=self.body(), capture_output=True, env={
                    "GIT_PROJECT_ROOT": folder, "GIT_HTTP_EXPORT_ALL": "1", "REQUEST_METHOD": self.command,
                    "PATH_INFO": path, "QUERY_STRING": query, "CONTENT_TYPE": self.headers.get("Content-Type", "")}).stdout
                head, _, body = said.partition(b"\r\n\r\n")
                self.answer(200, body, dict(line.split(": ") for line in head.decode().splitlines())["Content-Type"])

            do_POST = do_GET

        super().__init__(Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.cert, certificate.key)
        self.httpd.socket = context.wrap_socket(self.httpd.socket, server_side=True)


def read_tds_packet(stream):
    """Returns the type and the content of a packet of SQL Server's protocol ([MS-TDS] 2.2.3)."""
    kind, _, size = struct.unpack(">BBH4x", stream.read(8))
    return kind, stream.read(size - 8)


class Connections:
    """The trials for each architecture."""

    def unpack(self):
        self.root = self.enter(container_of(package("oci.tar", self.architecture)))
        self.certificate = Certificate(self.folder, "peer")
        main_job.trust(self.root, self.certificate)

    def start(self, config):
        self.root.write("etc/alloy/config.alloy", config)
        return self.enter(container(self.root, self.folder))

    def check_exporter(self, kind, arguments, line):
        program = self.start(f'prometheus.exporter.{kind} "it" {{\n{arguments}\n}}\n')
        program.wait_for(lambda: f"\n{line}\n" in program.get(f"/api/v0/component/prometheus.exporter.{kind}.it/metrics"),
                         line)
        self.assertNotIn("error gathering metrics", program.log())

    def check_line(self, source, line):
        sink = self.enter(LogSink())
        program = self.start(f'{source}\nloki.write "out" {{\n  endpoint {{ url = "{sink.url}" }}\n}}\n')
        program.wait_for(lambda: line in sink.lines, line)

    @in_private
    def test_https_and_grpc(self):
        self.unpack()
        main_job.check(self, self.root, container(self.root, self.folder))

    @in_private
    def test_git(self):
        self.unpack()
        git = ["git", "-C", self.folder / "modules", "-c", "user.name=a", "-c", "user.email=a@b"]
        run("git", "init", "-b", "main", self.folder / "modules")
        (self.folder / "modules/m.alloy").write_text('declare "give" {\n  export "value" { value = 42 }\n}\n')
        run(*git, "add", "-A")
        run(*git, "commit", "-m", "a module")
        server = self.enter(GitServer(self.folder, self.certificate))
        program = self.start(f'import.git "m" {{\n  repository = "https://localhost:{server.port}/modules"\n'
                             '  path = "m.alloy"\n}\nm.give "it" { }\n')
        self.assertIn('"value":42', program.get("/api/v0/web/components/m.give.it"))

    @in_private
    def test_kafka(self):
        self.unpack()
        cluster = self.enter(KafkaCluster(jars=None))
        front = self.enter(SecureFront(cluster.brokers, self.certificate, "monitor", "hidden"))
        self.check_exporter("kafka", f'kafka_uris = ["{front.address}"]\nuse_tls = true\nuse_sasl = true\n'
                            'sasl_username = "monitor"\nsasl_password = "hidden"', "kafka_brokers 1")

    @in_private
    def test_postgres(self):
        self.unpack()
        shutil.chown(self.certificate.key, "postgres")
        server = self.enter(postgres_server.PostgresServer(
            self.folder, "SELECT 1", ssl="on", ssl_cert_file=self.certificate.cert, ssl_key_file=self.certificate.key))
        self.check_exporter("postgres", f'data_source_names = ["postgresql://monitor@localhost:{server.port}/postgres'
                            '?sslmode=verify-full"]', "pg_up 1")

    @in_private
    def test_mysql_with_its_default_login(self):
        self.unpack()
        port, first = free_port(), self.folder / "first.sql"
        first.write_text("CREATE USER monitor IDENTIFIED WITH caching_sha2_password BY 'hidden';\n"
                         "GRANT ALL ON *.* TO monitor;\n")
        mysqld = [SERVERS / "bin/mysqld", "--no-defaults", "--user=root", f"--datadir={self.root / 'run/mysql'}",
                  "--performance-schema=OFF"]
        run(*mysqld, "--initialize-insecure")
        server = self.enter(Process(
            [*mysqld, f"--port={port}", "--bind-address=127.0.0.1", "--mysqlx=OFF", f"--socket={self.folder}/s",
             f"--init-file={first}", f"--ssl-cert={self.certificate.cert}", f"--ssl-key={self.certificate.key}"],
            self.folder, "mysql"))
        eventually(lambda: "ready for connections" in server.log(), 60, "MySQL")
        self.check_exporter("mysql", f'data_source_name = "monitor:hidden@(localhost:{port})/?tls=true"', "mysql_up 1")

    @in_private
    def test_mongodb(self):
        self.unpack()
        port, both = free_port(), self.folder / "both.pem"
        both.write_text(self.certificate.key.read_text() + self.certificate.cert.read_text())
        (self.root / "run/mongodb").mkdir()
        server = self.enter(Process(
            [SERVERS / "bin/mongod", f"--dbpath={self.root / 'run/mongodb'}", f"--port={port}", "--nounixsocket",
             "--tlsMode=requireTLS", f"--tlsCertificateKeyFile={both}", f"--tlsCAFile={self.certificate.cert}",
             "--tlsAllowConnectionsWithoutCertificates"], self.folder, "mongodb"))
        eventually(lambda: "Waiting for connections" in server.log(), 60, "MongoDB")
        self.check_exporter("mongodb", f'mongodb_uri = "mongodb://localhost:{port}/?tls=true"',
                            'mongodb_up{cluster_role="mongod"} 1')

    @in_private
    def test_sql_server_up_to_the_login(self):
        # No package has that server. A login in UTF-16 shows that the driver and its converters are loaded.
        self.unpack()
        listener = self.enter(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(30 * BUSY)
        self.start(f"""
            prometheus.exporter.mssql "it" {{
              connection_string = "sqlserver://m%C3%B6nitor:hidden@127.0.0.1:{listener.getsockname()[1]}"
            }}
            prometheus.scrape "it" {{
              targets         = prometheus.exporter.mssql.it.targets
              scrape_interval = "10s"
              forward_to      = []
            }}""")
        connection = self.enter(listener.accept()[0])
        connection.settimeout(30 * BUSY)
        stream = self.enter(connection.makefile("rb"))
        prelogin, login, response = 0x12, 0x10, 4
        self.assertEqual(read_tds_packet(stream)[0], prelogin)
        # The two options say that this is version 16, and that it has no encryption.
        options = struct.pack(">BHHBHHB", 0, 11, 6, 1, 17, 1, 0xFF) + bytes([16, 0, 0, 0, 0, 0, 2])
        connection.sendall(struct.pack(">BBH4x", response, 1, 8 + len(options)) + options)
        kind, content = read_tds_packet(stream)
        self.assertEqual(kind, login)
        self.assertIn("mönitor".encode("utf-16-le"), content)

    @in_private
    def test_journal(self):
        self.unpack()
        (self.root / "var/log/journal").mkdir(parents=True)
        # It is so long that it is stored compressed.
        message = "from the journal" * 100
        (self.folder / "export").write_text(
            f"__REALTIME_TIMESTAMP={int(time.time() * 1e6)}\n__MONOTONIC_TIMESTAMP=1\n"
            f"_BOOT_ID=0123456789abcdef0123456789abcdef\nMESSAGE={message}\n\n")
        run("/lib/systemd/systemd-journal-remote", f"--output={self.root / 'var/log/journal/a.journal'}",
            self.folder / "export")
        self.check_line('loki.source.journal "it" {\n  path = "/var/log/journal"\n'
                        '  forward_to = [loki.write.out.receiver]\n}', message)

    @in_private
    def test_encodings_and_time_zones(self):
        self.unpack()
        (self.root / "var/log/a.log").write_bytes("日本語\n".encode("shift_jis"))
        self.check_line('loki.source.file "it" {\n  targets = [{__path__ = "/var/log/a.log"}]\n'
                        '  encoding = "Shift_JIS"\n  forward_to = [loki.process.it.receiver]\n}\n'
                        'loki.process "it" {\n  stage.timestamp {\n    source = "time"\n    format = "RFC3339"\n'
                        '    location = "Asia/Tokyo"\n  }\n  forward_to = [loki.write.out.receiver]\n}', "日本語")


class Own(Connections, PrivateStory):
    architecture = OWN

    @in_private
    def test_an_image_on_top_of_it_can_add_an_authority(self):
        root = self.enter(container_of(package("oci.tar")))
        before = (root / main_job.DEBIAN_AUTHORITIES).read_text()
        added = Certificate(self.folder).cert.read_text()
        root.write("usr/local/share/ca-certificates/added.crt", added)
        root.run("update-ca-certificates")
        self.assertGreater(before.count("BEGIN CERTIFICATE"), 100)
        self.assertEqual((root / main_job.DEBIAN_AUTHORITIES).read_text(), before + added)


class UnderQemu(Connections, PrivateStory):
    architecture = OTHER


if __name__ == "__main__":
    unittest.main()
