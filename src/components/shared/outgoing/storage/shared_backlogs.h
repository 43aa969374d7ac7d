// Divides the backlog of an output that leads to several destinations, when these change.
//
// Such an output has one position. So its reader notes from which destinations its older records
// are withheld: from one that has had them, and from a tenant that has replaced another. A
// destination that is gone gets a reader of its own, which the queue keeps without an owner.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "components/shared/outgoing/storage/destination.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "queue/log.h"

namespace alloy::outgoing {

// Records from an upstream queue identify destinations by their ids at that time. So when an id
// changes, as with a new address or token, a reader also matches an alias when it withholds
// records. The alias combines one half of the old id with one half of the new one.
constexpr uint64_t alias_of(uint64_t former, uint64_t present) {
  return (former & ~uint64_t{UINT32_MAX}) | (present & UINT32_MAX);
}
constexpr bool is_alias_for(uint64_t entry, uint64_t present) {
  return entry != present && alias_of(entry, present) == entry;
}

class SharedBacklogs {
 public:
  enum class Content : unsigned char { metrics, other };

  // By default, there was no change of destinations, so no data is withheld from any.
  SharedBacklogs() = default;
  // Takes the names of all readers before and after the change.
  SharedBacklogs(const std::vector<std::string>& former, const std::vector<std::string>& next,
                 Content content = Content::metrics);

  // Returns what `heir` withholds once it has taken over from the `former` readers of this log.
  std::vector<queue::Withheld> withheld_by(const queue::Log& log, const std::string& heir,
                                           const std::vector<std::string>& former) const;
  // Adds a reader for the destinations that a former reader loses, and returns its name. The name
  // is empty if nothing waits for such a destination.
  std::string split_off(queue::Log& log, const std::string& former) const;
  // Keeps split_off() from splitting a reader whose only backlog is the unfinished batch.
  void leave_undivided(const std::string& former) { undivided_.insert(former); }
  // Withholds an ownerless backlog from the remaining destinations, since it may return to an
  // output that leads to them too.
  void withhold_from_others(queue::Log& log, const std::string& key) const;

 private:
  std::set<std::string> undivided_;
  // These members hold destinations, each identified by its number_of().
  std::multimap<uint64_t, uint64_t> predecessors_;
  std::set<uint64_t> next_;
  std::set<uint64_t> gone_;
  std::set<uint64_t> replacements_;
};

}  // namespace alloy::outgoing
