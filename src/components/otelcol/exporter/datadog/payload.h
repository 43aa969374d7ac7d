// The body of a request to one of Datadog's APIs.
#pragma once

#include <string>
#include <vector>

#include "components/otelcol/exporter/datadog/deltas.h"
#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_datadog {

struct Payload {
  std::string path;          // An API path such as "/api/v2/series".
  std::string content_type;  // A media type such as "application/json".
  std::string body;
  size_t items = 0;        // The number of items. Statistics don't count.
  bool is_packed = false;  // Whether the body is compressed with gzip already.
};

struct Payloads {
  std::vector<Payload> payloads;
  size_t refused = 0;            // Items that Datadog has no form for.
  Deltas::Changes changes = {};  // The counters that the conversion has advanced.
};

}  // namespace alloy::otelcol::exporter_datadog
