"""Runs one table of certificates against every kind of client and server, with an empty
environment: libcurl, HTTP/2, gRPC and plain streams have to come to Go's verdicts."""
import contextlib
import json
import os
import selectors
import socket
import ssl
import struct
import subprocess
import threading
import unittest
import urllib.request
import warnings

from certificates import AUTHORITY, NAMES, Case, cases, issue
from peers import BUSY, Alloy, Story, eventually, free_port, has

SCRAPE = """
prometheus.scrape "{label}" {{
  targets         = [{{"__address__" = "127.0.0.1:{port}"}}]
  forward_to      = []
  scheme          = "https"
  scrape_interval = "3s"
  scrape_timeout  = "3s"
  enable_http2    = HTTP2
  tls_config {{
    {prometheus}
  }}
}}
"""
CLIENTS = {
    "libcurl": SCRAPE.replace("HTTP2", "false"),
    "http2": SCRAPE.replace("HTTP2", "true"),
    "grpc": """
otelcol.exporter.otlp "{label}" {{
  client {{
    endpoint = "127.0.0.1:{port}"
    tls {{
      {otelcol}
    }}
  }}
}}
""",
    "stream": """
otelcol.exporter.syslog "{label}" {{
  endpoint = "127.0.0.1"
  port     = {port}
  tls {{
    {otelcol}
  }}
}}
"""}
# Here the certificate is that of a proxy, which alone would look for the target.
VIA_PROXY = SCRAPE.replace("127.0.0.1:{port}", "backend.test:443").replace(
    "HTTP2", 'true\n  proxy_url       = "https://127.0.0.1:{port}"')
EXPORTERS = {"grpc": "otelcol.exporter.otlp", "stream": "otelcol.exporter.syslog"}
FEED = """
otelcol.receiver.otlp "feed" {{
  http {{
    endpoint = "127.0.0.1:{port}"
  }}
  output {{
    logs = [{exporters}]
  }}
}}
"""
SERVERS = """
otelcol.receiver.otlp "{label}" {{
  grpc {{
    endpoint = "127.0.0.1:{grpc}"
    tls {{
      {otelcol}
    }}
  }}
  http {{
    endpoint = "127.0.0.1:{http}"
    tls {{
      {otelcol}
    }}
  }}
  output {{
    logs = [otelcol.exporter.loki.nowhere.input]
  }}
}}
otelcol.receiver.tcplog "{label}" {{
  listen_address = "127.0.0.1:{stream}"
  tls {{
    {otelcol}
  }}
  output {{
    logs = [otelcol.exporter.loki.nowhere.input]
  }}
}}
"""


def attributes(**values):
    return "\n".join(f"{name} = {json.dumps(value, default=str)}" for name, value in values.items() if value is not None)


def lenient(side, case=None, version=None):
    """Returns a context that has no objections of its own."""
    context = ssl.SSLContext(side)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.set_alpn_protocols(["h2", "http/1.1"])
    with warnings.catch_warnings(action="ignore"):  # Python frowns upon the old versions.
        context.minimum_version = ssl.TLSVersion.TLSv1
        context.maximum_version = version or ssl.TLSVersion.MAXIMUM_SUPPORTED
    if case:
        context.load_cert_chain(case.cert, case.key)
    return context


def shake_hands(context):
    """Returns a judge: a function that tells whether a client goes on to send something."""
    def judge(connection):
        try:
            with context.wrap_socket(connection, server_side=True) as secured:
                return bool(secured.recv(1)) or None
        except ssl.SSLError as error:
            return False if "ALERT" in str(error) or "NO_SHARED" in str(error) or "UNSUPPORTED" in str(error) else None
    return judge


def without_secure_renegotiation(case):
    """Returns a judge that begins TLS 1.2 without the extension of RFC 5746, which OpenSSL can't."""
    def sized(data):
        return len(data).to_bytes(3, "big") + data
    hello = b"\3\3" + os.urandom(32) + b"\0" + b"\0\x2f" + b"\0"  # TLS_RSA_WITH_AES_128_CBC_SHA
    certificate = sized(sized(ssl.PEM_cert_to_DER_cert(case.cert.read_text())))
    messages = b"\x02" + sized(hello) + b"\x0b" + sized(certificate) + b"\x0e" + sized(b"")

    def judge(connection):
        head = connection.recv(5, socket.MSG_WAITALL)
        connection.recv(int.from_bytes(head[3:], "big"), socket.MSG_WAITALL)
        connection.sendall(struct.pack("!BHH", 22, 0x303, len(messages)) + messages)
        return {b"\x16": True, b"\x15": False}.get(connection.recv(1))  # The key exchange, or an alert.
    return judge


