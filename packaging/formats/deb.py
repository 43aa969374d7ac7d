"""Writes a package for Debian and Ubuntu."""
import hashlib
import tempfile
from pathlib import Path

import file_tree
import layout
from file_tree import File, Folder, Tree, below
from formats import Order
from processes import output_of
from program import GLIBC_OLDEST
from release import DESCRIPTION, EPOCH, SUMMARY

SERVICE = layout.Service("/usr", deploy_mode="deb")
POSTINST = f'#!/bin/sh\n[ "$1" != configure ] || exec /usr/{layout.SET_UP}\n'
# A program that opens this one on demand can't send anything without it.
HTTP_CLIENT = "libcurl4"
# Debian 11 and Ubuntu 20.04 have libodbc.so.2 in a package with another name.
OLDER_NAMES = {"libodbc2": "libodbc2 | libodbc1"}


def _control(order: Order, files: dict[str, File]) -> str:
    program = order.program
    optional = program.optional_packages()
    needed = program.linked_packages or [f"libc6 (>= {GLIBC_OLDEST})"]
    if HTTP_CLIENT in optional:
        optional.remove(HTTP_CLIENT)
        needed = [*needed, HTTP_CLIENT]
    fields = {
        "Package": "alloy",
        "Version": f"{EPOCH}:{order.release.package_version}",
        "Architecture": program.architecture,
        "Section": "admin",
        "Priority": "optional",
        "Maintainer": "The maintainers of this package <root@localhost>",
        "Depends": ", ".join(["ca-certificates", "passwd", *needed]),
        "Recommends": ", ".join(["tzdata", *(OLDER_NAMES.get(name, name) for name in optional)]),
        "Installed-Size": sum(len(file.content) for file in files.values()) // 1024,
        "Description": f"{SUMMARY}\n{DESCRIPTION}".replace("\n", "\n ")}
    return "".join(f"{name}: {value}\n" for name, value in fields.items())


def write(order: Order) -> list[Path]:
    tree = below("usr", layout.files_with_service(order.program, SERVICE))
    files = {path: entry for path, entry in sorted(tree.items()) if isinstance(entry, File)}
    sums = "".join(f"{hashlib.md5(file.content, usedforsecurity=False).hexdigest()}  {path}\n"
                   for path, file in files.items())
    control: Tree = {
        "control": File(_control(order, files).encode()),
        "md5sums": File(sums.encode()),
        "postinst": File(POSTINST.encode(), 0o755),
        **{name: File(Path(__file__).with_name(name).read_bytes(), 0o755)
           for name in ("prerm", "postrm")}}
    # Without these, dpkg would try to remove them when it replaces Grafana's package.
    tree |= {"etc/alloy": Folder(), "etc/default": Folder()}
    out = order.folder / f"alloy_{order.release.package_version}_{order.program.architecture}.deb"
    with tempfile.TemporaryDirectory() as folder:
        file_tree.write(below("root", tree | below("DEBIAN", control)), Path(folder))
        compression = ["-Zxz", f"-z{order.compression_level}"]
        output_of("env", f"SOURCE_DATE_EPOCH={order.release.time}", "dpkg-deb",
                  *(compression if order.compression_level else ["-Znone"]),
                  "--root-owner-group", "--build", Path(folder, "root"), out)
    return [out]
