// Caches the bytes of requests that are sent again and again, such as scrapes. Building one takes
// longer than reading a small response, because that code is never in the CPU's cache.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>

#include "base/clock.h"
#include "base/mutex.h"
#include "net/http/client/http_client.h"
#include "net/http/client/transport/http1_client.h"

namespace alloy::net {

// This class is thread-safe.
class RepeatedRequests {
 public:
  // Tells whether a request is a plain GET whose caller keeps a response buffer, which shows that
  // it will be repeated.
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
  // When this many URLs are stored, those that are no longer requested are removed.
  size_t clean_at_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::net
