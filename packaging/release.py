"""Names what is being packaged: its version and its time."""
import os
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

TOP = Path(__file__).resolve().parents[1]
SUMMARY = "Telemetry collector with Alloy's configuration language"
DESCRIPTION = """Collects metrics, logs, traces and profiles, and sends them to Prometheus, Loki,
OpenTelemetry and many others. It is a drop-in replacement for Grafana Alloy,
and not a product of Grafana Labs."""
# Grafana's packages have the same name and no epoch. So all of them count as older, whatever their
# version, and an upgrade with their repository still listed doesn't bring them back.
EPOCH = 1


@dataclass(frozen=True)
class Release:
    version: str
    time: int  # All files get this time, so that the same input gives the same bytes.
    build: str = ""  # Tells apart the builds that somebody makes between two releases.

    @property
    def package_version(self) -> str:
        """For dpkg and rpm, a tilde makes 1.1.0~rc.1 older than 1.1.0."""
        return self.version.replace("-", "~") + (f"+{self.build}" if self.build else "")


def _version() -> str:
    return (TOP / "VERSION").read_text().strip()


def of_checkout() -> Release:
    seconds = os.environ.get("SOURCE_DATE_EPOCH", "")
    if not seconds and shutil.which("git"):
        seconds = subprocess.run(["git", "-C", TOP, "log", "-1", "--format=%ct"],
                                 capture_output=True, text=True).stdout.strip()
    return Release(_version(), int(seconds or (TOP / "VERSION").stat().st_mtime))


def of_build(program: Path) -> Release:
    """Returns a release whose version grows with each build of the program."""
    built = int(program.stat().st_mtime)
    return Release(_version(), built, time.strftime("%Y%m%d.%H%M%S", time.gmtime(built)))
