// Counts how many items the statements and conditions of a component have changed, for its debug
// information and for /metrics.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "ottl/program.h"
#include "schema/fields.h"

namespace alloy::otelcol {

struct StatementTotal {
  std::string context;
  std::string statement;
  uint64_t applied = 0;
  std::optional<uint64_t> changed;
  std::optional<uint64_t> dropped;
  uint64_t failed = 0;

  static constexpr auto schema() {
    using T = StatementTotal;
    return fields(
        required<&T::context>("context", "Context of the statement."),
        required<&T::statement>("statement", "Text of the statement or condition."),
        required<&T::applied>(
            "applied",
            "Number of items on which the statement ran, or for which the condition matched."),
        optional<&T::changed>("changed", "How many of these a statement left different."),
        optional<&T::dropped>("dropped", "How many of these went, since a condition drops them."),
        required<&T::failed>("failed", "Number of items for which it failed."));
  }
};

struct StatementTotals {
  std::vector<StatementTotal> statements;

  static constexpr auto schema() {
    return fields(blocks<&StatementTotals::statements>("statement", "The statements, in order."));
  }

  // A group without statements drops the items for which one of its conditions holds.
  void add(const ottl::Group& group);
  void add_to(MetricFamilies& families) const;
};

}  // namespace alloy::otelcol
