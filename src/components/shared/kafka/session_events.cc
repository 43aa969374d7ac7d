// Handles the events of a session's consumer.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/memory/arena_meter.h"
#include "components/shared/kafka/session.h"

namespace alloy::kafka {
namespace {

// A rebalance waits this long for the batch that is being delivered.
constexpr Duration handover_timeout = 5s;
constexpr Duration rejoin_timeout = 30s;
constexpr int offset_lookups_max = 10;
constexpr Duration offset_lookup_pause = 200ms;

}  // namespace

Task<> Session::handle(ConsumerEvent event, StopToken stop) {
  if (const auto* assigned = std::get_if<Assigned>(&event)) {
    co_await take_over(assigned->partitions, stop);
  } else if (const auto* revoked = std::get_if<Revoked>(&event)) {
    co_await take_back(revoked->partitions);
  } else if (const auto* committed = std::get_if<Committed>(&event)) {
    take(*committed);
  } else if (std::holds_alternative<TokenWanted>(event)) {
    co_await renew_token(stop);
  } else {
    take(std::get<Failure>(event));
  }
}

// Finds the partitions without a committed offset. librdkafka's auto.offset.reset isn't used for
// them, because it would also skip the retained messages of partitions whose offset has expired.
Task<Offsets> Session::find_unread(Partitions partitions, StopToken stop) {
  for (int i = 0; i < offset_lookups_max && !stop.stop_requested(); ++i) {
    auto unread = co_await run_blocking(
        options_.executor.blocking(),
        [consumer = consumer_, partitions] { return consumer->find_unread(partitions); });
    if (unread) co_return *std::move(unread);
    options_.logger.warn(
        "can't look up committed offsets; without them, a new partition is read from its start",
        {{"err", unread.error()}});
    co_await options_.clock.sleep(offset_lookup_pause, stop);
  }
  co_return Offsets();
}

Task<> Session::take_over(Partitions partitions, StopToken stop) {
  Offsets from_end;
  if (settings_->skips_history && !partitions.empty())
    from_end = co_await find_unread(partitions, std::move(stop));
  ++assignments_;
  // Commit where reading begins, or the next consumer could skip a message that a full queue
  // delays.
  for (const auto& [partition, end] : from_end) {
    unread_.insert(partition);
    if (end >= 0) committable_[partition] = end;
  }
  for (const Partition& partition : partitions) {
    gatherer_->begin(partition, consumer_->member_id());
    owned_[partition] = assignments_;
  }
  const auto accepted = consumer_->accept(partitions, from_end);
  if (!accepted) options_.logger.error("taking partitions failed", {{"err", accepted.error()}});
  if (is_paused_) consumer_->pause(partitions);
  commit();
  has_failed_ = false;
  report_(HealthState::healthy, "consumer is running");
}

// Gives up revoked partitions. The batch being delivered is committed as far as it gets in time.
// The next owner rereads messages that are still waiting here.
Task<> Session::take_back(Partitions partitions) {
  for (const Partition& partition : partitions) {
    gatherer_->forget(partition);
    std::erase_if(reached_, [&](const Reached& each) { return each.partition == partition; });
  }
  if (reached_.empty()) bytes_ = 0;  // Reset here, since an empty batch is never delivered.
  const SteadyTime deadline = real_clock().steady() + handover_timeout;
  while (is_delivering_ && real_clock().steady() < deadline)
    co_await delivered_.wait({}, deadline - real_clock().steady());
  if (is_delivering_) note_progress(false);
  for (const auto& [partition, offset] : committing_) committable_.try_emplace(partition, offset);
  if (!committable_.empty()) consumer_->commit(committable_);
  for (const Partition& partition : partitions) {
    if (owned_.erase(partition) > 0) gatherer_->end(partition);
    unread_.erase(partition);
    committable_.erase(partition);
    committing_.erase(partition);
  }
  // A cooperative member gets one assignment at once, and another when it has joined again. The
  // broker refuses a commit in between, and librdkafka then gives up all partitions uncommitted
  // (its issue 4059).
  rejoined_with_ = owned_.empty() ? 0 : assignments_ + 2;
  rejoins_until_ = options_.clock.steady() + rejoin_timeout;
  if (is_paused_) consumer_->resume(partitions);
  const auto given = consumer_->give_back(partitions);
  if (!given) options_.logger.warn("giving partitions back failed", {{"err", given.error()}});
}

void Session::take(const Committed& committed) {
  is_committing_ = false;
  if (committed.result) {
    note_success();
    committing_.clear();
    if (settings_->commit_interval == Duration::zero()) commit();
    return;
  }
  options_.logger.warn("committing offsets failed", {{"err", committed.result.error()}});
  // The offsets of the failed commit are retried with the next commit.
  for (const auto& [partition, offset] : std::exchange(committing_, {}))
    if (owned_.contains(partition)) committable_.try_emplace(partition, offset);
}

void Session::take(const Failure& failure) {
  options_.logger.error("error from the consumer, retrying...", {{"err", failure.message}});
  if (!failure.is_lasting) return;
  has_failed_ = true;
  report_(HealthState::unhealthy, failure.message);
}

// Restores the health, because no new assignment does so after a short outage.
void Session::note_success() {
  if (std::exchange(has_failed_, false)) report_(HealthState::healthy, "consumer is running");
}

Task<> Session::renew_token(StopToken stop) {
  if (!settings_->get_token) co_return;
  const auto token = co_await settings_->get_token(stop);
  if (!token) {
    options_.logger.error("failed to acquire token", {{"err", token.error()}});
    consumer_->refuse_token(token.error().message());
    co_return;
  }
  constexpr std::string_view prefix = "Bearer ";
  std::string_view text = token->authorization;
  if (text.starts_with(prefix)) text.remove_prefix(prefix.size());
  Clock& clock = options_.clock;
  const Duration lifetime =
      token->expires == SteadyTime::max() ? Duration(1h) : token->expires - clock.steady();
  // librdkafka compares the expiry with the system clock, not with options_.clock.
  const auto expires = to_unix_milliseconds(real_clock().wall() + lifetime);
  const auto set = consumer_->set_token(std::string(text), expires);
  if (!set) consumer_->refuse_token(set.error().message());
}

// Messages of a partition follow each other, so the last entry is mostly the right one.
Session::Reached* Session::find_reached(const Message& message) {
  const auto is_same = [&](const Reached& each) {
    return each.partition.number == message.partition && each.partition.topic == message.topic;
  };
  if (!reached_.empty() && is_same(reached_.back())) return &reached_.back();
  const auto known = std::ranges::find_if(reached_, is_same);
  return known == reached_.end() ? nullptr : &*known;
}

void Session::take(const Message& message) {
  note_success();
  const ArenaMeter labels;  // Rules can make the labels far longer than the message.
  Reached* reached = find_reached(message);
  if (reached == nullptr) {
    const auto owned =
        owned_.find(Partition{.topic = std::string(message.topic), .number = message.partition});
    if (owned == owned_.end() || !gatherer_->add(message)) return;
    // Without an offset, the next reader would begin at the end again, behind this message.
    if (unread_.erase(owned->first) > 0) {
      committable_.try_emplace(owned->first, message.offset);
      commit();
    }
    reached = &reached_.emplace_back(
        Reached{.partition = owned->first, .assignment = owned->second, .next_offset = 0});
  } else if (!gatherer_->add(message)) {
    return;
  }
  bytes_ += message.value.size() + labels.bytes();
  reached->next_offset = message.offset + 1;
}

}  // namespace alloy::kafka
