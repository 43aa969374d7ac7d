#include "cluster/losses.h"

#include <algorithm>

namespace alloy::cluster {
namespace {

// Nodes that vanish within this time of each other may have done so by the same split.
constexpr Duration loss_memory = 5min;
constexpr Duration refusal_memory = 1min;

}  // namespace

void Losses::follow(Names participants, const Names& others, SteadyTime now) {
  const bool has_newcomer = !std::ranges::includes(participants_, participants);
  std::erase_if(lost_, [&](const auto& lost) {
    return participants.contains(lost.first) ||
           (!is_cut_off_ && now - lost.second.time > loss_memory);
  });
  std::erase_if(refusals_, [&](const auto& refusal) {
    return !participants_.contains(refusal.first) || now - refusal.second > refusal_memory;
  });
  const size_t lost_before = lost_.size();
  for (const std::string& name : participants_) {
    if (!participants.contains(name) && !others.contains(name))
      lost_[name] = {.time = now, .has_ended = refusals_.contains(name)};
  }
  participants_ = std::move(participants);
  // A node that leaves in an orderly way doesn't turn the larger side of a split into the smaller.
  if (is_cut_off_ ? has_newcomer : lost_.size() > lost_before) is_cut_off_ = is_outweighed();
}

bool Losses::is_outweighed() const {
  if (participants_.empty()) return false;
  // If all other nodes (at least two) seem to have exited, a firewall is the likelier cause.
  if (participants_.size() == 1 && lost_.size() > 1) return true;
  Names silent;
  for (const auto& [name, loss] : lost_)
    if (!loss.has_ended) silent.insert(name);
  return outweighs(silent, participants_);
}

bool outweighs(const Losses::Names& side, const Losses::Names& other) {
  return side.size() == other.size() ? side < other : side.size() > other.size();
}

}  // namespace alloy::cluster
