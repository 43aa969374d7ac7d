// Decodes JSON texts into values.
#pragma once

#include <string_view>

#include "base/error.h"
#include "text/evaluation_budget.h"
#include "text/json/strict_json_parser.h"
#include "values/value.h"

namespace alloy::stdlib {

using alloy::JsonReader;

// Decodes a JSON text (RFC 8259). Of duplicate keys the last one counts, and invalid Unicode
// becomes U+FFFD.
Result<Value> decode_json(std::string_view text, JsonReader dialect = JsonReader::standard);

// Charges for the values that a text will become.
bool take_json_decoding(EvaluationBudget& budget, std::string_view text);

// Decodes at once and as a whole a text that is known to be valid.
Value read_plain_json(std::string_view text);

}  // namespace alloy::stdlib
