// Turns spans into requests for PostSpans of Jaeger's API (jaeger-idl, proto/api_v2).
#pragma once

#include <string_view>
#include <vector>

#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_jaeger {

inline constexpr std::string_view post_spans_method = "/jaeger.api_v2.CollectorService/PostSpans";

// Returns a request for each resource that has spans, because a request has one process.
std::vector<otlp::Part> to_post_spans(std::string_view encoded, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_jaeger
