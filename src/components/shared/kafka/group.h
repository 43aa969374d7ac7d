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

// Makes of messages what a component passes on, batch by batch: one grows while the one before is
// on its way.
class Gatherer {
 public:
  virtual ~Gatherer() = default;

  // The group has given us the partition, or takes it back.
  virtual void begin(const Partition& partition, const std::string& member_id) = 0;
  virtual void end(const Partition& partition) = 0;
  // Returns whether the message was added to the current batch. Otherwise, it was ignored.
  virtual bool add(const Message& message) = 0;
  // The next owner of the partition reads again what the growing batch has of it.
  virtual void forget(const Partition& partition) = 0;
  // Returns the number of items in the current batch.
  virtual size_t items() const = 0;
  // Passes on the growing batch until it is durable; the next one begins before this first waits.
  // An error: it was asked to stop.
  virtual Task<Result<>> deliver(StopToken stop) = 0;
  // Called when nothing has arrived for a while, so that spare memory can be freed.
  virtual void rest() {}
};

using GetToken = std::function<Task<Result<net::OAuth2Token>>(StopToken)>;

struct GroupSettings {
  ConsumerSettings consumer;                 // The settings for librdkafka.
  std::vector<std::string> topics;           // Names, and regular expressions that begin with "^".
  std::vector<std::string> excluded_topics;  // Regular expressions.
  std::string group_id;
  // Tells whether partitions without a committed offset begin at their end instead of their start.
  bool skips_history = false;
  Duration commit_interval = Duration::zero();  // 0: what is durable is committed at once.
  GetToken get_token;                           // For OAUTHBEARER; may be null.
  std::function<std::unique_ptr<Gatherer>()> gather;
  // Blocks. Tests bring a consumer of their own.
  std::function<Result<std::shared_ptr<Consumer>>(ConsumerOptions)> open = Consumer::open;
};

// For a component, on its strand.
class Group {
 public:
  // Reports the health of the component.
  using Report = std::function<void(HealthState, std::string)>;
  Group(const Options& options, Report report);
  ~Group();

  // Refuses topics that can't be.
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
