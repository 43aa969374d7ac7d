// Batches of spans in protobuf, which Jaeger's agents send by gRPC
// (github.com/jaegertracing/jaeger-idl, proto/api_v2/collector.proto and model.proto).
#pragma once

#include <string_view>

#include "base/error.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::receiver_jaeger {

// Parses a PostSpansRequest.
Result<otlp::Part> read_post_spans(std::string_view request);

}  // namespace alloy::otelcol::receiver_jaeger
