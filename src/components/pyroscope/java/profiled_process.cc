#include "components/pyroscope/java/profiled_process.h"

#include <algorithm>
#include <unistd.h>
#include <utility>

#include <fmt/format.h>

#include "components/pyroscope/java/process_files.h"
#include "components/pyroscope/shared/scope_labels.h"
#include "components/pyroscope/shared/service_name.h"

namespace alloy::pyroscope::java {
namespace {

constexpr size_t recording_bytes_max = 256 << 20;
constexpr int64_t spare_seconds = 10;

LabelSet labels_of(const Target& target, std::string_view event, std::string_view name,
                   std::string_view version) {
  LabelBuilder labels;
  labels.reset(target.labels());
  labels.erase_if([](const Label& label) { return label.name.starts_with("__"); });
  if (labels.get("service_name").empty())
    labels.set("service_name", labels.keep(service_name_of(target, "java/")));
  labels.set(metric_name_label, name);
  labels.set("__delta__", "false");
  labels.set("jfr_event", event);
  labels.set("pyroscope_spy", "alloy.java");
  add_scope_labels(labels, "com.grafana.alloy/pyroscope.java", version);
  return labels.build();
}

}  // namespace

ProfiledProcess::ProfiledProcess(Environment environment, AsyncProfiler profiler, int pid,
                                 Settings settings)
    : environment_(std::move(environment)),
      profiler_(std::move(profiler)),
      pid_(pid),
      started_(start_time_of(pid)),
      settings_(std::move(settings)) {}

void ProfiledProcess::update(Settings settings) {
  const MutexLock lock(mutex_);
  settings_ = std::move(settings);
}

ProfiledProcess::Settings ProfiledProcess::settings() const {
  const MutexLock lock(mutex_);
  return settings_;
}

ProcessStatus ProfiledProcess::status() const {
  const MutexLock lock(mutex_);
  ProcessStatus status = status_;
  status.target = settings_.target;
  return status;
}

bool ProfiledProcess::is_alive() const { return started_ != 0 && start_time_of(pid_) == started_; }

void ProfiledProcess::note(const Error& error) {
  environment_.logger.log(is_alive() ? LogLevel::error : LogLevel::debug, "profile loop error",
                          {{"pid", pid_}, {"err", error}});
  const MutexLock lock(mutex_);
  status_.error = error.message();
  status_.last_error = environment_.clock.wall();
}

// Each start repeats the messages of the previous one, so only changes are logged.
void ProfiledProcess::log_profiler_messages(const std::string& messages) {
  if (std::exchange(profiler_messages_, messages) == messages || messages.empty()) return;
  const bool is_warning = messages.contains("[WARN]") || messages.contains("[ERROR]");
  environment_.logger.log(is_warning ? LogLevel::warn : LogLevel::debug, "async-profiler says",
                          {{"pid", pid_}, {"text", messages}});
}

Task<Result<std::string>> ProfiledProcess::command(std::string folder, std::string options) {
  co_return co_await run_blocking(environment_.blocking, [=, this]() -> Result<std::string> {
    if (!is_alive()) return fail("the process has ended", ErrorKind::not_found);
    return profiler_.command(pid_, folder, options);
  });
}

Task<> ProfiledProcess::run(std::shared_ptr<ProfiledProcess> self, StopToken stop) {
  const std::stop_callback on_stop(stop, [self] { self->stop_.request_stop(); });
  const StopToken ended = self->stop_.get_token();
  while (!ended.stop_requested()) {
    const Settings settings = self->settings();
    const auto recorded = co_await self->record(settings, ended);
    if (recorded) continue;
    self->note(recorded.error());
    if (!self->is_alive()) co_return;
    co_await self->environment_.clock.sleep(settings.profiling.interval, ended);
  }
}

Task<Result<>> ProfiledProcess::record(Settings settings, StopToken ended) {
  const std::string file = fmt::format("{}/asprof-{}-{}.jfr", settings.folder, ::getpid(), pid_);
  const auto seconds =
      std::chrono::duration_cast<std::chrono::seconds>(settings.profiling.interval).count();
  // The timeout ends the recording even if this program is gone by then.
  const std::string options =
      fmt::format("start,{},jfr,file={},timeout={}", agent_options(settings.profiling.command()),
                  file, seconds + spare_seconds);
  RecordingSpan span{.started = environment_.clock.wall(),
                     .sample_rate = settings.profiling.sample_rate,
                     .event = settings.profiling.event,
                     .is_per_thread = settings.profiling.is_per_thread()};
  const SteadyTime begin = environment_.clock.steady();
  auto started = co_await command(settings.folder, options);
  if (started) {
    log_profiler_messages(*started);
    co_await environment_.clock.sleep(settings.profiling.interval, ended);
  }
  auto stopped = co_await command(settings.folder, fmt::format("stop,jfr,file={}", file));
  const auto recording = co_await run_blocking(environment_.blocking, [this, file] {
    auto content = read_file_of(pid_, file, recording_bytes_max);
    remove_file_of(pid_, file);
    return content;
  });
  if (!started)
    co_return std::unexpected(std::move(started).error().with_context("failed to start"));
  if (ended.stop_requested()) co_return Result<>();
  if (!recording) {
    // The recording may have ended by itself a moment before; then there is a file nevertheless.
    if (!stopped)
      co_return std::unexpected(std::move(stopped).error().with_context("failed to stop"));
    co_return std::unexpected(recording.error());
  }
  span.duration = environment_.clock.steady() - begin;
  co_return pass_on(*recording, span, settings);
}

Result<> ProfiledProcess::pass_on(std::string_view recording, const RecordingSpan& span,
                                  const Settings& settings) {
  TRY(const auto profiles, read_profiles(recording, span));
  std::map<std::string, int64_t> bytes;
  Result<> all_passed;  // If a receiver refuses one profile, the others are still passed on.
  for (const RecordedProfile& profile : profiles) {
    const LabelSet labels =
        labels_of(settings.target, profile.event, profile.name, environment_.version);
    const RawProfile raw{.id = {}, .encoded = profile.encoded};
    const std::vector<Label> list = labels.labels();
    if (auto passed = environment_.receivers.receive({.labels = list, .profiles = {&raw, 1}});
        !passed) {
      environment_.dropped.add();
      all_passed = std::unexpected(
          std::move(passed).error().with_context(fmt::format("profile {}", profile.name)));
      continue;
    }
    if (!settings.profiling.quiet)
      environment_.logger.info("pushed jfr-pprof", {{"pid", pid_}, {"metric", profile.name}});
    const auto size = static_cast<int64_t>(profile.encoded.size());
    bytes[std::string(profile.name)] += size;
    const MutexLock lock(mutex_);
    status_.total_bytes += size;
    status_.total_samples += static_cast<int64_t>(profile.samples);
    status_.last_profiled = environment_.clock.wall();
  }
  const MutexLock lock(mutex_);
  status_.last_bytes = std::move(bytes);
  return all_passed;
}

}  // namespace alloy::pyroscope::java
