#include "components/loki/process/stages/joining_stage.h"

namespace alloy::loki::process {

JoiningStage::JoiningStage(std::string_view name, JoinLimits limits, StageContext& context)
    : Stage(name),
      stage_(name),
      names_(context.names),
      metrics_(context.metrics),
      joiner_(limits, context.memory) {}

void JoiningStage::flush(SteadyTime now, Run& run) {
  joiner_.flush(now, [&](Joiner::Group& group) { release(group, run); });
}

void JoiningStage::append(Joiner::Group& group, Joiner::Part part, Run& run) {
  if (joiner_.append(group, std::move(part), run.steady())) return;
  metrics_
      .counter("loki_process_split_lines_total",
               "A count of pieces that were passed on because their line was too long to join",
               {{"stage", std::string(stage_)}})
      .add();
  release(group, run);
}

void JoiningStage::release(Joiner::Group& group, Run& run) {
  if (group.parts() == 0) return;
  JoinedText joined = joiner_.take(group);
  run.budget.begin_line(joined.text.size());
  Run::BorrowedLine line(run);
  group.head->restore(*line, names_, run);
  line->text = run.scratch.keep(joined.text);
  for (DeliveryPointer& delivery : joined.deliveries) run.released.push_back(std::move(delivery));
  if (!run.budget.is_exceeded()) complete(*line);
  pass(*line, run);
}

}  // namespace alloy::loki::process
