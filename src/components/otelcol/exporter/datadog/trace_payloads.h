// Traces for Datadog, and the statistics about them.
#pragma once

#include <string_view>

#include "components/otelcol/exporter/datadog/arguments.h"
#include "components/otelcol/exporter/datadog/payload.h"

namespace alloy::otelcol::exporter_datadog {

struct TraceContext {
  std::string host;  // The default host name for traces.
  std::string program_version;
};

// Traces that the arguments ignore, or that a sampler has dropped, are omitted without an error.
Payloads trace_payloads(std::string_view encoded, const TraceArguments& arguments,
                        const TraceContext& context, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_datadog
