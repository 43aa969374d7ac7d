// Spans of Jaeger's model in protobuf's JSON (protobuf.dev/programming-guides/json).
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::otelcol::receiver_kafka {

// Converts a Jaeger span from JSON to an encoded Span of model.proto.
Result<std::string> jaeger_span_from_json(std::string_view json);

}  // namespace alloy::otelcol::receiver_kafka
