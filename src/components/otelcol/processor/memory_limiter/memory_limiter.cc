// otelcol.processor.memory_limiter refuses telemetry while the program uses too much memory, so
// that its senders keep it.
#include <algorithm>
#include <unistd.h>

#include <fmt/format.h>

#include "base/memory/memory_budget.h"
#include "base/memory/memory_limit.h"
#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol::processor_memory_limiter {
namespace {

struct Arguments {
  Duration check_interval = 0s;
  ByteSize limit;
  ByteSize spike_limit;
  uint32_t limit_percentage = 0;
  uint32_t spike_limit_percentage = 0;
  OutputArguments output;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::check_interval>("check_interval", "How often to measure the memory."),
        optional<&T::limit>("limit", "Memory that the program may use."),
        optional<&T::spike_limit>(
            "spike_limit",
            "Distance from the limit at which telemetry is refused; 0 means a fifth of the limit."),
        optional<&T::limit_percentage>("limit_percentage",
                                       "The limit as a percentage of all memory."),
        optional<&T::spike_limit_percentage>("spike_limit_percentage",
                                             "`spike_limit` as a percentage of all memory."),
        required_block<&T::output>("output", "Components that receive the telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The processor's own metrics."));
  }
  Result<> validate() const {
    if (check_interval <= 0s) {
      return fail("check_interval must be greater than zero", ErrorKind::invalid);
    }
    if (limit.bytes > 0 && limit_percentage > 0) {
      return fail("either limit or limit_percentage must be set, but not both", ErrorKind::invalid);
    }
    if (limit.bytes == 0 && limit_percentage == 0) {
      return fail("either limit or limit_percentage must be set to greater than zero",
                  ErrorKind::invalid);
    }
    if (limit.bytes > 0 && spike_limit.bytes >= limit.bytes) {
      return fail("spike_limit must be less than limit", ErrorKind::invalid);
    }
    if (limit_percentage > 0 && (limit_percentage > 100 || spike_limit_percentage > 100)) {
      return fail(
          "limit_percentage and spike_limit_percentage must be greater than 0 and and less or "
          "equal than 100",
          ErrorKind::invalid);
    }
    if (limit_percentage > 0 && spike_limit_percentage >= limit_percentage) {
      return fail("spike_limit_percentage must be less than limit_percentage", ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const Arguments&) const = default;

  // Above this, telemetry is refused.
  uint64_t soft_limit(uint64_t total) const {
    if (limit.bytes > 0) {
      const int64_t spike = spike_limit.bytes > 0 ? spike_limit.bytes : limit.bytes / 5;
      return static_cast<uint64_t>(limit.bytes - spike);
    }
    const uint64_t hard = total / 100 * limit_percentage;
    const uint64_t spike =
        spike_limit_percentage > 0 ? total / 100 * spike_limit_percentage : hard / 5;
    return hard - spike;
  }
};

// Returns the limit of the control group, or else the memory of the machine.
uint64_t usable_memory() {
  const auto group = cgroup_memory_limit("");
  const auto machine =
      static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  return group ? std::min(*group, machine) : machine;
}

class Limiter final : public Processor<Arguments> {
 public:
  explicit Limiter(const Options& options)
      : Processor(options), memory_(options.services.find<MemoryBudget>()) {}

  Result<> configure(const Arguments& arguments) override {
    limit_ = arguments.soft_limit(usable_memory());
    interval_ns_ = std::chrono::nanoseconds(arguments.check_interval).count();
    changed_.notify();
    return {};
  }

  Task<> run(StopToken stop) override {
    while (!stop.stop_requested()) {
      measure();
      co_await changed_.wait(stop, std::chrono::nanoseconds(interval_ns_.load()));
    }
  }

 private:
  void measure() {
    const uint64_t used = resident_bytes();
    const bool is_over = used > limit_;
    if (is_over && memory_ != nullptr) memory_->give_back();
    if (is_refusing_.exchange(is_over) == is_over) return;
    options().logger.warn(is_over ? "Memory usage is above soft limit. Refusing data."
                                  : "Memory usage back within limits. Resuming normal operation.",
                          {{"used_bytes", used}, {"limit_bytes", limit_.load()}});
  }

  Result<> take(const otlp::Batch& batch) override {
    if (!is_refusing_) {
      count("memory_limiter_accepted",
            "successfully pushed into the next component in the pipeline", batch);
      return pass(EditedBatch(batch, options().clock));
    }
    constexpr std::string_view help = "that were rejected by the next component in the pipeline";
    count("memory_limiter_refused", help, batch);
    count("refused", help, batch);  // The older name, which dashboards may use.
    return fail("data refused due to high memory usage", ErrorKind::full);
  }

  void count(std::string_view outcome, std::string_view help, const otlp::Batch& batch) {
    constexpr std::string_view items[] = {"spans", "metric points", "log records"};
    options()
        .metrics
        .counter(fmt::format("otelcol_processor_{}_{}_total", outcome,
                             otlp::items_name_of(batch.signal)),
                 fmt::format("Number of {} {}.", items[static_cast<size_t>(batch.signal)], help),
                 {{"processor", "memory_limiter/" + options().id}})
        .add(static_cast<double>(batch.items));
  }

  MemoryBudget* const memory_;
  std::atomic<uint64_t> limit_ = UINT64_MAX;
  std::atomic<int64_t> interval_ns_ = 1'000'000'000;
  std::atomic<bool> is_refusing_ = false;
  Event changed_;
};

}  // namespace
}  // namespace alloy::otelcol::processor_memory_limiter

namespace alloy {

extern constexpr ComponentType otelcol_processor_memory_limiter = {
    .name = "otelcol.processor.memory_limiter",
    .doc = "Refuses telemetry while the program uses too much memory.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::processor_memory_limiter::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::processor_memory_limiter::Limiter>>,
};

}  // namespace alloy
