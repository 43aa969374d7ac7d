"""Tests that a line which waits for its end neither repeats its neighbours after a kill nor outlasts its file, and
that neither a stop nor a reload splits it."""
import itertools
import random
import socket
import time
import unittest

import filelog_test
import log_files_test
import log_torture_test
from log_sink import LogSink
from peers import Alloy, Story, eventually, free_port

PART_TIMEOUT = 5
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
TWO_COMPONENTS = STAGES.replace("[loki.write.sink.receiver]", "[loki.process.blocks.receiver]").replace(
    "stage.cri {{ }}", 'stage.cri {{ }}\n}}\nloki.process "blocks" {{\nforward_to = [loki.write.sink.receiver]')
OPERATORS = filelog_test.CONFIG.replace("  output", """operators = [
  {{type = "container", add_metadata_from_filepath = false}},
  {{type = "recombine", "if" = `attributes["log.iostream"] == "stderr"`, combine_field = "body",
   is_first_entry = `body startsWith "panic"`, force_flush_period = "1h"}},
]
output""")
REFUSING = """
loki.source.syslog "in" {{
  listener {{ address = "127.0.0.1:%d" }}
  forward_to = [otelcol.receiver.loki.r.receiver]
}}
otelcol.receiver.loki "r" {{
  output {{ logs = [otelcol.processor.transform.json.input] }}
}}
otelcol.processor.transform "json" {{
  error_mode = "propagate"
  log_statements {{
    context    = "log"
    statements = [`set(cache["a"], ParseJSON(body))`, `set(attributes["loki.format"], "raw")`]
  }}
  output {{ logs = [otelcol.exporter.loki.back.input] }}
}}
otelcol.exporter.loki "back" {{ forward_to = [loki.write.sink.receiver] }}
"""


