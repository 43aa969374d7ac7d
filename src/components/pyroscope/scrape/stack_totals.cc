#include "components/pyroscope/scrape/stack_totals.h"

namespace alloy::pyroscope::scrape {
namespace {

// Sums that are too large wrap around, as they do in Go.
void add_to(std::span<int64_t> sums, std::span<const int64_t> values) {
  for (size_t i = 0; i < values.size(); ++i)
    (void)__builtin_add_overflow(sums[i], values[i], &sums[i]);
}

}  // namespace

StackTotals::StackTotals(const PprofView& profile) : sums_(profile.value_types.size()) {
  stacks_.reserve(profile.samples.size());
  values_.reserve(profile.samples.size() * sums_.size());
  for (size_t i = 0; i < profile.samples.size(); ++i) {
    const uint64_t hash = profile.samples[i].hash;
    const std::span<const int64_t> values = profile.values_of(profile.samples[i]);
    add_to(sums_, values);
    if (const uint32_t id = find_id(hash); id != IdTable::none) {
      add_to(std::span(values_).subspan((id - 1) * sums_.size()), values);
      continue;
    }
    stacks_.push_back({hash, i});
    values_.insert(values_.end(), values.begin(), values.end());
    ids_.insert(hash, static_cast<uint32_t>(stacks_.size()));
  }
}

uint32_t StackTotals::find_id(uint64_t hash) const {
  return ids_.find(hash, [&](uint32_t id) { return stacks_[id - 1].hash == hash; });
}

std::span<const int64_t> StackTotals::find(uint64_t hash) const {
  const uint32_t id = find_id(hash);
  return id == IdTable::none ? std::span<const int64_t>() : values_of(id - 1);
}

}  // namespace alloy::pyroscope::scrape
