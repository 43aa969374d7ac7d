#include "components/pyroscope/java/recording_profiles.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "component/testing/component_harness.h"
#include "components/pyroscope/java/async_profiler.h"
#include "components/pyroscope/java/chunk.h"
#include "components/pyroscope/java/flight_recording.h"
#include "components/pyroscope/scrape/pprof_view.h"

namespace alloy {

extern const ComponentType pyroscope_java;

namespace pyroscope::java {
namespace {

std::string varint(uint64_t value) {
  std::string bytes;
  for (; value >= 0x80; value >>= 7) bytes += static_cast<char>(value | 0x80);
  return bytes + static_cast<char>(value);
}
std::string big_endian(uint64_t value, int size) {
  std::string bytes;
  for (int shift = 8 * (size - 1); shift >= 0; shift -= 8)
    bytes += static_cast<char>(shift < 64 ? value >> shift : 0);
  return bytes;
}
std::string text(std::string_view value) {
  return '\x03' + varint(value.size()) + std::string(value);
}
// With its size in front, which counts itself.
std::string event(uint64_t type, const std::string& fields) {
  const std::string body = varint(type) + fields;
  return varint(body.size() + 1) + body;
}

// A recording with types of its own, as the real ones have them.
class Recording {
 public:
  struct Field {
    std::string name;
    int type;
    std::string kind = {};  // "constantPool", "dimension"
  };
  void add_type(int id, const std::string& name, const std::vector<Field>& fields = {}) {
    std::string element = word("class") + varint(2) + word("id") + word(std::to_string(id)) +
                          word("name") + word(name) + varint(fields.size());
    for (const Field& field : fields) {
      element += word("field") + varint(field.kind.empty() ? 2 : 3) + word("name") +
                 word(field.name) + word("class") + word(std::to_string(field.type));
      if (!field.kind.empty()) element += word(field.kind) + word("1");
      element += varint(0);
    }
    types_ += element;
    ++types_count_;
  }
  // Values of a type, which others refer to by 1, 2, ...
  void add_pool(int type, const std::vector<std::string>& values) {
    pools_ += varint(type) + varint(values.size());
    for (size_t i = 0; i < values.size(); ++i) pools_ += varint(i + 1) + values[i];
    ++pools_count_;
  }
  std::string finish(const std::string& events) {
    const std::string root = word("root") + varint(0) + varint(1) + word("metadata") + varint(0) +
                             varint(types_count_) + types_;
    std::string metadata = varint(0) + varint(0) + varint(0) + varint(words_.size());
    for (const std::string& each : words_) metadata += text(each);
    const std::string pools =
        varint(0) + varint(0) + varint(0) + '\0' + varint(pools_count_) + pools_;
    // Long events have their size in two bytes.
    const auto sized = [](uint64_t type, const std::string& fields) {
      const size_t size = fields.size() + 3;
      return std::string{static_cast<char>(size | 0x80), static_cast<char>(size >> 7)} +
             varint(type) + fields;
    };
    const std::string all = events + sized(0, metadata + root) + sized(1, pools);
    const size_t header = 68;
    const size_t at_metadata = header + events.size();
    const size_t at_pools = at_metadata + sized(0, metadata + root).size();
    return std::string("FLR\0", 4) + big_endian(2, 2) + big_endian(0, 2) +
           big_endian(header + all.size(), 8) + big_endian(at_pools, 8) +
           big_endian(at_metadata, 8) + big_endian(0, 24) + big_endian(1000, 8) + big_endian(1, 4) +
           all;
  }

 private:
  std::string word(const std::string& value) {
    const auto known = std::ranges::find(words_, value);
    const auto index = static_cast<uint64_t>(known - words_.begin());
    if (known == words_.end()) words_.push_back(value);
    return varint(index);
  }

