#include "components/pyroscope/scrape/profile_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/error_context.h"
#include "base/text.h"
#include "text/hex.h"

namespace alloy::pyroscope::scrape {
namespace {

constexpr size_t shown_text_bytes = 100;
constexpr size_t profile_bytes_min = 3;

bool is_text(std::string_view bytes) {
  return std::ranges::all_of(
      bytes, [](char c) { return (c >= ' ' && c <= '~') || c == '\t' || c == '\r' || c == '\n'; });
}

Result<> check_bytes(std::string_view body, std::string_view content_type) {
  if (content_type.starts_with("text/")) {
    return fail(
        fmt::format("unexpected Content-Type {}, expected application/octet-stream for pprof data",
                    content_type));
  }
  if (body.size() < profile_bytes_min) return fail("data too short for pprof format");
  if (body.starts_with("\x1f\x8b")) return {};
  const std::string_view beginning = body.substr(0, shown_text_bytes);
  if (is_text(beginning)) {
    return fail(
        fmt::format("text response instead of pprof: {} (server should return HTTP error, not 200)",
                    quote(beginning)));
  }
  const int wire_type = body.front() & 7;
  if (wire_type > 5) {
    return fail(
        fmt::format("invalid protobuf data: illegal wireType {} (expected 0-5), first bytes: {}",
                    wire_type, to_hex(body.substr(0, 16))));
  }
  return {};
}

}  // namespace

Result<> check_profile(std::string_view body, std::string_view content_type) {
  return with_context(check_bytes(body, content_type), "invalid profile data");
}

}  // namespace alloy::pyroscope::scrape
