// Finds the metric that most refused series have, and its label with most values.
#pragma once

#include <bitset>
#include <string>
#include <vector>

#include "signals/series.h"

namespace alloy::prometheus::budget {

// Its memory has a limit, so both answers are estimates when many names are refused.
class Offender {
 public:
  void note(const Series& series, const SeriesStore& store);
  // Both are empty if there is none.
  std::string metric() const;
  std::string label() const;

 private:
  static constexpr size_t metrics_max = 32;
  static constexpr size_t labels_max = 64;

  struct Metric {
    std::string name;
    int64_t series = 0;
    std::bitset<labels_max> labels = {};  // The index is that of `labels_`.
  };
  // All metrics share these, since too many pods show in each metric alike.
  struct LabelValues {
    void add(uint32_t hash);

    std::string name;
    // The lowest few hashes of the values, in order. They are lower if there are more values.
    std::vector<uint32_t> lowest = {};
  };

  Metric& count(std::string_view name);
  const Metric* largest() const;

  std::vector<Metric> metrics_;
  std::vector<LabelValues> labels_;
};

}  // namespace alloy::prometheus::budget
