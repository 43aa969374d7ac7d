// Joins the messages that OpenInference spreads over attributes such as
// "llm.input_messages.0.message.role" into the JSON of OpenTelemetry's conventions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "signals/otlp/any_value.h"

namespace alloy::otelcol::gen_ai_normalizer {

struct JoinedMessages {
  std::string json;
  std::vector<std::string_view> keys;  // The sorted keys, which the attributes own.
};

// `prefix` is "llm.input_messages." or "llm.output_messages.". Only attributes whose values are in
// the result are among its keys.
JoinedMessages join_messages(const otlp::Attributes& attributes, std::string_view prefix);

}  // namespace alloy::otelcol::gen_ai_normalizer
