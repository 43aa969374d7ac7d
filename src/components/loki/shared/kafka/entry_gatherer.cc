#include "components/loki/shared/kafka/entry_gatherer.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "services/stop_either.h"

namespace alloy::loki::kafka {
namespace {

constexpr std::string_view no_key = "none";

void finish(LabelBuilder& labels, const RelabelRulesPointer& rules) {
  if (rules && !rules->apply(labels)) labels.reset();
  labels.erase_if(
      [](const Label& label) { return label.name.starts_with("__") || label.value.empty(); });
}

}  // namespace

EntryGatherer::EntryGatherer(const Options& options, std::shared_ptr<Forwarder> forwarder,
                             std::shared_ptr<const SourceSettings> settings)
    : options_(options),
      forwarder_(std::move(forwarder)),
      settings_(std::move(settings)),
      store_(options.services.get<SeriesStore>()),
      dropped_(options.metrics.counter(
          "loki_source_kafka_dropped_messages_total",
          "Total number of messages dropped, by reason: of partitions without labels",
          flow::lost(flow::logs), {{"reason", "no_labels"}})) {}

LabelSet EntryGatherer::labels_of(const Partition& partition, const std::string& member_id) const {
  LabelBuilder labels;
  labels.set("__meta_kafka_topic", partition.topic);
  labels.set("__meta_kafka_partition", labels.keep(std::to_string(partition.number)));
  labels.set("__meta_kafka_member_id", member_id);
  labels.set("__meta_kafka_group_id", settings_->group_id);
  for (const auto& [name, value] : settings_->labels) labels.set(name, value);
  finish(labels, settings_->rules);
  return labels.build();
}

void EntryGatherer::begin(const Partition& partition, const std::string& member_id) {
  LabelSet labels = labels_of(partition, member_id);
  const std::string details =
      fmt::format("topic={} partition={}", partition.topic, partition.number);
  if (labels.empty()) {
    options_.logger.warn("dropping target", {{"reason", "no labels"}, {"details", details}});
  } else {
    options_.logger.info("consuming topic", {{"details", details}});
  }
  labels_[partition] = std::move(labels);
}

bool EntryGatherer::add(const Message& message) {
  const auto labels =
      labels_.find(Partition{.topic = std::string(message.topic), .number = message.partition});
  if (labels == labels_.end() || labels->second.empty()) {
    dropped_.add(1);
    return false;
  }
  Batch& batch = *batch_;
  const auto known = std::ranges::find(batch.partitions, labels->first);
  const auto origin = static_cast<uint32_t>(known - batch.partitions.begin());
  if (known == batch.partitions.end()) batch.partitions.push_back(labels->first);
  read(message, labels->second);
  batch.origins.resize(batch.builder.entries().size(), origin);
  return true;
}

void EntryGatherer::read(const Message& message, const LabelSet& of_partition) {
  LabelBuilder labels;
  labels.reset(of_partition.labels());
  LabelBuilder own;
  if (settings_->rules) {
    own.set("__meta_kafka_message_key", message.key.empty() ? no_key : message.key);
    own.set("__meta_kafka_message_offset", own.keep(std::to_string(message.offset)));
    finish(own, settings_->rules);
    for (const Label& label : own.labels()) labels.put(label.name, label.value);
  }
  const bool has_own_time = settings_->use_incoming_timestamp && message.timestamp_ms >= 0;
  const MessageContext context{
      .store = store_,
      .labels = labels.labels(),
      .rules = settings_->rules,
      .timestamp_ns = has_own_time ? message.timestamp_ms * 1'000'000
                                   : options_.clock.wall().time_since_epoch().count(),
      .use_incoming_timestamp = settings_->use_incoming_timestamp};
  const auto read = settings_->reader->read(message, context, batch_->builder);
  if (!read) options_.logger.error("message parsing error", {{"err", read.error()}});
}

void EntryGatherer::forget(const Partition& partition) {
  auto& entries = batch_->builder.entries();
  size_t kept = 0;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (batch_->partitions[batch_->origins[i]] == partition) continue;
    entries[kept] = entries[i];
    batch_->origins[kept++] = batch_->origins[i];
  }
  entries.resize(kept);
  batch_->origins.resize(kept);
}

void EntryGatherer::end(const Partition& partition) {
  labels_.erase(partition);
  if (std::erase(delivering_, partition) > 0 && delivering_.empty()) attempt_.request_stop();
}

// Lines of a revoked partition aren't sent, since its next owner reads them again.
Task<Result<>> EntryGatherer::deliver(StopToken stop) {
  const auto batch = std::exchange(batch_, std::make_shared<Batch>());
  delivering_.clear();
  for (uint32_t origin = 0; origin < batch->partitions.size(); ++origin)
    if (contains(batch->origins, origin)) delivering_.push_back(batch->partitions[origin]);
  attempt_ = StopSource();
  const EitherStop either(stop, attempt_.get_token());
  const Result<> delivered = co_await Forwarder::deliver(forwarder_, batch->builder.entries(),
                                                         batch, Duration::max(), either.token());
  co_return attempt_.stop_requested() && !stop.stop_requested() ? Result<>() : delivered;
}

}  // namespace alloy::loki::kafka
