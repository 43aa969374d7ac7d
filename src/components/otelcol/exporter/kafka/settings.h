// Converts the users' settings for brokers, credentials and messages to those of librdkafka.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "components/otelcol/exporter/kafka/arguments.h"
#include "components/otelcol/exporter/kafka/producer.h"
#include "components/otelcol/shared/arguments/kafka_client.h"

namespace alloy::otelcol::exporter_kafka {

struct ProducerSettings {
  std::vector<std::pair<std::string, std::string>> library;
  Partitioning partitioning = Partitioning::by_settings;
  std::optional<KafkaTokenSource> tokens;
};

// Fails for arguments that librdkafka doesn't support.
Result<ProducerSettings> producer_settings_of(const Arguments& arguments);

}  // namespace alloy::otelcol::exporter_kafka
