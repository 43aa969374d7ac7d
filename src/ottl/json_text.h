// JSON as values of telemetry.
#pragma once

#include <string_view>

#include "base/error.h"
#include "signals/otlp/any_value.h"

namespace alloy::ottl {

// Reads JSON as Grafana Alloy does: all numbers are floats, the last of several equal keys wins,
// numbers may begin with zeros, and texts may contain control characters.
Result<otlp::AnyValue> parse_json_text(std::string_view text, Scratch& scratch);
// Like parse_json_text(), but an integer that a float may round stays an integer, or beyond 64 bits
// becomes a text. With `all`, small ones stay integers too.
enum class KeptIntegers : unsigned char { large, all };
Result<otlp::AnyValue> parse_json_keeping_digits(std::string_view text, Scratch& scratch,
                                                 KeptIntegers kept);

}  // namespace alloy::ottl
