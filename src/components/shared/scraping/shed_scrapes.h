// Reports scrapes that are skipped for lack of time or memory: periodically in the log, and in the
// component's health while the problem lasts.
#pragma once

#include <optional>
#include <string>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "components/shared/scraping/wake_signal.h"

namespace alloy {

class ComponentHost;

// The reason why a scrape is skipped although its target exists.
enum class ShedReason : unsigned char { overload, memory };
std::string_view name_of(ShedReason reason);

class ShedScrapes {
 public:
  // `wake` is notified when there is a warning to log. All arguments must outlive this object.
  ShedScrapes(const Logger& logger, Clock& clock, WakeSignal& wake);

  // Counts skipped scrapes of targets with this interval. It may be called from any thread.
  void count(ShedReason reason, Duration interval, size_t scrapes = 1);
  // Says in the health whether scrapes are left out, and returns when to call it again at the
  // latest.
  SteadyTime report(ComponentHost& host);

 private:
  // Returns the current problem until nothing has been skipped for a while, or an empty text.
  std::string complaint() const;

  // A component with skipped scrapes checks this often whether the problem is over.
  static constexpr Duration look_again = 5s;

  const Logger& logger_;
  Clock& clock_;
  WakeSignal& wake_;
  std::string reported_;  // Used only on the component's strand.
  mutable Mutex mutex_;
  SteadyTime over_at_ GUARDED_BY(mutex_);  // When the last skipped scrape is forgotten.
  SteadyTime said_at_ GUARDED_BY(mutex_);
  uint64_t unsaid_ GUARDED_BY(mutex_) = 0;
  ShedReason reason_ GUARDED_BY(mutex_) = ShedReason::overload;
};

}  // namespace alloy
