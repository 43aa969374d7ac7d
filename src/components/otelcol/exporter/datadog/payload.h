// The body of a request to one of Datadog's APIs.
#pragma once

#include <string>
#include <vector>

#include "components/otelcol/exporter/datadog/deltas.h"
#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_datadog {

struct Payload {
  std::string path;          // "/api/v2/series"
  std::string content_type;  // "application/json"
  std::string body;
  size_t items = 0;        // The number of items. Statistics don't count.
  bool is_packed = false;  // Whether the body is compressed with gzip already.
};

struct Payloads {
  std::vector<Payload> payloads;
  size_t refused = 0;            // Items that Datadog has no form for.
  Deltas::Changes changes = {};  // Making them has moved these counters on.
};

}  // namespace alloy::otelcol::exporter_datadog
