// Lets the sender of all signals use an exporter's RequestSender, and counts what becomes of the
// telemetry.
#pragma once

#include <memory>
#include <optional>

#include "base/log.h"
#include "components/otelcol/shared/exporting/request_sender.h"
#include "components/shared/outgoing/transport.h"

namespace alloy::otelcol {

// Says who waits for the backend's answer to a record.
enum class Waiter : unsigned char {
  nobody,
  client,  // A client waits, and handles a refusal itself.
  queue,   // An upstream queue has the record on disk, and retries unless the data is refused.
  // A failover connector also has the record on disk, but it has other backends, so there is only
  // one attempt (Admit::unstored).
  failover,
};

// Receives each record's outcome, for the sources that wait for it. Called from any thread.
class RecordResults {
 public:
  virtual ~RecordResults() = default;
  // Is called before each attempt, and may cancel it by asking the sender to stop. Returns false
  // while a configuration load that has changed the destinations may still be under way.
  virtual bool follow_destinations() = 0;
  // Returns the numeric ids (outgoing::number_of()) of all current destinations.
  virtual std::vector<uint64_t> destination_numbers() const = 0;
  virtual Waiter waiter_of(const queue::Record& record) const = 0;
  // Tells whether a request that is in no queue must not go to this destination, since it was taken
  // for another one. Returns nothing while a load leaves that open.
  virtual std::optional<bool> must_give_up(const queue::Record& record, uint64_t destination) = 0;
  // Reports that all or part of a record is given up. Returns true if its source will retry.
  virtual bool refused(const queue::Record& record, const Refusal& refusal) = 0;
  virtual void settled(const queue::Record& record) = 0;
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
    bool is_exporter = true;  // If false, the next component gets all records in order.
    // Sources wait for the backend's response, so the limits on retries apply to their requests.
    bool has_waiting_sources = false;
    bool withholds = false;  // The next components learn which destinations must not get a record.
    uint64_t destination = 0;  // The exporter's id, from outgoing::number_of().
  };
  explicit RequestTransport(Options options);

  Task<outgoing::Answer> send(Attempt attempt, StopToken stop) const override;
  outgoing::SendObserver& listener() const override { return listener_; }
  outgoing::RetryPolicy policy_for(const queue::Record& record) const override;

 private:
  struct Progress;

  std::string tenant(const queue::Record& record) const override;
  void itemize(const queue::Record& record, cost::Tally& tally) const override;
  std::string example(const queue::Record& record) const override;
  std::vector<uint64_t> order_keys(const queue::Record& record,
                                   std::string& scratch) const override;
  std::vector<queue::Record> halve(const queue::Record& record,
                                   const std::shared_ptr<void>& progress) const override;
  void on_attempt(const queue::Record&, int, double) override {}
  void on_sent(const queue::Record&) override {}  // send() handles partial successes.
  void on_refused(const queue::Record& record, const outgoing::Answer& answer) override;
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason reason, const queue::Counts& counts) override;
  void on_settled(const queue::Record& record) override { options_.results.settled(record); }
  void count_lost(size_t items, const Refusal& refusal) const;

  const Options options_;
  outgoing::SendObserver& listener_ = *this;
};

// Returns the tenant name under which a Sender knows a client from otlp::encode_client().
std::string tenant_of(std::string_view client);

}  // namespace alloy::otelcol
