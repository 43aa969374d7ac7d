#include "components/otelcol/receiver/kafka/telemetry_gatherer.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/formats/unicode.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/shared/outgoing/retries.h"
#include "text/go_strings.h"

namespace alloy::otelcol::receiver_kafka {
namespace {

constexpr std::string_view transport = "kafka";
// Limits for messages that are passed on together.
constexpr size_t joined_messages_max = 1000;
constexpr size_t joined_bytes_max = 256 << 10;
// The limit for memory that waits for the next batch.
constexpr size_t spare_bytes_max = 8 << 20;
// How often a partition's end offset is read.
constexpr uint64_t end_interval_ns = 100'000'000;
// An exporter sends this many requests at once by default, and would store further ones on disk.
constexpr size_t under_way_max = 10;
constexpr size_t under_way_few = under_way_max / 2;
// Batching components acknowledge late, so further messages are sent after this time regardless.
// The batch waits for all acknowledgements anyway, so this may exceed a busy backend's latency.
constexpr Duration room_timeout = 200ms;
// Limits a batch's total wait for free capacity: the next component may take many more at once.
constexpr Duration batch_room_timeout = 1s;
// At a stop, acknowledgements are awaited this long. Exporters store a batch after 1 s.
constexpr Duration answer_timeout = 2s;
constexpr std::string_view offset_metric = "otelcol_kafka_receiver_current_offset_ratio";
constexpr std::string_view lag_metric = "otelcol_kafka_receiver_offset_lag_ratio";

MetricLabels labels_of(const kafka::Partition& partition) {
  return {{"partition", std::to_string(partition.number)}, {"topic", partition.topic}};
}

kafka::Partition partition_of(const kafka::Message& message) {
  return {.topic = std::string(message.topic), .number = message.partition};
}

// Information for processors and exporters: the position of the message, and its headers.
std::shared_ptr<const otlp::ClientContext> context_of(const kafka::Message& message) {
  auto context = std::make_shared<otlp::ClientContext>();
  auto& metadata = context->metadata;
  metadata = {{"kafka.topic", {std::string(message.topic)}},
              {"kafka.partition", {std::to_string(message.partition)}},
              {"kafka.offset", {std::to_string(message.offset)}}};
  if (message.details == nullptr) return context;
  const auto headers = message.details->headers();
  if (headers.empty()) return context;
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < metadata.size(); ++i) places.emplace(metadata[i].first, i);
  for (const auto& [name, value] : headers) {
    const auto [place, is_new] = places.try_emplace(to_lower(name), metadata.size());
    if (is_new) metadata.push_back({place->first, {}});
    metadata[place->second].second.emplace_back(value);
  }
  return context;
}

size_t bytes_of(const otlp::ClientContext& context) {
  size_t bytes = 0;
  for (const auto& [name, values] : context.metadata) {
    bytes += sizeof name + name.size();
    for (const std::string& value : values) bytes += sizeof value + value.size();
  }
  return bytes;
}

}  // namespace

void TelemetryGatherer::begin(const kafka::Partition& partition, const std::string&) {
  options_.logger.info("consuming partition",
                       {{"topic", partition.topic}, {"partition", partition.number}});
  options_.metrics
      .counter("otelcol_kafka_receiver_partition_start_total", "Number of started partitions")
      .add(1);
}

void TelemetryGatherer::end(const kafka::Partition& partition) {
  options_.metrics
      .counter("otelcol_kafka_receiver_partition_close_total", "Number of finished partitions")
      .add(1);
  // The new owner of the partition reads its unfinished messages again, and reports these metrics.
  for (Item& item : delivering_)
    if (*item.partition == partition) item.state = Item::State::finished;
  has_news_ = true;
  answered_.notify();
  forget(partition);
  for (auto next = sources_.begin(); next != sources_.end();) {
    const auto source = next++;
    if (source->partition != partition) continue;
    source->kept_series.reset();
    ended_.splice(ended_.end(), sources_, source);
  }
  options_.metrics.remove(offset_metric, labels_of(partition));
  options_.metrics.remove(lag_metric, labels_of(partition));
}

