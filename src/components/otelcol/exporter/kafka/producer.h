// Sends messages to Kafka through librdkafka.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/task.h"
#include "components/otelcol/exporter/kafka/messages.h"
#include "signals/delivery.h"

namespace alloy::otelcol::exporter_kafka {

// This decides which partition a message goes to.
enum class Partitioning : unsigned char {
  by_settings,  // librdkafka's "partitioner" setting decides.
  round_robin,
  least_backup,  // The partition with the fewest messages in flight.
};

struct ProducerOptions {
  std::vector<std::pair<std::string, std::string>> settings;  // The settings for the library.
  Partitioning partitioning = Partitioning::by_settings;
  bool creates_topics = true;
  bool wants_tokens = false;
  std::function<void()> on_token_wanted;  // Called from any thread.
  Logger logger;
  MetricRegistry& metrics;
  AnyExecutor blocking;
};

// The brokers' response for a message.
struct MessageOutcome {
  bool is_taken = false;
  bool is_permanent = false;  // A retry would be refused too.
  bool is_too_large = false;  // The message exceeds the library's or the brokers' limit.
  std::string problem;
  StatusCode code = StatusCode::unavailable;  // Classifies a temporary failure.
};

// The methods may be called from any strand.
class Producer {
 public:
  // Fails for settings that the library refuses.
  static Result<std::shared_ptr<Producer>> open(ProducerOptions options);
  virtual ~Producer() = default;

  // Sends the messages from the index `first` on, and returns their outcomes in order. It returns
  // fewer if there was no room for all messages, or after a stop.
  virtual Task<std::vector<MessageOutcome>> send(const KafkaMessages* messages, size_t first,
                                                 StopToken stop) = 0;
  virtual void set_token(const std::string& token, WallTime expires) = 0;
  virtual void refuse_token(const std::string& why) = 0;
};

}  // namespace alloy::otelcol::exporter_kafka
