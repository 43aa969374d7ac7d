"""Provides the disk of simulation_test.py, which can be full and can lose its power.

tests/outage/note_syncs.cc notes what the program has synced. A loss of power puts that in the place
of the files, with or without some of what wasn't synced."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile

from peers import ALLOY

LIBRARY = os.environ.get("NOTE_SYNCS", pathlib.Path(ALLOY).parent / "note_syncs.so")
PAGE = 4096


class Disk:
    """A folder in a tmpfs, which never uses the number of an inode again. Only with the right to mount
    one of its own can it be filled."""

    def __init__(self, folder, mebibytes=96):
        self.notes = folder / "synced"
        self.notes.mkdir()
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="alloy-e2e-", dir="/dev/shm")).resolve()
        self.can_fill = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m", "tmpfs", self.path],
                                       stderr=subprocess.DEVNULL).returncode == 0
        self.filler = self.path / "filler"
        # The start of a command line for a program whose syncs count.
        self.watched = ["env", f"LD_PRELOAD={LIBRARY}", f"SIMULATED_DISK={self.path}", f"SIMULATED_DISK_NOTES={self.notes}"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.can_fill:
            subprocess.run(["umount", "-l", self.path], check=True)
        shutil.rmtree(self.path)

    def is_full(self):
        return self.filler.exists()

    def fill(self):
        with contextlib.suppress(OSError), open(self.filler, "ab", buffering=0) as file:
            while file.write(bytes(1 << 16)):
                pass

    def free(self):
        self.filler.unlink(missing_ok=True)

    def sync_names(self):
        """File systems with a journal write the names in their folders long before the contents of files."""
        for path in (self.path, *self.path.rglob("*")):
            if path.is_dir():
                (self.notes / str(path.stat().st_ino)).write_bytes(state_of(path))

    def lose_power(self, chance, written):
        """Forgets what wasn't synced, except for the share `written` of it, which the system had written
        by itself. No program may be running."""
        self.free()
        present = {path.stat().st_ino: state_of(path) for path in (self.path, *self.path.rglob("*"))}

        def survivor(inode, is_folder):
            note = self.notes / str(inode)
            synced = note.read_bytes() if note.exists() else b""
            latest = present.get(inode, synced)
            if not is_folder:
                return mix_pages(synced, latest, lambda: chance.random() < written)
            lines = (latest if chance.random() < written else synced).decode().splitlines()
            return {name: survivor(int(number), name.endswith("/")) for number, name in (line.split(" ", 1) for line in lines)}

        left = survivor(self.path.stat().st_ino, is_folder=True)
        for path in (*self.path.iterdir(), *self.notes.iterdir()):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.restore(self.path, left)

    def restore(self, path, content):
        """Writes a file or a tree, which counts as synced from then on."""
        if isinstance(content, bytes):
            path.write_bytes(content)
        else:
            path.mkdir(mode=0o700, exist_ok=True)
            for name, inner in content.items():
                self.restore(path / name, inner)
        (self.notes / str(path.stat().st_ino)).write_bytes(state_of(path))


def state_of(path):
    """Returns the note that a sync of this file or folder would leave."""
    if not path.is_dir():
        return path.read_bytes()
    return "".join(f"{entry.inode()} {entry.name}{'/' * entry.is_dir()}\n" for entry in os.scandir(path)).encode()


def mix_pages(synced, latest, was_written):
    """A disk writes the size of a file and each of its pages at a time of its own."""
    size = len(latest if was_written() else synced)
    pages = ((latest if was_written() else synced)[at:at + PAGE].ljust(PAGE, b"\0") for at in range(0, size, PAGE))
    return b"".join(pages)[:size]
