"""Fetches Debian's packages into a folder. It asks the mirrors that the machine's apt asks, with
a state of its own, so nothing is installed and the machine's configuration stays as it is."""
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from processes import output_of, write_if_changed

DEBIAN_12 = "bookworm"
DEBIAN_13 = "trixie"
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


@dataclass(frozen=True)
class Source:
    """A source package that is unpacked, with Debian's patches applied."""
    folder: Path
    version: str


def _sources_list(architecture: str, release: str, with_sources: bool) -> str:
    listed = output_of("apt-get", "indextargets", "--no-release-info", "--format",
                       "$(RELEASE) $(REPO_URI)")
    mirrors = dict(line.split(" ", 1) for line in listed.splitlines() if " " in line)
    lines = []
    for suffix in ("", "-security"):
        mirror = mirrors.get(release + suffix)
        if mirror is None:
            sys.exit(f"The sources of apt name no mirror for {release}{suffix}.")
        where = f"[arch={architecture} signed-by={KEYRING}] {mirror}"
        lines.append(f"deb {where} {release}{suffix} main\n")
        if with_sources:
            lines += [f"deb-src {where} {name}{suffix} main\n" for name in (DEBIAN_12, DEBIAN_13)]
    return "".join(lines)


def _keep_links_inside(root: Path) -> None:
    for link in root.glob("usr/lib/*/*"):
        if link.is_symlink() and link.readlink().is_absolute():
            target = root / link.readlink().relative_to("/")
            link.unlink()
            link.symlink_to(os.path.relpath(target, link.parent))


class Archive:
    """Debian's archive as it is now, for one architecture."""

    def __init__(self, folder: Path, architecture: str, release: str = DEBIAN_12,
                 with_sources: bool = False) -> None:
        folder = folder.absolute()
        self._folder = folder
        for name in ("lists/partial", "archives/partial", "sources"):
            (folder / name).mkdir(parents=True, exist_ok=True)
        write_if_changed(folder / "status", "")
        write_if_changed(folder / "sources.list",
                         _sources_list(architecture, release, with_sources))
        # The machine's hooks would work on the machine's own lists and downloads.
        self._settings = write_if_changed(folder / "apt.conf", f"""
            #clear APT::Update;
            #clear APT::Architectures;
            #clear APT::Default-Release;
            APT::Architecture "{architecture}";
            APT::Architectures {{ "{architecture}"; }};
            APT::Install-Recommends "false";
            APT::Get::List-Cleanup "false";
            Acquire::Languages "none";
            Acquire::IndexTargets::deb::DEP-11::DefaultEnabled "false";
            Dir::State "{folder}";
            Dir::State::status "{folder}/status";
            Dir::Cache "{folder}";
            Dir::Cache::pkgcache "pkgcache.bin";
            Dir::Etc::sourcelist "{folder}/sources.list";
            Dir::Etc::sourceparts "-";
            """)
        self._apt("update", "--error-on=any")

    def _apt(self, *arguments: str) -> str:
        return output_of("apt-get", "-c", self._settings, "-q", "-y", *arguments,
                         cwd=self._folder / "sources")

    def unpack(self, packages: Iterable[str], root: Path) -> dict[str, str]:
        """Unpacks packages and their dependencies, and returns the version of each."""
        names = sorted(set(packages))
        plan = self._apt("install", "--simulate", *names)
        versions = dict(sorted(re.findall(r"^Inst (\S+) \((\S+)", plan, re.M)))
        stamp = root / "versions.txt"
        wanted = "".join(f"{name} {version}\n" for name, version in versions.items())
        if not stamp.exists() or stamp.read_text() != wanted:
            self._apt("install", "--download-only", *names)
            shutil.rmtree(root, ignore_errors=True)
            root.mkdir(parents=True)
            for name, version in versions.items():
                pattern = f"{name}_{version.replace(':', '%3a')}_*.deb"
                output_of("dpkg-deb", "-x", *(self._folder / "archives").glob(pattern), root)
            _keep_links_inside(root)
            stamp.write_text(wanted)
        return versions

    def source(self, package: str, release: str) -> Source:
        """Returns the newest source of a package in a release, which may be a security update."""
        listed = output_of("apt-cache", "-c", self._settings, "madison", package)
        found = re.findall(rf"\| +(\S+) \| \S+ {release}(?:-security)?/main Sources$", listed, re.M)
        if not found:
            sys.exit(f"Debian {release} has no source package {package}.")
        version = found[0]
        for other in found[1:]:
            if _is_newer(other, version):
                version = other
        folder = self._folder / "sources" / f"{package}-{version}"
        if not folder.exists():
            self._apt("source", "--only-source", "--download-only", f"{package}={version}")
            unfinished = folder.with_name("unfinished")
            shutil.rmtree(unfinished, ignore_errors=True)
            output_of("dpkg-source", "--no-copy", "-x",
                      folder.with_name(f"{package}_{version.split(':')[-1]}.dsc"), unfinished)
            unfinished.rename(folder)
        return Source(folder, version)


def _is_newer(version: str, other: str) -> bool:
    return subprocess.run(["dpkg", "--compare-versions", version, "gt", other]).returncode == 0
