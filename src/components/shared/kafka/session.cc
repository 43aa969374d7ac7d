#include "components/shared/kafka/session.h"

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

namespace alloy::kafka {
namespace {

constexpr size_t pending_items_max = 8192;
constexpr size_t pending_bytes_max = 8 << 20;
constexpr int events_at_once = 1024;
// Kafka is asked to pause if the pending data has been full for this long.
constexpr Duration full_timeout = 3s;
constexpr Duration poll_interval = 1s;
constexpr Duration topics_interval = 30s;
constexpr Duration topics_retry_interval = 5s;
constexpr Duration close_timeout = 5s;
constexpr Duration close_timeout_in_outage = 1s;

std::string joined(const std::vector<std::string>& texts) {
  std::string text;
  for (const std::string& one : texts) text += (text.empty() ? "[" : " ") + one;
  return text.empty() ? "[]" : text + "]";
}

}  // namespace

Session::Session(const Options& options, Group::Report report,
                 std::shared_ptr<const GroupSettings> settings)
    : options_(options),
      report_(std::move(report)),
      settings_(std::move(settings)),
      filter_(*TopicFilter::create(settings_->topics, settings_->excluded_topics)),
      gatherer_(settings_->gather()) {}

Session::~Session() = default;

Task<Result<>> Session::run(StopToken stop) {
  ConsumerOptions options{.settings = settings_->consumer,
                          .wants_tokens = static_cast<bool>(settings_->get_token),
                          .wake = [wake = wake_] { wake->notify(); },
                          .log =
                              [logger = options_.logger](int level, std::string_view text) {
                                if (level <= 4) logger.warn(text);
                                if (level > 4) logger.debug(text);
                              }};
  options.settings.emplace_back("group.id", settings_->group_id);
  const auto opened = co_await run_blocking(
      options_.executor.blocking(),
      [settings = settings_, options = std::move(options)] { return settings->open(options); });
  if (!opened) co_return std::unexpected(opened.error());
  consumer_ = *opened;
  report_(HealthState::healthy, "consumer is running");
  TaskGroup tasks(options_.strand, TaskGroup::Strands::shared);
  tasks.spawn(poll(stop));
  tasks.spawn(deliver(stop));
  tasks.spawn(follow_topics(stop));
  if (settings_->commit_interval > Duration::zero()) tasks.spawn(commit_at_intervals(stop));
  co_await tasks.join();
  co_await close();
  co_await run_blocking(options_.executor.blocking(),
                        [consumer = std::exchange(consumer_, {})]() mutable {
                          consumer.reset();
                          return 0;
                        });
  co_return Result<>();
}

Task<> Session::follow_topics(StopToken stop) {
  std::optional<std::vector<std::string>> current;
  while (!stop.stop_requested()) {
    const auto topics =
        co_await run_blocking(options_.executor.blocking(),
                              [consumer = consumer_, stop] { return consumer->topics(stop); });
    if (stop.stop_requested()) break;
    // Fetching the topics also detects a broker that stays connected but doesn't answer.
    if (topics && std::exchange(lacks_topics_, false)) note_success();
    if (!topics) {
      options_.logger.warn("failed to fetch topics", {{"err", topics.error()}});
      lacks_topics_ = true;
      if (!std::exchange(has_failed_, true))
        report_(HealthState::unhealthy, "failed to fetch topics: " + topics.error().message());
    } else if (auto picked = filter_.pick(*topics); picked != current) {
      options_.logger.info("new topics received", {{"topics", joined(picked)}});
      const auto subscribed = consumer_->subscribe(picked);
      if (!subscribed) options_.logger.error("subscribing failed", {{"err", subscribed.error()}});
      if (subscribed) current = std::move(picked);
    }
    co_await options_.clock.sleep(current && topics ? topics_interval : topics_retry_interval,
                                  stop);
  }
}

bool Session::is_full() const {
  return gatherer_->items() >= pending_items_max ||
         std::max(bytes_, gatherer_->bytes()) >= pending_bytes_max;
}

Task<> Session::poll(StopToken stop) {
  const auto executor = co_await boost::asio::this_coro::executor;
  int events = 0;
  while (!stop.stop_requested()) {
    if (is_full() && !is_paused_) {
      ready_.notify();
      if (co_await room_.wait(stop, full_timeout) == Wake::elapsed && is_full()) set_paused(true);
      continue;
    }
    if (is_paused_ && !is_full()) set_paused(false);
    auto event = consumer_->poll();
    const bool is_quiet = !event;
    if (const auto* message = event ? std::get_if<Message>(&*event) : nullptr) {
      take(*message);
    } else if (event) {
      co_await handle(*std::move(event), stop);
    }
    if (!reached_.empty() && (is_quiet || events >= events_at_once)) ready_.notify();
    if (is_quiet) {
      if (co_await wake_->wait(stop, poll_interval) == Wake::elapsed) gatherer_->rest();
    } else if (++events > events_at_once) {
      co_await boost::asio::post(executor, boost::asio::use_awaitable);
    }
    if (is_quiet || events > events_at_once) events = 0;
  }
}

Partitions Session::owned_partitions() const {
  Partitions partitions;
  for (const auto& [partition, assignment] : owned_) partitions.push_back(partition);
  return partitions;
}

// A member that delays a rebalance stops the whole group. The consumer is therefore still polled
// while messages aren't accepted, but it is paused.
void Session::set_paused(bool is_paused) {
  is_paused_ = is_paused;
  if (is_paused) {
    consumer_->pause(owned_partitions());
  } else {
    consumer_->resume(owned_partitions());
  }
}

Task<> Session::deliver(StopToken stop) {
  while (!stop.stop_requested()) {
    if (reached_.empty()) {
      co_await ready_.wait(stop);
      continue;
    }
    delivering_ = std::exchange(reached_, {});
    bytes_ = 0;
    is_delivering_ = true;
    room_.notify();
    const auto gone = co_await gatherer_->deliver(stop);
    is_delivering_ = false;
    delivered_.notify();
    note_progress(gone.has_value());
    if (!gone) break;
    if (settings_->commit_interval == Duration::zero()) commit();
  }
}

// The finished part of a batch is committed too, or whoever reads next would repeat it.
void Session::note_progress(bool is_complete) {
  for (Reached& each : delivering_) {
    const auto owned = owned_.find(each.partition);
    if (owned == owned_.end() || owned->second != each.assignment) continue;
    const std::optional<int64_t> offset =
        is_complete ? each.next_offset
                    : gatherer_->finished_until(each.partition, each.next_offset);
    if (offset && std::exchange(each.noted_offset, offset) != offset)
      committable_[each.partition] = *offset;
  }
}

// The remaining offsets are committed when the partitions are given back.
Task<> Session::commit_at_intervals(StopToken stop) {
  while (co_await options_.clock.sleep(settings_->commit_interval, stop) == Wake::elapsed) {
    if (is_delivering_) note_progress(false);
    commit();
  }
}

void Session::commit() {
  if (is_committing_ || committable_.empty()) return;
  if (assignments_ < rejoined_with_ && options_.clock.steady() < rejoins_until_) return;
  is_committing_ = true;
  committing_ = std::exchange(committable_, {});
  consumer_->commit(committing_);
}

// Leaves the group explicitly, so that the other members needn't wait for the session timeout.
Task<> Session::close() {
  consumer_->close();
  const SteadyTime deadline =
      real_clock().steady() + (has_failed_ ? close_timeout_in_outage : close_timeout);
  while (!consumer_->is_closed() && real_clock().steady() < deadline) {
    auto event = consumer_->poll();
    if (!event) {
      co_await wake_->wait({}, 50ms);
      continue;
    }
    if (auto* revoked = std::get_if<Revoked>(&*event)) co_await take_back(revoked->partitions);
    if (auto* assigned = std::get_if<Assigned>(&*event))
      (void)consumer_->accept(assigned->partitions, {});
    if (auto* committed = std::get_if<Committed>(&*event)) take(*committed);
  }
}

}  // namespace alloy::kafka
