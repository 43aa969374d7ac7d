"""Describes a built program to the packages: its files, and what it needs from a system."""
import platform
import re
import subprocess
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

import contents
from debian_archive import DEBIAN_12
from processes import output_of

GLIBC_OLDEST = "2.28"
# These are the libraries that a build may open on demand (base/system/dynamic_library.h). Oracle's client
# is left out because no distribution has it, and libsasl2 because only Kerberos needs it.
ON_DEMAND = ("libbson-1.0", "libcurl", "libgit2", "libmariadb", "libmongoc-1.0", "libodbc",
             "libpg_query", "libpq", "librdkafka", "libsystemd")


@dataclass(frozen=True)
class Program:
    content: bytes  # It is stripped.
    architecture: str  # Debian and OCI use the same names for ours.
    debian_release: str  # The image takes its libraries from this one.
    linked_packages: list[str] = field(default_factory=list)  # A portable program needs none.
    parts: list[contents.Part] = field(default_factory=list)

    def opened_on_demand(self) -> list[str]:
        """Returns the sonames. A build names only those that it has components for, and that it
        doesn't contain."""
        stems = "|".join(map(re.escape, ON_DEMAND))
        found = re.findall(rf"(?:{stems})\.so(?:\.[0-9]+)+(?=\0)".encode(), self.content)
        contained = {soname for part in self.parts for soname in part.replaces}
        return sorted({name.decode() for name in found} - contained)

    def optional_packages(self) -> list[str]:
        """Returns Debian's packages for what is opened on demand."""
        packages = [_debian_package_of(soname) for soname in self.opened_on_demand()]
        return [*packages, "tdsodbc"] if "libodbc2" in packages else packages


def portable(folder: Path, architecture: str) -> Program:
    """Takes what packaging/portable/build has left in a folder."""
    return Program(_stripped(folder / "alloy"), architecture, DEBIAN_12,
                   parts=contents.read_parts(folder / "contents.json"))


def native(path: Path) -> Program:
    """Takes a program that is linked with the libraries of this machine."""
    return Program(_stripped(path), output_of("dpkg", "--print-architecture").strip(),
                   platform.freedesktop_os_release().get("VERSION_CODENAME", DEBIAN_12),
                   linked_packages=_packages_of_linked_libraries(path))


def _stripped(path: Path) -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        # Unlike that of binutils, this one knows all architectures.
        output_of("llvm-strip-19", "-o", Path(folder, "alloy"), path)
        return Path(folder, "alloy").read_bytes()


def _debian_package_of(soname: str) -> str:
    """Follows section 8.1 of Debian's policy. Packages that were renamed provide this name."""
    stem, version = soname.replace("_", "-").split(".so.")
    return f"{stem}-{version}" if stem[-1].isdigit() else stem + version


def _packages_of_linked_libraries(program: Path) -> list[str]:
    paths = set()
    for path in map(Path, re.findall(r" => (/\S+)", output_of("ldd", program))):
        paths |= {path, path.resolve(), "/usr" / path.relative_to("/")}
    # dpkg knows a file by only one of these names, so it fails for the others.
    said = subprocess.run(["dpkg", "-S", *sorted(paths)], capture_output=True, text=True).stdout
    return sorted(set(re.findall(r"^([^\s:]+)(?::\w+)?: /", said, re.M)))
