// The values of a profile, added up for each stack with its labels. This is all that has to be kept
// of a profile to subtract it from the next one.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "components/pyroscope/scrape/pprof_view.h"
#include "signals/id_table.h"

namespace alloy::pyroscope::scrape {

class StackTotals {
 public:
  explicit StackTotals(const PprofView& profile);

  // Stacks are numbered in the order in which they first come.
  size_t size() const { return stacks_.size(); }
  // The index of the stack's first sample in the profile.
  size_t first_sample(size_t stack) const { return stacks_[stack].first_sample; }
  std::span<const int64_t> values_of(size_t stack) const {
    return std::span(values_).subspan(stack * sums_.size(), sums_.size());
  }
  // Returns the values of the samples with this hash; none if there is no such sample.
  std::span<const int64_t> find(uint64_t hash) const;
  // The totals of all stacks together.
  std::span<const int64_t> sums() const { return sums_; }

 private:
  struct Stack {
    uint64_t hash = 0;
    size_t first_sample = 0;
  };
  // Returns the number of the stack plus one, or IdTable::none.
  uint32_t find_id(uint64_t hash) const;

  std::vector<Stack> stacks_;
  std::vector<int64_t> values_;
  std::vector<int64_t> sums_;
  IdTable ids_;
};

}  // namespace alloy::pyroscope::scrape
