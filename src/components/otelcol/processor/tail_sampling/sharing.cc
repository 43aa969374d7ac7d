#include "components/otelcol/processor/tail_sampling/sharing.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/protobuf.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol::tail_sampling {
namespace {

// Spans are gathered for so long before they go.
constexpr Duration gathering_time = 50ms;
// The approximate size of one message.
constexpr size_t message_bytes = 1 << 20;
// A node that could not be reached, or had no such component, is tried again after this time.
constexpr Duration again_after = 1s;
constexpr Duration ask_interval = 10s;
// Nodes that disagree for long about who owns a trace don't pass it round for ever.
constexpr uint8_t hops_max = 8;

constexpr std::string_view moved_name = "otelcol_processor_tail_sampling_cluster_spans_total";
constexpr std::string_view moved_help = "Spans that were brought to the node that owns their trace";

constexpr size_t id_bytes = sizeof(TraceKey);

// Joins the ids of the most recently decided traces, as many as fit into one message.
std::string join(std::span<const TraceKey> keys) {
  std::string ids;
  for (const TraceKey& key : keys.last(std::min(keys.size(), message_bytes / id_bytes))) {
    ids += key.id();
  }
  return ids;
}

std::vector<TraceKey> split_ids(std::string_view ids) {
  std::vector<TraceKey> keys;
  for (; ids.size() >= id_bytes; ids.remove_prefix(id_bytes)) {
    keys.emplace_back(ids.substr(0, id_bytes));
  }
  return keys;
}

}  // namespace

Sharing::Sharing(const Options& component, Cluster& cluster, ClusterCalls& calls, Store& store)
    : component_(component),
      cluster_(cluster),
      calls_(calls),
      store_(store),
      sent_(component.metrics.counter(moved_name, moved_help, {{"direction", "sent"}})),
      taken_(component.metrics.counter(moved_name, moved_help, {{"direction", "received"}})) {}

void Sharing::set_enabled(bool is_enabled) {
  is_enabled_ = is_enabled;
  is_view_old_ = true;
  work_.notify();
}

void Sharing::note(const TraceKey& key, uint8_t hops) {
  if (!is_enabled_ || hops >= hops_max) return;
  {
    const MutexLock lock(mutex_);
    const std::string* owner = owners_.elsewhere(key);
    if (owner == nullptr) return;
    nodes_[*owner].waiting.push_back(key);
  }
  work_.notify();
}

Task<> Sharing::run(StopToken stop) {
  is_ending_ = false;  // A component that had exited runs again.
  const Cluster::Subscription watching = cluster_.subscribe([this] {
    is_view_old_ = true;
    work_.notify();
  });
  Cluster::Subscription serving;
  bool is_serving = false;
  TaskGroup sending(component_.strand, TaskGroup::Strands::shared);
  while (!stop.stop_requested()) {
    if (is_serving != is_enabled_) {
      is_serving = is_enabled_;
      serving = is_serving ? calls_.serve(component_.global_id(),
                                          [this](std::string_view m) { return take(m); })
                           : Cluster::Subscription();
    }
    if (is_view_old_.exchange(false)) look_at_view();
    if (is_serving) ask_left_out(sending);
    send_all(sending);
    co_await work_.wait(stop, is_serving ? again_after : Duration::max());
    co_await component_.clock.sleep(gathering_time, stop);
  }
  // From now on, other nodes are told that the component is gone. A node that refuses our traces
  // now would refuse them later too, so nothing is retried.
  serving = Cluster::Subscription();
  co_await sending.join();
  is_ending_ = true;
  look_at_view();
  while (send_all(sending)) co_await sending.join();
}

