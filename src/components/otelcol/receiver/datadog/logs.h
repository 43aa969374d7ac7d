// Logs of Datadog's agents and API (docs.datadoghq.com/api/latest/logs/#send-logs).
#pragma once

#include <string_view>

#include "base/clock.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::receiver_datadog {

// Parses one log or a list of logs. With `expand`, JSON in a message becomes attributes.
Result<otlp::Part> read_logs(std::string_view json, WallTime now, bool expand);

}  // namespace alloy::otelcol::receiver_datadog
