// Some protocols have a text once where OpenTelemetry has it with every item: a small request could
// become more telemetry than there is memory.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/error.h"

namespace alloy::otelcol {

// Counts what a request has written again and again, or what each of its empty items becomes.
class RepeatedTexts {
 public:
  // For a text that is written once more; false if it is too much. There is nothing to write then.
  bool add(size_t bytes) {
    bytes_ += std::min(bytes + item_bytes, bytes_max + 1);
    return !is_too_much();
  }
  bool is_too_much() const { return bytes_ > bytes_max; }
  Result<> check() const {
    if (!is_too_much()) return {};
    return fail("the request repeats its texts too often", ErrorKind::invalid);
  }

 private:
  static constexpr size_t bytes_max = size_t{256} << 20;
  static constexpr size_t item_bytes = 32;  // The size of an empty item.

  size_t bytes_ = 0;
};

}  // namespace alloy::otelcol
