// pyroscope.ebpf profiles the CPU time of processes from outside, whatever they are written in.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "component/component.h"
#include "components/pyroscope/ebpf/collector.h"
#include "components/pyroscope/ebpf/sample_watch.h"
#include "components/shared/counted_names.h"
#include "net/http/body_codec.h"
#include "services/identity.h"

namespace alloy::pyroscope::ebpf {

Result<> Arguments::validate() const {
  constexpr std::string_view modes[] = {"", "none", "label", "stackframe", "both"};
  if (std::ranges::find(modes, comm) == std::end(modes)) {
    return fail(
        fmt::format("invalid comm mode {}, valid values are: \"none\", \"label\", "
                    "\"stackframe\", \"both\"",
                    quote(comm)));
  }
  if (sample_rate <= 0 || sample_rate > 10'000)
    return fail("sample_rate must be between 1 and 10000");
  if (collect_interval <= 0s) return fail("collect_interval must be greater than 0");
  return {};
}

namespace {

// Samples are collected at least this often, as processes can't be examined once they have ended.
constexpr Duration take_interval_max = 2s;
constexpr int compression_level = 1;
// Waking our reader causes a context switch too, so sampling every switch would never end.
constexpr uint64_t stops_per_wake_min = 10;

// Tells whether the sampling session can continue. Targets change all the time, so they may differ.
bool is_same_but_for_targets(const Arguments& before, Arguments now) {
  if (now.lazy_mode && now.targets.empty() != before.targets.empty()) return false;
  now.targets = before.targets;
  now.forward_to = before.forward_to;
  return now == before;
}

// Warns about settings that aren't supported.
void warn_of_missing(const Arguments& arguments, const Logger& logger) {
  if (arguments.debug_info.upload) logger.warn("debug_info.upload has no effect");
}

// A session samples with fixed arguments until it is destroyed. All calls block.
class Session {
 public:
  static Result<std::unique_ptr<Session>> begin(const Arguments& arguments, const Logger& logger) {
    PerfEvents::Options options{.samples_per_second = static_cast<uint64_t>(arguments.sample_rate),
                                .with_kernel = arguments.kernel_frames,
                                .wakes = script_languages_of(arguments).any()};
    TRY(PerfEvents::open(options));  // A test, to fail before the expensive work below.
    std::unique_ptr<Session> session(new Session(arguments));
    TRY(session->running_, PerfEvents::open(options));
    if (const double share = std::min(arguments.off_cpu_threshold, 1.0); share > 0) {
      options.stops_per_sample = static_cast<uint64_t>(std::min(1 / share, 1e9));
      options.wakes = options.wakes && options.stops_per_sample >= stops_per_wake_min;
      if (auto waiting = PerfEvents::open(options)) {
        session->waiting_ = *std::move(waiting);
      } else {
        logger.warn("waiting threads can't be profiled", {{"err", waiting.error()}});
      }
    }
    return session;
  }

  Duration take_interval() const {
    return std::min({arguments_.collect_interval, take_interval_max, running_->take_interval(),
                     waiting_ ? waiting_->take_interval() : take_interval_max});
  }
  void set_targets(ProcessTargets targets) { collector_.set_targets(std::move(targets)); }
  // Returns how many samples were lost.
  uint64_t take() {
    uint64_t lost = running_->take([this](const StackSample& sample) { collector_.add(sample); });
    watch_scripts();
    if (waiting_) {
      std::vector<ResumedThread> resumed;
      const uint64_t untold = waiting_->take(
          [this](const StackSample& sample) { collector_.add_waiting(sample); }, &resumed);
      collector_.resume(std::move(resumed));
      if (untold > 0) collector_.forget_waiting();
      lost += untold;
    }
    return lost;
  }
  // Returns the profiles, and adds the number of samples lost meanwhile to `lost`.
  std::vector<ProcessProfile> finish(WallTime started, Duration duration, uint64_t& lost) {
    return collector_.finish(started, duration, [this, &lost] { lost += take(); });
  }

 private:
  explicit Session(const Arguments& arguments) : arguments_(arguments), collector_(arguments) {}

  // To be woken at each sample costs more than the sample, so it happens only if there are scripts.
  void watch_scripts() {
    const bool has_scripts = collector_.scripts().has_processes();
    if (has_scripts == (watch_ != nullptr)) return;
    watch_.reset();
    waiting_watch_.reset();
    if (!has_scripts) return;
    const auto look = [this](const StackSample& sample) { collector_.scripts().look(sample); };
    // If the system has no threads left now, it may have some next time.
    if (auto watch = SampleWatch::start(*running_, look)) watch_ = *std::move(watch);
    if (!waiting_ || !waiting_->wakes()) return;
    if (auto watch = SampleWatch::start(*waiting_, look)) waiting_watch_ = *std::move(watch);
  }

  const Arguments arguments_;
  Collector collector_;
  std::unique_ptr<PerfEvents> running_;
  std::unique_ptr<PerfEvents> waiting_;  // Null unless waiting threads are profiled.
  // These sample watchers are null unless scripts are profiled. They refer to the members above.
  std::unique_ptr<SampleWatch> watch_;
  std::unique_ptr<SampleWatch> waiting_watch_;
};

class Ebpf final : public ComponentWith<Arguments> {
 public:
  explicit Ebpf(Options options)
      : ComponentWith(std::move(options)),
        fanout_(this->options().metrics),
        active_targets_(this->options().metrics.gauge(
            "pyroscope_ebpf_active_targets",
            "Current number of active targets being tracked by the ebpf component")),
        sessions_(counter("profiling_sessions",
                          "Total number of profiling sessions started by the ebpf component")),
        failures_(counter("profiling_sessions_failing",
                          "Total number of profiling sessions failed to complete by the ebpf "
                          "component")),
        dropped_(counter("pprofs_dropped",
                         "Total number of pprof profiles dropped by the ebpf component",
                         flow::lost(flow::profiles, "refused"))),
        lost_(counter("samples_lost",
                      "Total number of samples that the kernel had no room for, because they were "
                      "not taken in time")) {}

  Result<> update(Arguments arguments) override {
    fanout_.set_receivers(arguments.forward_to);
    const bool goes_on = is_same_but_for_targets(arguments_, arguments);
    if (!goes_on) warn_of_missing(arguments, logger());
    arguments_ = std::move(arguments);
    new_targets_ = ProcessTargets(arguments_.targets, arguments_.targets_only);
    active_targets_.set(static_cast<double>(new_targets_->size()));
    if (!goes_on) std::exchange(changed_, StopSource()).request_stop();
    return {};
  }
  Task<> run(StopToken stop) override;

 private:
  Counter& counter(std::string_view name, std::string_view help, FlowMeaning meaning = {}) {
    return options().metrics.counter(fmt::format("pyroscope_ebpf_{}_total", name), help, meaning);
  }
  void count(std::string_view name, std::string_view service, uint64_t value) {
    options()
        .metrics
        .counter(fmt::format("pyroscope_ebpf_{}_total", name),
                 "Total number of pprof profiles collected by the ebpf component",
                 {{"service_name", counted_services_.of(std::string(service))}})
        .add(static_cast<double>(value));
  }
  Task<> profile(StopToken changed);
  void pass_on(const std::vector<ProcessProfile>& profiles);

  ProfilesFanout fanout_;
  Gauge& active_targets_;
  Counter& sessions_;
  Counter& failures_;
  Counter& dropped_;
  Counter& lost_;
  CountedNames<std::string> counted_services_{"(others)", 10'000};
  Arguments arguments_;
  std::optional<ProcessTargets> new_targets_;  // Targets that the session doesn't know yet.
  StopSource changed_;                         // Triggered when the session has to be restarted.
};

Task<> Ebpf::run(StopToken stop) {
  while (!stop.stop_requested()) {
    StopSource changed = changed_;
    const std::stop_callback on_stop(stop, [changed]() mutable { changed.request_stop(); });
    co_await profile(changed.get_token());
  }
}

// Profiles with the current arguments, until an argument other than the targets changes.
Task<> Ebpf::profile(StopToken changed) {
  const Arguments arguments = arguments_;
  if (arguments.lazy_mode && arguments.targets.empty()) {
    report_healthy("waits for the first target");
    co_await clock().sleep(Duration::max(), changed);
    co_return;
  }
  const AnyExecutor blocking = options().executor.blocking();
  const auto session =
      co_await run_blocking(blocking, [&] { return Session::begin(arguments, logger()); });
  if (!session) {
    failures_.add();
    logger().error("processes can't be profiled", {{"err", session.error()}});
    report_unhealthy("processes can't be profiled: " + session.error().message());
    co_await clock().sleep(arguments.collect_interval, changed);
    co_return;
  }
  sessions_.add();
  report_healthy("processes are profiled");
  // The targets are read again, because they may have changed while the session began.
  new_targets_ = ProcessTargets(arguments_.targets, arguments_.targets_only);
  SteadyTime begun = clock().steady();
  WallTime started = clock().wall();
  uint64_t lost = 0;  // The samples lost since `started`.
  while (co_await clock().sleep((*session)->take_interval(), changed) == Wake::elapsed) {
    const Duration duration = clock().steady() - begun;
    const WallTime now = clock().wall();
    const bool is_due = duration >= arguments.collect_interval;
    const uint64_t lost_before = lost;
    std::optional<ProcessTargets> targets = std::exchange(new_targets_, std::nullopt);
    const auto profiles = co_await run_blocking(blocking, [&] {
      if (targets) (*session)->set_targets(*std::move(targets));
      lost += (*session)->take();
      return is_due ? (*session)->finish(started, duration, lost) : std::vector<ProcessProfile>();
    });
    lost_.add(static_cast<double>(lost - lost_before));
    if (!is_due) continue;
    if (lost > 0) logger().warn("samples were lost", {{"samples", lost}});
    lost = 0;
    pass_on(profiles);
    if (arguments.verbose_mode)
      logger().info("profiles were collected", {{"profiles", profiles.size()}});
    begun += duration;
    started = now;
  }
}

void Ebpf::pass_on(const std::vector<ProcessProfile>& profiles) {
  const auto* identity = options().services.find<Identity>();
  const std::string version = identity != nullptr ? identity->version : "";
  for (const ProcessProfile& profile : profiles) {
    const std::vector<Label> labels = profile.passed_labels(version);
    const auto packed = net::pack_body("gzip", profile.encoded, compression_level);
    const RawProfile raw{.id = {}, .encoded = packed ? *packed : profile.encoded};
    const std::string_view service = profile.labels.get("service_name");
    count("pprofs", service, 1);
    count("pprof_bytes", service, raw.encoded.size());
    count("pprof_samples", service, profile.samples);
    const auto passed = fanout_.receive({.labels = labels, .profiles = {&raw, 1}});
    if (passed) continue;
    dropped_.add();
    logger().error("a profile could not be passed on", {{"err", passed.error()}});
  }
}

}  // namespace
}  // namespace alloy::pyroscope::ebpf

namespace alloy {

extern constexpr ComponentType pyroscope_ebpf = {
    .name = "pyroscope.ebpf",
    .doc = "Profiles the CPU time of processes from outside.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<pyroscope::ebpf::Arguments>,
    .create = create<pyroscope::ebpf::Ebpf>,
};

}  // namespace alloy
