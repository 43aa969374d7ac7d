// The common part of sources that read from Kafka: a member of a consumer group whose offsets are
// only committed for durable messages.
//
//   kafka::Group group(options(), report);
//   group.update({.consumer = ..., .topics = {"logs"}, .group_id = "a", .gather = [...] {...}});
//   co_await group.run(stop);
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "component/component.h"
#include "components/shared/kafka/consumer.h"
#include "components/shared/kafka/settings.h"
#include "net/http/client/oauth2.h"

namespace alloy::kafka {

// Converts Kafka messages to batches for a component. One batch is filled while the previous one is
// delivered.
class Gatherer {
 public:
  virtual ~Gatherer() = default;

  // These are called when the group assigns a partition to this consumer or revokes it.
  virtual void begin(const Partition& partition, const std::string& member_id) = 0;
  virtual void end(const Partition& partition) = 0;
  // Returns whether the message was added to the current batch. Otherwise, it was ignored.
  virtual bool add(const Message& message) = 0;
  // Removes the partition's messages from the current batch, since its next owner rereads them.
  virtual void forget(const Partition& partition) = 0;
  // Returns the number of items in the current batch.
  virtual size_t items() const = 0;
  // Returns the memory of the current batch, if it can be far more than the values of its messages.
  virtual size_t bytes() const { return 0; }
  // Delivers the current batch and waits until it is durable. A new batch must begin before the
  // first suspension. An error means that a stop was requested.
  virtual Task<Result<>> deliver(StopToken stop) = 0;
  // During a delivery or after a failed one, returns the offset before which the batch's messages
  // of the partition are finished, if known. `end` is the offset after the last of these messages.
  virtual std::optional<int64_t> finished_until(const Partition&, int64_t /*end*/) const {
    return std::nullopt;
  }
  // Called when nothing has arrived for a while, so that spare memory can be freed.
  virtual void rest() {}
};

using GetToken = std::function<Task<Result<net::OAuth2Token>>(StopToken)>;

struct GroupSettings {
  ConsumerSettings consumer;        // The settings for librdkafka.
  std::vector<std::string> topics;  // Topic names, or regular expressions that begin with "^".
  // Topics that match these regular expressions are skipped.
  std::vector<std::string> excluded_topics;
  std::string group_id;
  // Tells whether partitions without a committed offset begin at their end instead of their start.
  bool skips_history = false;
  // With zero, offsets are committed as soon as the messages are durable.
  Duration commit_interval = Duration::zero();
  GetToken get_token;  // Supplies tokens for OAUTHBEARER. It may be null.
  std::function<std::unique_ptr<Gatherer>()> gather;
  // Opens the consumer and may block. Tests replace it to supply a fake consumer.
  std::function<Result<std::shared_ptr<Consumer>>(ConsumerOptions)> open = Consumer::open;
};

// A component's membership in a consumer group. Use it only on the component's strand.
class Group {
 public:
  // Reports the health of the component.
  using Report = std::function<void(HealthState, std::string)>;
  Group(const Options& options, Report report);
  ~Group();

  // Applies new settings. Fails if a topic or topic pattern is invalid.
  Result<> update(GroupSettings settings);
  Task<> run(StopToken stop);

 private:
  static Task<> keep_open(Group* self, std::shared_ptr<const GroupSettings> settings,
                          StopToken stop);

  const Options& options_;
  const Report report_;
  std::shared_ptr<const GroupSettings> settings_;
  Event changed_;
};

}  // namespace alloy::kafka
