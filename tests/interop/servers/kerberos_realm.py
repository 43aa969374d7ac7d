"""Runs MIT's key distribution centre for the realm TEST, on a free loopback port."""
import os
import socket
import subprocess
import unittest.mock

from peers import Process, eventually, free_port

SETTINGS = """
[libdefaults]
default_realm = TEST
default_ccache_name = FILE:{folder}/tickets
dns_canonicalize_hostname = false
dns_lookup_kdc = false
udp_preference_limit = 1
[realms]
TEST = {{
  kdc = 127.0.0.1:{port}
  kdc_listen = 127.0.0.1:{port}
  kdc_tcp_listen = 127.0.0.1:{port}
  database_name = {folder}/principals
  key_stash_file = {folder}/stash
}}
"""


class KerberosRealm(Process):
    """Writes the keys of the principals to FOLDER/keytab. Programs that start while it runs belong
    to the realm."""

    def __init__(self, folder, principals):
        super().__init__(["krb5kdc", "-n"], folder, "kdc")
        self.folder, self.principals, self.port = folder, principals, free_port()
        settings = folder / "krb5.conf"
        settings.write_text(SETTINGS.format(folder=folder, port=self.port))
        self.environment = unittest.mock.patch.dict(
            os.environ, KRB5_CONFIG=str(settings), KRB5_KDC_PROFILE=str(settings),
            JAVA_TOOL_OPTIONS=f"-Djava.security.krb5.conf={settings}")

    def __enter__(self):
        self.environment.start()
        commands = [["kdb5_util", "create", "-s", "-P", "master"]]
        for name in self.principals:
            commands += [["kadmin.local", "addprinc", "-randkey", name],
                         ["kadmin.local", "ktadd", "-k", self.folder / "keytab", name]]
        for command in commands:
            subprocess.run(command, check=True, capture_output=True)
        self.start()
        eventually(lambda: socket.create_connection(("127.0.0.1", self.port), 5).close() is None,
                   what="the key distribution centre to listen")
        return self

    def __exit__(self, *_):
        self.kill()
        self.environment.stop()
