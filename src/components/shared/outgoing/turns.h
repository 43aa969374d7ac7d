// Decides which requests may be under way together, so that each series and stream stays in order.
//
// Each tenant has a line, because no series belongs to two. In a line, the records that were
// written with the same lanes make a formation. The lanes of the first formation go side by side,
// each with one request at a time; the next formation waits for all of them. A backlog therefore
// leaves over as many requests at once as it has tenants and lanes.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <tuple>

#include "components/shared/outgoing/request.h"

namespace alloy::outgoing {

// Not thread-safe, and without I/O.
class Turns {
 public:
  // Beyond these limits, a tenant that the endpoint limits holds up the others.
  static constexpr size_t limited_tenants_max = 256;
  static constexpr size_t limited_requests_max = 20'000;

  // Takes requests in the order of their queue.
  void add(RequestPointer request);
  // Tells whether reading further may find a request that can go, within bounded memory.
  bool wants_more() const;
  bool has_ready() const { return !ready_.empty(); }
  RequestPointer take_ready();
  // The requests behind this one needn't wait for it any longer.
  void let_pass(Request& request);

  // The endpoint limits the tenant. Until its line is empty, its requests wait without their
  // payload, so that reading goes on.
  enum class Limit : unsigned char { begins, goes_on, no_room };
  Limit limit(const std::string& tenant);
  size_t limited_requests() const { return limited_requests_; }

 private:
  struct Formation {
    std::tuple<const SentQueue*, uint32_t, uint16_t> name;  // The queue, kind and lanes.
    // The first request of each lane has its turn if this is the first formation.
    std::map<uint16_t, std::deque<RequestPointer>> lanes;
  };
  struct Line {
    std::deque<Formation> formations;
    size_t requests = 0;
    bool is_limited = false;
  };
  void give_turn(const RequestPointer& request);

  std::map<std::string, Line> lines_;
  std::deque<RequestPointer> ready_;  // They have their turn, and wait for a slot.
  size_t loaded_behind_ = 0;          // Requests that wait for their turn with their payload.
  size_t lanes_ = 1;                  // Those of the last request.
  size_t limited_tenants_ = 0;
  size_t limited_requests_ = 0;
};

}  // namespace alloy::outgoing
