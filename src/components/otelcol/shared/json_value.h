// Converts JSON to OTLP values.
#pragma once

#include "signals/otlp/any_value.h"
#include "text/json_document.h"

namespace alloy::otelcol {

// All texts are kept in the scratch memory. Whole numbers become integers, or doubles if they are
// beyond int64. What is nested too deeply becomes a text.
otlp::AnyValue to_any_value(const JsonNode& node, Scratch& scratch, int depth = 0);

}  // namespace alloy::otelcol