  std::vector<std::string> words_;
  std::string types_;
  uint64_t types_count_ = 0;
  std::string pools_;
  uint64_t pools_count_ = 0;
};

// The types of the events that make_recording() knows.
constexpr int execution = 30;
constexpr int monitor = 31;
constexpr int setting = 32;
constexpr int wall_clock = 33;
constexpr int native_allocation = 34;
constexpr int weighted_allocation = 35;

std::string setting_event(std::string_view name, std::string_view value) {
  return event(setting, text(name) + text(value));
}
std::string execution_event() { return event(execution, varint(1) + varint(1)); }
std::string wall_clock_event(std::string_view state, uint64_t samples) {
  return event(wall_clock, varint(1) + text(state) + varint(samples));
}

// All events have the same stack. The first thread has a name in Java, the second one has none.
std::string make_recording(const std::string& events) {
  Recording recording;
  recording.add_type(10, "long");
  recording.add_type(11, "int");
  recording.add_type(12, "java.lang.String");
  recording.add_type(20, "jdk.types.Symbol", {{"string", 12}});
  recording.add_type(21, "java.lang.Class", {{"name", 20, "constantPool"}});
  recording.add_type(22, "jdk.types.Method",
                     {{"type", 21, "constantPool"}, {"name", 20, "constantPool"}});
  recording.add_type(23, "jdk.types.StackFrame",
                     {{"method", 22, "constantPool"}, {"lineNumber", 11}});
  recording.add_type(24, "jdk.types.StackTrace", {{"frames", 23, "dimension"}});
  recording.add_type(25, "java.lang.Thread", {{"osName", 12}, {"javaName", 12}});
  const Recording::Field stack = {"stackTrace", 24, "constantPool"};
  recording.add_type(execution, "jdk.ExecutionSample",
                     {{"sampledThread", 25, "constantPool"}, stack});
  recording.add_type(monitor, "jdk.JavaMonitorEnter",
                     {{"duration", 10}, {"eventThread", 25, "constantPool"}, stack});
  recording.add_type(setting, "jdk.ActiveSetting", {{"name", 12}, {"value", 12}});
  recording.add_type(wall_clock, "profiler.WallClockSample",
                     {stack, {"state", 12}, {"samples", 11}});
  recording.add_type(native_allocation, "profiler.Malloc", {stack, {"size", 10}});
  recording.add_type(weighted_allocation, "jdk.ObjectAllocationSample", {stack, {"weight", 10}});
  recording.add_pool(25, {text("cash") + text("cashier"), text("GC Thread") + text("")});
  recording.add_pool(20, {text("shop/Cart"), text("add")});
  recording.add_pool(21, {varint(1)});
  recording.add_pool(22, {varint(1) + varint(2)});
  recording.add_pool(24, {varint(1) + varint(1) + varint(77)});
  return recording.finish(events);
}

std::string make_recording() {
  return make_recording(execution_event() + execution_event() +
                        event(monitor, varint(2000) + varint(2) + varint(1)));
}

// Returns the last value of each profile of a recording, as "name type value; ...".
std::string totals_of(const std::string& events, const RecordingSpan& span = {}) {
  const auto profiles = read_profiles(make_recording(events), span);
  REQUIRE(profiles);
  std::string totals;
  for (const RecordedProfile& profile : *profiles) {
    const auto view = scrape::PprofView::read(profile.encoded);
    REQUIRE(view);
    REQUIRE(view->samples.size() == 1);
    totals += fmt::format("{}{} {} {}", totals.empty() ? "" : "; ", profile.name,
                          view->value_types.back().type, view->values_of(view->samples[0]).back());
  }
  return totals;
}

}  // namespace

TEST_CASE("a recording tells its events with their stacks") {
  std::vector<std::string> seen;
  REQUIRE(read_flight_recording(make_recording(), [&](const RecordedEvent& event) {
    const auto stack = event.stack();
    REQUIRE(stack.size() == 1);
    CHECK(stack[0].class_name == "shop/Cart");
    CHECK(stack[0].method == "add");
    CHECK(stack[0].line == 77);
    seen.emplace_back(event.name());
    if (event.name() == "jdk.JavaMonitorEnter")
      CHECK(event.nanoseconds("duration") == 2'000'000'000);
  }));
  CHECK(seen == std::vector<std::string>{"jdk.ExecutionSample", "jdk.ExecutionSample",
                                         "jdk.JavaMonitorEnter"});
}

TEST_CASE("its profiles are those that have samples") {
  const auto profiles = read_profiles(make_recording(), {});
  REQUIRE(profiles);
  REQUIRE(profiles->size() == 2);
  CHECK((*profiles)[0].name == "process_cpu");
  CHECK((*profiles)[0].encoded.contains("shop/Cart.add"));
  CHECK((*profiles)[1].name == "mutex");
}

TEST_CASE("a sample counts as much as the interval that the recording states") {
  CHECK(totals_of(execution_event(), {.sample_rate = 50}) == "process_cpu cpu 20000000");
  CHECK(totals_of(setting_event("interval", "1000") + execution_event()) == "process_cpu cpu 1000");
  CHECK(totals_of(setting_event("interval", "0") + execution_event(), {.sample_rate = 50}) ==
        "process_cpu cpu 10000000");
  CHECK(totals_of(setting_event("interval", "1000") + setting_event("wall", "7000") +
                  execution_event() + wall_clock_event("STATE_RUNNABLE", 2)) ==
        "process_cpu cpu 1000; wall wall 14000");
}

TEST_CASE("a profile has the event that the recording states") {
  const auto profiles = read_profiles(
      make_recording(setting_event("event", "cpu") + execution_event()), {.event = "itimer"});
  REQUIRE(profiles);
  CHECK(profiles->at(0).event == "cpu");
}

TEST_CASE("with the event wall, threads that could run also make the profile of the CPU") {
  CHECK(totals_of(setting_event("event", "wall") + setting_event("interval", "1000") +
                  wall_clock_event("STATE_RUNNABLE", 1) + wall_clock_event("STATE_SLEEPING", 4)) ==
        "process_cpu cpu 1000; wall wall 5000");
}

TEST_CASE("native and weighted allocations have profiles of their own") {
  CHECK(totals_of(event(native_allocation, varint(1) + varint(300)) +
                  event(weighted_allocation, varint(1) + varint(70))) ==
        "memory alloc_sample_bytes 70; memory malloc_bytes 300");
}

TEST_CASE("stacks have the names of their threads on request") {
  const auto plain = read_profiles(make_recording(), {});
  const auto named = read_profiles(make_recording(), {.is_per_thread = true});
  REQUIRE((plain && named));
  CHECK_FALSE(plain->at(0).encoded.contains("cashier"));
  CHECK(named->at(0).encoded.contains("[cashier]"));
  CHECK(named->at(1).encoded.contains("[GC Thread]"));
}

TEST_CASE("a recording that ends too early is refused") {
  const std::string recording = make_recording();
  for (const size_t size : {size_t{3}, size_t{60}, recording.size() - 1})
    CHECK_FALSE(read_profiles(recording.substr(0, size), {}));
}

TEST_CASE("the command line of async-profiler becomes options of its library") {
  CHECK(agent_options({"-e", "cpu", "-t", "-i", "100", "--alloc", "1m", "--live", "-L", "INFO"}) ==
        "event=cpu,threads,interval=100,alloc=1m,live,loglevel=INFO");
  CHECK(agent_options({"--all-user", "-F", "vtable,comptask"}) ==
        "alluser,features=vtable+comptask");
}

TEST_CASE("classes that are made at run time have one name") {
  CHECK(steady_class_name("a/B$$Lambda$14+0x0001") == "a/B$$Lambda");
  CHECK(steady_class_name("a/B$1") == "a/B$1");
  CHECK(steady_class_name("a/B$$Lambda.0x0001") == "a/B$$Lambda");
  CHECK(steady_class_name("jdk/proxy2/$Proxy12") == "jdk/proxy2/$Proxy");
  CHECK(steady_class_name("a/Proxy$ProxyBuilder") == "a/Proxy$ProxyBuilder");
  CHECK(steady_class_name("a/B$$EnhancerBySpringCGLIB$$fe12") == "a/B$$EnhancerBySpringCGLIB$$");
}

TEST_CASE("a folder without async-profiler is refused") {
  ComponentHarness harness{pyroscope_java};
  const auto updated = harness.update("targets = []\nforward_to = []\ndist = \"/nowhere\"");
  REQUIRE_FALSE(updated);
  const std::string error = updated.error().message();
  CHECK((error.contains("must be run as root") ||
         error == "invalid asprof dist: asprof launcher not found: stat /nowhere/bin/asprof: no "
                  "such file or directory"));
}

TEST_CASE("a recording can't have far more values than bytes") {
  for (const int inner : {40, 41}) {
    Recording recording;
    recording.add_type(40, "Large", std::vector<Recording::Field>(30, {"part", inner}));
    for (int id = 41; id < 48; ++id)
      recording.add_type(id, "Part", std::vector<Recording::Field>(30, {"part", id + 1}));
    recording.add_type(48, "Empty");
    recording.add_pool(40, {""});
    CHECK_FALSE(Chunk::read(recording.finish("")));
  }
}

}  // namespace pyroscope::java
}  // namespace alloy