// Reassigns the waiting traces to nodes, and sends earlier decisions to the traces' new owners.
void Sharing::look_at_view() {
  const std::vector<TraceKey> waiting = store_.waiting();
  const Store::Decisions decided = store_.decided();
  auto view = is_enabled_ ? cluster_.view() : nullptr;
  {
    const MutexLock lock(mutex_);
    const Owners before = owners_;
    owners_.set_view(std::move(view));
    for (auto& [name, node] : nodes_) node.waiting.clear();
    const auto tell = [&](const std::vector<TraceKey>& keys,
                          std::vector<TraceKey> Store::Decisions::* which) {
      mutex_.assume_held();
      for (const TraceKey& key : keys) {
        const std::string* owner = owners_.elsewhere(key);
        if (owner == nullptr || before.elsewhere(key) != nullptr) continue;
        (nodes_[*owner].decisions.*which).push_back(key);
      }
    };
    tell(decided.kept, &Store::Decisions::kept);
    tell(decided.dropped, &Store::Decisions::dropped);
  }
  sort_out(waiting);
}

void Sharing::sort_out(const std::vector<TraceKey>& keys) {
  for (const TraceKey& key : keys) note(key, 0);
}

void Sharing::ask_left_out(TaskGroup& sending) {
  const SteadyTime now = component_.clock.steady();
  if (now < next_asking_) return;
  next_asking_ = now + ask_interval;
  const MutexLock lock(mutex_);
  for (const std::string& name : owners_.left_out()) sending.spawn(ask(name));
}

Task<> Sharing::ask(std::string name) {
  const auto answered =
      co_await calls_.send(name, component_.global_id(), head_of(Kind::greeting, 0));
  if (!answered) co_return;
  {
    const MutexLock lock(mutex_);
    owners_.take_back(name);
  }
  sort_out(store_.waiting());
}

bool Sharing::send_all(TaskGroup& sending) {
  const SteadyTime now = component_.clock.steady();
  bool is_any = false;
  const MutexLock lock(mutex_);
  for (auto& [name, node] : nodes_) {
    const bool has_something =
        !node.waiting.empty() || !node.decisions.kept.empty() || !node.decisions.dropped.empty();
    if (!has_something || node.is_busy || (now < node.again && !is_ending_)) continue;
    node.is_busy = is_any = true;
    sending.spawn(send_to(name));
  }
  return is_any;
}

Task<> Sharing::send_to(std::string name) {
  bool goes_on = co_await send_decisions(name);
  while (goes_on) {
    const std::vector<Store::Part> parts = take_out_for(name);
    if (parts.empty()) break;
    int64_t spans = 0;
    for (const Store::Part& part : parts) spans += part.spans.outline.span_count;
    const auto sent = co_await calls_.send(name, component_.global_id(), message_of(parts));
    if (sent) {
      sent_.add(static_cast<double>(spans));
      continue;
    }
    store_.put_back(parts);
    give_up(name, sent.error());
    std::vector<TraceKey> keys;
    for (const Store::Part& part : parts) keys.push_back(part.key);
    sort_out(keys);
    goes_on = false;
  }
  const MutexLock lock(mutex_);
  nodes_[name].is_busy = false;
}

// Late spans that overtake their decision are decided anew, so decisions are sent first, and once.
Task<bool> Sharing::send_decisions(std::string name) {
  Store::Decisions decisions;
  {
    const MutexLock lock(mutex_);
    decisions = std::exchange(nodes_[name].decisions, {});
  }
  for (const auto& [kind, keys] :
       {std::pair(Kind::kept, &decisions.kept), std::pair(Kind::dropped, &decisions.dropped)}) {
    if (keys->empty()) continue;
    const auto sent =
        co_await calls_.send(name, component_.global_id(), head_of(kind, 0) + join(*keys));
    if (sent) continue;
    give_up(name, sent.error());
    co_return false;
  }
  co_return true;
}

