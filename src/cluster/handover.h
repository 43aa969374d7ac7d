// Lets work change hands without gaps or duplicates. A node that joins or leaves tells the others
// in advance from which moment this counts. The old owners work until then, and the new ones
// afterwards. Because all nodes know the same moment, each scrape has exactly one owner.
//
// Grafana Alloy's protocol doesn't have these announcements. They are sent separately, and its
// nodes answer that they don't know them. With such nodes, work changes hands as soon as they hear
// of the change.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "cluster/roles.h"

namespace alloy::cluster {

// Changes are announced this long in advance, so that all nodes can prepare.
inline constexpr Duration announcement_lead = 1s;

struct Announcement {
  std::string node;
  NodeRole role = NodeRole::viewer;  // Participant or terminating.
  int64_t at_ms = 0;                 // From when it counts, in milliseconds since the epoch ...
  int64_t in_ms = 0;                 // ... and how far away that was when it was sent.
};

std::string encode(const Announcement& announcement);
Result<Announcement> decode_announcement(std::string_view body);

// Returns the announced moment by this node's clock. Clocks that are nearly right mean the same
// moment; with others, what counts is how far away it is.
WallTime announced_moment(int64_t at_ms, int64_t in_ms, WallTime now);

// The changes that have been announced but haven't taken effect.
class Announcements {
 public:
  // An announcement that makes no sense is ignored: false.
  bool add(const Announcement& announcement, WallTime now);
  // Tells whether the node has already sent this announcement or a later one. Somebody else is then
  // repeating it.
  bool is_replayed(const Announcement& announcement) const;
  // The nodes that don't know announcements, as far as this one has asked them. A node that
  // announces something has been replaced by one that does.
  void set_unaware(std::set<std::string, std::less<>> nodes) { unaware_ = std::move(nodes); }
  const std::set<std::string, std::less<>>& unaware() const { return unaware_; }
  // Leaves out what has been in force for a while, and what is about nodes that are gone.
  void forget_past(std::span<const Peer> peers, WallTime now);
  // Returns when forget_past() next gives up an announcement that no role has confirmed. A node
  // that was paused reads those of processes that have long been replaced.
  std::optional<WallTime> next_expiry() const;

  // Each entry says which nodes take part from a certain time on. The first one counts now.
  struct Step {
    WallTime from;
    std::vector<std::string> participants;  // Sorted.
  };
  std::vector<Step> timeline(std::span<const Peer> peers, WallTime now) const;

 private:
  struct Pending {
    NodeRole role;
    WallTime at;
  };
  bool takes_part(const Peer& peer, WallTime when) const;

  std::map<std::string, Pending, std::less<>> pending_;
  std::set<std::string, std::less<>> unaware_;
  std::map<std::string, int64_t, std::less<>> latest_;  // Each node's last moment, by its clock.
};

}  // namespace alloy::cluster
