"""Provides separate root file systems for packages and images, and starts the program in them as
its service or container would. Nothing is left on the machine, and nothing reaches the network."""
import contextlib
import functools
import io
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

from peers import Process, Story, eventually, http

TOP = pathlib.Path(__file__).resolve().parents[2]
ADDRESS = "127.0.0.1:12345"  # Each test has a network of its own.
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
CHROOT = shutil.which("chroot", path=PATH)
PRIVATE = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--net", "--mount-proc"]
IS_PRIVATE = "ALLOY_TEST_IS_PRIVATE"


def run(*command):
    done = subprocess.run([str(part) for part in command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace")
    assert done.returncode == 0, f"{command} failed:\n{done.stdout[-4000:]}"
    return done.stdout


@functools.cache
def reason_not_to_run():
    if os.geteuid() != 0:
        return "needs root for a root file system of its own"
    tried = subprocess.run([*PRIVATE, sys.executable, "-B", __file__], capture_output=True, text=True)
    return "" if tried.returncode == 0 else f"no root of its own here: {tried.stderr[-300:]}"


def in_private(test):
    """Makes a test method run in a process with mounts, processes and a network of its own."""
    @functools.wraps(test)
    def method(self):
        if os.environ.get(IS_PRIVATE):
            run("ip", "link", "set", "lo", "up")
            return test(self)
        if reason_not_to_run():
            self.skipTest(reason_not_to_run())
        self.prepare()
        module = pathlib.Path(sys.modules[type(self).__module__].__file__)
        done = subprocess.run(
            [*PRIVATE, sys.executable, "-B", module, f"{type(self).__name__}.{self._testMethodName}"],
            env=os.environ | {IS_PRIVATE: str(self.folder)}, capture_output=True, text=True, timeout=1100)
        self.assertEqual(done.returncode, 0, done.stderr[-12000:])
    return method


class PrivateStory(Story):
    """A story whose tests are marked with `in_private`."""

    def prepare(self):
        """Does what needs the machine's network. It leaves its results in `self.prepared`."""

    @property
    def prepared(self):
        return pathlib.Path(os.environ.get(IS_PRIVATE, self.folder))


@contextlib.contextmanager
def folder_in_memory():
    folder = pathlib.Path(tempfile.mkdtemp())
    run("mount", "-t", "tmpfs", "-o", "mode=755", "installed", folder)
    try:
        yield folder
    finally:
        run("umount", "--lazy", folder)
        folder.rmdir()  # Removing a whole tree could reach what is mounted in it.


class Root:
    """A root file system. `emulator` starts its programs if they are for another architecture."""

    def __init__(self, path, emulator=()):
        self.path = path
        self.emulator = list(emulator)
        run("mount", "--rbind", "/dev", self / "dev")
        run("mount", "--rbind", "/sys", self / "sys")
        run("mount", "-t", "proc", "proc", self / "proc")
        run("mount", "-t", "tmpfs", "run", self / "run")  # This hides the machine's systemd.

    def __truediv__(self, inner):
        return self.path / str(inner).lstrip("/")

    def write(self, inner, text, mode=None):
        (self / inner).parent.mkdir(parents=True, exist_ok=True)
        (self / inner).write_text(text)
        if mode:
            (self / inner).chmod(mode)

    def bring(self, file):
        """Copies a file of the machine, and returns its path in this root."""
        shutil.copy(file, self / "tmp")
        return f"/tmp/{pathlib.Path(file).name}"

    def command(self, words, user="0:0", environment=()):
        return ["env", "-i", *environment, CHROOT, f"--userspec={user}", self.path, *self.emulator, *words]

    def run(self, *words):
        return run(*self.command(words, environment=[f"PATH={PATH}", "DEBIAN_FRONTEND=noninteractive"]))

    def pretend_systemd(self):
        """Replaces systemctl by a script that only records its arguments, and returns the record."""
        (self / "run/systemd/system").mkdir(parents=True)
        (self / "usr/bin/systemctl").unlink(missing_ok=True)
        self.write("usr/bin/systemctl", '#!/bin/sh\necho "$*" >> /tmp/systemctl.calls\n', 0o755)
        self.write("tmp/systemctl.calls", "")
        return self / "tmp/systemctl.calls"


@contextlib.contextmanager
def copy_of(system):
    """Gives a root with the files of `system`, whose changes stay in memory."""
    with folder_in_memory() as folder:
        upper, work, root = (folder / name for name in ("upper", "work", "root"))
        for each in (upper, work, root):
            each.mkdir()
            each.chmod(0o755)
        run("mount", "-t", "overlay", "installed", "-o", f"lowerdir={system},upperdir={upper},workdir={work}", root)
        yield Root(root)


@contextlib.contextmanager
def container_of(archive):
    """Gives the root of an image. The image's settings are its `settings`."""
    with folder_in_memory() as folder, tarfile.open(archive) as image:
        def blob(descriptor):
            return image.extractfile("blobs/" + descriptor["digest"].replace(":", "/")).read()
        manifest = json.loads(blob(json.load(image.extractfile("index.json"))["manifests"][0]))
        for layer in manifest["layers"]:
            with tarfile.open(fileobj=io.BytesIO(blob(layer))) as files:
                files.extraction_filter = lambda member, _: member  # Owners and links are part of the test.
                files.extractall(folder, numeric_owner=True)
        config = json.loads(blob(manifest["config"]))
        root = Root(folder)
        root.settings = config["config"]
        root.write("etc/hosts", "127.0.0.1 localhost\n")  # The runtime of a container provides it.
        if config["architecture"] != run("dpkg", "--print-architecture").strip():
            machine = {"amd64": "x86_64", "arm64": "aarch64"}[config["architecture"]]
            root.emulator = [root.bring(shutil.which(f"qemu-{machine}-static"))]
        yield root


class Installed(Process):
    """The program in another root."""

    def __init__(self, folder, command):
        super().__init__(command, folder, "installed")

    def start(self):
        super().start()
        eventually(lambda: not self.alive() or http(f"http://{ADDRESS}/-/ready")[0] == 200, 60,
                   "the installed program to be ready")
        assert self.alive(), self.log()[-3000:]
        return self

    def end(self):
        assert self.stop() == 0, self.log()[-3000:]

    def get(self, path):
        return http(f"http://{ADDRESS}{path}", timeout=100, headers={"X-Prometheus-Scrape-Timeout-Seconds": "60"})[1]

    def wait_for(self, condition, what):
        try:
            return eventually(condition, what=what)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()[-3000:]}") from None


def container(root, folder, user="0:0"):
    """Returns the image's own command, with an empty environment."""
    return Installed(folder, root.command([*root.settings["Entrypoint"], *root.settings["Cmd"]], user))


def service(root, folder, prefix="/usr"):
    """Returns what systemd would run for the installed unit."""
    lines = (root / prefix / "lib/systemd/system/alloy.service").read_text().splitlines()
    unit = dict(line.split("=", 1) for line in lines if "=" in line and line[0] != "#")
    # The settings are root's. systemd reads them before it becomes the user, and so does this.
    script = (f"set -ea; . {unit['EnvironmentFile'].lstrip('-')}; cd {unit['WorkingDirectory']}; exec setpriv "
              f"--reuid={unit['User']} --regid={unit['User']} --init-groups {unit['ExecStart']}")
    return Installed(folder, root.command(["sh", "-c", script], environment=[f"PATH={PATH}", *unit["Environment"].split()]))


if __name__ == "__main__":  # This tells reason_not_to_run() whether the machine allows all this.
    run("ip", "link", "set", "lo", "up")
    with copy_of("/") as tried_root:
        tried_root.run("dpkg", "--version")
