"""Tests `alloy test`: the examples and the manual's own example pass, and failures are reported."""
import pathlib
import re
import subprocess
import unittest
import xml.etree.ElementTree

from peers import ALLOY, Story

TOP = pathlib.Path(__file__).parents[2]


def run(*arguments, folder=None):
    return subprocess.run([ALLOY, "test", *arguments], capture_output=True, text=True, timeout=300,
                          cwd=folder)


class ConfigTests(Story):
    def manual(self):
        """Returns the files shown in docs/testing.md, and the output that it promises."""
        page = (TOP / "docs/testing.md").read_text()
        for name, text in re.findall(r"`(\w+\.alloy)`[^\n]*\n(?:[^`\n]+\n)*\n```alloy\n(.*?)```", page, re.S):
            (pathlib.Path(self.folder) / name).write_text(text)
        return re.findall(r"```text\n(.*?)```", page, re.S)

    def test_the_example_of_the_manual_does_what_the_manual_says(self):
        passed, failed = self.manual()
        ran = run("--verbose", "shop_test.alloy", folder=self.folder)
        self.assertEqual((ran.returncode, ran.stderr), (0, ""), ran.stdout)
        self.assertEqual(re.sub(r" \(.*\)\n$", "\n", ran.stdout), passed.split("\n", 1)[1])

        config = pathlib.Path(self.folder) / "shop.alloy"
        config.write_text(re.sub(r"\n\tstage.match \{.*?\n\t\}\n", "", config.read_text(), flags=re.S))
        ran = run("shop_test.alloy", folder=self.folder)
        self.assertEqual(ran.returncode, 1)
        self.assertEqual(ran.stdout.rsplit("\n", 2)[0] + "\n", failed)

    def test_an_authenticator_that_is_played_is_no_empty_guard(self):
        self.manual()
        config = pathlib.Path(self.folder) / "shop.alloy"
        # Only a test that fails shows the warnings.
        config.write_text(re.sub(r"\n\tstage.match \{.*?\n\t\}\n", "", config.read_text(), flags=re.S)
                          + 'otelcol.auth.bearer "a" { token = "a" }\n' + "".join(
            f'otelcol.receiver.otlp "{block}" {{\n{block} {{ auth = {auth} }}\noutput {{ }}\n}}\n'
            for block, auth in (("grpc", "otelcol.auth.bearer.a.handler"), ("http", "[null][0]"))))
        self.assertEqual(set(re.findall(r"(\w+).auth is set but empty", run("shop_test.alloy", folder=self.folder).stdout)), {"http"})

    def test_the_examples_pass(self):
        ran = run("--stability.level=experimental", "--format=junit", TOP / "examples")
        self.assertEqual(ran.returncode, 0, ran.stdout)
        suites = xml.etree.ElementTree.fromstring(ran.stdout)
        self.assertEqual([pathlib.Path(suite.get("name")).name for suite in suites],
                         sorted(path.name for path in (TOP / "examples").glob("*_test.alloy")))

    def test_a_file_with_mistakes_is_told_apart_from_a_test_that_fails(self):
        (pathlib.Path(self.folder) / "a_test.alloy").write_text('test "a" { expect.nothing { } }')
        ran = run("--format=tap", folder=self.folder)
        self.assertEqual(ran.returncode, 2)
        self.assertIn('missing required attribute "at"', ran.stdout)
        self.assertTrue(ran.stdout.startswith("TAP version 14\n1..1\nnot ok 1 - a_test.alloy\n"))


if __name__ == "__main__":
    unittest.main()
