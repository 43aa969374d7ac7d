// Converts one signal's Kafka messages to telemetry and passes it on: one by one with their Kafka
// metadata, or many at once if the next component batches them anyway.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/receiver/kafka/messages.h"
#include "components/otelcol/receiver/kafka/topic_series.h"
#include "components/otelcol/shared/receiving/forwarder.h"
#include "components/shared/kafka/group.h"
#include "components/shared/outgoing/retries.h"
#include "components/shared/outgoing/transport.h"

namespace alloy::otelcol::receiver_kafka {

struct GathererSettings {
  otlp::Signal signal = otlp::Signal::logs;
  MessageReader read;
  std::vector<std::string> headers;  // Headers that become resource attributes.
  outgoing::RetryPolicy retries;
  // With the next two flags, a failed message blocks later ones instead of being dropped.
  bool holds_failed = false;   // Applies to messages whose retries have run out.
  bool holds_invalid = false;  // Unreadable or permanently refused messages block.
  // Tells whether the next component joins messages anyway. A null function means that it doesn't.
  std::function<bool()> may_join;
};

class TelemetryGatherer final : public kafka::Gatherer {
 public:
  TelemetryGatherer(const Options& options, Forwarder& forwarder, TopicSeries& topics,
                    GathererSettings settings)
      : options_(options), forwarder_(forwarder), topics_(topics), settings_(std::move(settings)) {}

  void begin(const kafka::Partition& partition, const std::string& member_id) override;
  void end(const kafka::Partition& partition) override;
  bool add(const kafka::Message& message) override;
  void forget(const kafka::Partition& partition) override;
  size_t items() const override { return messages_; }
  size_t bytes() const override { return bytes_; }
  Task<Result<>> deliver(StopToken stop) override;
  std::optional<int64_t> finished_until(const kafka::Partition& partition,
                                        int64_t end) const override;
  void rest() override;

 private:
  // A partition and the broker that sends its messages, with their metrics.
  struct Source {
    kafka::Partition partition;
    int32_t broker = -1;
    std::shared_ptr<void> kept_series = nullptr;
    Counter* records = nullptr;
    Counter* messages = nullptr;  // The count of `records`, under its old name.
    Counter* bytes = nullptr;
    Gauge* offset = nullptr;  // Null until there is a message.
    Gauge* lag = nullptr;
    int64_t end_offset = -1;   // The partition's end as known at `end_read_at`.
    uint64_t end_read_at = 0;  // When `end_offset` was read, in nanoseconds.
  };
  // A message, or several that follow each other.
  struct Item {
    const kafka::Partition* partition = nullptr;  // Points into the item's Source.
    int64_t offset = 0;                           // The first message's offset.
    size_t messages = 1;
    // The encoded telemetry, which the next components may share.
    std::shared_ptr<std::string> encoded;
    size_t items = 0;
    std::shared_ptr<const otlp::ClientContext> client;
    bool is_unreadable = false;
    enum class State : uint8_t { due, under_way, pausing, finished } state = State::due;
    outgoing::Retries retries = {};
    std::shared_ptr<void> kept = nullptr;  // See Forwarder::take().
  };

  Source& source_of(const kafka::Message& message);
  // Whether the message can follow those of the last item.
  bool continues(const Source& source) const;
  // Logs and counts a message, or parts of one, that can't be decoded.
  void note_unreadable(const kafka::Message& message, std::string_view why, size_t parts);
  Result<MessageContent> read(const kafka::Message& message, uint64_t now_ns,
                              std::string& encoded) const;
  void show_offsets(const kafka::Message& message, uint64_t now_ns, Source& source);
  Task<> offer_due(TaskGroup* passing, StopToken stop, StopToken abandon);
  Task<> pass_on(Item* item, StopToken stop, StopToken abandon);
  std::optional<Duration> pause_after(Item& item, const Refusal& refusal);
  Task<bool> wait_for_room(StopToken stop);
  Task<> wait_for_last_answers();
  Task<std::optional<Refusal>> offer(Item* item, StopToken abandon);
  void note_answer();
  void note_pause(const Item& item);
  bool is_behind_pause(const Item& item) const;
  std::shared_ptr<std::string> take_memory();
  void reuse_memory(std::vector<Item> items);
  Duration hold(const Item& item, std::string_view why) const;

  const Options& options_;
  Forwarder& forwarder_;
  TopicSeries& topics_;
  const GathererSettings settings_;
  std::vector<Item> growing_;
  size_t messages_ = 0;      // The messages in the growing batch.
  size_t bytes_ = 0;         // The growing batch's encoded size, including headers.
  bool are_joined_ = false;  // Whether the current batch merges its messages.
  std::vector<Item> delivering_;
  size_t under_way_ = 0;  // This many items wait for the next component's answer.
  // The value is the first offset of an item that waits for another attempt.
  std::map<kafka::Partition, int64_t> paused_;
  bool has_news_ = false;  // A backoff has ended, or a partition is gone.
  alloy::Event answered_;  // Wakes the wait for answers. Other receivers have their own `Event`.
  // Buffers of earlier batches are reused: for large messages, allocating costs more than
  // processing.
  std::vector<std::shared_ptr<std::string>> spare_;
  size_t spare_bytes_ = 0;
  std::list<Source> sources_;  // The most recently used source comes first.
  std::list<Source> ended_;    // Ended sources, which items in delivery may still point to.
};

}  // namespace alloy::otelcol::receiver_kafka
