// A program that stands in for a Collector has this service. Its receivers wait for a port that is
// taken, because nobody would think of the reload that revives those of Grafana Alloy.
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
