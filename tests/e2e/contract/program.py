"""The program under test. Each method fails with an AssertionError if a run can't go on."""
from pathlib import Path

from peers import Alloy

PATIENCE_SECONDS = 90


class Program(Alloy):
    def __init__(self, folder: Path, config: str, keeps: bool) -> None:
        flags = ["--stability.level=experimental", *(["--config.on-failure=keep"] if keeps else [])]
        super().__init__(folder, config, flags, wrap=["env", "-C", folder])
        self.starts = 0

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
