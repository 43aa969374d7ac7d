// The common part of receivers: telemetry is counted, passed on, and acknowledged once it is
// durable or sent.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/backoff.h"
#include "base/mutex.h"
#include "components/otelcol/shared/consumer.h"
#include "components/shared/incoming/retried_requests.h"

namespace alloy::otelcol {

class Forwarder {
 public:
  // `type` is what Grafana Alloy calls this kind of receiver in its metrics: "otlp", "zipkin".
  Forwarder(const Options& options, std::string_view type);

  void set_output(const OutputArguments& output);
  // A reload updates an exporter before the receiver that feeds it. Tells whether the exporter has
  // got another tenant in a reload that may still change what the receiver fetches.
  bool awaits_reload(otlp::Signal signal);
  static constexpr Duration reload_poll = 50ms;
  // Waits while awaits_reload() is true. Returns false if it is asked to stop.
  Task<bool> await_reload(otlp::Signal signal, StopToken stop);
  bool has(otlp::Signal signal) const { return outputs_.has(signal); }
  outgoing::OutputIdentity destinations(otlp::Signal signal) const {
    return outputs_.destinations(signal);
  }

  // Returns nothing once the telemetry is stored or sent, or else the refusal for the client.
  // `encoded` must be valid, and is borrowed until this returns. Retries pass the same `kept`, so
  // that no output gets the telemetry twice. Without `kept`, the content identifies a retry.
  Task<std::optional<Refusal>> take(otlp::Signal signal, std::string_view encoded, size_t items,
                                    std::shared_ptr<const otlp::ClientContext> client,
                                    std::string_view transport, StopToken stop,
                                    std::shared_ptr<void>* kept = nullptr,
                                    Admit admit = Admit::within_size);
  // Like take(), but exporters may share the request's memory, so that they needn't copy it.
  Task<std::optional<Refusal>> take_whole(otlp::Signal signal, std::string encoded, size_t items,
                                          std::shared_ptr<const otlp::ClientContext> client,
                                          std::string_view transport, StopToken stop,
                                          Admit admit = Admit::within_size);
  // Like take(), for telemetry converted from another protocol, whose texts may need repair.
  Task<std::optional<Refusal>> take_converted(otlp::Signal signal, otlp::Part converted,
                                              std::shared_ptr<const otlp::ClientContext> client,
                                              std::string_view transport, StopToken stop,
                                              Admit admit = Admit::within_size);
  // Passes on collected metrics. Refused ones are counted and not kept, because newer ones follow.
  Task<Result<>> take_collected(const otlp::Part* metrics, std::string_view transport,
                                StopToken stop);
  // Passes on log records whose sender gets no answer, and so never repeats them. It retries for
  // `timeout`. At shutdown, even a full queue accepts them. The kind `invalid` is a final refusal.
  Task<Result<>> take_unanswered(std::string_view encoded, size_t items, std::string_view transport,
                                 Backoff backoff, Duration timeout, StopToken stop);
  // Like take(), for callers that have their own delivery and send refused telemetry again.
  Result<> pass(const otlp::Batch& batch, std::string_view transport);
  // Passes a batch on without counting it, for callers that count once they know the answer.
  Task<std::optional<Refusal>> hand_on(otlp::Batch batch, StopToken stop,
                                       std::shared_ptr<void>* kept) {
    return deliver(outputs_, std::move(batch), std::move(stop), kept);
  }
  void count_accepted(otlp::Signal signal, size_t items, std::string_view transport) {
    counters(signal, transport).accepted->add(static_cast<double>(items));
  }
  void count_refused(otlp::Signal signal, size_t items, std::string_view transport) {
    counters(signal, transport).refused->add(static_cast<double>(items));
  }
  // Counts items that are lost because the protocol can't tell their sender whether to retry.
  void count_dropped(otlp::Signal signal, std::string_view reason, size_t items);
  // Counts refused telemetry that won't be offered again, unless an exporter has done so.
  void count_dropped(otlp::Signal signal, const Refusal& refusal, size_t items) {
    if (refusal.is_counted) return;
    count_dropped(signal, refusal.is_permanent ? "refused" : "full",
                  refusal.refused_items != 0 ? refusal.refused_items : items);
  }
  void count_dropped_records(std::string_view reason, size_t records) {
    count_dropped(otlp::Signal::logs, reason, records);
  }

 private:
  struct Counters {
    Counter* accepted;
    Counter* refused;
    Counter* failed;  // As in Grafana Alloy, only errors inside the receiver count.
  };
  Task<std::optional<Refusal>> take_batch(otlp::Batch batch, std::string_view transport,
                                          StopToken stop, std::shared_ptr<void>* kept, Admit admit);
  Task<std::optional<Refusal>> deliver_request(otlp::Batch batch, StopToken stop, Admit admit);
  Counters& counters(otlp::Signal signal, std::string_view transport);

  Clock& clock_;
  const Logger logger_;
  MetricRegistry& metrics_;
  const std::string receiver_;                // Like "otlp/otelcol.receiver.otlp.default".
  const outgoing::StoredData* const stored_;  // The stored data service; may be null.
  Outputs outputs_;
  incoming::RetriedRequests retried_;
  const std::shared_ptr<void> sweeps_;
  Mutex mutex_;
  struct Route {
    outgoing::OutputIdentity destinations;
    std::optional<uint64_t> version = {};  // See StoredData::destinations_version().
    std::optional<SteadyTime> waiting_since = {};
  };
  std::array<Route, otlp::signal_count> routes_ GUARDED_BY(mutex_);
  std::map<std::pair<otlp::Signal, std::string>, Counters, std::less<>> counters_
      GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol
