// Takes a request apart into what it has of each trace.
#pragma once

#include <utility>
#include <vector>

#include "components/otelcol/processor/tail_sampling/waiting_traces.h"

namespace alloy::otelcol::tail_sampling {

using SpansByTrace = std::vector<std::pair<TraceKey, Spans>>;

// Each trace once. Each trace gets a copy of its resources, so this
// fails if these would exceed the budget of the request.
Result<SpansByTrace> spans_by_trace(const otlp::Batch& batch);

}  // namespace alloy::otelcol::tail_sampling
