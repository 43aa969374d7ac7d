"""Tests that what is known about a file stays with the file, whichever component reads it and whatever it is called."""
import collections
import ctypes
import itertools
import subprocess
import time
import unittest

from log_sink import LogSink
from peers import Alloy, Story, eventually

OUTPUTS = """
otelcol.exporter.loki "sink" { forward_to = [loki.write.sink.receiver] }
loki.write "sink" {
  endpoint {
    url        = "%s"
    batch_wait = "20ms"
  }
}
"""
HOLDER = """loki.process "hold" {
  forward_to = [loki.write.sink.receiver]
  stage.multiline {
    firstline     = "."
    max_wait_time = "1h"
  }
}
"""
ROTATIONS = ("mv app.log {0}", "cp app.log {0}; : > app.log", "mv app.log {0}; gzip {0}",
             "cp app.log {0}; : > app.log; gzip {0}")


class WithLogs(Story):
    """Has a folder of logs, and knows which lines have to arrive."""

    def setUp(self):
        super().setUp()
        self.logs = self.folder / "logs"
        self.logs.mkdir()
        self.sink = self.enter(LogSink())
        self.expected = collections.Counter()
        self.numbers = itertools.count(1)

    def source(self, label, pattern="app.log", more=""):
        return f"""loki.source.file "{label}" {{
            targets    = [{{__path__ = "{self.logs}/{pattern}", job = "{label}"}}]
            forward_to = [loki.write.sink.receiver]
            file_match {{ enabled = true }}
            {more}
        }}\n"""

    def filelog(self, pattern="app.log", more=""):
        return f"""otelcol.receiver.filelog "f" {{
            include    = ["{self.logs}/{pattern}"]
            start_at   = "beginning"
            attributes = {{"loki.format" = "raw"}}
            output {{ logs = [otelcol.exporter.loki.sink.input] }}
            {more}
        }}\n"""

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config + OUTPUTS % self.sink.url, ["--stability.level=public-preview"]))
        self.check()

    def reload(self, config):
        self.assertEqual(self.alloy.reload(config + OUTPUTS % self.sink.url)[0], 200)

    def stop(self):
        self.assertEqual(self.alloy.stop(), 0)
        self.check()

    def shell(self, command, folder=""):
        """Runs the command so late that the times of files tell it from what came before."""
        (self.logs / folder).mkdir(exist_ok=True)
        subprocess.run(["sh", "-ec", "sleep 0.03; " + command], cwd=self.logs / folder, check=True)

    def write_many(self, name="app.log", count=200):
        """Writes enough lines that no other file is likely to begin alike."""
        lines = [f"line {next(self.numbers)}" for _ in range(count)]
        self.shell("printf '%s\\n' '" + "' '".join(lines) + f"' >> {name}")
        self.expected.update(lines)

    def check_after_search(self, name):
        """A new file is read after those that the same search or an earlier one has found."""
        for suffix in "ab":
            self.write(name + suffix)
            self.check()

    def write(self, name="app.log"):
        line = f"line {next(self.numbers)}"
        self.shell(f"echo {line} >> {name}")
        self.expected[line] += 1

    def check(self):
        def count():
            with self.sink.lock:
                return self.sink.lines.total()
        eventually(lambda: count() >= self.expected.total(), what="the lines")
        self.assertEqual(self.sink.lines, self.expected)


