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

// The Kafka client's settings, as references into a component's arguments.
struct KafkaClientArguments {
  const std::vector<std::string>& brokers;
  const std::string& protocol_version;
  const std::string& client_id;
  Duration conn_idle_timeout;
  const std::optional<KafkaMetadataArguments>& metadata;
  const std::optional<KafkaAuthenticationArguments>& authentication;
  const std::optional<TlsClientArguments>& tls;
};

struct KafkaTokenSource {
  AuthHandlerPointer handler;  // Null if the token comes from AWS instead.
  std::string aws_region;

  // A handler doesn't say when its token expires, but caches it, so it is asked often.
  std::chrono::seconds lifetime() const { return handler ? 30s : 900s; }
};

struct KafkaClientSettings {
  std::vector<std::pair<std::string, std::string>> library;
  std::optional<KafkaTokenSource> tokens;
};

// Fails for what the library can't do.
Result<KafkaClientSettings> kafka_client_settings_of(const KafkaClientArguments& arguments);

// The library takes durations as numbers of milliseconds.
std::string in_milliseconds(Duration duration);

Task<Result<std::string>> make_kafka_token(KafkaTokenSource tokens, const Options* options,
                                           StopToken stop);

}  // namespace alloy::otelcol
