"""Installs the tarball, the deb and the rpm of a release in bare systems, and gives them the main job."""
import shutil
import stat
import subprocess
import unittest

import grafana_package
import main_job
from dist_files import DIST, OTHER, OWN, SYSTEMS, package
from installed import Installed, PrivateStory, container_of, copy_of, in_private, run, service

RED_HAT_AUTHORITIES = "etc/pki/tls/certs/ca-bundle.crt"


def by_hand(root, folder, program):
    return Installed(folder, root.command([program, "run", "/etc/alloy/config.alloy", "--storage.path=/tmp/data"]))


class Debian:
    """The trials for each release of Debian."""

    def system(self):
        root = self.enter(copy_of(SYSTEMS / self.release))
        root.write("etc/hosts", "127.0.0.1 localhost\n")
        return root

    def prepare(self):
        """Lets the system's apt download what the deb depends on and recommends. The system stays bare."""
        if "_deb_" in self._testMethodName:
            root = SYSTEMS / self.release
            shutil.copy(package("deb"), root / "tmp/alloy.deb")
            run("chroot", root, "sh", "-ec", "apt-get update; apt-get install -y --download-only /tmp/alloy.deb")

    @in_private
    def test_the_tarball_needs_no_package(self):
        root = self.system()
        root.run("tar", "-xf", root.bring(package("tar.gz")), "-C", "/opt", "--strip-components=1")
        main_job.check(self, root, by_hand(root, self.folder, "/opt/bin/alloy"))

    @in_private
    def test_the_deb_installs_with_all_that_it_recommends(self):
        root = self.system()
        said = root.run("apt-get", "install", "-y", "/tmp/alloy.deb")
        known = root.run("ldconfig", "-p")
        for library in ("libpq.so.5", "libmariadb.so.3", "libmongoc-1.0.so.0", "libodbc.so.2", "libsystemd.so.0"):
            self.assertIn(library, known, said[:2000])
        if self.release == "11":  # docs/installing.md gives this step.
            root.run("odbcinst", "-i", "-d", "-f", "/usr/share/tdsodbc/odbcinst.ini")
        self.assertIn("[FreeTDS]", (root / "etc/odbcinst.ini").read_text())
        main_job.check(self, root, service(root, self.folder))

    @in_private
    def test_apt_does_not_bring_grafanas_deb_back_unless_it_is_asked_to(self):
        root = self.system()
        root.run("dpkg", "--install", root.bring(grafana_package.deb("1.18.1-1", self.folder)))
        root.write("etc/alloy/config.alloy", "// edited\n")
        (root / "srv/grafana").mkdir()
        newer = grafana_package.deb("2.0.0-1", root / "srv/grafana")
        root.write("srv/grafana/Packages", f"{run('dpkg-deb', '--field', newer)}Filename: ./{newer.name}\n"
                   f"Size: {newer.stat().st_size}\nSHA256: {run('sha256sum', newer).split()[0]}\n")
        root.run("apt-get", "install", "-y", "--no-install-recommends", "/tmp/alloy.deb")
        root.write("etc/apt/sources.list", "deb [trusted=yes] file:/srv/grafana ./\n")
        root.run("apt-get", "update")
        root.run("apt-get", "dist-upgrade", "-y")
        self.assertIn("alloy, version", root.run("alloy", "--version"))
        root.run("apt-get", "install", "-y", "--allow-downgrades", "alloy=2.0.0-1")
        self.assertIn("Grafana", root.run("alloy"))
        self.assertEqual((root / "etc/alloy/config.alloy").read_text(), "// edited\n")


class Debian11(Debian, PrivateStory):
    release = "11"


class Debian12(Debian, PrivateStory):
    release = "12"

    @in_private
    def test_the_tarball_becomes_a_service(self):
        root = self.system()
        root.run("tar", "-xf", root.bring(package("tar.gz")), "-C", "/usr/local", "--strip-components=1",
                 "--no-overwrite-dir")
        root.run("/usr/local/share/alloy/set-up-service")
        main_job.check(self, root, service(root, self.folder, "/usr/local"))


class Debian13(Debian, PrivateStory):
    release = "13"