class KnownFiles(WithLogs):

    def test_a_renamed_component_goes_on_after_a_restart(self):
        (self.logs / "link").symlink_to("app.log")
        self.write()
        self.start(self.source("a"))
        for config in (self.source("b", more="tail_from_end = true"), self.filelog(), self.source("a")):
            self.stop()
            self.write()
            self.shell(f"mv app.log app.log-2026010{next(self.numbers)}")
            self.write()
            self.start(config)
        self.stop()
        self.write()
        self.start(self.source("c", "link"))
        self.stop()

    def test_a_renamed_component_without_logs_reads_what_was_rotated_during_the_stop(self):
        self.start(self.source("a"))
        self.stop()
        for number in (1, 2):
            self.write()
            self.shell(f"mv app.log app.log-2026010{number}")
        self.write()
        self.start(self.source("b"))

    def test_the_first_start_outlives_a_component_that_finds_no_log(self):
        self.start(self.source("a"))
        self.stop()
        self.write()
        self.shell("mv app.log app.log-20260101")
        unread, self.expected = self.expected, collections.Counter()
        self.start(self.source("b"))
        self.stop()
        self.expected = unread
        self.write()
        self.start(self.source("c"))

    def hold_a_line(self):
        """Starts a source whose last line waits in a stage, and returns it."""
        source = self.source("a", "held.log").replace("loki.write.sink", "loki.process.hold")
        self.shell("printf 'passed\\nheld\\n' > held.log")
        self.expected["passed"] = 1
        self.start(source + HOLDER)
        self.expected["held"] = 1
        return source

    def test_a_new_log_is_read_whole_while_a_renamed_component_has_lines_under_way(self):
        self.hold_a_line()
        self.write()
        self.reload(self.source("b", "*.log", "tail_from_end = true") + HOLDER)
        self.check()

    def test_a_component_that_returns_at_once_repeats_no_line_that_is_under_way(self):
        source = self.hold_a_line()
        self.reload(HOLDER)
        self.reload(source.replace("loki.process.hold", "loki.write.sink") + HOLDER)
        self.write("held.log")
        self.check()
        self.stop()

    def test_a_file_moves_between_components_by_reloads(self):
        module = 'declare "m" {\nargument "to" { }\n%s}\nm "m" { to = loki.write.sink.receiver }' % self.source("a").replace(
            "loki.write.sink.receiver", "argument.to.value")
        first, second = self.source("a") + self.source("b", "none"), self.source("a", "none") + self.source("b")
        self.write()
        self.start(first)
        for config in (second, first, module, self.filelog(), self.source("a")):
            self.write()
            self.reload(config)
            self.write()
            self.check()
        self.stop()

    def test_a_second_reader_gets_the_whole_file_and_both_can_be_renamed(self):
        self.write()
        self.start(self.source("a"))
        self.reload(self.source("a") + self.source("b"))
        self.expected["line 1"] += 1
        self.check()
        self.stop()
        self.write()
        self.expected["line 2"] += 1
        self.start(self.source("c") + self.source("d"))
        self.stop()

    def test_a_position_of_grafana_alloy_is_found_under_another_name(self):
        self.shell("echo sent > app.log")
        positions = self.folder / "storage/loki.source.file.old/positions.yml"
        positions.parent.mkdir(parents=True)
        positions.write_text(f"positions:\n  ? path: {self.logs}/app.log\n    labels: '{{}}'\n  : '5'\n")
        self.write()
        self.start(self.source("new"))

    def test_logs_of_which_grafana_alloy_has_read_nothing_keep_their_rotated_files(self):
        positions = self.folder / "storage/loki.source.file.a/positions.yml"
        positions.parent.mkdir(parents=True)
        text = "positions:\n"
        for number in range(len(ROTATIONS)):
            self.shell("echo sent > app.log.2; sleep 0.03; touch app.log; sleep 0.03", f"empty{number}")
            text += f"""  ? path: {self.logs}/empty{number}/app.log\n    labels: '{{job="a"}}'\n  : '0'\n"""
        positions.write_text(text)
        for (number, rotation), kind in itertools.product(enumerate(ROTATIONS), ("new", "empty")):
            self.shell("true", f"{kind}{number}")
            self.write(f"{kind}{number}/app.log")
            self.shell(rotation.format("app.log.1"), f"{kind}{number}")
            self.write(f"{kind}{number}/app.log")
        self.start(self.source("a", "*/app.log"))
        self.stop()

    def test_the_deleted_runs_of_a_container_count_if_it_began_during_a_stop(self):
        def start_beside(pod):
            self.shell(f"mkdir -p pods/n_{pod}_1/c")
            for run in 2, 3:
                self.write(f"pods/n_{pod}_1/c/{run}.log")
            self.shell("true")
            self.start(self.source("a", "pods/*/*/*.log"))
            vanished = self.alloy.metric_sum("loki_source_file_vanished_files_total")
            self.stop()
            return vanished

        self.assertEqual([start_beside("old"), start_beside("new")], [0, 2])

    def test_a_quiet_file_stays_with_its_reader(self):
        first = f"""local.file_match "m" {{
              path_targets      = [{{__path__ = "{self.logs}/*"}}]
              ignore_older_than = "1h"
              sync_period       = "100ms"
            }}
            loki.source.file "a" {{
              targets    = local.file_match.m.targets
              forward_to = [loki.write.sink.receiver]
            }}\n"""
        self.write()
        self.start(first)
        self.shell("touch -d '2 hours ago' app.log")
        eventually(lambda: self.alloy.metric_sum("loki_source_file_files_active_total") == 0)
        self.reload(first + self.source("b"))
        self.expected["line 1"] += 1
        self.check()

    def test_tail_from_end_keeps_the_lines_that_end_a_silence(self):
        search = 'ignore_older_than = "1h"\nsync_period = "100ms"\n'
        own_search = self.source("a", "a*", "tail_from_end = true").replace("{ enabled", "{\n" + search + "enabled").replace("true }", "true\n}")
        self.shell("echo old | tee a1 a2 a4 a5 b1 b2 > b4; touch -d '2 hours ago' *; touch a3 b3")
        self.start(own_search + f"""local.file_match "m" {{\npath_targets = [{{__path__ = "{self.logs}/b*"}}]\n{search}}}
            loki.source.file "b" {{
              targets       = local.file_match.m.targets
              tail_from_end = true
              forward_to    = [loki.write.sink.receiver]
            }}\n""")
        eventually(lambda: self.alloy.metric_sum("loki_source_file_files_active_total") == 2, what="both searches")
        for name in "ab":
            self.write(name + "1")
            self.shell(f"echo {name} > {name}2")
            self.expected[name] += 1
        self.check()
        self.stop()
        self.shell(": > a5")
        for name in "a4", "a5", "b4":
            self.write(name)
        self.alloy.start()
        self.check()

    def test_the_ends_of_quiet_logs_that_an_earlier_version_has_stored_count(self):
        hashes = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
        hashes.restype = ctypes.c_uint64

        def hash_of(text):
            return hashes(text.encode(), ctypes.c_size_t(len(text)))

        self.shell("echo old | tee a.log > b.log")
        self.write("a.log")
        self.write("b.log")
        for component, name in ("loki.source.file.a", "a.log"), ("otelcol.receiver.filelog.f", "b.log"):
            stored = self.folder / "storage" / component / "quiet_files"
            stored.parent.mkdir(parents=True)
            stored.write_text(f"{hash_of(str(self.logs / name))} 4 {hash_of('old' + chr(10)) & ~0x7ff | 4}\n")
        self.start(self.source("a", "a.log", "tail_from_end = true") + self.filelog("b.log").replace("beginning", "end"))
        self.stop()
        self.assertEqual(list(self.folder.glob("storage/*/quiet_files")), [])

    def test_a_log_that_is_compressed_under_its_own_name_is_read_to_its_end(self):
        self.write()
        self.start(self.source("a", "*.log"))
        self.stop()
        self.write()
        self.shell("gzip app.log")
        self.start(self.source("a", "*.log"))

    def test_an_archive_of_a_worker_with_the_same_banner_proves_nothing(self):
        self.shell("echo banner > app.log; printf 'banner\\nforeign\\n' | gzip > app-2.log.gz")
        self.expected["banner"] += 1
        self.start(self.source("a"))
        self.stop()
        self.shell("mv app.log app.log.1; echo foreign > app-3.log")
        self.write()
        self.start(self.source("a"))
        self.stop()

    def test_an_archive_that_is_unpacked_during_a_stop_is_read_once(self):
        self.write()
        self.start(self.source("a"))
        for day, unpack in enumerate(("gunzip {0}.gz", "gunzip -k {0}.gz", "gunzip {0}.gz; cp -p {0} app.log.old"), 1):
            self.stop()
            for name in (f"app.log-2026010{day}01", f"app.log-2026010{day}02"):
                self.write()
                self.shell(f"mv app.log {name}; : > app.log; gzip {name}")
            self.write()
            self.shell(unpack.format(name))
            self.start(self.source("a"))
        self.stop()

    def test_an_archive_that_was_read_is_not_read_again_when_it_is_unpacked(self):
        for name in ("app.log.2", "app-20260101.log"):
            self.write_many(name)
            self.shell(f"gzip {name}")
        self.write()
        self.start(self.filelog("app*", 'compression = "auto"'))
        self.stop()
        self.shell("gunzip app.log.2.gz; gunzip -k app-20260101.log.gz")
        self.start(self.filelog("app*", 'compression = "auto"'))
        self.check_after_search("app_")
        self.stop()

    def test_a_backup_within_the_pattern_only_adds_what_its_log_has_lost(self):
        self.write_many()
        self.start(self.source("a", "app.log*"))
        self.shell("cp -p app.log app.log.bak")
        self.check_after_search("app.log_1")
        self.stop()
        self.write_many()
        self.shell("cp app.log app.log.save; : > app.log")
        self.start(self.source("a", "app.log*"))
        self.check_after_search("app.log_2")
        self.stop()

    def test_a_copy_under_any_longer_name_is_known_by_its_text(self):
        self.write_many()
        self.start(self.source("a", "*"))
        self.shell("cp app.log app.log_bak; cp app.log app.bak")
        # A file that is born with the last lines of a log may be a second log with the same lines.
        eventually(lambda: time.time() > (self.logs / "app.log").stat().st_mtime + 1.1)
        self.shell("cp app.log app-backup.log; cp app.log 'app (copy).log'; cp app.log app.log.before-upgrade; cp -p app.log .app.log.XyZab")
        self.check_after_search("other")
        self.stop()

    def test_a_mirror_gets_the_rest_of_its_log_from_the_archive(self):
        self.shell("mkdir source")
        self.write_many("source/app.log")
        self.shell("cp -p source/app.log .new; mv .new app.log")
        self.start(self.source("a"))
        for _ in range(2):
            self.write_many("source/app.log")
            self.shell("mv source/app.log source/app.log.1; gzip -f source/app.log.1")
            self.write_many("source/app.log")
            self.shell("for name in app.log app.log.1.gz; do cp -p source/$name .new; mv .new $name; sleep 0.3; done")
            self.check()
        self.stop()

    def test_a_second_log_with_the_same_lines_is_no_copy(self):
        self.start(self.source("a", "*"))
        self.shell("seq 1 20000 | tee app.log > app-audit.log")
        self.expected.update({str(number): 2 for number in range(1, 20001)})
        self.check()
        self.stop()

    def test_a_pattern_that_excludes_a_log_leaves_its_rotated_files_to_its_target(self):
        others = f'{{__path__ = "{self.logs}/*", __path_exclude__ = "{self.logs}/app.log", job = "other"}}'
        config = self.source("a").replace("}]", f"}}, {others}]")
        self.write()
        self.start(config)
        for number, rotation in enumerate(ROTATIONS[:2] * 2, 1):
            self.shell(rotation.format(f"app-2026-01-0{number}.log"))
            self.write()
            self.check()
        self.check_after_search("first.log")
        self.stop()
        for number, rotation in enumerate(ROTATIONS[:2] * 2, 5):
            self.write()
            self.shell(rotation.format(f"app-2026-01-0{number}.log"))
            self.write()
        self.start(config)
        self.check_after_search("second.log")
        self.stop()
        self.assertEqual([labels for labels in self.sink.labels if "/app" in str(labels) and "other" in str(labels)], [])

    def test_archives_of_lines_that_were_read_stay_out_when_compression_is_turned_on(self):
        self.write_many()
        self.start(self.filelog("app.log*"))
        self.shell("mv app.log app.log.1; : > app.log; gzip app.log.1")
        self.check_after_search("app.log_1")
        self.stop()
        self.start(self.filelog("app.log*", 'compression = "auto"'))
        self.check_after_search("app.log_2")
        self.stop()

    def test_filelog_leaves_out_old_archives_when_it_starts_at_the_end(self):
        self.shell("echo old | gzip > app.log.1.gz")
        self.start(self.filelog("app.log*", 'compression = "auto"').replace('"beginning"', '"end"'))
        self.check_after_search("app.log_")
        self.stop()

    def test_overlapping_targets_each_get_the_files_that_were_rotated_during_a_stop(self):
        config = self.source("a").replace("}]", f'}}, {{__path__ = "{self.logs}/*", job = "all"}}]')
        self.write()
        self.expected["line 1"] += 1
        self.start(config)
        self.stop()
        for number in (2, 3):
            self.shell(f"mv app.log app.log-2026010{number}")
            self.write()
            self.expected[f"line {number}"] += 1
        self.start(config)
        self.stop()

    def test_positions_of_grafana_alloy_follow_rotated_files_that_were_renamed(self):
        self.shell("seq 1 300 > app.log.2; seq 1001 1100 > app.log.1; seq 2001 2050 > app.log")
        positions = self.folder / "storage/loki.source.file.a/positions.yml"
        positions.parent.mkdir(parents=True)
        positions.write_text("positions:\n" + "".join(
            f"  ? path: {log}\n    labels: '{{job=\"a\"}}'\n  : \"{log.stat().st_size}\"\n" for log in self.logs.iterdir()))
        self.write()
        self.shell("mv app.log.2 app.log.3; mv app.log.1 app.log.2; mv app.log app.log.1")
        self.write()
        self.start(self.source("a", "app.log*"))
        self.check_after_search("app.log_")
        self.stop()

    def test_a_position_of_grafana_alloy_says_nothing_about_other_labels_or_files(self):
        self.shell("seq 1001 1100 > app.log.2; seq 2001 2100 > app.log.1; : > app.log")
        positions = self.folder / "storage/loki.source.file.a/positions.yml"
        positions.parent.mkdir(parents=True)
        positions.write_text("positions:\n" + "".join(
            f"  ? path: {self.logs / name}\n    labels: '{{job=\"{job}\"}}'\n  : \"{position}\"\n"
            for name, job, position in (("app.log.2", "a", 500), ("app.log.1", "a", 0), ("app.log.1", "b", 500))))
        self.shell("chmod 640 app.log*")
        self.expected.update(map(str, range(2001, 2101)))
        self.start(self.source("a", "app.log*"))
        self.stop()

    def test_a_rotated_target_that_only_its_own_target_has_read_counts_as_vanished(self):
        self.write("app.log.1")
        self.write()
        self.start(self.source("a", "app.log*"))
        self.stop()
        self.shell("rm app.log.1")
        self.start(self.source("a", "app.log*"))
        eventually(lambda: self.alloy.metric_sum("loki_source_file_vanished_files_total") == 1)

    def test_an_exclusion_takes_no_rotated_file_from_a_third_target(self):
        others = (f'{{__path__ = "{self.logs}/*.log", __path_exclude__ = "{self.logs}/app.log", job = "other"}}, '
                  f'{{__path__ = "{self.logs}/app.log.*", job = "archive"}}')
        self.write()
        self.start(self.source("a").replace("}]", f"}}, {others}]"))
        self.shell("mv app.log app.log.1; : > app.log")
        self.expected["line 1"] += 1
        self.check()
        self.stop()

    def test_a_rotated_target_that_is_compressed_away_raises_no_alarm(self, name="app.log.%d"):
        self.write()
        self.start(self.source("a", "app*"))
        self.shell(f"mv app.log {name % 1}")
        self.write()
        self.check_after_search("app.log_")
        self.stop()
        self.shell(f"mv {name % 1} {name % 2}; gzip {name % 2}; mv app.log {name % 1}")
        self.write()
        self.start(self.source("a", "app*"))
        self.stop()
        self.assertNotRegex(self.alloy.log(), "level=(warn|error)")

    def test_it_raises_none_if_its_name_needs_proof(self):
        self.test_a_rotated_target_that_is_compressed_away_raises_no_alarm("app.%d.log")

    def test_a_header_and_the_numbers_of_records_belong_to_their_file(self):
        config = self.filelog("*/app.log", """include_file_record_number = true
            header {
              pattern            = "^#"
              metadata_operators = [{type = "regex_parser", regex = "#(?P<h>.*)"}]
            }
            operators = [{type = "add", field = "body",
                          value = `EXPR(body + attributes.h + string(attributes["log.file.record_number"]))`}]""")
        for i in range(len(ROTATIONS)):
            self.shell(f"printf '#A\\n{i}\\n\\n{i}\\n' > app.log", str(i))
            self.expected.update([f"{i}A1", f"{i}A3"])
        late = self.enter(open(self.logs / "0/app.log", "a", 1))
        self.start(config)
        self.stop()
        for i, rotation in enumerate(ROTATIONS):
            self.shell(f"echo {i} >> app.log; {rotation.format('app.log.1')}; printf '#B\\n{i}\\n' > app.log", str(i))
            self.expected.update([f"{i}A4", f"{i}B1"])
        self.start(config)
        self.reload(config.replace("^#", "^[#]"))
        late.write("late\n")
        self.shell("echo new >> 0/app.log")
        self.expected.update(["lateA5", "newB2"])
        self.check()

    def test_each_run_of_a_job_that_always_prints_the_same_arrives(self):
        def run_jobs(rotations):
            for i, rotation in enumerate(rotations):
                rotation = rotation.format(f"app.log-2026010{next(self.numbers)}").replace("gzip", "sleep 0.03; gzip")
                self.shell(f"{rotation}; sleep 0.03; echo job {i} is done >> app.log", str(i))
                self.expected[f"job {i} is done"] += 1

        run_jobs(["true"] * len(ROTATIONS))
        for runs in (0, 3, 2, 0):
            for _ in range(runs):
                run_jobs(ROTATIONS)
            self.start(self.source("a", "*/app.log"))
            self.stop()

    def test_logs_that_have_only_the_same_header_hide_no_rotation(self):
        self.shell("echo header > a.log; cp a.log b.log")
        self.expected["header"] += 1
        self.start(self.filelog("*.log"))
        self.stop()
        for name in ("a.log", "b.log"):
            self.write(name)
            self.shell(f"mv {name} {name}.1; sleep 0.03; echo header > {name}")
        self.expected["header"] += 3
        self.start(self.filelog("*.log"))

    def test_a_record_stays_open_when_only_the_search_for_files_changes(self):
        more = 'force_flush_period = "1h"\nmultiline { line_start_pattern = "^#" }\n'
        self.shell("printf '#a\\n#b\\n' > app.log")
        self.expected["#a"] += 1
        self.start(self.filelog(more=more))
        self.reload(self.filelog("*.log", more + 'poll_interval = "100ms"'))
        self.shell("printf 'more\\n#c\\n' >> app.log")
        self.expected["#b\nmore"] += 1
        self.check()

    def test_a_file_that_no_longer_ranks_first_is_read_to_its_end(self):
        config = self.filelog("*.log", """ordering_criteria {
              regex = `(?P<day>\\d+)[.]log$`
              sort_by {
                sort_type = "numeric"
                regex_key = "day"
              }
            }""")
        self.write("1.log")
        self.start(config)
        self.stop()
        self.write("1.log")
        self.write("2.log")
        self.start(config)

    def test_each_of_several_logs_with_the_same_text_is_read(self):
        def write(line, names):
            self.shell(f"echo {line} | tee -a {names} > /dev/null")
            self.expected[line] += 2 * len(names.split())  # Both components read it.

        write("old" * 400, "app.log app-2.log syslog.log")
        self.shell("sleep 1.1")  # A copy is written faster.
        write("newer", "app.log app-2.log syslog.log")
        self.start(self.filelog("*") + self.source("a", "*.log"))
        write("done", "first.log second.log third.log")
        self.shell("cp -p syslog.log ../saved; mv ../saved .")
        eventually(lambda: "while it is a copy" in self.alloy.log(), what="the search that finds the copy")
        self.check()
        self.stop()


