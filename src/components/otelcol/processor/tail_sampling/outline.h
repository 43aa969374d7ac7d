// The facts about a trace that most policies ask for. They are noted when its spans arrive, so that
// a trace which these policies drop is never unpacked or read from disk.
#pragma once

#include <algorithm>
#include <cstdint>

namespace alloy::otelcol::tail_sampling {

struct Outline {
  int64_t span_count = 0;
  uint64_t start = UINT64_MAX;  // The earliest start of all spans, in nanoseconds.
  uint64_t end = 0;             // The latest end of all spans.
  uint8_t status_codes = 0;     // One bit per status code among the spans.
  bool has_root = false;

  // There is no bit for codes that OTLP doesn't know.
  static uint8_t bit_of_status(uint32_t code) { return code < 8 ? 1U << code & 0xff : 0; }

  // Merges in the outline of further spans.
  void add(const Outline& more) {
    span_count += more.span_count;
    start = std::min(start, more.start);
    end = std::max(end, more.end);
    status_codes |= more.status_codes;
    has_root |= more.has_root;
  }
};

}  // namespace alloy::otelcol::tail_sampling
