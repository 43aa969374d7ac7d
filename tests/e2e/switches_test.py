"""Tests that a file can switch a destination on and off while lines flow, without a reload."""
import unittest

from log_sink import LogSink, LogWriter
from peers import Alloy, Story, eventually, http

CONFIG = """
local.file "switch" {
  filename = "%(switch)s"
}
locals {
  copies  = to_bool(local.file.switch.content)
  writers = flatten([loki.write.main.receiver, if locals.copies then [loki.write.copy.receiver] else []])
}
loki.source.file "app" {
  targets    = [{__path__ = "%(log)s"}]
  forward_to = locals.writers
}
loki.write "main" {
  dynamic "endpoint" {
    for_each = ["%(main)s"]
    content {
      url        = endpoint.value
      batch_wait = "10ms"
    }
  }
}
loki.write "copy" {
  endpoint {
    url        = "%(copy)s"
    batch_wait = "10ms"
  }
  lifecycle { enabled = locals.copies }
}
"""


class Switches(Story):

    def flip(self, alloy, is_on):
        (self.folder / "switch.new").write_text("true\n" if is_on else "false\n")
        (self.folder / "switch.new").rename(self.folder / "switch")

        def has_flipped():
            receivers = str(alloy.component("loki.source.file.app")["arguments"]).count("'capsule'")
            state = alloy.component("loki.write.copy")["health"]["state"]
            return (receivers, state) == ((2, "healthy") if is_on else (1, "exited"))
        eventually(has_flipped, timeout=120, what="the switch to take effect")
        self.assertEqual(http(alloy.url("/-/healthy?all"))[0], 200)
        if not is_on:
            self.assertNotIn("switched off", http(alloy.url("/api/v1/overview"))[1])

    def test_a_destination_gets_the_lines_of_the_times_when_it_is_on(self):
        main, copy = self.enter(LogSink()), self.enter(LogSink())
        writer = LogWriter(self.folder / "app.log", seed=1)
        writer.append(1)
        (self.folder / "switch").write_text("false\n")
        alloy = self.enter(Alloy(self.folder, CONFIG % {
            "switch": self.folder / "switch", "log": writer.path, "main": main.url, "copy": copy.url}))
        copied = []
        for is_on in (False, True, False, True, False):
            eventually(lambda: not main.missing(writer.lines), timeout=120, what="the lines so far")
            self.flip(alloy, is_on)
            writer.append(50)
            if is_on:
                copied += writer.lines[-50:]
                eventually(lambda: not copy.missing(copied), timeout=120, what="the copies")
        eventually(lambda: not main.missing(writer.lines), timeout=120, what="all lines")
        self.assertEqual(alloy.stop(), 0)
        self.assertFalse(main.repeated())
        self.assertEqual(sum(copy.lines.values()), len(copied))
        self.assertNotIn("level=error", alloy.log())


if __name__ == "__main__":
    unittest.main()
