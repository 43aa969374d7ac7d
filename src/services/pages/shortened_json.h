// Cuts long lists in JSON, so that a component with 50,000 targets can be shown at once.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "text/json/lazy_json.h"

namespace alloy::pages {

// Writes the same JSON piece by piece, with at most `items_max` elements in each array; where some
// are missing, the last one is {"left_out": how many}. The JSON has to be valid.
class ShortenedJson {
 public:
  ShortenedJson(LazyJson json, size_t items_max) : rest_(std::move(json)), items_max_(items_max) {}

  // Returns the next piece of JSON, or nothing at the end. A piece never splits a string, and is
  // empty if all of it was omitted.
  std::optional<std::string> take_piece();

 private:
  struct Bracket {
    bool is_array;
    size_t commas = 0;
  };

  LazyJson rest_;
  size_t items_max_;
  std::vector<Bracket> open_;
  std::optional<size_t> cut_depth_;  // The depth of the array that is being shortened.
};

}  // namespace alloy::pages
