#include "components/shared/outgoing/cluster/backlog_order.h"

#include <algorithm>
#include <ranges>
#include <set>

namespace alloy::outgoing {
namespace {

// A node may start on moved work this long before it learns of the change, as after a pause.
constexpr Duration notice_max = 5s;
// A former owner may queue the last samples of a series this long after a change.
constexpr Duration handover_max = 30s;
// Requests only count as a backlog once they are this old.
constexpr Duration backlog_age_min = 2s;
// Nodes may be this far ahead of each other, so that they don't take turns for each request.
constexpr Duration lead_max = 1s;
// A sender this close to the time limit of what it may send polls the other nodes often.
constexpr Duration near_horizon = 1min;
constexpr Duration pause_min = 20ms;
constexpr Duration pause_max = 1s;
constexpr Duration probe_pause = 5s;
// The endpoint is probed for an outage when a node's backlog makes no progress for this long.
constexpr Duration probe_after = 10s;
// Each node asks all others, which costs too much in a larger cluster.
constexpr size_t nodes_max = 250;

Backlogs backlogs_of(const Sender& sender, Clock& clock) {
  Backlogs all = sender.backlogs();
  const int64_t newest_ms = to_unix_milliseconds(clock.wall() - backlog_age_min);
  std::erase_if(all, [=](const auto& entry) { return entry.second.oldest_ms >= newest_ms; });
  return all;
}

// Returns the oldest times of the backlogs that may be sent now.
TenantTimes moving_of(const Backlogs& own, const TenantTimes& horizon) {
  TenantTimes moving;
  for (const auto& [tenant, backlog] : own)
    if (tenant && backlog.oldest_ms <= horizon.of(*tenant)) moving.lower(tenant, backlog.oldest_ms);
  return moving;
}

bool is_near(const Backlogs& own, const TenantTimes& horizon) {
  return std::ranges::any_of(own, [&](const auto& entry) {
    const auto& [tenant, backlog] = entry;
    return tenant && horizon.of(*tenant) > backlog.oldest_ms - near_horizon / 1ms;
  });
}

TenantTimes closed_horizon() {
  TenantTimes horizon;
  horizon.lower(std::nullopt, INT64_MIN);
  return horizon;
}

}  // namespace

BacklogOrder::BacklogOrder(Options options, std::shared_ptr<Sender> sender)
    : options_(std::move(options)), sender_(std::move(sender)) {
  // Requests of an earlier process may span unknown cluster changes, so one change is assumed.
  changes_.push_back({INT64_MIN, to_unix_milliseconds(options_.clock.wall() + handover_max)});
  sender_->set_horizon(closed_horizon());
  following_ = options_.cluster.subscribe([this] { note_change(); });
}

void BacklogOrder::note_change() {
  const int64_t now_ms = to_unix_milliseconds(options_.clock.wall());
  const MutexLock lock(mutex_);
  if (changes_.empty() || changes_.back().until_ms < now_ms)
    changes_.push_back({now_ms - notice_max / 1ms});
  changes_.back().until_ms = now_ms + handover_max / 1ms;
  must_ask_ = true;
  changed_.notify();
}

Task<> BacklogOrder::run(std::shared_ptr<BacklogOrder> self, StopToken stop) {
  const Options& options = self->options_;
  self->replying_ =
      options.poll.reply(options.id, [&sender = *self->sender_, &clock = options.clock] {
        return write_backlogs(backlogs_of(sender, clock), ClusterPoll::reply_bytes_max);
      });
  // While the ring is empty, the other nodes may just not have been found yet.
  while (options.cluster.view()->ring.names().empty())
    if (co_await options.clock.sleep(pause_min, stop) == Wake::stopped) co_return;
  TenantTimes horizon = closed_horizon();
  Duration pause = pause_min;
  while (!stop.stop_requested()) {
    const Backlogs own = backlogs_of(*self->sender_, options.clock);
    const auto is_awaited = [&](const auto& peer) { return self->is_awaited(peer.second); };
    // A node without backlogs asks its peers only once per cluster change.
    if (self->must_ask_.exchange(false) || !own.empty() ||
        std::ranges::any_of(self->peers_, is_awaited))
      co_await self->ask_peers(moving_of(own, horizon));
    const std::optional<TenantTimes> found = self->find_horizon(own);
    const TenantTimes former = std::exchange(horizon, found.value_or(TenantTimes()));
    self->sender_->set_horizon(horizon);
    if (!found) {
      co_await self->changed_.wait(stop);
      continue;
    }
    const bool is_in_step = horizon != former && is_near(own, horizon);
    pause = is_in_step ? pause_min : std::min(2 * pause, pause_max);
    co_await options.clock.sleep(pause, stop);
    co_await self->excuse_peers_in_outage(stop);
  }
}

Task<> BacklogOrder::ask_peers(TenantTimes moving) {
  if (options_.cluster.view()->ring.names().size() > nodes_max) co_return peers_.clear();
  const ClusterPoll::Replies replies = co_await options_.poll.ask_all(options_.id);
  const SteadyTime now = options_.clock.steady();
  const std::map<PeerBacklog, Progress> former = std::exchange(peers_, {});
  // A member that doesn't answer keeps its last backlogs.
  for (const auto& known : former) {
    const auto reply = replies.find(known.first.node);
    if (reply != replies.end() && !reply->second &&
        reply->second.error().kind() != ErrorKind::not_found)
      peers_.insert(known);
  }
  for (const auto& [node, reply] : replies) {
    if (!reply) continue;
    for (const auto& [tenant, backlog] : read_backlogs(*reply)) {
      const auto known = former.find({tenant, node});
      // Dropping old requests because of a limit doesn't count as progress of a backlog.
      const bool stands_still =
          known != former.end() && (backlog.oldest_ms == known->second.backlog.oldest_ms ||
                                    backlog.deliveries == known->second.backlog.deliveries);
      if (!stands_still) moving.lower(tenant, backlog.oldest_ms);
      peers_[{tenant, node}] = {backlog, stands_still ? known->second.unchanged_since : now};
    }
  }
  // A backlog isn't stalled if it may be waiting for an older backlog that makes progress.
  for (auto& [peer, progress] : peers_)
    if (progress.backlog.oldest_ms > (peer.tenant ? moving.of(*peer.tenant) : moving.earliest()))
      progress.unchanged_since = now;
}

// Returns the tenants whose backlog here waits for a stalled backlog on another node.
std::vector<std::string> BacklogOrder::tenants_to_probe() const {
  std::set<std::optional<std::string>> standing;
  for (const auto& [peer, progress] : peers_)
    if (options_.clock.steady() - progress.unchanged_since >= probe_after)
      standing.insert(peer.tenant);
  std::vector<std::string> tenants;
  for (const auto& [tenant, backlog] : backlogs_of(*sender_, options_.clock))
    if (tenant && (standing.contains(tenant) || standing.contains(std::nullopt)))
      tenants.push_back(*tenant);
  return tenants;
}

// A waiting sender wouldn't notice an outage, so the endpoint is probed with an empty request.
Task<bool> BacklogOrder::is_refused(std::string tenant, StopToken stop) const {
  // A rate limit may let an empty request through.
  if (sender_->is_retrying(tenant)) co_return true;
  const Answer answer = co_await sender_->probe(std::move(tenant), std::move(stop));
  co_return answer.verdict == Answer::Verdict::try_again && !answer.is_internal_error;
}

Task<> BacklogOrder::excuse_peers_in_outage(StopToken stop) {
  const Clock& clock = options_.clock;
  if (to_probe_.empty() && clock.steady() >= next_probe_) {
    to_probe_ = tenants_to_probe();
    next_probe_ = clock.steady() + probe_pause;
    if (!to_probe_.empty()) was_any_taken_ = std::exchange(is_any_taken_, false);
  }
  // Waiting requests aren't released while probing, so its time is limited. Other tenants wait.
  const SteadyTime end = clock.steady() + pause_max;
  std::set<std::optional<std::string>> refused;
  for (; !to_probe_.empty() && clock.steady() < end; to_probe_.pop_back()) {
    if (co_await is_refused(to_probe_.back(), stop)) {
      refused.insert(to_probe_.back());
    } else {
      is_any_taken_ = true;
    }
  }
  if (refused.empty()) co_return;
  const bool is_all_down = !is_any_taken_ && !was_any_taken_;
  const SteadyTime now = clock.steady();
  for (auto& [peer, progress] : peers_)
    if (is_all_down || refused.contains(peer.tenant)) progress.unchanged_since = now;
}

bool BacklogOrder::is_awaited(const Progress& progress) const {
  return options_.clock.steady() - progress.unchanged_since < standstill_timeout;
}

std::optional<TenantTimes> BacklogOrder::find_horizon(const Backlogs& own) {
  const int64_t now_ms = to_unix_milliseconds(options_.clock.wall());
  int64_t sent_until_ms = now_ms;
  for (const Backlog& backlog : own | std::views::values)
    sent_until_ms = std::min(sent_until_ms, backlog.oldest_ms);
  TenantTimes horizon;
  const MutexLock lock(mutex_);
  for (const auto& [peer, progress] : peers_) {
    const int64_t theirs_ms = std::min(progress.backlog.oldest_ms, now_ms);
    const auto change = std::ranges::lower_bound(changes_, theirs_ms, {}, &Change::until_ms);
    if (change == changes_.end()) continue;
    if (is_awaited(progress)) {
      sent_until_ms = std::min(sent_until_ms, theirs_ms);
      horizon.lower(peer.tenant, std::max(change->from_ms, theirs_ms + lead_max / 1ms));
    } else if (sender_->is_at_horizon() && !std::exchange(has_warned_, true)) {
      options_.logger.warn(
          "another node doesn't get its older data through, which the backend may now refuse",
          {{"peer", peer.node}});
    }
  }
  while (!changes_.empty() && changes_.front().until_ms < sent_until_ms) changes_.pop_front();
  if (!changes_.empty()) return horizon;
  peers_.clear();
  has_warned_ = false;
  return std::nullopt;
}

}  // namespace alloy::outgoing
