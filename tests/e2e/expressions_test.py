"""Tests what the program shows of expressions with secrets, and how its checks treat our additions."""
import json
import subprocess
import unittest
import urllib.request

from peers import ALLOY, Alloy, Story, http

REMOTE = 'loki.write "w" {\nendpoint {\nurl = "http://127.0.0.1:1"\n%s\n}\n}\n'


class MisspeltNames(Story):
    def test_a_load_warns_of_those_that_try_hides(self):
        alloy = self.enter(Alloy(self.folder, 'discovery.relabel "r" { targets = [] }\n'
                                 'locals { a = try(discovery.relabel.r.outptu, encoding.from_jsno("1"), 1) }'))
        for name in ("discovery.relabel.r.outptu", "encoding.from_jsno"):
            self.assertRegex(alloy.log(), f"no such export or function.*{name}")


class Language(Story):

    def validate(self, flag, text):
        (self.folder / "checked.alloy").write_text(text)
        done = subprocess.run([ALLOY, "validate", flag, "--format=json", self.folder / "checked.alloy"],
                              capture_output=True, text=True, timeout=300)
        self.assertIn(done.returncode, (0, 1), done.stderr)
        return done.stdout

    def test_no_error_quotes_a_secret(self):
        alloy = self.enter(Alloy(self.folder, ""))
        typed = 'declare "m" {\nargument "p" { type = "list(secret)" }\n}\nm "a" { p = "hunter2" }\n'
        for text, words in [(REMOTE % 'bearer_token = if false then "hunter2" else 5', "got number"),
                            (REMOTE % 'name = length(to_secret("hunter2"))', "secrets may not be converted"),
                            (typed, "should be array")]:
            with self.subTest(text):
                status, answer = alloy.reload(text)
                self.assertEqual(status, 400)
                shown = [answer, http(alloy.url("/api/v1/configuration"))[1], self.validate("--strict", text)]
                for each in shown:
                    self.assertIn(words, each)
                    self.assertNotIn("hunter2", each)
        self.assertNotIn("hunter2", alloy.log())

    def test_a_declared_secret_is_masked_on_the_page_and_in_a_plan(self):
        text = REMOTE % 'name = to_string(to_secret("hunter2") == "a")\nbearer_token = to_secret("hunter3")'
        alloy = self.enter(Alloy(self.folder, text))
        page = http(alloy.url("/api/v1/configuration"))[1]
        self.assertIn("to_secret", page)
        body = json.dumps({"files": [{"name": "a", "text": text.replace("hunter3", "hunter4")}]})
        with urllib.request.urlopen(alloy.url("/-/reload/plan"), body.encode(), 300) as response:
            plan = response.read().decode()
        self.assertIn("bearer_token", plan)
        self.assertNotIn("hunter", page + plan)

    def test_strict_validation_leaves_to_try_what_it_hides(self):
        self.assertNotIn("out of range", self.validate("--strict", 'locals { a = try([][0], sys.env("A")) }'))
        self.assertIn("out of range", self.validate("--strict", 'locals { a = coalesce([][0], sys.env("A")) }'))

    def test_portable_validation_names_the_additions(self):
        found = self.validate("--portable", REMOTE % 'name = try(constants.os != null && constants.os.a, 1)')
        self.assertIn("has no function try", found)
        self.assertRegex(found, r"has no (&&|\\u0026\\u0026) that stops early")
        self.assertNotIn("has no", self.validate("--portable", REMOTE % 'name = constants.os != "" && true'))


if __name__ == "__main__":
    unittest.main()
