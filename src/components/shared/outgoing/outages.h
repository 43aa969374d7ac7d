// A writer that can't deliver is not healthy, though it loses nothing: which endpoints have taken
// nothing for a while, as one sentence for the component's health.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "component/component.h"

namespace alloy::outgoing {

class Outages {
 public:
  // Shorter ones are everyday life: restarts, a lost packet, a moment of too much.
  static constexpr Duration report_delay = 1min;

  struct Report {
    std::string problem;        // Empty once all endpoints take data again.
    bool is_own_fault = false;  // The cause is inside the program, such as its disk.
  };
  // `report` is called from any thread, never twice at a time.
  explicit Outages(std::function<void(const Report&)> report, Logger logger = {})
      : report_(std::move(report)), logger_(std::move(logger)) {}
  // Reports to the health and the log of a component.
  static std::shared_ptr<Outages> of(const Options& component);

  // The endpoint takes nothing. `endpoint` tells endpoints apart. `waiting` is the amount of data,
  // if it is known: "12 spans".
  void failed(const void* endpoint, std::string_view url, std::string_view error, SteadyTime now,
              std::string_view waiting = {});
  // Reports at once a problem that won't pass by itself, until ended() is called.
  void broken(const void* part, std::string problem);
  // The endpoint answers, or is no concern any more.
  void ended(const void* endpoint);

 private:
  struct Outage {
    SteadyTime begin;
    std::string problem;  // Empty while it is short.
    std::string waiting = {};
    bool is_own_fault = false;
  };
  void report() REQUIRES(mutex_);

  const std::function<void(const Report&)> report_;
  const Logger logger_;
  Mutex mutex_;
  std::map<const void*, Outage> outages_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing
