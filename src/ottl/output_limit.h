// The limit for functions whose result can be far larger than what they read.
#pragma once

#include <cstddef>

#include <fmt/format.h>

#include "base/error.h"

namespace alloy::ottl {

class OutputLimit {
 public:
  explicit OutputLimit(size_t input_bytes) : bytes_max_(free_bytes + growth_max * input_bytes) {}

  bool allows(size_t bytes) const { return bytes <= bytes_max_; }
  Result<> check(size_t bytes) const {
    if (allows(bytes)) return {};
    return fail(fmt::format("the result would be larger than {} bytes", bytes_max_),
                ErrorKind::full);
  }

 private:
  static constexpr size_t free_bytes = 64 << 10;
  static constexpr size_t growth_max = 64;

  size_t bytes_max_;
};

}  // namespace alloy::ottl
