// Selects the targets that belong to this node when the nodes of a cluster share them.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "services/cluster/cluster.h"
#include "services/cluster/cluster_key.h"
#include "signals/targets.h"

namespace alloy {

// A compact hash set for keys that are already hashes.
class KeySet {
 public:
  // Reserves memory for this many elements.
  void reserve(size_t count);
  // Returns false if the key was already in the set.
  bool insert(uint64_t key);
  bool contains(uint64_t key) const;
  size_t size() const { return size_ + has_zero_; }

 private:
  size_t find(uint64_t key) const;

  std::vector<uint64_t> slots_;  // The size is a power of two, and zero marks a free slot.
  size_t size_ = 0;
  bool has_zero_ = false;
};

struct ShareOfTargets {
  // The indices of this node's targets. Of several targets with the same key, only the first
  // counts.
  std::vector<uint32_t> own;
  std::vector<ClusterTerm> terms;  // When this node owns each target, if requested.
  KeySet others;                   // Keys of targets that this node doesn't own.
};

// Returns the targets that belong to this node now, for components that work continuously.
ShareOfTargets share_of_targets(const TargetList& targets, const ClusterView& view);
// Returns the targets that belong to this node now or soon, with their terms, for work at
// intervals. A component that respects the terms leaves no gaps and does nothing twice.
ShareOfTargets share_of_targets_with_terms(const TargetList& targets, const ClusterView& view);
// Returns the targets at the given indices.
TargetList targets_at(const TargetList& targets, std::span<const uint32_t> places);

}  // namespace alloy
