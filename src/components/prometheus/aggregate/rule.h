// A rule that is ready for use, and the way in which the type of a series is found.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/prometheus/aggregate/arguments.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::aggregate {

// The numbers are stored.
enum class Kind : uint8_t { unknown = 0, counter = 1, gauge = 2 };

Kind kind_of(FamilyType type);
// Goes by the label __type__, or else by the suffix of the name. Never returns `unknown`.
Kind guess_kind(std::span<const Label> labels);

struct Output {
  enum Function : uint8_t { sum, min, max, average, count, quantile };

  Function function = sum;
  double rank = 0;  // The quantile, between 0 and 1.

  // Turns the labels of a result into those of this output.
  void rename(LabelBuilder& labels) const;
};

struct Rule {
  static Result<Rule> create(const RuleArguments& arguments);

  // Turns the labels of a matched series into those of its result.
  void reduce(LabelBuilder& labels) const;

  // Identifies the rule on disk and in the cluster. Equal arguments have equal keys.
  uint64_t key = 0;
  SeriesSelector selector;
  Grouping grouping;
  Kind kind = Kind::unknown;
  std::vector<Output> outputs;
  std::string prefix;
  bool keeps_input = false;
};

using RulePointer = std::shared_ptr<const Rule>;

}  // namespace alloy::prometheus::aggregate
