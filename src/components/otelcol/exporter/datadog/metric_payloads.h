// Metrics as series and distributions of Datadog.
#pragma once

#include <string_view>

#include "components/otelcol/exporter/datadog/arguments.h"
#include "components/otelcol/exporter/datadog/deltas.h"
#include "components/otelcol/exporter/datadog/payload.h"

namespace alloy::otelcol::exporter_datadog {

struct MetricContext {
  std::string host;            // The host of metrics that have none.
  uint64_t running_since = 0;  // The program's start, in Unix nanoseconds.
};

// Converting counters updates `deltas`, so the same telemetry must not be converted twice. The
// updates are undone if the budget is exceeded.
Payloads metric_payloads(std::string_view encoded, const MetricArguments& arguments,
                         const MetricContext& context, Deltas& deltas, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_datadog
