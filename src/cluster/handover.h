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
  NodeRole role = NodeRole::viewer;  // The new role: participant or terminating.
  int64_t at_ms = 0;                 // When the role takes effect, in Unix milliseconds.
  int64_t in_ms = 0;                 // The time from sending until `at_ms`.
};

std::string encode(const Announcement& announcement);
Result<Announcement> decode_announcement(std::string_view body);

// Returns the announced moment on this node's clock. That is `at_ms` if the clocks nearly agree,
// and otherwise `in_ms` from now.
WallTime announced_moment(int64_t at_ms, int64_t in_ms, WallTime now);

// The changes that have been announced but haven't taken effect.
class Announcements {
 public:
  // Returns false, and ignores the announcement, if it makes no sense.
  bool add(const Announcement& announcement, WallTime now);
  // Tells whether the node has already sent this announcement or a later one, which makes this one
  // a replay by somebody else.
  bool is_replayed(const Announcement& announcement) const;
  // Sets the nodes that have answered that they don't support announcements. A node that later
  // announces something has been replaced by one that does support them.
  void set_unaware(std::set<std::string, std::less<>> nodes) { unaware_ = std::move(nodes); }
  const std::set<std::string, std::less<>>& unaware() const { return unaware_; }
  // Forgets announcements that took effect a while ago, and those of nodes that are gone.
  void forget_past(std::span<const Peer> peers, WallTime now);
  // Returns when forget_past() next drops an announcement that no role change has confirmed. A node
  // that was paused may read announcements of processes that were replaced long ago.
  std::optional<WallTime> next_expiry() const;

  // Each entry says which nodes take part from a certain time on. The first one counts now.
  struct Step {
    WallTime from;
    std::vector<std::string> participants;  // The names are sorted.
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
  // Each node's last announced time, by its clock.
  std::map<std::string, int64_t, std::less<>> latest_;
};

}  // namespace alloy::cluster
