"""Makes a storage folder for upgrade_test.py that contains every kind of stored data.

Run as a program, it makes such a folder with the alloy of $ALLOY and packs it, once for each format:

    ALLOY=... python3 stored_data.py stored/format-3.tar.gz
"""
import pathlib
import shutil
import sys
import tarfile
import tempfile
import time
import urllib.request

import stored_outputs
import stored_telemetry
from http_targets import Quiet, Server
from log_sink import LogSink
from peers import Alloy, eventually

# Paths and ports come from the environment, because a folder must match its configuration.
CONFIG = """
remotecfg {
  url            = "http://127.0.0.1:1"
  id             = "stored"
  poll_frequency = "1h"
}

loki.source.file "files" {
  targets    = [{"__path__" = "logs/a.log", "job" = "files"}]
  forward_to = [loki.write.sink.receiver]
}

loki.source.api "pushes" {
  http {
    listen_address = "127.0.0.1"
    listen_port    = sys.env("PUSH_PORT")
  }
  forward_to = [loki.process.blocks.receiver]
}

loki.process "blocks" {
  stage.multiline {
    firstline     = "^begin"
    max_wait_time = sys.env("BLOCK_TIME")
  }
  forward_to = [loki.write.sink.receiver]
}

loki.write "sink" {
  endpoint {
    name = "stored"
    url  = sys.env("LOKI_URL")
  }
  wal {
    enabled         = true
    max_segment_age = "1000000h"
  }
}

prometheus.scrape "target" {
  targets         = [{"__address__" = sys.env("TARGET"), "job" = "target"}]
  forward_to      = [prometheus.remote_write.sink.receiver]
  scrape_interval = "1s"
  scrape_timeout  = "1s"
}

prometheus.remote_write "sink" {
  endpoint {
    name = "stored"
    url  = sys.env("PROMETHEUS_URL")
  }
  wal {
    max_keepalive_time = "1000000h"
  }
}
"""
# These are the ports in the configuration above. Nothing listens there when the folder is used.
REMOTE_PORT = 1
REMOTE = 'local.file "remote" {\n  filename = "/etc/hostname"\n}\n'
FILE_LINES = [f"line {i} of a file" for i in range(6)]
BLOCK = "begin of a block\nand its end"
SAMPLES = 4


def stored_alloy(folder, **environment):
    """Starts the program in the folder, with its configuration."""
    variables = [f"{name}={value}" for name, value in environment.items()]
    return Alloy(folder, CONFIG, wrap=["env", "-C", str(folder), *variables])


def push(port, line):
    body = f'{{"streams": [{{"stream": {{"job": "pushes"}}, "values": [["{time.time_ns()}", "{line}"]]}}]}}'
    request = urllib.request.Request(f"http://127.0.0.1:{port}/loki/api/v1/push", body.encode(),
                                     {"Content-Type": "application/json"})
    urllib.request.urlopen(request, timeout=10).close()


class ConfigServer(Server):
    """Answers every question of remotecfg with the same configuration."""

    def __init__(self):
        class Handler(Quiet):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                # The text is shorter than 128 bytes, so its size fits into one byte.
                content = REMOTE.encode()
                is_asked = self.path.endswith("/GetConfig")
                self.answer(200, b"\x0a" + bytes([len(content)]) + content if is_asked else b"",
                            "application/proto")

        super().__init__(Handler, REMOTE_PORT)


class Target(Server):
    """Serves as many samples as should be stored, and fails from then on."""

    def __init__(self):
        self.served = 0
        outer = self

        class Handler(Quiet):
            def do_GET(self):
                if outer.served == SAMPLES:
                    return self.answer(503, b"")
                outer.served += 1
                self.answer(200, b"stored_samples %d\n" % outer.served)

        super().__init__(Handler)


def make(folder, push_port):
    """Stores everything while no server accepts it: one part before a stop, the rest before a
    kill."""
    (folder / "logs").mkdir()
    log = folder / "logs" / "a.log"
    with ConfigServer(), LogSink() as sink, Target() as target:
        sink.status = 503
        environment = {"PUSH_PORT": push_port, "BLOCK_TIME": "1h", "TARGET": target.address,
                       "LOKI_URL": sink.url, "PROMETHEUS_URL": sink.url}
        with stored_alloy(folder, **environment) as alloy:
            log.write_text("".join(line + "\n" for line in FILE_LINES[:2]))
            read = "loki_source_file_read_lines_total"
            eventually(lambda: alloy.metric_sum(read) == 2, what="the first lines")
            eventually(lambda: target.served >= 2, what="the first samples")
            assert alloy.stop() == 0
            alloy.start()
            with open(log, "a") as file:
                file.write("".join(line + "\n" for line in FILE_LINES[2:4]))
            eventually(lambda: alloy.metric_sum(read) == 2, what="more lines")
            eventually(lambda: target.served == SAMPLES, what="all samples")
            for line in BLOCK.split("\n"):
                push(push_port, line)
            eventually(lambda: list(folder.glob("storage/*/held/*")), what="a block that is held")
            time.sleep(1.5)  # This waits until the last data is in the open requests.
            alloy.kill()
    # Nothing has read these lines yet.
    with open(log, "a") as file:
        file.write("".join(line + "\n" for line in FILE_LINES[4:]))


def main(packed):
    folder = pathlib.Path(tempfile.mkdtemp(prefix="alloy-stored-"))
    try:
        make(folder, 34567)
        stored_telemetry.make(folder)
        stored_outputs.make(folder)
        with tarfile.open(packed, "w:gz") as archive:
            for name in ("storage", "logs", stored_telemetry.STORAGE, stored_outputs.STORAGE):
                archive.add(folder / name, name)
    finally:
        shutil.rmtree(folder)


if __name__ == "__main__":
    main(sys.argv[1])
