// Lets the sender of all signals use an exporter's RequestSender, and counts what becomes of the
// telemetry.
#pragma once

#include <atomic>
#include <memory>

#include "base/log.h"
#include "components/otelcol/shared/exporting/request_sender.h"
#include "components/shared/outgoing/transport.h"

namespace alloy::otelcol {

// Hears of each record of a queue, for the clients that wait for it. From any thread.
class RecordResults {
 public:
  virtual ~RecordResults() = default;
  // The record, or a part of it, is given up. Returns true if its source has it and tries again.
  virtual bool refused(uint64_t sequence, const Refusal& refusal) = 0;
  virtual void settled(uint64_t sequence) = 0;
  // The queue has lost some records.
  virtual void dropped() = 0;
};

class RequestTransport final : public outgoing::Transport, private outgoing::SendObserver {
 public:
  struct Options {
    otlp::Signal signal;
    std::shared_ptr<RequestSender> sender;
    SendingObserver& observer;
    RecordResults& results;
    Logger logger;
  };
  explicit RequestTransport(Options options);

  Task<outgoing::Answer> send(Attempt attempt, StopToken stop) const override;
  outgoing::SendObserver& listener() const override { return listener_; }

 private:
  struct Progress;

  std::vector<queue::Record> halve(const queue::Record& record,
                                   const std::shared_ptr<void>& progress) const override;
  void on_attempt(const queue::Record&, int, double) override {}
  void on_sent(const queue::Record&) override {}  // send() knows what the backend has left out.
  void on_refused(const queue::Record& record, const outgoing::Answer& answer) override;
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason reason, const queue::Counts& counts) override;
  void on_settled(uint64_t sequence) override { options_.results.settled(sequence); }
  void count_lost(size_t items, const Refusal& refusal) const;

  const Options options_;
  outgoing::SendObserver& listener_ = *this;
};

}  // namespace alloy::otelcol
