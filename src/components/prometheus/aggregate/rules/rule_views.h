// Describes what each rule does at present, for the debug information and the component's page.
#pragma once

#include <string>
#include <unordered_set>
#include <vector>

#include "components/prometheus/aggregate/table.h"

namespace alloy::prometheus::aggregate {

struct ResultView {
  std::string series;
  std::string value;
  uint64_t inputs = 0;

  static constexpr auto schema() {
    using T = ResultView;
    return fields(
        required<&T::series>("series", "Name and labels."),
        required<&T::value>("value", "The last value, or the count of a native histogram."),
        required<&T::inputs>("inputs", "Number of series that it consists of."));
  }
};

struct MetricView {
  std::string name;
  std::string type;
  std::string type_source;
  bool is_doubtful = false;
  uint64_t inputs = 0;
  uint64_t results = 0;
  uint64_t results_elsewhere = 0;
  uint64_t resets = 0;
  uint64_t restarts = 0;
  double lag_seconds = 0;
  std::vector<ResultView> shown;

  static constexpr auto schema() {
    using T = MetricView;
    return fields(
        required<&T::name>("name", "Name of the results."),
        required<&T::type>("type", "counter, gauge, native histogram or gauge histogram."),
        required<&T::type_source>("type_source", "What decided the type: rule, sender or name."),
        required<&T::is_doubtful>("doubtful", "Whether the values contradict a guessed type."),
        required<&T::inputs>("inputs", "Number of matched series that haven't ended."),
        required<&T::results>("results", "Number of results."),
        required<&T::results_elsewhere>("results_elsewhere", "Those that this node doesn't send."),
        required<&T::resets>("resets", "Resets of the matched series."),
        required<&T::restarts>("restarts", "How often a total had to begin at zero again."),
        required<&T::lag_seconds>("lag_seconds", "Age of the oldest last sample of a result."),
        blocks<&T::shown>("result", "The first 20 series that this node sends."));
  }
};

struct RuleView {
  std::string match;
  std::string grouping;
  bool has_matched = false;
  uint64_t inputs = 0;
  uint64_t results = 0;
  uint64_t metrics = 0;
  std::vector<MetricView> shown;

  static constexpr auto schema() {
    using T = RuleView;
    return fields(required<&T::match>("match", "Selector of the rule."),
                  required<&T::grouping>("grouping", "Its by or without."),
                  required<&T::has_matched>("has_matched",
                                            "Whether it has got a series since the rules changed."),
                  required<&T::inputs>("inputs", "Number of matched series that haven't ended."),
                  required<&T::results>("results", "Number of results."),
                  required<&T::metrics>("metrics", "Number of their names."),
                  blocks<&T::shown>("metric", "The 50 largest metrics, the doubtful ones first."));
  }
};

// `matched` has the keys of the rules that have matched at least one series.
std::vector<RuleView> view_rules(Table& table, const std::unordered_set<uint64_t>& matched,
                                 int64_t now_ms);

}  // namespace alloy::prometheus::aggregate
