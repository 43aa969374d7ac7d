// Telemetry as text for people, in the form of the OpenTelemetry collector.
#pragma once

#include <string>
#include <string_view>

#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_debug {

// A text ends with this line if its budget is exceeded.
inline constexpr std::string_view rest_too_long = "The rest is too long to be shown.\n";

// A line for each span, data point or log record.
std::string brief_text(otlp::Signal signal, std::string_view encoded, OutputBudget& budget);
// Returns all fields of the telemetry, on many lines.
std::string full_text(otlp::Signal signal, std::string_view encoded, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_debug
