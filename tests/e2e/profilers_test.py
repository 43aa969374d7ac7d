"""Profiles programs in Go, Python and Java with the profilers of these languages. The profiles pass
pyroscope.relabel and pyroscope.write, and what arrives must show the programs' functions in
`go tool pprof`, or in the JDK's `jfr`."""
import os
import platform
import sys
import unittest
import zipfile

from peers import Alloy, Process, Story, eventually, free_port, has, http
from profile_sink import ProfileSink, functions_in
from sdk_clients import GO_PROFILED, JAVA_PROFILED, PYTHON_PROFILED

PIPELINE = """
pyroscope.relabel "all" {{
  forward_to = [pyroscope.write.out.receiver]

  rule {{
    source_labels = ["region"]
    target_label  = "zone"
    replacement   = "$1-1"
  }}

  rule {{
    action = "labeldrop"
    regex  = "private"
  }}
}}

pyroscope.write "out" {{
  endpoint {{
    url            = "{sink}"
    remote_timeout = "100s"
  }}

  external_labels = {{cluster = "test"}}
}}
"""

RECEIVE = """
pyroscope.receive_http "in" {{
  http {{
    listen_address = "127.0.0.1"
    listen_port    = {port}
  }}

  forward_to = [pyroscope.relabel.all.receiver]
}}
"""

SCRAPE = """
pyroscope.scrape "shop" {{
  targets    = [{{"__address__" = "{address}", service_name = "shop", region = "north", private = "yes"}}]
  forward_to = [pyroscope.relabel.all.receiver]

  scrape_timeout = "100s"
  {settings}
}}
"""

WITH_CPU = """
  scrape_interval          = "2200ms"
  delta_profiling_duration = "1200ms"
"""

WITHOUT_CPU = """
  scrape_interval = "500ms"

  profiling_config {
    profile.process_cpu {
      enabled = false
    }
  }
"""

ATTACH = """
pyroscope.java "shop" {{
  targets    = [{{"__process_pid__" = "{pid}", service_name = "shop", region = "north", private = "yes"}}]
  forward_to = [pyroscope.relabel.all.receiver]
  dist       = "{folder}/async-profiler"
  tmp_dir    = "{folder}"

  profiling_config {{
    interval = "1s"
    {settings}
  }}
}}
"""

BLOCK_BYTES = 32 << 20  # The program in Go allocates this much at once.
UNITS = {"cpu": "ms", "wall": "ms", "delay": "ms", "alloc_space": "B", "alloc_in_new_tlab_bytes": "B",
         "goroutine": ""}

needs_pprof = unittest.skipUnless(has("go"), "pprof comes with go, which is not installed")
needs_root = unittest.skipUnless(os.geteuid() == 0, "pyroscope.java needs root")


class Profiled(Story):
    """A program, a collector, and the server behind it."""

    client = None

    @classmethod
    def setUpClass(cls):
        cls.client.install()

    def setUp(self):
        super().setUp()
        self.sink = self.enter(ProfileSink(self.folder))

    def tearDown(self):
        if self.has_failed():
            for log in self.folder.glob("*.log"):
                print(f"{log.name}:\n{log.read_text(errors='replace')[-4000:]}")

    def start_program(self, *argv):
        return self.enter(Process(argv, self.folder, "shop"))

    def start_alloy(self, source):
        return self.enter(Alloy(self.folder, source + PIPELINE.format(sink=self.sink.url)))

    def start_receiver(self):
        """Returns the URL that the program is to send to."""
        port = free_port()
        self.start_alloy(RECEIVE.format(port=port))
        return f"http://127.0.0.1:{port}"

    def check_labels(self, profile, **more):
        expected = {"service_name": "shop", "region": "north", "zone": "north-1", "cluster": "test", "private": None}
        expected |= more
        self.assertEqual({name: profile.labels.get(name) for name in expected}, expected)

    def check_shown(self, name, sample_type, function, **labels):
        """Waits for a profile in which pprof shows the function, and returns all its functions."""
        for profile in self.sink.profiles(name):
            self.check_labels(profile, **labels)
            if profile.mentions(function) and profile.mentions(sample_type) and sample_type in profile.sample_types():
                functions = functions_in([profile], sample_type, UNITS[sample_type])
                if functions.get(function, 0) > 0:
                    return functions