std::vector<Sharing::Store::Part> Sharing::take_out_for(const std::string& name) {
  std::vector<TraceKey> keys;
  {
    const MutexLock lock(mutex_);
    keys.swap(nodes_[name].waiting);
  }
  std::vector<Store::Part> parts;
  size_t bytes = 0;
  size_t taken = 0;
  for (; taken < keys.size() && bytes < message_bytes; ++taken) {
    auto part = store_.take_out(keys[taken]);
    if (!part) continue;
    bytes += part->spans.encoded.size();
    parts.push_back(*std::move(part));
  }
  keys.erase(keys.begin(), keys.begin() + static_cast<std::ptrdiff_t>(taken));
  const MutexLock lock(mutex_);
  std::vector<TraceKey>& waiting = nodes_[name].waiting;
  waiting.insert(waiting.end(), keys.begin(), keys.end());
  return parts;
}

void Sharing::give_up(const std::string& name, const Error& error) {
  const bool has_no_component =
      error.kind() == ErrorKind::not_found || error.kind() == ErrorKind::stopped;
  component_.logger.debug("spans could not be brought to the node that owns their trace",
                          {{"node", name}, {"err", error}});
  std::vector<TraceKey> keys;
  {
    const MutexLock lock(mutex_);
    Node& node = nodes_[name];
    node.again = component_.clock.steady() + again_after;
    if (!has_no_component && !is_ending_) return;
    owners_.leave_out(name);
    keys.swap(node.waiting);
  }
  sort_out(keys);
}

std::string Sharing::head_of(Kind kind, uint8_t hops) {
  return {static_cast<char>(kind), static_cast<char>(hops)};
}

// Spans without senders go in the form that nodes of all versions understand. The other form has
// each sender (field 1) in front of its spans (field 2).
std::string Sharing::message_of(const std::vector<Store::Part>& parts) {
  uint8_t hops = 0;
  bool has_senders = false;
  for (const Store::Part& part : parts) {
    hops = std::max(hops, part.spans.hops);
    has_senders = has_senders || !part.spans.senders.empty();
  }
  std::string message = head_of(has_senders ? Kind::spans_by_sender : Kind::spans, hops + 1);
  if (!has_senders) {
    for (const Store::Part& part : parts) message += part.spans.encoded;
    return message;
  }
  SpansBySender all;
  for (const Store::Part& part : parts) {
    all.add(part.spans.encoded, part.spans.outline.span_count, part.spans.senders);
  }
  for (const auto& [sender, spans] : all.parts()) {
    protobuf::append_bytes_field(message, 1, sender);
    protobuf::append_bytes_field(message, 2, spans.encoded);
  }
  return message;
}

Result<> Sharing::take_spans(std::string_view encoded, std::string_view sender, uint8_t hops) {
  TRY(const size_t spans, otlp::check_accepted(otlp::Signal::traces, encoded));
  TRY(store_.take_in({.signal = otlp::Signal::traces,
                      .encoded = encoded,
                      .items = spans,
                      .client = otlp::decode_client(sender)},
                     hops));
  taken_.add(static_cast<double>(spans));
  return {};
}

Result<> Sharing::take(std::string_view message) {
  if (message.size() < 2) return fail("no message of this component", ErrorKind::invalid);
  const auto kind = static_cast<Kind>(message[0]);
  const auto hops = static_cast<uint8_t>(message[1]);
  const std::string_view content = message.substr(2);
  switch (kind) {
    case Kind::greeting:
      return {};
    case Kind::spans:
      return take_spans(content, {}, hops);
    case Kind::spans_by_sender: {
      std::string_view sender;
      for (ProtobufReader fields(content); fields.next();) {
        if (fields.field() == 1) sender = fields.bytes();
        if (fields.field() == 2) TRY(take_spans(fields.bytes(), sender, hops));
      }
      return {};
    }
    case Kind::kept:
      store_.take_in({.kept = split_ids(content), .dropped = {}});
      return {};
    case Kind::dropped:
      store_.take_in({.kept = {}, .dropped = split_ids(content)});
      return {};
  }
  return fail("unknown kind of message", ErrorKind::invalid);
}

}  // namespace alloy::otelcol::tail_sampling
