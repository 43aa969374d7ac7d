// Decides which request of an endpoint goes next, and when. A failure is blamed on the endpoint
// until something shows otherwise.
//
// Each tenant has a queue (a "line"). After a few failures in a row it pauses, and only its oldest
// request is retried, as a probe. Now and then a second request (a "witness") follows a failed
// probe. If that is accepted, the probe is "suspect": it blocks no others, and is finally dropped.
// If its error marks bad data, later requests with that error are suspect from the start. Under a
// rate limit, a queue spaces its requests so that few of them are refused.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "components/shared/outgoing/cluster/backlogs.h"
#include "components/shared/outgoing/poison_detector.h"
#include "components/shared/outgoing/request_order.h"

namespace alloy::outgoing {

// The class is not thread-safe and does no I/O.
class Schedule {
 public:
  // Beyond these limits, tenants that are down hold up the others.
  static constexpr size_t tenants_down_max = 256;
  static constexpr size_t parked_max = 20'000;

  // Tells whether reading more records could help to keep `at_once` requests in flight.
  bool wants_more(size_t at_once) const;
  // Takes requests in the order of their queue. They are parked until place() is called.
  void add(RequestPointer request);
  // Returns the next request for place(), or null. Order keys take memory, so they are only
  // computed at this point.
  RequestPointer next_to_place(size_t at_once) const;
  void place(Request& request);

  struct Next {
    RequestPointer request;              // The request is null if none may be sent now.
    SteadyTime due = SteadyTime::max();  // The time when the next request may be sent.
  };
  // Requests that are in no log ignore the concurrency limit, so they have their own function.
  Next next_queued(SteadyTime now) const;
  Next next_unqueued(SteadyTime now) const;
  // Starts an attempt. The caller must later call either retry() or finish() for the request.
  void begin(Request& request, SteadyTime now);
  // Tells whether a later request may overtake this one if its next attempt fails. The sender must
  // then check first that the endpoint is up, because overtaking in an outage proves nothing.
  static bool may_be_overtaken(const Request& request, const RetryPolicy& policy);
  // Returns false if the request is given up. Otherwise, it waits here for its next attempt.
  bool retry(const RequestPointer& request, const Answer& answer, const RetryPolicy& policy,
             SteadyTime now);
  void finish(Request& request);
  // The endpoint has taken the request, or a part of it.
  void note_delivery(const Request& request, SteadyTime now);
  // Lets later requests be sent, although this request has no response yet.
  void let_pass(Request& request);

  // Makes every failed request due at once, because a new transport may succeed.
  void end_pauses(SteadyTime now);
  // Shortens the backoff for shutdown. After `retry_until`, failed requests aren't retried.
  void hurry(SteadyTime now, SteadyTime retry_until);
  // Tells whether no further request of the schedule will be started before shutdown.
  bool has_given_up(SteadyTime now) const;
  bool is_down(const std::string& tenant) const;
  // Tells whether the tenant is down and has a request whose retry would detect the recovery.
  bool is_retrying(const std::string& tenant) const;
  // Returns the backlog of the tenants that are held up, or zero if `tenant` is among them.
  queue::ReaderStats held_up_beside(const std::string& tenant) const;
  bool has_failed_request() const;
  // Requests appended after their tenant's time in `horizon` wait until hurry() is called.
  void set_horizon(TenantTimes horizon);
  const TenantTimes& horizon() const { return horizon_; }
  // Tells whether all requests of some tenant are held back by its time limit (set_horizon()).
  bool is_at_horizon() const;
  Backlogs backlogs() const;
  uint64_t deliveries() const { return deliveries_; }
  // Returns the waiting requests that are in no log.
  std::vector<RequestPointer> unqueued() const;

 private:
  using Requests = std::map<uint64_t, RequestPointer>;  // The key is Request::number.
  struct Line {
    size_t size = 0;            // The number of the tenant's requests, including those in flight.
    queue::Counts counts = {};  // The number of items in the tenant's requests.
    std::map<uint64_t, int64_t> appended_ms;  // The key is Request::number.
    std::deque<RequestPointer> parked;
    RequestOrder order;
    Requests ready;   // These requests may be sent and haven't been tried yet.
    Requests failed;  // These requests wait for a retry.
    int64_t horizon_ms = INT64_MAX;
    uint64_t deliveries = 0;
    // The delivery count of all tenants when this tenant began or last had a success.
    uint64_t all_deliveries_at_progress = 0;
    size_t failures = 0;           // The number of consecutive failures.
    size_t presumed_poisoned = 0;  // Requests presumed bad since the last success.
    bool is_about_tenant = false;  // The last failure says nothing about other tenants.
    bool is_probing = false;       // A request that tests for recovery is in flight.
    uint64_t all_deliveries_at_failure = 0;
    SteadyTime witness_until = SteadyTime::min();
    SteadyTime not_before = SteadyTime::min();
    Duration spacing = 0s;  // The minimum time between the starts of two requests.
    size_t streak = 0;      // Successful requests since the last rate limit.

    bool is_down() const;
    bool is_beyond_horizon(const Request& request) const;
    bool reaches_horizon() const;
    // Tells whether new requests must wait for the endpoint, or for the time limit (set_horizon()).
    bool is_held_up() const { return is_down() || spacing > 0s || reaches_horizon(); }
    // Returns the failed request that all others wait for, or null.
    RequestPointer probe() const;
  };

  Line& line_of(const Request& request);
  bool have_others_delivered(const Line& line) const;
  Next next_of(const Line& line, SteadyTime now) const;
  static Next earliest_failed(const Line& line, const Request* except = nullptr);
  Duration slow_down(Line& line, const Request& request, const Answer& answer,
                     Duration pause) const;
  void presume_poison(Line& line, Request& request);
  void count_failure(Line& line, const Request& request, const Answer& answer);
  void call_witness(Line& line, const Request& probe, const Answer& answer,
                    const RetryPolicy& policy, SteadyTime now);

  std::map<std::string, Line> lines_;  // The key is the tenant.
  Line unqueued_;  // Unstored requests. Their clients wait, so they never count as an outage.
  TenantTimes horizon_;
  bool has_tenants_ = false;  // Without tenants, no request overtakes a waiting one.
  uint64_t last_number_ = 0;
  uint64_t deliveries_ = 0;
  double failure_share_ = 0;  // The share of recent first attempts that failed.
  PoisonDetector poison_;
  std::optional<SteadyTime> retry_until_;
};

}  // namespace alloy::outgoing