TelemetryGatherer::Source& TelemetryGatherer::source_of(const kafka::Message& message) {
  const auto known = std::ranges::find_if(sources_, [&](const Source& each) {
    return each.partition.number == message.partition && each.broker == message.broker &&
           each.partition.topic == message.topic;
  });
  if (known != sources_.end()) {
    // Messages of a partition follow each other.
    if (known != sources_.begin()) sources_.splice(sources_.begin(), sources_, known);
    return sources_.front();
  }
  Source& source =
      sources_.emplace_front(Source{.partition = partition_of(message), .broker = message.broker});
  source.kept_series = topics_.keep(source.partition.topic);
  topics_.remove_unused();
  const MetricLabels labels = {{"node_id", std::to_string(message.broker)},
                               {"outcome", "success"},
                               {"partition", std::to_string(message.partition)},
                               {"topic", source.partition.topic}};
  MetricRegistry& metrics = options_.metrics;
  source.records = &metrics.counter("otelcol_kafka_receiver_records_total",
                                    "The number of received records.", labels);
  source.messages = &metrics.counter("otelcol_kafka_receiver_messages_total",
                                     "The number of received messages.", labels);
  source.bytes = &metrics.counter("otelcol_kafka_receiver_bytes_uncompressed_bytes_total",
                                  "The uncompressed size in bytes of received records.", labels);
  return source;
}

void TelemetryGatherer::note_unreadable(const kafka::Message& message, std::string_view why,
                                        size_t parts) {
  options_.logger.error("failed to unmarshal message", {{"err", why},
                                                        {"topic", message.topic},
                                                        {"partition", message.partition},
                                                        {"offset", message.offset}});
  options_.metrics
      .counter(fmt::format("otelcol_kafka_receiver_unmarshal_failed_{}_total",
                           otlp::items_name_of(settings_.signal)),
               "Number of messages, or records in them, that could not be read.",
               flow::lost(flow_signal_of(settings_.signal), "malformed"),
               labels_of(partition_of(message)))
      .add(static_cast<double>(parts));
}

// Appends the telemetry of the message, with the headers that are wanted.
Result<MessageContent> TelemetryGatherer::read(const kafka::Message& message, uint64_t now_ns,
                                               std::string& encoded) const {
  if (settings_.headers.empty() || message.details == nullptr) {
    return settings_.read(message.value, now_ns, encoded);
  }
  std::string own;
  TRY(MessageContent content, settings_.read(message.value, now_ns, own));
  const auto headers = message.details->headers();
  TextPairs attributes;
  for (const std::string& wanted : settings_.headers) {
    const auto found =
        std::ranges::find(headers, wanted, [](const auto& each) { return each.first; });
    if (found == headers.end()) continue;
    attributes.emplace_back("kafka.header." + wanted, valid_utf8(found->second));
  }
  TRY(add_to_resources(settings_.signal, attributes, own));
  encoded += own;
  return content;
}

void TelemetryGatherer::show_offsets(const kafka::Message& message, uint64_t now_ns,
                                     Source& source) {
  if (source.offset == nullptr) {
    source.offset = &options_.metrics.gauge(offset_metric, "Current message offset",
                                            labels_of(source.partition));
  }
  source.offset->set(static_cast<double>(message.offset));
  if (message.details == nullptr) return;
  // The partition's end offset only changes per broker response, so it isn't read for each message.
  if (message.offset + 1 >= source.end_offset || now_ns - source.end_read_at > end_interval_ns) {
    source.end_offset = message.details->end_offset();
    source.end_read_at = now_ns;
  }
  if (source.end_offset < 0) return;
  if (source.lag == nullptr) {
    source.lag =
        &options_.metrics.gauge(lag_metric, "Current offset lag", labels_of(source.partition));
  }
  source.lag->set(
      static_cast<double>(std::max<int64_t>(source.end_offset - message.offset - 1, 0)));
}

bool TelemetryGatherer::continues(const Source& source) const {
  if (!are_joined_ || growing_.empty()) return false;
  const Item& last = growing_.back();
  return last.partition == &source.partition && !last.is_unreadable &&
         last.messages < joined_messages_max && last.encoded->size() < joined_bytes_max;
}

std::shared_ptr<std::string> TelemetryGatherer::take_memory() {
  if (spare_.empty()) return std::make_shared<std::string>();
  std::shared_ptr<std::string> memory = std::move(spare_.back());
  spare_.pop_back();
  spare_bytes_ -= memory->capacity();
  return memory;
}

// Keeps the items' buffers for reuse, unless they are still shared.
void TelemetryGatherer::reuse_memory(std::vector<Item> items) {
  for (Item& item : items) {
    if (item.encoded.use_count() != 1) continue;
    const size_t bytes = item.encoded->capacity();
    if (spare_bytes_ + bytes > spare_bytes_max) continue;
    item.encoded->clear();
    spare_bytes_ += bytes;
    spare_.push_back(std::move(item.encoded));
  }
}

