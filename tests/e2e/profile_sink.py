"""Provides a mock of Pyroscope that keeps the profiles it gets, and opens them with the tools of Go
and Java."""
import email
import functools
import gzip
import json
import subprocess
import urllib.parse

from http_targets import Quiet, Server, sink
from peers import eventually

PATIENCE = 600  # Seconds. Go compiles pprof when it is used for the first time.


def output_of(*command):
    ran = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE)
    assert ran.returncode == 0, f"{command} said:\n{ran.stderr}"
    return ran.stdout


@functools.cache
def find_pprof():
    """Returns the program behind `go tool pprof`, which would check its build before each run."""
    return output_of("go", "tool", "-n", "pprof").strip()


def run_pprof(*arguments):
    # The names must be in the profile: pprof is not to look them up in the program.
    return output_of(find_pprof(), "-symbolize=none", *arguments)


def functions_in(profiles, sample_type, unit):
    """Returns {function: its value with that of its callees} of the sum of pprof files."""
    top = run_pprof("-top", "-nodefraction=0", f"-sample_index={sample_type}", f"-unit={unit}",
                    *(profile.path for profile in profiles))
    rows = (line.split(None, 5) for line in top.partition("cum%\n")[2].splitlines())
    return {row[5].removesuffix(" (inline)"): float(row[3].removesuffix(unit)) for row in rows}


class Profile:
    """A profile in a file, and the labels that it came with."""

    def __init__(self, path, labels):
        self.path, self.labels = path, labels

    def mentions(self, name):
        """Tells whether the file contains the name. Unlike the tools, this keeps up with the senders."""
        content = self.path.read_bytes()
        return name.encode() in (gzip.decompress(content) if content.startswith(b"\x1f\x8b") else content)

    def sample_types(self):
        """Returns the names of the values that each sample of a pprof file has."""
        lines = run_pprof("-raw", self.path).splitlines()
        return [each.split("/")[0] for each in lines[lines.index("Samples:") + 1].split()]

    def methods(self, event):
        """Returns the methods in the stacks of one kind of event in a JFR file."""
        printed = output_of("jfr", "-J-XX:TieredStopAtLevel=1", "print", "--json", "--events", event, self.path)
        events = json.loads(printed)["recording"]["events"]
        stacks = (each["values"]["stackTrace"] for each in events)
        methods = (frame["method"] for stack in stacks if stack for frame in stack["frames"])
        return {f"{method['type']['name']}.{method['name']}" for method in methods}


def parts_of(message, number):
    return [bytes(value) for field, value in sink.fields(message) if field == number]


def read_push(body):
    """Yields the labels and the bytes of each profile in a push request."""
    for series in parts_of(body, 1):
        labels = {parts_of(pair, 1)[0].decode(): b"".join(parts_of(pair, 2)).decode() for pair in parts_of(series, 1)}
        for sample in parts_of(series, 2):
            yield labels, parts_of(sample, 1)[0]


def read_ingest(query, content_type, body):
    """Yields the labels and the bytes of the profile in a request to /ingest."""
    name, _, pairs = urllib.parse.parse_qs(query)["name"][0].removesuffix("}").partition("{")
    labels = {"__name__": name} | dict(pair.split("=", 1) for pair in pairs.split(",") if pair)
    form = email.message_from_bytes(f"Content-Type: {content_type}\r\n\r\n".encode() + body)
    for part in form.get_payload():
        field = part.get_param("name", header="Content-Disposition")
        if field == "profile":
            yield labels, part.get_payload(decode=True)
        elif field == "jfr":
            yield labels, gzip.decompress(part.get_payload(decode=True))


class ProfileSink(Server):
    """Takes profiles by both of Pyroscope's protocols and writes them to files in a folder."""

    def __init__(self, folder):
        self.folder = folder
        self.arrived = []  # [(labels, bytes)]
        outer = self

        class Handler(Quiet):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                url = urllib.parse.urlsplit(self.path)
                if url.path == "/ingest":
                    outer.arrived.extend(list(read_ingest(url.query, self.headers["Content-Type"], body)))
                else:
                    assert url.path == "/push.v1.PusherService/Push", url.path
                    outer.arrived.extend(list(read_push(body)))
                self.answer(200, b"", "application/proto")

        super().__init__(Handler)
        self.url = f"http://{self.address}"

    def profiles(self, name, count_max=200):
        """Yields the profiles of this name from the first one on, and waits for those that are yet
        to come. It fails if the caller doesn't find what it looks for among `count_max` of them."""
        for number in range(count_max):
            labels, content = eventually(
                lambda: [each for each in self.arrived if each[0]["__name__"] == name][number],
                what=f"profile {number + 1} of the name {name}")
            suffix = "jfr" if content.startswith(b"FLR\0") else "pprof"  # The JDK insists on its own.
            path = self.folder / f"{name}-{number}.{suffix}"
            path.write_bytes(content)
            yield Profile(path, labels)
        raise AssertionError(f"none of {count_max} profiles of the name {name} is the expected one")
