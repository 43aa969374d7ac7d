"""Starts what stands between a collector and its backends: Debian's nginx, HAProxy and Squid, and
a relay that can swallow the bytes of its connections."""
import contextlib
import os
import selectors
import socket
import subprocess
import threading

from peers import Process, eventually, free_port

os.environ["PATH"] += ":/usr/sbin"  # Only root looks there by itself.


class Proxy(Process):
    """A process that is ready when it listens on `port`."""

    def __init__(self, argv, folder, name, port):
        super().__init__(argv, folder, name)
        self.port = port

    def start(self):
        super().start()
        try:
            eventually(lambda: socket.create_connection(("127.0.0.1", self.port)).close() or True, what="the proxy")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()}") from None
        return self


class Nginx(Proxy):
    """Speaks TLS, with HTTP/2 for those who want it. `routes` is {path: "grpc://..." or "http://..."}."""

    def __init__(self, folder, certificate, routes):
        port = free_port()
        locations = "\n".join(
            f"location {path} {{ {'grpc_pass' if target.startswith('grpc') else 'proxy_pass'} {target}; }}"
            for path, target in routes.items())
        temporary = "\n".join(f"{kind}_temp_path {folder}/nginx-{kind};"
                              for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        config = folder / "nginx.conf"
        config.write_text(f"""
daemon off;
master_process off;
pid {folder}/nginx.pid;
events {{ }}
http {{
  access_log off;
  {temporary}
  proxy_http_version 1.1;
  proxy_buffering off;
  proxy_read_timeout 1h;
  server {{
    listen 127.0.0.1:{port} ssl http2;
    ssl_certificate {certificate.cert};
    ssl_certificate_key {certificate.key};
    {locations}
  }}
}}
""")
        super().__init__(["nginx", "-e", "stderr", "-c", config], folder, "nginx", port)


class HaProxy(Proxy):
    """The same as Nginx."""

    def __init__(self, folder, certificate, routes):
        port = free_port()
        both = folder / "haproxy.pem"
        both.write_text(certificate.cert.read_text() + certificate.key.read_text())
        rules, backends = "", ""
        for number, (path, target) in enumerate(routes.items()):
            scheme, address = target.split("://")
            rules += f"  use_backend b{number} if {{ path_beg {path} }}\n"
            backends += f"backend b{number}\n  server s {address}{' proto h2' if scheme == 'grpc' else ''}\n"
        config = folder / "haproxy.cfg"
        config.write_text(f"""
global
  maxconn 100
  nbthread 1
defaults
  mode http
  retries 0
  timeout connect 60s
  timeout client 10m
  timeout server 10m
frontend front
  bind 127.0.0.1:{port} ssl crt {both} alpn h2,http/1.1
{rules}{backends}""")
        super().__init__(["haproxy", "-db", "-f", config], folder, "haproxy", port)


class Squid(Proxy):
    """A forward proxy for one user. To it alone, the name backend.test means this machine."""

    def __init__(self, folder, user, password):
        port = free_port()
        folder.chmod(0o777)  # Squid gives up the rights of root.
        subprocess.run(["htpasswd", "-bcm", folder / "squid.users", user, password], check=True, capture_output=True)
        (folder / "squid.hosts").write_text("127.0.0.1 backend.test\n")
        config = folder / "squid.conf"
        config.write_text(f"""
http_port 127.0.0.1:{port}
pid_filename none
access_log none
cache_log /dev/null
coredump_dir {folder}
cache deny all
cache_mem 8 MB
max_filedescriptors 1024
icp_port 0
pinger_enable off
dns_nameservers 127.0.0.1
hosts_file {folder}/squid.hosts
visible_hostname squid.test
auth_param basic program /usr/lib/squid/basic_ncsa_auth {folder}/squid.users
acl known proxy_auth REQUIRED
http_access allow known
http_access deny all
shutdown_lifetime 0 seconds
""")
        super().__init__(["squid", "-N", "-f", config, "-n", f"alloy{port}"], folder, "squid", port)

    def __exit__(self, *_):
        self.stop()  # Only then does it remove its shared memory.


class Relay(contextlib.AbstractContextManager):
    """Carries TCP to a port, like a load balancer that can lose its state."""

    def __init__(self, port):
        self.target = ("127.0.0.1", port)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        self.connections = 0
        self.lost_up_to = 0  # Connections up to this number stay open, and their bytes vanish.
        self.is_refusing = False

    def go_silent(self):
        """Swallows the bytes of all present connections for good, and closes new ones until take_new()."""
        self.is_refusing = True
        self.lost_up_to = self.connections

    def take_new(self):
        self.is_refusing = False

    def __enter__(self):
        threading.Thread(target=self.accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                self.connections += 1
                if self.is_refusing:
                    client.close()
                else:
                    threading.Thread(target=self.carry, args=(client, self.connections), daemon=True).start()

    def carry(self, client, number):
        with contextlib.suppress(OSError), client, socket.create_connection(self.target) as server, \
                selectors.DefaultSelector() as selector:
            selector.register(client, selectors.EVENT_READ, server)
            selector.register(server, selectors.EVENT_READ, client)
            while True:
                for key, _ in selector.select():
                    data = key.fileobj.recv(65536)
                    is_lost = number <= self.lost_up_to
                    if not data and is_lost and key.fileobj is server:
                        selector.unregister(server)  # Not even the end gets through.
                    elif not data:
                        return
                    elif not is_lost:
                        key.data.sendall(data)
