"""Checks that containers for which memory has no room take turns, and that each line arrives once."""
import json
import unittest
import urllib.parse

from http_targets import Quiet, Server
from kubernetes_api import KubernetesApi
from log_sink import LogSink
from peers import Alloy, Story, eventually

# The program is larger than this even without its code, so a component gets only the readers that it is granted in any case.
LIMIT = "3MiB"
READERS = 2
NAMES = [f"c{number}" for number in range(READERS + 1)]
CONFIG = """
loki.source.docker "a" {{
  host       = "http://{engine}"
  targets    = {containers}
  forward_to = [loki.write.out.receiver]
}}
loki.source.kubernetes "a" {{
  targets    = {pods}
  forward_to = [loki.write.out.receiver]
  client {{ api_server = "{api}" }}
}}
loki.write "out" {{
  endpoint {{
    url        = "{sink}"
    batch_wait = "100ms"
  }}
}}
"""


def engine_with_logs_of(api):
    """Returns a Docker engine whose containers have the logs of the pods, with a mark."""
    class Handler(Quiet):
        protocol_version = "HTTP/1.1"

        def do_HEAD(self):
            self.answer(200, b"")

        def do_GET(self):
            path = urllib.parse.urlsplit(self.path).path
            if not path.endswith("/logs"):
                return self.answer(200, b'{"State": {"Running": true}, "Config": {"Tty": true}}', "application/json")
            return api.stream(self, lambda: api.logs[path.split("/")[-2]], lambda line: line.replace("Z ", "Z docker "))
    return Server(Handler)


class ContainerTurns(Story):
    def test_each_line_arrives_once_although_there_are_fewer_readers_than_containers(self):
        api, sink, written = self.enter(KubernetesApi()), self.enter(LogSink()), []
        for name in NAMES:
            api.add_pod(name)
        pods = [{"__pod_namespace__": "d", "__pod_name__": name, "__pod_container_name__": "c", "__pod_uid__": name} for name in NAMES]
        containers = [{"__meta_docker_container_id": name, "name": name} for name in NAMES]
        config = CONFIG.format(engine=self.enter(engine_with_logs_of(api)).address, api=api.url, sink=sink.url,
                               containers=json.dumps(containers).replace('":', '" ='), pods=json.dumps(pods).replace('":', '" ='))
        alloy = self.enter(Alloy(self.folder, config, wrap=["env", f"GOMEMLIMIT={LIMIT}"]))
        eventually(lambda: alloy.log().count("1 containers wait") == 2, what="a container of each source to wait")
        # In the second round, a container that has given way goes on behind its first line.
        for round_ in ("first", "second"):
            for name in NAMES:
                api.write(name, f"{round_} {name}")
                written += [f"{round_} {name}\n", f"docker {round_} {name}"]
            eventually(lambda: not sink.missing(written), 40, f"the {round_} lines")
        self.assertEqual(sink.repeated(), {})
        self.assertEqual(alloy.stop(), 0)


if __name__ == "__main__":
    unittest.main()
