"""Finds what `make dist` wrote and what `run` prepared."""
import os
import pathlib

from installed import run

DIST, SYSTEMS, SERVERS = (pathlib.Path(os.environ[name]).resolve() for name in ("DIST", "TRIAL_SYSTEMS", "TRIAL_SERVERS"))
OWN = run("dpkg", "--print-architecture").strip()
OTHER = {"amd64": "arm64", "arm64": "amd64"}[OWN]


def package(ending, architecture=OWN):
    if ending == "rpm":
        architecture = {"amd64": "x86_64", "arm64": "aarch64"}[architecture]
    [found] = DIST.glob(f"alloy*{architecture}.{ending}")
    return found
