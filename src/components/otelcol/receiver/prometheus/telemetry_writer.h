// Writes what Families put together as OTLP.
#pragma once

#include <string>

#include "components/otelcol/receiver/prometheus/families.h"

namespace alloy::otelcol::receiver_prometheus {

struct Written {
  std::string encoded;  // A MetricsData message.
  size_t points = 0;
  size_t without_count = 0;  // Histograms and summaries that were left out.
};

// Metrics without a scope get this program as their scope, with `version` as its version.
Written write_telemetry(const Families& families, std::string_view version);

}  // namespace alloy::otelcol::receiver_prometheus
