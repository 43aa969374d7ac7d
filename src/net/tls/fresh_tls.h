// The certificates of a port, as they are now: files that change are read again.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "net/tls/tls_context.h"

namespace alloy::net {

// This class is thread-safe.
class FreshTls {
 public:
  explicit FreshTls(Logger logger, Clock& clock = real_clock())
      : logger_(std::move(logger)), clock_(clock) {}

  // Sets the certificates; null turns TLS off.
  void set(std::shared_ptr<TlsContext> context);
  // Returns the current certificates. The old ones are kept while the new ones can't be read, and
  // each new reason is logged.
  std::shared_ptr<TlsContext> current();
  // Returns the certificates that were read last, without checking their files.
  std::shared_ptr<TlsContext> last() const;

 private:
  // Returns why the TLS files can't be read, or "" if they can or the error isn't new.
  std::string check_files();

  const Logger logger_;
  Clock& clock_;
  mutable Mutex mutex_;
  std::shared_ptr<TlsContext> context_ GUARDED_BY(mutex_);
  SteadyTime checked_at_ GUARDED_BY(mutex_) = SteadyTime::min();
  std::string problem_ GUARDED_BY(mutex_);
};

}  // namespace alloy::net
