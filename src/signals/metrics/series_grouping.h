// Selects series and says which of them belong together: in a result of aggregation, or as the
// parts of one classic histogram.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "signals/labels.h"
#include "signals/log_selector.h"

namespace alloy {

// A selector as in PromQL: http_requests_total{job="shop"}. Either part may be missing.
class SeriesSelector {
 public:
  static Result<SeriesSelector> parse(std::string_view text);

  bool matches(std::span<const Label> labels) const;
  // Tells whether a rule with this selector takes the series. It leaves those alone whose sum means
  // nothing, and `up` unless it names that, since alerts rely on `up == 0`.
  bool aggregates(std::span<const Label> labels) const;
  const std::vector<LogSelector::Matcher>& matchers() const { return matchers_; }
  size_t size() const { return matchers_.size(); }

 private:
  std::vector<LogSelector::Matcher> matchers_;
};

// Says which labels a result keeps, like `by` and `without` in PromQL.
struct Grouping {
  std::optional<std::vector<std::string>> by;
  std::optional<std::vector<std::string>> without;

  Result<> validate() const;
  // An aggregated series always keeps the labels for its name, bucket, type and unit.
  bool keeps(std::string_view label) const;
};

// Returns prefixes such that every value that the matcher accepts has one of them. The result is
// empty if they can't be determined.
std::vector<std::string> beginnings_of(const LogSelector::Matcher& matcher);

// Tells whether a series of unknown type is taken for a counter.
bool has_counter_name(std::span<const Label> labels);

// These labels tell the replicas of an HA pair apart. They are the defaults of Mimir and Cortex,
// and of the Prometheus Operator.
inline constexpr std::string_view usual_replica_labels[] = {"__replica__", "prometheus_replica"};

// Returns the value of a label, or an empty text.
std::string_view value_of(std::span<const Label> labels, std::string_view name);

// These hashes are the same in every process. They are stored, so they must never change.
uint64_t stable_hash(std::span<const Label> labels, uint64_t seed = 0);
// Is equal for the buckets or quantiles, the sum and the count of one histogram or summary.
uint64_t histogram_hash(std::span<const Label> labels);
// Tells whether a series looks like a part of a classic histogram or summary.
bool is_histogram_part(std::span<const Label> labels);

}  // namespace alloy
