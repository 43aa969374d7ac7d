#include "components/shared/outgoing/cluster/backlog_order.h"

#include <algorithm>
#include <charconv>
#include <ranges>

#include <fmt/format.h>

namespace alloy::outgoing {
namespace {

// A new owner may have begun this long before it is told of a change, as after a pause.
constexpr Duration notice_max = 5s;
// A former owner may queue the last samples of a series this long after a change.
constexpr Duration handover_max = 30s;
// A younger request is simply under way, and no backlog.
constexpr Duration backlog_age_min = 2s;
// Nodes may be this far ahead of each other, so that they don't take turns for each request.
constexpr Duration lead_max = 1s;
// A sender that is this close to its horizon needs news often.
constexpr Duration near_horizon = 1min;
constexpr Duration pause_min = 20ms;
constexpr Duration pause_max = 1s;
constexpr Duration probe_pause = 5s;
// Each node asks all others, which costs too much in a larger cluster.
constexpr size_t nodes_max = 250;

bool read_reply(std::string_view reply, int64_t& oldest_ms, uint64_t& deliveries) {
  const char* const end = reply.data() + reply.size();
  const auto first = std::from_chars(reply.data(), end, oldest_ms);
  return first.ec == std::errc() && first.ptr != end &&
         std::from_chars(first.ptr + 1, end, deliveries).ec == std::errc();
}

std::optional<int64_t> backlog_of(const Sender& sender, Clock& clock) {
  const std::optional<int64_t> oldest_ms = sender.oldest_appended_ms();
  const bool is_backlog =
      oldest_ms && *oldest_ms < to_unix_milliseconds(clock.wall() - backlog_age_min);
  return is_backlog ? oldest_ms : std::nullopt;
}

}  // namespace

BacklogOrder::BacklogOrder(Options options, std::shared_ptr<Sender> sender)
    : options_(std::move(options)), sender_(std::move(sender)) {
  // Nothing tells which changes the requests of an earlier process have seen.
  changes_.push_back({INT64_MIN, to_unix_milliseconds(options_.clock.wall() + handover_max)});
  sender_->set_horizon(INT64_MIN);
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
        const std::optional<int64_t> oldest_ms = backlog_of(sender, clock);
        return oldest_ms ? fmt::format("{} {}", *oldest_ms, sender.deliveries()) : "";
      });
  // Until then, the other nodes may just not have been found.
  while (options.cluster.view()->ring.names().empty())
    if (co_await options.clock.sleep(pause_min, stop) == Wake::stopped) co_return;
  std::optional<int64_t> horizon_ms;
  Duration pause = pause_min;
  while (!stop.stop_requested()) {
    const std::optional<int64_t> own_ms = backlog_of(*self->sender_, options.clock);
    // Without backlogs, a node asks only once for each change.
    if (self->must_ask_.exchange(false) || own_ms || self->oldest_of_peers())
      co_await self->ask_peers(own_ms);
    const auto former_ms = std::exchange(horizon_ms, self->find_horizon(own_ms));
    self->sender_->set_horizon(horizon_ms.value_or(INT64_MAX));
    if (!horizon_ms) {
      co_await self->changed_.wait(stop);
      continue;
    }
    const bool is_in_step =
        horizon_ms != former_ms && own_ms && *horizon_ms > *own_ms - near_horizon / 1ms;
    pause = is_in_step ? pause_min : std::min(2 * pause, pause_max);
    co_await options.clock.sleep(pause, stop);
    co_await self->excuse_peers_in_outage(stop);
  }
}

Task<> BacklogOrder::ask_peers(std::optional<int64_t> own_oldest_ms) {
  if (options_.cluster.view()->ring.names().size() > nodes_max) co_return peers_.clear();
  const ClusterPoll::Replies replies = co_await options_.poll.ask_all(options_.id);
  const SteadyTime now = options_.clock.steady();
  const std::map<std::string, PeerBacklog> former = std::exchange(peers_, {});
  // The time of the oldest backlog that has moved since the last poll.
  int64_t moving_ms = sender_->is_at_horizon() ? INT64_MAX : own_oldest_ms.value_or(INT64_MAX);
  for (const auto& [node, reply] : replies) {
    const auto known = former.find(node);
    PeerBacklog backlog{.unchanged_since = now};
    // A member that doesn't answer keeps its last backlog.
    if (!reply && reply.error().kind() != ErrorKind::not_found && known != former.end())
      peers_.insert(*known);
    if (!reply || !read_reply(*reply, backlog.oldest_ms, backlog.deliveries)) continue;
    // A backlog that only loses its oldest requests to a limit doesn't move.
    if (known != former.end() && (backlog.oldest_ms == known->second.oldest_ms ||
                                  backlog.deliveries == known->second.deliveries)) {
      backlog.unchanged_since = known->second.unchanged_since;
    } else {
      moving_ms = std::min(moving_ms, backlog.oldest_ms);
    }
    peers_.emplace(node, backlog);
  }
  // A node with a newer backlog may be waiting for that one too.
  for (PeerBacklog& backlog : peers_ | std::views::values)
    if (backlog.oldest_ms > moving_ms) backlog.unchanged_since = now;
}

// A sender that waits sends nothing that could fail, so an empty request looks for the outage.
Task<> BacklogOrder::excuse_peers_in_outage(StopToken stop) {
  if (peers_.empty() || options_.clock.steady() < next_probe_) co_return;
  next_probe_ = options_.clock.steady() + probe_pause;
  bool is_down = sender_->is_failing() && sender_->is_stalled();
  if (sender_->is_at_horizon()) is_down = !co_await sender_->probe(std::move(stop));
  if (!is_down) co_return;
  for (PeerBacklog& backlog : peers_ | std::views::values)
    backlog.unchanged_since = options_.clock.steady();
}

std::optional<int64_t> BacklogOrder::oldest_of_peers() {
  std::optional<int64_t> oldest_ms;
  for (const auto& [node, backlog] : peers_) {
    if (options_.clock.steady() - backlog.unchanged_since < standstill_timeout) {
      oldest_ms = std::min(oldest_ms.value_or(INT64_MAX), backlog.oldest_ms);
    } else if (sender_->is_at_horizon() && !std::exchange(has_warned_, true)) {
      options_.logger.warn(
          "another node doesn't get its older data through, which the backend may now refuse",
          {{"peer", node}});
    }
  }
  return oldest_ms;
}

std::optional<int64_t> BacklogOrder::find_horizon(std::optional<int64_t> own_oldest_ms) {
  const int64_t now_ms = to_unix_milliseconds(options_.clock.wall());
  const std::optional<int64_t> theirs_ms = oldest_of_peers();
  const int64_t sent_until_ms =
      std::min(own_oldest_ms.value_or(now_ms), theirs_ms.value_or(now_ms));
  const MutexLock lock(mutex_);
  while (!changes_.empty() && changes_.front().until_ms < sent_until_ms) changes_.pop_front();
  if (changes_.empty()) {
    peers_.clear();
    has_warned_ = false;
    return std::nullopt;
  }
  if (!theirs_ms) return INT64_MAX;
  return std::max(changes_.front().from_ms, std::min(*theirs_ms, now_ms) + lead_max / 1ms);
}

}  // namespace alloy::outgoing
