// Tries stages on a few lines and returns the result of each stage for each line. Running
// components are not affected: the stages are created for the trial and deleted afterwards.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "components/loki/process/stage_arguments.h"
#include "signals/labels.h"
#include "signals/series.h"

namespace alloy::loki::process {

struct TrialArguments {
  std::vector<StageArguments> stages;

  static constexpr auto schema() {
    return fields(one_of<&TrialArguments::stages>("stage", "The stages to try, in order."));
  }
};

// The state of a line after one of the stages.
struct TrialStep {
  size_t stage = 0;
  std::string line;
  int64_t timestamp_ns = 0;
  bool is_unmatched = false;  // The stage couldn't use the line.
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> extracted;
  std::map<std::string, std::string> metadata;
};

struct TrialResult {
  std::vector<std::string> stages;  // The names of the stages.
  // For each line, the results of the stages it has passed.
  std::vector<std::vector<TrialStep>> lines;
  // Lines that stages have released at the end, such as the last block.
  std::vector<TrialStep> released;
};

// Errors are those of the stages' arguments. Stages that read files or the environment are refused,
// and so are those that take too much time or memory.
Result<TrialResult> try_stages(const TrialArguments& arguments, std::span<const std::string> lines,
                               const LabelSet& labels, SeriesStore& store, Clock& clock);

}  // namespace alloy::loki::process
