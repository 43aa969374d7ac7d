// Remembers the parts that backends took of requests that failed because of another backend. Their
// senders send the whole request again; these parts aren't sent twice.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/exporter/loadbalancing/routing.h"

namespace alloy::otelcol::loadbalancing {

// Tells how a request was split, and which backends have taken their part. A backend may still
// take its part after the request has failed.
struct TakenParts {
  Routing routing;
  std::shared_ptr<const HashRing> ring;
  std::vector<std::atomic<bool>> is_taken;   // One flag per backend on the ring.
  std::shared_ptr<const TakenParts> former;  // An earlier, different split of the request.

  // Returns the parts of the request that no backend has accepted.
  std::vector<RoutedPart> rest_of(otlp::Signal signal, std::string_view encoded) const {
    std::string rest;
    if (former) {
      for (const RoutedPart& part : former->rest_of(signal, encoded)) rest += part.encoded;
      encoded = rest;
    }
    std::vector<RoutedPart> parts = route(routing, *ring, signal, encoded);
    std::erase_if(parts, [&](const RoutedPart& part) { return is_taken[part.owner].load(); });
    return parts;
  }
};

// All functions may be called from any thread.
class FailedRequests {
 public:
  using Entry = std::pair<size_t, std::shared_ptr<TakenParts>>;

  static size_t key_of(otlp::Signal signal, std::string_view encoded) {
    return std::hash<std::string_view>()(encoded) + static_cast<size_t>(signal);
  }

  void remember(size_t request, std::shared_ptr<TakenParts> parts) {
    const MutexLock lock(mutex_);
    requests_.emplace_back(request, std::move(parts));
    if (requests_.size() > requests_max) requests_.pop_front();
  }
  // Removes and returns the parts of the request that backends have taken, or null if it is new.
  std::shared_ptr<TakenParts> claim(size_t request) {
    const MutexLock lock(mutex_);
    const auto found = std::ranges::find(requests_, request, &Entry::first);
    if (found == requests_.end()) return nullptr;
    std::shared_ptr<TakenParts> parts = std::move(found->second);
    requests_.erase(found);
    return parts;
  }

 private:
  // A limit is needed because senders that never retry leave their entries behind.
  static constexpr size_t requests_max = 10'000;

  Mutex mutex_;
  std::deque<Entry> requests_ GUARDED_BY(mutex_);  // The oldest comes first.
};

}  // namespace alloy::otelcol::loadbalancing
