#!/usr/bin/env python3
"""What pyroscope.ebpf costs while it samples busy cores.

    ALLOY=build/release/bin/alloy bench/sampler.py [--rate 97] [--interval 15] [WORKLOAD ...]

For each workload whose program is installed, it starts one busy process per core and lets Alloy profile them
and send the profiles to a server. After a first profile, it measures the processor time of all of Alloy's
threads for two more. The time that the kernel needs to take a sample counts for the sampled process,
and is not included.

Printed are the share of one core, the samples, and whether the profiles name the functions of the workload.
It measures; it is no test. Run it as root on a quiet machine.
"""
import argparse
import contextlib
import gzip
import http.server
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "tests/e2e"))
import peers  # noqa: E402

# Each has a command, and the name and text of its source. All but the first compute 20 calls deep, and end by
# themselves after ten minutes.
WORKLOADS = {
    "native": (["gzip", "-c", "/dev/urandom"], None, None),
    "python": (["python3"], "busy.py", """import time
def innermost(): return sum([i * i % 7 for i in range(20000)])
def descend(depth): return descend(depth - 1) + 1 if depth else innermost()
end = time.time() + 600
while time.time() < end: descend(20)
"""),
    "ruby": (["ruby"], "busy.rb", """def innermost() (1..20000).sum { |i| i * i % 7 } end
def descend(depth) depth > 0 ? descend(depth - 1) + 1 : innermost end
stop = Time.now + 600
descend(20) while Time.now < stop
"""),
    "php": (["php"], "busy.php", """<?php
function innermost() { $sum = 0; for ($i = 0; $i < 20000; $i++) $sum += $i * $i % 7; return $sum; }
function descend($depth) { return $depth ? descend($depth - 1) + 1 : innermost(); }
for ($end = time() + 600; time() < $end;) descend(20);
"""),
    "perl": (["perl"], "busy.pl", """sub innermost { my $sum = 0; $sum += $_ * $_ % 7 for 1 .. 20000; $sum }
sub descend { $_[0] ? descend($_[0] - 1) + 1 : innermost() }
for (my $end = time + 600; time < $end;) { descend(20) }
"""),
    "node": (["node"], "busy.js", """
function innermost() { let sum = 0; for (let i = 0; i < 20000; i++) sum += i * i % 7; return sum; }
function descend(depth) { return depth ? descend(depth - 1) + 1 : innermost(); }
for (const end = Date.now() + 600000; Date.now() < end;) globalThis.result = descend(20);
"""),
    "java": (["java"], "Busy.java", """class Busy {
  static volatile int result;
  static int innermost() { int sum = 0; for (int i = 0; i < 20000; i++) sum += i * i % 7; return sum; }
  static int descend(int depth) { return depth > 0 ? descend(depth - 1) + 1 : innermost(); }
  public static void main(String[] arguments) {
    for (long end = System.currentTimeMillis() + 600000; System.currentTimeMillis() < end;) result = descend(20);
  }
}
"""),
}

CONFIG = """pyroscope.ebpf "all" {{
  targets          = [{targets}]
  sample_rate      = {rate}
  collect_interval = "{interval}s"
  forward_to       = [pyroscope.write.out.receiver]
}}
pyroscope.write "out" {{
  endpoint {{
    url = "http://127.0.0.1:{port}"
  }}
}}
"""


def fields(message, wanted):
    """Returns the values of a field in a message of protobuf that has only numbers and bytes."""
    at, found = 0, []

    def number():
        nonlocal at
        value = shift = 0
        while True:
            value, shift, at = value | (message[at] & 127) << shift, shift + 7, at + 1
            if message[at - 1] < 128:
                return value

    while at < len(message):
        tag, value = number(), number()
        if tag & 7 == 2:
            value, at = message[at:at + value], at + value
        if tag >> 3 == wanted:
            found.append(value)
    return found


class Backend(http.server.BaseHTTPRequestHandler):
    """Counts the profiles that name the innermost function of a workload."""
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        for series in fields(self.rfile.read(int(self.headers["Content-Length"])), 1):
            for sample in fields(series, 2):
                self.server.named += b"innermost" in gzip.decompress(fields(sample, 1)[0])
        self.send_response(200)
        self.send_header("Content-Type", "application/proto")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def nanoseconds(pid):
    """Returns the processor time of all threads of a process, including those that have ended."""
    return time.clock_gettime_ns(~pid << 3 | 2)  # This is the result of clock_getcpuclockid(3).


def measure(name, options, folder):
    """Returns the share of a core, the samples of the workload per second, and whether scripts had their names."""
    command, file, text = WORKLOADS[name]
    if file:
        (folder / file).write_text(text)
        command = [*command, folder / file]
    with contextlib.ExitStack() as stack:
        backend = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Backend))
        backend.named = 0
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        stack.callback(backend.shutdown)
        targets = []
        for _ in range(os.cpu_count()):
            busy = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL))
            stack.callback(busy.terminate)
            targets.append(f'{{"__process_pid__" = "{busy.pid}"}}')
        config = CONFIG.format(targets=", ".join(targets), rate=options.rate, interval=options.interval,
                               port=backend.server_port)
        alloy = stack.enter_context(peers.Alloy(folder, config, storage=name))
        time.sleep(options.interval + 2)
        samples = alloy.metric_sum("pyroscope_ebpf_pprof_samples_total")
        if not samples:
            sys.exit("nothing was sampled:\n" + alloy.log())
        begun, used = time.monotonic_ns(), nanoseconds(alloy.child.pid)
        time.sleep(2 * options.interval)
        used, passed = nanoseconds(alloy.child.pid) - used, time.monotonic_ns() - begun
        samples = alloy.metric_sum("pyroscope_ebpf_pprof_samples_total") - samples
        return used / passed, samples * 1e9 / passed, backend.named > 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("workloads", nargs="*", metavar="WORKLOAD", help=", ".join(WORKLOADS))
    parser.add_argument("--rate", type=int, default=97, help="samples per second and core")
    parser.add_argument("--interval", type=int, default=15, help="seconds per profile")
    options = parser.parse_args()
    if unknown := set(options.workloads) - set(WORKLOADS):
        parser.error(f"unknown workloads: {', '.join(unknown)}")
    print(f"{os.cpu_count()} cores at {options.rate} Hz\n")
    print("| workload | share of a core | samples per second | per sample | its functions |\n| --- | ---: | ---: | ---: | --- |")
    with tempfile.TemporaryDirectory() as folder:
        for name in options.workloads or WORKLOADS:
            if not shutil.which(WORKLOADS[name][0][0]):
                continue
            share, samples, is_named = measure(name, options, pathlib.Path(folder))
            named = "" if name == "native" else "shown" if is_named else "missing"
            print(f"| {name} | {share:.2%} | {samples:.0f} | {share / samples * 1e6:.0f} µs "
                  f"| {named} |", flush=True)


if __name__ == "__main__":
    main()
