"""Stands between the nodes of a cluster, and can hold back all that one of them sends and gets."""
import contextlib
import os
import pathlib
import socket
import threading

from peers import free_port


def has_port(process, port):
    """Tells whether a TCP connection from this local port belongs to the process."""
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])
    sockets = {f"socket:[{row[9]}]" for row in rows if row[1].endswith(f":{port:04X}")}
    for link in pathlib.Path(f"/proc/{process.child.pid}/fd").iterdir() if process.alive() else ():
        with contextlib.suppress(OSError):
            if os.readlink(link) in sockets:
                return True
    return False


class Switchboard(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.is_reachable = {}

    def add(self, node):
        """Returns the address at which the others reach the node."""
        self.is_reachable[node] = threading.Event()
        self.is_reachable[node].set()
        listener = self.enter_context(socket.create_server(("127.0.0.1", free_port())))
        threading.Thread(target=self.accept, args=(listener, node), daemon=True).start()
        return "%s:%d" % listener.getsockname()

    @contextlib.contextmanager
    def without(self, node):
        self.is_reachable[node].clear()
        yield
        self.is_reachable[node].set()

    def accept(self, listener, node):
        while listener.fileno() >= 0:
            with contextlib.suppress(OSError), contextlib.ExitStack() as refusal:
                caller, (_, port) = listener.accept()
                refusal.push(caller)
                ends = [node, *(other for other in list(self.is_reachable) if has_port(other, port))]
                callee = socket.create_connection(("127.0.0.1", node.port))
                refusal.pop_all()
                for pair in ((caller, callee), (callee, caller)):
                    threading.Thread(target=self.carry, args=(*pair, ends), daemon=True).start()

    def carry(self, source, sink, ends):
        with contextlib.suppress(OSError), source:
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                for end in ends:
                    self.is_reachable[end].wait()
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
