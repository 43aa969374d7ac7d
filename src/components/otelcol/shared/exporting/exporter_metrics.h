// The metrics of otelcol exporters, with the same names as in Grafana Alloy.
#pragma once

#include <array>
#include <functional>
#include <mutex>
#include <string>

#include "base/metrics.h"
#include "components/otelcol/shared/exporting/request_sender.h"
#include "signals/delivery.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

class ExporterMetrics final : public SendingObserver {
 public:
  // `exporter` is "otlp_grpc/otelcol.exporter.otlp.default"; `server` labels what was sent.
  ExporterMetrics(MetricRegistry& registry, std::string exporter);

  // Sets the destination of requests, for the labels server_address, server_port and url_path.
  void set_server(otlp::Signal signal, MetricLabels labels);

  // Removes what watch_queue() added, before the queues go.
  void forget_queues();
  // The same for one signal, which the exporter doesn't support.
  void forget_queue(otlp::Signal signal);
  // For exporters without a queue, which have nothing on its way between two batches.
  void watch_without_queue();

  void sent(otlp::Signal signal, size_t items) override;
  void failed(otlp::Signal signal, size_t items, const Refusal& refusal) override;
  void not_queued(otlp::Signal signal, size_t items) override;
  void sending(otlp::Signal signal, size_t items, size_t bytes) override;
  void watch_queue(otlp::Signal signal, std::function<double()> size,
                   std::function<double()> capacity, std::function<double()> in_flight) override;

 private:
  MetricLabels labels_of(otlp::Signal signal) const;
  MetricLabels queue_labels_of(otlp::Signal signal) const;

  MetricRegistry& registry_;
  const std::string exporter_;
  mutable std::mutex mutex_;  // Guards everything below.
  std::array<MetricLabels, otlp::signal_count> servers_;
};

}  // namespace alloy::otelcol
