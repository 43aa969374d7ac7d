"""The program under test. Each method fails with an AssertionError if a run can't go on."""
import re
from pathlib import Path

from peers import ALLOY, Alloy

from .graph import MEMORY_MEBIBYTES
from .plan import Plan

PATIENCE_SECONDS = 90
FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)


def clock_ahead(days: int) -> list[str]:
    """Returns the variables for `env`. Timers and the times of files stay as they are."""
    return [f"LD_PRELOAD={FAKETIME}", f"FAKETIME=+{days}d", "NO_FAKE_STAT=1",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"]


def memory_peak(alloy: Alloy) -> int:
    status = Path(f"/proc/{alloy.child.pid}/status").read_text()
    return int(re.findall(r"VmHWM:\s*(\d+) kB", status)[0]) << 10


class Program(Alloy):
    def __init__(self, folder: Path, config: str, plan: Plan) -> None:
        flags = ["--stability.level=experimental", *(["--config.on-failure=keep"] if plan.keeps else [])]
        limit = f"{MEMORY_MEBIBYTES}MiB" if plan.graph.has_memory_limit else "off"
        super().__init__(folder, config, flags, wrap=["env", "-C", folder, f"GOMEMLIMIT={limit}"])
        self.starts = 0

    def put_clock_ahead(self, days: int) -> None:
        """It takes effect at the next start. The last value of a variable counts."""
        at = self._argv.index(ALLOY)
        self._argv[at:at] = clock_ahead(days)

    def start(self) -> "Program":
        self.starts += 1
        return super().start()

    def terminate(self) -> None:
        self.check_alive()
        code = self.stop()
        assert code == 0, f"it ended with {code} after SIGTERM"

    def check_alive(self) -> None:
        assert self.alive(), f"it ended by itself with {self.child.returncode}"

    def check_reload(self, config: str, expected: int) -> None:
        status, text = self.reload(config)
        assert status == expected, f"a reload got {status} instead of {expected}: {text[:300]}"

    def metric(self, name: str) -> dict[str, float]:
        """The values of one of the program's own metrics, by their labels."""
        self.check_alive()
        return {series.removeprefix(name): value for series, value in self.metrics().items()
                if series.startswith(name + "{")}
