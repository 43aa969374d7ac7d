// Telemetry as payloads of Grafana Faro's SDKs, which a Faro collector takes
// (github.com/grafana/faro/blob/main/spec/spec.yaml).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::otelcol::exporter_faro {

// A payload for one application and session.
struct FaroPayload {
  std::string json;
  size_t items = 0;

  size_t bytes() const { return json.size(); }
};

struct FaroPayloads {
  std::vector<FaroPayload> payloads;
  size_t refused = 0;   // Log records that are no telemetry of Faro.
  std::string problem;  // Why the last refused record was dropped.
};

// Creates payloads from logfmt lines as Faro receivers write them.
FaroPayloads log_payloads(std::string_view encoded, OutputBudget& budget);
FaroPayloads trace_payloads(std::string_view encoded, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_faro
