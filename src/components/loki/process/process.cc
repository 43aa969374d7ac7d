// loki.process takes log lines through stages that parse, change, drop and count them.
#include "component/component.h"
#include "components/loki/process/processor.h"
#include "components/shared/cache_sweeps.h"
#include "schema/encode.h"
#include "services/stop_either.h"

namespace alloy::loki::process {
namespace {

struct Arguments {
  std::vector<LogsReceiverPointer> forward_to;
  std::vector<StageArguments> stages;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::forward_to>("forward_to", "Components that receive the entries."),
        one_of<&Arguments::stages>("stage", "The stages, which run in order."));
  }
};

struct Exports {
  LogsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives the entries to process."));
  }
};

// A copy of just the stages, to detect whether they have changed.
struct Stages {
  std::vector<StageArguments> stages;

  static constexpr auto schema() {
    return fields(one_of<&Stages::stages>("stage", "The stages, which run in order."));
  }
};

struct StageInfo {
  std::string stage;
  uint64_t lines_in = 0;
  uint64_t lines_out = 0;
  uint64_t lines_dropped = 0;
  uint64_t lines_unmatched = 0;
  std::string unmatched_example;
  std::string drop_reason;

  static constexpr auto schema() {
    return fields(
        optional<&StageInfo::stage>("stage", "The stage, with the stages that contain it."),
        optional<&StageInfo::lines_in>("lines_in", "Lines that the stage received."),
        optional<&StageInfo::lines_out>("lines_out", "Lines that the stage passed on."),
        optional<&StageInfo::lines_dropped>("lines_dropped", "Lines that the stage dropped."),
        optional<&StageInfo::lines_unmatched>("lines_unmatched",
                                              "Lines that the stage couldn't use."),
        optional<&StageInfo::unmatched_example>(
            "unmatched_example", "Beginning of the last input that it couldn't use."),
        optional<&StageInfo::drop_reason>("drop_reason", "Why the stage dropped lines."));
  }
};

struct DebugInfo {
  std::vector<StageInfo> stages;

  static constexpr auto schema() {
    return fields(blocks<&DebugInfo::stages>("stage", "The stages, in order."));
  }
};

// Delayed lines that receivers have refused are offered again after this time.
constexpr Duration retry_interval = std::chrono::milliseconds(250);

// Only one of the three arguments of a stage is set.
void add_tenants(const std::vector<StageArguments>& stages, std::vector<std::string>& tenants) {
  for (const StageArguments& stage : stages) {
    if (stage.match) add_tenants(stage.match->stages, tenants);
    if (const auto& tenant = stage.tenant)
      tenants.push_back(tenant->value.empty() ? "from " + tenant->label + tenant->source
                                              : tenant->value);
  }
}

class Process final : public ComponentWith<Arguments, Exports> {
 public:
  explicit Process(Options options);
  Result<> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  SeriesStore& store_;
  CustomMetrics custom_metrics_;
  std::shared_ptr<Event> wake_ = std::make_shared<Event>();
  std::shared_ptr<Processor> processor_;
  std::optional<Stages> stages_;
  StopSource updated_;  // Triggered by the next update of the arguments.
};

Process::Process(Options options)
    : ComponentWith(std::move(options)),
      store_(this->options().services.get<SeriesStore>()),
      custom_metrics_(this->options().metrics, clock(), logger(), this->options().services,
                      this->options().global_id()),
      processor_(std::make_shared<Processor>(store_, this->options())) {
  processor_->set_wake([wake = wake_] { wake->notify(); });
}

Result<> Process::update(Arguments arguments) {
  Stages stages{.stages = std::move(arguments.stages)};
  std::unique_ptr<Pipeline> pipeline;
  // If the stages are unchanged, the pipeline and its state are kept.
  if (!stages_ || !equal(*stages_, stages)) {
    TRY(pipeline, Pipeline::create(stages.stages, options().metrics, custom_metrics_, logger(),
                                   store_, clock(), options().services.find<MemoryBudget>()));
    stages_ = std::move(stages);
  }
  outgoing::LineRoute::Next next{.receivers = std::move(arguments.forward_to)};
  add_tenants(stages_->stages, next.tenants);
  processor_->configure(std::move(pipeline), std::move(next),
                        outgoing::digests_of(stages_->stages));
  wake_->notify();
  std::exchange(updated_, StopSource()).request_stop();
  set_exports({.receiver = processor_});
  return {};
}

Task<> Process::run(StopToken stop) {
  const auto sweeps = sweep_when_tight(options(), [this] { processor_->give_back(); });
  while (!stop.stop_requested()) {
    const auto next = processor_->next_flush();
    if (!next) {
      co_await wake_->wait(stop);
      continue;
    }
    // New stages may hold lines for a shorter time than the former ones.
    const EitherStop pause(stop, updated_.get_token());
    const Wake woken = co_await clock().sleep_until(*next, pause.token());
    if (woken == Wake::elapsed && !processor_->flush())
      co_await clock().sleep(retry_interval, stop);
  }
  if (const uint64_t lost = processor_->close(); lost > 0) {
    dropped_lines(options().metrics, "stopped").add(static_cast<double>(lost));
    logger().error("no receiver takes the lines that were held back", {{"lines", lost}});
  }
}

std::optional<Described> Process::debug_info() const {
  DebugInfo info;
  for (StageCounts& counts : processor_->counts()) {
    if (counts.in == 0) continue;  // The stage hasn't seen a line yet.
    info.stages.push_back({.stage = std::move(counts.name),
                           .lines_in = counts.in,
                           .lines_out = counts.out,
                           .lines_dropped = counts.dropped,
                           .lines_unmatched = counts.unmatched,
                           .unmatched_example = std::move(counts.example),
                           .drop_reason = std::move(counts.reason)});
  }
  if (info.stages.empty()) return std::nullopt;
  return described(std::move(info));
}

}  // namespace
}  // namespace alloy::loki::process

namespace alloy {

extern constexpr ComponentType loki_process = {
    .name = "loki.process",
    .doc = "Parses, changes, drops and counts log lines in stages.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<loki::process::Arguments>,
    .exports = &schema_of<loki::process::Exports>,
    .create = create<loki::process::Process>,
};

}  // namespace alloy
