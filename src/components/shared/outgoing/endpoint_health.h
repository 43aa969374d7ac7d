// Tells whether an endpoint works. It goes by what has left: an endpoint is in trouble while data
// waits or is refused and nothing is delivered. Attempts only supply the cause.
#pragma once

#include <map>
#include <memory>
#include <optional>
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
  static constexpr Duration look_interval = 5s;

  // `outages` may be null.
  EndpointHealth(Clock& clock, Logger logger, std::shared_ptr<Outages> outages);

  // Takes the result of an attempt; `try_again` means that there will be another.
  void note(const Answer& answer, const Transport& transport);
  // Is called at intervals, with the number of items that wait, or nothing if no request does.
  void look(std::optional<uint64_t> waiting, const Transport& transport);
  // Tells whether a warning about this tenant is due.
  bool may_name(const std::string& tenant);
  bool is_in_trouble() const;
  // Tells whether the trouble has lasted so long that the endpoint counts as down.
  bool is_stalled() const;
  void reset();

 private:
  Clock& clock_;
  const Logger logger_;
  const std::shared_ptr<Outages> outages_;
  mutable Mutex mutex_;
  std::optional<SteadyTime> trouble_since_ GUARDED_BY(mutex_);
  std::optional<SteadyTime> refused_at_ GUARDED_BY(mutex_);
  std::string cause_ GUARDED_BY(mutex_);
  bool has_warned_ GUARDED_BY(mutex_) = false;  // About the present failures.
  SteadyTime quiet_until_ GUARDED_BY(mutex_) = SteadyTime::min();
  std::map<std::string, SteadyTime> named_at_ GUARDED_BY(mutex_);  // The key is the tenant.
};

}  // namespace alloy::outgoing
