"""Stands between the nodes of a cluster, and can hold back all that one of them sends and gets."""
import contextlib
import os
import pathlib
import socket
import threading

from peers import free_port


def owner_of(port, to_port, processes):
    """Returns the process that has a TCP connection between these ports, or None. Several may have the first."""
    rows = [row.split() for row in pathlib.Path("/proc/net/tcp").read_text().splitlines() if f":{port:04X} " in row]
    sockets = {f"socket:[{row[9]}]" for row in rows if row[1].endswith(f":{port:04X}") and row[2].endswith(f":{to_port:04X}")}
    for process in processes:
        for link in pathlib.Path(f"/proc/{process.child.pid}/fd").iterdir() if process.alive() else ():
            with contextlib.suppress(OSError):
                if os.readlink(link) in sockets:
                    return process
    return None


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
        # On a busy machine, calls that are put through one by one would queue until their callers give up.
        while listener.fileno() >= 0:
            with contextlib.suppress(OSError):
                caller, (_, port) = listener.accept()
                threading.Thread(target=self.connect, args=(caller, port, node), daemon=True).start()

    def connect(self, caller, port, node):
        with contextlib.suppress(OSError), contextlib.ExitStack() as refusal:
            refusal.push(caller)
            # A caller that has hung up may be the node that is cut off.
            if not (origin := owner_of(port, caller.getsockname()[1], list(self.is_reachable))):
                return
            callee = socket.create_connection(("127.0.0.1", node.port))
            refusal.pop_all()
            for pair in ((caller, callee), (callee, caller)):
                threading.Thread(target=self.carry, args=(*pair, [node, origin]), daemon=True).start()

    def carry(self, source, sink, ends):
        with contextlib.suppress(OSError), source:
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                for end in ends:
                    self.is_reachable[end].wait()
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
