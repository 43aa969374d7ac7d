// Checks the output of connectors that make metrics of other telemetry.
#pragma once

#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol {

inline Result<> check_connector_output(const OutputArguments& output) {
  if (output.metrics.empty()) return fail("no connectors were created");
  return {};
}

}  // namespace alloy::otelcol
