"""An exporter must not take something for a success that its backend has never confirmed."""
import contextlib
import gzip
import json
import socket
import ssl
import threading
import unittest

from contract import wire
from http_targets import Quiet, Server
from peers import Alloy, Certificate, eventually
from simulated_graph import block
from stores import FLAGS, Client, StoreStory

RETRY = 'retry_on_failure {\ninitial_interval = "200ms"\nmax_interval = "200ms"\n%s\n}'


class FalseSuccesses(StoreStory):

    def test_requests_without_anything_to_send_are_no_sign_of_life(self):
        bodies, statuses = [], [503]

        class Handler(Quiet):
            def do_POST(self):
                body, status = self.rfile.read(int(self.headers["Content-Length"])), statuses[0]
                bodies.append((status, gzip.decompress(body) if body.startswith(b"\x1f\x8b") else body))
                self.answer(status, b"{}", "application/json")
        server, client = self.enter(Server(Handler)), Client("logs")
        body = f'client {{ endpoint = "http://{server.address}" }}\nsplunk {{ token = "t" }}\n' + RETRY % 'max_elapsed_time = "100ms"'
        self.alloy = self.enter(Alloy(self.folder, client.receiver("otelcol.exporter.splunkhec.e")
                                      + block("otelcol.exporter.splunkhec", "e", body), ["--feature.community-components.enabled"]))
        empty = json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": [{"timeUnixNano": "1"}]}]}]}).encode()
        self.assertTrue(client.post([], "/v1/logs", empty, wire.JSON))
        client.send(1)
        # The failures would prove that this request is at fault, if others were taken between them.
        for _ in range(20):
            attempts = len(bodies)
            self.assertTrue(client.post([], "/v1/logs", empty, wire.JSON))
            eventually(lambda: len(bodies) > attempts, what="another attempt", step=0.01)
        statuses[0] = 200
        eventually(lambda: any(status == 200 and b"logs_red" in body for status, body in bodies), what="the record")

    def test_a_partial_success_does_not_bring_the_token_into_the_log(self):
        class Handler(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                partial = {"rejectedLogRecords": 1, "errorMessage": f"quota of {self.headers['Authorization']} is used up"}
                self.answer(200, json.dumps({"partialSuccess": partial}).encode(), "application/json")
        server, client = self.enter(Server(Handler)), Client("logs")
        body = f'client {{\nendpoint = "http://{server.address}"\nheaders = {{Authorization = "Bearer opensesame"}}\n}}'
        self.alloy = self.enter(Alloy(self.folder, client.receiver("otelcol.exporter.otlphttp.e")
                                      + block("otelcol.exporter.otlphttp", "e", body), FLAGS))
        client.send(2)
        eventually(lambda: "is used up" in self.alloy.log(), what="the warning")
        self.assertNotIn("opensesame", self.alloy.log())

    def test_syslog_waits_while_its_certificate_is_refused(self):
        certificate, received, refusals = Certificate(self.folder), [], []
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.load_cert_chain(certificate.cert, certificate.key)
        context.load_verify_locations(certificate.cert)
        context.verify_mode = ssl.CERT_REQUIRED
        listener = self.enter(socket.create_server(("127.0.0.1", 0)))

        def serve():
            with contextlib.suppress(OSError):
                while connection := listener.accept()[0]:
                    try:
                        with context.wrap_socket(connection, server_side=True) as secured:
                            received.extend(secured.makefile("rb"))
                    except OSError as error:
                        refusals.append(error)
        threading.Thread(target=serve, daemon=True).start()
        client = Client("logs")
        body = f'endpoint = "127.0.0.1"\nport = {listener.getsockname()[1]}\ntls {{ ca_file = "{certificate.cert}" }}\n' + RETRY % ""
        self.alloy = self.enter(Alloy(self.folder, client.receiver("otelcol.exporter.syslog.e")
                                      + block("otelcol.exporter.syslog", "e", body), FLAGS))
        client.send(1)
        eventually(lambda: len(refusals) >= 3, what="further attempts")
        context.verify_mode = ssl.CERT_NONE
        eventually(lambda: len(received) == 1, what="the message")


if __name__ == "__main__":
    unittest.main()
