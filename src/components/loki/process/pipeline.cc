// Compiles stages, and runs lines through them.
#include "components/loki/process/pipeline.h"

#include <algorithm>

#include "components/loki/process/stages/joining_stage.h"

namespace alloy::loki::process {

Result<StageChain> StageChain::create(std::span<const StageArguments> arguments,
                                      StageContext& context) {
  StageChain chain;
  for (const StageArguments& stage : arguments) {
    // Each stage calls the next one.
    constexpr size_t stages_max = 5000;
    if (++context.stages_made > stages_max) return fail("there are more than 5000 stages");
    auto made = make_stage(stage, context);
    if (!made) return fail("invalid stage config " + made.error().message());
    (*made)->report_to(context);
    chain.stages_.push_back(*std::move(made));
    if (context.make_check) chain.stages_.push_back(context.make_check());
  }
  return chain;
}

Stage& StageChain::connect(Stage& end) {
  for (size_t i = 0; i < stages_.size(); ++i) {
    stages_[i]->set_next(i + 1 < stages_.size() ? *stages_[i + 1] : end);
  }
  return stages_.empty() ? end : *stages_.front();
}

void StageChain::flush(SteadyTime now, Run& run) {
  for (const StagePointer& stage : stages_) stage->flush(now, run);
}

std::optional<SteadyTime> StageChain::deadline() const {
  std::optional<SteadyTime> earliest;
  for (const StagePointer& stage : stages_) {
    const auto deadline = stage->deadline();
    if (deadline && (!earliest || *deadline < *earliest)) earliest = deadline;
  }
  return earliest;
}

std::optional<Duration> StageChain::wait_min() const {
  std::optional<Duration> shortest;
  for (const StagePointer& stage : stages_) {
    const auto wait = stage->wait_min();
    if (wait && (!shortest || *wait < *shortest)) shortest = wait;
  }
  return shortest;
}

bool StageChain::is_full() const {
  return std::ranges::any_of(stages_, [](const StagePointer& stage) { return stage->is_full(); });
}

void StageChain::append_counts(std::string_view path, std::vector<StageCounts>& out) const {
  for (size_t i = 0; i < stages_.size(); ++i) stages_[i]->append_counts(path, i, out);
}

// The end of all stages: lines become entries again.
class Pipeline::Output final : public Stage {
 public:
  Output() : Stage("output") {}

  void process(Line& line, Run& run) override {
    const Series* series = line.labels.base();
    if (series == nullptr) {
      const size_t known_bytes = run.series.bytes();
      series = run.series.find(line.labels.get(), line.labels.hash());
      run.budget.charge(run.series.bytes() - known_bytes);
      run.budget.charge_reading(bytes_of(line.labels.get()));
    }
    // Many lines may point to one text, which a writer copies for each of them.
    run.budget.charge(sizeof(LogEntry) + line.text.size() + bytes_of(line.metadata) +
                      bytes_of(line.parsed));
    run.out.push_back({.labels = series,
                       .timestamp_ns = line.timestamp_ns,
                       .line = line.text,
                       .structured_metadata = line.metadata,
                       .parsed = line.parsed});
    for (const DeliveryPointer& part : run.origin.parts) run.out_parts.push_back(part);
    run.out_origins.push_back({run.origin.line, run.out_parts.size()});
  }
};

Pipeline::Pipeline(MetricRegistry& metrics, Logger logger)
    : metrics_(metrics), logger_(std::move(logger)), output_(std::make_unique<Output>()) {}
Pipeline::~Pipeline() = default;

Result<std::unique_ptr<Pipeline>> Pipeline::create(std::span<const StageArguments> arguments,
                                                   MetricRegistry& metrics,
                                                   CustomMetrics& custom_metrics, Logger logger,
                                                   SeriesStore& store, Clock& clock,
                                                   MemoryBudget* memory) {
  std::unique_ptr<Pipeline> pipeline(new Pipeline(metrics, logger));
  StageContext context{.names = pipeline->names_,
                       .metrics = metrics,
                       .custom_metrics = custom_metrics,
                       .logger = std::move(logger),
                       .store = store,
                       .clock = clock,
                       .memory = memory};
  TRY(pipeline->chain_, StageChain::create(arguments, context));
  pipeline->first_ = &pipeline->chain_.connect(*pipeline->output_);
  pipeline->joining_ = std::move(context.joining);
  return pipeline;
}

void Pipeline::take_over(Pipeline& former, const std::function<void()>& flush_former) {
  // If joining stages were added or removed, their held lines can't be matched to the new stages.
  const auto count = [](const Pipeline& pipeline, std::string_view place) {
    return std::ranges::count(pipeline.joining_, place, &JoiningStage::place);
  };
  std::vector<JoiningStage*> left = former.joining_;
  std::vector<std::pair<JoiningStage*, JoiningStage*>> successions;
  for (JoiningStage* stage : joining_) {
    if (count(*this, stage->place()) != count(former, stage->place())) continue;
    const auto same = std::ranges::find(left, stage->place(), &JoiningStage::place);
    (*same)->await_successor();
    successions.emplace_back(stage, *same);
    left.erase(same);
  }
  flush_former();
  for (const auto& [stage, before] : successions) stage->take_over(*before);
}

void Pipeline::process(const LogBatch& batch, Run& run) {
  Run::BorrowedLine line(run);
  size_t cursor = 0;
  for (const LogEntry& entry : batch.entries) {
    run.budget.begin_line(entry.line.size() + bytes_of(entry.structured_metadata));
    if (run.budget.is_exceeded()) {
      ++run.too_costly;
      continue;
    }
    line->labels.reset(entry.labels, run.series.labels_of(*entry.labels));
    run.budget.charge_reading(bytes_of(line->labels.get()));
    line->timestamp_ns = entry.timestamp_ns;
    run.series_uid = entry.labels->uid();
    line->text = entry.line;
    run.find_origin(entry, cursor);
    line->metadata = entry.structured_metadata;
    line->parsed = entry.parsed;
    line->extracted.clear(names_);
    line->extract_labels();
    first_->accept_under_ceiling(*line, run);
    run.free_scratch_if_large();
  }
  report_too_costly(run);
}

void Pipeline::flush(SteadyTime now, Run& run) {
  chain_.flush(now, run);
  report_too_costly(run);
}

void Pipeline::report_too_costly(Run& run) {
  const uint64_t lines = std::exchange(run.too_costly, 0);
  if (lines == 0) return;
  metrics_
      .counter("alloy_loki_process_too_costly_lines_total",
               "Lines that were dropped because the stages made too much of them.",
               flow::lost(flow::logs, "too_large"))
      .add(static_cast<double>(lines));
  logger_.error(
      "dropped lines: the stages may make 128 MiB of a batch, plus 32 times its size; look for a "
      "long label or value that they repeat",
      {{"lines", lines}});
}

std::vector<StageCounts> Pipeline::counts() const {
  std::vector<StageCounts> counts;
  chain_.append_counts("", counts);
  return counts;
}

}  // namespace alloy::loki::process
