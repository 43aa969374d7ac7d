// Reports that the client library of an exporter is missing or too old.
#pragma once

#include "component/component.h"

namespace alloy {

// The exporter still starts and reports its server as down, so that the rest of the program runs.
inline void report_client_library(const Result<>& loaded, const Options& options) {
  if (loaded) return;
  options.logger.error("the client library can't be used", {{"err", loaded.error()}});
  options.host.set_health(HealthState::unhealthy, loaded.error().message());
}

}  // namespace alloy
