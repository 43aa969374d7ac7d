// The certificates of a port, as they are now: files that change are read again.
#pragma once

#include <functional>
#include <memory>

#include "base/clock.h"
#include "base/mutex.h"
#include "net/tls/tls_context.h"

namespace alloy::net {

// From any thread.
class FreshTls {
 public:
  using OnProblem = std::function<void(const Error&)>;

  explicit FreshTls(Clock& clock = real_clock()) : clock_(clock) {}

  // Null: no TLS.
  void set(std::shared_ptr<TlsContext> context);
  // Returns the current certificates. The old ones are kept while the new ones can't be read, and
  // `on_problem` gets the reason.
  std::shared_ptr<TlsContext> current(const OnProblem& on_problem = {});

 private:
  Clock& clock_;
  Mutex mutex_;
  std::shared_ptr<TlsContext> context_ GUARDED_BY(mutex_);
  SteadyTime checked_at_ GUARDED_BY(mutex_) = SteadyTime::min();
};

}  // namespace alloy::net
