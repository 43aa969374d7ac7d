#include "cluster/balance.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "cluster/limits.h"
#include "cluster/placement.h"

namespace alloy::cluster {
namespace {

// An overloaded node aims for goal_level, but accepts full_level before any work leaves its zone.
// Receiving nodes are filled up to the same levels.
constexpr double goal_level = 1.04;
constexpr double full_level = 1.10;
// The emptiest node has at most its fair share, so a work item up to this fraction always fits.
constexpr double small_part = full_level - 1;
// A move must improve the balance by at least this fraction of a node's fair share.
constexpr double gain_min = 0.02;
// A target that has shrunk below this fraction of a node's share returns to its group.
constexpr double pinned_part_min = 0.005;
// A plan's loads are only updated when the reports differ by more than these fractions.
constexpr double member_tolerance = 0.05;
constexpr double pin_tolerance = 0.2;

double amount(const Piece& piece) { return static_cast<double>(piece.load); }

Load unless_close(Load known, double measured, double tolerance) {
  const bool is_close = std::abs(measured - static_cast<double>(known)) <= tolerance * measured;
  return is_close ? known : static_cast<Load>(std::max(measured, 0.0));
}

template <class Described>
void keep_largest(std::vector<Described>& list) {
  std::ranges::sort(list, std::greater(), &Described::load);
  if (list.size() > described_max) list.resize(described_max);
}

}  // namespace

Balance::Balance(const Plan& plan, const Reports& reports) : plan_(plan), reports_(reports) {
  double load = 0;
  double weight = 0;
  for (const auto& [name, report] : reports) {
    if (report == nullptr) continue;
    load += static_cast<double>(report->load);
    weight += report->profile.weight;
    bins_.push_back({.name = name, .zone = report->profile.zone});
  }
  if (bins_.empty()) return;
  load = std::max(load, 1.0);
  mean_share_ = load / static_cast<double>(bins_.size());
  pins_max_ = std::min(report_pieces_max / 2, plan_pins_max / reports.size());
  for (Bin& bin : bins_) {
    const LoadReport& report = *reports.at(bin.name);
    bin.share = load * report.profile.weight / weight;
    for (const Piece& piece : report.pieces) add(bin, {&piece, &bin});
    // Load that can't move, such as singletons' targets, counts as a large work item.
    bin.large_load += std::max(static_cast<double>(report.load) - bin.load, 0.0);
    bin.load = static_cast<double>(report.load);
    zones_[""].push_back(&bin);
    if (!bin.zone.empty()) zones_[bin.zone].push_back(&bin);
  }
}

std::map<std::string, double> Balance::levels() const {
  std::map<std::string, double> levels;
  for (const Bin& bin : bins_) levels.emplace(bin.name, bin.level());
  return levels;
}

bool Balance::is_large(const Piece& piece) const {
  return amount(piece) > small_part * mean_share_;
}

// Large targets are pinned even to their home node, so that a ring change doesn't move them.
bool Balance::needs_pin(const Piece& piece, const Bin& bin) const {
  return piece.target.empty() ? !Placement::is_home(piece.id, bin.name)
                              : amount(piece) >= pinned_part_min * mean_share_;
}

void Balance::add(Bin& bin, const Held& held) {
  bin.pieces.push_back(held);
  bin.load += amount(*held.piece);
  if (is_large(*held.piece)) bin.large_load += amount(*held.piece);
  if (needs_pin(*held.piece, bin)) ++bin.pins;
}

void Balance::move(Bin& from, size_t index, Bin& to, MoveReason reason) {
  Held held = from.pieces[index];
  from.pieces.erase(from.pieces.begin() + static_cast<std::ptrdiff_t>(index));
  from.load -= amount(*held.piece);
  if (is_large(*held.piece)) from.large_load -= amount(*held.piece);
  if (needs_pin(*held.piece, from)) --from.pins;
  held.reason = reason;
  add(to, held);
}

// Returns the node that would be least loaded after taking `piece`, unless it exceeds `level_max`.
Balance::Bin* Balance::find_room(const Piece& piece, Reach reach, Measure measure,
                                 double level_max) {
  const auto zone = zones_.find(reach == Reach::own_zone ? piece.zone : std::string_view());
  if (zone == zones_.end()) return nullptr;
  Bin* best = nullptr;
  std::pair best_levels(level_max, HUGE_VAL);
  for (Bin* bin : zone->second) {
    const std::pair levels((bin->*measure + amount(piece)) / bin->share, bin->level());
    if (levels >= best_levels || (bin->pins >= pins_max_ && needs_pin(piece, *bin))) continue;
    best = bin;
    best_levels = levels;
  }
  return best;
}

// Large pieces are placed as if there were no small ones, which make room afterwards. Otherwise a
// cluster of evenly filled nodes would have no place for any of them.
bool Balance::move_one_large(Bin& from) {
  const double level = from.large_load / from.share;
  if (level <= overload_level) return false;
  // Work from other zones moves first and that of the node's own zone last, smaller loads first.
  std::ranges::sort(from.pieces, {}, [&](const Held& held) {
    const std::string& zone = held.piece->zone;
    return std::tuple(!zone.empty() && zone == from.zone, zone.empty(), held.piece->load);
  });
  // If a target fits on no node, moving it must clearly lower the highest load level.
  const double level_max = std::max(full_level, level / overload_level);
  for (size_t i = 0; i < from.pieces.size(); ++i) {
    const Piece& piece = *from.pieces[i].piece;
    if (!is_large(piece)) continue;
    Bin* to = find_room(piece, Reach::own_zone, &Bin::large_load, full_level);
    if (to == nullptr) to = find_room(piece, Reach::anywhere, &Bin::large_load, level_max);
    if (to == nullptr) continue;
    move(from, i, *to, MoveReason::overload);
    to_relieve_.insert(to);
    return true;
  }
  return false;
}

// Moves the largest work items that fit on other nodes, until this node's load reaches `goal`.
void Balance::shed(Bin& from, Reach reach, double goal) {
  std::ranges::sort(from.pieces, {}, [](const Held& held) { return held.piece->load; });
  for (size_t i = from.pieces.size(); i-- > 0 && from.level() > goal;) {
    const Piece& piece = *from.pieces[i].piece;
    const double excess = from.load - goal * from.share;
    if (piece.load == 0 || (is_large(piece) && amount(piece) > excess + small_part * from.share))
      continue;
    if (!piece.target.empty() && !needs_pin(piece, from)) continue;
    if (Bin* to = find_room(piece, reach, &Bin::load, goal))
      move(from, i, *to, MoveReason::overload);
  }
}

void Balance::return_to_zones() {
  for (Bin& from : bins_) {
    for (size_t i = from.pieces.size(); i-- > 0;) {
      const Piece& piece = *from.pieces[i].piece;
      if (piece.zone.empty() || piece.zone == from.zone) continue;
      if (Bin* to = find_room(piece, Reach::own_zone, &Bin::load, goal_level))
        move(from, i, *to, MoveReason::zone);
    }
  }
}

void Balance::relieve(const std::set<std::string>& overloaded) {
  for (Bin& bin : bins_) {
    if (!overloaded.contains(bin.name)) continue;
    // A node with one huge target stays overloaded, and a few small ones make no difference to it.
    const bool has_small_load = bin.load - bin.large_load >= gain_min * bin.share;
    bool has_moved = false;
    while (move_one_large(bin)) has_moved = true;
    if (has_small_load || has_moved) to_relieve_.insert(&bin);
  }
  for (Bin* bin : to_relieve_) shed(*bin, Reach::own_zone, goal_level);
  for (Bin* bin : to_relieve_) shed(*bin, Reach::own_zone, full_level);
  for (Bin* bin : to_relieve_) shed(*bin, Reach::anywhere, full_level);
  return_to_zones();
}

Plan Balance::plan() const {
  Plan plan{.id = plan_.id, .zone_label = plan_.zone_label, .members = plan_.members};
  for (const auto& [id, pin] : plan_.pins) {
    const auto report = reports_.find(pin.node);
    if (report != reports_.end() && report->second == nullptr) plan.pins.emplace(id, pin);
  }
  for (const Bin& bin : bins_) {
    Plan::Member& member = plan.members[bin.name];
    member.load = unless_close(member.load, bin.load, member_tolerance);
    for (const Held& held : bin.pieces) {
      const Piece& piece = *held.piece;
      if (!needs_pin(piece, bin) || plan.pins.size() >= plan_pins_max) continue;
      const auto known = plan_.pins.find(piece.id);
      const Load load = known == plan_.pins.end()
                            ? piece.load
                            : unless_close(known->second.load, amount(piece), pin_tolerance);
      plan.pins[piece.id] = {bin.name, load, piece.zone};
    }
  }
  describe(plan);
  return plan;
}

void Balance::describe(Plan& plan) const {
  std::map<std::tuple<std::string, std::string, MoveReason>, Load> moves;
  for (const Bin& bin : bins_) {
    for (const Held& held : bin.pieces) {
      const Piece& piece = *held.piece;
      if (!piece.target.empty()) plan.largest.push_back({piece.target, bin.name, piece.load});
      if (held.reporter == &bin) continue;
      moves[{held.reporter->name, bin.name, held.reason}] += piece.load;
      plan.moved[static_cast<size_t>(held.reason)] += piece.load;
    }
  }
  for (const auto& [way, load] : moves) {
    const auto& [from, to, reason] = way;
    plan.moves.push_back({from, to, load, reason});
  }
  keep_largest(plan.largest);
  keep_largest(plan.moves);
}

}  // namespace alloy::cluster
