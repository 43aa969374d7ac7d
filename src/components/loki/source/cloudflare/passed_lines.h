// Remembers which lines of a range were passed on before its response broke. Cloudflare returns the
// same lines again, but maybe in another order.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

namespace alloy::loki::source_cloudflare {

class PassedLines {
 public:
  // Call this before each attempt, which is expected to repeat the lines passed on so far.
  void begin_attempt() {
    std::ranges::sort(passed_);
    expected_.clear();
    for (const size_t line : passed_) {
      if (expected_.empty() || expected_.back().first != line) expected_.emplace_back(line, 0);
      ++expected_.back().second;
    }
  }
  // Tells whether a line hasn't been passed on yet. Each repeat of a text is counted separately.
  bool is_new(std::string_view text) {
    const size_t line = std::hash<std::string_view>()(text);
    const auto known = std::ranges::lower_bound(expected_, line, {}, &Expected::first);
    if (known != expected_.end() && known->first == line && known->second > 0) {
      --known->second;
      return false;
    }
    passed_.push_back(line);
    return true;
  }

 private:
  using Expected = std::pair<size_t, size_t>;  // A line, and how often it is still expected.

  std::vector<size_t> passed_;
  std::vector<Expected> expected_;
};

}  // namespace alloy::loki::source_cloudflare
