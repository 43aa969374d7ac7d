#include "components/prometheus/aggregate/cluster/workers.h"

#include <algorithm>

namespace alloy::prometheus::aggregate {
namespace {

constexpr Duration asking_interval = 2s;
// The nodes on the other side of a network split vanish one by one, within this time.
constexpr Duration split_time_max = 5min;

bool has_node(const cluster::Ring& ring, const std::string& name) {
  return std::ranges::binary_search(ring.names(), name);
}

}  // namespace

void Workers::follow(const ClusterView& view, const Clock& clock) {
  members_ring_ = view.ring;
  for (const ClusterView::Step& step : view.steps)
    if (step.from <= clock.wall()) members_ring_ = step.ring;
  self_ = view.self;
  const bool is_newcomer = !takes_part_ || is_cut_off();
  for (const std::string& name : members_ring_.names()) {
    // Members that joined before this node keep aggregating their series until they say otherwise.
    // A new member is assigned none until it has answered.
    if (name != self_)
      members_.try_emplace(name, Member{.is_worker = is_newcomer, .came_at = clock.steady()});
  }
  takes_part_ = has_node(members_ring_, self_);
  for (auto& [name, member] : members_) {
    if (are_all_workers_) member.is_worker = true;
    if (member.is_worker && !has_node(members_ring_, name))
      misses_worker_until_ = clock.steady() + split_time_max;
  }
  std::erase_if(members_,
                [&](const auto& member) { return !has_node(members_ring_, member.first); });
  if (!members_.empty() || view.has_had_peers) past_ = Past::unknown;
  is_stranded_ = view.is_cut_off && !view.has_had_peers && past_ == Past::unknown;
  // Nodes cut off by a network split only matter if some are workers, as only those send results.
  is_split_off_ = view.is_cut_off && view.has_had_peers &&
                  (is_split_off_ || are_all_workers_ || clock.steady() < misses_worker_until_);
}

void Workers::note_answer(const std::string& member, Answer answer) {
  const auto found = members_.find(member);
  if (found == members_.end() || answer == Answer::none) return;
  found->second.answer = answer;
  found->second.is_worker = answer == Answer::runs_component || answer == Answer::has_other_rules;
}

void Workers::ask_again(const std::string& member) {
  const auto found = members_.find(member);
  if (found != members_.end() && found->second.is_worker) found->second.answer = Answer::none;
}

std::vector<std::string> Workers::members_to_ask(SteadyTime now) {
  std::vector<std::string> names;
  for (auto& [name, member] : members_) {
    if (member.answer == Answer::runs_component || now < member.next_request) continue;
    member.next_request = now + asking_interval;
    names.push_back(name);
  }
  return names;
}

std::vector<SteadyTime> Workers::silent_newcomers() const {
  std::vector<SteadyTime> times;
  for (const auto& [name, member] : members_)
    if (!member.is_worker && member.answer == Answer::none) times.push_back(member.came_at);
  return times;
}

const cluster::Ring& Workers::ring() {
  std::vector<std::string> names = members_ring_.names();
  std::erase_if(names,
                [&](const auto& name) { return name != self_ && !members_[name].is_worker; });
  // A ring is expensive to make, and usually all members are workers.
  if (names == members_ring_.names()) {
    ring_ = members_ring_;
  } else if (names != ring_.names()) {
    ring_ = names.empty() ? cluster::Ring() : cluster::Ring(std::move(names));
  }
  return ring_;
}

bool Workers::has_answer(Answer answer) const {
  return std::ranges::any_of(members_,
                             [&](const auto& member) { return member.second.answer == answer; });
}

std::set<std::string, std::less<>> Workers::lacking() const {
  std::set<std::string, std::less<>> names;
  for (const auto& [name, member] : members_)
    if (!member.is_worker && member.answer != Answer::none) names.insert(name);
  return names;
}

bool Workers::has_peers() const {
  return std::ranges::any_of(members_, [](const auto& member) { return member.second.is_worker; });
}

}  // namespace alloy::prometheus::aggregate
