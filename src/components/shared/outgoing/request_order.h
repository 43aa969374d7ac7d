// Decides which requests of a tenant may be under way together, so that each series and stream
// stays in order.
//
// A request waits for the earlier ones that have one of its keys. These are the hashes of its
// series if the sender has looked into it, and otherwise the number of its lane. Keys of different
// kinds can't be compared, so neighbours with the same kind make a group, and the next group waits
// for all of them.
#pragma once

#include <deque>
#include <map>
#include <tuple>
#include <unordered_map>

#include "components/shared/outgoing/request.h"

namespace alloy::outgoing {

// Not thread-safe, and without I/O.
class RequestOrder {
 public:
  // Takes requests in the order of their queue. Returns true if this one needn't wait.
  bool add(const RequestPointer& request);
  // Later requests needn't wait for this one any longer. Returns those whose turn it is now.
  std::vector<RequestPointer> let_pass(Request& request);
  // The number of requests that wait for others.
  size_t waiting() const { return waiting_; }
  void unload_waiting();

 private:
  struct Group {
    std::tuple<const SentQueue*, uint32_t, uint16_t> name;  // The log, kind and lanes.
    std::map<const Request*, RequestPointer> members;
    std::vector<Request*> first_ones;  // These only wait for the group before.
    std::unordered_map<uint64_t, Request*> last_with_key;
  };

  std::deque<Group> groups_;
  size_t waiting_ = 0;
};

}  // namespace alloy::outgoing
