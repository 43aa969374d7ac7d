"""Installs the SDKs of OpenTelemetry, Pyroscope and Faro, and builds the client of each (sdks/).

The packages come from where pip, npm, go and mvn are configured to get them. They are fetched once, into
the folder build/sdks. If that fails, the tests are skipped and say what is missing; a client that can't be
built or run is a failure."""
import fcntl
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

SOURCES = pathlib.Path(__file__).parent / "sdks"
INSTALLED = pathlib.Path(__file__).parents[2] / "build/sdks"
PATIENCE = 600
FETCHING_MAX = 180  # Seconds. A slower registry counts as absent.


class Client:
    """The client in one language."""

    def __init__(self, name, tools, lists, fetch, build=(), command=(), title=None):
        self.name, self.tools, self.lists = name, tools, lists
        self.title = title or f"the OpenTelemetry SDK for {name}"
        self.folder = INSTALLED / name
        self.fetch, self.build, self.command = fetch, build, command
        self.problem = None  # The reason why the packages can't be fetched.

    def install(self):
        """Fetches what the client needs, unless it is there. Tests that run side by side take turns."""
        self.folder.parent.mkdir(parents=True, exist_ok=True)
        with open(self.folder.with_suffix(".lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self._install()

    def _install(self) -> None:
        for tool in self.tools:
            if not shutil.which(tool):
                raise unittest.SkipTest(f"{self.title} needs {tool}, which is not installed")
        if self.problem:
            raise unittest.SkipTest(self.problem)
        wanted = "".join((SOURCES / self.name / file).read_text() for file in self.lists)
        mark = self.folder / "installed"
        if not mark.exists() or mark.read_text() != wanted:
            shutil.rmtree(self.folder, ignore_errors=True)
            shutil.copytree(SOURCES / self.name, self.folder)
            try:
                fetched = self._run(self.fetch, patience=FETCHING_MAX)
                why = fetched.returncode and f"{fetched.args} said:\n{fetched.stdout[-2000:]}"
            except subprocess.TimeoutExpired as error:
                why = str(error)
            if why:
                self.problem = f"{self.title} could not be fetched: {why}"
                raise unittest.SkipTest(self.problem)
            mark.write_text(wanted)
        for file in (SOURCES / self.name).iterdir():
            shutil.copy(file, self.folder)
        if self.build:
            built = self._run(self.build)
            assert built.returncode == 0, built.stdout

    def send(self, protocol, port, requests, **environment):
        """Runs the three services until they have sent everything."""
        ran = self._run([*self.command, protocol, requests], OTEL_EXPORTER_OTLP_TIMEOUT="100000",
                        OTEL_EXPORTER_OTLP_ENDPOINT=f"http://127.0.0.1:{port}", **environment)
        assert ran.returncode == 0, ran.stdout
        return ran.stdout

    def _run(self, command, patience=PATIENCE, **environment):
        # Whatever else is set for the applications of this machine doesn't matter here.
        inherited = {key: value for key, value in os.environ.items() if not key.startswith("OTEL_")}
        return subprocess.run([str(word) for word in command], cwd=self.folder, text=True, timeout=patience,
                              env=inherited | {"GOTOOLCHAIN": "local", "PYTHONPATH": "packages"} | environment,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


PIP_INSTALL = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--retries=1",
               "--target=packages", "--requirement=requirements.txt"]
NPM_CI = ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--fetch-retries=1"]

PYTHON = Client("python", [sys.executable], ["requirements.txt"], fetch=PIP_INSTALL,
                command=[sys.executable, "client.py"])
NODE = Client("node", ["npm"], ["package-lock.json"], fetch=NPM_CI, command=["node", "client.mjs"])
GO = Client("go", ["go"], ["go.mod", "go.sum"], fetch=["go", "mod", "download"],
            build=["go", "build", "-o", "client", "."], command=["./client"])

GO_PROFILED = Client("go_profiled", ["go"], ["go.mod", "go.sum"], title="the profiled program in Go",
                     fetch=["go", "mod", "download"], build=["go", "build", "-buildvcs=false", "-o", "shop", "."])
PYTHON_PROFILED = Client("python_profiled", [sys.executable], ["requirements.txt"],
                         title="the profiled program in Python", fetch=[*PIP_INSTALL, "--only-binary=:all:"])
JAVA_PROFILED = Client("java_profiled", ["java", "javac", "jfr", "mvn"], ["pom.xml"],
                       title="the profiled program in Java",
                       fetch=["mvn", "--batch-mode", "--quiet", "dependency:copy-dependencies"],
                       build=["javac", "Shop.java"])

FARO = Client("faro", ["npm"], ["package-lock.json"], title="the page with Faro's SDK", fetch=NPM_CI,
              build=["node_modules/.bin/esbuild", "shop.js", "--bundle", "--minify", "--sourcemap",
                     "--outfile=site/shop.min.js"])
