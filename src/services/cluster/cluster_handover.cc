// Changes the role of this node without gaps or duplicates in its work: it informs the others in
// advance and stops only when they have taken over.
#include <boost/asio/co_spawn.hpp>

#include "base/contains.h"
#include "services/callback_event.h"
#include "services/cluster/cluster_service.h"
#include "services/cluster/load_sharing.h"

namespace alloy {
namespace {

using cluster::NodeRole;
using cluster::Rejection;

// A node that waits longer for its first join starts alone.
constexpr Duration first_join_max = 5s;
// After this time, the other nodes know of a new node and have adapted to the change.
constexpr Duration settling_time = 1200ms;
// A node has this long to confirm an announcement.
constexpr Duration announcement_timeout = 600ms;
// A node whose timers are this late has missed all attempts of an announcement.
constexpr Duration pause_min = 3s;
// The number of attempts if some nodes don't confirm.
constexpr int announcement_attempts = 3;
// In larger clusters changes are left to gossip.
constexpr size_t announced_to_max = 250;
// This is longer than it takes a newcomer to begin, and a crashed node to be removed.
constexpr Duration succession_max = 4s;
constexpr Duration succession_look_interval = 100ms;
// Other nodes may be slightly late in starting their last periodic jobs before a handover.
constexpr Duration handed_over_margin = 50ms;

}  // namespace

std::vector<cluster::Peer> ClusterService::others() const {
  std::vector<cluster::Peer> peers = node_->peers();
  std::erase_if(peers, [](const cluster::Peer& peer) { return peer.is_self; });
  return peers;
}

Task<> ClusterService::take_part(StopToken stop) {
  if (options_.is_enabled) {
    if (co_await joined_.wait(stop, first_join_max) == Wake::stopped) co_return;
    if (!others().empty() && co_await clock_.sleep(settling_time, stop) == Wake::stopped) co_return;
    if (load_ && co_await load_->wait_for_plan(stop) == Wake::stopped) co_return;
    co_await announce(NodeRole::participant);
  }
  co_await change_role(NodeRole::participant);
}

Task<> ClusterService::change_role(NodeRole to) {
  logger_.debug("changing node state", {{"from", name_of(node_->role())}, {"to", name_of(to)}});
  CallbackEvent done;
  if (const auto changed = node_->change_role(to, done.callback()); !changed) {
    logger_.error(to == NodeRole::terminating ? "failed to change state to Terminating"
                                              : "failed to change state to Participant",
                  {{"err", changed.error()}});
    co_return;
  }
  if (others().size() <= announced_to_max) node_->tell_role();
  wake();
  co_await done.event->wait(StopToken{}, cluster::leave_timeout);
}

// A leaving node hands its work and state to the current participants, and sees no later change. So
// it first waits for new nodes to take part, and for crashed ones to be removed.
Task<> ClusterService::wait_for_successors() {
  const SteadyTime deadline = clock_.steady() + succession_max;
  while (node_->role() == NodeRole::participant && clock_.steady() < deadline &&
         (node_->membership().has_refusals() ||
          contains(others(), NodeRole::viewer, &cluster::Peer::role)))
    co_await clock_.sleep(succession_look_interval, StopToken{});
}

Task<> ClusterService::say_goodbye() {
  if (node_->role() == NodeRole::participant) co_await announce(NodeRole::terminating);
  std::optional<WallTime> until;
  if (const auto last = view(); !last->steps.empty()) until = last->steps.back().from;
  co_await change_role(NodeRole::terminating);
  if (until) co_await sleep_for(*until + handed_over_margin - clock_.wall(), StopToken{});
  CallbackEvent done;
  node_->leave(done.callback());
  wake();
  co_await done.event->wait(StopToken{}, cluster::leave_timeout);
}

// Announces when this node's role will change. A node that misses the announcement would continue
// as before, so the change is postponed until every node has confirmed it.
Task<> ClusterService::announce(NodeRole role) {
  const auto peers = others();
  if (peers.empty() || peers.size() > announced_to_max) co_return;
  for (int attempt = 1; attempt <= announcement_attempts; ++attempt) {
    const WallTime now = clock_.wall();
    const cluster::Announcement announcement{
        .node = options_.node_name,
        .role = role,
        .at_ms = to_unix_milliseconds(now + cluster::announcement_lead),
        .in_ms = cluster::announcement_lead / std::chrono::milliseconds(1)};
    const std::string body = cluster::label_header(options_.cluster_name) + encode(announcement);
    unaware_.clear();
    is_everybody_told_ = true;
    TaskGroup telling(strand_, TaskGroup::Strands::shared);
    for (const cluster::Peer& peer : peers) telling.spawn(announce_to(peer, body));
    co_await telling.join();
    announcements_.set_unaware(unaware_);
    announcements_.add(announcement, now);
    if (is_everybody_told_) break;
  }
  update_view();
  is_urgent_ = true;
  peers_changed_.notify();
}

Task<> ClusterService::announce_to(cluster::Peer peer, std::string body) {
  const auto known = co_await transport_.say(peer.address, cluster::OwnKind::announcement,
                                             std::move(body), announcement_timeout);
  if (known && !*known) unaware_.insert(peer.name);
  if (known) co_return;
  // A node that refuses connections isn't working.
  if (known.error().kind() != ErrorKind::not_found) is_everybody_told_ = false;
  logger_.debug("failed to announce a change", {{"peer", peer.name}, {"err", known.error()}});
}

void ClusterService::notice_pause() {
  const SteadyTime now = clock_.steady();
  if (now - pause_min <= tick_due_) return;
  resumed_ = now;
  // During the pause, other nodes may have done this node's work, which its cluster view doesn't
  // show.
  has_work_moved_ = true;
  peers_changed_.notify();
}

Result<> ClusterService::on_announcement(std::string_view content) {
  const auto announcement = cluster::decode_announcement(content);
  if (!announcement) {
    rejections_->count(Rejection::malformed);
    return std::unexpected(announcement.error());
  }
  // We refuse an announcement that has waited during our pause, since its sender may be long gone.
  notice_pause();
  if (clock_.steady() < resumed_ + pause_min &&
      announcement->at_ms < to_unix_milliseconds(clock_.wall()))
    return fail("the announcement has waited during a pause", ErrorKind::stopped);
  const bool is_replayed = announcements_.is_replayed(*announcement);
  // Announcements about this node are rejected, since no other node may change its role.
  if (announcement->node == options_.node_name ||
      !announcements_.add(*announcement, clock_.wall())) {
    rejections_->count(is_replayed ? Rejection::replayed : Rejection::implausible);
    return fail(is_replayed ? "replayed announcement" : "implausible announcement",
                ErrorKind::invalid);
  }
  update_view();
  is_urgent_ = true;
  peers_changed_.notify();
  return {};
}

}  // namespace alloy
