// The trace context of a request, as transferred in headers (W3C Trace Context, traceparent).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace alloy {

struct TraceContext {
  std::string trace_id;  // 16 bytes; empty: there is no trace.
  std::string span_id;   // A span id has 8 bytes.
  bool is_sampled = false;

  bool exists() const { return !trace_id.empty(); }
  bool operator==(const TraceContext&) const = default;
};

// Parses "00-0102030405060708090a0b0c0d0e0f10-0000000000000001-01". Returns nothing if the text is
// invalid.
std::optional<TraceContext> parse_traceparent(std::string_view text);
std::string format_traceparent(const TraceContext& context);

}  // namespace alloy
