// pyroscope.java profiles programs that run in Java's virtual machine, with async-profiler.
#include <algorithm>
#include <map>
#include <unistd.h>

#include <fmt/format.h>

#include "base/time/time_text.h"
#include "component/component.h"
#include "components/pyroscope/java/profiled_process.h"
#include "components/pyroscope/shared/profiling_loops.h"
#include "services/identity.h"
#include "text/number_text.h"

namespace alloy::pyroscope::java {

std::vector<std::string> ProfilingArguments::command() const {
  if (!custom_arguments.empty()) return custom_arguments;
  std::vector<std::string> words;
  const auto add = [&words](std::initializer_list<std::string> more) {
    words.insert(words.end(), more);
  };
  if (cpu) {
    add({"-e", event});
    if (per_thread) add({"-t"});
    add({"-i", fmt::format("{}", 1'000'000'000 / sample_rate)});
  }
  if (!alloc.empty()) add({"--alloc", alloc});
  if (!alloc.empty() && tlab) add({"--tlab"});
  if (!lock.empty()) add({"--lock", lock});
  if (!log_level.empty()) add({"-L", log_level});
  return words;
}

bool ProfilingArguments::is_per_thread() const {
  if (custom_arguments.empty()) return per_thread;
  return std::ranges::any_of(custom_arguments,
                             [](const auto& word) { return word == "-t" || word == "--threads"; });
}

Result<> Arguments::validate() {
  if (profiling.custom_arguments.empty() && profiling.tlab && profiling.alloc.empty())
    return fail("profiling_config.tlab requires profiling_config.alloc to be set");
  if (profiling.sample_rate <= 0) return fail("profiling_config.sample_rate must be positive");
  if (profiling.interval < 1s) return fail("profiling_config.interval must be a second at least");
  return {};
}

namespace {

struct ProcessInfo {
  int64_t total_bytes = 0;
  int64_t total_samples = 0;
  std::string last_profiled;
  std::string last_error;
  std::map<std::string, int64_t> last_profile_bytes_per_type;
  std::string error_msg;
  int64_t pid = 0;
  std::map<std::string, std::string> target;

  static constexpr auto schema() {
    using T = ProcessInfo;
    return fields(optional<&T::total_bytes>("total_bytes", "Total size of the profiles."),
                  optional<&T::total_samples>("total_samples", "Total number of stacks."),
                  optional<&T::last_profiled>("last_profiled", "Time of the last profile."),
                  optional<&T::last_error>("last_error", "Time of the last error."),
                  optional<&T::last_profile_bytes_per_type>(
                      "last_profile_bytes_per_type", "Size of the last profile of each type."),
                  optional<&T::error_msg>("error_msg", "Message of the last error."),
                  required<&T::pid>("pid", "Id of the process."),
                  required<&T::target>("target", "Labels of the target."));
  }
};

struct DebugInfo {
  std::vector<ProcessInfo> processes;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::processes>("profiled_targets", "State of a process."));
  }
};

class Java final : public ComponentWith<Arguments> {
 public:
  explicit Java(Options options)
      : ComponentWith(std::move(options)),
        fanout_(this->options().metrics),
        processes_(this->options().executor.any()) {}

  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  Result<> find_profiler(const Arguments& arguments);
  void distribute(const Arguments& arguments);

  ProfilesFanout fanout_;
  Counter& dropped_ = options().metrics.counter("pyroscope_java_profiles_dropped_total",
                                                "Profiles that the next components refused.",
                                                flow::lost(flow::profiles, "refused"));
  std::optional<AsyncProfiler> profiler_;
  std::string dist_;
  ProfilingLoops<int, ProfiledProcess> processes_;
};

// Grafana Alloy bundles async-profiler, so a configuration without `dist` is valid and must start.
Result<> Java::find_profiler(const Arguments& arguments) {
  if (profiler_ && dist_ == arguments.dist) return {};
  auto found = arguments.dist.empty() ? AsyncProfiler::find() : AsyncProfiler::open(arguments.dist);
  if (!found && !arguments.dist.empty()) return std::unexpected(std::move(found).error());
  profiler_.reset();
  dist_ = arguments.dist;
  if (found) {
    profiler_ = *std::move(found);
    report_healthy("async-profiler is installed");
  } else {
    logger().error("nothing is profiled", {{"err", found.error()}});
    report_unhealthy(found.error().message());
  }
  return {};
}

Result<> Java::update(Arguments arguments) {
  if (::getuid() != 0) return fail("java profiler: must be run as root");
  TRY(find_profiler(arguments));
  fanout_.set_receivers(arguments.forward_to);
  distribute(arguments);
  return {};
}

void Java::distribute(const Arguments& arguments) {
  if (!profiler_) return;
  const auto* identity = options().services.find<Identity>();
  decltype(processes_)::Choice choice(processes_);
  // Targets without a process only serve to show their error, and nothing else limits them.
  constexpr size_t ended_max = 100;
  size_t ended = 0;
  for (const Target& target : arguments.targets) {
    const std::string_view text = target.get("__process_pid__");
    const auto pid = parse_integer(text);
    if (!pid || *pid <= 0 || *pid > INT32_MAX) {
      logger().error("a target has no process in its label __process_pid__",
                     {{"pid", text}, {"target", target.describe()}});
      continue;
    }
    const int id = static_cast<int>(*pid);
    ProfiledProcess::Settings settings = {
        .target = target, .profiling = arguments.profiling, .folder = arguments.tmp_dir};
    if (choice.has(id)) continue;
    ProfiledProcess* known = choice.keep(id);
    // A new process that reuses the id must be profiled separately.
    if (known != nullptr && !known->is_alive()) {
      choice.drop(id);
    } else if (known != nullptr) {
      known->update(std::move(settings));
      continue;
    }
    auto process = std::make_shared<ProfiledProcess>(
        ProfiledProcess::Environment{.receivers = fanout_,
                                     .dropped = dropped_,
                                     .clock = clock(),
                                     .logger = logger(),
                                     .blocking = options().executor.blocking(),
                                     .version = identity != nullptr ? identity->version : ""},
        *profiler_, id, std::move(settings));
    if (process->is_alive() || ++ended <= ended_max) choice.add(id, std::move(process));
  }
}

Task<> Java::run(StopToken stop) {
  processes_.start();
  Event never;
  while (co_await never.wait(stop) != Wake::stopped) {
  }
  co_await processes_.stop();
}

std::optional<Described> Java::debug_info() const {
  DebugInfo info;
  processes_.for_each([&](int id, const ProfiledProcess& process) {
    const ProcessStatus status = process.status();
    ProcessInfo& shown = info.processes.emplace_back(
        ProcessInfo{.total_bytes = status.total_bytes,
                    .total_samples = status.total_samples,
                    .last_profiled = format_rfc3339(status.last_profiled),
                    .last_error = format_rfc3339(status.last_error),
                    .last_profile_bytes_per_type = status.last_bytes,
                    .error_msg = status.error,
                    .pid = id});
    for (const Label& label : status.target.labels()) shown.target.emplace(label.name, label.value);
  });
  return described(std::move(info));
}

}  // namespace
}  // namespace alloy::pyroscope::java

namespace alloy {

extern constexpr ComponentType pyroscope_java = {
    .name = "pyroscope.java",
    .doc = "Profiles Java programs.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<pyroscope::java::Arguments>,
    .create = create<pyroscope::java::Java>,
};

}  // namespace alloy
