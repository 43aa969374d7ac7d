"""Tests that the files of `make install` work without the source tree."""
import os
import pathlib
import subprocess
import sys
import unittest

from peers import ALLOY, Story

HERE = pathlib.Path(__file__).parent


class Install(Story):

    def test_the_installed_program_names_its_commit_and_sends_metrics(self):
        prefix = pathlib.Path(self.folder, "usr")
        subprocess.run([HERE.parents[1] / "packaging/install", ALLOY, prefix], check=True,
                       stdout=subprocess.DEVNULL)
        installed = prefix / "bin/alloy"
        said = subprocess.run([installed, "--version"], cwd="/", check=True, capture_output=True, text=True)
        self.assertRegex(said.stdout, r"revision: ([0-9a-f]{40}(-modified)?|unknown)\)")
        # The quickstart example shows whether it does its main job.
        done = subprocess.run([sys.executable, "-B", "-m", "unittest", "quickstart_test"], cwd=self.folder,
                              env=os.environ | {"ALLOY": str(installed), "PYTHONPATH": str(HERE)},
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_service_names_the_prefix_without_the_folder_it_is_staged_in(self):
        subprocess.run([HERE.parents[1] / "packaging/install", ALLOY, "/opt/alloy", self.folder], check=True,
                       stdout=subprocess.DEVNULL)
        unit = (self.folder / "opt/alloy/lib/systemd/system/alloy.service").read_text()
        self.assertIn("\nExecStart=/opt/alloy/bin/alloy run ", unit)
        self.assertNotIn("@", unit)


if __name__ == "__main__":
    unittest.main()
