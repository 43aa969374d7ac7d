"""Holds the files of a package in memory, so that neither the umask nor the user nor the time of
a build shows in what is written."""
import io
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path, PurePosixPath


@dataclass(frozen=True)
class File:
    content: bytes
    mode: int = 0o644


@dataclass(frozen=True)
class Folder:
    mode: int = 0o755
    owner: int = 0


@dataclass(frozen=True)
class Link:
    target: str


Entry = File | Folder | Link
# The keys are relative paths. Folders that only lead to other entries needn't be named.
Tree = dict[str, Entry]


def below(folder: str, tree: Tree) -> Tree:
    return {f"{folder}/{path}": entry for path, entry in tree.items()}


def read(folder: Path) -> Tree:
    tree: Tree = {}
    for path in folder.rglob("*"):
        name = str(path.relative_to(folder))
        if path.is_symlink():
            tree[name] = Link(str(path.readlink()))
        elif path.is_dir():
            tree[name] = Folder()
        else:
            tree[name] = File(path.read_bytes(), 0o755 if path.stat().st_mode & 0o100 else 0o644)
    return tree


def in_order(tree: Tree) -> Iterator[tuple[str, Entry]]:
    """Yields all entries and the folders that lead to them, each folder before its content."""
    folders: Tree = {str(folder): Folder()
                     for path in tree for folder in PurePosixPath(path).parents[:-1]}
    yield from sorted((folders | tree).items(), key=lambda item: item[0].split("/"))


def write(tree: Tree, root: Path) -> None:
    """Writes the entries below `root`. Folders that are there already stay as they are."""
    for name, entry in in_order(tree):
        path = root / name
        if isinstance(entry, Folder):
            if not path.is_dir():
                path.mkdir(parents=True)
                path.chmod(entry.mode)
            continue
        path.unlink(missing_ok=True)  # A program that is running can't be written to.
        if isinstance(entry, Link):
            path.symlink_to(entry.target)
        else:
            path.write_bytes(entry.content)
            path.chmod(entry.mode)


def as_tar(tree: Tree, time: int) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name, entry in in_order(tree):
            header = tarfile.TarInfo(name)
            header.mtime = time
            content = b""
            if isinstance(entry, File):
                header.mode, header.size, content = entry.mode, len(entry.content), entry.content
            elif isinstance(entry, Folder):
                header.type, header.mode = tarfile.DIRTYPE, entry.mode
                header.uid = header.gid = entry.owner
            else:
                header.type, header.mode, header.linkname = tarfile.SYMTYPE, 0o777, entry.target
            archive.addfile(header, io.BytesIO(content))
    return out.getvalue()
