// A compiled aggregation rule, and the functions that find the type of a series.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/prometheus/aggregate/arguments.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::aggregate {

// The numeric values are stored on disk, so they must not change.
enum class Kind : uint8_t { unknown = 0, counter = 1, gauge = 2 };

Kind kind_of(FamilyType type);
// Returns the metric type that the label __type__ names.
Kind labelled_kind(std::span<const Label> labels);
// Guesses the type from the suffix of the metric's name. Never returns `unknown`.
Kind guess_kind(std::span<const Label> labels);

struct Output {
  enum Function : uint8_t { sum, min, max, average, count, quantile };

  Function function = sum;
  double rank = 0;  // The quantile, between 0 and 1.

  // Turns an aggregated series' labels into those of this output function, such as the sum.
  void rename(LabelBuilder& labels) const;
};

struct Rule {
  static Result<Rule> create(const RuleArguments& arguments);
  // Makes a rule of another node, which has only a type and outputs. Returns null if it is invalid.
  static std::shared_ptr<const Rule> from_recipe(uint64_t key, std::string_view recipe);

  bool has_statistics() const { return outputs.size() > 1 || outputs[0].function != Output::sum; }
  bool has_quantiles() const { return outputs.back().function == Output::quantile; }
  // Turns the labels of a matched series into those of its result.
  void reduce(LabelBuilder& labels) const;

  // Identifies the rule on disk and in the cluster. Equal arguments have equal keys.
  uint64_t key = 0;
  std::string match;  // The text of the selector.
  SeriesSelector selector;
  Grouping grouping;
  Kind kind = Kind::unknown;
  std::vector<Output> outputs;  // The rule's outputs: at least one, with quantiles last.
  // The metric type and the outputs, encoded so that a result's owner node needn't have the rule.
  std::string recipe;
  std::string prefix;
  bool keeps_input = false;
  bool ends_input = false;
  bool keeps_name = false;  // One of the rule's outputs has the input's metric name.
};

using RulePointer = std::shared_ptr<const Rule>;

}  // namespace alloy::prometheus::aggregate