void TelemetryGatherer::rest() {
  spare_ = {};
  spare_bytes_ = 0;
  topics_.remove_unused();
}

bool TelemetryGatherer::add(const kafka::Message& message) {
  Source& source = source_of(message);
  source.records->add(1);
  source.messages->add(1);
  source.bytes->add(static_cast<double>(message.key.size() + message.value.size()));
  const auto now = static_cast<uint64_t>(options_.clock.wall().time_since_epoch().count());
  show_offsets(message, now, source);
  if (messages_++ == 0) are_joined_ = settings_.may_join && settings_.may_join();
  const bool is_next = continues(source);
  if (!is_next) {
    growing_.push_back({.partition = &source.partition,
                        .offset = message.offset,
                        .encoded = take_memory(),
                        .client = are_joined_ ? nullptr : context_of(message)});
  }
  Item& item = growing_.back();
  const size_t bytes_before = item.encoded->size();
  // Appends to the encoded earlier messages.
  const auto content = read(message, now, *item.encoded);
  bytes_ += item.encoded->size() - bytes_before + (item.client ? bytes_of(*item.client) : 0);
  if (!content) {
    note_unreadable(message, content.error().message(), 1);
    if (is_next) {
      growing_.push_back(
          {.partition = &source.partition, .offset = message.offset, .is_unreadable = true});
    } else {
      item.is_unreadable = true;
    }
    return true;
  }
  if (content->left_out > 0) note_unreadable(message, content->problem, content->left_out);
  item.items += content->items;
  if (is_next) ++item.messages;
  return true;
}

void TelemetryGatherer::forget(const kafka::Partition& partition) {
  std::erase_if(growing_, [&](const Item& item) {
    if (*item.partition != partition) return false;
    messages_ -= item.messages;
    return true;
  });
  if (growing_.empty()) bytes_ = 0;  // No later send would reset the byte count.
}

Task<Result<>> TelemetryGatherer::deliver(StopToken stop) {
  delivering_ = std::exchange(growing_, {});
  ended_.clear();
  messages_ = bytes_ = 0;
  const auto is_finished = [](const Item& item) { return item.state == Item::State::finished; };
  StopSource abandon;
  TaskGroup passing(options_.strand, TaskGroup::Strands::shared);
  has_news_ = true;
  while (!std::ranges::all_of(delivering_, is_finished)) {
    if (std::exchange(has_news_, false))
      co_await offer_due(&passing, stop, abandon.get_token());
    else
      co_await answered_.wait(stop);
    if (stop.stop_requested()) break;
  }
  if (stop.stop_requested()) co_await wait_for_last_answers();
  abandon.request_stop();
  co_await passing.join();
  if (!std::ranges::all_of(delivering_, is_finished))
    co_return fail("asked to stop", ErrorKind::stopped);
  reuse_memory(std::exchange(delivering_, {}));
  co_return Result<>();
}

std::optional<int64_t> TelemetryGatherer::finished_until(const kafka::Partition& partition,
                                                         int64_t end) const {
  const auto first = std::ranges::find_if(delivering_, [&](const Item& item) {
    return item.state != Item::State::finished && *item.partition == partition;
  });
  return first != delivering_.end() ? first->offset : end;
}

// Passes the items on in order. If the next components answer quickly, only a few are in flight.
// Processors that take a while to batch their output get everything at once.
Task<> TelemetryGatherer::offer_due(TaskGroup* passing, StopToken stop, StopToken abandon) {
  paused_.clear();
  for (const Item& item : delivering_)
    if (item.state == Item::State::pausing) note_pause(item);
  bool is_answer_soon = true;
  const SteadyTime room_until = options_.clock.steady() + batch_room_timeout;
  for (Item& item : delivering_) {
    const auto is_due = [&] { return item.state == Item::State::due && !is_behind_pause(item); };
    if (!is_due()) continue;
    if (is_answer_soon && under_way_ >= under_way_max)
      is_answer_soon = options_.clock.steady() < room_until && co_await wait_for_room(stop);
    if (!is_due()) continue;
    item.state = Item::State::under_way;
    ++under_way_;
    passing->spawn(pass_on(&item, stop, abandon));
  }
}

// Waits until few items are in flight. Returns false after a timeout or a stop request.
Task<bool> TelemetryGatherer::wait_for_room(StopToken stop) {
  while (under_way_ > under_way_few) {
    if (co_await answered_.wait(stop, room_timeout) != Wake::notified) co_return false;
  }
  co_return true;
}

