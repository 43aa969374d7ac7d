#include "components/loki/source/kubernetes_events/follower.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "signals/log_batch_builder.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::loki::source_kubernetes_events {
namespace {

// While so many events wait for the receivers, no more are read.
constexpr size_t waiting_max = 1000;
constexpr int64_t nanoseconds_a_microsecond = 1000;

int64_t number_of(const std::optional<std::string>& text) {
  int64_t number = 0;
  if (text) std::from_chars(text->data(), text->data() + text->size(), number);
  return number;
}

// The clock of the node that made an event may be ahead. A position in the future would hide the
// events of all others after a restart.
int64_t not_after_now(int64_t time_us, const Clock& clock) {
  const int64_t now_ns = clock.wall().time_since_epoch().count();
  return std::min(time_us, now_ns / nanoseconds_a_microsecond);
}

// Many events have times in whole seconds, so the position doesn't say which events of that time
// were delivered. A second entry repeats the position, followed by their hashes.
PositionKey key_of_marks(const PositionKey& position) { return {position.path, "delivered"}; }

std::string mark_of(const ClusterEvent& event) {
  const Label identity{event.version, event.object_name};
  return fmt::format(" {:016x}", stable_hash({&identity, 1}));
}

// Returns nothing if another program has written the position.
std::optional<std::string> marks_at(int64_t time_us, const std::optional<std::string>& text) {
  if (!text || !text->contains(' ') || number_of(text) != time_us) return std::nullopt;
  return text->substr(text->find(' '));
}

}  // namespace

// A batch of log entries made from events, with the memory that holds them.
struct Follower::Batch {
  LogBatchBuilder builder;
  int64_t last_us = 0;
  std::string last_events;  // The hashes of the events at `last_us`.
};

PositionKey Follower::position_key(std::string_view name_space) {
  return {name_space.empty() ? "cursor-events" : fmt::format("cursor-events-{}", name_space), ""};
}

Follower::Follower(FollowerEnvironment environment, std::shared_ptr<kubernetes::ApiClient> client,
                   std::string name_space, Spelling spelling)
    : environment_(std::move(environment)),
      client_(std::move(client)),
      name_space_(std::move(name_space)),
      spelling_(std::move(spelling)),
      key_(position_key(name_space_)),
      begin_us_(not_after_now(number_of(environment_.positions->get(key_)), environment_.clock)),
      begin_events_(marks_at(begin_us_, environment_.positions->get(key_of_marks(key_)))),
      last_us_(begin_us_),
      last_events_(begin_events_.value_or("")),
      newest_us_(begin_us_) {}