class Rpm(PrivateStory):
    """Debian 11 stands in for a system with rpm, because its glibc is the oldest at hand."""

    def setUp(self):
        super().setUp()
        self.root = None

    def rpm(self, *arguments):
        if not self.root:
            self.root = self.enter(copy_of(SYSTEMS / "11"))
            self.root.write("etc/hosts", "127.0.0.1 localhost\n")
            # This is all that the package may ask of a system.
            self.rpm("--install", grafana_package.any_rpm(self.folder, "system", "1", """
Provides: /bin/sh, /usr/sbin/useradd, sed, ca-certificates, libc.so.6(GLIBC_2.28)(64bit)
%description
%files
"""))
        return run("rpm", "--force-debian", "--root", self.root.path, "--dbpath", "/var/lib/rpm", *arguments)

    @in_private
    def test_it_installs_and_its_files_do_the_main_job(self):
        self.assertNotIn("scriptlet failed", self.rpm("--install", package("rpm")))
        self.assertTrue((self.root / "etc/sysconfig/alloy").exists())
        self.assertFalse((self.root / "etc/default/alloy").exists())
        main_job.check(self, self.root, service(self.root, self.folder), RED_HAT_AUTHORITIES)
        calls = self.root.pretend_systemd()
        self.rpm("--erase", "alloy")
        self.assertIn("disable --now alloy.service", calls.read_text())
        for path, stays in (("usr/bin/alloy", False), ("usr/share/alloy", False), ("etc/alloy/config.alloy", True),
                            ("var/lib/alloy/data/alloy_seed.json", True)):
            self.assertEqual((self.root / path).exists(), stays, path)

    @in_private
    def test_it_replaces_grafanas_package_and_goes_back_only_when_asked_to(self):
        self.rpm("--install", grafana_package.rpm("1.18.1", self.folder))
        root, newer = self.root, grafana_package.rpm("2.0.0", self.folder)
        edited = {"etc/alloy/config.alloy": "// edited\n", "etc/sysconfig/alloy": 'CUSTOM_ARGS="--one"\n'}
        for path, text in edited.items():
            root.write(path, text)
        calls = root.pretend_systemd()
        self.rpm("--upgrade", package("rpm"))
        self.assertIn("alloy, version", root.run("alloy", "--version"))
        self.assertIn("try-restart alloy.service", calls.read_text())
        self.assertEqual({path: (root / path).read_text() for path in edited}, edited)
        self.assertEqual(stat.S_IMODE((root / "etc/alloy").stat().st_mode), 0o770)
        with self.assertRaisesRegex(AssertionError, "which is newer than"):
            self.rpm("--upgrade", newer)
        self.rpm("--upgrade", "--oldpackage", newer)
        self.assertIn("Grafana", root.run("alloy"))
        self.assertNotIn("disable", calls.read_text())
        self.assertEqual({path: (root / path).read_text() for path in edited}, edited)


class OtherArchitecture(PrivateStory):

    @in_private
    def test_the_tarball_does_the_main_job_under_qemu(self):
        root = self.enter(container_of(package("oci.tar", OTHER)))  # It is only there for its glibc.
        (root / "usr/bin/alloy").unlink()
        run("tar", "-xf", package("tar.gz", OTHER), "-C", root / "usr/local", "--strip-components=1")
        self.assertIn(f"linux/{OTHER}", root.run("/usr/local/bin/alloy", "--version"))
        main_job.check(self, root, by_hand(root, self.folder, "/usr/local/bin/alloy"))


class Files(PrivateStory):

    def test_the_checksums_cover_every_file(self):
        checked = subprocess.run(["sha256sum", "--check", "SHA256SUMS"], cwd=DIST, check=True, capture_output=True, text=True)
        self.assertEqual({line.removesuffix(": OK") for line in checked.stdout.splitlines()},
                         {path.name for path in DIST.iterdir()} - {"SHA256SUMS"})

    def test_all_formats_have_the_same_program_and_its_licences(self):
        unpack = {"tar.gz": 'mkdir usr && tar -xf "$0" -C usr --strip-components=1', "deb": 'dpkg-deb -x "$0" .',
                  "rpm": 'rpm2archive - < "$0" | tar -xz'}
        for architecture in (OWN, OTHER):
            programs = set()
            for ending, command in unpack.items():
                place = self.folder / f"{architecture}.{ending}"
                place.mkdir()
                subprocess.run(["sh", "-ec", command, package(ending, architecture)], cwd=place, check=True)
                programs.add((place / "usr/bin/alloy").read_bytes())
                self.assertEqual((place / "usr/share/doc/alloy/CONTENTS").read_text(),
                                 package("contents.txt", architecture).read_text())
                licences = (place / "usr/share/doc/alloy/LICENSES").read_text()
                self.assertTrue("==== openssl " in licences and "GNU LESSER GENERAL PUBLIC LICENSE" in licences)
            self.assertEqual(len(programs), 1)
            machine = int.from_bytes(programs.pop()[18:20], "little")  # This is e_machine of the ELF header.
            self.assertEqual(machine, {"amd64": 62, "arm64": 183}[architecture])


if __name__ == "__main__":
    unittest.main()
