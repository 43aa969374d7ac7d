"""A ZooKeeper that grants a session and then reads nothing holds up neither discovery nor the program's end."""
import socket
import struct
import unittest

from peers import BUSY, Alloy, Story, eventually

SESSION = struct.pack(">iii", 37, 0, 3_600_000) + bytes(29)


class StalledServer(Story):
    def accept(self):
        connection = self.enter(self.listener.accept()[0])
        connection.settimeout(60 * BUSY)
        connection.recv(4096)
        connection.sendall(SESSION)
        return connection

    def start(self, component, timeout):
        self.listener = self.enter(socket.create_server(("127.0.0.1", 0)))
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        self.listener.settimeout(60 * BUSY)
        # The request for this path is more than the buffers of the system take.
        return self.enter(Alloy(self.folder, f'{component} "a" {{\nservers = ["127.0.0.1:{self.listener.getsockname()[1]}"]\n'
                                             f'paths = ["/{"x" * (8 << 20)}"]\ntimeout = "{timeout}"\n}}\n'))

    def test_a_write_ends_at_the_timeout(self):
        alloy = self.start("discovery.nerve", "1s")
        # On a busy machine, the session may come too late for a connection.
        eventually(lambda: self.accept() and "ZooKeeper does not read its request" in alloy.log(), 60)

    def test_a_write_ends_with_the_program(self):
        alloy = self.start("discovery.serverset", "1h")
        self.assertTrue(self.accept().recv(1))
        self.assertEqual(alloy.stop(), 0)
        self.assertNotIn("level=warn", alloy.log())


if __name__ == "__main__":
    unittest.main()
