// Formats responses as the client requests.
#pragma once

#include <string>

#include "net/http/http_message.h"
#include "services/http/metrics_endpoint.h"

namespace alloy {

// Creates the response to a scrape with these metrics, as Prometheus text.
net::ServerResponse answer_with_metrics(const net::Headers& request, std::string text,
                                        OpenMetrics open_metrics = OpenMetrics::not_offered);

}  // namespace alloy
