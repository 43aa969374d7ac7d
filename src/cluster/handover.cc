#include "cluster/handover.h"

#include <algorithm>
#include <ranges>

#include "cluster/gossip/msgpack.h"
#include "cluster/limits.h"

namespace alloy::cluster {
namespace {

using std::chrono::milliseconds;

// A change is announced at most this long in advance.
constexpr Duration lead_max = 10s;
// Clocks that differ by less are taken for the same time.
constexpr Duration clock_difference_max = 1s;
// Pending announcements are limited, since anybody can send them. No real cluster has more.
constexpr size_t pending_max = 1000;
// The number of announcements to remember against replays.
constexpr size_t latest_max = 2 * members_max;
// An announcement that the node's role doesn't confirm is kept for this long.
constexpr Duration confirmation_max = 10s;

}  // namespace

std::string encode(const Announcement& announcement) {
  std::string out;
  MsgpackWriter writer(out);
  writer.map(4);
  writer.raw("AtMs");
  writer.signed_integer(announcement.at_ms);
  writer.raw("InMs");
  writer.signed_integer(announcement.in_ms);
  writer.raw("Node");
  writer.raw(announcement.node);
  writer.raw("Role");
  writer.unsigned_integer(static_cast<uint64_t>(announcement.role));
  return out;
}

Result<Announcement> decode_announcement(std::string_view body) {
  MsgpackReader reader(body);
  Announcement out;
  const auto header = reader.map_or_array();
  if (!header.is_map) reader.reject();
  for (size_t i = 0; i < header.count && reader.ok(); ++i) {
    const std::string name = reader.raw();
    if (name == "AtMs")
      out.at_ms = reader.signed_integer();
    else if (name == "InMs")
      out.in_ms = reader.signed_integer();
    else if (name == "Node")
      out.node = reader.raw();
    else if (name == "Role")
      out.role = static_cast<NodeRole>(
          reader.unsigned_integer(static_cast<uint64_t>(NodeRole::terminating)));
    else
      reader.skip();
  }
  if (!reader.ok()) return fail("malformed announcement", ErrorKind::invalid);
  return out;
}

WallTime announced_moment(int64_t at_ms, int64_t in_ms, WallTime now) {
  const WallTime by_distance = std::chrono::floor<milliseconds>(now) + milliseconds(in_ms);
  const milliseconds difference(std::abs(at_ms - to_unix_milliseconds(by_distance)));
  return difference <= std::chrono::floor<milliseconds>(clock_difference_max)
             ? WallTime(milliseconds(at_ms))
             : by_distance;
}

bool Announcements::is_replayed(const Announcement& announcement) const {
  const auto latest = latest_.find(announcement.node);
  return latest != latest_.end() && announcement.at_ms <= latest->second;
}

bool Announcements::add(const Announcement& announcement, WallTime now) {
  if (announcement.role == NodeRole::viewer || announcement.in_ms < 0 || announcement.at_ms < 0 ||
      announcement.at_ms > to_unix_milliseconds(WallTime::max()) ||
      announcement.in_ms > lead_max / milliseconds(1) || pending_.size() >= pending_max ||
      announcement.node.empty() || announcement.node.size() > name_bytes_max ||
      is_replayed(announcement))
    return false;
  if (latest_.size() >= latest_max) latest_.clear();
  latest_.insert_or_assign(announcement.node, announcement.at_ms);
  unaware_.erase(announcement.node);
  const WallTime at = announced_moment(announcement.at_ms, announcement.in_ms, now);
  pending_.insert_or_assign(announcement.node, Pending{announcement.role, at});
  return true;
}

void Announcements::forget_past(std::span<const Peer> peers, WallTime now) {
  std::erase_if(pending_, [&](const auto& entry) {
    const auto peer = std::ranges::find(peers, entry.first, &Peer::name);
    const Pending& pending = entry.second;
    if (now < pending.at) return false;
    return peer == peers.end() || peer->role == pending.role ||
           now >= pending.at + confirmation_max;
  });
}

std::optional<WallTime> Announcements::next_expiry() const {
  if (pending_.empty()) return std::nullopt;
  return std::ranges::min(pending_ | std::views::values | std::views::transform(&Pending::at)) +
         confirmation_max;
}

bool Announcements::takes_part(const Peer& peer, WallTime when) const {
  const auto at = pending_.find(peer.name);
  if (at == pending_.end()) return peer.role == NodeRole::participant;
  const bool counts = when >= at->second.at;
  return counts == (at->second.role == NodeRole::participant);
}

std::vector<Announcements::Step> Announcements::timeline(std::span<const Peer> peers,
                                                         WallTime now) const {
  std::set<WallTime> moments = {now};
  for (const auto& [node, pending] : pending_)
    if (pending.at > now) moments.insert(pending.at);
  std::vector<Step> steps;
  for (const WallTime moment : moments) {
    Step step{.from = moment, .participants = {}};
    for (const Peer& peer : peers)
      if (takes_part(peer, moment)) step.participants.push_back(peer.name);
    if (steps.empty() || steps.back().participants != step.participants)
      steps.push_back(std::move(step));
  }
  return steps;
}

}  // namespace alloy::cluster
