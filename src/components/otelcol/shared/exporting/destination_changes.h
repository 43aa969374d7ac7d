// Remembers the changes of a queue's addresses or tokens for requests that are in no queue. Such a
// request may outlast several changes, and must not reach another customer through any of them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "components/shared/outgoing/storage/destination.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::otelcol {

// The class isn't thread-safe.
class DestinationChanges {
 public:
  // Notes a change. The requests with a sequence below `requests_end` were taken before it.
  void add(uint64_t requests_end, outgoing::OutputIdentity former, outgoing::OutputIdentity next) {
    constexpr size_t changes_max = 64;  // Requests time out long before so many reloads.
    if (changes_.size() == changes_max) changes_.pop_front();
    changes_.push_back({requests_end, std::move(former), std::move(next)});
  }

  // Decides which changes lead to another pipeline. Call it at the end of each load, since the next
  // one replaces the evidence.
  void judge(const outgoing::StoredData& stored) {
    if (stored.is_loading()) return;
    for (Change& change : changes_) {
      if (!change.is_other_pipeline)
        change.is_other_pipeline = stored.changes_pipeline(change.former, change.next);
    }
  }

  // Returns the destinations for which a request was taken, or null if none has changed since.
  const outgoing::OutputIdentity* taken_for(uint64_t sequence) const {
    const auto first = first_after(sequence);
    return first == changes_.end() ? nullptr : &first->former;
  }
  // Tells whether any change since the request has led to another pipeline. Returns nothing while a
  // load leaves that open.
  std::optional<bool> has_changed_pipeline(uint64_t sequence) const {
    bool has_changed = false;
    for (auto change = first_after(sequence); change != changes_.end(); ++change) {
      if (!change->is_other_pipeline) return std::nullopt;
      has_changed |= *change->is_other_pipeline;
    }
    return has_changed;
  }

 private:
  struct Change {
    uint64_t requests_end = 0;
    outgoing::OutputIdentity former;
    outgoing::OutputIdentity next;
    std::optional<bool> is_other_pipeline = std::nullopt;
  };

  std::deque<Change>::const_iterator first_after(uint64_t sequence) const {
    return std::ranges::upper_bound(changes_, sequence, {}, &Change::requests_end);
  }

  std::deque<Change> changes_;
};

}  // namespace alloy::otelcol
