"""Each module here writes one kind of package with `write(order)`, and returns what it wrote."""
from dataclasses import dataclass
from pathlib import Path

from program import Program
from release import Release


@dataclass(frozen=True)
class Order:
    program: Program
    release: Release
    folder: Path
    compression_level: int  # This is from 0 to 9, as for gzip and xz.

    @property
    def name(self) -> str:
        """Returns the name for formats that have no convention of their own."""
        return f"alloy-{self.release.version}-linux-{self.program.architecture}"
