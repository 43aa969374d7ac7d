"""Tests logs that are copied, rewritten or given to another tenant's source, so that no rename shows what has happened."""
import signal
import time
import unittest

import known_files_test
from peers import eventually

TENANT = """loki.process "{0}" {{
  forward_to = [loki.write.sink.receiver]
  stage.multiline {{
    firstline     = "."
    max_wait_time = "2s"
  }}
  stage.tenant {{ value = "{0}" }}
}}
"""
SHIFT = "for n in 3 2 1; do for e in '' .gz; do [ ! -e app.log.$n$e ] || mv app.log.$n$e app.log.$((n + 1))$e; done; done; "


class ChangedLogs(known_files_test.WithLogs):

    def rotate(self, command):
        self.shell(SHIFT + command)

    def test_copies_repeat_nothing_after_their_log_has_been_rotated(self):
        self.write_many()
        self.start(self.source("a", "app.log*"))
        self.stop()
        for command in "cp app.log app.log.1", "cp app.log app.log.1", "mv app.log app.log.1":
            self.write_many()
            self.rotate(command)
        self.write()
        self.alloy.start()
        self.check_after_search("app.log-")
        self.stop()

    def test_a_file_that_is_copied_after_its_rename_is_read_once(self):
        self.write()
        self.start(self.source("a", "app.log*"))
        rename_and_copy = ("[ ! -e app.log.2 ] || gzip app.log.2; mv app.log app.tmp; : > app.log; sleep 0.03; "
                           "cp app.tmp app.log.1; rm app.tmp")
        for _ in range(2):
            self.stop()
            self.rotate(rename_and_copy)
            self.write_many()
            self.rotate(rename_and_copy)
            self.alloy.start()
            self.check_after_search("app.log-")
        self.write()
        self.check()
        self.assertEqual(self.alloy.metric_sum("loki_source_file_vanished_files_total"), 0)
        self.stop()

    def test_a_copy_is_found_although_the_one_before_it_is_compressed_later(self):
        self.write()
        self.start(self.source("a"))
        self.stop()
        for _ in range(2):
            self.write()
            self.rotate("cp app.log app.log.1; : > app.log")
        self.shell("gzip < app.log.2 > app.log.2.gz; rm app.log.2")
        self.write()
        self.alloy.start()
        self.check()

    def test_the_copy_of_a_quiet_log_waits_for_the_search_that_finds_the_log(self):
        self.shell("echo old > app.log; touch -d '2 hours ago' app.log; : > app.log.1")
        search = '{\nenabled = true\nsync_period = "3s"\nignore_older_than = "1h"\n}'
        self.start(self.source("a", "app.log*", "tail_from_end = true").replace("{ enabled = true }", search))
        self.check_after_search("app.log-")
        self.write()
        self.shell("cp app.log ../copy; mv ../copy app.log.1")
        self.write()
        self.check()
        self.check_after_search("app.log-")

    def test_an_old_file_that_the_first_search_misses_in_a_rotation_stays_old(self):
        self.shell("echo old > ../hidden; echo newer > app.log; sleep 0.05")
        self.start(self.filelog("app.log*").replace("beginning", "end"))
        eventually(lambda: self.alloy.metric_sum("otelcol_fileconsumer_open_files") == 1)
        self.shell("mv ../hidden app.log.2")
        self.check_after_search("app.log-")
        self.stop()

    def test_files_that_a_rotation_deletes_while_the_process_is_frozen_are_counted(self):
        for name in "kept.log", "pruned.log", "removed.log":
            self.write(name)
        self.start(self.source("a", "*.log"))
        self.alloy.child.send_signal(signal.SIGSTOP)
        self.shell("mv kept.log kept.log.1; gzip kept.log.1; rm removed.log; mv pruned.log pruned.log.1; "
                   "echo lost > pruned.log; mv pruned.log pruned.log.1; rm pruned.log.1")
        time.sleep(2.1)  # A shorter time counts as no pause.
        for name in "kept.log", "pruned.log", "removed.log":
            self.write(name)
        self.alloy.child.send_signal(signal.SIGCONT)
        self.check()
        self.assertEqual(self.alloy.metric_sum("loki_source_file_vanished_files_total"), 1)

    def test_the_rotated_files_of_a_neighbour_with_a_shorter_name_are_no_loss(self):
        self.write()
        self.start(self.source("a"))
        self.stop()
        self.shell("echo other > app; mv app app.1; gzip app.1; echo other > app; rm app.log")
        self.write()
        self.alloy.start()
        self.check()
        self.assertEqual(self.alloy.metric_sum("loki_source_file_lost_bytes_total"), 0)

    def test_utf_16_keeps_its_byte_order_after_a_truncation(self):
        def write(text):
            with open(self.logs / "app.log", "ab") as file:
                file.write(f"{text}\n".encode("utf-16-le"))
            self.expected[text.lstrip("\ufeff")] += 1

        write("\ufeffone")
        self.start(self.source("a", more='encoding = "UTF-16"'))
        self.shell("cp app.log app.log.1; : > app.log")
        write("two")
        self.check()
        self.stop()
        write("three")
        self.alloy.start()
        self.check()

    def test_a_large_log_that_is_rewritten_with_the_same_size_and_ends_is_read_again(self):
        def rewrite(run):
            lines = [f"result {run if number == 9000 else 0} of step {number}" for number in range(10000)]
            self.shell("true")
            with open(self.logs / "app.log", "r+") as file:
                file.write("".join(line + "\n" for line in lines))
            self.expected.update(lines)

        self.shell(": > app.log")
        rewrite(1)
        self.start(self.source("a"))
        self.shell("touch app.log")
        rewrite(2)
        self.check()
        self.stop()
        rewrite(3)
        self.alloy.start()
        self.check()
        self.shell("touch app.log")
        self.stop()
        self.alloy.start()
        self.write()
        self.check()

    def test_sources_that_swap_their_names_repeat_no_open_block(self):
        def config(names):
            return "".join(self.source(name, tenant).replace("loki.write.sink", f"loki.process.{tenant}") + TENANT.format(tenant)
                           for name, tenant in zip(names, ("red", "blue")))

        self.start(config("ab"))
        for names in "ba", "ab":
            for tenant in "red", "blue":
                self.write_many(tenant, 2)
            eventually(lambda: len(self.sink.lines) >= len(self.expected) - 2, step=0.01, what="all but the open blocks")
            self.reload(config(names))
            for tenant in "red", "blue":
                self.write(tenant)
            eventually(lambda: not self.sink.missing(self.expected), what="the lines")
            self.check()
        self.assertEqual(self.alloy.metric_sum("loki_source_file_vanished_files_total"), 0)
        self.stop()

    def test_a_busy_log_that_a_reload_gives_to_another_source_is_given_up(self):
        def matched(name, pattern, to):
            return (f'local.file_match "{name}" {{ path_targets = [{{__path__ = "{self.logs}/{pattern}"}}] }}\n'
                    f'loki.source.file "{name}" {{\ntargets = local.file_match.{name}.targets\nforward_to = [{to}.receiver]\n}}\n')

        def write_new_file():
            number = next(self.numbers)
            self.shell(f"mv y.log y.log-{number}; echo line {number} > y.log")
            return number

        def is_given(number):
            with self.sink.lock:
                return f"given {number}" in self.sink.lines
        self.write("x.log")
        self.write("y.log")
        self.start(matched("a", "*.log", "loki.write.sink"))
        self.reload(matched("a", "x*.log", "loki.write.sink") + matched("b", "y.log", "loki.process.b") + """loki.process "b" {
            forward_to = [loki.write.sink.receiver]
            stage.replace {\nexpression = "(line)"\nreplace = "given"\n}
        }\n""")
        written = []
        eventually(lambda: written.append(write_new_file()) or any(map(is_given, written)), step=0.5, what="the second source")
        last = write_new_file()
        eventually(lambda: is_given(last), what="the last line")
        self.assertEqual(self.alloy.stop(), 0)
        self.assertNotIn(f"line {last}", self.sink.lines)


if __name__ == "__main__":
    unittest.main()
