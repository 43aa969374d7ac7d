"""Tests that under `keep`, a reload commits the texts and modules that it has tried, although their source is gone by then."""
import collections
import hashlib
import json
import shutil
import subprocess
import unittest

from http_targets import Quiet, Server
from module_changes_test import KEEP, USER, module
from peers import Alloy, Story, eventually

INNER = "lib.m.a/discovery.relabel.r"


def user(value):
    return f'discovery.relabel "r" {{ targets = [{{a = convert.nonsensitive({value})}}] }}\n'


class PreparedReadings(Story):

    def setUp(self):
        super().setUp()
        self.answers, self.asked, self.when_tried = {}, collections.Counter(), lambda: None
        test = self

        class AnswersOnce(Quiet):
            def do_GET(self):
                test.asked[self.path] += 1
                if self.path.startswith("/tried"):
                    test.when_tried()
                    return self.answer(200, b"")
                body = test.answers.pop(self.path, None)
                return self.answer(200, body.encode()) if body else self.answer(404, b"")
        self.url = f"http://{self.enter(Server(AnswersOnce)).address}"

    def start(self, config="", *flags):
        self.alloy = self.enter(Alloy(self.folder, config, [*KEEP, *flags]))

    def assert_commits(self, config, identity, value):
        self.assertEqual(self.alloy.reload(config), (200, "config reloaded\n"))
        self.assertIn(f'"{value}"', json.dumps(self.alloy.component(identity)["arguments"]))

    def ask_once(self, path, answer, config, identity):
        """The path, the answer and the configuration have NAME for what the second reload changes."""
        self.start()
        for name in ("added", "changed"):
            self.answers[path.replace("NAME", name)] = answer.replace("NAME", name)
            self.assert_commits(config.replace("NAME", name), identity, name)
        self.assertEqual(set(self.asked.values()), {1})

    def test_a_module_from_a_server(self):
        self.ask_once("/NAME", module("NAME"), f'import.http "lib" {{ url = "{self.url}/NAME" }}\n' + USER, INNER)

    def test_the_text_of_a_singleton(self):
        alone = "lifecycle { singleton = true }\n"
        self.ask_once("/NAME", "NAME", f'remote.http "t" {{\n{alone}url = "{self.url}/NAME"\n}}\n'
                      + user("remote.http.t.content").replace("{ ", "{\n" + alone), "discovery.relabel.r")

    def test_a_config_map(self):
        self.ask_once("/api/v1/namespaces/n/configmaps/NAME", '{"data": {"a": "NAME"}}',
                      f'remote.kubernetes.configmap "c" {{\nnamespace = "n"\nname = "NAME"\nclient {{ api_server = "{self.url}" }}\n}}\n'
                      + user("remote.kubernetes.configmap.c.data.a"), "discovery.relabel.r")

    def test_a_module_from_a_server_that_a_new_lock_admits(self):
        lock = self.folder / "modules.lock"

        def publish(value):
            self.answers["/m"] = module(value)
            lock.write_text(f'module {{\nurl = "{self.url}/m"\nsha256 = "{hashlib.sha256(module(value).strip().encode()).hexdigest()}"\n}}\n')
        config = f'import.http "lib" {{\nurl = "{self.url}/m"\npoll_frequency = "1h"\n}}\n' + USER
        publish("first")
        self.start(config, f"--config.lock-file={lock}")
        publish("second")
        self.assert_commits(config, INNER, "second")

    def after_the_import(self, name):
        """Returns a block that calls `when_tried` once the copy of the import has its content."""
        return f'remote.http "last" {{ url = if true then "{self.url}/tried/{name}" else lib.m.a }}\n'

    def test_a_module_from_a_file(self):
        self.start()
        for name in ("added", "changed"):
            path = self.folder / name
            path.write_text(module(name))
            self.when_tried = path.unlink
            config = f'import.file "lib" {{ filename = "{path}" }}\n' + USER + self.after_the_import(name)
            self.assert_commits(config, INNER, name)

    def test_files_that_change_before_the_commit_are_followed(self):
        library, text = self.folder / "library", self.folder / "text"
        for path in (library, text):
            path.write_text(module("first"))
        config = ('local.file "t" {\nfilename = "%s"\npoll_frequency = "1h"\n}\nimport.file "lib" {\nfilename = "%s"\npoll_frequency = "1h"\n}\n'
                  + USER + user("local.file.t.content"))
        self.start(config % (text, library))
        library, text = self.folder / "next library", self.folder / "next text"
        for path in (library, text):
            path.write_text(module("tried"))
        self.when_tried = lambda: [path.write_text(module("later")) for path in (library, text)]
        self.assertEqual(self.alloy.reload(config % (text, library) + self.after_the_import("a"))[0], 200)
        for identity in (INNER, "discovery.relabel.r"):
            eventually(lambda: "later" in json.dumps(self.alloy.component(identity)["arguments"]), what=identity)

    def test_a_module_from_a_repository(self):
        self.start()
        for name in ("added", "changed"):
            repository = self.folder / name
            subprocess.run(["git", "init", "-q", "-b", "main", repository], check=True)
            (repository / "m.alloy").write_text(module(name))
            for command in (["add", "-A"], ["commit", "-qm", name]):
                subprocess.run(["git", "-C", repository, "-c", "user.name=a", "-c", "user.email=a@b", *command], check=True)
            self.when_tried = lambda: shutil.rmtree(repository)
            config = f'import.git "lib" {{\nrepository = "{repository}"\npath = "m.alloy"\n}}\n' + USER
            self.assert_commits(config + self.after_the_import(name), INNER, name)
            self.assertEqual(list(self.alloy.storage.glob("preparing*")), [])
        self.assertEqual(self.alloy.stop(), 0)
        self.alloy.config_path.write_text(config)
        self.alloy.start()
        self.assertIn('"changed"', json.dumps(self.alloy.component(INNER)["arguments"]))


if __name__ == "__main__":
    unittest.main()
