"""Holds the reference pages of log stages, discovery labels and metrics against the program."""
import base64
import json
import pathlib
import re
import unittest
import urllib.request

from peers import Alloy, Story, eventually

TOP = pathlib.Path(__file__).parents[2]
STAGES = (TOP / "docs/reference/stages.md").read_text()
EXAMPLE = re.compile(r"```stages\n(.*?)```\n\n```text\n(.*?)```", re.S)
METRICS = re.findall(r"^\| `(\S+)` \| (\w+) \| (.*?) \| (.*) \|$", (TOP / "docs/generator/metrics.md.in").read_text(), re.M)
OTHERS_METRICS = re.compile(r"_test\.cc$|/testing/|/prometheus/exporter/(?!statsd/relay)|/shared/(exporter|mysql|postgres)/"
                            r"|/awsecscontainermetrics/task_stats")
PIPELINE = """
loki.source.file "app" {
  targets    = [{"__path__" = "%(folder)s/app.log", "job" = "shop"}]
  forward_to = [loki.process.app.receiver]
}
loki.process "app" {
  forward_to = [loki.echo.console.receiver]
  stage.label_drop { values = ["filename"] }
  %(stages)s
}
loki.echo "console" { }
"""


def outcome_of(alloy, stages, shown):
    """Tries the stages on the lines that an example shows, and describes the result as the page does."""
    lines = [line.replace("␛", "\x1b").replace("⏎", "\r\n") for line in re.findall(r"^in: +(.*)", shown, re.M)]
    body = json.dumps({"stages": stages, "lines": lines, "labels": {"job": "shop"}})
    with urllib.request.urlopen(alloy.url("/api/v1/logs/try"), body.encode(), timeout=100) as response:
        tried = json.load(response)
    steps = [step for steps in [*tried["lines"], tried["released"]] for step in steps]
    rows = [("in", line) for line in re.findall(r"^in: +(.*)", shown, re.M)]
    for step in (step for step in steps if step["stage"] == len(tried["stages"]) - 1):
        rows.append(("out", re.sub(r"\r?\n", "⏎", step["line"])))
        for part in ("labels", "extracted", "metadata"):
            changed = {name: value for name, value in step[part].items() if part == "labels" or name != "job"}
            if changed and changed != {"job": "shop"}:
                rows.append((part, " ".join(f"{name}={json.dumps(value)}" for name, value in changed.items())))
        if step["time"].startswith("2024"):
            rows.append(("time", step["time"]))
    return "".join(f"{name + ':':11}{text}\n" for name, text in rows)


def sources_with_metrics():
    """Returns the text of the components' sources, with adjacent literals joined. Exporters and their
    database clients are left out, because their metrics are those of other programs."""
    paths = [path for folder in ("components", "signals") for path in sorted((TOP / "src" / folder).rglob("*"))
             if path.suffix in (".cc", ".h") and not OTHERS_METRICS.search(path.as_posix())]
    return re.sub(r'"\s+"', "", "".join(path.read_text() for path in paths))


def pattern_of(text):
    """Returns the expression that matches what a format of C++ can give."""
    return re.compile(re.escape(text).replace(r"\{\}", ".*"))


