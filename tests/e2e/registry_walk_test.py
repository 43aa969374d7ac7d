"""Runs a component of every type, and tests that a refused reload can't be told from no reload.

The blocks are the examples of the manual. The test has a network, processes and a /run of its own, since they ask
servers, engines and other programs. stores_test.py does the same for stores that have a backlog."""
import itertools
import os
import pathlib
import re
import subprocess
import sys
import time
import unittest

from http_targets import Quiet, Server
from peers import Alloy, Certificate, Story, free_port
from refusals_test import FLAGS, PAGES

ALONE = ["unshare", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
         'ip link set lo up && mount -t tmpfs none /run && exec "$@"', "-"]
ENDS = "".join(f'loki.relabel "{label}" {{ forward_to = [] }}\nprometheus.relabel "{label}" {{ forward_to = [] }}\n'
               f'pyroscope.relabel "{label}" {{ forward_to = [] }}\notelcol.exporter.nop "{label}" {{ }}\n' for label in ("end", "other_end"))
FILES = {"run/secrets/remote_write": "a", "run/secrets/inventory": "a", "etc/alloy/github-token": "a", "etc/alloy/statsd.yml": "",
         "etc/alloy/sampling.json": "{}", "opt/async-profiler/bin/asprof": "", "opt/async-profiler/lib/libasyncProfiler.so": ""}
# These are written on a timer even without data, so only their disappearance is a trace.
TIMED = r"/(otelcol.receiver.awscloudwatch|prometheus.budget|prometheus.aggregate|loki.source.cloudflare).walked|walked/read_marks$"


