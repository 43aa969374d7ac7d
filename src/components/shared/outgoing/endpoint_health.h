// How a sender reaches its endpoint, and whether that works: the one place where the results of
// attempts become log lines, health, and the decision to give up when the program ends.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "components/shared/outgoing/outages.h"
#include "components/shared/outgoing/transport.h"

namespace alloy::outgoing {

// From any thread.
class EndpointHealth {
 public:
  // `outages` may be null.
  EndpointHealth(Clock& clock, Logger logger, std::shared_ptr<Outages> outages);

  struct Way {
    std::shared_ptr<const Transport> transport;
    StopToken changed;  // Ends the pauses that began with this way.
  };
  Way way() const;
  // Is stopped when the endpoint takes data after an outage.
  StopToken recovery() const;
  void set_transport(std::shared_ptr<const Transport> transport);

  // Takes the result of an attempt; `try_again` means that there will be another.
  void note(const Answer& answer, const Transport& transport);
  // Tells whether the last attempt failed temporarily.
  bool is_failing() const;
  SteadyTime delivered_at() const;
  // Keeps the health up to date while the endpoint fails, however long the pauses are. `waiting`
  // returns the number of items, or nothing if no request is left.
  Task<> watch(std::function<std::optional<uint64_t>()> waiting, StopToken stop);

  // The program is ending. From `retry_until` on, no attempt follows a failure, and from
  // `attempts_until` on, none begins at all.
  void hurry(SteadyTime retry_until, SteadyTime attempts_until);
  bool is_in_hurry() const;
  bool has_given_up() const;
  // Forgets the failures and the hurry, at the end of a run.
  void reset();

 private:
  void end_pauses();

  Clock& clock_;
  const Logger logger_;
  const std::shared_ptr<Outages> outages_;
  Event failed_;
  mutable Mutex mutex_;
  std::shared_ptr<const Transport> transport_ GUARDED_BY(mutex_);
  StopSource changed_ GUARDED_BY(mutex_);
  std::optional<std::string> failure_ GUARDED_BY(mutex_);  // That of the last attempt.
  StopSource recovered_ GUARDED_BY(mutex_);
  size_t failures_ GUARDED_BY(mutex_) = 0;      // Since the last delivery.
  bool has_warned_ GUARDED_BY(mutex_) = false;  // About the present failures.
  SteadyTime quiet_until_ GUARDED_BY(mutex_) = SteadyTime::min();
  SteadyTime delivered_at_ GUARDED_BY(mutex_) = SteadyTime::min();
  std::optional<SteadyTime> retry_until_ GUARDED_BY(mutex_);
  SteadyTime attempts_until_ GUARDED_BY(mutex_) = SteadyTime::max();
  bool has_given_up_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy::outgoing
