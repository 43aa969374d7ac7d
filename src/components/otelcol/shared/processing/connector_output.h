// Checks and fills the output of connectors that make metrics of other telemetry.
#pragma once

#include "components/otelcol/shared/consumer.h"
#include "signals/batch_part.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

inline Result<> check_connector_output(const OutputArguments& output) {
  if (output.metrics.empty()) return fail("no connectors were created");
  return {};
}

// Each configured metric may have a point for each item. So once a connector has this many points,
// it passes them on before it begins the next metric.
inline size_t piece_points_min() { return otlp::RequestBudget::memory_base() / 4096; }

// Passes on what a connector makes of a batch. `make(left)` takes metrics from the front of `left`,
// and returns their points as an otlp::Part. `pass` is that of the connector.
template <class Metric>
Result<> pass_made_metrics(const otlp::Batch& batch, std::span<const Metric> left,
                           const void* connector, const auto& make, const auto& pass) {
  for (size_t number = 0; !left.empty(); ++number) {
    TRY(const otlp::Part made, make(left));
    if (made.items == 0) continue;
    otlp::Batch metrics = batch;
    metrics.signal = otlp::Signal::metrics;
    metrics.encoded = made.encoded;
    metrics.items = made.items;
    const auto send = [&] { return pass(metrics); };
    TRY(left.empty() ? send() : pass_part(batch.delivery, {connector, number}, send));
  }
  return {};
}

}  // namespace alloy::otelcol
