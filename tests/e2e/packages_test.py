"""Makes the Debian package and the container image from the program under test, and installs and starts them in a
separate root file system. tests/dist has the slower trials of a release's packages."""
import os
import pathlib
import re
import stat
import subprocess
import sys
import unittest

import grafana_package
import main_job
from installed import TOP, PrivateStory, container, container_of, copy_of, in_private, run, service
from log_sink import LogSink
from peers import ALLOY

sys.path.insert(0, str(TOP / "packaging"))
import program as packaged_program  # noqa: E402
from release import EPOCH, Release  # noqa: E402

CONFIG = """
loki.source.file "files" {{
  targets    = [{{"__path__" = "/var/log/installed.log"}}]
  forward_to = [loki.write.sink.receiver]
}}

loki.write "sink" {{
  endpoint {{
    url                = "{url}"
    batch_wait         = "100ms"
    max_backoff_period = "500ms"
  }}
}}
"""


def make(kind, folder):
    run(TOP / "packaging/make-dist", "--native", ALLOY, "--format", kind, "--into", folder, "--quickly")


def mode_of(path):
    return f"{stat.S_IMODE(path.stat().st_mode):o}"


def waiting_bytes(program):
    return sum(map(float, re.findall(r"^loki_write_queue_bytes\S* (\S+)$", program.get("/metrics"), re.M)))


class Deb(PrivateStory):

    def prepare(self):
        make("deb", self.prepared)

    def machine(self):
        """Returns a copy of this machine without any alloy, and the path of our package in it."""
        root = self.enter(copy_of("/"))
        root.run("dpkg", "--purge", "alloy")
        return root, root.bring(next(self.prepared.glob("*.deb")))

    @in_private
    def test_it_is_installed_upgraded_with_data_waiting_and_removed(self):
        root, package = self.machine()
        root.run("dpkg", "--install", package)
        config, data = root / "etc/alloy/config.alloy", root / "var/lib/alloy/data"
        self.assertEqual((mode_of(config), config.stat().st_uid, mode_of(data)), ("640", 0, "700"))
        sink = self.enter(LogSink())
        sink.status = 503
        lines = [f"line {i}" for i in range(100)]
        root.write("var/log/installed.log", "".join(f"{line}\n" for line in lines), 0o644)
        config.write_text(CONFIG.format(url=sink.url))
        program = self.enter(service(root, self.folder))
        program.wait_for(lambda: waiting_bytes(program), "lines to wait on disk")
        program.end()
        (root / "var/log/installed.log").unlink()  # From now on its lines exist only in the queue.

        calls = root.pretend_systemd()
        root.run("dpkg", "--install", package)  # dpkg takes the steps of an upgrade.
        self.assertIn("try-restart alloy.service", calls.read_text())
        sink.status = 204
        program.start().wait_for(lambda: not sink.missing(lines), "what waited to arrive")
        program.end()

        root.run("dpkg", "--remove", "alloy")
        self.assertIn("disable --now alloy.service", calls.read_text())
        self.assertFalse((root / "usr/bin/alloy").exists())
        self.assertTrue(any(data.iterdir()) and config.exists(), "removing took data or settings away")
        root.run("dpkg", "--purge", "alloy")
        self.assertEqual([path for path in (data, config, root / "etc/default/alloy") if path.exists()], [])

    @in_private
    def test_it_replaces_grafanas_package_without_a_question_and_goes_back(self):
        root, package = self.machine()
        theirs = root.bring(grafana_package.deb("1.18.1-1", self.folder))
        root.run("dpkg", "--install", theirs)
        # systemd takes these settings, but a shell would run the second flag as a command.
        edited = {"etc/alloy/config.alloy": "// edited\n", "var/lib/alloy/data/alloy_seed.json": "{}",
                  "etc/default/alloy": 'CUSTOM_ARGS=--one --two\nRESTART_ON_UPGRADE="false"\n'}
        for path, text in edited.items():
            root.write(path, text)
        calls = root.pretend_systemd()
        for installed, says in ((package, "alloy, version"), (theirs, "Grafana")):
            self.assertNotIn("unable to delete", root.run("dpkg", "--install", installed))
            self.assertIn(says, root.run("/usr/bin/alloy", "--version"))
            self.assertEqual({path: (root / path).read_text() for path in edited}, edited)
            self.assertEqual(mode_of(root / "etc/alloy"), "770")
        self.assertNotIn("restart", calls.read_text())

    @in_private
    def test_it_adds_no_example_to_a_folder_of_configurations(self):
        root, package = self.machine()
        root.write("etc/default/alloy", 'CONFIG_FILE="/etc/alloy"\n')
        root.write("etc/alloy/mine.alloy", "")
        root.run("dpkg", "--install", package)
        self.assertEqual(os.listdir(root / "etc/alloy"), ["mine.alloy"])


