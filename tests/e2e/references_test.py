"""Holds the reference pages of log stages and of discovery labels against the program."""
import json
import pathlib
import re
import unittest
import urllib.request

from peers import Alloy, Story

TOP = pathlib.Path(__file__).parents[2]
STAGES = (TOP / "docs/reference/stages.md").read_text()
EXAMPLE = re.compile(r"```stages\n(.*?)```\n\n```text\n(.*?)```", re.S)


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


class References(Story):

    def test_each_stage_does_what_its_example_shows(self):
        alloy = self.enter(Alloy(self.folder, "", wrap=["env", "TZ=UTC"]))
        examples = EXAMPLE.findall(STAGES)
        self.assertGreater(len(examples), 25)
        for stages, shown in examples:
            with self.subTest(stages):
                self.assertEqual(outcome_of(alloy, stages, shown), shown)

    def test_no_stage_is_missing(self):
        heading = r"^#+ `(stage\.\w+)`$"
        self.assertEqual(sorted(re.findall(heading, STAGES, re.M)),
                         sorted(re.findall(heading, (TOP / "docs/components/loki.process.md").read_text(), re.M)))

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
        # These two are the beginnings of labels.
        in_code -= {"__meta_kubernetes_endpoint", "__meta_kubernetes_endpointslice"}
        self.assertEqual(sorted(name for name in in_code | recorded if not listed.fullmatch(name)), [])


if __name__ == "__main__":
    unittest.main()
