"""Reads files made by systemd-journal-remote: each entry arrives once, also after a restart."""
import pathlib
import subprocess
import time
import unittest

from log_sink import LogSink
from peers import Alloy, Story, eventually
from slow_value import SlowValue

REMOTE = pathlib.Path("/lib/systemd/systemd-journal-remote")
CONFIG = """
loki.relabel "rules" {{
  forward_to = []

  rule {{
    source_labels = ["__journal__systemd_unit", "__journal_priority_keyword"]
    separator     = "/"
    target_label  = "unit"
  }}
}}

loki.source.journal "j" {{
  path          = "{folder}/journal"
  matches       = "_SYSTEMD_UNIT=a.service"
  relabel_rules = loki.relabel.rules.rules
  labels        = {{origin = "e2e"}}
  forward_to    = [loki.write.sink.receiver]
}}

loki.write "sink" {{
  endpoint {{
    url        = "{url}"
    batch_wait = "100ms"
  }}
}}
"""


class Journal(Story):

    def setUp(self):
        super().setUp()
        (self.folder / "journal").mkdir()
        self.written = 0

    def write(self, *messages, unit="a.service"):
        """Adds a journal file with these messages, all of one microsecond."""
        stamp = int(time.time() * 1e6) - 1_000_000 + self.written
        entries = []
        for i, message in enumerate(messages):
            self.written += 1
            entries.append(f"__REALTIME_TIMESTAMP={stamp}\n__MONOTONIC_TIMESTAMP={self.written}\n"
                           f"_BOOT_ID=0123456789abcdef0123456789abcdef\n_SYSTEMD_UNIT={unit}\n"
                           f"PRIORITY=4\nMESSAGE={message}\n\n")
        export = self.folder / f"{self.written}.export"
        export.write_text("".join(entries))
        subprocess.run([REMOTE, f"--output={self.folder}/journal/{self.written}.journal", export],
                       check=True, capture_output=True)

    @unittest.skipUnless(REMOTE.exists(), "needs systemd-journal-remote")
    def test_entries_arrive_once_with_labels_made_by_rules(self):
        sink = self.enter(LogSink())
        self.write("one", "two")
        self.write("not this one", unit="b.service")
        alloy = self.enter(Alloy(self.folder, CONFIG.format(folder=self.folder, url=sink.url)))
        eventually(lambda: set(sink.lines) == {"one", "two"}, what="the first entries")
        self.assertEqual(sink.labels,
                         {'{job="loki.source.journal.j", origin="e2e", unit="a.service/warning"}'})
        self.write("three")
        eventually(lambda: "three" in sink.lines, what="an entry that is new")
        eventually(lambda: alloy.metric_sum("loki_source_journal_target_lines_total") == 3, what="its count")
        self.assertEqual(alloy.stop(), 0)
        self.write("four")
        alloy.start()
        eventually(lambda: "four" in sink.lines, what="an entry of the time between")
        self.assertEqual(sink.lines.total(), 4)
        self.assertEqual(alloy.stop(), 0)

    @unittest.skipUnless(REMOTE.exists(), "needs systemd-journal-remote")
    def test_entries_that_the_journal_has_removed_during_a_stop_are_a_gap(self):
        sink = self.enter(LogSink())
        self.write("one")
        alloy = self.enter(Alloy(self.folder, CONFIG.format(folder=self.folder, url=sink.url)))
        for line, gaps in (("two", 0), ("three", 1)):
            eventually(lambda: alloy.metric_sum("loki_source_journal_target_lines_total") == 1, what="an entry")
            self.assertEqual(alloy.stop(), 0)
            for file in (self.folder / "journal").iterdir() if gaps else ():
                file.unlink()
            self.write(line)
            alloy.start()
            eventually(lambda line=line: line in sink.lines, what="the next entry")
            self.assertEqual(alloy.metric_sum("loki_source_journal_log_gaps_total"), gaps)

    @unittest.skipUnless(REMOTE.exists(), "needs systemd-journal-remote")
    def test_a_renamed_source_goes_on_and_one_with_other_matches_begins_anew(self):
        sink = self.enter(LogSink())
        config = CONFIG.format(folder=self.folder, url=sink.url)
        self.write("other", unit="b.service")
        self.write("j")
        alloy = self.enter(Alloy(self.folder, config))
        eventually(lambda: "j" in sink.lines, what="the first entry")
        for number, label in enumerate("kjk"):
            self.assertEqual(alloy.reload(config.replace('journal "j"', f'journal "{label}"'))[0], 200)
            self.write(str(number))
            eventually(lambda: str(number) in sink.lines, what="the next entry")
        self.assertEqual(alloy.reload(config.replace('journal "j"', 'journal "b"').replace("a.service", "b.service"))[0], 200)
        eventually(lambda: "other" in sink.lines, what="the entry of the other unit")
        self.assertEqual(sink.lines.total(), 5)

    @unittest.skipUnless(REMOTE.exists(), "needs systemd-journal-remote")
    def test_a_renamed_source_takes_no_position_of_one_that_left_earlier(self):
        sink = self.enter(LogSink())
        config = CONFIG.format(folder=self.folder, url=sink.url)
        self.write("first")
        twin = f'loki.source.journal "twin" {{\npath = "{self.folder}/journal"\nmatches = "_SYSTEMD_UNIT=a.service"\nforward_to = []\n}}\n'
        alloy = self.enter(Alloy(self.folder, config + twin))
        eventually(lambda: (alloy.storage / "loki.source.journal.twin/positions.yml").exists(), what="the twin's position")
        self.assertEqual(alloy.reload(config)[0], 200)
        eventually(lambda: (alloy.storage / "loki.source.journal.twin/unowned").exists(), what="the twin to be missed")
        for line, text in (("second", config), ("third", config.replace('journal "j"', 'journal "k"'))):
            self.assertEqual(alloy.reload(text)[0], 200)
            self.write(line)
            eventually(lambda: line in sink.lines, what=line)
        self.assertEqual(sink.lines.total(), 3)

    @unittest.skipUnless(REMOTE.exists(), "needs systemd-journal-remote")
    def test_the_users_job_is_kept(self):
        sink = self.enter(LogSink())
        self.write("one")
        config = CONFIG.format(folder=self.folder, url=sink.url)
        config = config.replace('origin = "e2e"', 'job = "systemd-journal"')
        alloy = self.enter(Alloy(self.folder, config))
        eventually(lambda: "one" in sink.lines, what="the entry")
        self.assertEqual(sink.labels, {'{job="systemd-journal", unit="a.service/warning"}'})
        self.assertEqual(alloy.stop(), 0)

    @unittest.skipUnless(REMOTE.exists(), "needs systemd-journal-remote")
    def test_a_reload_gives_no_entry_of_the_former_unit_to_the_next_tenant(self):
        sinks = {team: self.enter(LogSink()) for team in "ab"}
        slow = self.enter(SlowValue(lambda: self.write("during the reload")))

        def config(team):
            text = CONFIG.format(folder=self.folder, url=sinks[team].url).replace("batch_wait", f'tenant_id = "{team}"\nbatch_wait')
            return (text.replace('a.service"', f'" + {slow.CONTENT}')
                    + slow.config(f"{team}.service", after="loki.write.sink.receiver"))
        self.write("of a")
        alloy = self.enter(Alloy(self.folder, config("a")))
        eventually(lambda: "of a" in sinks["a"].lines, what="the first entry")
        self.assertEqual(alloy.reload(config("b"))[0], 200)
        self.write("of b", unit="b.service")
        eventually(lambda: "of b" in sinks["b"].lines, what="the entry of the next unit")
        self.assertEqual(set(sinks["b"].lines), {"of b"})


if __name__ == "__main__":
    unittest.main()
