// Converts the users' settings for brokers, topics and retries to those of a signal's consumer
// group.
#pragma once

#include <string>

#include "components/otelcol/receiver/kafka/arguments.h"
#include "components/otelcol/receiver/kafka/telemetry_gatherer.h"
#include "components/otelcol/shared/arguments/kafka_client.h"
#include "components/shared/kafka/group.h"

namespace alloy::otelcol::receiver_kafka {

struct ReceiverSettings {
  kafka::GroupSettings group;  // The caller adds the gatherer's factory and the tokens.
  GathererSettings gatherer;
  std::optional<KafkaTokenSource> tokens;
};

// Fails for invalid arguments. `program_version` is for encodings that put it into telemetry.
Result<ReceiverSettings> receiver_settings_of(const Arguments& arguments, otlp::Signal signal,
                                              const std::string& program_version = "");

}  // namespace alloy::otelcol::receiver_kafka
