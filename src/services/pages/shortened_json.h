// Cuts long lists in JSON, so that a component with 50,000 targets can be shown at once.
#pragma once

#include <string>

#include "text/json/lazy_json.h"

namespace alloy::pages {

// The same JSON with at most `items_max` elements in each array; where some are missing, the last
// one is {"left_out": how many}. `json` has to be valid.
std::string shortened_json(LazyJson json, size_t items_max);

}  // namespace alloy::pages
