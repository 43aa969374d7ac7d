"""Tests that all configurations in the manual and in examples/ are valid, and the alerts, too."""
import concurrent.futures
import pathlib
import re
import subprocess
import sys
import unittest
import urllib.request

from peers import ALLOY, Story

TOP = pathlib.Path(__file__).parents[2]
# An example may refer to components that only the reader's own file defines.
OUTSIDE = {
    "discovery.http": 'url = "http://localhost/targets"',
    "discovery.relabel": "targets = []",
    "loki.echo": "",
    "loki.write": 'endpoint {\nurl = "http://localhost:3100/loki/api/v1/push"\n}',
    "otelcol.exporter.loki": "forward_to = []",
    "otelcol.exporter.otlp": 'client {\nendpoint = "localhost:4317"\n}',
    "otelcol.exporter.otlphttp": 'client {\nendpoint = "http://localhost:4318"\n}',
    "otelcol.exporter.prometheus": "forward_to = []",
    "otelcol.processor.batch": "output { }",
    "otelcol.processor.deltatocumulative": "output { }",
    "prometheus.remote_write": 'endpoint {\nurl = "http://localhost:9009/api/v1/push"\n}',
    "pyroscope.write": 'endpoint {\nurl = "http://localhost:4040"\n}',
}


def completed(example):
    """Returns the example with the components added that it only refers to."""
    used = set(re.findall(r"\b((?:\w+\.){1,2}\w+)\.(\w+)\.(?:receiver|input|output|targets)\b", example))
    return example + "".join(f'\n{name} "{label}" {{\n{OUTSIDE[name]}\n}}\n' for name, label in sorted(used)
                             if name in OUTSIDE and f'{name} "{label}"' not in example)


def text_of(page):
    """Returns a page without its code blocks."""
    return re.sub(r"^```.*?^```", "", page.read_text(), flags=re.S | re.M)


def places_in(page):
    """Returns the names by which links refer to the headings of a page."""
    headings = (re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", line)
                for line in re.findall(r"^#+ (.*)$", text_of(page), re.M))
    return {re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-") for heading in headings}


class Manual(Story):

    def test_every_link_leads_to_a_file_and_a_heading(self):
        for page in [*TOP.glob("*.md"), *(TOP / "docs").rglob("*.md")]:
            for link in re.findall(r"\]\((?!\w+:)([^)\s]+)\)", text_of(page)):
                name, _, place = link.partition("#")
                target = page.parent / name if name else page
                with self.subTest(page=page.name, link=link):
                    self.assertTrue(target.exists())
                    self.assertTrue(not place or place in places_in(target))

    def test_no_page_has_text_that_markdown_would_swallow(self):
        for page in (TOP / "docs").rglob("*.md"):
            prose = re.sub(r"^    .*|``.*?``|`[^`]*`|<https?://[^>]*>|<!--.*?-->", "", text_of(page), flags=re.M)
            with self.subTest(page.name):
                self.assertEqual(re.findall(r"(?<!\\)<[a-z/][^<>\n]*>|(?<!\w)__\w+__", prose), [])

    def test_no_example_escapes_these_tests_by_a_damaged_fence(self):
        for page in (TOP / "docs").rglob("*.md"):
            self.assertEqual(re.findall(r"^```\w+ .*", page.read_text(), re.M), [], page.name)

    def test_the_page_of_recipes_names_every_example(self):
        named = set(re.findall(r"\]\(\.\./examples/(\w+)\.alloy\)", (TOP / "docs/recipes.md").read_text()))
        self.assertEqual(named, {path.stem.removesuffix("_test") for path in (TOP / "examples").glob("*.alloy")})

    def test_the_readme_leads_to_every_guide_and_page_of_the_reference(self):
        linked = set(re.findall(r"\]\((docs/[\w/-]+\.md)", (TOP / "README.md").read_text()))
        pages = {page.relative_to(TOP).as_posix()
                 for folder in ("docs", "docs/reference") for page in (TOP / folder).glob("*.md")}
        self.assertEqual(sorted(pages - linked), [])

    def test_no_page_names_a_commit(self):
        # An abbreviated hash is a word of its own, with both digits and letters.
        commit = r"(?<![^\s`(])(?=[a-f]*\d)(?=\d*[a-f])[0-9a-f]{7,12}(?![^\s`),.])"
        for page in [*TOP.glob("*.md"), *(TOP / "docs").rglob("*.md")]:
            if page.name == "templates.md":  # It shows what hash functions return.
                continue
            with self.subTest(page.name):
                self.assertEqual(re.findall(commit, text_of(page)), [])

    def validate(self, path, *flags):
        command = [ALLOY, "validate", "--stability.level=experimental",
                   "--feature.community-components.enabled", *flags, path]
        return subprocess.run(command, capture_output=True, text=True, timeout=300)

    def test_every_configuration_of_the_manual_is_valid(self):
        files = {}
        for page in [TOP / "README.md", TOP / "CONTRIBUTING.md", *(TOP / "docs").rglob("*.md")]:
            for number, example in enumerate(re.findall(r"```alloy\n(.*?)```", page.read_text(), re.S)):
                # A test file follows the configuration that it tests.
                tests = re.search(r'^test "', example, re.M)
                name = f"{page.stem}-{number - 1}_test.alloy" if tests else f"{page.stem}-{number}.alloy"
                files[name] = pathlib.Path(self.folder) / name
                files[name].write_text(completed(example))
        self.assertGreater(len(files), 150)
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for name, checked in zip(files, pool.map(self.validate, files.values())):
                with self.subTest(name):
                    self.assertEqual(checked.returncode, 0, checked.stderr)

    def test_the_first_example_of_ottl_passes_its_test(self):
        config, test = re.findall(r"```alloy\n(.*?)```", (TOP / "docs/reference/ottl.md").read_text(), re.S)[:2]
        (self.folder / "clean.alloy").write_text(completed(config))
        (self.folder / "clean_test.alloy").write_text(test)
        ran = subprocess.run([ALLOY, "test", self.folder], capture_output=True, text=True, timeout=300)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    def test_every_example_is_valid(self):
        for example in sorted((TOP / "examples").glob("*.alloy")):
            with self.subTest(example.name):
                checked = self.validate(example, "--strict", "--fail-on=note")
                self.assertEqual(checked.returncode, 0, checked.stderr)

    def test_the_sink_takes_metrics_at_the_path_that_the_examples_use(self):
        sink = subprocess.Popen([sys.executable, "-B", TOP / "examples/sink.py", "0"],
                                stdout=subprocess.PIPE, text=True)
        with sink:
            try:
                url = sink.stdout.readline().split()[1].replace("/write", "/push")
                # A single zero is the compressed form of an empty request.
                urllib.request.urlopen(url, b"\0", timeout=100).close()
                self.assertIn("0 samples", sink.stdout.readline())
            finally:
                sink.kill()

    def test_the_alerts_can_be_loaded(self):
        checked = subprocess.run(["promtool", "check", "rules", TOP / "examples/alerts.yml"],
                                 capture_output=True, text=True, timeout=300)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_the_alerts_pass_their_tests(self):
        checked = subprocess.run(["promtool", "test", "rules", TOP / "examples/alerts_test.yml"],
                                 capture_output=True, text=True, timeout=300)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)


if __name__ == "__main__":
    unittest.main()
