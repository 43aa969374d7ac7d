// Batches of spans in Thrift: what Jaeger's clients send to its agent by UDP, and to its collector
// over HTTP (github.com/jaegertracing/jaeger-idl, thrift/jaeger.thrift and agent.thrift).
#pragma once

#include <string_view>

#include "base/error.h"
#include "signals/otlp/batch.h"
#include "wire/thrift.h"

namespace alloy::otelcol::receiver_jaeger {

// A Batch in the binary protocol, as the body of a request.
Result<otlp::Part> read_thrift_batch(std::string_view body);
// Parses a datagram that contains a Thrift call of emitBatch.
Result<otlp::Part> read_thrift_call(ThriftReader::Protocol protocol, std::string_view datagram);

}  // namespace alloy::otelcol::receiver_jaeger