class ChangedItem(WithLogs):

    def test_the_first_child_of_a_foreach_leaves_its_log_to_its_successor(self):
        def config(item):
            return f'foreach "e" {{\ncollection = ["{item}"]\nvar = "item"\ntemplate {{\n{self.source("f")}}}\n}}\n' + OUTPUTS % self.sink.url

        self.write()
        self.alloy = self.enter(Alloy(self.folder, config("first"), ["--stability.level=experimental"]))
        self.check()
        self.assertEqual(self.alloy.reload(config("second"))[0], 200)
        self.write()
        self.check()
        listing = subprocess.run(["ls", "-l", f"/proc/{self.alloy.child.pid}/fd"], capture_output=True, text=True).stdout
        self.assertIn("foreach_second", listing)
        self.assertNotIn("foreach_first", listing)


class NumberedParts(WithLogs):

    def test_parts_that_are_written_under_rotated_names_and_then_compressed(self):
        self.start(self.source("f", "app.log*"))
        parts = ["app.log", "app.log.1", "app.log.2", "app.log.3"]
        self.write_many(parts[0])
        for finished, part in zip(parts, parts[1:]):
            self.check()
            self.write_many(part)
            self.check()
            self.shell(f"gzip < {finished} > {finished}.gz; rm {finished}")
        self.check_after_search("app.log.x")
        self.stop()
        self.alloy.start()
        self.check_after_search("app.log.y")
        self.stop()


