// The copies of other nodes' totals, from which this node continues if their owner fails.
//
// They are to a cluster what the disk is to a single node. An owner sends no result until each
// other node has replaced its copy, or the copy has expired, so the backend is never ahead of a
// copy. Dropping a copy is always safe: its totals then begin at zero.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "components/prometheus/aggregate/cluster/owners.h"

namespace alloy::prometheus::aggregate {

// One part of a copy of a node's totals. A copy's parts have the same `written_ms`.
struct CopyPart {
  static Result<CopyPart> decode(std::string_view message);
  std::string encode() const;

  std::string owner;
  int64_t life = 0;  // This id changes whenever the owner has lost its totals.
  int64_t written_ms = 0;
  int64_t expires_ms = 0;  // 0 if the message only announces the owner's id in `life`.
  std::string records = {};
  uint64_t ring_key = 0;  // See Owners::key(). Older releases leave it 0.
};

// Not thread-safe. Released records are appended to `released`.
class Copies {
 public:
  void take(CopyPart part, int64_t now_ms, std::vector<std::string>& released);
  // Adds state from a leaving node, but only if this node has a backup copy from the same time.
  void extend(const CopyPart& part);
  // Releases the copies of the nodes that own nothing any more.
  void follow(const Owners& owners, int64_t now_ms, std::vector<std::string>& released);
  std::map<std::string, CopyPart> take_all() { return std::exchange(copies_, {}); }
  // Drops all copies, including those that are still on their way.
  void drop_all(int64_t now_ms);

 private:
  bool has_room_for(const CopyPart& part) const;

  std::map<std::string, CopyPart> copies_;
  std::vector<std::string> owners_;
  int64_t dropped_ms_ = 0;
};

}  // namespace alloy::prometheus::aggregate
