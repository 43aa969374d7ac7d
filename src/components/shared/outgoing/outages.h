// Reports the endpoints that have accepted nothing for a while as one message for the component's
// health. A writer that can't deliver is not healthy, although it loses no data.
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
  // Shorter outages, such as restarts, packet loss or brief overload, are normal and not reported.
  static constexpr Duration report_delay = 1min;

  struct Report {
    std::string problem;        // The text is empty once all endpoints accept data again.
    bool is_own_fault = false;  // The cause is inside the program, such as its disk.
  };
  // `report` is called from any thread, but never concurrently.
  explicit Outages(std::function<void(const Report&)> report, Logger logger = {})
      : report_(std::move(report)), logger_(std::move(logger)) {}
  // Reports to the health and the log of a component.
  static std::shared_ptr<Outages> of(const Options& component);

  // Notes that an endpoint accepts no data. The pointer only identifies the endpoint. `waiting` is
  // the size of the backlog if it is known, such as "12 spans".
  void failed(const void* endpoint, std::string_view url, std::string_view error, SteadyTime now,
              std::string_view waiting = {});
  // Reports at once a problem that won't pass by itself, until ended() is called.
  void broken(const void* part, std::string problem);
  // Ends the outage of an endpoint that has recovered or was removed.
  void ended(const void* endpoint);

 private:
  struct Outage {
    SteadyTime begin;
    std::string problem;  // The text is empty until the outage is reported.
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
