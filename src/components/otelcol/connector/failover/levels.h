// Offers each request to the levels of a failover connector in their order, and remembers which of
// them are down. Requests bypass the queues on their way, so a level that has taken one has
// delivered it.
#pragma once

#include <array>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/request_sender.h"

namespace alloy::otelcol::connector_failover {

// Its functions are called from any thread.
class Levels final : public RequestSender {
 public:
  struct Settings {
    std::vector<OutputArguments> outputs;  // The levels, highest priority first.
    Duration retry_interval;
    std::vector<std::string> error_contains;
    bool has_queue = true;
  };
  // `component` outlives every call.
  Levels(const Options& component, Settings settings);

  bool has(otlp::Signal signal) const;
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override;
  otlp::ClientKeys client_keys() const override;
  outgoing::OutputIdentity destinations(otlp::Signal signal) const;
  // Removes the metrics that describe the present state, before other levels replace these.
  void forget_state() const;

 private:
  struct Offer;
  // A failover level's health is tracked per signal, as signals may go to different backends.
  struct Place {
    size_t level = 0;
    otlp::Signal signal;

    MetricLabels labels() const;
  };

  std::vector<size_t> choose_order(otlp::Signal signal);
  bool is_reason_to_switch(const Refusal& refusal) const;
  void note_delivery(Place place, size_t items);
  void note_failure(Place place, const Refusal& refusal);
  void show_state(Place place, bool is_up) const;

  const Options& component_;
  const Duration retry_interval_;
  const bool has_queue_;
  std::vector<std::string> error_contains_;  // Stored in lower case.
  std::deque<Outputs> outputs_;
  Mutex mutex_;
  // For each level and signal, this is the time of the next trial, or nothing if the level is up.
  std::vector<std::array<std::optional<SteadyTime>, otlp::signal_count>> trials_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::connector_failover
