// Reads and writes OpenTelemetry's sampling information in the W3C trace state of a span:
// "ot=rv:...;th:...". (opentelemetry.io/docs/specs/otel/trace/tracestate-probability-sampling)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::otelcol {

// Randomness and thresholds have 56 bits. What is sampled has a randomness at or above its
// threshold; threshold_never stands above all.
inline constexpr uint64_t threshold_never = uint64_t{1} << 56;

// Returns the threshold for a probability between 0 and 1, with this many hexadecimal digits after
// leading zeros or f digits.
uint64_t threshold_of(double probability, int precision);
// Formats a threshold in hexadecimal without trailing zeros, such as "8" for one half.
std::string threshold_text(uint64_t threshold);
// Parses a sampling threshold. Returns nothing if the text is invalid.
std::optional<uint64_t> parse_threshold(std::string_view text);
// The lower 56 bits of a trace id; nothing without one.
std::optional<uint64_t> randomness_of(std::string_view trace_id);

// Returns how many spans one with this trace state stands for, after sampling. Fractions are
// rounded at random, so that sums are right on average.
uint64_t adjusted_count(std::string_view trace_state);

struct SamplingState {
  std::optional<uint64_t> randomness;
  std::optional<uint64_t> threshold;

  static Result<SamplingState> parse(std::string_view trace_state);
  // Returns the whole trace state, with the current randomness and threshold.
  std::string text() const;

 private:
  std::vector<std::string> others_;   // Other "key:value" parts of the "ot" member.
  std::vector<std::string> members_;  // The tracestate entries of other vendors.
};

}  // namespace alloy::otelcol
