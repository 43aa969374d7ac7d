"""Renames a loki.source.file in quick succession while pods come, write, rotate and go, and while alloy is frozen, stopped
and killed and the sink is slow. Each line must arrive; only those that were on their way at a kill may arrive twice.

ALLOY_RENAMES_SEEDS (such as 1-100) says which chances, ALLOY_RENAMES_SECONDS for how long each. ALLOY_TORTURE_KEEP
and ALLOY_TORTURE_PATIENCE work as in log_torture_test.py.
"""
import contextlib
import os
import random
import shutil
import signal
import threading
import time
import unittest

from log_copies import Copies
from log_torture import KubeletWriter, TortureSink
from log_torture_test import KEEP, PATIENCE, WRITER
from peers import Alloy, Story, eventually

FIRST, _, LAST = os.environ.get("ALLOY_RENAMES_SEEDS", "3-6").partition("-")
SECONDS = float(os.environ.get("ALLOY_RENAMES_SECONDS", "3"))
PATTERN = '[{{"__path__" = "{folder}/pods/*/0.log"}}]'
SOURCE = """
loki.source.file "first" {{
  tail_from_end = {from_end}
  forward_to    = [{receiver}.receiver]
"""
# Each line waits for the next one, so a source that ends has lines under way.
HOLDER = """
loki.process "hold" {{
  forward_to = [loki.write.sink.receiver]
  stage.multiline {{
    firstline     = "^file"
    max_wait_time = "1s"
    trim_newlines = false
  }}
}}
"""
OWN_SEARCH = SOURCE + "targets = " + PATTERN + "\nfile_match {{ enabled = true }}\n}}"
FILE_MATCH = SOURCE + 'targets = local.file_match.pods.targets\n}}\nlocal.file_match "pods" {{ path_targets = ' + PATTERN + " }}"


class Node(threading.Thread):
    """Starts pods, lets them write and rotate, and deletes some of those whose lines have arrived."""

    def __init__(self, folder, seed, sink):
        super().__init__(daemon=True)
        self.folder, self.seed, self.sink = folder, seed, sink
        self.random = random.Random(f"{seed} node")
        self.writers, self.running, self.ended = [], [], []
        self.stopping = threading.Event()
        (folder / "containers").mkdir()

    def __enter__(self):
        self.start()

    def __exit__(self, *_):
        self.stopping.set()
        self.join()

    def start_pod(self):
        self.writers.append(KubeletWriter(self.folder / "containers", len(self.writers), self.seed, self.sink, ".gz"))
        self.running.append(self.writers[-1])

    def run(self):
        while not self.stopping.wait(0.01):
            if not self.running or self.random.random() < 0.02:
                self.start_pod()
            pod = self.random.choice(self.running)
            pod.act()
            if self.random.random() < 0.01:
                self.running.remove(pod)
                self.ended.append(pod)
            for pod in [pod for pod in self.ended if not pod.missing()]:
                self.ended.remove(pod)
                shutil.rmtree(pod.path.parent)


class RenamedSources(Story):

    def test_each_line_arrives_once(self):
        for seed in range(int(FIRST), int(LAST or FIRST) + 1):
            with self.subTest(seed=seed), TortureSink() as self.sink:
                self.simulate(seed)

    def simulate(self, seed):
        self.random = random.Random(seed)
        folder = self.folder / str(seed)
        folder.mkdir()
        self.holds_lines = seed % 8 >= 4
        self.config = ((FILE_MATCH if seed % 2 else OWN_SEARCH) + HOLDER + WRITER).format(
            folder=folder, from_end=str(seed % 4 < 2).lower(), url=self.sink.url, level="debug",
            receiver="loki.process.hold" if self.holds_lines else "loki.write.sink")
        self.names = ["first"]
        node = Node(folder, seed, self.sink)
        for _ in range(self.random.choice((0, 1, 3))):
            node.start_pod()
        with Alloy(folder, self.config) as alloy:
            eventually(lambda: alloy.metric_sum("loki_source_file_files_active_total") == len(node.running), 60, "the first logs")
            time.sleep(0.05)  # The times of files must show that they are younger than the first start.
            with node:
                end = time.monotonic() + SECONDS
                while time.monotonic() < end:
                    self.disturb(alloy)
            self.sink.mode = "ok"
            with contextlib.suppress(AssertionError):
                eventually(lambda: not any(writer.missing() for writer in node.writers), PATIENCE, "all lines")
            self.assertEqual(alloy.stop(60), 0)
        faults = [f"file {writer.index} lacks {len(lines)} lines, {lines[0]} to {lines[-1]}"
                  for writer in node.writers if (lines := writer.missing())] + Copies(self.sink, node.writers).faults
        if faults and KEEP:
            shutil.move(folder, KEEP)
        self.assertEqual(faults + self.sink.strange, [])

    def rename(self):
        """Returns the configuration with a new label or a former one."""
        self.names.append(self.random.choice([f"name{len(self.names)}", self.random.choice(self.names)]))
        return self.config.replace('"first"', f'"{self.names[-1]}"')

    def disturb(self, alloy):
        chance = self.random
        time.sleep(chance.choice((0, 0, 0.05, 0.3, 1)) * chance.random())
        event = chance.choices(("rename", "freeze", "sink", "stop", "kill"), (12, 3, 2, 1, 1))[0]
        if event == "rename":
            self.assertEqual(alloy.reload(self.rename())[0], 200)
        elif event == "freeze":
            alloy.child.send_signal(signal.SIGSTOP)
            time.sleep(chance.random() * chance.choice((1, 1, 4)))
            if chance.random() < 0.7:
                alloy.config_path.with_suffix(".new").write_text(self.rename())
                alloy.config_path.with_suffix(".new").replace(alloy.config_path)
                alloy.child.send_signal(signal.SIGHUP)
            alloy.child.send_signal(signal.SIGCONT)
        elif event == "sink":
            self.sink.mode = chance.choice(("ok", "slow", "503"))
        else:
            # The oracle knows which batches of readers a kill may repeat, but not those of stages.
            is_kill = event == "kill" and not self.holds_lines
            if is_kill:
                alloy.kill()
            else:
                self.assertEqual(alloy.stop(60), 0)
            self.sink.end_run(is_kill)
            time.sleep(chance.random())
            if chance.random() < 0.5:
                alloy.config_path.write_text(self.rename())
            alloy.start()


if __name__ == "__main__":
    unittest.main()
