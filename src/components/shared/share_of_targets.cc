#include "components/shared/share_of_targets.h"

#include <bit>
#include <utility>

namespace alloy {

namespace {

constexpr size_t slots_min = 16;

}  // namespace

// Returns the slot of a key, or the free slot where it belongs.
size_t KeySet::find(uint64_t key) const {
  size_t at = key & (slots_.size() - 1);
  while (slots_[at] != 0 && slots_[at] != key) at = (at + 1) & (slots_.size() - 1);
  return at;
}

void KeySet::reserve(size_t count) {
  if (2 * count <= slots_.size()) return;
  const auto before = std::exchange(slots_, {});
  slots_.resize(std::bit_ceil(std::max(2 * count, slots_min)));
  for (const uint64_t key : before)
    if (key != 0) slots_[find(key)] = key;
}

bool KeySet::insert(uint64_t key) {
  if (key == 0) return !std::exchange(has_zero_, true);
  reserve(size_ + 1);
  uint64_t& slot = slots_[find(key)];
  if (slot == key) return false;
  slot = key;
  ++size_;
  return true;
}

bool KeySet::contains(uint64_t key) const {
  if (key == 0) return has_zero_;
  return !slots_.empty() && slots_[find(key)] == key;
}

namespace {

// Splits the targets into ours and others. `take` tells whether this node owns a key, and may
// record more about it.
template <class Take>
void divide(const TargetList& targets, ShareOfTargets& share, Take take) {
  KeySet seen;
  seen.reserve(targets.size());
  share.others.reserve(targets.size());
  for (size_t i = 0; i < targets.size(); ++i) {
    const uint64_t key = cluster_key(targets[i]);
    if (!seen.insert(key)) continue;
    if (take(key, targets[i]))
      share.own.push_back(static_cast<uint32_t>(i));
    else
      share.others.insert(key);
  }
}

}  // namespace

ShareOfTargets share_of_targets(const TargetList& targets, const ClusterView& view) {
  ShareOfTargets share;
  divide(targets, share,
         [&](uint64_t key, const Target& target) { return view.owns(key, view.zone_of(target)); });
  return share;
}

TargetList targets_at(const TargetList& targets, std::span<const uint32_t> places) {
  std::vector<Target> selected;
  selected.reserve(places.size());
  for (const uint32_t place : places) selected.push_back(targets[place]);
  return TargetList(std::move(selected));
}

ShareOfTargets share_of_targets_with_terms(const TargetList& targets, const ClusterView& view) {
  ShareOfTargets share;
  divide(targets, share, [&](uint64_t key, const Target& target) {
    const auto term = view.term(key, view.zone_of(target));
    if (term) share.terms.push_back(*term);
    return term.has_value();
  });
  return share;
}

}  // namespace alloy
