// Detects endless pagination, as behind a proxy that drops the next page's token.
#pragma once

#include <functional>
#include <string_view>
#include <unordered_set>

#include "base/error.h"

namespace alloy {

class PageTokens {
 public:
  // Takes the token or URL of the next page. It is empty after the last one.
  Result<> add(std::string_view next) {
    if (next.empty()) return {};
    if (!seen_.insert(std::hash<std::string_view>()(next)).second)
      return fail("the server repeats a page of the list");
    if (seen_.size() > pages_max) return fail("the list has more than 100,000 pages");
    return {};
  }

 private:
  static constexpr size_t pages_max = 100'000;

  std::unordered_set<size_t> seen_;
};

}  // namespace alloy
