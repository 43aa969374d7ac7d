// Log records for Datadog's intake of logs (docs.datadoghq.com/api/latest/logs/#send-logs).
#pragma once

#include <string_view>

#include "components/otelcol/exporter/datadog/payload.h"

namespace alloy::otelcol::exporter_datadog {

// Converts logs to payloads. `host` is the default for records without a host name.
Payloads log_payloads(std::string_view encoded, const std::string& host, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_datadog
