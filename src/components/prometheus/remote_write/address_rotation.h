// Spreads requests over all addresses of their host (round_robin_dns).
#pragma once

#include <string>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "components/shared/outgoing/http_destination.h"

namespace alloy::prometheus::remote_write {

class AddressRotation {
 public:
  AddressRotation(AnyExecutor blocking, Clock& clock)
      : blocking_(std::move(blocking)), clock_(clock) {}

  // If the host can't be resolved, the request stays as it is, and the HTTP client reports why.
  Task<Result<>> prepare(net::Request* request, StopToken stop);

 private:
  std::string next();

  const AnyExecutor blocking_;
  Clock& clock_;
  Mutex mutex_;
  std::vector<std::string> addresses_ GUARDED_BY(mutex_);
  size_t next_ GUARDED_BY(mutex_) = 0;
  SteadyTime looked_up_at_ GUARDED_BY(mutex_){};
};

}  // namespace alloy::prometheus::remote_write
