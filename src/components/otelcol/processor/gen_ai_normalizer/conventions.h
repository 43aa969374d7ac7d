// Has OpenTelemetry's attributes for generative AI, and the names that other libraries use for
// them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "signals/otlp/any_value.h"

namespace alloy::otelcol::gen_ai_normalizer {

inline constexpr std::string_view conventions_url = "https://opentelemetry.io/schemas/1.40.0";

using Names = std::map<std::string, std::string, std::less<>>;

struct Vocabulary {
  Names attributes;
  std::map<std::string, Names, std::less<>> values = {};  // Keyed by the new attribute's name.
  bool ignores_case = false;  // If set, values are looked up in lower case.
};

// Returns nothing unless the name is "openinference" or "openllmetry".
std::optional<Vocabulary> built_in_vocabulary(std::string_view name);

// Returns the value in the type that the conventions give the attribute, or nothing if it has no
// equivalent of that type.
std::optional<otlp::AnyValue> in_conventional_type(std::string_view attribute,
                                                   const otlp::AnyValue& value, Scratch& scratch);

}  // namespace alloy::otelcol::gen_ai_normalizer
