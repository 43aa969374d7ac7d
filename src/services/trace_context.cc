#include "services/trace_context.h"

#include <vector>

#include <fmt/format.h>

#include "base/text.h"
#include "text/hex.h"

namespace alloy {
namespace {

constexpr size_t parts_usual = 4;

// Parses a hexadecimal id, which must have `size` bytes and must not be all zeros.
std::optional<std::string> parse_id(std::string_view text, size_t size) {
  auto bytes = text.size() == size * 2 ? from_hex(text) : std::nullopt;
  if (!bytes || bytes->find_first_not_of('\0') == std::string::npos) return std::nullopt;
  return bytes;
}

}  // namespace

std::optional<TraceContext> parse_traceparent(std::string_view text) {
  const std::vector<std::string_view> parts = split(trim(text), '-');
  if (parts.size() < parts_usual) return std::nullopt;
  const auto version = from_hex(parts[0]);
  // Later versions of traceparent may have more parts, but version 00 may not.
  if (!version || version->size() != 1 || *version == "\xff" ||
      (parts.size() > parts_usual && *version == std::string(1, '\0'))) {
    return std::nullopt;
  }
  auto trace_id = parse_id(parts[1], 16);
  auto span_id = parse_id(parts[2], 8);
  const auto flags = from_hex(parts[3]);
  if (!trace_id || !span_id || !flags || flags->size() != 1) return std::nullopt;
  return TraceContext{.trace_id = *std::move(trace_id),
                      .span_id = *std::move(span_id),
                      .is_sampled = (flags->front() & 1) != 0};
}

std::string format_traceparent(const TraceContext& context) {
  return fmt::format("00-{}-{}-{}", to_hex(context.trace_id), to_hex(context.span_id),
                     context.is_sampled ? "01" : "00");
}

}  // namespace alloy
