// Charges for a text in a small language, such as a template. An expression of a few bytes can make
// a long one, and its syntax tree is many times larger again.
#pragma once

#include <string_view>

#include "base/error.h"
#include "text/evaluation_budget.h"

namespace alloy {

// This cost is below what a budget allows per input byte, so literal strings always fit.
inline constexpr uint64_t parsed_bytes_per_byte = 24;

inline Result<> charge_parsing(std::string_view text) {
  EvaluationBudget* const budget = ThreadBudget::current();
  if (budget == nullptr || budget->take_bytes(text.size() * parsed_bytes_per_byte)) return {};
  return fail(budget->refusal());
}

}  // namespace alloy
