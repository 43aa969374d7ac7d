// The metrics of otelcol exporters, with the same names as in Grafana Alloy.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <set>
#include <string>

#include "base/metrics.h"
#include "base/mutex.h"
#include "components/otelcol/shared/exporting/request_sender.h"
#include "signals/delivery.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

class ExporterMetrics final : public SendingObserver {
 public:
  // `exporter` is "otlp_grpc/otelcol.exporter.otlp.default"; `server` labels what was sent.
  ExporterMetrics(MetricRegistry& registry, std::string exporter);

  // Telemetry passes several exporters inside a load balancer, but must count only once in its
  // throughput counters. The series for sent and lost items survive the removal of a backend.
  enum class Role : unsigned char { alone, balancer, backend, removed_backend };
  void set_role(Role role) { role_ = role; }

  // Sets the destination of requests, for the labels server_address, server_port and url_path.
  void set_server(otlp::Signal signal, MetricLabels labels);

  // Removes all series, for an exporter that is gone from a component that stays.
  void forget();
  // Removes what watch_queue() added for a signal that the exporter doesn't support.
  void forget_queue(otlp::Signal signal);
  // Sets up the metrics of an exporter without a queue, which holds no items between batches.
  void watch_without_queue();

  void accepted(otlp::Signal signal, size_t items) override;
  void sent(otlp::Signal signal, size_t items) override;
  void failed(otlp::Signal signal, size_t items, const Refusal& refusal) override;
  void dropped(otlp::Signal signal, size_t items, std::string_view reason) override;
  void not_queued(otlp::Signal signal, size_t items) override;
  void sending(otlp::Signal signal, size_t items, size_t bytes) override;
  void watch_queue(otlp::Signal signal, QueueReadings readings) override;

 private:
  MetricLabels labels_of(otlp::Signal signal) const REQUIRES(mutex_);
  void count_sent(otlp::Signal signal, size_t items) REQUIRES(mutex_);
  void count_failed(otlp::Signal signal, size_t items, const Refusal& refusal);
  void count_lost(otlp::Signal signal, size_t items, std::string_view reason);
  bool is_backend() const { return role_ == Role::backend || role_ == Role::removed_backend; }
  MetricLabels queue_labels_of(otlp::Signal signal) const;

  MetricRegistry& registry_;
  const std::string exporter_;
  std::atomic<Role> role_ = Role::alone;
  Mutex mutex_;  // Is held while the series of a server are used, because they may be removed.
  std::array<MetricLabels, otlp::signal_count> servers_ GUARDED_BY(mutex_);
  // The names and labels of the series that belong to each signal's server.
  std::array<std::set<std::pair<std::string, MetricLabels>>, otlp::signal_count> of_server_
      GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol
