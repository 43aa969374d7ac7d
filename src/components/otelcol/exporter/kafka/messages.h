// Cuts telemetry into messages for Kafka: a topic, a key, an encoding.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "components/otelcol/exporter/kafka/arguments.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "components/otelcol/shared/exporting/request_sender.h"

namespace alloy::otelcol::exporter_kafka {

enum class Encoding : unsigned char {
  otlp_proto,
  otlp_json,
  jaeger_proto,
  jaeger_json,
  zipkin_proto,
  zipkin_json,
  raw,
};

// The settings that differ between signals.
struct MessageSettings {
  std::string topic;
  std::string topic_from_metadata_key;
  std::string topic_from_attribute;
  std::string key_from_metadata_key;
  Encoding encoding = Encoding::otlp_proto;
  enum class Key : unsigned char { none, trace, resource };
  Key key = Key::none;
  std::vector<std::string> headers;
  std::map<std::string, Secret> constant_headers = {};
  size_t message_bytes_max = SIZE_MAX;

  // Tells whether each span or trace has a copy of its resource.
  bool repeats_resources() const {
    return key == Key::trace || (encoding != Encoding::otlp_proto &&
                                 encoding != Encoding::otlp_json && encoding != Encoding::raw);
  }
};

// Fails for encodings that the signal does not have.
Result<MessageSettings> message_settings_of(const Arguments& arguments, otlp::Signal signal);

struct KafkaMessage {
  std::string topic;
  std::string key;  // Empty if the message has no key.
  std::string value;
  size_t items = 0;
  // The items as OTLP, if there are several and `value` has another encoding; used for splitting.
  std::string source = {};

  size_t bytes() const { return topic.size() + key.size() + value.size() + source.size(); }
};

struct KafkaMessages {
  std::vector<KafkaMessage> messages;  // A request always gives the same messages.
  std::vector<std::pair<std::string, std::string>> headers;  // Headers for each message.
  size_t oversized_items = 0;  // Items left out because their resource alone is too large.
};
Result<KafkaMessages> make_messages(const ExportRequest& request, const MessageSettings& settings,
                                    OutputBudget& budget);
// Returns smaller messages with the topic and key of one that has several items.
Result<std::vector<KafkaMessage>> halves_of(const KafkaMessage& message, otlp::Signal signal,
                                            Encoding encoding);

}  // namespace alloy::otelcol::exporter_kafka