class OpenLines(Story):

    def test_stages(self):
        self.check(STAGES)

    def test_operators(self):
        self.check(OPERATORS)

    def test_a_kill_only_repeats_the_open_block_of_two_components(self):
        alloy = self.start(TWO_COMPONENTS)
        self.write("stdout F 1", "stderr P pan", "stderr F ic", "stdout F 2")
        self.write("stdout F late")  # Only this can be under way at the kill.
        alloy.kill()
        alloy.start()
        self.write("stderr F at main", "stderr F panic again", "stdout F 3")
        self.assertEqual(alloy.stop(), 0)
        del self.sink.lines["late"]
        self.assertEqual(self.sink.lines, dict.fromkeys([*"123", "panic\nat main", "panic again"], 1))

    def test_a_stop_at_a_full_queue_repeats_nothing_that_two_components_join(self):
        config = TWO_COMPONENTS.replace('"200ms"', '"20ms"\nqueue_config {{ capacity = "64KiB" }}').replace('"1h"', '"1s"')
        alloy = self.start(config)
        self.sink.status = 503
        chance = random.Random(1)
        blocks = [f"panic {number}\nat {chance.randbytes(40).hex()}" for number in range(10000)]
        draft = self.log.with_suffix(".new")
        draft.write_text("".join(f"2026-01-01T00:00:00Z stderr P {line[:2]}\n2026-01-01T00:00:00Z stderr F {line[2:]}\n"
                                 for line in "\n".join(blocks).split("\n")))
        draft.rename(self.log)
        eventually(lambda: alloy.metric_sum("loki_write_queue_bytes") >= 64 << 10, what="a full queue")
        self.assertEqual(alloy.stop(), 0)
        self.sink.status = 204
        alloy.start()
        eventually(lambda: blocks[-1] in self.sink.lines, 60)
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual((len(self.sink.missing(blocks)), len(self.sink.repeated()), len(self.sink.lines)), (0, 0, len(blocks)))

    def test_lines_that_wait_for_a_rate_overtake_none_that_have_passed(self):
        config = STAGES.split("  stage.cri")[0] + "stage.limit {{\nrate = 20000\nburst = 1000\n}}\n}}\n"
        self.start(config)
        lines = [f"{number:0150}" for number in range(20_000)]
        draft = self.log.with_suffix(".new")
        draft.write_text("".join(line + "\n" for line in lines))
        draft.rename(self.log)
        eventually(lambda: len(self.sink.lines) == len(lines), 60)
        arrived = [int(line) for body in self.sink.bodies for line in body]
        self.assertEqual([pair for pair in itertools.pairwise(arrived) if pair[0] + 1 != pair[1]], [])

    def start(self, config):
        self.log = self.folder / "logs/0.log"
        self.log.parent.mkdir()
        self.sink = self.enter(LogSink())
        return self.enter(Alloy(self.folder, config.format(folder=self.folder, pattern="*.log", url=self.sink.url),
                                ["--stability.level=experimental"]))

    def write(self, *lines):
        with open(self.log, "a") as file:
            file.write("".join(f"2026-01-01T00:00:00Z {line}\n" for line in lines))
        eventually(lambda: lines[-1].split()[-1] in self.sink.lines, what=lines[-1])

    def check(self, config):
        alloy = self.start(config)
        write, log, sink = self.write, self.log, self.sink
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

    def test_a_stop_and_a_reload_keep_the_parts_of_stages(self):
        self.check_parts(STAGES)

    def test_a_stop_and_a_reload_keep_the_parts_of_operators(self):
        self.check_parts(OPERATORS)

    def check_parts(self, config):
        alloy = self.start(config)
        self.enter(open(self.log, "a"))  # A runtime has the log open as long as its container lives.
        numbers = itertools.count(2)

        def restart():
            self.assertEqual(alloy.stop(), 0)
            alloy.start()

        def reload():
            self.assertEqual(alloy.reload(first_text.replace("1h", f"{next(numbers)}h"))[0], 200)

        def rename():
            self.assertEqual(alloy.reload(first_text.replace('"files"', f'"files_{next(numbers)}"'))[0], 200)

        def rotate_and_relabel():
            self.log.rename(f"{self.log}.20260101-{next(numbers):06}")
            self.enter(open(self.log, "a"))
            self.assertEqual(alloy.reload(alloy.config_path.read_text().replace('"e2e', '"e2e_'))[0], 200)

        def line_around(event):
            """Returns nothing if the machine was so slow that the first part may have timed out."""
            number, began = next(numbers), time.monotonic()
            self.write(f"stderr P panic {number}", f"stdout F before-{number}")
            event()
            self.write("stderr F : no database", f"stdout F after-{number}")
            return time.monotonic() - began < PART_TIMEOUT and f"panic {number}: no database"

        first_text = alloy.config_path.read_text()
        lines = [eventually(lambda: line_around(event), 300) for event in (restart, reload, rename, rotate_and_relabel)]
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(self.sink.missing(lines), [])
        self.assertEqual(self.sink.repeated(), {})

    def test_a_reload_joins_the_parts_that_an_earlier_stage_has_delayed(self):
        config = STAGES.replace("stage.cri", "stage.limit {{\nrate = 0.001\nburst = 2\n}}\nstage.cri")
        alloy = self.start(config.replace('"^panic"', '"^"\nmax_lines = 1'))
        with open(self.log, "a") as file:
            file.write("".join(f"2026-01-01T00:00:00Z {line}\n" for line in ("stdout F first", "stderr P a", "stderr F b")))
            file.flush()
            eventually(lambda: "first" in self.sink.lines)
            self.assertEqual(alloy.reload(alloy.config_path.read_text().replace("0.001", "1000"))[0], 200)
            self.write("stderr F c")
        self.assertEqual("".join(self.sink.lines), "firstabc")

    def test_a_line_that_is_refused_for_good_holds_up_no_other(self):
        port = free_port()
        alloy = self.start(STAGES.replace("loki.write.sink.receiver", "otelcol.receiver.loki.r.receiver").replace("1h", "50ms")
                           .replace('"^panic"', '"^"') + REFUSING % port)
        self.log.write_text("2026-01-01T00:00:00Z stdout F cut\n")
        eventually(lambda: "refused for good" in alloy.log())
        self.write('stdout F {"file":1}')
        with socket.create_connection(("127.0.0.1", port)) as client:
            client.sendall(b"<14>1 - h a - - - cut\n")
            eventually(lambda: alloy.log().count("refused for good") == 2)
            client.sendall(b'<14>1 - h a - - - {"syslog":1}\n')
            eventually(lambda: '{"syslog":1}' in self.sink.lines)

    def test_a_stop_sends_the_last_words_of_a_container_that_has_ended(self):
        alloy = self.start(STAGES)
        self.write("stderr P last words", "stdout F 1")
        self.assertEqual(alloy.stop(), 0)
        self.log.unlink()
        alloy.start()
        eventually(lambda: "last words" in self.sink.lines)

    def test_a_stop_keeps_a_block_of_stages(self):
        self.check_block(STAGES, "2026-01-01T00:00:00Z stderr F ", "loki_source_file_lost_bytes_total")

    def test_a_stop_keeps_a_block_of_operators(self):
        self.check_block(OPERATORS, "2026-01-01T00:00:00Z stderr F ", "otelcol_fileconsumer_lost_bytes_total")

    def test_a_stop_keeps_a_multiline_record(self):
        config = filelog_test.CONFIG.replace("preserve_trailing_whitespaces = true", 'multiline {{ line_start_pattern = "^panic" }}')
        self.check_block(config.replace("1m", "1h"), "", "otelcol_fileconsumer_lost_bytes_total")

    def check_block(self, config, prefix, lost_metric):
        """The file has more than was read at each stop. After the second one, it is deleted."""
        alloy = self.start(config)
        with open(self.log, "ab", 0) as file:
            file.write(f"{prefix}panic 1\n{prefix}panic 2\n{prefix}at".encode())
            eventually(lambda: self.sink.lines)
            self.assertEqual(alloy.stop(), 0)
            file.write(f" main\n{prefix}panic 3\n{prefix}at".encode())
        alloy.start()
        eventually(lambda: len(self.sink.lines) > 1)
        self.assertEqual(alloy.stop(), 0)
        self.assertEqual(self.sink.lines, {"panic 1": 1, "panic 2\nat main": 1})
        self.log.unlink()
        alloy.start()
        eventually(lambda: alloy.metric_sum(lost_metric) == len(f"{prefix}panic 3\n"))

    def test_joined_records_that_are_refused_at_a_stop_are_read_again(self):
        full = OPERATORS.replace("otelcol.exporter.loki.sink.input", "otelcol.processor.memory_limiter.full.input")
        alloy = self.start(full + log_torture_test.REFUSER.replace("{", "{{").replace("}", "}}"))
        lines = []

        def is_refused():
            lines.append(str(len(lines)))
            with open(self.log, "a") as file:
                file.write(f"2026-01-01T00:00:00Z stdout F {lines[-1]}\n")
            return alloy.metric_sum("otelcol_receiver_refused_log_records_total") > 0

        eventually(is_refused)
        self.assertEqual(alloy.stop(), 0)
        alloy.config_path.write_text(alloy.config_path.read_text().replace("2MiB", "2GiB"))
        alloy.start()
        eventually(lambda: not self.sink.missing(lines))
        self.assertEqual(self.sink.repeated(), {})


if __name__ == "__main__":
    unittest.main()
