// /metrics in the format the client asks for: text 0.0.4, or delimited protobuf.
#pragma once

#include <string>
#include <string_view>

#include "base/memory/memory_budget.h"
#include "net/http/http_message.h"
#include "services/self_metrics.h"

namespace alloy {

net::ServerResponse metrics_response(const SelfMetrics& metrics, const net::Headers& request,
                                     MemoryBudget* memory);

enum class MetricsFormat : unsigned char { text, protobuf, open_metrics };
enum class OpenMetrics : unsigned char { offered, not_offered };

// The format that a client wants most of those we have, by its Accept, and how the answer names it.
struct AcceptedMetricsFormat {
  MetricsFormat format = MetricsFormat::text;
  std::string content_type;
};
AcceptedMetricsFormat accepted_metrics_format(std::string_view accept, OpenMetrics open_metrics);

// The families as length-delimited io.prometheus.client.MetricFamily messages.
std::string write_protobuf_exposition(const MetricFamilies& families);

}  // namespace alloy
