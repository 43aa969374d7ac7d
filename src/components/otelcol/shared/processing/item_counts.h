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

class ItemCounts {
 public:
  // Processors that Grafana Alloy doesn't count, and connectors, have no such metrics.
  explicit ItemCounts(const Options& options);

  void add_incoming(const otlp::Batch& batch);
  void add_outgoing(const otlp::Batch& batch);
  // The time that the processor itself needed for a batch.
  void add_duration(otlp::Signal signal, std::chrono::steady_clock::duration duration);

 private:
  // Those of a signal exist from its first batch on.
  struct Metrics {
    std::once_flag once;
    Counter* incoming = nullptr;
    Counter* outgoing = nullptr;
    Histogram* duration = nullptr;
  };
  // Null if the processor isn't counted.
  const Metrics* metrics(otlp::Signal signal);

  MetricRegistry& registry_;
  std::string processor_;  // "filter/otelcol.processor.filter.f"; empty if it isn't counted.
  std::array<Metrics, otlp::signal_count> metrics_;
};

}  // namespace alloy::otelcol
