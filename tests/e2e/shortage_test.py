"""Lets the program run out of file descriptors and threads. Work that needs them waits, nothing is
lost, and once they are available again, everything works without a restart."""
import itertools
import os
import resource
import shutil
import subprocess
import unittest

from http_targets import CountingTarget, Sink
from log_sink import LogSink
from peers import ALLOY, Alloy, Story, eventually, http

CONFIG = """
loki.source.file "files" {{
  targets    = [{{"__path__" = "{folder}/logs/*.log"}}]
  forward_to = [loki.write.sink.receiver]

  file_match {{
    enabled     = true
    sync_period = "100ms"
  }}
}}

loki.write "sink" {{
  endpoint {{
    url                = "{logs}"
    batch_wait         = "50ms"
    min_backoff_period = "50ms"
    max_backoff_period = "300ms"
  }}
}}

prometheus.scrape "target" {{
  targets         = [{{"__address__" = "{target}"}}]
  forward_to      = [prometheus.remote_write.sink.receiver]
  scrape_interval = "1s"
  scrape_timeout  = "1s"
}}

prometheus.remote_write "sink" {{
  endpoint {{
    url = "{metrics}"
    queue_config {{
      batch_send_deadline = "100ms"
      max_backoff         = "300ms"
    }}
  }}
}}
"""


def lowest_free_descriptor(process):
    used = {int(name) for name in os.listdir(f"/proc/{process.child.pid}/fd")}
    return next(number for number in itertools.count() if number not in used)


def limit_descriptors(process, value=None):
    """Limits the number of descriptors; without a value, the system's limit applies."""
    _, hard = resource.prlimit(process.child.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(process.child.pid, resource.RLIMIT_NOFILE, (value or hard, hard))


def count_connections(server):
    """Counts connections; each request to these servers needs its own."""
    accepted = []
    server.httpd.verify_request = lambda *_: accepted.append(1) or True
    return accepted


class Descriptors(Story):

    def setUp(self):
        super().setUp()
        (self.folder / "logs").mkdir()
        self.logs = self.enter(LogSink())
        self.metrics = self.enter(Sink())
        self.target = self.enter(CountingTarget())
        self.alloy = self.enter(Alloy(self.folder, CONFIG.format(
            folder=self.folder, logs=self.logs.url, target=self.target.address,
            metrics=self.metrics.write_url)))

    def write(self, name):
        lines = [f"{name} {number}" for number in range(100)]
        (self.folder / "logs" / f"{name}.log").write_text("\n".join(lines) + "\n")
        return lines

    def wait_until_all_works(self, lines):
        eventually(lambda: not self.logs.missing(lines), 60, "every line to arrive")
        served = self.target.served
        eventually(lambda: max(self.metrics.values("e2e_scrapes_total"), default=0) > served, 60,
                   "new samples to arrive")
        eventually(lambda: http(self.alloy.url("/-/healthy"))[0] == 200, 60, "health")

    def shortages_in_log(self):
        """A source that sees the limit coming closes its files before anything fails."""
        log = self.alloy.log().lower()
        return log.count("too many open files") + log.count("the limit of open files is nearly reached")

    def test_whichever_descriptor_is_the_one_too_many(self):
        lines = self.write("first")
        self.wait_until_all_works(lines)
        accepted = count_connections(self.logs)
        for more in range(4):
            with self.subTest(descriptors=more):
                limit = lowest_free_descriptor(self.alloy) + more
                before = len(accepted)
                refused = self.shortages_in_log()
                limit_descriptors(self.alloy, limit)
                # A file that is open already needs no new descriptor, only the connection does.
                with open(self.folder / "logs" / "first.log", "a") as file:
                    file.write(f"more {more}\n")
                lines += self.write(f"new{more}") + [f"more {more}"]
                eventually(lambda: len(accepted) > before or self.shortages_in_log() > refused, 60,
                           "an attempt without descriptors")
                limit_descriptors(self.alloy)
                self.wait_until_all_works(lines)
        self.assertEqual(self.logs.repeated(), {})
        self.assertEqual(self.alloy.stop(), 0)


# This user has no other processes, because the limit counts all threads of a user.
STRANGER = 54321
AS_STRANGER = ["setpriv", f"--reuid={STRANGER}", f"--regid={STRANGER}", "--clear-groups"]


def can_run_as_stranger():
    if os.geteuid() != 0 or not shutil.which("setpriv"):
        return False
    return subprocess.run([*AS_STRANGER, ALLOY, "--version"], capture_output=True).returncode == 0


@unittest.skipUnless(can_run_as_stranger(), "needs root, and a program that everybody may run")
class Threads(Story):

    def setUp(self):
        super().setUp()
        os.chown(self.folder, STRANGER, STRANGER)

    def test_a_start_works_with_what_there_is_or_says_what_is_missing(self):
        outcomes = set()
        for threads in range(1, 9):
            with self.subTest(threads=threads):
                alloy = Alloy(self.folder, "", wrap=[*AS_STRANGER, "prlimit", f"--nproc={threads}"])
                self.processes.push(alloy)
                alloy.start_only()

                def is_settled():
                    return not alloy.alive() or http(alloy.url("/-/ready"))[0] == 200
                eventually(is_settled, 60, "it to run or to end")
                outcomes.add(alloy.alive())
                if alloy.alive():
                    self.assertEqual(alloy.stop(), 0)
                else:
                    self.assertEqual(alloy.child.returncode, 1, alloy.log())
                    self.assertIn("starting a thread: resource temporarily unavailable", alloy.log())
                alloy.log_path.unlink()
        self.assertEqual(outcomes, {True, False})


if __name__ == "__main__":
    unittest.main()
