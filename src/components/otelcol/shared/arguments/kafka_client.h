// Converts the settings of OpenTelemetry components for brokers and credentials to those of
// librdkafka.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "component/component.h"
#include "components/otelcol/shared/arguments/kafka_arguments.h"

namespace alloy::otelcol {

// Borrowed from a component's arguments.
struct KafkaClientArguments {
  const std::vector<std::string>& brokers;
  const std::string& protocol_version;
  const std::string& client_id;
  Duration conn_idle_timeout;
  const std::optional<KafkaMetadataArguments>& metadata;
  const std::optional<KafkaAuthenticationArguments>& authentication;
  const std::optional<TlsClientArguments>& tls;
};

struct KafkaClientSettings {
  std::vector<std::pair<std::string, std::string>> library;
  std::string token_region;  // The region of an AWS cluster that requires tokens, or empty.
};

// Fails for what the library can't do.
Result<KafkaClientSettings> kafka_client_settings_of(const KafkaClientArguments& arguments);

// The library takes durations as numbers of milliseconds.
std::string in_milliseconds(Duration duration);

constexpr std::chrono::seconds kafka_token_lifetime{900};

// A token for a cluster of AWS.
Task<Result<std::string>> make_kafka_token(std::string region, const Options* options,
                                           StopToken stop);

}  // namespace alloy::otelcol
