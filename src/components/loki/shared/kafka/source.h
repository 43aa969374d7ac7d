// The common part of log sources that read from Kafka: a member of a consumer group that turns
// messages into entries.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "components/loki/shared/forwarder.h"
#include "components/shared/kafka/group.h"
#include "signals/log_batch_builder.h"
#include "signals/relabel.h"
#include "signals/series.h"

namespace alloy::loki::kafka {

using namespace alloy::kafka;  // The consumer, and its settings.

// The context for parsing a message.
struct MessageContext {
  SeriesStore& store;
  std::span<const Label> labels;  // The final labels of the partition and the message.
  const RelabelRulesPointer& rules;
  int64_t timestamp_ns = 0;  // The time of the message, or the current time.
  bool use_incoming_timestamp = false;
};

// Makes entries of messages.
class MessageReader {
 public:
  virtual ~MessageReader() = default;
  virtual Result<> read(const Message& message, const MessageContext& context,
                        LogBatchBuilder& entries) = 0;
};

// Makes one entry per message, with the unchanged value as its line.
class PlainReader final : public MessageReader {
 public:
  Result<> read(const Message& message, const MessageContext& context,
                LogBatchBuilder& entries) override;
};

struct SourceSettings {
  ConsumerSettings consumer;        // The settings for librdkafka.
  std::vector<std::string> topics;  // Names, and regular expressions that begin with "^".
  std::string group_id;
  std::map<std::string, std::string> labels;
  RelabelRulesPointer rules;
  bool use_incoming_timestamp = false;
  GetToken get_token;  // The token source for OAUTHBEARER, which may be null.
  std::shared_ptr<MessageReader> reader = std::make_shared<PlainReader>();
};

// A component uses this class on its own strand.
class Source {
 public:
  explicit Source(const Options& options);
  ~Source();

  // Fails if a topic is invalid.
  Result<> update(SourceSettings settings, std::vector<LogsReceiverPointer> forward_to);
  Task<> run(StopToken stop);

 private:
  const Options& options_;
  const std::shared_ptr<Forwarder> forwarder_;
  Group group_;
};

}  // namespace alloy::loki::kafka
