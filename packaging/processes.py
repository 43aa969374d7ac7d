"""Runs the tools of the build, and ends it with their own words when one fails."""
import shlex
import subprocess
import sys
from pathlib import Path

Word = str | Path


def output_of(*command: Word, cwd: Path | None = None) -> str:
    """Returns what the command prints. Nothing is shown unless it fails."""
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        line = shlex.join(map(str, command))
        sys.exit(f"{done.stdout[-6000:]}{done.stderr[-6000:]}\nThis command failed: {line[:600]}")
    return done.stdout


def run_visibly(*command: Word) -> None:
    """Runs a command that takes so long that its progress should be seen."""
    if subprocess.run(command).returncode != 0:
        sys.exit(f"This command failed: {shlex.join(map(str, command))}")


def write_if_changed(path: Path, text: str) -> Path:
    """Keeps the file's time if it already has the text, so that nothing is built again."""
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return path