class Anything(Quiet):
    """Stands for Vault, S3, Kubernetes and a web server."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if "/v1/auth/" in self.path or "/v1/secret/" in self.path:
            return self.answer(200, b'{"auth": {"client_token": "t"}, "data": {"data": {"a": "b"}}}', "application/json")
        self.answer(200 if re.search("/monitoring/(secrets|configmaps)/|/configuration/|json", self.path) else 503, b"{}", "application/json")
    do_POST = do_PUT = do_GET


class RegistryWalk(Story):

    def example_of(self, page):
        examples = "".join(re.findall(r"```alloy\n(.*?)```", page.read_text(), re.S))
        block = re.search(rf'^{re.escape(page.stem)} "\w+" (\{{[^\n]*\}}$|\{{\n.*?^\}}$)', examples, re.S | re.M)[1]
        stand_ins = {r"\botelcol\.[\w.]+\.input": "otelcol.exporter.nop.end.input",
                     r"\b(loki|prometheus|pyroscope)\.[\w.]+\.(receiver|rules)": r"\1.relabel.end.\2",
                     r"\b(discovery|prometheus)\.[\w.]+\.(targets|output)": "[]",
                     r"sys\.env\(.*?\)|\bremote\.[\w.]+\.data\S*": '"11111111-1111-1111-1111-111111111111"',
                     r'"/(etc|var|run|tmp|srv|opt)/': rf'"{self.folder}/machine/\1/',
                     r'"/[^"]*\.(crt|pem)"': f'"{self.folder}/server.crt"', r'"/[^"]*\.key"': f'"{self.folder}/server.key"',
                     r"(?<=listen_port)( *= )\d+": f" = {free_port()}",
                     r"http://inventory.example.com|https://vault.internal:8200": self.server,
                     r'"s3://.*': rf'\g<0>\nclient {{\nendpoint = "{self.server}"\nuse_path_style = true\n}}'}
        if page.stem.startswith("remote.kubernetes."):
            stand_ins[r"\}$"] = f'client {{ api_server = "{self.server}" }}\n}}'
        for pattern, stand_in in stand_ins.items():
            block = re.sub(pattern, stand_in, block)
        return f'{page.stem} "walked" {block}\n'

    def environment(self):
        Certificate(self.folder)
        for name, text in FILES.items():
            (self.folder / "machine" / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / "machine" / name).write_text(text)
        account = pathlib.Path("/run/secrets/kubernetes.io/serviceaccount")
        account.mkdir(parents=True)
        (account / "token").write_text("a")
        (account / "ca.crt").write_text((self.folder / "server.crt").read_text())
        return ["env", "-i", "KUBERNETES_SERVICE_HOST=127.0.0.1", "KUBERNETES_SERVICE_PORT=1",
                "AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b", "AWS_REGION=eu-west-1"]

    def seen(self):
        """Returns what can be seen from outside, apart from the news of the refusal itself."""
        found = {str(path): path.is_file() and (re.search(TIMED, str(path)) is not None or path.read_bytes())
                 for top in (self.alloy.storage, self.folder / "machine") for path in top.rglob("*")}
        for kind in self.kinds:
            shown = self.alloy.component(f"{kind}.walked")
            found[kind] = shown["arguments"], shown["exports"]
        for table in pathlib.Path("/proc/net").glob("[tu][cd]p*"):
            rows = [row.split() for row in table.read_text().splitlines()[1:]]
            found[table.name] = {(row[1], row[9]) for row in rows if row[2].endswith(":0000")}  # The address and the socket.
        found["log"] = len(re.findall(r"node evaluation|node exited|component_id=\S*renamed", self.alloy.log()))
        return found

    def refuse_reloads(self, text):
        """Each phase refuses the removal, the renaming and two changes of all components. A change may also fail by itself."""
        other_values = re.sub(r'\d(?=[a-z]*"?$)', "7", text, flags=re.M).replace(".end.", ".other_end.")
        renamed = text.replace('"walked"', '"renamed"')
        failures = {"}": "expected", 'no.such "x" { }': "no.such", 'local.file "x" { filename = 1 + true }': "should be",
                    'local.file "x" { }': "filename", f'local.file "x" {{ filename = "{self.folder}/none" }}': "/none",
                    f'loki.source.api "x" {{\nhttp {{ listen_port = {self.alloy.port} }}\nforward_to = []\n}}': "api.x.*in use",
                    'http {\ntls {\ncert_file = "/none"\nkey_file = "/none"\n}\n}': "/none"}
        for change, (failure, reason) in itertools.product(("", renamed, other_values, other_values.replace('"\n', 'x"\n')), failures.items()):
            status, answer = self.alloy.reload(f"{failure}\n{ENDS}{change}")
            self.assertEqual(status, 400, answer)
            if change in ("", renamed):
                self.assertRegex(answer, reason)
        self.assertEqual(self.alloy.reload(ENDS + text.replace('"walked" {', '"walked" {\nunknown = 1\n'))[0], 400)

    def test_a_refused_reload_leaves_no_trace(self):
        if "ALLOY_WALK_IS_ALONE" not in os.environ:
            if subprocess.run([*ALONE, "true"], capture_output=True, check=False).returncode != 0:
                self.skipTest("no right to make namespaces")
            subprocess.run([*ALONE, "env", "ALLOY_WALK_IS_ALONE=1", sys.executable, "-B", __file__], check=True)
            return
        self.server = f"http://{self.enter(Server(Anything)).address}"
        pages = sorted(PAGES.glob("*.*.md"))
        self.kinds, text, wrap = [page.stem for page in pages], "".join(map(self.example_of, pages)), self.environment()
        self.assertGreater(len(pages), 200)
        # No event says that every component has finished starting. Unlike a trace, what is left of that goes with a longer pause.
        for pause in (1, 10, 60):
            with Alloy(self.folder, ENDS + text, FLAGS, storage=f"storage_{pause}", wrap=wrap) as self.alloy:
                time.sleep(pause)
                before = self.seen()
                self.refuse_reloads(text)
                after = self.seen()
            traces = [key for key in before | after
                      if before.get(key) != after.get(key) and (key not in after or not re.search(TIMED, key))]
            if not traces:
                break
        self.assertEqual(traces, [])


if __name__ == "__main__":
    unittest.main()
