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
  kafka::GroupSettings group;  // Without what makes its gatherer, and its tokens.
  GathererSettings gatherer;
  std::optional<KafkaTokenSource> tokens;
};

// Fails for what can't be. The program's version is for telemetry that names it.
Result<ReceiverSettings> receiver_settings_of(const Arguments& arguments, otlp::Signal signal,
                                              const std::string& program_version = "");

}  // namespace alloy::otelcol::receiver_kafka
