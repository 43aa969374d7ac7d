"""Runs a component of every type, and tests that a refused reload can't be told from no reload.

The blocks are the examples of the manual. stores_test.py does the same for stores that have a backlog."""
import itertools
import pathlib
import re
import time
import unittest

from manual_examples import ENDS, ManualExamples
from peers import Alloy, eventually
from refusals_test import FLAGS, PAGES

# These are written on a timer even without data, so only their disappearance is a trace.
TIMED = r"/(otelcol.receiver.awscloudwatch|prometheus.budget|prometheus.aggregate|loki.source.cloudflare).walked|walked/read_marks$"


class RegistryWalk(ManualExamples):
    def seen(self):
        """Returns what can be seen from outside, apart from the news of the refusal itself."""
        found = {str(path): path.is_file() and (re.search(TIMED, str(path)) is not None or path.read_bytes())
                 for top in (self.alloy.storage, self.folder / "machine") for path in top.rglob("*")}
        for kind in self.kinds:
            shown = self.alloy.component(f"{kind}.walked")
            found[kind] = shown["arguments"], shown["exports"]
        for table in pathlib.Path("/proc/net").glob("[tu][cd]p*"):
            rows = [row.split() for row in table.read_text().splitlines()[1:]]
            found[table.name] = {(row[1], row[9]) for row in rows if row[2].endswith(":0000")}  # The address and the socket.
        found["log"] = len(re.findall(r"node evaluation|node exited|component_id=\S*renamed", self.alloy.log()))
        return found

    def refuse_reloads(self, text):
        """Each phase refuses the removal, the renaming and two changes of all components. A change may also fail by itself."""
        other_values = re.sub(r'\d(?=[a-z]*"?$)', "7", text, flags=re.M).replace(".end.", ".other_end.")
        renamed = text.replace('"walked"', '"renamed"')
        failures = {"}": "expected", 'no.such "x" { }': "no.such", 'local.file "x" { filename = 1 + true }': "should be",
                    'local.file "x" { }': "filename", f'local.file "x" {{ filename = "{self.folder}/none" }}': "/none",
                    f'loki.source.api "x" {{\nhttp {{ listen_port = {self.alloy.port} }}\nforward_to = []\n}}': "api.x.*in use",
                    'http {\ntls {\ncert_file = "/none"\nkey_file = "/none"\n}\n}': "/none"}
        for change, (failure, reason) in itertools.product(("", renamed, other_values, other_values.replace('"\n', 'x"\n')), failures.items()):
            status, answer = self.alloy.reload(f"{failure}\n{ENDS}{change}")
            self.assertEqual(status, 400, answer)
            if change in ("", renamed):
                self.assertRegex(answer, reason)
        self.assertEqual(self.alloy.reload(ENDS + text.replace('"walked" {', '"walked" {\nunknown = 1\n'))[0], 400)

    def test_a_refused_reload_leaves_no_trace(self):
        if self.has_run_alone():
            return
        pages = sorted(PAGES.glob("*.*.md"))
        self.kinds, text, wrap = [page.stem for page in pages], "".join(map(self.example_of, pages)), self.environment()
        self.assertGreater(len(pages), 200)
        # No event says that every component has finished starting. Unlike a trace, what is left of that goes with a longer pause.
        for pause in (1, 10, 60):
            with Alloy(self.folder, ENDS + text, FLAGS, storage=f"storage_{pause}", wrap=wrap) as self.alloy:
                time.sleep(pause)
                before = self.seen()
                self.refuse_reloads(text)
                after = self.seen()
            traces = [key for key in before | after
                      if before.get(key) != after.get(key) and (key not in after or not re.search(TIMED, key))]
            if not traces:
                break
        self.assertEqual(traces, [])

    def test_a_failing_name_server_holds_up_no_stop(self):
        if self.has_run_alone():
            return
        text = "".join(map(self.example_of, sorted(PAGES.glob("*.*.md"))))
        alloy = self.enter(Alloy(self.folder, ENDS + text, FLAGS, wrap=self.environment()))
        # Its library would go on asking for half a minute, and then report that in other words.
        eventually(lambda: "lookup db.example.com" in alloy.component("database_observability.mysql.walked")["health"]["message"])
        self.assertEqual(alloy.stop(), 0)


if __name__ == "__main__":
    unittest.main()
