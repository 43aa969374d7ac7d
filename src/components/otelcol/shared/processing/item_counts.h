// Counts what goes into a processor and what comes out of it, under the names of Grafana Alloy:
// `otelcol_processor_incoming_items_total`, `..._outgoing_items_total`, `..._internal_duration`.
#pragma once

#include <array>
#include <chrono>
#include <mutex>
#include <string>

#include "component/component.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Counts the items of a batch that a component itself doesn't take, by the reason, in
// `otelcol_processor_rejected_items_total`. Returns the error.
std::unexpected<Error> count_rejection(MetricRegistry& metrics, otlp::Signal signal, size_t items,
                                       Error error);

class ItemCounts {
 public:
  // Connectors, and processors that Grafana Alloy doesn't count, have names of our own:
  // `otelcol_component_incoming_items_total` and `..._outgoing_items_total`.
  explicit ItemCounts(const Options& options);

  void add_incoming(const otlp::Batch& batch);
  void add_outgoing(const otlp::Batch& batch);
  // The time that the processor itself needed for a batch.
  void add_duration(otlp::Signal signal, std::chrono::steady_clock::duration duration);

 private:
  // The metrics of a signal are created with its first batch.
  struct Metrics {
    std::once_flag once;
    Counter* incoming = nullptr;
    Counter* outgoing = nullptr;
    Histogram* duration = nullptr;  // Null if Grafana Alloy doesn't count the processor.
  };
  const Metrics& metrics(otlp::Signal signal);

  MetricRegistry& registry_;
  std::string processor_;  // Like "filter/otelcol.processor.filter.f"; empty if not counted.
  std::array<Metrics, otlp::signal_count> metrics_;
};

}  // namespace alloy::otelcol