class Image(PrivateStory):

    def prepare(self):
        try:
            make("image", self.prepared)
        except AssertionError as error:
            if not re.search(r"Failed to fetch|name no mirror", str(error)):
                raise
            self.skipTest(f"needs Debian's archive: {str(error)[-300:]}")

    @in_private
    def test_it_does_the_main_job_as_root_and_runs_without_root_on_a_root_that_is_read_only(self):
        root = self.enter(container_of(next(self.prepared.glob("*.oci.tar"))))
        # Charts set no user to read the logs of pods, mount /var/lib/alloy, and call these in their hooks.
        self.assertEqual(root.settings.keys() & {"User", "Volumes"}, set())
        root.run("/bin/sh", "-c", "/bin/sleep 0 && bash -c '/usr/bin/alloy --version'")
        example = (root / "etc/alloy/config.alloy").read_text()
        main_job.check(self, root, container(root, self.folder))

        root.write("etc/alloy/config.alloy", example)
        run("mount", "-t", "tmpfs", "-o", "uid=473,gid=473,mode=700", "volume", root / "var/lib/alloy")
        run("mount", "-o", "remount,bind,ro", root.path)
        program = self.enter(container(root, self.folder, "473:473"))
        self.assertIn("alloy_build_info", program.get("/metrics"))
        program.end()


class Rules(unittest.TestCase):

    def test_versions_rise_from_grafanas_and_our_earlier_ones_through_builds_to_the_next_release(self):
        ours = [Release("1.0.0", 0), Release("1.0.0", 0, "20270101.000000"), Release("1.0.0", 0, "20270101.000001"),
                Release("1.0.1-rc.1", 0), Release("1.0.1", 0)]
        versions = ["1.18.0-1", "1.18.0+20261226.0944", "99.0.0-1", *(f"{EPOCH}:{r.package_version}" for r in ours)]
        for older, newer in zip(versions, versions[1:]):
            self.assertEqual(subprocess.run(["dpkg", "--compare-versions", older, "lt", newer]).returncode, 0, newer)

    def test_the_packages_know_each_library_that_the_program_opens(self):
        opened = {stem for source in (TOP / "src").rglob("*.cc") if not source.stem.endswith("_test")
                  for stem in re.findall(r'DynamicLibrary[^;"]*"(lib[^"]+?)\.so', source.read_text())}
        self.assertIn("libpq", opened)
        self.assertEqual(opened - {"libclntsh", "libsasl2", *packaged_program.ON_DEMAND}, set())

    def test_the_unit_hides_nothing_and_takes_no_capability_away(self):
        unit = pathlib.Path(TOP, "packaging/alloy.service").read_text()
        settings = set(re.findall(r"^(\w+)=", unit.split("[Service]")[1].split("[Install]")[0], re.M))
        self.assertEqual(settings, {"User", "Environment", "EnvironmentFile", "WorkingDirectory", "ExecStart",
                                    "ExecReload", "Restart", "TimeoutStopSec"})


if __name__ == "__main__":
    unittest.main()
