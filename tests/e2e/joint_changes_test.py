"""Tests two files that together give a source another port, and its writer another backend."""
import contextlib
import select
import signal
import socket
import threading
import time
import unittest

from changing_hands_test import OUT, push
from entrance_test import TIMEOUT
from http_targets import Quiet, Server
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port
from safe_changes_test import KEEP, api, is_open, writer

EXPORT = f'export "input" {{ value = {OUT} }}\n'
USERS = 'lib_a.source "a" { to = lib_b.sender.b.input }\nlib_b.sender "b" { }\n'


def source_module(source):
    return 'declare "source" {\nargument "to" { }\n' + source.replace(OUT, "argument.to.value") + "}\n"


def sender_module(sender):
    return 'declare "sender" {\n' + sender + EXPORT + "}\n"


class JointChanges(Story):
    def setUp(self):
        super().setUp()
        self.sinks, self.ports = [self.enter(LogSink()) for _ in range(2)], [free_port(), free_port()]
        self.reached, self.released = threading.Event(), threading.Event()
        test = self

        class Backends(Quiet):
            def do_GET(self):
                if self.path == "/1":
                    test.reached.set()
                    test.released.wait(TIMEOUT)
                self.answer(200, test.sinks[int(self.path[1:])].url.encode())
        self.directory = self.enter(Server(Backends))
        self.addCleanup(self.released.set)

    def sender(self, number):
        """The writer asks a server for the backend with this number, so that the test can hold its change up."""
        return (f'remote.http "backend" {{\nurl = "http://{self.directory.address}/" + {number}\npoll_timeout = "10m"\npoll_frequency = "1h"\n}}\n'
                + writer(["URL"]).replace('"URL"', "remote.http.backend.content"))

    def reader(self, name):
        return f'local.file "{name}" {{ filename = "{self.folder}/{name}" }}\n'

    def write(self, files):
        for name, text in files.items():
            (self.folder / "new").write_text(text)
            (self.folder / "new").rename(self.folder / name)

    def change(self, config, files_of, flags=()):
        self.write(files_of(0))
        alloy = self.enter(Alloy(self.folder, config, flags))
        eventually(lambda: push(self.ports[0], "first") == 204)
        eventually(lambda: not self.sinks[0].missing(["first"]))
        # The program finds both files changed, however slow the test is.
        alloy.child.send_signal(signal.SIGSTOP)
        self.write(files_of(1))
        alloy.child.send_signal(signal.SIGCONT)
        time.sleep(0.01)  # A reader waits until its file is quiet, so this lets it notice the second one later.
        self.write(dict([files_of(1).popitem()]))
        self.assertTrue(self.reached.wait(TIMEOUT))
        time.sleep(0.3)  # The change stands still, so a source that didn't wait has ample time to move.
        # Under `keep` the new port is bound already, but nothing may serve it.
        with contextlib.suppress(ConnectionRefusedError):
            client = self.enter(socket.create_connection(("127.0.0.1", self.ports[1]), TIMEOUT))
            client.sendall(b"POST /loki/api/v1/raw HTTP/1.0\r\nContent-Length: 5\r\n\r\nearly")
            self.assertFalse(select.select([client], [], [], 0.3)[0])
        self.released.set()
        eventually(lambda: push(self.ports[1], "second") == 204)
        eventually(lambda: not self.sinks[1].missing(["second"]))
        self.assertFalse(is_open(self.ports[0]))
        self.assertEqual(list(self.sinks[0].lines), ["first"])

    def texts(self, number):
        return {"port": str(self.ports[number]), "backend": str(number)}

    def parts(self):
        return (self.reader("port") + api("encoding.from_json(local.file.port.content)"),
                self.reader("backend") + self.sender("local.file.backend.content"))

    def parts_in_modules(self):
        source, sender = self.parts()
        return source_module(source) + sender_module(sender) + USERS.replace("lib_a.", "").replace("lib_b.", "")

    def test_two_texts(self):
        self.change("".join(self.parts()), self.texts)

    def test_texts_in_two_modules(self):
        self.change(self.parts_in_modules(), self.texts)

    def test_texts_in_two_modules_under_keep(self):
        self.change(self.parts_in_modules(), self.texts, KEEP)

    def test_two_imports(self):
        imports = "".join(f'import.file "{name}" {{ filename = "{self.folder}/{name}" }}\n' for name in ("lib_a", "lib_b"))
        self.change(imports + USERS, lambda number: {"lib_a": source_module(api(self.ports[number])),
                                                     "lib_b": sender_module(self.sender(f'"{number}"'))})


if __name__ == "__main__":
    unittest.main()
