// Describes a remedy, which is a way to send less data, and writes its configuration text.
#pragma once

#include <set>

#include "services/cost/labels.h"
#include "services/cost/usage.h"

namespace alloy::cost {

using Names = std::set<std::string_view>;

// A selector has this many matchers at most, and a grouping this many labels. Each is tried with
// every series.
inline constexpr size_t names_max = 100;

struct Remedy {
  Signal signal = Signal::metrics;
  Matchers matchers;
  // If unset, matching data is dropped. Else metrics are summed, and other signals lose attributes.
  std::optional<Grouping> grouping = {};
};

bool accepts_all(const Matchers& matchers, std::span<const Label> labels);
std::string selector_text(const Matchers& matchers);

// The part of the matched data that one rule or stage can handle. The table owns the texts.
struct Branch {
  Branch(const Remedy& remedy, std::span<const Label> first);

  std::string_view family;
  Matchers matchers;  // The remedy's matchers, using labels that the data really has.
  Names metrics;
  Names labels;  // The metrics' labels, or the attributes that other signals lose.
};

// Returns the rule, stage or statement, with a comment that says where it goes.
Result<std::string> text_of(const Remedy& remedy, const Branch& branch, const Usage& usage);

}  // namespace alloy::cost
