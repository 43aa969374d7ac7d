// Decides which requests of a tenant may be in flight together, so that each series and stream
// stays in order.
//
// A request waits for earlier requests that share a key with it. The keys are the hashes of its
// series if the sender has decoded it, and otherwise its lane. Keys of different kinds can't be
// compared, so consecutive requests of one kind form a group, which waits for the previous group.
#pragma once

#include <deque>
#include <map>
#include <tuple>
#include <unordered_map>

#include "components/shared/outgoing/request.h"

namespace alloy::outgoing {

// The class is not thread-safe and does no I/O.
class RequestOrder {
 public:
  // Adds a request, in queue order. Returns true if the request can be sent at once.
  bool add(const RequestPointer& request);
  // Stops later requests from waiting for this one. Returns the requests that can now be sent.
  std::vector<RequestPointer> let_pass(Request& request);
  // The number of requests that wait for others.
  size_t waiting() const { return waiting_; }
  void unload_waiting();

 private:
  struct Group {
    std::tuple<const SentQueue*, uint32_t, uint16_t> name;  // The log, key kind and lane count.
    std::map<const Request*, RequestPointer> members;
    std::vector<Request*> first_ones;  // These requests only wait for the previous group.
    std::unordered_map<uint64_t, Request*> last_with_key;
  };

  std::deque<Group> groups_;
  size_t waiting_ = 0;
};

}  // namespace alloy::outgoing
