// Converts span and trace ids from the numbers or texts of other protocols to OTLP's bytes.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/memory/scratch.h"
#include "text/plain_number.h"

namespace alloy::otelcol {

struct TraceId {
  uint64_t high = 0;
  uint64_t low = 0;
  bool operator==(const TraceId&) const = default;
};

inline std::string_view keep_id(Scratch& scratch, uint64_t id) {
  const uint64_t bytes = std::byteswap(id);
  return scratch.keep({reinterpret_cast<const char*>(&bytes), sizeof bytes});
}

inline std::string_view keep_id(Scratch& scratch, const TraceId& id) {
  const uint64_t bytes[2] = {std::byteswap(id.high), std::byteswap(id.low)};
  return scratch.keep({reinterpret_cast<const char*>(bytes), sizeof bytes});
}

// Parses an id of up to 16 hexadecimal digits.
inline std::optional<uint64_t> parse_id(std::string_view text) {
  return parse_plain<uint64_t>(text, 16);
}

// Parses a trace id of up to 32 hexadecimal digits.
inline std::optional<TraceId> parse_trace_id(std::string_view text) {
  const size_t low_at = text.size() > 16 ? text.size() - 16 : 0;
  const auto high = low_at > 0 ? parse_id(text.substr(0, low_at)) : uint64_t{0};
  const auto low = parse_id(text.substr(low_at));
  if (!high || !low) return std::nullopt;
  return TraceId{*high, *low};
}

}  // namespace alloy::otelcol
