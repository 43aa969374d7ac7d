"""Does the work of packages_test.py, with mounts, processes and a network of its own:

    installed.py can_run | package OLD.deb NEW.deb | image ARCHIVE
"""
import contextlib
import io
import json
import pathlib
import shlex
import stat
import subprocess
import sys
import tarfile
import tempfile

from log_sink import LogSink
from peers import Process, eventually, http

ADDRESS = "127.0.0.1:12345"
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


def run(*command):
    subprocess.run([str(part) for part in command], check=True)


@contextlib.contextmanager
def folder_in_memory():
    with tempfile.TemporaryDirectory() as folder:
        run("mount", "-t", "tmpfs", "installed", folder)
        try:
            yield pathlib.Path(folder)
        finally:
            run("umount", "--lazy", folder)


@contextlib.contextmanager
def copy_of_this_machine():
    """The machine's own root, whose changes stay in memory."""
    with folder_in_memory() as folder:
        upper, work, root = (folder / name for name in ("upper", "work", "root"))
        for each in (upper, work, root):
            each.mkdir()
        run("mount", "-t", "overlay", "installed", "-o",
            f"lowerdir=/,upperdir={upper},workdir={work}", root)
        run("mount", "--rbind", "/dev", root / "dev")
        run("mount", "-t", "proc", "proc", root / "proc")
        run("mount", "-t", "tmpfs", "run", root / "run")  # This hides the machine's systemd.
        yield root


class Installed(Process):
    """The program in another root, started as its service or container would be."""

    def __init__(self, root, folder, command, user):
        super().__init__(["chroot", "--groups=", f"--userspec={user}", root, *command], folder,
                         "installed")

    def start(self):
        super().start()

        def is_ready():
            assert self.alive(), self.log()[-3000:]
            return http(f"http://{ADDRESS}/-/ready")[0] == 200
        eventually(is_ready, what="the installed program to be ready")
        return self

    def waiting_bytes(self):
        lines = http(f"http://{ADDRESS}/metrics")[1].splitlines()
        return sum(float(line.split()[-1]) for line in lines
                   if line.startswith("loki_write_queue_bytes"))


def command_of(unit):
    """Returns the command that systemd would run, and its environment."""
    lines = unit.read_text().splitlines()
    given = dict(line.split("=", 1) for line in lines if "=" in line and line[0] != "#")
    settings = given["EnvironmentFile"].lstrip("-")
    return ["env", "-i", "PATH=/usr/bin:/bin", "sh", "-c",
            f". {shlex.quote(settings)}; cd {given['WorkingDirectory']}; exec {given['ExecStart']}"]


def install(root, package):
    name = pathlib.Path("tmp", pathlib.Path(package).name)
    (root / name).write_bytes(pathlib.Path(package).read_bytes())
    run("chroot", root, "dpkg", "--install", pathlib.Path("/") / name)


def pretend_systemd(root):
    """Replaces systemctl by a script that only records its arguments, and returns the path of the
    record."""
    (root / "run/systemd/system").mkdir(parents=True)
    calls = root / "tmp/systemctl.calls"
    systemctl = root / "usr/bin/systemctl"
    systemctl.unlink(missing_ok=True)
    systemctl.write_text('#!/bin/sh\necho "$*" >> /tmp/systemctl.calls\n')
    systemctl.chmod(0o755)
    return calls


def mode_and_owner(path):
    status = path.stat()
    return f"{stat.S_IMODE(status.st_mode):o} {path.owner()}"


def package(old, new):
    run("ip", "link", "set", "lo", "up")
    with copy_of_this_machine() as root, tempfile.TemporaryDirectory() as folder:
        install(root, old)
        config, data = root / "etc/alloy/config.alloy", root / "var/lib/alloy/data"
        assert mode_and_owner(config) == "640 root", mode_and_owner(config)
        assert stat.S_IMODE(data.stat().st_mode) == 0o700
        sink = LogSink()
        log = root / "var/log/installed.log"
        lines = [f"line {i}" for i in range(100)]
        with sink:
            sink.status = 503
            log.write_text("".join(f"{line}\n" for line in lines))
            config.write_text(CONFIG.format(url=sink.url))
            service = Installed(root, folder, command_of(root / "lib/systemd/system/alloy.service"),
                                "alloy:alloy")
            with service:
                eventually(service.waiting_bytes, what="lines to wait on disk")
                assert service.stop() == 0, service.log()[-3000:]
            log.unlink()  # From now on its lines exist only in the queue.
            calls = pretend_systemd(root)
            install(root, new)
            assert "try-restart alloy.service" in calls.read_text(), calls.read_text()
            assert sink.url in config.read_text(), "the upgrade changed the configuration"
            sink.status = 204
            with service.start():
                eventually(lambda: not sink.missing(lines), what="what waited to arrive")
                assert service.stop() == 0, service.log()[-3000:]
        run("chroot", root, "dpkg", "--remove", "alloy")
        assert "disable --now alloy.service" in calls.read_text()
        assert not (root / "usr/bin/alloy").exists()
        assert any(data.iterdir()) and config.exists(), "removing took data or settings away"
        run("chroot", root, "dpkg", "--purge", "alloy")
        assert not data.exists() and not config.exists()


def unpack_image(archive, root):
    """Unpacks the root file system of the image and returns the image's settings."""
    with tarfile.open(archive) as image:
        def blob(name):
            return image.extractfile(f"blobs/sha256/{name['digest'].removeprefix('sha256:')}").read()
        index = json.loads(image.extractfile("index.json").read())
        manifest = json.loads(blob(index["manifests"][0]))
        for layer in manifest["layers"]:
            with tarfile.open(fileobj=io.BytesIO(blob(layer))) as files:
                files.extractall(root)
        return json.loads(blob(manifest["config"]))["config"]


def image(archive):
    run("ip", "link", "set", "lo", "up")
    with folder_in_memory() as memory, tempfile.TemporaryDirectory() as folder:
        root = memory / "root"
        root.mkdir()
        config = unpack_image(archive, root)
        run("mount", "--bind", root, root)
        run("mount", "-o", "remount,bind,ro", root)
        # The runtime of a container provides these.
        run("mount", "-t", "proc", "proc", root / "proc")
        run("mount", "--rbind", "/sys", root / "sys")
        # Charts set no user to read the logs of pods, and call these in their hooks.
        assert "User" not in config, config
        run("env", "-i", "/usr/sbin/chroot", root, "/bin/sh", "-c", "/bin/sleep 0 && /usr/bin/alloy --version && "
            "test -s /usr/lib/ssl/cert.pem && test -f /usr/lib/*/libmariadb3/plugin/caching_sha2_password.so")
        for volume in config["Volumes"]:
            run("mount", "-t", "tmpfs", "-o", "uid=473,gid=473,mode=700", "volume", root / volume.lstrip("/"))
        command = [*config["Entrypoint"], *config["Cmd"]]
        with Installed(root, folder, command, "473:473") as program:
            status, metrics = http(f"http://{ADDRESS}/metrics")
            assert status == 200 and "alloy_build_info" in metrics
            assert program.stop() == 0, program.log()[-3000:]


def can_run():
    run("ip", "link", "set", "lo", "up")
    with copy_of_this_machine() as root:
        run("chroot", root, "dpkg", "--version")


if __name__ == "__main__":
    {"can_run": can_run, "package": package, "image": image}[sys.argv[1]](*sys.argv[2:])
