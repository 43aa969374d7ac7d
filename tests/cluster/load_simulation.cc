#include "cluster/load_simulation.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "cluster/load_report.h"

namespace alloy::cluster {
namespace {

constexpr Duration simulation_step = 200ms;
constexpr Duration scrape_interval = 30s;
constexpr uint32_t nobody = UINT32_MAX;

// Returns a number above 0 and up to 1.
double fraction_of(uint64_t bits) { return static_cast<double>((bits >> 40) + 1) / (1 << 24); }

}  // namespace

LoadSimulation::LoadSimulation(LoadScenario scenario)
    : scenario_(std::move(scenario)), random_(scenario_.seed) {
  const double size_max =
      3.5 * static_cast<double>(scenario_.targets) / static_cast<double>(scenario_.nodes);
  for (size_t i = 0; i < scenario_.targets; ++i) {
    const double size = std::min(std::pow(fraction_of(random_()), -1 / 1.2), size_max);
    const std::string& zone = scenario_.target_zones[i % scenario_.target_zones.size()];
    targets_.push_back({random_(), &zone, static_cast<Load>(1000 * size)});
    total_load_ += static_cast<double>(targets_.back().load);
  }
  for (size_t i = 0; i < scenario_.nodes; ++i) hosts_[add_node()].takes_part = true;
  regroup();
}

size_t LoadSimulation::add_node() {
  const size_t index = hosts_.size();
  hosts_.push_back({.name = fmt::format("node-{:05}", index),
                    .profile = {scenario_.node_zones[index % scenario_.node_zones.size()],
                                scenario_.weights[index % scenario_.weights.size()]}});
  by_name_.emplace(hosts_.back().name, index);
  if (index >= scenario_.nodes) regroup();
  return index;
}

void LoadSimulation::stop(size_t index) {
  hosts_[index].is_up = hosts_[index].takes_part = false;
  regroup();
  hosts_[index].schedule = {};
}

void LoadSimulation::start(size_t index) {
  hosts_[index].is_up = true;
  regroup();
}

void LoadSimulation::split(size_t count) {
  split_ = count;
  regroup();
}

void LoadSimulation::set_ring_node(std::string name) {
  ring_node_ = std::move(name);
  regroup();
}

// Tells each side who is there.
void LoadSimulation::regroup() {
  for (Side& side : sides_) {
    Coordinator::Roster roster{.peers = {}, .participants = {}, .ring_node = ring_node_};
    side.hosts.clear();
    for (size_t i = 0; i < hosts_.size(); ++i) {
      if (!hosts_[i].is_up || &side != &sides_[i < split_ ? 1 : 0]) continue;
      side.hosts.push_back(i);
      roster.peers.push_back(hosts_[i].name);
      if (hosts_[i].takes_part) roster.participants.push_back(hosts_[i].name);
    }
    side.has_new_roster |= side.participants != roster.participants;
    side.participants = roster.participants;
    if (side.participants.empty()) {
      side.coordinator.reset();
      continue;
    }
    const size_t leader = by_name_.at(side.participants.front());
    if (!side.coordinator || leader != side.leader) {
      side.leader = leader;
      side.coordinator.emplace(Coordinator::Options{hosts_[leader].name, "zone", random_()}, clock_,
                               hosts_[leader].schedule);
      hosts_[leader].report_due = {};
    }
    side.coordinator->set_roster(std::move(roster));
  }
}

void LoadSimulation::run_for(Duration duration) {
  for (const Duration end = clock_.now + duration; clock_.now < end;) {
    clock_.now += simulation_step;
    for (Side& side : sides_)
      if (side.coordinator) step(side);
  }
}

void LoadSimulation::step(Side& side) {
  bool has_joined = false;
  for (const size_t index : side.hosts) {
    Host& host = hosts_[index];
    host.schedule.advance(clock_.wall());
    if (!host.takes_part && host.schedule.current->members.contains(host.name))
      host.takes_part = has_joined = true;
  }
  if (has_joined) regroup();
  if (side.has_new_roster || side.plan != plan_of(side)) assign(side);
  const auto disagrees = [&](size_t index) {
    return hosts_[index].takes_part && hosts_[index].schedule.current->id != side.plan->id;
  };
  if (&side == sides_.data() && std::ranges::any_of(side.hosts, disagrees))
    outcome_.disagreement += simulation_step;
  for (const size_t index : side.hosts)
    if (clock_.now >= hosts_[index].report_due) report(side, index);
  deliver(side);
}

// When a split heals, the last node stands for the larger side until all have the same plan.
const std::shared_ptr<const Plan>& LoadSimulation::plan_of(const Side& side) const {
  return hosts_[by_name_.at(side.participants.back())].schedule.current;
}

// Nodes with the same plan compute the same owners, so this is done once for all of them.
void LoadSimulation::assign(Side& side) {
  const bool has_new_ring = std::exchange(side.has_new_roster, false);
  if (has_new_ring) side.ring = Ring(side.participants);
  side.plan = plan_of(side);
  side.measured.clear();
  side.placement = Placement::create(side.plan, side.participants, side.placement.get());
  side.owners.resize(targets_.size(), nobody);
  side.ring_owners.resize(targets_.size(), nobody);
  side.owned_since.resize(targets_.size());
  side.owned.assign(hosts_.size(), {});
  double moved = 0;
  double ring_moved = 0;
  for (uint32_t i = 0; i < targets_.size(); ++i) {
    const Target& target = targets_[i];
    const double part = static_cast<double>(target.load) / total_load_;
    if (has_new_ring) {
      const uint32_t before =
          std::exchange(side.ring_owners[i], by_name_.at(*side.ring.owner(target.key)));
      if (before != nobody && before != side.ring_owners[i]) ring_moved += part;
    }
    const uint32_t owner = side.placement
                               ? by_name_.at(*side.placement->owner(target.key, *target.zone))
                               : side.ring_owners[i];
    side.owned[owner].push_back(i);
    const uint32_t before = std::exchange(side.owners[i], owner);
    if (before != owner) side.owned_since[i] = clock_.now;
    if (before != owner && before != nobody) moved += part;
  }
  if (&side != sides_.data()) return;
  outcome_.moved += moved;
  outcome_.ring_moved += ring_moved;
  if (moved > 0) outcome_.last_move = clock_.now - outcome_since_;
}

// Measuring takes most of the time, so a result is kept until something changes.
LoadReport LoadSimulation::measure(Side& side, size_t index) {
  const int64_t minute = wavering_ > 0 ? clock_.now / 1min : 0;
  if (std::exchange(side.measured_minute, minute) != minute) side.measured.clear();
  if (const auto known = side.measured.find(index); known != side.measured.end())
    return known->second;
  std::vector<TargetCost> costs;
  for (const uint32_t i : side.owned[index]) {
    const Target& target = targets_[i];
    const bool is_pending =
        clock_.now < side.owned_since[i] + scrape_interval * fraction_of(target.key << 20);
    const double draw =
        fraction_of(target.key * static_cast<uint64_t>(2 * minute + 1) * 0x9e3779b97f4a7c15);
    const double load = static_cast<double>(target.load) * (1 + wavering_ * (2 * draw - 1));
    costs.push_back({target.key, *target.zone, "10.0.0.1:9100",
                     is_pending ? 0 : static_cast<Load>(load), is_pending});
  }
  const bool is_final = std::ranges::none_of(costs, &TargetCost::is_pending);
  LoadReport report = make_load_report(std::move(costs), *side.placement, hosts_[index].name);
  if (is_final) side.measured.emplace(index, report);
  return report;
}

void LoadSimulation::report(Side& side, size_t index) {
  Host& host = hosts_[index];
  host.report_due = clock_.now + report_interval(side.hosts.size());
  LoadReport report;
  if (side.placement && host.schedule.current->id == side.plan->id && index < side.owned.size())
    report = measure(side, index);
  report.profile = host.profile;
  report.latest_plan = host.schedule.latest().id;
  const std::string body = encode(PlanMessage{host.name, std::move(report)});
  if (&side == sides_.data()) bytes_ += body.size();
  if (index != side.leader && is_lost()) return;
  side.coordinator->on_report(host.name, decode_plan_message(body).value().report.value());
}

void LoadSimulation::deliver(Side& side) {
  // Nodes in the same state that get the same letter share the result, to save memory.
  using Situation = std::tuple<const std::string*, uint64_t, uint64_t>;
  std::map<Situation, std::optional<PlanSchedule>> results;
  const std::vector<Coordinator::Letter> letters = side.coordinator->tick();
  for (const Coordinator::Letter& letter : letters) {
    if (&side == sides_.data()) bytes_ += letter.body->size();
    if (is_lost()) {
      side.coordinator->on_failed(letter);
      continue;
    }
    Host& host = hosts_[by_name_.at(letter.to)];
    const auto [result, is_new] = results.try_emplace(
        {letter.body.get(), host.schedule.current->id, host.schedule.latest().id}, host.schedule);
    if (is_new && letter.plan != 0 &&
        !result->second->receive(decode_plan_message(*letter.body).value().update.value(),
                                 clock_.wall()))
      result->second.reset();
    if (letter.plan == 0 || !result->second) host.report_due = {};
    if (result->second) {
      host.schedule = *result->second;
      side.coordinator->on_delivered(letter);
    } else {
      side.coordinator->on_failed(letter);
    }
  }
}

double LoadSimulation::excess_of(const std::vector<uint32_t>& owners) const {
  std::vector<double> loads(hosts_.size());
  for (size_t i = 0; i < targets_.size(); ++i)
    loads[owners[i]] += static_cast<double>(targets_[i].load);
  double weight = 0;
  double highest = 0;
  for (const size_t index : sides_[0].hosts) {
    weight += hosts_[index].profile.weight;
    highest = std::max(highest, loads[index] / hosts_[index].profile.weight);
  }
  return highest / (total_load_ / weight) - 1;
}

LoadOutcome LoadSimulation::take_outcome() {
  const Side& side = sides_[0];
  LoadOutcome outcome = std::exchange(outcome_, {});
  outcome.excess = excess_of(side.owners);
  outcome.ring_excess = excess_of(side.ring_owners);
  for (size_t i = 0; i < targets_.size(); ++i)
    if (*targets_[i].zone != hosts_[side.owners[i]].profile.zone)
      outcome.out_of_zone += static_cast<double>(targets_[i].load) / total_load_;
  const double seconds =
      std::chrono::duration<double>(clock_.now - std::exchange(outcome_since_, clock_.now)).count();
  outcome.coordinator_bytes = static_cast<double>(std::exchange(bytes_, 0)) / seconds;
  outcome.node_bytes = outcome.coordinator_bytes / static_cast<double>(side.hosts.size());
  outcome.plan_bytes =
      encode(PlanMessage{.sender = "a", .update = PlanUpdate::between({}, *side.plan)}).size();
  return outcome;
}

}  // namespace alloy::cluster
