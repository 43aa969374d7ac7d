"""A processor that the portable program is built for, and the files that building for it takes."""
import json
from dataclasses import dataclass
from pathlib import Path

from processes import Word, output_of

HERE = Path(__file__).resolve().parent
TOP = HERE.parent.parent
GLIBC = (2, 28)


@dataclass(frozen=True)
class Target:
    architecture: str  # Debian's name.
    processor: str  # The compiler's name.
    conda_platform: str
    loader: str

    @property
    def folder(self) -> Path:
        return TOP / "build/portable" / self.architecture

    @property
    def debian(self) -> Path:
        """The root in which Debian 12's headers and libraries are unpacked."""
        return self.folder / "debian"

    @property
    def debian_libraries(self) -> Path:
        return self.debian / f"usr/lib/{self.processor}-linux-gnu"

    @property
    def gcc_libraries(self) -> Path:
        return self.debian / f"usr/lib/gcc/{self.processor}-linux-gnu/12"

    @property
    def old_glibc(self) -> Path:
        """The root with the oldest glibc that the program runs on."""
        return self.folder / f"glibc/{self.processor}-conda-linux-gnu/sysroot"

    def cmake_options(self) -> list[Word]:
        return ["--toolchain", HERE / "cross.cmake", f"-DALLOY_PROCESSOR={self.processor}",
                f"-DALLOY_ROOT={self.debian}"]

    def fetch_old_glibc(self) -> str:
        """Returns its version."""
        package = f"sysroot_{self.conda_platform}"
        prefix = self.folder / "glibc"
        if not list(prefix.glob(f"conda-meta/{package}-*.json")):
            output_of("micromamba", "create", "--yes", "--prefix", prefix, "--override-channels",
                      "--channel", "conda-forge", f"{package}={GLIBC[0]}.{GLIBC[1]}")
        record = next(prefix.glob(f"conda-meta/{package}-*.json"))
        return str(json.loads(record.read_text())["version"])


TARGETS = {target.architecture: target for target in (
    Target("amd64", "x86_64", "linux-64", "/lib64/ld-linux-x86-64.so.2"),
    Target("arm64", "aarch64", "linux-aarch64", "/lib/ld-linux-aarch64.so.1"))}
