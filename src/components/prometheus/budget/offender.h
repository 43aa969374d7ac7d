// Finds the metric that most refused series have, and its label with most values.
#pragma once

#include <bitset>
#include <string>
#include <vector>

#include "signals/series.h"

namespace alloy::prometheus::budget {

// Memory is limited, so the metric and the label are estimates when many names are refused.
class Offender {
 public:
  void note(const Series& series, const SeriesStore& store);
  // The metric and the label are empty if there is no offender.
  std::string metric() const;
  std::string label() const;

 private:
  static constexpr size_t metrics_max = 32;
  static constexpr size_t labels_max = 64;

  struct Metric {
    std::string name;
    int64_t series = 0;
    std::bitset<labels_max> labels = {};  // Which of `labels_` the metric has.
  };
  // All metrics share a label's statistics, since too many pods show in each metric alike.
  struct LabelValues {
    void add(uint32_t hash);

    std::string name;
    // The few lowest hashes of the label's values, sorted. The more values, the lower they are.
    std::vector<uint32_t> lowest = {};
  };

  Metric& count(std::string_view name);
  const Metric* largest() const;

  std::vector<Metric> metrics_;
  std::vector<LabelValues> labels_;
};

}  // namespace alloy::prometheus::budget
