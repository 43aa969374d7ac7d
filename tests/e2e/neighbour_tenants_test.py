"""Renames the sources of two tenants whose logs share a folder and have the same labels. No log may change sides."""
import unittest

from known_files_test import WithLogs
from log_sink import LogSink
from peers import Alloy, eventually

SOURCE = """
local.file_match "{name}" {{
  path_targets = [{{__path__ = "{pattern}", __path_exclude__ = "{excluded}"}}]
  sync_period  = "100ms"
}}
loki.source.file "{name}" {{
  targets    = local.file_match.{name}.targets
  forward_to = [loki.write.{tenant}.receiver]
}}
loki.write "{tenant}" {{
  endpoint {{
    url        = "{url}"
    batch_wait = "20ms"
  }}
}}
"""


class NeighbourTenants(WithLogs):

    def test_a_neighbour_with_the_name_of_a_rotated_file(self):
        self.restart_renamed("true")

    def test_a_log_that_is_rotated_away_during_the_stop(self):
        self.restart_renamed("for name in db*[a-z].log db.log; do mv $name $name.1; done")

    def restart_renamed(self, rotation):
        neighbour = self.enter(LogSink())
        names = ("db.log", "db-a.log", "db-b.log", "db-c.log")

        def config(suffix):
            # The neighbour's components come first, so that they can claim a log before its owner does.
            return (SOURCE.format(name="a" + suffix, tenant="neighbour", url=neighbour.url, excluded="",
                                  pattern=self.logs / "db-[0-9]*.log") +
                    SOURCE.format(name="b" + suffix, tenant="owner", url=self.sink.url, pattern=self.logs / "*.log",
                                  excluded=self.logs / "db-[0-9]*.log"))

        def write_all(text):
            for name in *names, "other.log":
                self.write(name)
            self.shell(f"echo {text} >> db-5433.log")

        write_all("one")
        with Alloy(self.folder, config("")) as self.alloy:
            self.check()
            eventually(lambda: neighbour.lines, what="the neighbour's line")
            self.stop()
            write_all("two")
            self.shell(rotation)
            self.alloy.config_path.write_text(config("_renamed"))
            self.alloy.start()
            eventually(lambda: neighbour.lines["two"], what="the neighbour's line")
            write_all("three")
            eventually(lambda: self.sink.lines.total() + neighbour.lines.total() >= self.expected.total() + 3, what="the lines")
            self.assertEqual(self.alloy.stop(), 0)
        self.assertEqual(neighbour.lines, {"one": 1, "two": 1, "three": 1})
        self.check()


if __name__ == "__main__":
    unittest.main()
