#include "components/prometheus/aggregate/sharing.h"

#include <algorithm>

namespace alloy::prometheus::aggregate {
namespace {

constexpr Duration round_interval = 500ms;
// This is longer than a handover and one call without an answer.
constexpr Duration healthy_wait_max = 20s;
constexpr size_t message_bytes_usual = 4 << 20;
// Beyond this, the oldest samples are dropped. A counter's next sample makes up for them.
constexpr size_t waiting_bytes_max = 128 << 20;

// A full message ends only where the next histogram begins, so that none is counted in halves.
class Messages {
 public:
  void add(const Record& record, std::string_view bytes) {
    const size_t size = texts_.empty() ? 0 : texts_.back().size();
    const bool is_full = (size > message_bytes_usual && record.head.owner_key != last_key_) ||
                         size + bytes.size() > ClusterCalls::message_bytes_max;
    if (texts_.empty() || is_full) texts_.emplace_back();
    texts_.back() += bytes;
    last_key_ = record.head.owner_key;
  }
  std::deque<std::string> take() { return std::move(texts_); }

 private:
  std::deque<std::string> texts_;
  uint64_t last_key_ = 0;
};

size_t bytes_of(const std::deque<std::string>& texts) {
  size_t bytes = 0;
  for (const std::string& text : texts) bytes += text.size();
  return bytes;
}

}  // namespace

Sharing::Sharing(const Options& component, Cluster& cluster, ClusterCalls& calls,
                 Aggregator& aggregator)
    : component_(component),
      cluster_(cluster),
      calls_(calls),
      aggregator_(aggregator),
      sent_bytes_(component.metrics.counter("alloy_prometheus_aggregate_cluster_sent_bytes_total",
                                            "Bytes of samples and totals that other nodes took.")),
      dropped_(dropped_counter(component.metrics, "owner_unreachable")) {}

void Sharing::configure(bool is_enabled, Duration stale_after) {
  stale_after_ = stale_after;
  if (is_enabled_.exchange(is_enabled) == is_enabled) return;
  Owners owners;
  if (is_enabled) owners.follow(*cluster_.view(), component_.clock);
  set_owners(std::move(owners));
}

Task<> Sharing::run(StopToken stop) {
  const Cluster::Subscription serving = calls_.serve(
      component_.global_id(), [this](std::string_view message) { return take(message); });
  TaskGroup sending(component_.strand, TaskGroup::Strands::shared);
  while (co_await component_.clock.sleep(round_interval, stop) == Wake::elapsed) {
    if (is_enabled_ && owners_.follow(*cluster_.view(), component_.clock)) set_owners(owners_);
    distribute(sending);
  }
  co_await sending.join();
}

Task<> Sharing::leave() {
  TaskGroup sending(component_.strand, TaskGroup::Strands::shared);
  if (is_enabled_) owners_.follow(*cluster_.view(), component_.clock);
  set_owners(owners_.without_self());
  distribute(sending);
  co_await sending.join();
  set_owners({});
  distribute(sending);
}

Result<> Sharing::take(std::string_view message) {
  if (!is_enabled_) return fail("clustering isn't enabled in this component");
  if (waiting_bytes_ > 2 * waiting_bytes_max) return fail("too much waits here", ErrorKind::full);
  TRY(read_records(message, [](const Record&, std::string_view) {}));
  waiting_bytes_ += message.size();
  const MutexLock lock(mutex_);
  received_.emplace_back(message);
  return {};
}

// Totals go in front of the samples that continue them.
void Sharing::set_owners(Owners owners) {
  owners_ = std::move(owners);
  waiting_.push_front(aggregator_.place_groups(
      [owners = owners_](uint64_t key) { return owners.is_settled(key); },
      [this](uint64_t key) { return owners_.other_owner(key) != nullptr; }));
}

void Sharing::distribute(TaskGroup& sending) {
  {
    const MutexLock lock(mutex_);
    std::ranges::move(std::exchange(received_, {}), std::back_inserter(waiting_));
  }
  waiting_.push_back(aggregator_.take_samples_for_others());

  const int64_t now_s = to_unix_milliseconds(component_.clock.wall()) / 1000;
  size_t excess_bytes = std::max(bytes_of(waiting_), waiting_bytes_max) - waiting_bytes_max;
  std::string own;
  Messages staying;
  std::map<std::string, Messages> leaving;
  const auto route = [&](const Record& record, std::string_view bytes) {
    const std::string* owner = owners_.other_owner(record.head.owner_key);
    if (owner == nullptr && (record.progress || owners_.is_settled(record.head.owner_key))) {
      own += bytes;
      return;
    }
    const bool is_sample = !record.progress && !record.inputs.empty();
    const auto waited = (is_sample ? now_s - record.inputs.front().reading.arrived_s : 0) * 1s;
    const bool is_dropped = is_sample && (excess_bytes > 0 || waited > stale_after_);
    if ((is_dropped || waited > healthy_wait_max) && problem_.empty())
      problem_ = "samples don't reach the nodes that own their results" + last_error_;
    if (is_dropped) {
      excess_bytes -= std::min(excess_bytes, bytes.size());
      dropped_.add(static_cast<double>(record.inputs.size()));
    } else {
      const bool must_wait = owner == nullptr || busy_nodes_.contains(*owner);
      (must_wait ? staying : leaving[*owner]).add(record, bytes);
    }
  };
  for (; !waiting_.empty(); waiting_.pop_front()) {
    // Absurd counts can add up to infinity, which no record may contain.
    if (!read_records(waiting_.front(), route)) problem_ = "totals are too large to be moved";
  }
  waiting_ = staying.take();
  waiting_bytes_ = bytes_of(waiting_);
  if (!own.empty()) aggregator_.take_records(own);
  for (auto& [node, messages] : leaving) {
    busy_nodes_.insert(node);
    sending.spawn(send(node, messages.take()));
  }
}

Task<> Sharing::send(std::string node, std::deque<std::string> messages) {
  for (; !messages.empty(); messages.pop_front()) {
    const auto sent = co_await calls_.send(node, component_.global_id(), messages.front());
    if (!sent) {
      last_error_ = ": " + node + ": " + sent.error().message();
      break;
    }
    sent_bytes_.add(static_cast<double>(messages.front().size()));
  }
  for (; !messages.empty(); messages.pop_back()) waiting_.push_front(std::move(messages.back()));
  busy_nodes_.erase(node);
}

}  // namespace alloy::prometheus::aggregate
