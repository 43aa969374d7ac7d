// Decides which requests may be under way together, so that each series and stream stays in order.
//
// Each tenant has a line, because no series belongs to two. A request waits for the earlier ones in
// its line that have one of its keys. These are the hashes of its series if the sender has looked
// into it, and otherwise the number of its lane. Keys of different kinds can't be compared, so
// neighbours with the same kind make a group, and the next group waits for all of them.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>

#include "components/shared/outgoing/request.h"

namespace alloy::outgoing {

// Not thread-safe, and without I/O.
class RequestOrder {
 public:
  // Beyond these limits, a tenant that the endpoint limits holds up the others.
  static constexpr size_t limited_tenants_max = 256;
  static constexpr size_t limited_requests_max = 20'000;

  // Takes requests in the order of their queue.
  void add(RequestPointer request);
  // Tells whether reading further may find one of `at_once` requests that can go, within bounded
  // memory.
  bool wants_more(size_t at_once) const;
  bool has_ready() const { return !ready_.empty(); }
  RequestPointer take_ready();
  // The requests behind this one needn't wait for it any longer.
  void let_pass(Request& request);

  // The endpoint limits the tenant. Until its line is empty, its requests wait without their
  // payload, so that reading goes on.
  enum class Limit : unsigned char { begins, goes_on, no_room };
  Limit limit(const std::string& tenant);
  size_t limited_requests() const { return limited_requests_; }
  // Takes a request in place of add() if its tenant is limited. Keys take memory too, so the
  // request only needs them when next_parked() returns it.
  bool park_if_limited(const RequestPointer& request);
  // Returns the request that place_parked() is due for, or null.
  RequestPointer next_parked(size_t at_once) const;
  void place_parked(const std::string& tenant);

 private:
  struct Group {
    std::tuple<const SentQueue*, uint32_t, uint16_t> name;  // The queue, kind and lanes.
    std::map<const Request*, RequestPointer> members;
    std::vector<Request*> first_ones;  // These only wait for the group before.
    std::unordered_map<uint64_t, Request*> last_with_key;
  };
  struct Line {
    std::deque<Group> groups;
    size_t placed = 0;  // The members of all groups.
    std::deque<RequestPointer> parked;
    bool is_limited = false;
    bool is_moving = true;  // The last answer wasn't a limit.
  };
  void place(Line& line, RequestPointer request);
  void give_turn(const Group& group, Request& request);

  std::map<std::string, Line> lines_;
  std::set<std::string> limited_tenants_;
  std::deque<RequestPointer> ready_;  // They have their turn, and wait for a slot.
  size_t read_ahead_ = 0;             // See Request::is_read_ahead_.
  size_t limited_requests_ = 0;
};

}  // namespace alloy::outgoing
