"""Tests that a line which waits for its end neither repeats its neighbours after a kill nor outlasts its file."""
import unittest

import filelog_test
import log_files_test
from log_sink import LogSink
from peers import Alloy, Story, eventually

STAGES = log_files_test.CONFIG.replace("loki.write.sink.receiver", "loki.process.join.receiver") + """
loki.process "join" {{
  forward_to = [loki.write.sink.receiver]
  stage.cri {{ }}
  stage.multiline {{
    firstline     = "^panic"
    max_wait_time = "1h"
  }}
}}
"""
OPERATORS = filelog_test.CONFIG.replace("  output", """operators = [
  {{type = "container", add_metadata_from_filepath = false}},
  {{type = "recombine", "if" = `attributes["log.iostream"] == "stderr"`, combine_field = "body",
   is_first_entry = `body startsWith "panic"`, force_flush_period = "1h"}},
]
output""")


class OpenLines(Story):

    def test_stages(self):
        self.check(STAGES)

    def test_operators(self):
        self.check(OPERATORS)

    def check(self, config):
        log = self.folder / "logs/0.log"
        log.parent.mkdir()
        sink = self.enter(LogSink())

        def write(*lines):
            with open(log, "a") as file:
                file.write("".join(f"2026-01-01T00:00:00Z {line}\n" for line in lines))
            eventually(lambda: lines[-1].split()[-1] in sink.lines, what=lines[-1])

        alloy = self.enter(Alloy(self.folder, config.format(folder=self.folder, pattern="*.log", url=sink.url),
                                 ["--stability.level=public-preview"]))
        write("stdout F 1", "stderr P pan", "stdout F 2", "stderr P ic", "stderr F ", "stdout F 3")
        for number in (4, 5):
            write(f"stderr F at {number}", f"stdout F {number}")
            # Only these can be under way at the kill.
            write(f"stdout F late-{number}")
            alloy.kill()
            alloy.start()
        write("stderr P last words", "stdout F 6")
        log.unlink()
        block = "panic\nat 4\nat 5\nlast words"
        eventually(lambda: any("last words" in line for line in list(sink.lines)), what="the open line")
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual({line: count for line, count in sink.lines.items() if not line.startswith("late")},
                         dict.fromkeys([*"123456", block], 1))


if __name__ == "__main__":
    unittest.main()
