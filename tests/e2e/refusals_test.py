"""Tests what reloads do with every kind of listener, and which failures --config.on-failure=keep refuses."""
import pathlib
import re
import socket
import subprocess
import unittest

from doors_test import PATHS, Door
from peers import ALLOY, Alloy, Certificate, Story, eventually, free_port, http
from sender_shapes_test import is_listening

FLAGS = ["--config.on-failure=keep", "--stability.level=experimental", "--feature.community-components.enabled"]
KEPT = "the former configuration goes on"
END = 'otelcol.exporter.nop "end" { }\n'
LOGS = "output {\nlogs = [otelcol.exporter.nop.end.input]\n}"
# doors.txt has the listeners with a guard. These have none.
UNGUARDED = {"loki.source.syslog": 'listener {\naddress = "127.0.0.1:%d"\n}\nforward_to = []',
             "loki.source.gelf": 'listen_address = "127.0.0.1:%d"\nforward_to = []',
             "prometheus.exporter.catchpoint": 'port = "%d"',
             "otelcol.receiver.fluentforward": 'endpoint = "127.0.0.1:%d"\n' + LOGS,
             "prometheus.exporter.statsd": 'listen_udp = ""\nlisten_tcp = "127.0.0.1:%d"'}
PAGES = pathlib.Path(__file__).parents[2] / "docs" / "components"


