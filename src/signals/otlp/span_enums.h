// The names that OTLP's definition gives to the kinds and status codes of spans, by their numbers.
#pragma once

#include <cstdint>
#include <iterator>
#include <string_view>

namespace alloy::otlp {

inline constexpr std::string_view span_kind_names[] = {
    "SPAN_KIND_UNSPECIFIED", "SPAN_KIND_INTERNAL", "SPAN_KIND_SERVER",
    "SPAN_KIND_CLIENT",      "SPAN_KIND_PRODUCER", "SPAN_KIND_CONSUMER"};

// These functions treat an unknown number as 0.
constexpr std::string_view span_kind_enum_name(uint32_t kind) {
  return span_kind_names[kind < std::size(span_kind_names) ? kind : 0];
}
constexpr std::string_view status_code_enum_name(uint32_t code) {
  constexpr std::string_view names[] = {"STATUS_CODE_UNSET", "STATUS_CODE_OK", "STATUS_CODE_ERROR"};
  return names[code < std::size(names) ? code : 0];
}

}  // namespace alloy::otlp
