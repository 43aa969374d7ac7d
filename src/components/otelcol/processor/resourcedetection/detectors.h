// Finds out about the machine, cluster or platform that this program runs on.
#pragma once

#include <string>

#include "components/otelcol/processor/resourcedetection/findings.h"

namespace alloy::otelcol::resourcedetection {

struct Detected {
  Facts facts;
  bool has_schema = false;  // Tells whether the attributes follow the semantic conventions.
  std::string problem;      // The reason why a required result is missing.
};

// Runs all configured detectors concurrently, for at most the configured timeout. A detector that
// doesn't answer adds nothing, and is logged.
Task<Detected> detect(std::shared_ptr<const Arguments> arguments, const Options& options,
                      StopToken stop);

}  // namespace alloy::otelcol::resourcedetection
