// Checks and fills the output of connectors that make metrics of other telemetry.
#pragma once

#include <functional>

#include "components/otelcol/shared/consumer.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

inline Result<> check_connector_output(const OutputArguments& output) {
  if (output.metrics.empty()) return fail("no connectors were created");
  return {};
}

// Each configured metric may have a point per item, and encoded points take far less memory. So a
// connector with this many decoded points encodes them before it begins the next metric.
inline size_t decoded_points_max() { return otlp::RequestBudget::memory_base() / 4096; }

// Runs `work` under a memory ceiling, in case no budget stops it. Unlike the ceiling in
// EditedBatch, this one also covers creating and encoding the points.
Result<otlp::Part> within_working_memory(const otlp::Batch& batch,
                                         const std::function<Result<otlp::Part>()>& work);

// Returns what a connector makes of a batch. `make(left)` takes metrics from the front of `left`,
// and returns their points.
template <class Metric>
Result<otlp::Part> make_metrics(const otlp::Batch& batch, std::span<const Metric> left,
                                const auto& make) {
  otlp::RequestBudget budget(batch.encoded.size());
  otlp::Part all;
  while (!left.empty()) {
    // Connectors that call this function keep no state, so their work can be aborted at any point.
    TRY(otlp::Part made, within_working_memory(batch, [&] { return make(left); }));
    if (!budget.add_written(made.encoded.size())) TRY(budget.check());
    all.encoded = all.items == 0 ? std::move(made.encoded) : std::move(all.encoded) + made.encoded;
    all.items += made.items;
  }
  return all;
}

}  // namespace alloy::otelcol
