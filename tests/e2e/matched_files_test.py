"""Tests loki.source.file behind local.file_match, whose targets come late and only name files that exist."""
import gzip
import os
import unittest

from log_sink import LogSink
from peers import Alloy, Story, eventually

CONFIG = """
local.file_match "logs" {{
  path_targets = [{{"__path__" = "{folder}/{pattern}", "__path_exclude__" = "{folder}/*.gz"}}]
}}

loki.source.file "logs" {{
  targets    = local.file_match.logs.targets
  forward_to = [loki.write.sink.receiver]
}}

loki.write "sink" {{
  endpoint {{
    url        = "{url}"
    batch_wait = "50ms"
  }}
}}
"""


class MatchedFiles(Story):

    def setUp(self):
        super().setUp()
        self.sink = self.enter(LogSink())
        self.log = self.folder / "logs/a.log"
        self.log.parent.mkdir()

    def start(self, pattern="*.log"):
        return self.enter(Alloy(self.folder, CONFIG.format(folder=self.log.parent, pattern=pattern, url=self.sink.url)))

    def append(self, line):
        with open(self.log, "a") as file:
            file.write(line + "\n")

    def expect(self, *lines):
        eventually(lambda: self.sink.lines == dict.fromkeys(lines, 1), what=f"each of {lines} once")

    def test_an_inherited_position_keeps_its_file_although_the_positions_are_saved_first(self):
        self.append("old")
        positions = self.folder / "storage/loki.source.file.logs/positions.yml"
        positions.parent.mkdir(parents=True)
        positions.write_text("positions:\n" + "".join(
            f"  ? path: {path}\n    labels: '{{}}'\n  : \"4\"\n" for path in (self.log, f"{self.log}.gone")))
        eventually(lambda: self.log.touch() or self.log.stat().st_mtime > positions.stat().st_mtime + 0.02)
        self.append("rest")
        self.log.rename(f"{self.log}.1")
        self.append("new\nnewer")
        self.assertEqual(self.start("nothing").stop(), 0)
        self.start()
        self.expect("rest", "new", "newer")

    def test_a_rotation_without_a_new_file_is_finished_and_an_excluded_archive_is_counted(self):
        self.append("one")
        alloy = self.start()
        self.expect("one")
        self.assertEqual(alloy.stop(), 0)
        self.append("rest")
        self.log.rename(f"{self.log}.2")
        self.log.with_name("a.log.1.gz").write_bytes(gzip.compress(b"excluded\n"))
        alloy.start()
        self.expect("one", "rest")
        eventually(lambda: alloy.metric_sum("loki_source_file_lost_bytes_total") == len("excluded\n"))

    def test_a_kill_before_the_first_save_loses_no_log_that_has_no_file_afterwards(self):
        self.append("one")
        self.log.with_name("deleted.log").write_text("other\n")
        alloy = self.start()
        self.expect("one", "other")
        alloy.kill()
        self.append("rest")
        self.log.rename(f"{self.log}.1")
        self.log.with_name("deleted.log").unlink()
        alloy.start()
        eventually(lambda: "rest" in self.sink.lines, what="the rest")
        eventually(lambda: alloy.metric_sum("loki_source_file_vanished_files_total") == 1)

    def test_a_log_without_a_file_is_finished_under_the_labels_and_the_name_of_the_next_start(self):
        self.log.with_name("other.log").write_text("other\n")
        alloy = self.start()
        lines = ["other"]
        config = alloy.config_path.read_text()
        for job, name in (("second", "logs"), ("third", "renamed")):
            self.log = self.log.with_name(f"{job}.log")
            lines += [f"before {job}", f"rest for {job}"]
            self.append(lines[-2])
            self.expect(*lines[:-1])
            self.assertEqual(alloy.stop(), 0)
            self.append(lines[-1])
            self.log.rename(f"{self.log}.1")
            alloy.config_path.write_text(config.replace('[{', f'[{{job = "{job}", ').replace('.file "logs"', f'.file "{name}"'))
            alloy.start()
            self.expect(*lines)
            self.assertIn(f'{{filename="{self.log}", job="{job}"}}', self.sink.labels)
            self.assertEqual(alloy.metric_sum("loki_source_file_vanished_files_total"), 0)

    def test_a_log_without_a_file_is_counted_if_relabelling_gave_it_its_labels(self):
        self.append("one")
        self.log.with_name("other.log").write_text("other\n")
        config = CONFIG.format(folder=self.log.parent, pattern="*.log", url=self.sink.url)
        alloy = self.enter(Alloy(self.folder, config.replace("local.file_match.logs.targets", "discovery.relabel.r.output") + """
            discovery.relabel "r" {
              targets = local.file_match.logs.targets
              rule {
                source_labels = ["__path__"]
                regex         = ".*/(a).log"
                target_label  = "tenant"
              }
            }"""))
        self.expect("one", "other")
        self.assertEqual(alloy.stop(), 0)
        self.append("rest")
        self.log.rename(f"{self.log}.1")
        alloy.start()
        eventually(lambda: alloy.metric_sum("loki_source_file_vanished_files_total") == 1)
        self.assertEqual(alloy.stop(), 0)
        self.expect("one", "other")

    def test_a_target_that_ends_during_a_stop_is_not_finished_for_another_tenant(self):
        self.append("one")
        config = CONFIG.format(folder=self.log.parent, pattern="*.log", url=self.sink.url)
        alloy = self.enter(Alloy(self.folder, config.replace("endpoint {", 'endpoint {\ntenant_id = "a"')))
        self.expect("one")
        self.assertEqual(alloy.stop(), 0)
        self.append("for a only")
        alloy.config_path.write_text(config.replace("*.log", "nothing").replace("endpoint {", 'endpoint {\ntenant_id = "b"'))
        alloy.start()
        eventually(lambda: alloy.metric_sum("loki_source_file_vanished_files_total") == 1, 60, "the rest to be counted")
        self.assertEqual(alloy.stop(), 0)
        self.expect("one")

    def test_a_target_that_ends_during_a_stop_is_finished_but_not_one_that_ended_before(self):
        earlier = self.log.with_name("earlier.log")
        earlier.write_text("earlier\n")
        self.append("one")
        config = CONFIG.format(folder=self.log.parent, pattern="*.log", url=self.sink.url) + 'logging { level = "debug" }'
        alloy = self.enter(Alloy(self.folder, config))
        self.expect("one", "earlier")
        alloy.reload(config.replace("*.log", "a.log"))
        eventually(lambda: "stopped tailing file" in alloy.log())
        self.assertEqual(alloy.stop(), 0)
        with open(earlier, "a") as file:
            file.write("unwanted\n")
        self.append("last words")
        alloy.config_path.write_text(config.replace("*.log", "nothing"))
        alloy.start()
        self.expect("one", "earlier", "last words")
        eventually(lambda: alloy.log().count("stopped tailing file") == 2, what="the end of the target")
        self.log.unlink()
        self.log.with_name("empty").touch()
        alloy.reload(config.replace("*.log", "empty"))
        eventually(lambda: alloy.metric_sum("loki_source_file_vanished_files_total") == 1, what="the log that went before discovery came")
        self.assertEqual(alloy.stop(), 0)
        self.expect("one", "earlier", "last words")

    def test_an_exclusion_holds_for_a_rest_although_its_pattern_finds_nothing_else(self):
        ended = self.log.with_name("z.txt")
        ended.write_text("other\n")
        self.append("one")
        alloy = self.start("*")
        self.expect("one", "other")
        self.assertEqual(alloy.stop(), 0)
        self.append("excluded")
        self.log = ended
        self.append("rest")
        alloy.config_path.write_text(alloy.config_path.read_text().replace('/*"', '/*.log"').replace("*.gz", "a.log"))
        alloy.start()
        self.expect("one", "other", "rest")
        self.assertEqual(alloy.stop(), 0)
        self.expect("one", "other", "rest")

    def test_patterns_that_come_late_hide_nothing_that_happened_during_a_stop(self):
        names = ("crashed", "deleted", "ended", "rotated")
        logs = {name: self.log.parent / name / "0.log" for name in names}
        for name, log in logs.items():
            log.parent.mkdir()
            log.write_text(name + "\n")

        def config(*pods):
            patterns = ",".join(f'{{__path__ = "{logs[pod].parent}/*.log"}}' for pod in pods)
            return f"""
                local.file_match "logs" {{ path_targets = [{patterns}] }}
                loki.source.file "own" {{
                  targets    = [{patterns}]
                  forward_to = [loki.write.sink.receiver]
                  file_match {{ enabled = true }}
                }}
                """ + CONFIG[CONFIG.index("loki.source.file"):].format(url=self.sink.url)

        alloy = self.enter(Alloy(self.folder, config(*names)))
        eventually(lambda: self.sink.lines == dict.fromkeys(names, 2))
        self.assertEqual(alloy.stop(), 0)
        for name, self.log in logs.items():
            self.append(f"rest of {name}")
        logs["crashed"].with_name("2.log").write_text("third run\n")
        logs["crashed"].unlink()
        logs["deleted"].unlink()
        logs["rotated"].rename(f"{logs['rotated']}.1")
        alloy.config_path.write_text(config())
        alloy.start()
        alloy.reload(config("crashed", "rotated"))
        expected = dict.fromkeys([*names, "third run", "rest of rotated"], 2) | {"rest of ended": 1}
        eventually(lambda: self.sink.lines == expected, 60, "the lines of both sources")
        eventually(lambda: alloy.metric_sum("loki_source_file_vanished_files_total") == 5,
                   what="two files in each source, and the rest that file_match leaves")

    def test_a_file_with_two_names_is_read_once(self):
        self.append("one")
        os.link(self.log, self.log.with_name("b.log"))
        self.start()
        self.expect("one")
        self.log.unlink()
        self.log = self.log.with_name("b.log")
        eventually(lambda: self.append(str(self.log.stat().st_size)) or len(self.sink.labels) == 2, what="the second name")
        self.expect(*self.log.read_text().split())


if __name__ == "__main__":
    unittest.main()
