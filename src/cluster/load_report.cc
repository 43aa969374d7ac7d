#include "cluster/load_report.h"

#include <algorithm>

#include "base/formats/cut_at_character.h"

namespace alloy::cluster {
namespace {

// A target is balanced individually if this many targets of its size would fill a node.
constexpr Load large_targets_per_node = 25;
// The most targets that are balanced individually on a node whose load is far above the plan's.
constexpr Load large_targets_max = 100;
// A report is settled if at most one in this many targets still awaits its first measurement.
constexpr size_t targets_per_pending = 100;
constexpr size_t target_name_bytes_max = 120;

std::vector<TargetCost> join_equal_keys(std::vector<TargetCost> costs) {
  std::ranges::sort(costs, {}, &TargetCost::key);
  std::vector<TargetCost> joined;
  for (TargetCost& cost : costs) {
    if (joined.empty() || joined.back().key != cost.key) {
      joined.push_back(std::move(cost));
    } else {
      joined.back().load += cost.load;
      joined.back().is_pending |= cost.is_pending;
    }
  }
  return joined;
}

std::string shown_name(const std::string& name) {
  return std::string(name.empty() ? "?" : cut_at_character(name, target_name_bytes_max));
}

}  // namespace

LoadReport make_load_report(std::vector<TargetCost> costs, const Placement& placement,
                            std::string_view node) {
  const auto& pins = placement.plan().pins;
  Load fixed = 0;
  for (const TargetCost& cost : costs) fixed += cost.is_fixed ? cost.load : 0;
  std::erase_if(costs, [&](const TargetCost& cost) {
    return cost.is_fixed || *placement.owner(cost.key, cost.zone) != node;
  });
  costs = join_equal_keys(std::move(costs));
  LoadReport report{.profile = {},
                    .plan = placement.plan().id,
                    .participants = hash_of_participants(placement.participants()),
                    .load = fixed};
  size_t pending = 0;
  for (TargetCost& cost : costs) {
    // A large target keeps its reserved load while it is down or has just arrived.
    if (const auto pin = pins.find(cost.key); pin != pins.end() && cost.load == 0)
      cost.load = pin->second.load;
    else if (cost.is_pending)
      ++pending;
    report.load += cost.load;
  }
  report.is_settled = pending * targets_per_pending <= costs.size();

  const Load large =
      std::max(placement.fair_load(node) / large_targets_per_node, report.load / large_targets_max);
  std::map<uint64_t, Piece> pieces;
  for (const TargetCost& cost : costs) {
    const Placement::Place place = placement.locate(cost.key, cost.zone);
    const bool is_alone = cost.load > large || pins.contains(cost.key);
    const uint64_t id = is_alone ? cost.key : place.group;
    Piece& piece = pieces[id];
    piece.id = id;
    piece.load += cost.load;
    if (place.is_zoned) piece.zone = cost.zone;
    if (is_alone) piece.target = shown_name(cost.name);
  }
  for (auto& [id, piece] : pieces) report.pieces.push_back(std::move(piece));
  // A pin that no report mentions is removed, so pinned pieces are the last to be left out.
  std::ranges::sort(report.pieces, std::greater(), [&](const Piece& piece) {
    return std::pair(pins.contains(piece.id), piece.load);
  });
  if (report.pieces.size() > report_pieces_max) report.pieces.resize(report_pieces_max);
  return report;
}

}  // namespace alloy::cluster
