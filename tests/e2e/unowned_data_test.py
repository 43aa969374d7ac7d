"""Replaces a writer while data waits in its queue, and lets a backend refuse data. The program reports the
folders, and `alloy tools storage` lists, shows, sends and deletes them."""
import json
import subprocess
import unittest

from log_sink import LogSink
from peers import ALLOY, Alloy, Story, eventually, http

CONFIG = """
loki.source.file "app" {{
  targets    = [{{"__path__" = "{folder}/app.log"}}]
  forward_to = [loki.write.{label}.receiver]
}}

local.file "url" {{
  filename = "{folder}/url"
}}

loki.write "{label}" {{
  endpoint {{
    url                = local.file.url.content
    tenant_id          = "{tenant}"
    batch_wait         = "50ms"
    min_backoff_period = "50ms"
    max_backoff_period = "200ms"
  }}
}}
"""
FOREACH = """
foreach "each" {{
  collection = ["größe"]
  var        = "item"

  template {{
{inside}
  }}
}}
"""
LINES = [f"line {i}" for i in range(50)]


class UnownedData(Story):

    def setUp(self):
        super().setUp()
        self.sink = self.enter(LogSink())
        self.sink.status = 503
        (self.folder / "url").write_text(self.sink.url)
        (self.folder / "app.log").write_text("\n".join(LINES) + "\n")

    def config(self, label, tenant=None):
        return CONFIG.format(folder=self.folder, label=label, tenant=tenant or label)

    def start(self, config):
        self.alloy = self.enter(Alloy(self.folder, config, args=["--stability.level=experimental"]))
        eventually(lambda: self.alloy.metric_sum("loki_write_queue_pending_entries") == 50, what="the lines to wait")

    def leave_lines_behind(self):
        self.start(self.config("old"))
        self.assertEqual(self.alloy.reload(self.config("new"))[0], 200)
        eventually(lambda: self.alloy.metric_sum("alloy_storage_unowned_items") == 50, what="the folder to be found")

    def tool(self, *arguments):
        ended = subprocess.run([ALLOY, "tools", "storage", *arguments, f"--storage.path={self.alloy.storage}"],
                               capture_output=True, text=True, timeout=200)
        return ended.returncode, ended.stdout + ended.stderr

    def test_it_is_reported_at_each_start_and_sent_while_the_program_runs(self):
        self.leave_lines_behind()
        self.assertRegex(self.alloy.log(), r"level=warn.*no longer exists.*loki\.write\.old.*items=50")
        self.assertEqual(self.alloy.stop(), 0)
        self.alloy.start()
        eventually(lambda: self.alloy.log().count("data waits in the folder") == 2, what="another warning")
        self.assertRegex(self.tool("list")[1], r"\| loki\.write\.old +\| +50 \| +\d+ \| gone")

        status, text = self.tool("send", "--through=loki.write.none", "loki.write.old", self.alloy.config_path)
        self.assertEqual((status, text), (1, "Error: the configuration has no component loki.write.none outside of modules\n"))
        self.sink.status = 204
        status, text = self.tool("send", "--through=loki.write.new", "loki.write.old", self.alloy.config_path)
        self.assertEqual(status, 0, text)
        self.assertEqual(dict(self.sink.lines), dict.fromkeys(LINES, 1))
        self.assertEqual([path.name for path in self.alloy.storage.iterdir() if "old" in path.name or "send" in path.name], [])

    def test_a_renamed_writer_with_the_same_destination_goes_on(self):
        self.start(self.config("old"))
        self.assertEqual(self.alloy.reload(self.config("new", tenant="old"))[0], 200)
        self.sink.status = 204
        eventually(lambda: not self.sink.missing(LINES), what="the lines to arrive")
        self.assertEqual(self.sink.repeated(), {})
        self.assertNotIn("no longer exists", self.alloy.log())

    def test_what_the_backend_refuses_is_not_deleted_by_send(self):
        self.leave_lines_behind()
        self.sink.status = 400
        status, text = self.tool("send", "--through=loki.write.new", "loki.write.old", self.alloy.config_path)
        self.assertEqual(status, 1, text)
        self.assertRegex(self.tool("list")[1], r"\| sending/\w+/refused/loki\.write\.new +\| +50 \|")

    def test_refused_lines_are_shown_and_sent_again(self):
        self.start(self.config("old"))
        self.sink.status = 400
        eventually(lambda: self.alloy.metric_sum("loki_write_dropped_entries_total") == 50, what="the refusal")
        [group] = json.loads(http(self.alloy.url("/api/v1/refused"))[1])["items"]
        self.assertEqual([group[key] for key in ("component", "tenant", "status", "items")], ["loki.write.old", "old", 400, 50])
        self.assertIn("line ", group["example"])
        self.assertRegex(self.tool("show", "refused/loki.write.old")[1], r'(?s)^50 .*tenant +"old".*400.*line \d')

        self.sink.status = 204
        status, text = self.tool("send", "--through=loki.write.old", "refused/loki.write.old", self.alloy.config_path)
        self.assertEqual(status, 0, text)
        self.assertEqual(dict(self.sink.lines), dict.fromkeys(LINES, 1))
        self.assertEqual(json.loads(http(self.alloy.url("/api/v1/refused"))[1])["total"], 0)

    def test_only_what_no_running_component_uses_can_be_deleted(self):
        self.leave_lines_behind()
        self.assertEqual(self.tool("delete", "loki.write.new"),
                         (1, "Error: loki.write.new belongs to a component that is running\n"))
        self.assertIn("there is no folder ..", self.tool("delete", "..")[1])
        self.assertEqual(self.tool("delete", "loki.write.old"), (0, "Deleted loki.write.old with 50 waiting items.\n"))
        self.assertFalse((self.alloy.storage / "loki.write.old").exists())

    def test_what_a_killed_send_has_left_belongs_to_no_component(self):
        self.leave_lines_behind()
        left = "sending/killed/loki.write.new"
        (self.alloy.storage / left).parent.mkdir(parents=True)
        (self.alloy.storage / "loki.write.old").rename(self.alloy.storage / left)
        (self.alloy.storage / left / "unowned").unlink(missing_ok=True)
        self.assertEqual(self.tool("delete", left), (0, f"Deleted {left} with 50 waiting items.\n"))

    def test_the_former_folder_of_a_foreach_item_is_taken_over(self):
        self.start(FOREACH.replace('"item"', '"item"\n  enable_metrics = true').format(inside=self.config("old")))
        self.assertEqual(self.alloy.stop(), 0)
        (self.folder / "app.log").write_text("")
        each = self.alloy.storage / "foreach.each"
        (each / "foreach_größe_1").rename(each / "foreach_gr__e_1")
        self.sink.status = 204
        self.alloy.start()
        eventually(lambda: not self.sink.missing(LINES), what="the lines to arrive")


if __name__ == "__main__":
    unittest.main()
