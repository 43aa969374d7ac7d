// A process-wide service that shares HTTP clients between components with equal options, so that
// thousands of prometheus.scrape components need only a few clients.
#pragma once

#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/error.h"
#include "base/mutex.h"
#include "components/shared/http_client_arguments.h"
#include "net/http/client/http_client.h"

namespace alloy {

// This class is thread-safe.
class SharedHttpClients {
 public:
  // Equal options share up to `each` clients in rotation, because one client works on one strand.
  explicit SharedHttpClients(size_t each) : each_(each) {}

  // Returns a client for these arguments, which lives as long as it is in use; `make` creates a new
  // one. Equal arguments must always lead to equal clients.
  Result<std::shared_ptr<net::HttpClient>> get(
      const HttpClientArguments& arguments,
      const std::function<Result<std::shared_ptr<net::HttpClient>>()>& make);

 private:
  struct Entry {
    HttpClientArguments arguments;
    std::vector<std::weak_ptr<net::HttpClient>> clients;
    size_t next = 0;
  };
  Entry& entry(const HttpClientArguments& arguments) REQUIRES(mutex_);

  const size_t each_;
  Mutex mutex_;
  // The key is a hash of the credentials.
  std::unordered_multimap<size_t, Entry> entries_ GUARDED_BY(mutex_);
  size_t size_checked_ GUARDED_BY(mutex_) = 64;
};

}  // namespace alloy