@needs_pprof
class Go(Profiled):
    client = GO_PROFILED

    def start_scraping(self, settings):
        """Returns the URL of the program."""
        address = f"127.0.0.1:{free_port()}"
        self.start_program(self.client.folder / "shop", "serve", address)
        eventually(lambda: http(f"http://{address}/debug/pprof/")[0] == 200, what="the program to listen")
        self.start_alloy(SCRAPE.format(address=address, settings=settings))
        return f"http://{address}"

    def test_scraped_profiles_show_the_busy_function(self):
        self.start_scraping(WITH_CPU)
        functions = self.check_shown("process_cpu", "cpu", "main.crunchNumbers")
        self.assertIn("main.main", functions)
        self.check_shown("goroutine", "goroutine", "main.main")

    def test_scraped_memory_shows_each_allocation_once(self):
        url = self.start_scraping(WITHOUT_CPU)
        profiles = self.sink.profiles("memory")
        taken = [next(profiles)]  # From now on, the collector has a profile to subtract.
        self.assertEqual(http(f"{url}/allocate", timeout=100)[0], 200)
        while not taken[-1].mentions("main.allocateOnRequest"):
            taken.append(next(profiles))
        taken += [next(profiles), next(profiles)]  # The program reports the allocation to these scrapes too.
        for profile in taken:
            self.check_labels(profile, __delta__="false")
        functions = functions_in(taken, "alloc_space", "B")
        self.assertEqual(functions["main.allocateOnRequest"] // BLOCK_BYTES, 1)
        self.assertNotIn("main.allocateAtStart", functions)
        for name in ("mutex", "block"):  # They are empty, but valid.
            self.assertEqual(next(self.sink.profiles(name)).sample_types(), ["contentions", "delay"])

    def test_pushed_profiles_show_the_busy_function(self):
        self.start_program(self.client.folder / "shop", "push", self.start_receiver())
        self.check_shown("shop", "cpu", "main.crunchNumbers")
        self.check_shown("shop", "alloc_space", "main.allocateAtStart")


@needs_pprof
class Python(Profiled):
    client = PYTHON_PROFILED

    def test_pushed_profiles_show_the_busy_function(self):
        self.start_program("env", f"PYTHONPATH={self.client.folder}/packages", sys.executable,
                           self.client.folder / "shop.py", self.start_receiver())
        self.check_shown("process_cpu", "cpu", "crunch_numbers")


class Java(Profiled):
    client = JAVA_PROFILED

    def start_java(self, *options):
        # Without DebugNonSafepoints, the time of an inlined method may be shown in its caller.
        java = self.start_program("java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:-UsePerfData",
                                  "-XX:TieredStopAtLevel=1",
                                  "-XX:+UnlockDiagnosticVMOptions", "-XX:+DebugNonSafepoints",
                                  f"-Djava.io.tmpdir={self.folder}", *options, "-cp", self.client.folder, "Shop")
        eventually(lambda: "open" in java.log().splitlines(), what="the program to start")
        return java

    def unpack_async_profiler(self):
        machine = {"x86_64": "x64", "aarch64": "arm64"}.get(platform.machine())
        if not machine:
            self.skipTest(f"the package of async-profiler has no library for {platform.machine()}")
        library = self.folder / "async-profiler/lib/libasyncProfiler.so"
        library.parent.mkdir(parents=True)
        with zipfile.ZipFile(self.client.folder / "jars/async-profiler.jar") as jar:
            library.write_bytes(jar.read(f"linux-{machine}/{library.name}"))

    def attach(self, settings=""):
        """Starts the program and a collector that profiles it, and returns both."""
        self.unpack_async_profiler()
        java = self.start_java()
        self.addCleanup(java.stop)  # If it is killed, it leaves the socket for profilers behind.
        return java, self.start_alloy(ATTACH.format(pid=java.child.pid, folder=self.folder, settings=settings))

    def test_pushed_recordings_show_the_busy_method(self):
        settings = {"application.name": "shop", "server.address": self.start_receiver(), "format": "jfr",
                    "upload.interval": "1s", "labels": "region=north,private=yes"}
        self.start_java(f"-javaagent:{self.client.folder}/jars/agent.jar",
                        *(f"-Dpyroscope.{name}={value}" for name, value in settings.items()))
        for profile in self.sink.profiles("shop"):
            self.check_labels(profile)
            if profile.mentions("crunchNumbers") and "Shop.crunchNumbers" in profile.methods("jdk.ExecutionSample"):
                break

    @needs_pprof
    @needs_root
    def test_a_running_program_is_profiled_without_an_agent(self):
        java, alloy = self.attach()
        functions = self.check_shown("process_cpu", "cpu", "Shop.crunchNumbers", jfr_event="itimer")
        self.assertIn("java/lang/Thread.run", functions)
        self.check_shown("memory", "alloc_in_new_tlab_bytes", "Shop.allocateBlocks")
        self.check_shown("mutex", "delay", "Shop.waitForTill")
        self.assertEqual(alloy.stop(), 0)
        self.assertTrue(java.alive())
        self.assertEqual(list(self.folder.glob("asprof-*")), [])

    @needs_pprof
    @needs_root
    def test_custom_arguments_profile_the_elapsed_time_of_each_thread(self):
        _, alloy = self.attach('custom_arguments = ["-e", "wall", "-i", "7ms", "-t", "--no-such-option"]')
        functions = self.check_shown("wall", "wall", "Shop.occupyTill", jfr_event="wall")
        self.assertGreaterEqual(functions["[cashier]"], functions["Shop.occupyTill"])
        self.assertEqual({milliseconds % 7 for milliseconds in functions.values()}, {0})
        self.check_shown("process_cpu", "cpu", "Shop.crunchNumbers")
        eventually(lambda: "no-such-option" in alloy.log(), what="the warning of async-profiler")


if __name__ == "__main__":
    unittest.main()
