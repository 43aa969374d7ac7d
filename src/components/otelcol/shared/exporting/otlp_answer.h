// Interprets the responses of OTLP backends: partial successes, and temporary or permanent refusals
// (opentelemetry.io/docs/specs/otlp, "Failures").
#pragma once

#include <string_view>

#include "base/log.h"
#include "components/otelcol/shared/exporting/request_sender.h"
#include "net/grpc/client.h"
#include "net/http/client/http_client.h"
#include "signals/delivery.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Counts the items that an ExportResponse rejects. Returns a refusal if it rejects all of them.
std::optional<Refusal> judge_partial_success(const ExportRequest& request,
                                             std::string_view response, const Logger& logger);
// Counts the items that an HTTP response in protobuf or JSON rejects, like the overload above.
std::optional<Refusal> judge_partial_success(const ExportRequest& request,
                                             const net::Response& response, const Logger& logger);

// Returns the reason of a failed call. It is only permanent if it is about the data.
Refusal refusal_of(const net::grpc::Status& status);

// Returns the refusal for an HTTP response with an error status.
Refusal refusal_of(const net::Response& response, std::string_view url, WallTime now);
// Returns the gRPC status code that OTLP maps an HTTP status to.
StatusCode code_of_status(int status);

}  // namespace alloy::otelcol
