// Log records for Datadog's intake of logs (docs.datadoghq.com/api/latest/logs/#send-logs).
#pragma once

#include <string_view>

#include "components/otelcol/exporter/datadog/payload.h"

namespace alloy::otelcol::exporter_datadog {

// `host` is that of records that name none.
Payloads log_payloads(std::string_view encoded, const std::string& host, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_datadog
