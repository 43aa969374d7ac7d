"""Puts together the system that the image has below the program. It consists of whole packages
from Debian's archive, so each library has the plugins and tables that it loads, and nothing comes
from the machine that builds."""
import re
from dataclasses import dataclass

import file_tree
import layout
from contents import Part
from debian_archive import Archive
from file_tree import File, Folder, Link, Tree
from program import Program
from release import TOP

# Hooks and health checks call the shells and sleep, `kubectl cp` calls tar, and
# update-ca-certificates needs the rest.
TOOLS = ["bash", "coreutils", "dash", "findutils", "grep", "mawk", "sed", "tar"]
# Kafka's client runs kinit to log in with a keytab.
KERBEROS = ["krb5-user", "libsasl2-2", "libsasl2-modules-gssapi-mit"]
DATA_PACKAGES = ["base-files", "ca-certificates", "tzdata"]
UNUSED = re.compile(r"usr/share/(man|info|locale|lintian|perl5|bash-completion)(/|$)"
                    r"|usr/share/doc/[^/]+/(?!copyright$)")
MOVED_TO_USR = ("bin", "sbin", "lib", "lib64")
# Grafana's image has this user, but runs as root. Charts rely on both.
USER = 473
TEXTS = {
    "etc/passwd": "root:x:0:0::/root:/bin/bash\n"
                  f"alloy:x:{USER}:{USER}::/home/alloy:/bin/sh\n"
                  "nobody:x:65534:65534::/nonexistent:/bin/false\n",
    "etc/group": f"root:x:0:\nadm:x:4:\nalloy:x:{USER}:\nnogroup:x:65534:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n"}
AUTHORITIES = "usr/share/ca-certificates/"


@dataclass(frozen=True)
class System:
    tree: Tree
    parts: list[Part]


def _with_merged_usr(unpacked: Tree) -> Tree:
    """Makes /bin/alloy and /usr/bin/alloy the same file, as they are in Grafana's image."""
    tree: Tree = {}
    for path, entry in sorted(unpacked.items()):
        place = f"usr/{path}" if path.split("/")[0] in MOVED_TO_USR else path
        # A link from one of the two places to the other would now lead to itself.
        if place not in tree or isinstance(tree[place], Link):
            tree[place] = entry
    return tree | {name: Link(f"usr/{name}") for name in MOVED_TO_USR if f"usr/{name}" in tree}


def _made_at_installation(tree: Tree) -> Tree:
    """Returns what the scripts of the packages would write. They can't run here, because they may
    be for another architecture."""
    authorities = {path.removeprefix(AUTHORITIES): entry.content.rstrip() + b"\n"
                   for path, entry in sorted(tree.items())
                   if path.startswith(AUTHORITIES) and isinstance(entry, File)}
    made: Tree = {
        "etc/ssl/certs/ca-certificates.crt": File(b"".join(authorities.values())),
        "etc/ca-certificates.conf": File("".join(f"{name}\n" for name in authorities).encode()),
        "usr/local/share/ca-certificates": Folder(),
        "usr/bin/awk": Link("mawk"),
        "usr/bin/otelcol": Link("alloy"),
        "var/run": Link("../run"),
        **{path: File(text.encode()) for path, text in TEXTS.items()}}
    if driver := tree.get("usr/share/tdsodbc/odbcinst.ini"):
        made["etc/odbcinst.ini"] = driver
    return made


def _folders() -> Tree:
    return {**{name: Folder() for name in ("dev", "proc", "run", "sys")},
            **{name: Folder(0o1777) for name in ("tmp", "var/tmp")},
            **{name: Folder(0o770, USER) for name in ("var/lib/alloy", layout.DATA[1:])},
            "home/alloy": Folder(0o750, USER),
            "root": Folder(0o700)}


def assemble(program: Program) -> System:
    state = TOP / "build/debian" / f"image-{program.debian_release}-{program.architecture}"
    archive = Archive(state, program.architecture, program.debian_release)
    versions = archive.unpack(
        TOOLS + KERBEROS + DATA_PACKAGES + program.linked_packages + program.optional_packages(),
        state / "root")
    tree = _with_merged_usr({path: entry for path, entry in file_tree.read(state / "root").items()
                             if not UNUSED.match(path) and path != "versions.txt"})
    parts = [Part(name, version, f"Debian {program.debian_release}",
                  f"/usr/share/doc/{name}/copyright") for name, version in versions.items()]
    return System(tree | _made_at_installation(tree) | _folders(), parts)
