"""Tests that folders and files which the program may not read show in its log and its health."""
import os
import unittest

from kubernetes_api import KubernetesApi
from peers import Alloy, Story, eventually, free_port

CONFIG = """
local.file_match "all" {{
  path_targets = [{{"__path__" = "{logs}/*/*.log"}}]
  sync_period  = "100ms"
}}

local.file_match "others" {{
  path_targets = [{{"__path__" = "{logs}/*/*.log", "__path_exclude__" = "{logs}/pod/*"}}]
  sync_period  = "100ms"
}}

loki.source.file "all" {{
  targets    = [{{"__path__" = "{logs}/*/*.log"}}]
  forward_to = []

  file_match {{
    enabled     = true
    sync_period = "100ms"
  }}
}}

otelcol.receiver.filelog "all" {{
  include = ["{logs}/*/*.log"]

  output {{ }}
}}
"""
READERS = ["loki.source.file.all", "otelcol.receiver.filelog.all"]
# Without these rights, root is bound by the modes of its own files.
AS_USER = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []


class UnreadableFiles(Story):

    def test_a_locked_folder_or_file_is_unhealthy_until_it_can_be_read(self):
        logs = os.path.join(self.folder, "logs")
        pod = os.path.join(logs, "pod")
        file = os.path.join(pod, "0.log")
        os.makedirs(pod)
        with open(file, "w") as out:
            out.write("one\n")
        os.chmod(file, 0)
        os.chmod(pod, 0)
        self.addCleanup(os.chmod, pod, 0o700)
        alloy = self.enter(Alloy(self.folder, CONFIG.format(logs=logs), wrap=AS_USER,
                                 args=["--stability.level=public-preview"]))

        def wait_for(component, state, text=""):
            def holds():
                health = alloy.component(component)["health"]
                return health["state"] == state and text in health["message"]
            eventually(holds, what=f"{component} to be {state} with '{text}'")

        for component in ["local.file_match.all"] + READERS:
            wait_for(component, "unhealthy", f"open {pod}/: permission denied")
        wait_for("local.file_match.others", "healthy")
        self.assertIn(f"open {pod}/: permission denied", alloy.log())

        os.chmod(pod, 0o700)
        wait_for("local.file_match.all", "healthy")
        for component in READERS:
            wait_for(component, "unhealthy", f"open {file}: permission denied")

        os.chmod(file, 0o600)
        for component in READERS:
            wait_for(component, "healthy")

    def test_positions_that_cannot_be_saved_are_logged(self):
        api = self.enter(KubernetesApi())
        config = f'loki.source.kubernetes_events "s" {{\nclient {{ api_server = "{api.url}" }}\nforward_to = []\n}}\n'
        alloy = self.enter(Alloy(self.folder, config, wrap=AS_USER))
        folder = alloy.storage / "loki.source.kubernetes_events.s"
        folder.chmod(0o500)
        self.addCleanup(folder.chmod, 0o700)
        api.put("/api/v1/events", "e", message="m", involvedObject={"name": "p"}, lastTimestamp="2100-01-01T00:00:00Z")
        eventually(lambda: "error writing positions file" in alloy.log())

    def test_a_foreign_entry_in_a_queue_ends_no_start(self):
        queue = self.folder / "storage/loki.write.w/queue"
        locked, piped = queue / "00000001-0000000000000001", queue / "00000002-0000000000000001"
        piped.mkdir(parents=True)
        os.mkfifo(piped / "0000000000000009.segment")
        (queue / "00000003-0000000000000001").write_text("a plain file")
        locked.mkdir(0)
        self.addCleanup(os.chmod, locked, 0o700)
        alloy = self.enter(Alloy(self.folder, 'loki.write "w" {\nendpoint { url = "http://127.0.0.1:%d/" }\n}' % free_port(), wrap=AS_USER))
        self.assertIn(f"listing {locked}: Permission denied", alloy.log())
        self.assertEqual(alloy.stop(), 0)
        self.assertTrue(locked.exists())


if __name__ == "__main__":
    unittest.main()
