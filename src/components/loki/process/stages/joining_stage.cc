#include "components/loki/process/stages/joining_stage.h"

namespace alloy::loki::process {

JoiningStage::JoiningStage(std::string_view name, JoinLimits limits, StageContext& context)
    : Stage(name),
      stage_(name),
      place_(context.selectors + std::string(name)),
      names_(context.names),
      metrics_(context.metrics),
      joiner_(limits, context.memory) {
  context.joining.push_back(this);
}

void JoiningStage::flush(SteadyTime now, Run& run) {
  joiner_.flush({now, run.delayed_since, run.is_held_up},
                [&](Joiner::Group& group) { release(group, run); });
}

JoiningStage::PartSource JoiningStage::source_of(const Line& line, const Run& run) const {
  if (run.delivery == nullptr || !run.origin.parts.empty()) return {};
  return {log_of(run.delivery),
          std::hash<std::string_view>()(line.labels.value("stream")) + run.delivery->way(),
          {run.series_uid, this}};
}

// A line's parts keep one key even if the file's labels change. Otherwise its rest would be sent
// alone, and after a restart its beginning would be joined to another line.
uint64_t JoiningStage::key_of(const Line& line, const Run& run) {
  const uint64_t key = line.labels.hash();
  if (joiner_.find(key) != nullptr) return key;
  const PartSource part = source_of(line, run);
  if (part.log == nullptr) return key;
  for (const auto& [former, group] : joiner_.groups()) {
    const PartSource& first = group.head.first_part;
    // If the source's labels and the stage are unchanged, differing labels were extracted from the
    // lines, and so identify different writers.
    if (first.log == part.log && first.stream == part.stream && first.labels != part.labels)
      return former;
  }
  return key;
}

void JoiningStage::set_head(Joiner::Group& group, Line& line, Run& run) {
  if (group.parts() == 0 && joiner_.has_marked_ends()) group.head.first_part = source_of(line, run);
  const std::string_view text = std::exchange(line.text, "");
  const auto former =
      std::exchange(group.head.line, std::make_unique<HeldLine>(line, nullptr, run));
  if (former != nullptr) group.head.line->suspects.add(former->suspects);
  line.text = text;
  constexpr size_t bytes_of_empty_head = 1 << 10;
  size_t bytes = bytes_of_empty_head + bytes_of(line.labels.get()) + bytes_of(line.metadata);
  line.extracted.for_each([&](std::string_view, const ExtractedValue& value) {
    if (value.is_text()) bytes += value.raw_text().size();
  });
  joiner_.weigh_head(group, bytes);
}

void JoiningStage::append(Joiner::Group& group, const Joiner::Part& part, Run& run) {
  group.head.line->suspects.add(run.suspects);
  if (!joiner_.append(group, part, run.steady())) release(group, run);
}

void JoiningStage::release(Joiner::Group& group, Run& run) {
  if (group.parts() == 0) return;
  if (joiner_.is_full(group)) {
    metrics_
        .counter("loki_process_split_lines_total",
                 "A count of pieces that were passed on because their line was too long to join",
                 {{"stage", std::string(stage_)}})
        .add();
  }
  JoinedText joined = joiner_.take(group);
  run.budget.begin_line(joined.text.size());
  Run::BorrowedLine line(run);
  group.head.line->restore(*line, names_, run);
  line->text = run.scratch.keep(joined.text);
  const LineOrigin outer = std::exchange(run.origin, {.parts = joined.deliveries});
  run.work_for(std::exchange(group.head.line->suspects, {}), [&] {
    if (!run.budget.is_exceeded()) complete(*line);
    pass(*line, run);
  });
  run.origin = outer;
  release_holds(std::move(joined.deliveries), *run.source_delivery, run.released);
}

}  // namespace alloy::loki::process
