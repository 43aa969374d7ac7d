// Remembers the changes of an exporter's address or token for requests that are in no queue. Such a
// request may outlast several changes, and must not reach another customer through any of them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "components/shared/outgoing/storage/destination.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/outgoing/storage/withholding.h"

namespace alloy::otelcol {

// The class isn't thread-safe.
class DestinationChanges {
 public:
  // Notes a change. The requests with a sequence below `requests_end` were taken before it.
  void add(uint64_t requests_end, outgoing::DestinationIdentity former,
           outgoing::DestinationIdentity next) {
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
        change.is_other_pipeline = stored.are_of_two_pipelines(change.former, change.next);
    }
  }

  enum class Relation : unsigned char { same, moved, other_pipeline, undecided };
  // Tells how a destination, given by its outgoing::number_of(), relates to the one for which the
  // request was taken.
  Relation relation_to(uint64_t destination, uint64_t sequence) const {
    const auto first = std::ranges::upper_bound(changes_, sequence, {}, &Change::requests_end);
    if (first == changes_.end() || outgoing::number_of(first->former) == destination)
      return Relation::same;
    Relation relation = Relation::moved;
    for (auto change = first; change != changes_.end(); ++change) {
      if (!change->is_other_pipeline) return Relation::undecided;
      if (*change->is_other_pipeline) relation = Relation::other_pipeline;
    }
    return relation;
  }

 private:
  struct Change {
    uint64_t requests_end = 0;
    outgoing::DestinationIdentity former;
    outgoing::DestinationIdentity next;
    std::optional<bool> is_other_pipeline = std::nullopt;
  };

  std::deque<Change> changes_;
};

}  // namespace alloy::otelcol
