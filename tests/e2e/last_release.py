"""Runs the last release beside this program: what worked with it has to work still.

`make last-release` builds it and names its checkout in ALLOY_LAST_RELEASE."""
import collections
import gzip
import json
import os
import pathlib
import re
import subprocess
import unittest
import unittest.mock

import peers
from everything import Everything, Traffic
from known_files_test import OUTPUTS
from log_sink import LogSink
from peers import ALLOY, Alloy, Story, eventually, http

CHECKOUT = pathlib.Path(os.environ["ALLOY_LAST_RELEASE"])
LAST = str(CHECKOUT / "build/release/bin/alloy")
EVERYTHING_ALLOWED = ["--stability.level=experimental", "--feature.community-components.enabled"]
# These take long or never end.
SLOW_ROUTES = r"/-/support|/debug/pprof/profile|/api/v1/events|/api/v0/web/(debug/|graph/?)"


def run(program, *arguments):
    return subprocess.run([program, *arguments], capture_output=True, text=True, timeout=600)


def commands_and_flags(program, *command):
    text = run(program, *command, "--help").stdout
    found = {" ".join([*command, flag]) for flag in re.findall(r"^ +(?:-\w, )?(--[\w.-]+)", text, re.M)}
    for listed in re.findall(r"Available Commands:\n((?:  .*\n)+)", text):
        for name in re.findall(r"^  (\S+)", listed, re.M):
            found |= commands_and_flags(program, *command, name)
    return found


def status_and_keys(alloy, path):
    status, body = http(alloy.url(path))
    answer = json.loads(body) if body[:1] in ("{", "[") else {}
    return {status, *(key for each in (answer if isinstance(answer, list) else [answer]) for key in each)}


def series_of(alloy):
    """Values of labels differ from run to run, so only their names count."""
    return {re.sub(r'="(\\.|[^"\\])*"', "", series) for series in alloy.metrics()}


class LastRelease(Story):

    def test_no_command_or_flag_is_gone(self):
        last = commands_and_flags(LAST)
        self.assertIn("run --storage.path", last)
        self.assertEqual(last - commands_and_flags(ALLOY), set())

    def test_its_examples_have_the_same_exit_codes(self):
        files = sorted(CHECKOUT.glob("examples/*.alloy"))
        for page in sorted(CHECKOUT.glob("docs/**/*.md")):
            for i, text in enumerate(re.findall(r"```alloy\n(.*?)```", page.read_text(), re.S)):
                files.append(self.folder / f"{page.stem}.{i}.alloy")
                files[-1].write_text(text)
        self.assertGreater(len(files), 200)
        for file in files:
            commands = [["test"]] if file.stem.endswith("_test") else [["validate"], ["validate", "--strict"]]
            for arguments in (*([*command, *EVERYTHING_ALLOWED] for command in commands), ["fmt", "-t"]):
                with self.subTest(file.name, arguments=arguments):
                    new = run(ALLOY, *arguments, file)
                    self.assertIn(new.returncode, {0, run(LAST, *arguments, file).returncode}, new.stderr)

    def test_filelog_goes_on_at_its_positions(self):
        sink, expected = self.enter(LogSink()), collections.Counter()
        config = OUTPUTS % sink.url + f"""otelcol.receiver.filelog "f" {{
            include     = ["{self.folder}/*.txt", "{self.folder}/*.gz"]
            start_at    = "beginning"
            compression = "auto"
            attributes  = {{"loki.format" = "raw"}}
            output {{ logs = [otelcol.exporter.loki.sink.input] }}
        }}"""

        def append(*names):
            for name in names:
                lines = [f"{name} {len(expected) + n}" for n in range(200)]
                text = "".join(f"{line}\n" for line in lines).encode()
                with open(self.folder / name, "ab") as file:
                    file.write(gzip.compress(text) if name.endswith(".gz") else text)
                expected.update(lines)

        def has_all():
            with sink.lock:
                return sink.lines >= expected

        for name, program in (("last", LAST), ("new", ALLOY)):
            append("app.txt", f"{name}.gz")
            with unittest.mock.patch.object(peers, "ALLOY", program):
                alloy = self.enter(Alloy(self.folder, config, EVERYTHING_ALLOWED))
            eventually(has_all, what=f"the lines for the {name} program")
            # A later search finds this file, so copies of the others would come before its lines.
            append(f"later-{name}.txt")
            eventually(has_all, what="the lines of a later file")
            self.assertEqual(alloy.stop(), 0)
            self.assertEqual(sink.lines - expected, {}, name)

    def start(self, program, name):
        servers, folder = Everything(self), self.folder / name
        config, ports = servers.config(folder)
        with unittest.mock.patch.object(peers, "ALLOY", program):
            alloy = self.enter(Alloy(folder, config, EVERYTHING_ALLOWED))
        self.enter(Traffic(alloy, ports, folder, 1))
        for sent in ("loki_write_sent_entries_total", "prometheus_remote_storage_samples_total"):
            eventually(lambda: alloy.metric_sum(sent) > 0, what=sent)
        return alloy

    def test_its_routes_and_series_are_still_there(self):
        last, new = self.start(LAST, "last"), self.start(ALLOY, "new")
        series = series_of(last)
        eventually(lambda: self.assertEqual(series - series_of(new), set()) is None, what="all series")
        paths = " ".join(re.findall(r'msg="serving routes".* paths="([^"]*)"', last.log() + new.log())).split()
        self.assertIn("/metrics", paths)
        for path in sorted(set(paths)):
            if re.fullmatch(SLOW_ROUTES, path) or path.startswith("/assets/"):
                continue
            with self.subTest(path):
                before = status_and_keys(last, path)
                if 404 not in before:
                    self.assertLessEqual(before, status_and_keys(new, path))
        self.assertEqual(new.stop(), last.stop())


if __name__ == "__main__":
    unittest.main()
