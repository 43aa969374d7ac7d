"""Makes packages that have the name, the paths and the permissions of Grafana Alloy's, without its program."""
import pathlib
import tempfile

from installed import run

PROGRAM = "#!/bin/sh\necho Grafana\n"
AFTER_INSTALLING = """
getent group alloy >/dev/null || groupadd -r alloy
getent passwd alloy >/dev/null || useradd -r -g alloy -d /var/lib/alloy -s /sbin/nologin alloy
for folder in /var/lib/alloy /var/lib/alloy/data; do [ -d $folder ] || install -d -o alloy -g alloy -m 770 $folder; done
chown root:alloy /etc/alloy
chmod 770 /etc/alloy
"""


def _write(root, files):
    for name, text in files.items():
        path = pathlib.Path(root, name.lstrip("/"))
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith("#!") else 0o644)


def _files(settings):
    return {"/usr/bin/alloy": PROGRAM, "/etc/alloy/config.alloy": "// Grafana's example\n",
            settings: 'CONFIG_FILE="/etc/alloy/config.alloy"\nCUSTOM_ARGS=""\nRESTART_ON_UPGRADE=true\n',
            "/usr/lib/systemd/system/alloy.service": "[Service]\n"}


def deb(version, folder):
    out = folder / f"alloy-{version}.deb"
    with tempfile.TemporaryDirectory() as work:
        _write(f"{work}/root", _files("/etc/default/alloy") | {
            "DEBIAN/control": f"Package: alloy\nVersion: {version}\nMaintainer: nobody\nDescription: a stand-in\n"
                              f"Architecture: {run('dpkg', '--print-architecture')}",
            "DEBIAN/conffiles": "/etc/alloy/config.alloy\n/etc/default/alloy\n",
            "DEBIAN/postinst": "#!/bin/sh" + AFTER_INSTALLING})
        run("chmod", "-R", "go+rX", work)
        run("dpkg-deb", "-Znone", "--build", f"{work}/root", out)
    return out


def any_rpm(folder, name, version, more, files=None):
    with tempfile.TemporaryDirectory() as work:
        _write(f"{work}/root", files or {})
        _write(work, {"spec": f"Name: {name}\nVersion: {version}\nRelease: 1\nSummary: a stand-in\nLicense: none\n"
                              f"AutoReqProv: no\n{more}"})
        run("rpmbuild", "-bb", f"--define=_topdir {work}", f"--define=_rpmdir {folder}", "--buildroot", f"{work}/root",
            f"{work}/spec")
    [out] = folder.glob(f"*/{name}-{version}-1.*.rpm")
    return out


def rpm(version, folder):
    files = _files("/etc/sysconfig/alloy")
    listed = "\n".join(f"%config(noreplace) {path}" if path.startswith("/etc") else path for path in files)
    return any_rpm(folder, "alloy", version, f"%description\n%post{AFTER_INSTALLING}%files\n{listed}\n", files)
