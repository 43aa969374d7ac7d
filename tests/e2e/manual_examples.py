"""Runs the manual's example of any type of component.

The test has a network, processes and a /run of its own, since the examples ask servers, engines and other programs."""
import os
import pathlib
import re
import subprocess
import sys

from http_targets import Quiet, Server
from peers import Certificate, Story, free_port

ALONE = ["unshare", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
         'ip link set lo up && mount -t tmpfs none /run && exec "$@"', "-"]
ENDS = "".join(f'loki.relabel "{label}" {{ forward_to = [] }}\nprometheus.relabel "{label}" {{ forward_to = [] }}\n'
               f'pyroscope.relabel "{label}" {{ forward_to = [] }}\notelcol.exporter.nop "{label}" {{ }}\n' for label in ("end", "other_end"))
FILES = {"run/secrets/remote_write": "a", "run/secrets/inventory": "a", "etc/alloy/github-token": "a", "etc/alloy/statsd.yml": "",
         "etc/alloy/sampling.json": "{}", "opt/async-profiler/bin/asprof": "", "opt/async-profiler/lib/libasyncProfiler.so": ""}


class Anything(Quiet):
    """Stands for Vault, S3, Kubernetes and a web server."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if "/v1/auth/" in self.path or "/v1/secret/" in self.path:
            return self.answer(200, b'{"auth": {"client_token": "t"}, "data": {"data": {"a": "b"}}}', "application/json")
        self.answer(200 if re.search("/monitoring/(secrets|configmaps)/|/configuration/|json", self.path) else 503, b"{}", "application/json")
    do_POST = do_PUT = do_GET


class ManualExamples(Story):
    def has_run_alone(self):
        """Runs this test again in its own namespaces and returns true, unless it is that run."""
        if "ALLOY_WALK_IS_ALONE" in os.environ:
            self.server = f"http://{self.enter(Server(Anything)).address}"
            return False
        if subprocess.run([*ALONE, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("no right to make namespaces")
        subprocess.run([*ALONE, "env", "ALLOY_WALK_IS_ALONE=1", sys.executable, "-B", sys.modules[type(self).__module__].__file__,
                        "-k", self._testMethodName], check=True)
        return True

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