class References(Story):

    def test_each_stage_does_what_its_example_shows(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "TZ=UTC"]))
        examples = [(stages, shown) for stages, shown in EXAMPLE.findall(STAGES) if "stage.geoip" not in stages]
        self.assertGreater(len(examples), 25)
        for stages, shown in examples:
            with self.subTest(stages):
                self.assertEqual(outcome_of(alloy, stages, shown), shown)

    def test_the_example_of_geoip_works_with_a_database(self):
        [(stages, shown)] = [example for example in EXAMPLE.findall(STAGES) if "stage.geoip" in example[0]]
        rows = dict(re.findall(r"^(\w+): +(.*)", shown, re.M))
        case = json.loads((TOP / "tests/conformance/cases/logs/stages/geoip_country.json").read_text())
        (self.folder / "countries.mmdb").write_bytes(base64.b64decode(case["files"]["geo.mmdb"]["base64"]))
        (self.folder / "app.log").write_text(rows["in"] + "\n")
        alloy = self.enter(Alloy(self.folder, PIPELINE % {
            "folder": self.folder,
            "stages": stages.replace("countries.mmdb", f"{self.folder}/countries.mmdb")}))
        eventually(lambda: rows["out"] in alloy.log(), what="the line to be printed")
        self.assertIn(json.dumps("{" + rows["labels"].replace(" ", ", ") + "}"), alloy.log())
        source = (TOP / "src/components/loki/process/stages/geoip_stage.cc").read_text()
        self.assertEqual(set(re.findall(r"`(geoip_\w+)`", STAGES)), set(re.findall(r'"(geoip_\w+)"', source)))

    def test_each_named_time_format_reads_its_example(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "TZ=UTC"]))
        examples = dict(re.findall(r"^\| `(\w+)` \| `(.*)` \|$", STAGES.split("## Time formats")[1], re.M))
        source = (TOP / "src/components/loki/process/stages/timestamp_stage.cc").read_text()
        self.assertEqual(set(examples), set(re.findall(r'"((?:ANSIC|RFC|Ruby|Unix)\w*)"', source)))
        for name, text in examples.items():
            stages = f'stage.regex {{ expression = "(?P<t>.*)" }}\nstage.timestamp {{\nsource = "t"\nformat = "{name}"\n}}'
            with self.subTest(name):
                self.assertIn("time:      2024-05-01T10:00:00Z\n", outcome_of(alloy, stages, f"in: {text}"))

    def test_no_stage_is_missing(self):
        heading = r"^#+ `(stage\.\w+)`$"
        self.assertEqual(sorted(re.findall(heading, STAGES, re.M)),
                         sorted(re.findall(heading, (TOP / "docs/components/loki.process.md").read_text(), re.M)))

    def test_each_metric_in_the_sources_is_listed_as_it_is_declared(self):
        text = sources_with_metrics()
        declared = re.findall(r'(?:\.|->)\s*(counter|gauge|histogram)\(\s*"(\w+)",\s*"([^"]*)"([^;]*?)\)\s*[;.,)]', text)
        self.assertGreater(len(declared), 150)
        for kind, name, help_text, rest in declared:
            with self.subTest(name):
                self.assertTrue(any(
                    row[:2] == (name, kind) and row[3].startswith(help_text)
                    and all(f"`{label}`" in row[2] for label in re.findall(r'\{"(\w+)",', rest)) for row in METRICS))
        # Other names stand in tables or constants, or are composed.
        names = set(re.findall(r'"((?:alloy|faro|loki|mimir|otelcol|prometheus|pyroscope)_[\w{}]+_(?:total|seconds))"', text))
        names |= set(re.findall(r'(?:counter|gauge|histogram|function)\(\s*fmt::format\(\s*"([\w{}]+)"', text))
        self.assertEqual([name for name in sorted(names) if not any(pattern_of(name).fullmatch(row[0]) for row in METRICS)], [])

    def test_each_listed_metric_is_in_the_sources(self):
        literals = set(re.findall(r'(?<!\')"((?:[^"\\\n]|\\.)*)"', sources_with_metrics()))
        formats = [pattern_of(text) for text in literals if "{}" in text and len(text.replace("{}", "")) > 12]
        # Both the names and the help of these are composed of short words.
        formats.append(re.compile(r"prometheus_remote_storage_(samples|exemplars|histograms)_\w+"))
        self.assertGreater(len(METRICS), 400)
        self.assertEqual([name for name, _, _, help_text in METRICS
                          if name not in literals and help_text not in literals
                          and not any(format.fullmatch(name) for format in formats)], [])

    def test_no_label_of_a_discovery_is_missing(self):
        patterns = []
        for prefix, names in re.findall(r"^\| `(__meta_\w*)` \| (.*?) \|", (TOP / "docs/reference/labels.md").read_text(), re.M):
            patterns += [prefix + re.sub(r"<\w+>", r"\\w*", name) for name in re.findall(r"`([^`]+)`", names)]
        listed = re.compile("|".join(patterns))
        sources = [path for folder in ("discovery", "shared/kubernetes") for path in (TOP / "src/components" / folder).rglob("*.cc")
                   if not path.name.endswith("_test.cc")]
        in_code = {name for path in sources for name in re.findall(r'"(__meta_\w*[a-z0-9])"', path.read_text())}
        recorded = {name for path in (TOP / "tests/conformance/cases/discovery").rglob("*.json")
                    for case in [json.loads(path.read_text())]
                    for name in re.findall(r"__meta_\w+", json.dumps(case.get("expect")))
                    if name not in json.dumps({**case, "expect": None})}
        self.assertGreater(len(recorded), 250)
        # Some discoveries compose their labels of a prefix and the names in a table.
        page = (TOP / "docs/reference/labels.md").read_text()
        for folder, pattern in (("aws", r'\{"([a-z][a-z0-9_]*)",\s+"[\w/]+"\}|put_(?:task|kafka|monitoring)\w*\(builder, "(\w+)"'),
                                ("ovhcloud", r'\{"(\w+)", (?:server|model)\[()')):
            text = "".join(path.read_text() for path in sources if path.parent.name == folder)
            names = {"".join(groups) for groups in re.findall(pattern, text)}
            rows = "".join(row for row in page.splitlines() if row.endswith(f"`{folder}` |"))
            self.assertGreater(len(names), 15)
            self.assertEqual([name for name in names if not re.search(f"[`_]{name}(`|_?<)", rows)], [])
        # These two are the beginnings of labels.
        in_code -= {"__meta_kubernetes_endpoint", "__meta_kubernetes_endpointslice"}
        self.assertEqual(sorted(name for name in in_code | recorded if not listed.fullmatch(name)), [])


if __name__ == "__main__":
    unittest.main()
