// Helpers for the flow counters of OpenTelemetry components (base/flow.h).
#pragma once

#include "base/flow.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

constexpr flow::Signal flow_signal_of(otlp::Signal signal) {
  if (signal == otlp::Signal::traces) return flow::traces;
  return signal == otlp::Signal::logs ? flow::logs : flow::metrics;
}

}  // namespace alloy::otelcol
