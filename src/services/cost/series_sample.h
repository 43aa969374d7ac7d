// Estimates how many series the nodes of a cluster have in common. A target that moves, or a sender
// behind a load balancer, takes a series through several nodes, but it is billed once.
//
// Each node sends the smallest hashes of its series. In the range that all these samples cover, the
// share of duplicates is the same as among all series.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "services/cost/table.h"

namespace alloy::cost {

class SeriesSample {
 public:
  static constexpr size_t size_max = 8192;

  // Adds the series with this hash. `amount` must be that of this series alone.
  void add(uint64_t hash, const Amount& amount);
  // Returns a text of at most `size` hashes for merge().
  std::string encode(size_t size) const;

  // Adds another node's sample. A malformed or empty text is left out.
  void merge(std::string_view encoded);
  // `sum` is the sum of the merged nodes' amounts.
  Amount without_doubles(Amount sum) const;

 private:
  static constexpr size_t entry_bytes = 6;

  void keep_smallest(size_t size);
  // Returns the ratio of distinct series to all series, among entries with this activity tag.
  double distinct_share(uint64_t mark) const;

  // An entry is a hash whose two lowest bits say when its series was active.
  std::vector<uint64_t> entries_;
  uint64_t limit_ = (uint64_t{1} << 8 * entry_bytes) - 1;  // All hashes below this are kept.
};

}  // namespace alloy::cost
