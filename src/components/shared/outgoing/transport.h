// Defines the interface between a sender and the protocol that carries records to an endpoint.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/task.h"
#include "queue/log.h"
#include "queue/record.h"

namespace alloy::cost {
class Meter;
class Tally;
}  // namespace alloy::cost

namespace alloy::outgoing {

// The result of an attempt to send a record. If an endpoint accepts only a part, the transport
// changes the record to the rest, to which the result then refers.
struct Answer {
  enum class Verdict : unsigned char {
    delivered,
    refused,        // The refusal is permanent.
    try_again,      // The record is retried after a backoff.
    again_at_once,  // The transport has changed the record.
    stopped,
  };
  Verdict verdict = Verdict::try_again;
  bool is_limited = false;  // The endpoint wants fewer requests.
  int status = -1;          // The status code for SendObserver::on_attempt().
  Duration wait = 0s;       // The delay that the endpoint requests; 0 means none.
  std::string error;
  bool is_too_large = false;  // The record was refused, but its halves may be accepted.
  std::shared_ptr<void> progress = nullptr;  // The state of a partly sent record, for on_refused().
  // The next three flags give details of a temporary failure.
  bool is_about_tenant = false;       // Only this tenant fails; others may be accepted.
  bool may_be_about_request = false;  // The tenant's later records may succeed.
  bool is_internal_error = false;     // The status is 500, or one that OTLP treats alike.
  // The record is refused because processing it harms this program, so it must not be decoded.
  bool is_harmful = false;
  // The record is finished without a request, which says nothing about the endpoint.
  bool was_not_sent = false;
  // The next component took the record, but only into full queues whose backends are down.
  bool is_dead_end = false;
};

// Judges an HTTP status that is no success. Statuses that are about the endpoint, its credentials
// or its limits say nothing about the data, which waits. Every other status refuses the data.
Answer answer_for_status(int status);

// Observes the records of one endpoint: it keeps metrics, logs, and may change records before they
// are sent. It is called concurrently from any thread.
class SendObserver {
 public:
  virtual ~SendObserver() = default;

  // The tenant of the record, or an empty text. While one tenant fails, others are sent.
  virtual std::string tenant(const queue::Record&) const { return {}; }
  // Returns the beginning of the record's data as text, for people who look at refused records.
  virtual std::string example(const queue::Record&) const { return {}; }
  // Counts the items of a delivered record for the page "Cost", if it has left the program.
  virtual void itemize(const queue::Record&, cost::Tally&) const {}
  // Mimir and Loki answer 400 for one bad item, but store the others and charge for them.
  virtual bool is_billed_despite_bad_items() const { return false; }
  // The hashes of the series in the record, so that records without a common one can be under way
  // together. If there are none, the record's lane decides. `scratch` is memory to work in.
  virtual std::vector<uint64_t> order_keys(const queue::Record&, std::string& /*scratch*/) const {
    return {};
  }
  // Runs before each attempt. It removes and counts items that have become too old, and fixes those
  // that the endpoint would refuse. Returns true if no item is left.
  virtual bool drop_outdated(queue::Record&) { return false; }
  // Cuts a record into smaller ones with the same lane, in order. Returns none if it can't.
  virtual std::vector<queue::Record> halve(const queue::Record&,
                                           const std::shared_ptr<void>& /*progress*/) const {
    return {};
  }

  // Is called after each attempt, with the protocol's status, or -1 if there was no response.
  virtual void on_attempt(const queue::Record& record, int status, double seconds) = 0;
  virtual void on_sent(const queue::Record& record) = 0;
  // Logs a record that the endpoint has refused or that was given up, and that won't arrive.
  virtual void on_refused(const queue::Record& record, const Answer& answer) = 0;
  // The record has failed temporarily and will be retried.
  virtual void on_retry(const queue::Record& record) = 0;
  // The queue had to drop these items before they could be sent.
  virtual void on_dropped(queue::DropReason reason, const queue::Counts& counts) = 0;
  // All parts of the record are sent or lost, and the queue has let go of it. Only its header
  // and its log are still valid.
  virtual void on_settled(const queue::Record&) {}
};

// Limits for retrying a failed record.
struct RetryPolicy {
  // The backoff applies if the endpoint asks for no delay. These are its first and longest pause,
  // its growth factor, and its random share.
  Duration backoff_min = 30ms;
  Duration backoff_max = 5s;
  double backoff_growth = 2;
  double backoff_jitter = 0;
  // From this length on, pauses grow slowly, so that they stay short compared with the outage.
  Duration backoff_slows_at = Duration::max();
  uint64_t attempts_max = 0;  // A record is given up after this many failures; 0 means never.
  // A record that fails for this long while the endpoint takes others is given up; 0: never.
  Duration trial_max = 1min;
  // Set if a client waits. It can't wait out an outage, so outages count towards trial_max too.
  bool has_waiting_client = false;
  // The protocol says that an internal error is final, so endpoints give it for bad data.
  bool expects_poison = false;
  bool keeps_backoff = false;  // The endpoint can ask for a longer pause, but not a shorter one.
};

// The number of requests that may be under way at a time; see Concurrency.
struct ConcurrencyRange {
  size_t usual = 1;  // This limit applies at the start and without a backlog.
  size_t max = 50;

  bool operator==(const ConcurrencyRange&) const = default;
};

// Sends records to one endpoint. It is called concurrently from any thread.
class Transport : public RetryPolicy {
 public:
  struct Attempt {
    queue::Record* record = nullptr;
    uint64_t number = 0;  // The number of previous attempts for this record.
    Clock* clock = nullptr;
    // This state is kept between attempts, even if the transport is replaced.
    std::shared_ptr<void>* progress = nullptr;
    // The transport may call this once the next record can no longer overtake the current one.
    std::function<void()> taken = nullptr;
    // If true, a transport that keeps order sends an empty request for the record's tenant.
    bool is_empty = false;
    std::string_view tenant = {};  // The tenant for a record that has none.
    // Returns the destinations that must not get the record, or nothing while a load decides that.
    // It is null for a record that is in no queue.
    std::function<std::optional<std::vector<uint64_t>>()> withheld_from = nullptr;
  };

  virtual ~Transport() = default;
  // Makes one attempt, and tells the observer about the response.
  virtual Task<Answer> send(Attempt attempt, StopToken stop) const = 0;
  virtual SendObserver& listener() const = 0;
  virtual RetryPolicy policy_for(const queue::Record&) const { return *this; }

  std::string shown_url;  // The URL contains no password.
  ConcurrencyRange concurrency;
  bool keeps_order = true;  // If false, records of one lane needn't be sent in order.
  // These literals are used in messages. items_name names the first count of a record.
  std::string_view items_name = "items";
  std::string_view retry_message = "Failed to send batch, retrying";
};

}  // namespace alloy::outgoing