// Waits for the last answers at a stop, so that accepted messages needn't be read again.
Task<> TelemetryGatherer::wait_for_last_answers() {
  const SteadyTime deadline = options_.clock.steady() + answer_timeout;
  while (under_way_ > 0 && options_.clock.steady() < deadline) {
    co_await answered_.wait({}, room_timeout);
  }
}

// Hands the item on and waits for the answer. Returns nothing once it is durable or sent.
Task<std::optional<Refusal>> TelemetryGatherer::offer(Item* item, StopToken abandon) {
  if (item->items == 0) co_return std::nullopt;
  auto refusal = co_await forwarder_.hand_on(
      otlp::Batch{.signal = settings_.signal,
                  .encoded = *item->encoded,
                  .items = item->items,
                  .delivery = nullptr,
                  .client = item->client,
                  .is_stored = true,  // Kafka keeps the data until the offset is committed.
                  .memory = item->encoded},
      std::move(abandon), &item->kept);
  if (refusal) {
    forwarder_.count_refused(settings_.signal, item->items, transport);
  } else {
    forwarder_.count_accepted(settings_.signal, item->items, transport);
  }
  co_return refusal;
}

void TelemetryGatherer::note_answer() {
  --under_way_;
  if (under_way_ <= under_way_few) answered_.notify();
}

void TelemetryGatherer::note_pause(const Item& item) {
  int64_t& first = paused_.try_emplace(*item.partition, item.offset).first->second;
  first = std::min(first, item.offset);
}

bool TelemetryGatherer::is_behind_pause(const Item& item) const {
  const auto paused = paused_.find(*item.partition);
  return paused != paused_.end() && paused->second <= item.offset;
}

// Tries once to deliver the item, then waits for the answer and any backoff until `abandon`. Later
// items of a partition wait out that backoff. Items of a lost partition count as finished.
Task<> TelemetryGatherer::pass_on(Item* item, StopToken stop, StopToken abandon) {
  using enum Item::State;
  // After a stop, the outputs may be those of another configuration.
  if (item->state == under_way && (stop.stop_requested() || is_behind_pause(*item)))
    item->state = due;
  if (item->state != under_way) co_return note_answer();
  std::optional<Duration> pause;
  if (item->is_unreadable) {
    if (settings_.holds_invalid) pause = hold(*item, "it can't be read");
  } else if (forwarder_.awaits_reload(settings_.signal)) {
    pause = Forwarder::reload_poll;
  } else if (const auto refusal = co_await offer(item, abandon)) {
    if (abandon.stop_requested() || item->state == finished) co_return note_answer();
    pause = pause_after(*item, *refusal);
  }
  item->state = pause ? pausing : finished;
  note_answer();
  if (!pause) co_return;
  note_pause(*item);
  co_await options_.clock.sleep(*pause, abandon);
  if (item->state == pausing) item->state = due;
  has_news_ = true;
  answered_.notify();
}

// Returns nothing if the item is dropped.
std::optional<Duration> TelemetryGatherer::pause_after(Item& item, const Refusal& refusal) {
  outgoing::RetryPolicy policy = settings_.retries;
  policy.has_waiting_client = true;  // All waiting time counts, as the partition is blocked.
  std::optional<Duration> pause;
  if (!refusal.is_permanent) {
    pause = item.retries.next({.wait = refusal.retry_after.value_or(0s)}, policy,
                              options_.clock.steady(), {});
  }
  const bool holds = refusal.is_permanent ? settings_.holds_invalid : settings_.holds_failed;
  options_.logger.warn("the next component refuses telemetry", {{"err", refusal.message},
                                                                {"topic", item.partition->topic},
                                                                {"is_dropped", !pause && !holds}});
  if (!pause && holds) return hold(item, refusal.message);
  if (!pause) forwarder_.count_dropped(settings_.signal, refusal, item.items);
  return pause;
}

// The offset stays where it is: after a restart, or with other settings, the message comes again.
Duration TelemetryGatherer::hold(const Item& item, std::string_view why) const {
  options_.logger.error("a message holds up its topics, as message_marking wants it",
                        {{"err", why},
                         {"topic", item.partition->topic},
                         {"partition", item.partition->number},
                         {"offset", item.offset}});
  return Duration::max() / 2;
}

}  // namespace alloy::otelcol::receiver_kafka
