// Works out what a remedy would save and which queries it would break, and finds the best remedies.
#pragma once

#include <map>

#include "services/cost/needed_labels.h"
#include "services/cost/remedy.h"
#include "services/cost/rows.h"

namespace alloy::cost {

struct Saving {
  Remedy remedy;
  Amount before = {};
  Amount after = {};
  std::string text = {};
  std::map<size_t, std::string> breaks = {};  // Maps each broken query's index to the reason.
  Names removed = {};                         // The labels that the saving removes.
};

Result<Saving> try_remedy(const Counted& counted, Remedy remedy, const Usage& usage,
                          NeededLabels& needed);
// Returns remedies for the largest items among the matched ones: first those that break nothing,
// and then by their saving.
std::vector<Saving> rank_savings(const Counted& counted, const Matchers& matchers,
                                 const Usage& usage, NeededLabels& needed);

}  // namespace alloy::cost
