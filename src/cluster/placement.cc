#include "cluster/placement.h"

#include <algorithm>

namespace alloy::cluster {
namespace {

// Each node is assigned this many target groups of its zone, and as many of the whole cluster.
constexpr uint64_t groups_per_ring = 128;

}  // namespace

std::shared_ptr<const Placement> Placement::create(std::shared_ptr<const Plan> plan,
                                                   std::vector<std::string> participants,
                                                   const Placement* earlier) {
  if (!plan->ring_node.empty()) return nullptr;
  auto placement = std::make_shared<Placement>();
  placement->plan_ = std::move(plan);
  placement->participants_ = std::move(participants);
  placement->make_rings(earlier);
  if (placement->zones_.empty()) return nullptr;
  placement->place_pins();
  return placement;
}

void Placement::make_rings(const Placement* earlier) {
  double load = 0;
  double weight = 0;
  for (const auto& [name, member] : plan_->members) {
    load += static_cast<double>(member.load);
    if (!std::ranges::binary_search(participants_, name)) continue;
    weight += member.profile.weight;
    const size_t tokens = Ring::tokens_per_node * member.profile.weight / weight_default;
    zones_[""].counts[name] = tokens;
    zones_[member.profile.zone].counts[name] = tokens;
  }
  if (weight > 0) load_per_weight_ = load / weight;
  for (auto& [name, zone] : zones_) {
    const bool is_known = earlier != nullptr && earlier->zones_.contains(name) &&
                          earlier->zones_.at(name).counts == zone.counts;
    zone.ring = is_known ? earlier->zones_.at(name).ring : Ring::weighted(zone.counts);
  }
}

// Work that was pinned to departed nodes goes to the least loaded nodes, the largest item first.
// The hash ring might give several large items to the same node.
void Placement::place_pins() {
  std::vector<std::pair<Load, uint64_t>> orphans;
  for (const auto& [id, pin] : plan_->pins) {
    if (zones_.at("").counts.contains(pin.node))
      pins_.emplace(id, &pin.node);
    else
      orphans.emplace_back(pin.load, id);
  }
  if (orphans.empty()) return;
  std::ranges::sort(orphans, std::greater());
  // All nodes must get the same result on any processor, so this uses only integers.
  struct Heir {
    const std::string* name;
    const NodeProfile* profile;
    Load load;
  };
  std::vector<Heir> heirs;
  for (const auto& [name, member] : plan_->members)
    if (zones_.at("").counts.contains(name)) heirs.push_back({&name, &member.profile, member.load});
  for (const auto& [load, id] : orphans) {
    const std::string& zone = plan_->pins.at(id).zone;
    Heir& heir = *std::ranges::min_element(heirs, {}, [&zone, added = load](const Heir& one) {
      const bool is_elsewhere = !zone.empty() && one.profile->zone != zone;
      return std::pair(is_elsewhere, (one.load + added) * weight_max / one.profile->weight);
    });
    heir.load += load;
    pins_.emplace(id, heir.name);
  }
}

Placement::Place Placement::locate(uint64_t key, std::string_view zone) const {
  const auto own = zone.empty() ? zones_.end() : zones_.find(zone);
  const bool is_zoned = own != zones_.end();
  const std::string* home = (is_zoned ? own : zones_.begin())->second.ring.owner(key);
  // The ring looks at the upper bits of a key, so the lower ones divide a node's keys evenly.
  const uint64_t group =
      string_key(*home) + (is_zoned ? groups_per_ring : 0) + key % groups_per_ring;
  auto pin = pins_.find(key);
  if (pin == pins_.end()) pin = pins_.find(group);
  return {.owner = pin == pins_.end() ? home : pin->second, .group = group, .is_zoned = is_zoned};
}

bool Placement::is_home(uint64_t group, std::string_view node) {
  return group - string_key(node) < 2 * groups_per_ring;
}

Load Placement::fair_load(std::string_view node) const {
  const auto member = plan_->members.find(node);
  if (member == plan_->members.end() || !std::ranges::binary_search(participants_, node)) return 0;
  return static_cast<Load>(load_per_weight_ * member->second.profile.weight);
}

uint64_t hash_of_participants(std::span<const std::string> names) {
  uint64_t sum = 0;
  for (const std::string& name : names) sum += string_key(name);
  return sum;
}

}  // namespace alloy::cluster