class Judges(contextlib.AbstractContextManager):
    """Listens on a port for each pair of a case and a client, and keeps the first verdict."""

    def __init__(self):
        self.verdicts = {}
        self.selector = selectors.DefaultSelector()
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.accept)

    def listen(self, label, judge):
        listener = socket.create_server(("127.0.0.1", 0))
        self.selector.register(listener, selectors.EVENT_READ, (label, judge))
        return listener.getsockname()[1]

    def accept(self):
        while not self.is_over.is_set():
            for key, _ in self.selector.select(0.1):
                threading.Thread(target=self.serve, args=(key.fileobj.accept()[0], *key.data), daemon=True).start()

    def serve(self, connection, label, judge):
        with connection, contextlib.suppress(OSError):
            connection.settimeout(20 * BUSY)
            verdict = None if label in self.verdicts else judge(connection)
            if verdict is not None:
                self.verdicts.setdefault(label, verdict)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.thread.join()
        for key in list(self.selector.get_map().values()):
            key.fileobj.close()
        self.selector.close()


@unittest.skipUnless(has("openssl"), "needs openssl")
class Clients(Story):

    def setUp(self):
        super().setUp()
        self.judges = Judges()
        self.expected = {}
        self.config = ""
        self.exporters = []
        root = issue(self.folder, "company", AUTHORITY)
        own = issue(self.folder, "own", NAMES, by=root, key="rsa:2048")
        self.usual = Case("usual", True, own.cert, own.key, root.cert)

    def expect(self, name, is_trusted, judge, users=CLIENTS, prometheus=None, otelcol=None, **both):
        for user in users:
            label = f"{name}_{user}"
            self.expected[label] = is_trusted
            self.config += {**CLIENTS, "proxy": VIA_PROXY}[user].format(
                label=label, port=self.judges.listen(label, judge), prometheus=attributes(**both, **prometheus or {}),
                otelcol=attributes(**both, **otelcol or {}))
            if user in EXPORTERS:
                self.exporters.append(f"{EXPORTERS[user]}.{label}.input")

    def check(self, *variables, wrap=()):
        self.enter(self.judges)
        port = free_port()
        alloy = self.enter(Alloy(self.folder, self.config + FEED.format(port=port, exporters=", ".join(self.exporters)),
                                 ["--stability.level=experimental"], wrap=[*wrap, "env", "-i", *variables]))
        line = {"resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": "x"}}]}]}]}
        request = urllib.request.Request(f"http://127.0.0.1:{port}/v1/logs", json.dumps(line).encode(),
                                         {"Content-Type": "application/json"})
        eventually(lambda: urllib.request.urlopen(request, timeout=60).read() is not None, what="the receiver")
        with contextlib.suppress(AssertionError):  # The comparison says more.
            eventually(lambda: len(self.judges.verdicts) == len(self.expected), 30)
        self.assertEqual(self.judges.verdicts, self.expected, alloy.log()[-3000:])

    def test_every_client_comes_to_go_s_verdicts(self):
        for case in cases(self.folder, "serverAuth"):
            self.expect(case.name, case.is_trusted, shake_hands(lenient(ssl.PROTOCOL_TLS_SERVER, case)),
                        CLIENTS if case.server_name else [*CLIENTS, "proxy"], ca_file=case.ca,
                        server_name=case.server_name)
        # Unlike Go, a common name counts if the certificate lists no names.
        plain = issue(self.folder, "plain.test", "basicConstraints=CA:FALSE")
        self.expect("common_name", True, shake_hands(lenient(ssl.PROTOCOL_TLS_SERVER, plain)), ca_file=plain.cert,
                    server_name="plain.test")
        self.check()

    def test_old_servers_are_reached_and_the_settings_are_applied(self):
        def server(version=None):
            return shake_hands(lenient(ssl.PROTOCOL_TLS_SERVER, self.usual, version))
        ca = self.usual.ca
        self.expect("old_renegotiation", True, without_secure_renegotiation(self.usual), ca_file=ca)
        self.expect("tls10_unasked", False, server(ssl.TLSVersion.TLSv1), ca_file=ca)
        self.expect("tls10", True, server(ssl.TLSVersion.TLSv1), ca_file=ca,
                    prometheus={"min_version": "TLS10"}, otelcol={"min_version": "1.0"})
        self.expect("insecure_with_an_authority", True, server(), EXPORTERS, ca_file=ca, insecure=True)
        narrow = lenient(ssl.PROTOCOL_TLS_SERVER, self.usual, ssl.TLSVersion.TLSv1_2)
        narrow.set_ciphers("ECDHE-RSA-AES128-GCM-SHA256")
        narrow.set_ecdh_curve("secp384r1")
        for name, is_shared, suite, curve in [("shared", True, "128_GCM_SHA256", "P384"),
                                              ("other_suite", False, "256_GCM_SHA384", "P384"),
                                              ("other_curve", False, "128_GCM_SHA256", "P256")]:
            self.expect(name, is_shared, shake_hands(narrow), EXPORTERS, ca_file=ca,
                        cipher_suites=[f"TLS_ECDHE_RSA_WITH_AES_{suite}"], curve_preferences=[curve])
        self.check()

    def expect_the_system_s_authorities(self):
        """Returns a folder with the authority of the server, under a name that is no hash."""
        system = self.folder / "system"
        system.mkdir()
        (system / "company.pem").write_text(self.usual.ca.read_text())
        judge = shake_hands(lenient(ssl.PROTOCOL_TLS_SERVER, self.usual))
        stranger = issue(self.folder, "stranger", AUTHORITY).cert
        self.expect("no_authority", True, judge)
        self.expect("another_authority", False, judge, ca_file=stranger)
        self.expect("both", True, judge, EXPORTERS, ca_file=stranger, include_system_ca_certs_pool=True)
        (self.folder / "empty").write_text("")
        self.expect("empty_file", False, judge, ca_file=self.folder / "empty")
        return system

    def test_authorities_are_found_in_the_folders_of_the_environment(self):
        self.check(f"SSL_CERT_DIR={self.folder}/missing:{self.expect_the_system_s_authorities()}")

    def test_authorities_are_found_in_the_folder_of_the_system(self):
        wrap = ["unshare", "--mount", "sh", "-c",
                f'mount --bind {self.expect_the_system_s_authorities()} /etc/ssl/certs && exec "$@"', "sh"]
        if subprocess.run([*wrap, "true"], stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("no right to mount a folder")
        self.check(wrap=wrap)


@unittest.skipUnless(has("openssl"), "needs openssl")
class Servers(Story):

    def test_every_server_comes_to_go_s_verdicts(self):
        own = issue(self.folder, "own", NAMES)
        table = cases(self.folder, "clientAuth")
        usual = table[0]
        (self.folder / "empty").write_text("")
        # Before TLS 1.3, a client learns the verdict during the handshake.
        clients = [(case.name, case.is_trusted, lenient(ssl.PROTOCOL_TLS_CLIENT, case, ssl.TLSVersion.TLSv1_2),
                    {"client_ca_file": case.ca}) for case in table]
        good = clients[0][2]
        old = lenient(ssl.PROTOCOL_TLS_CLIENT, None, ssl.TLSVersion.TLSv1)
        clients += [("no_certificate", False, lenient(ssl.PROTOCOL_TLS_CLIENT, None, ssl.TLSVersion.TLSv1_2),
                     {"client_ca_file": usual.ca}),
                    ("empty_file", False, good, {"client_ca_file": self.folder / "empty"}),
                    ("empty_path", False, good, {"client_ca_file": "UNSET"}),
                    # A literal is a choice, as in earlier releases.
                    ("literal_empty_path", True, good, {"client_ca_file": ""}),
                    ("tls10_unasked", False, old, {}),
                    ("tls10", True, old, {"min_version": "1.0"})]
        config, trials = 'otelcol.exporter.loki "nowhere" {\n  forward_to = []\n}\n', []
        for name, is_trusted, context, settings in clients:
            ports = {user: free_port() for user in ("grpc", "http", "stream")}
            config += SERVERS.format(label=name, **ports,
                                     otelcol=attributes(cert_file=own.cert, key_file=own.key, **settings))
            trials += [(f"{name}_{user}", is_trusted, context, port) for user, port in ports.items()]
        config = config.replace('"UNSET"', 'sys.env("ALLOY_TEST_UNSET")')
        # The system trusts the usual client, which must not count.
        self.enter(Alloy(self.folder, config, ["--stability.level=experimental"],
                         wrap=["env", "-i", f"SSL_CERT_FILE={usual.ca}"]))

        def is_let_in(context, port):
            address = ("127.0.0.1", port)
            with eventually(lambda: socket.create_connection(address, 20 * BUSY), what="the port") as connection:
                try:
                    context.wrap_socket(connection).close()
                except (ssl.SSLError, ConnectionError):
                    return False
            return True
        self.assertEqual({label: is_let_in(context, port) for label, _, context, port in trials},
                         {label: is_trusted for label, is_trusted, _, _ in trials})


if __name__ == "__main__":
    unittest.main()
