// Tells whether an endpoint works. An endpoint is in trouble while data waits or is refused and
// nothing is delivered. Failed attempts only supply the error message.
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

// The class is thread-safe.
class EndpointHealth {
 public:
  static constexpr Duration look_interval = 5s;

  // `outages` may be null.
  EndpointHealth(Clock& clock, Logger logger, std::shared_ptr<Outages> outages);

  // Takes the result of an attempt; `try_again` means that there will be another.
  void note(const Answer& answer, const Transport& transport);
  // Says why data waits although no attempt has failed.
  void note_cause(std::string_view cause);
  // The sender calls this periodically with the number of waiting items, or with nothing if no
  // request waits.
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
  bool has_warned_ GUARDED_BY(mutex_) = false;  // The current failures have been logged.
  SteadyTime quiet_until_ GUARDED_BY(mutex_) = SteadyTime::min();
  std::map<std::string, SteadyTime> named_at_ GUARDED_BY(mutex_);  // The key is the tenant.
};

}  // namespace alloy::outgoing
