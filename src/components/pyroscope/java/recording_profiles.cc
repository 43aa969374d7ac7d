#include "components/pyroscope/java/recording_profiles.h"

#include <algorithm>
#include <map>
#include <optional>

#include <fmt/format.h>

#include "components/pyroscope/java/flight_recording.h"
#include "components/pyroscope/shared/stack_profile.h"
#include "text/number_text.h"

namespace alloy::pyroscope::java {
namespace {

using ValueType = StackProfile::ValueType;

// The defaults of async-profiler, in nanoseconds between samples.
constexpr int64_t cpu_period_default = 10'000'000;
constexpr int64_t wall_period_default = 50'000'000;
// With these limits, the product of a period and a number of samples can't overflow.
constexpr int64_t period_max = 1'000'000'000'000;
constexpr int64_t samples_max = 1'000'000;

// Each way to sample allocations counts something else, so each has a profile of its own.
enum class Kind : uint8_t { cpu, wall, in_buffer, outside, weighted, native, live, mutex, block };

struct NamedProfile {
  std::string_view name;
  StackProfile stacks;
};

NamedProfile make_profile(Kind kind, int64_t period) {
  constexpr ValueType space = {"space", "bytes"};
  const auto of_time = [period](std::string_view type) {
    return StackProfile({{type, "nanoseconds"}}, {type, "nanoseconds"}, period);
  };
  const auto of_memory = [](std::string_view objects, std::string_view bytes, ValueType type) {
    return NamedProfile{"memory", {{{objects, "count"}, {bytes, "bytes"}}, type, 512 << 10}};
  };
  const auto of_waits = [](std::string_view name) {
    return NamedProfile{name,
                        {{{"contentions", "count"}, {"delay", "nanoseconds"}}, {name, "count"}, 1}};
  };
  switch (kind) {
    case Kind::cpu:
      return {"process_cpu", of_time("cpu")};
    case Kind::wall:
      return {"wall", of_time("wall")};
    case Kind::in_buffer:
      return of_memory("alloc_in_new_tlab_objects", "alloc_in_new_tlab_bytes", space);
    case Kind::outside:
      return of_memory("alloc_outside_tlab_objects", "alloc_outside_tlab_bytes", space);
    case Kind::weighted:
      return of_memory("alloc_sample_objects", "alloc_sample_bytes", space);
    case Kind::native:  // No period type, as in Grafana Alloy, since queries name it.
      return of_memory("malloc_objects", "malloc_bytes", {});
    case Kind::live:
      return {"memory", StackProfile({{"live", "count"}}, {"objects", "count"}, 1)};
    case Kind::mutex:
      return of_waits("mutex");
    case Kind::block:
      break;
  }
  return of_waits("block");
}

// The profiles of one recording.
class Profiles {
 public:
  explicit Profiles(const RecordingSpan& span)
      : span_(span),
        event_(span.event),
        interval_(1'000'000'000 / std::max<int64_t>(span.sample_rate, 1)) {}

  void add(const RecordedEvent& event) {
    const std::string_view name = event.name();
    if (name == "jdk.ActiveSetting") {
      note_setting(event.name_in("name"), event.name_in("value"));
    } else if (name == "jdk.ExecutionSample") {
      if (event.name_in("state") != "STATE_SLEEPING") add_time(event, Kind::cpu);
      if (event_ == "wall") add_time(event, Kind::wall);
    } else if (name == "profiler.WallClockSample") {
      // Unless the profiled event is "wall", CPU time has samples of its own.
      if (event_ == "wall" && event.name_in("state") == "STATE_RUNNABLE")
        add_time(event, Kind::cpu);
      add_time(event, Kind::wall);
    } else if (name == "jdk.ObjectAllocationInNewTLAB") {
      add(event, Kind::in_buffer, {1, event.number("tlabSize")});
    } else if (name == "jdk.ObjectAllocationOutsideTLAB") {
      add(event, Kind::outside, {1, event.number("allocationSize")});
    } else if (name == "jdk.ObjectAllocationSample") {
      add(event, Kind::weighted, {1, event.number("weight")});
    } else if (name == "profiler.Malloc") {
      add(event, Kind::native, {1, event.number("size")});
    } else if (name == "profiler.LiveObject") {
      add(event, Kind::live, {1});
    } else if (name == "jdk.JavaMonitorEnter") {
      add(event, Kind::mutex, {1, event.nanoseconds("duration")});
    } else if (name == "jdk.ThreadPark") {
      add(event, Kind::block, {1, event.nanoseconds("duration")});
    }
  }

  std::vector<RecordedProfile> finish() const {
    std::vector<RecordedProfile> profiles;
    for (const auto& [kind, profile] : profiles_) {
      profiles.push_back({.name = profile.name,
                          .encoded = profile.stacks.encode(span_.started, span_.duration),
                          .samples = profile.stacks.size(),
                          .event = event_});
    }
    return profiles;
  }

 private:
  // The settings precede the samples. They differ from the arguments if there are custom ones.
  void note_setting(std::string_view name, std::string_view value) {
    if (name == "event" && !value.empty()) event_ = value;
    const auto period = parse_integer(value);
    if (!period || *period < 0 || *period > period_max) return;
    if (name == "interval") interval_ = *period;
    if (name == "wall") wall_interval_ = *period;
  }

  int64_t period_of(Kind kind) const {
    if (kind == Kind::cpu && event_ != "wall")
      return interval_ > 0 ? interval_ : cpu_period_default;
    const int64_t interval = wall_interval_.value_or(interval_);
    return interval > 0 ? interval : wall_period_default;
  }

  // One event may stand for several samples of a thread whose stack hasn't changed.
  void add_time(const RecordedEvent& event, Kind kind) {
    const int64_t samples = std::clamp<int64_t>(event.number("samples"), 1, samples_max);
    add(event, kind, {period_of(kind) * samples});
  }

  void add(const RecordedEvent& event, Kind kind, const std::vector<int64_t>& values) {
    const std::vector<RecordedFrame> frames = event.stack();
    if (frames.empty()) return;
    if (!profiles_.contains(kind)) profiles_.emplace(kind, make_profile(kind, period_of(kind)));
    StackProfile& profile = profiles_.at(kind).stacks;
    std::vector<uint64_t> stack;
    for (const RecordedFrame& frame : frames) {
      const std::string name =
          frame.class_name.empty()
              ? std::string(frame.method)
              : fmt::format("{}.{}", steady_class_name(frame.class_name), frame.method);
      stack.push_back(profile.locate({.function = name, .line = frame.line}));
    }
    if (span_.is_per_thread)
      stack.push_back(profile.locate({.function = fmt::format("[{}]", event.thread_name())}));
    profile.add(std::move(stack), values);
  }

  const RecordingSpan& span_;
  std::string event_;
  int64_t interval_;  // Nanoseconds between samples of the event; 0 means the default.
  // The interval of wall-clock samples, if it is set separately.
  std::optional<int64_t> wall_interval_;
  std::map<Kind, NamedProfile> profiles_;
};

}  // namespace

std::string steady_class_name(std::string_view name) {
  for (const std::string_view mark : {"$$Lambda", "GeneratedMethodAccessor", "$Proxy",
                                      "GeneratedConstructorAccessor", "LambdaForm$MH"}) {
    const size_t at = name.find(mark);
    if (at == std::string_view::npos) continue;
    // A letter continues an ordinary name, as in "Proxy$ProxyBuilder".
    const size_t end = at + mark.size();
    if (name.find_first_of("0123456789$/.+", end) == end) return std::string(name.substr(0, end));
  }
  // Spring appends a hash to the classes that it derives.
  constexpr std::string_view derived = "$$EnhancerBySpringCGLIB$$";
  if (const size_t at = name.find(derived); at != std::string_view::npos)
    name = name.substr(0, at + derived.size());
  return std::string(name);
}

Result<std::vector<RecordedProfile>> read_profiles(std::string_view recording,
                                                   const RecordingSpan& span) {
  Profiles profiles(span);
  TRY(read_flight_recording(recording, [&](const RecordedEvent& event) { profiles.add(event); }));
  return profiles.finish();
}

}  // namespace alloy::pyroscope::java