class OldTimes(WithLogs):

    def test_tail_from_end_keeps_what_a_log_gets_while_it_may_be_a_copy_of_its_neighbour(self):
        self.shell("touch app.log app-2.log")
        self.start(self.source("f", "*.log", "tail_from_end = true"))
        self.check_after_search_of_logs("first")
        self.write("app-2.log")
        self.check()

    def test_tail_from_end_skips_an_old_log_that_is_restored(self):
        self.start(self.source("f", "*.log", "tail_from_end = true"))
        self.check_after_search_of_logs("first")
        self.shell("echo old > draft; touch -d '30 days ago' draft; mv draft old.log")
        self.check_after_search_of_logs("second")
        self.stop()

    def test_the_rotated_file_is_read_while_its_empty_successor_is_left_out_for_its_age(self):
        with open(self.logs / "app.log", "a", buffering=1) as writer:
            self.start(f"""local.file_match "m" {{
                path_targets      = [{{__path__ = "{self.logs}/*.log"}}]
                sync_period       = "100ms"
                ignore_older_than = "1h"
            }}
            loki.source.file "f" {{
                targets    = local.file_match.m.targets
                forward_to = [loki.write.sink.receiver]
            }}""")
            self.write()
            self.check()
            self.shell("mv app.log app.log.1; touch app.log")
            self.check_after_search_of_logs("first")
            self.shell("touch -d '2 hours ago' app.log")
            self.check_after_search_of_logs("second")
            writer.write("late\n")
            self.expected["late"] += 1
            self.check()

    def check_after_search_of_logs(self, name):
        for suffix in "ab":
            self.write(f"{name}-{suffix}.log")
            self.check()


if __name__ == "__main__":
    unittest.main()
