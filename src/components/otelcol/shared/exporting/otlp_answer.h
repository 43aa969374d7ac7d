// Interprets the responses of OTLP backends: partial successes, and temporary or permanent refusals
// (opentelemetry.io/docs/specs/otlp, "Failures").
#pragma once

#include <string_view>

#include "base/log.h"
#include "net/grpc/client.h"
#include "net/http/client/http_client.h"
#include "signals/delivery.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Logs what an ExportResponse says of items that the backend left out: they count as sent.
void note_partial_success(otlp::Signal signal, std::string_view response, const Logger& logger);
// The same for an answer over HTTP, in protobuf or JSON.
void note_partial_success(otlp::Signal signal, const net::Response& response, const Logger& logger);

// Returns the reason of a failed call, and whether to retry it.
Refusal refusal_of(const net::grpc::Status& status);

// The same for an answer over HTTP whose status is no success.
Refusal refusal_of(const net::Response& response, std::string_view url, WallTime now);

}  // namespace alloy::otelcol
