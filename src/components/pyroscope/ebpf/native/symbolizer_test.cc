#include "components/pyroscope/ebpf/native/symbolizer.h"

#include <unistd.h>

#include <doctest/doctest.h>

#include "base/protobuf.h"
#include "components/pyroscope/ebpf/collector.h"
#include "components/pyroscope/ebpf/process_targets.h"

namespace alloy::pyroscope::ebpf {

// A function that can be found by its name.
[[gnu::noinline]] uint64_t spend_time_in_a_test(uint64_t rounds) {
  volatile uint64_t sum = 0;
  for (uint64_t i = 0; i < rounds; ++i) sum = sum + i * i;
  return sum;
}

TEST_CASE("the functions of a running program have names") {
  Symbolizer symbolizer({.demangling = Demangling::simplified});
  const Symbolizer::Process process{
      .pid = ::getpid(), .regions = regions_of(::getpid()), .compiled = {}};
  const auto address = reinterpret_cast<uint64_t>(&spend_time_in_a_test);
  CHECK(symbolizer.find(process, address + 1).name ==
        "alloy::pyroscope::ebpf::spend_time_in_a_test");
  CHECK(symbolizer.find(process, 1).name == "[unknown]");
}

TEST_CASE("names of C++ are shown as far as asked for") {
  const char* name = "_ZNK4shop4cartIiE3addERKSsb";
  CHECK(demangle(name, Demangling::none) == name);
  CHECK(demangle(name, Demangling::simplified) == "shop::cart::add");
  CHECK(demangle(name, Demangling::templates) == "shop::cart<int>::add");
  CHECK(demangle("main.main", Demangling::full) == "main.main");
}

TEST_CASE("compilers at run time leave names, of which the last one at an address counts") {
  const auto names = AddressNames::read_perf_map(
      "1000 10 old\n2000 20 other\n1000 8 new one\n3000 9 unused\nbad\n", {0x1004, 0x2010});
  CHECK(names.find(0x1004) == "new one");
  CHECK(names.find(0x2010) == "other");
  CHECK(names.find(0x2020).empty());
  CHECK(names.find(0xfff).empty());
  CHECK(names.find(0x3000).empty());
}

TEST_CASE("memory regions that hold code are known by their file") {
  const auto regions = read_regions(
      "1000-2000 r--p 00000000 08:01 77 /bin/a\n"
      "2000-3000 r-xp 00001000 08:01 77 /bin/a b\n"
      "7000-8000 r-xp 00000000 00:00 0 [vdso]\n");
  REQUIRE(regions.size() == 2);
  CHECK(regions[0].start == 0x2000);
  CHECK(regions[0].offset == 0x1000);
  CHECK(regions[0].file_key == "08:01 77");
  CHECK(regions[0].path == "/bin/a b");
  CHECK(regions[1].file_key.empty());
}

TEST_CASE("a process belongs to the container that its control group names") {
  const std::string id(64, 'a');
  CHECK(container_of("0::/system.slice/docker-" + id + ".scope\n") == id);
  CHECK(container_of("0::/kubepods/pod1/" + id + "\n") == id);
  CHECK(container_of("0::/user.slice\n").empty());
  CHECK(container_of(std::string(65, 'a')).empty());
}

TEST_CASE("targets name processes; others are profiled only when asked for") {
  const TargetList targets(
      {Target({{"__process_pid__", "1"}, {"service_name", "init"}, {"__meta_x", "y"}})});
  const ProcessTargets chosen(targets, true);
  REQUIRE(chosen.find(1) != nullptr);
  CHECK(chosen.find(1)->describe() == R"({service_name="init"})");
  CHECK(chosen.find(2) == nullptr);
  const ProcessTargets all(targets, false);
  REQUIRE(all.find(2) != nullptr);
  CHECK(all.find(2)->describe() == R"({service_name="unspecified"})");
}

TEST_CASE("samples of one stack are added up") {
  Arguments arguments;
  arguments.sample_rate = 100;
  Collector collector(arguments);
  const std::string pid = std::to_string(::getpid());
  collector.set_targets(ProcessTargets(
      TargetList({Target({{"__process_pid__", pid}, {"service_name", "test"}})}), true));
  const std::vector<uint64_t> stack = {user_marker,
                                       reinterpret_cast<uint64_t>(&spend_time_in_a_test) + 1};
  for (int i = 0; i < 3; ++i)
    collector.add({.pid = ::getpid(), .thread = ::getpid(), .addresses = stack});
  collector.add({.pid = 1, .thread = 1, .addresses = stack});
  const auto profiles = collector.finish({}, 1s);
  REQUIRE(profiles.size() == 1);
  CHECK(profiles[0].samples == 3);
  CHECK(profiles[0].encoded.contains("spend_time_in_a_test"));
  const std::string version = "v1.2.3-a-version-that-is-long";
  CHECK(describe(profiles[0].passed_labels(version)) ==
        R"({__name__="process_cpu", "otel.scope.name"="com.grafana.alloy/pyroscope.ebpf", )"
        R"("otel.scope.version"="v1.2.3-a-version-that-is-long", service_name="test"})");
  CHECK(collector.finish({}, 1s).empty());
}

TEST_CASE("threads that stop are profiled for as long as they wait") {
  Collector collector({});
  collector.set_targets(ProcessTargets(TargetList(), false));
  const std::vector<uint64_t> stack = {user_marker,
                                       reinterpret_cast<uint64_t>(&spend_time_in_a_test) + 1};
  const auto stop = [&](int thread, uint64_t time) {
    collector.add_waiting({.pid = ::getpid(), .thread = thread, .time = time, .addresses = stack});
  };
  stop(::gettid(), 100);
  collector.resume({{::gettid(), 90}, {::gettid(), 350}, {::gettid(), 900}});
  // Another CPU may tell earlier that a thread goes on than the first one tells that it stopped.
  stop(::gettid(), 890);
  collector.resume({});
  const auto profiles = collector.finish({}, 1s);
  REQUIRE(profiles.size() == 1);
  CHECK(profiles[0].kind == ProcessProfile::Kind::waiting);
  CHECK(profiles[0].encoded.contains("offcpu"));
  uint64_t waited = 0;
  for (ProtobufReader fields(profiles[0].encoded); fields.next();) {
    if (fields.field() != 2) continue;
    for (ProtobufReader sample(fields.bytes()); sample.next();)
      if (sample.field() == 2) waited += ProtobufReader(sample.bytes()).varint();
  }
  CHECK(waited == 260);
}

#ifdef __x86_64__
TEST_CASE("recursion is as deep as it is, also where the copy of the stack ends within it") {
  // Frame pointers lead through five calls of a function by itself, of which three were copied.
  const std::vector<uint64_t> addresses = {user_marker, 0xa0, 0xa1, 0xa1, 0xa1, 0xa1, 0xa1, 0xa2};
  const uint64_t copied[] = {0x1010, 0xa1, 0x1020, 0xa1, 0x1030, 0xa1};
  Collector collector({});
  collector.set_targets(ProcessTargets(TargetList(), false));
  collector.add(
      {.pid = ::getpid(),
       .thread = ::getpid(),
       .addresses = addresses,
       .registers = {{.frame_pointer = 0x1000, .stack_pointer = 0x1000, .instruction = 0xa0}},
       .stack = {.address = 0x1000,
                 .bytes = {reinterpret_cast<const char*>(copied), sizeof copied}}});
  const auto profiles = collector.finish({}, 1s);
  REQUIRE(profiles.size() == 1);
  size_t frames = 0;
  for (ProtobufReader fields(profiles[0].encoded); fields.next();) {
    if (fields.field() != 2) continue;
    for (ProtobufReader sample(fields.bytes()); sample.next();)
      if (sample.field() == 1) frames += sample.bytes().size();  // One byte for each.
  }
  CHECK(frames == 7);
}
#endif

TEST_CASE("the kernel tells which threads stop and go on, where it lets us") {
  auto events = PerfEvents::open({.with_kernel = false, .stops_per_sample = 1});
  if (!events) {
    // Only a missing permission is an excuse.
    REQUIRE_MESSAGE(events.error().message().contains("this needs root"), events.error().message());
    MESSAGE("skipped: " << events.error().message());
    return;
  }
  // On busy machines, a CPU changes threads more than 10,000 times per second.
  CHECK((*events)->take_interval() <= 100ms);
  size_t stopped = 0;
  size_t resumed = 0;
  for (int i = 0; i < 1000 && (stopped == 0 || resumed == 0); ++i) {
    ::usleep(100);
    std::vector<ResumedThread> threads;
    (*events)->take(
        [&](const StackSample& sample) { stopped += sample.thread == ::gettid() ? 1 : 0; },
        &threads);
    for (const ResumedThread& thread : threads) resumed += thread.thread == ::gettid() ? 1 : 0;
  }
  CHECK(stopped > 0);
  CHECK(resumed > 0);
}

TEST_CASE("the kernel samples what runs, where it lets us") {
  auto events = PerfEvents::open({.samples_per_second = 1000, .with_kernel = false});
  if (!events) {
    // Only a missing permission is an excuse.
    REQUIRE_MESSAGE(events.error().message().contains("this needs root"), events.error().message());
    MESSAGE("skipped: " << events.error().message());
    return;
  }
  CHECK((*events)->take_interval() > 10ms);
  size_t own = 0;
  for (int i = 0; i < 1000 && own == 0; ++i) {
    spend_time_in_a_test(3'000'000);
    (*events)->take([&](const StackSample& sample) { own += sample.pid == ::getpid() ? 1 : 0; });
  }
  CHECK(own > 0);
}

}  // namespace alloy::pyroscope::ebpf
