// pyroscope.java as its users see it.
#include <csignal>
#include <sys/wait.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/pyroscope/java/attach.h"
#include "components/pyroscope/java/process_files.h"

namespace alloy {

extern const ComponentType pyroscope_java;

TEST_CASE("pyroscope.java: a folder without async-profiler is refused") {
  ComponentHarness harness{pyroscope_java};
  const auto updated = harness.update(R"(
    targets    = []
    forward_to = []
    dist       = "/does/not/exist")");
  REQUIRE_FALSE(updated);
  const char* expected = ::getuid() == 0 ? "/does/not/exist" : "must be run as root";
  CHECK(updated.error().message().contains(expected));
}

TEST_CASE("pyroscope.java: sizes of thread-local buffers need profiles of allocations") {
  ComponentHarness harness{pyroscope_java};
  const auto updated = harness.update(R"(
    targets    = []
    forward_to = []
    profiling_config {
      alloc = ""
      tlab  = true
    })");
  REQUIRE_FALSE(updated);
  CHECK(updated.error().message().contains("tlab requires profiling_config.alloc"));
}

TEST_CASE("a program that is no Java machine gets no signal, even if it would catch it") {
  static volatile std::sig_atomic_t signals = 0;
  const auto before = std::signal(SIGQUIT, [](int) { signals = signals + 1; });
  const auto loaded = pyroscope::java::load_agent(::getpid(), "/none.so", "");
  std::signal(SIGQUIT, before);
  REQUIRE_FALSE(loaded);
  CHECK(loaded.error().message().contains("is no virtual machine of Java"));
  CHECK(signals == 0);
}

TEST_CASE("a process has a start time as long as it is there") {
  const pid_t child = ::fork();
  if (child == 0) {
    ::pause();
    ::_exit(0);
  }
  CHECK(pyroscope::java::start_time_of(child) >= pyroscope::java::start_time_of(::getpid()));
  CHECK(pyroscope::java::start_time_of(::getpid()) > 0);
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  CHECK(pyroscope::java::start_time_of(child) == 0);
}

}  // namespace alloy
