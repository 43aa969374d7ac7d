// A node asks the other members whether they run the component, what they do with samples, and
// whether they still answer.
#include "components/prometheus/aggregate/cluster/sharing.h"
#include "services/cluster/cluster_service.h"
#include "services/cluster/same_ways.h"
#include "services/cluster/shared_work.h"
#include "services/cost/meter.h"

namespace alloy::prometheus::aggregate {

void Sharing::ask_members(TaskGroup& calling) {
  {
    const MutexLock lock(mutex_);
    for (const std::string& node : std::exchange(doubted_, {})) workers_.ask_again(node);
    lacking_ = workers_.lacking();
  }
  for (const std::string& node : workers_.members_to_ask(component_.clock.steady()))
    if (asked_nodes_.insert(node).second) calling.spawn(ask_for_component(node));
  for (const std::string& node : std::set(owners_.unconfirmed()))
    if (asked_nodes_.insert(node).second) calling.spawn(ask_for_handover(node));
}

Task<> Sharing::ask_who_goes_on() {
  if (mode_ != Mode::clustered) co_return;
  TaskGroup calling(component_.strand, TaskGroup::Strands::shared);
  for (const std::string& node : std::vector(workers_.ring().names()))
    if (node != cluster_.view()->self) calling.spawn(ask_for_component(node));
  co_await calling.join();
  aggregator_.set_raw_members(has_raw_members());
  // A member without the component can't have taken over the totals, but a vanished one may have.
  if (!workers_.has_peers() && !workers_.lacking().empty()) has_left_peers_ = false;
}

// Probes a node with empty messages, which every release with this component accepts. `twin_id_`
// identifies the rules.
Task<> Sharing::ask_for_component(std::string node) {
  const auto taken = co_await calls_.send(node, component_.global_id(), "");
  using enum Workers::Answer;
  if (taken) {
    const auto twin = co_await calls_.send(node, twin_id_, "");
    workers_.note_answer(node, twin ? runs_component : has_other_rules);
  } else if (taken.error().kind() == ErrorKind::not_found) {
    const auto twin = co_await calls_.send(node, twin_id_, cluster_.view()->self);
    workers_.note_answer(node, twin ? runs_twin : lacks_component);
  }
  asked_nodes_.erase(node);
}

void Sharing::follow_rules(TaskGroup& calling) {
  std::vector<MemberRules> others;
  if (mode_ == Mode::clustered) {
    const auto view = cluster_.view();
    const auto queries =
        other_rules_.follow(descriptions_of(component_.global_id(), *view), now_ms());
    if (const std::string refusal = other_rules_.take_refusal(); !refusal.empty())
      component_.logger.warn("can't use the rules of another member", {{"err", refusal}});
    const auto* const meter = component_.services.find<cost::Meter>();
    WaysQuery ways{.component = component_.global_id(), .ways = {}};
    if (meter != nullptr && !queries.empty())
      ways.ways = ways_past(ways.component, meter->components());
    for (const auto& [node, since_ms] : queries) {
      ways.since_ms = since_ms;
      calling.spawn(ask_for_ways(node, ways.encode()));
    }
    others = other_rules_.list(now_ms());
    announce_rules();
  }
  if (others == applied_rules_) return;
  applied_rules_ = std::move(others);
  aggregator_.set_other_rules(applied_rules_);
}

// Rules are announced even without clustering, or peers would assume this node aggregates nothing.
void Sharing::announce_rules() { offer_ = offer_work(component_, other_rules_.describe()); }

Task<> Sharing::ask_for_ways(std::string node, std::string query) {
  if (co_await calls_.send(node, WaysQuery::call, std::move(query)))
    other_rules_.confirm_ways(node);
}

// A node whose release doesn't know this request gets the usual handover time instead.
Task<> Sharing::ask_for_handover(std::string node) {
  // If this node lost its totals without leaving the ring, this message brings the backups back.
  const CopyPart greeting{.owner = cluster_.view()->self, .life = life_, .ring_key = owners_.key()};
  auto confirmed = co_await calls_.send(node, component_.global_id() + std::string(copy_suffix),
                                        greeting.encode());
  if (confirmed || confirmed.error().kind() == ErrorKind::not_found)
    confirmed = co_await calls_.send(node, component_.global_id() + std::string(handover_suffix),
                                     greeting.owner);
  asked_nodes_.erase(node);
  if (confirmed || confirmed.error().kind() == ErrorKind::not_found) {
    owners_.confirm(node);
  } else {
    last_error_ = ": " + node + " hasn't confirmed the handover: " + confirmed.error().message();
  }
}

// A paused or unreachable node forwards no samples, although its targets still run. That must be
// detected before the samples are overdue, or the sums would lack them.
void Sharing::watch_workers(TaskGroup& calling) {
  const SteadyTime now = component_.clock.steady();
  std::erase_if(unanswered_since_, [this](const auto& entry) {
    return !std::ranges::binary_search(owners_.names(), entry.first);
  });
  const auto is_awaited = [&](const auto& entry) {
    return now - entry.second >= watch_interval_ && now - entry.second < copy_lifetime_;
  };
  if (std::ranges::any_of(unanswered_since_, is_awaited)) aggregator_.await_targets();
  if (now < next_watch_) return;
  next_watch_ = now + watch_interval_;
  for (const std::string& node : owners_.names())
    if (node != cluster_.view()->self && watched_nodes_.insert(node).second)
      calling.spawn(ask_for_answer(node));
}

bool Sharing::awaits_newcomer() {
  Duration longest{};
  for (const SteadyTime came_at : workers_.silent_newcomers()) {
    const Duration waited = component_.clock.steady() - came_at;
    if (waited < copy_lifetime_) longest = std::max(longest, waited);
  }
  if (longest > healthy_wait_max)
    component_.host.set_outage("the results wait for a node that has joined and doesn't answer");
  return longest > watch_interval_;
}

Task<> Sharing::ask_for_answer(std::string node) {
  unanswered_since_.try_emplace(node, component_.clock.steady());
  const auto taken = co_await calls_.send(node, component_.global_id(), "");
  const bool has_removed = !taken && taken.error().kind() == ErrorKind::not_found;
  if (taken || has_removed) unanswered_since_.erase(node);
  if (has_removed) workers_.ask_again(node);
  watched_nodes_.erase(node);
}

}  // namespace alloy::prometheus::aggregate
