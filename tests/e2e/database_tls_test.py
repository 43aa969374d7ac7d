"""The client libraries of databases trust the certificates that Go's drivers trust, and no others."""
import os
import shutil
import subprocess
import unittest

import postgres_server
from peers import Alloy, Process, Story, eventually, free_port, has, http


def issue(folder, name, issuer=None, extension="basicConstraints=critical,CA:TRUE"):
    """Writes name.crt and name.key, and returns the path of the certificate."""
    signer = ["-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key"] if issuer else []
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                    "-days", "2", "-subj", f"/CN={name}", "-addext", extension, "-keyout", f"{name}.key",
                    "-out", f"{name}.crt", *signer], cwd=folder, check=True, capture_output=True)
    return folder / f"{name}.crt"


class DatabaseTls(Story):
    def setUp(self):
        super().setUp()
        issue(self.folder, "root")
        self.intermediate = issue(self.folder, "intermediate", "root")
        self.stranger = issue(self.folder, "stranger")
        self.certificate = issue(self.folder, "server", "intermediate", "subjectAltName=DNS:localhost")
        self.key = self.folder / "server.key"

    def reached(self, kind, up, system, arguments):
        """Returns for the arguments of each exporter whether it reaches its server, if the system trusts only one
        authority."""
        config = "".join(f'prometheus.exporter.{kind} "x{i}" {{\n  {one}\n}}\n' for i, one in enumerate(arguments))
        with Alloy(self.folder, config, wrap=["env", "-i", f"HOME={self.folder}", f"SSL_CERT_FILE={system}",
                                              *(f"{k}={v}" for k, v in os.environ.items() if "SAN_OPTIONS" in k)]) as alloy:
            return [f"\n{up} 1\n" in http(alloy.url(f"/api/v0/component/prometheus.exporter.{kind}.x{i}/metrics"))[1]
                    for i in range(len(arguments))]

    @unittest.skipUnless(postgres_server.PROGRAMS and has("setpriv"), "needs postgresql")
    def test_postgres(self):
        if os.getuid() == 0:
            shutil.chown(self.key, "postgres")
        server = self.enter(postgres_server.PostgresServer(self.folder, "SELECT 1", ssl="on",
                                                           ssl_cert_file=self.certificate, ssl_key_file=self.key))
        arguments = [f'data_source_names = ["postgresql://monitor@{host}:{server.port}/postgres?{query}"]'
                     for host, query in [("localhost", "sslmode=verify-full"),
                                         ("localhost", "sslrootcert=system"),
                                         ("localhost", f"sslmode=verify-full&sslrootcert={self.intermediate}"),
                                         ("localhost", f"sslmode=require&sslrootcert={self.stranger}"),
                                         ("127.0.0.1", "sslrootcert=system"),
                                         ("127.0.0.1", "sslmode=require")]]
        self.assertEqual(self.reached("postgres", "pg_up", self.intermediate, arguments),
                         [True, True, True, False, False, True])
        self.assertEqual(self.reached("postgres", "pg_up", self.stranger, arguments),
                         [False, False, True, False, False, True])

    @unittest.skipUnless(has("mariadbd"), "needs mariadb-server-core")
    def test_mysql(self):
        port, data = free_port(), self.folder / "data"
        data.mkdir()
        server = self.enter(Process(
            ["mariadbd", "--no-defaults", *(["--user=root"] if os.getuid() == 0 else []), "--skip-grant-tables",
             "--skip-innodb", "--default-storage-engine=memory", "--bind-address=127.0.0.1", f"--port={port}",
             f"--datadir={data}", f"--socket={self.folder}/s", f"--ssl-cert={self.certificate}", f"--ssl-key={self.key}"],
            self.folder, "mariadb"))
        eventually(lambda: "ready for connections" in server.log(), 100, "mariadb")
        arguments = [f'data_source_name = "monitor:hidden@({host}:{port})/?tls={tls}"'
                     for host, tls in [("localhost", "true"), ("127.0.0.1", "true"), ("localhost", "skip-verify")]]
        self.assertEqual(self.reached("mysql", "mysql_up", self.intermediate, arguments), [True, False, True])
        self.assertEqual(self.reached("mysql", "mysql_up", self.stranger, arguments), [False, False, True])


if __name__ == "__main__":
    unittest.main()
