// Telemetry values as JSON.
#pragma once

#include <string>
#include <string_view>

#include "signals/otlp/any_value.h"

namespace alloy::otlp {

void append_plain_json_text(std::string_view text, std::string& out);
// Numbers that JSON lacks are NaN, Infinity and -Infinity, without quotes.
void append_plain_json_real(double real, std::string& out);

// Encoders differ in what they escape, and in how they write floating numbers.
struct JsonSpelling {
  void (*append_text)(std::string_view text, std::string& out) = append_plain_json_text;
  void (*append_real)(double real, std::string& out) = append_plain_json_real;
};

// Plain JSON: 5, "x", {"a":[true]}; the keys of maps in order, bytes as base64.
void append_json(const AnyValue& value, std::string& out, const JsonSpelling& spelling = {});
void append_json_map(const Attributes& map, std::string& out, const JsonSpelling& spelling);

}  // namespace alloy::otlp
