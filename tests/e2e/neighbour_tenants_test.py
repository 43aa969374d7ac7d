"""Renames the sources of two tenants whose logs share a folder and have the same labels. No log may change sides."""
import unittest

from known_files_test import WithLogs
from log_sink import LogSink
from peers import Alloy, eventually

# The neighbour's components come first, so that they can claim a log before its owner does.
SOURCES = """
loki.source.file "a_NAME" {
  targets    = %s
  forward_to = [loki.write.neighbour.receiver]
}
loki.source.file "b_NAME" {
  targets    = %s
  forward_to = [loki.write.owner.receiver]
}
"""
MATCH = 'local.file_match "%s_NAME" {\npath_targets = [{__path__ = "LOGS/%s", __path_exclude__ = "%s"}]\nsync_period = "100ms"\n}\n'
RULE = ('discovery.relabel "%s_NAME" {\ntargets = local.file_match.all_NAME.targets\n'
        'rule {\nsource_labels = ["__path__"]\nregex = ".*-5433.log"\naction = "%s"\n}\n}\n')
WRITER = 'loki.write "%s" {\nendpoint {\nurl = "%s"\nbatch_wait = "20ms"\n}\n}\n'

TWO_PATTERNS = (SOURCES % ("local.file_match.a_NAME.targets", "local.file_match.b_NAME.targets") +
                MATCH % ("a", "db-[0-9]*.log", "") + MATCH % ("b", "*.log", "LOGS/db-[0-9]*.log"))
THE_REST = MATCH % ("all", "*.log", "") + RULE % ("b", "drop")
FIXED = SOURCES % ('[{__path__ = "LOGS/db-5433.log"}]', "discovery.relabel.b_NAME.output") + THE_REST
DIVIDED = SOURCES % ("discovery.relabel.a_NAME.output", "discovery.relabel.b_NAME.output") + THE_REST + RULE % ("a", "keep")
# While db.log has no file, the neighbour gets all that the first of two joined patterns finds.
JOINED = (SOURCES % ("discovery.relabel.a_NAME.output", "discovery.relabel.b_NAME.output") + RULE % ("a", "keep") + RULE % ("b", "drop")).replace(
    "local.file_match.all_NAME.targets", "array.concat(local.file_match.db_NAME.targets, local.file_match.web_NAME.targets)").replace(
    ".*-5433.log", ".*(-5433|web).log") + MATCH % ("db", "db*.log", "") + MATCH % ("web", "web.log", "")
ROTATION = "for name in db.log db-?.log; do mv $name $name.1; done"


class NeighbourTenants(WithLogs):

    def test_a_neighbour_with_the_name_of_a_rotated_file(self):
        self.restart_renamed("true")

    def test_a_log_that_is_rotated_away_during_the_stop(self):
        self.restart_renamed(ROTATION)

    def test_a_fixed_path_that_the_pattern_of_another_source_finds_too(self):
        self.restart_renamed(ROTATION, FIXED)

    def test_rules_that_divide_the_files_of_one_pattern(self):
        self.restart_renamed(ROTATION, DIVIDED)

    def test_rules_that_leave_one_of_two_joined_patterns_whole(self):
        self.shell("touch web.log")
        self.restart_renamed(ROTATION, JOINED)

    def test_a_rule_that_changes_while_the_log_has_no_file(self):
        neighbour = self.enter(LogSink())
        config = (DIVIDED.replace("NAME", "same").replace("LOGS", str(self.logs)) +
                  WRITER % ("neighbour", neighbour.url) + WRITER % ("owner", self.sink.url))
        self.shell("echo one > db-5433.log")
        with Alloy(self.folder, config) as self.alloy:
            eventually(lambda: neighbour.lines, what="the neighbour's line")
            self.shell("mv db-5433.log db-5433.log.1")
            self.write("first.log")
            self.check()
            self.assertEqual(self.alloy.reload(config.replace(".*-5433.log", "none"))[0], 200)
            self.write("db-5433.log")
            eventually(lambda: self.sink.lines.total() + neighbour.lines.total() > 2, what="the line")
            self.stop()
        self.assertEqual(neighbour.lines, {"one": 1})

    def test_logs_of_one_name_that_are_rotated_into_one_linked_folder(self):
        neighbour = self.enter(LogSink())
        config = (SOURCES % ('[{__path__ = "LOGS/a/db.log"}]', '[{__path__ = "LOGS/b/db.log"}]')).replace("LOGS", str(self.logs))
        self.shell("mkdir a b old; for x in a b; do ln -s ../old $x/old; echo $x first > $x/db.log; done")
        with Alloy(self.folder, config + WRITER % ("neighbour", neighbour.url) + WRITER % ("owner", self.sink.url)) as self.alloy:
            eventually(lambda: neighbour.lines and self.sink.lines, what="the first lines")
            self.assertEqual(self.alloy.stop(), 0)
            for day in 1, 2, 3:
                for hour, x in enumerate("ab"):
                    self.shell(f"mv {x}/db.log old/db.log-2024010{day}0{hour}; echo {x} {day} > {x}/db.log")
            self.alloy.start()
            eventually(lambda: neighbour.lines["a 3"] and self.sink.lines["b 3"], what="the last lines")
            self.assertGreater(self.alloy.metric_sum("loki_source_file_lost_bytes_total"), 0)
        self.assertEqual([{line[0] for line in sink.lines} for sink in (neighbour, self.sink)], [{"a"}, {"b"}])

    def restart_renamed(self, rotation, sources=TWO_PATTERNS):
        neighbour = self.enter(LogSink())

        def config(name):
            return (sources.replace("NAME", name).replace("LOGS", str(self.logs)) +
                    WRITER % ("neighbour", neighbour.url) + WRITER % ("owner", self.sink.url))

        def write_all(text):
            for name in "db.log", "db-a.log", "db-b.log", "db-c.log":
                self.write(name)
            self.shell(f"echo {text} >> db-5433.log")

        write_all("one")
        with Alloy(self.folder, config("first")) as self.alloy:
            self.check()
            eventually(lambda: neighbour.lines, what="the neighbour's line")
            self.stop()
            write_all("two")
            self.shell(rotation)
            self.alloy.config_path.write_text(config("renamed"))
            self.alloy.start()
            eventually(lambda: neighbour.lines["two"], what="the neighbour's line")
            write_all("three")
            eventually(lambda: self.sink.lines.total() + neighbour.lines.total() >= self.expected.total() + 3, what="the lines")
            self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(neighbour.lines, {"one": 1, "two": 1, "three": 1})
        self.check()


if __name__ == "__main__":
    unittest.main()
