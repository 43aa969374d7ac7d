"""Tests `alloy lock`, --config.lock-file, and starts from the last good copy of a module."""
import json
import shutil
import subprocess
import unittest

from http_targets import Quiet, Server
from kubernetes_api import KubernetesApi
from peers import ALLOY, Alloy, Story, eventually, http

INNER = 'declare "give" {{\n  export "value" {{ value = "{}" }}\n}}\n'
OUTER = """import.git "inner" {{
  repository     = "{repository}"
  path           = "inner.alloy"
  pull_frequency = "200ms"
}}
declare "give" {{
  inner.give "g" {{ }}
  export "value" {{ value = "{name} " + inner.give.g.value }}
}}
"""
CONFIG = """import.http "outer" {{
  url            = "http://{address}/outer.alloy"
  poll_frequency = "200ms"
}}
outer.give "g" {{ }}
"""


class ModuleLock(Story):
    """The configuration imports a module over HTTP, which imports one from Git."""

    def setUp(self):
        super().setUp()
        self.repository = self.folder / "repository"
        self.repository.mkdir()
        self.git("init", "-b", "main")
        self.publish("one")
        self.status = 200
        story = self

        class Handler(Quiet):
            def do_GET(self):
                self.answer(story.status, story.outer.encode())

        self.config = CONFIG.format(address=self.enter(Server(Handler)).address)
        self.lock_flag = f"--config.lock-file={self.folder}/modules.lock"

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.invalid", *arguments],
                       cwd=self.repository, check=True, capture_output=True)

    def publish(self, name):
        self.outer = OUTER.format(repository=self.repository, name=name)
        (self.repository / "inner.alloy").write_text(INNER.format(name))
        self.git("add", ".")
        self.git("commit", "-m", name)

    def command(self, *arguments):
        ended = subprocess.run([ALLOY, *arguments, self.lock_flag, self.alloy.config_path],
                               capture_output=True, text=True, timeout=200)
        return ended.returncode, ended.stdout + ended.stderr

    def gives(self, value):
        eventually(lambda: f'"{value}"' in json.dumps(self.alloy.component("outer.give.g")["exports"]), what=value)

    def test_locked_modules_stay_until_the_lock_is_renewed(self):
        self.alloy = Alloy(self.folder, self.config, args=[self.lock_flag, "--config.on-failure=keep"])
        status, text = self.command("lock")
        self.assertEqual((status, text.count("added")), (0, 2), text)
        self.enter(self.alloy)
        self.gives("one one")
        self.publish("two")
        eventually(lambda: "but the lock file" in self.alloy.log(), what="the new content to be refused")
        self.assertEqual(self.alloy.stop(), 0)
        self.alloy.start()
        self.gives("one one")
        status, text = self.alloy.reload(self.config.replace("outer.alloy", "other.alloy"))
        self.assertEqual(status, 400)
        self.assertIn("is not in the lock file", text)
        self.alloy.config_path.write_text(self.config)
        status, text = self.command("run", f"--storage.path={self.folder}/fresh", "--server.http.listen-addr=127.0.0.1:0")
        self.assertEqual(status, 1)
        self.assertIn("but the lock file", text)

        self.assertEqual(self.command("lock")[1].count("changed"), 2)
        self.assertEqual(self.alloy.reload(self.config + f'local.file "f" {{ filename = "{self.folder}/none" }}')[0], 400)
        self.gives("one one")
        self.assertEqual(self.alloy.reload(self.config)[0], 200)
        self.gives("two two")
        (self.folder / "modules.lock").write_text('module {\nurl = "a"\nsha256 = "b"\n}\n')
        self.assertIn("sha256 must be 64", self.alloy.reload(self.config)[1])

    def test_locking_does_not_compete_for_a_lease(self):
        server = self.enter(KubernetesApi())
        self.alloy = Alloy(self.folder, self.config + 'remote.kubernetes.lease "l" {\nnamespace = "a"\nname = "b"\n'
                           f'client {{\napi_server = "{server.url}"\n}}\n}}\n')
        self.assertEqual(self.command("lock", "--stability.level=experimental")[0], 0)
        self.assertEqual(server.requests, [])

    def test_a_start_without_the_servers_uses_the_copies_and_catches_up(self):
        self.alloy = self.enter(Alloy(self.folder, self.config))
        self.assertEqual(self.alloy.stop(), 0)
        self.status = 503
        shutil.move(self.repository, self.folder / "away")
        self.assertEqual(self.command("lock")[0], 1)
        self.alloy.start()
        self.gives("one one")
        eventually(lambda: "using the last good copy" in self.alloy.log(), what="that to be logged")
        shutil.move(self.folder / "away", self.repository)
        self.publish("two")
        self.status = 200
        self.gives("two two")
        self.assertEqual(self.alloy.stop(), 0)

    def test_a_start_from_the_older_copy_says_so(self):
        self.alloy = self.enter(Alloy(self.folder, self.config))
        self.publish("two")
        copies = self.alloy.storage / "import.http.outer"
        eventually(lambda: '"two "' in (copies / "last.alloy").read_text())
        self.assertEqual(self.alloy.stop(), 0)
        (copies / "last.alloy").write_text("cut")
        self.status = 503
        self.alloy.start()
        notice = f"using the older copy {copies}/former.alloy, since last.alloy is missing, damaged"
        eventually(lambda: notice in self.alloy.log(), what="that to be logged")
        eventually(lambda: notice in http(self.alloy.url("/api/v1/overview"))[1], what="that to be shown")


if __name__ == "__main__":
    unittest.main()
