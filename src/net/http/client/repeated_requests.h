// Remembers the bytes of requests that are sent again and again, as those of scrapes are. Putting
// them together takes longer than reading a small answer, because its code is never in the
// processor's cache.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>

#include "base/clock.h"
#include "base/mutex.h"
#include "net/http/client/http_client.h"
#include "net/http/client/transport/http1_client.h"

namespace alloy::net {

// From any thread.
class RepeatedRequests {
 public:
  // Tells whether it is a plain GET whose caller keeps a buffer for the answers, and so will ask
  // again.
  static bool may_be_repeated(const Request& request);

  // Returns what was sent last for the same URL and fields, or null.
  std::shared_ptr<const Http1Request> find(const Request& request, SteadyTime now);
  void add(const Request& request, Http1Request sent, SteadyTime now);
  void forget(const Request& request);

 private:
  struct Known {
    std::shared_ptr<const Headers> headers;
    Decoding decoding = Decoding::none;
    std::shared_ptr<const Http1Request> sent;
    SteadyTime last_used;
  };

  Mutex mutex_;
  std::unordered_map<std::string, Known> by_url_ GUARDED_BY(mutex_);
  // Most requests have the same fields, and share them.
  std::shared_ptr<const Headers> last_headers_ GUARDED_BY(mutex_);
  // With so many URLs, those that nobody asks for any more are removed.
  size_t clean_at_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::net
