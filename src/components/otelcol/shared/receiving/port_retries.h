// When the program replaces an OpenTelemetry Collector, this service makes receivers wait for a
// busy port. Its users wouldn't think of the reload that restarts Grafana Alloy's receivers.
#pragma once

#include <string_view>

#include "base/duration.h"

namespace alloy::otelcol {

struct PortRetries {
  // The health of a receiver that waits begins with this text.
  static constexpr std::string_view waiting = "trying again to listen: ";

  Duration interval = 500ms;
};

}  // namespace alloy::otelcol