def is_open(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0 or is_listening("udp", port)


class Listeners(Story):
    flags = FLAGS[1:]

    def setUp(self):
        super().setUp()
        certificate = Certificate(self.folder)
        doors = (Door(path, certificate) for path in PATHS if not path.startswith("http/"))
        self.doors = {"/".join([door.component, *door.server_blocks]): door for door in doors}
        self.kinds = [*self.doors, *UNGUARDED]
        declared = re.findall(r"^\| \[(.*?)\]", (PAGES / "listeners.md").read_text(), re.M)
        self.assertEqual({kind.split("/")[0] for kind in self.kinds}, set(declared))
        self.ports = [free_port() for _ in self.kinds]
        self.alloy = self.enter(Alloy(self.folder, self.config("first", self.ports), self.flags, patience=60))
        self.await_ports(self.ports)

    def text(self, kind, label, port):
        label += re.sub(r"\W", "_", kind)
        if kind in UNGUARDED:
            return f'{kind} "{label}" {{\n{UNGUARDED[kind] % port}\n}}\n'
        door = self.doors[kind]
        door.label, door.port = label, port
        return door.text(None)

    def config(self, label, ports):
        return END + "".join(self.text(kind, label, port) for kind, port in zip(self.kinds, ports))

    def await_ports(self, ports):
        for kind, port in zip(self.kinds, ports):
            eventually(lambda: is_open(port), what=kind)
        eventually(lambda: http(self.alloy.url("/-/healthy"))[0] == 200, what="all to be healthy")

    def test_each_is_renamed_and_moved_and_takes_the_port_of_another(self):
        moved = [free_port() for _ in self.kinds]
        for ports in (self.ports, moved, moved[1:] + moved[:1]):
            (self.folder / "next").write_text(self.config("second", ports))
            plan = subprocess.check_output([ALLOY, "plan", f"--endpoint={self.alloy.url('')}", self.folder / "next"], text=True)
            self.assertNotRegex(plan, r"(?m)^add \S+:")
            self.assertEqual(self.alloy.reload(self.config("second", ports)), (200, "config reloaded\n"))
            self.await_ports(ports)
        eventually(lambda: not any(map(is_open, self.ports)), what="the first ports to close")


class ListenersUnderKeep(Listeners):
    flags = FLAGS

    def test_each_refuses_a_port_that_is_taken_and_keeps_its_own(self):
        strangers = self.enter(socket.create_server(("127.0.0.1", free_port()))).getsockname()[1]
        self.enter(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", strangers))
        for index, kind in enumerate(self.kinds):
            others = [self.text(other, "first", port) for other, port in zip(self.kinds, self.ports) if other != kind]
            of_another = [("first", self.ports[0 if index else 1])] * (kind != "loki.source.gelf")  # Only that one has UDP.
            for label, port in (("first", strangers), ("second", strangers), *of_another):
                with self.subTest(kind, label=label):
                    status, answer = self.alloy.reload(END + "".join(others) + self.text(kind, label, port))
                    self.assertEqual(status, 400)
                    self.assertRegex(answer, f"{KEPT}.*address already in use")
        self.assertTrue(all(map(is_open, self.ports)))
        self.assertNotIn("node exited", self.alloy.log())


class Failures(Story):

    def test_only_new_failures_refuse_a_reload(self):
        content = self.folder / "targets.json"
        content.write_text("[]")
        # Unlike the text of a file, no refusal holds a discovered label back.
        config = (f'discovery.file "f" {{\nfiles = ["{content}"]\nrefresh_interval = "50ms"\n}}\n'
                  'discovery.relabel "r" {\ntargets = [for each in discovery.file.f.targets : encoding.from_json(each["text"])]\n}\n')
        alloy = self.enter(Alloy(self.folder, config, FLAGS))
        content.write_text('[{"targets": ["a:1"], "labels": {"text": "["}}]')
        eventually(lambda: alloy.component("discovery.relabel.r")["health"]["state"] == "unhealthy", what="the failure")
        self.assertEqual(alloy.reload(config + END), (200, "config reloaded\n"))
        self.assertTrue(alloy.component("otelcol.exporter.nop.end"))
        self.assertIn(KEPT, alloy.reload(config + config.split("}\n", 1)[1].replace('"r"', '"new"'))[1])

    def test_an_exporter_that_could_not_start_refuses_a_reload(self):
        config = 'otelcol.exporter.otlp "o" {\nclient {\nendpoint = "127.0.0.1:1"\ntls {\n%s\n}\n}\n}\n'
        alloy = self.enter(Alloy(self.folder, config % "", FLAGS))
        self.assertRegex(alloy.reload(config % f'ca_file = "{self.folder}/none"')[1], f"{KEPT}.*no such file")

    def test_one_port_on_two_addresses_and_a_unix_socket_go_to_their_successors(self):
        port, path = free_port(), self.folder / "socket"

        def config(label):
            listeners = "".join(f'listener {{\naddress = "127.0.0.{host}:{port}"\n}}\n' for host in (1, 2))
            return (f'loki.source.syslog "{label}" {{\n{listeners}forward_to = []\n}}\n{END}'
                    f'otelcol.receiver.otlp "{label}" {{\ngrpc {{\nendpoint = "{path}"\ntransport = "unix"\n}}\n{LOGS}\n}}\n')

        def connects():
            with socket.socket(socket.AF_UNIX) as client:
                return client.connect_ex(str(path)) == 0 and is_open(port)
        alloy = self.enter(Alloy(self.folder, config("first"), FLAGS))
        eventually(connects, what="the first listeners")
        self.assertEqual(alloy.reload(config("second")), (200, "config reloaded\n"))
        eventually(connects, what="their successors")

    def test_a_copy_leaves_the_files_of_the_running_component_alone(self):
        path, folder = self.folder / "out.json", self.folder / "queues"
        config = f'otelcol.exporter.file "f" {{\npath = "{path}"\n}}\n'
        alloy = self.enter(Alloy(self.folder, config, FLAGS))
        eventually(path.exists, what="the file")
        path.write_text("written")
        storage = f'otelcol.storage.file "s" {{\ndirectory = "{folder}"\n}}\n'
        missing = f'local.file "f" {{\nfilename = "{self.folder}/none"\n}}\n'
        self.assertIn(KEPT, alloy.reload(config.replace("}", 'format = "proto"\n}') + storage + missing)[1])
        self.assertEqual((path.read_text(), folder.exists()), ("written", False))


if __name__ == "__main__":
    unittest.main()
