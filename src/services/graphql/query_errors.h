// The errors found in a request, up to a readable number.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "text/graphql/document.h"

namespace alloy::graphql {

class QueryErrors {
 public:
  explicit QueryErrors(size_t count_max) : count_max_(count_max) {}

  void add(Place place, std::string_view message) {
    // Names come from outside, and may be as long as the request.
    if (!is_full()) all_.push_back({abridged(message, message_bytes_max), place});
  }
  bool is_full() const { return all_.size() >= count_max_; }
  bool is_empty() const { return all_.empty(); }
  std::vector<QueryError> take() { return std::move(all_); }

 private:
  static constexpr size_t message_bytes_max = 2000;

  size_t count_max_;
  std::vector<QueryError> all_;
};

}  // namespace alloy::graphql
