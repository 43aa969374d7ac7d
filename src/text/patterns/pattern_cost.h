// Estimates from the text of a regular expression what compiling it takes, since RE2 can't be
// interrupted and only limits the size of the result.
#pragma once

#include <cstdint>
#include <string_view>

namespace alloy {

struct PatternCost {
  uint64_t bytes = 0;
  uint64_t steps = 0;  // Steps as an EvaluationBudget counts them.
};

PatternCost estimate_cost(std::string_view source);

// Tells whether the pattern has a long counted repeat. Only such a one, as in \d.{0,40}x, usually
// has so many states that they fill any cache.
bool may_fill_its_cache(std::string_view source);

}  // namespace alloy
