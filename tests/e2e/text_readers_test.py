"""Tests that each component which exports a text from outside takes part in prepared reloads and in changes of files."""
import json
import re
import unittest

from files_together_test import WithFiles
from http_targets import Quiet, Server
from peers import eventually
from refusals_test import PAGES
from safe_changes_test import KEEP

KUBERNETES = 'namespace = "n"\nname = "NAME"\nclient { api_server = "SERVER" }'
OF_SERVERS = {
    "remote.http": 'url = "SERVER/NAME"',
    "remote.kubernetes.configmap": KUBERNETES,
    "remote.kubernetes.secret": KUBERNETES,
    "remote.s3": 'path = "s3://bucket/NAME"\nclient {\nendpoint = "SERVER"\nuse_path_style = true\nkey = "k"\nsecret = "s"\nregion = "r"\n}',
    "remote.vault": 'server = "SERVER"\npath = "secret/NAME"\nauth.userpass {\nusername = "NAME"\npassword = "p"\n}'}
OF_FILES = {"local.file": 'filename = "PATH"\ndetector = "poll"\npoll_frequency = "1h"'}
# These export facts, which no refusal could hold back.
OF_FACTS = {"local.file_match", "remote.kubernetes.lease"}
TEXTS = {"secret", "string or secret", "map(secret)", "map(string or secret)"}


def export_types(page):
    return set(re.findall(r"^\| `\w+` \| `(.*?)` \|", page.read_text().partition("\n## Exports\n")[2].partition("\n#")[0], re.M))


class TextReaders(WithFiles):

    def test_every_reader_is_tested_and_exports_only_texts(self):
        types = {page.stem: export_types(page) for page in PAGES.glob("*.*.md")}  # The pages are generated from the registry.
        readers = {name for name in types if name.startswith(("local.", "remote.")) or types[name] & TEXTS} - OF_FACTS
        self.assertEqual(readers, {*OF_SERVERS, *OF_FILES})
        self.assertEqual([name for name in readers if not types[name] or types[name] - TEXTS], [])

    def test_a_prepared_reload_asks_each_server_once(self):
        requests = []

        class Anything(Quiet):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                requests.append((self.path.partition("?")[0], self.headers.get("X-Vault-Token")))
                data = {"data": {"a": "b"}} if self.path.startswith("/v1/") else {}
                self.answer(200, json.dumps({"auth": {"client_token": "t"}, "data": data}).encode())
            do_PUT = do_GET
        server = f"http://{self.enter(Server(Anything)).address}"

        def config(version, more=""):
            return "".join(f'{name} "a" {{\n{body.replace("SERVER", server).replace("NAME", f"{name}-{version}")}\n}}\n'
                           for name, body in OF_SERVERS.items()).replace("auth.userpass", more + "auth.userpass")
        self.flags = KEEP
        self.start("")
        for version in ("added", "changed"):
            self.assertEqual(self.alloy.reload(config(version))[0], 200)
            asked = {name: sum(path.endswith(f"{name}-{version}") for path, _ in requests) for name in OF_SERVERS}
            self.assertEqual(asked, dict.fromkeys(OF_SERVERS, 1) | {"remote.vault": 2})  # One of these is the login.
        # The component goes on with the login of its copy.
        self.assertEqual(self.alloy.reload(config("kept", 'reread_frequency = "50ms"\n'))[0], 200)
        eventually(lambda: requests.count(("/v1/secret/data/remote.vault-kept", "t")) > 1)

    def test_each_reader_of_files_reads_again_when_a_companion_changes(self):
        self.publish(first="0", second="0")
        self.start(self.file("first") + "".join(
            f'{name} "r{i}" {{\n{body.replace("PATH", f"{self.folder}/files/second")}\n}}\n'
            f'discovery.relabel "r{i}" {{ targets = [{{a = local.file.first.content + {name}.r{i}.content}}] }}\n'
            for i, (name, body) in enumerate(OF_FILES.items())))
        for text in "12":  # After the first change, the reading at the start is surely over.
            self.publish(first=text, second=text)
            for i in range(len(OF_FILES)):
                eventually(lambda: f"'{text * 2}'" in str(self.alloy.component(f"discovery.relabel.r{i}")["exports"]))


if __name__ == "__main__":
    unittest.main()