Task<> Follower::run(StopToken stop) {
  environment_.logger.info("watching events for namespace", {{"namespace", name_space_}});
  kubernetes::Informer informer(
      {.client = client_->http(),
       .url = client_->url(),
       .type = event_type,
       .name_space = name_space_,
       .selectors = {},
       .clock = environment_.clock,
       .on_changes = [this](kubernetes::ObjectChanges changes) { take(std::move(changes)); },
       .on_failure =
           [this](const Error& error) {
             environment_.logger.warn("failed to list or watch events",
                                      {{"namespace", name_space_}, {"err", error}});
           },
       .throttle = throttle_,
       .health = &environment_.health,
       .logger = environment_.logger});
  TaskGroup tasks(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  tasks.spawn(informer.run(stop));
  co_await hand_on(stop);
  throttle_->open();
  co_await tasks.join();
  environment_.logger.info("stopping watcher for events", {{"namespace", name_space_}});
}

// This may be called from any thread.
void Follower::take(kubernetes::ObjectChanges changes) {
  {
    const MutexLock lock(mutex_);
    waiting_ += changes.changes.size();
    if (waiting_ >= waiting_max) throttle_->close();
    news_.push_back(std::move(changes));
  }
  has_news_.notify();
}

Task<> Follower::hand_on(StopToken stop) {
  while (co_await has_news_.wait(stop) == Wake::notified) {
    std::vector<kubernetes::ObjectChanges> news;
    {
      const MutexLock lock(mutex_);
      news.swap(news_);
      waiting_ = 0;
    }
    for (kubernetes::ObjectChanges& changes : news) {
      const auto batch = make_batch(std::move(changes));
      const auto delivered = co_await Forwarder::deliver(
          environment_.forwarder, batch->builder.entries(), batch, Duration::max(), stop);
      if (!delivered) co_return;
      newest_us_ = std::max<int64_t>(newest_us_, batch->last_us);
      const int64_t last_us = not_after_now(batch->last_us, environment_.clock);
      if (last_us < last_us_ || batch->last_events.empty()) continue;
      if (std::exchange(last_us_, last_us) < last_us) last_events_.clear();
      last_events_ += batch->last_events;
      environment_.positions->put(key_of_marks(key_), std::to_string(last_us_) + last_events_);
      environment_.positions->put(key_, std::to_string(last_us_));
    }
    throttle_->open();
  }
}

// Returns the new and changed events. A repeated list also contains known events.
std::vector<std::shared_ptr<const ClusterEvent>> Follower::unseen(
    kubernetes::ObjectChanges changes) {
  if (changes.is_complete) {
    std::set<std::string_view> present;
    for (const auto& change : changes.changes) present.insert(change.key);
    std::erase_if(known_, [&](const auto& entry) { return !present.contains(entry.first); });
  }
  std::vector<std::shared_ptr<const ClusterEvent>> events;
  for (kubernetes::ObjectChange& change : changes.changes) {
    if (change.object == nullptr) {
      known_.erase(change.key);
      continue;
    }
    auto event = std::static_pointer_cast<const ClusterEvent>(std::move(change.object));
    std::string& known = known_[change.key];
    if (!known.empty() && known == event->version) continue;
    known = event->version;
    events.push_back(std::move(event));
  }
  return events;
}

std::shared_ptr<Follower::Batch> Follower::make_batch(kubernetes::ObjectChanges changes) {
  auto batch = std::make_shared<Batch>();
  const bool is_first_list = !std::exchange(has_listed_, has_listed_ || changes.is_complete);
  for (const auto& event : unseen(std::move(changes))) {
    // The server keeps events for an hour. After a restart, most of its list has therefore been
    // sent before. Later changes are new, although a recurring event keeps its first time.
    const int64_t begin_ns = is_first_list ? begin_us_ * nanoseconds_a_microsecond : 0;
    if (event->timestamp_ns < begin_ns ||
        (event->timestamp_ns == begin_ns &&
         (!begin_events_ || begin_events_->contains(mark_of(*event)))))
      continue;
    add(*event, *batch);
  }
  return batch;
}

void Follower::add(const ClusterEvent& event, Batch& batch) {
  if (event.object_name.empty()) {
    environment_.metrics
        .counter("loki_source_kubernetes_events_dropped_total",
                 "Total number of events that could not become a line.", flow::lost(flow::logs),
                 {{"reason", "no_involved_object"}})
        .add();
    environment_.logger.error("error handling event",
                              {{"err", "no involved object for event"}, {"event", event.key()}});
    return;
  }
  const Label labels[] = {{"instance", spelling_.instance},
                          {"job", spelling_.job},
                          {"namespace", event.object_namespace}};
  batch.builder.entries().push_back(
      {.labels = batch.builder.hold(environment_.store.intern(labels)),
       .timestamp_ns = event.timestamp_ns,
       .line = batch.builder.keep(format_event(event, spelling_.format))});
  const int64_t time_us = event.timestamp_ns / nanoseconds_a_microsecond;
  if (time_us < batch.last_us) return;
  if (std::exchange(batch.last_us, time_us) < time_us) batch.last_events.clear();
  batch.last_events += mark_of(event);
}

}  // namespace alloy::loki::source_kubernetes_events
