"""Checks how a Collector's file connects a receiver to its leader elector. The election itself is tried against
the real API server, in tests/interop/servers."""
import subprocess
import unittest

from peers import ALLOY, Story

CONFIG = """\
receivers:
  k8s_cluster:
    k8s_leader_elector: k8s_leader_elector/once
extensions:
  k8s_leader_elector/once: {auth_type: serviceAccount, lease_name: state, lease_namespace: monitoring}
exporters: {nop: }
service:
  extensions: [k8s_leader_elector/once]
  pipelines:
    metrics: {receivers: [k8s_cluster], exporters: [nop]}
    logs: {receivers: [k8s_cluster], exporters: [nop]}
"""


class LeaderElector(Story):

    def run_with(self, config, *command):
        (self.folder / "c.yaml").write_text(config)
        return subprocess.run([ALLOY, *command], cwd=self.folder, env={}, capture_output=True, text=True)

    def test_the_receiver_exists_once_and_gets_the_handler(self):
        done = self.run_with(CONFIG, "convert", "--source-format=otel", "c.yaml")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout.count('otelcol.receiver.k8s_cluster "'), 1)
        self.assertIn("k8s_leader_elector = otelcol.extension.k8s_leader_elector.default_once.handler", done.stdout)

    def test_an_elector_that_is_not_in_service_is_a_mistake(self):
        """Otherwise each process would report the whole cluster."""
        done = self.run_with(CONFIG.replace("[k8s_leader_elector/once]", "[]"), "otel", "validate", "--config=c.yaml")
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r'c\.yaml:3: .*"k8s_leader_elector/once" is not in use')


if __name__ == "__main__":
    unittest.main()
