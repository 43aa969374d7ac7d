"""Writes a package for RHEL, Fedora, Amazon Linux and SUSE."""
import shutil
import tempfile
from pathlib import Path

import file_tree
import layout
from file_tree import File, Folder, below
from formats import Order
from processes import output_of
from program import GLIBC_OLDEST
from release import DESCRIPTION, EPOCH, SUMMARY

SERVICE = layout.Service("/usr", settings="/etc/sysconfig/alloy", deploy_mode="rpm")
MACHINES = {"amd64": "x86_64", "arm64": "aarch64"}
# Libraries and tools are asked for by file, because the distributions name their packages
# differently. A ghost is a file that the package owns but never writes or removes. /etc/alloy
# isn't listed, because rpm would reset the mode that protects the passwords in it.
SPEC = """
Name: alloy
Epoch: {epoch}
Version: {version}
Release: 1
Summary: {summary}
License: Apache-2.0
AutoReqProv: no
Requires: libc.so.6(GLIBC_{glibc})(64bit), ca-certificates
Requires(post): /usr/sbin/useradd, sed
Recommends: {recommends}

%description
{description}

%post
/usr/{set_up}

%preun
if [ "$1" = 0 ] && command -v systemctl >/dev/null; then
  systemctl disable --now alloy.service || systemctl disable alloy.service || true
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi

%files
%defattr(-, root, root, -)
%ghost %config(noreplace) %attr(0640, root, root) {config}
%ghost %config(noreplace) %attr(0600, root, root) {settings}
{files}
"""


def _spec(order: Order, tree: file_tree.Tree) -> str:
    recommends = [f"{soname}()(64bit)" for soname in order.program.opened_on_demand()]
    if "tdsodbc" in order.program.optional_packages():
        recommends.append("libtdsodbc.so.0()(64bit)")
    files = [f"%dir /{path}" if isinstance(entry, Folder) else f"/{path}"
             for path, entry in file_tree.in_order(tree) if "alloy" in path]
    return SPEC.format(
        epoch=EPOCH, version=order.release.package_version, summary=SUMMARY, glibc=GLIBC_OLDEST,
        recommends=", ".join(["tzdata", *recommends]), description=DESCRIPTION,
        set_up=layout.SET_UP, config=layout.CONFIG, settings=SERVICE.settings,
        files="\n".join(files))


def write(order: Order) -> list[Path]:
    tree = below("usr", layout.files_with_service(order.program, SERVICE))
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        file_tree.write({**below("root", tree), "alloy.spec": File(_spec(order, tree).encode())},
                        work)
        macros = {"_topdir": folder, "_binary_payload": f"w{order.compression_level}.xzdio",
                  "_binary_filedigest_algorithm": "8",  # This is SHA-256, which FIPS mode needs.
                  "_build_id_links": "none", "_buildhost": "localhost",
                  "use_source_date_epoch_as_buildtime": "1",
                  "clamp_mtime_to_source_date_epoch": "1"}
        output_of("env", f"SOURCE_DATE_EPOCH={order.release.time}", "rpmbuild", "-bb", "--target",
                  f"{MACHINES[order.program.architecture]}-linux", "--buildroot", work / "root",
                  *(f"--define={name} {value}" for name, value in macros.items()),
                  work / "alloy.spec")
        [built] = work.glob("RPMS/*/*.rpm")
        return [Path(shutil.move(built, order.folder / built.name))]
