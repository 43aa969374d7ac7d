"""Writes a tarball that runs where it is unpacked. Its service expects it in /usr/local."""
import gzip
from pathlib import Path

import layout
from file_tree import as_tar, below
from formats import Order


def write(order: Order) -> list[Path]:
    files = layout.files_with_service(order.program, layout.Service("/usr/local"))
    tar = as_tar(below(order.name, files), order.release.time)
    out = order.folder / f"{order.name}.tar.gz"
    out.write_bytes(gzip.compress(tar, order.compression_level, mtime=0))
    return [out]
