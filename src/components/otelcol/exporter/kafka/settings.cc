#include "components/otelcol/exporter/kafka/settings.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/arguments/kafka_client.h"

namespace alloy::otelcol::exporter_kafka {
namespace {

using Settings = std::vector<std::pair<std::string, std::string>>;

Result<> add_producer(const ProducerArguments& producer, Settings& settings) {
  constexpr std::array compressions = {"none", "gzip", "snappy", "lz4", "zstd"};
  const std::string compression = producer.compression.empty() ? "none" : producer.compression;
  if (std::ranges::find(compressions, compression) == compressions.end()) {
    return fail(
        fmt::format("producer.compression should be one of 'none', 'gzip', 'snappy', 'lz4', "
                    "or 'zstd'. configured value is {}",
                    quote(compression)),
        ErrorKind::invalid);
  }
  if (producer.required_acks < -1 || producer.required_acks > 1) {
    return fail(fmt::format("producer.required_acks has to be between -1 and 1. configured value "
                            "is {}",
                            producer.required_acks),
                ErrorKind::invalid);
  }
  // The library sends one batch of one partition a request, none above max_message_bytes.
  const int64_t write_bytes_min =
      std::max(ProducerArguments::broker_write_bytes_min, producer.max_message_bytes);
  if (producer.max_broker_write_bytes < write_bytes_min) {
    return fail(fmt::format("producer.max_broker_write_bytes has to be at least {}. configured "
                            "value is {}",
                            write_bytes_min, producer.max_broker_write_bytes),
                ErrorKind::invalid);
  }
  settings.emplace_back("compression.codec", compression);
  if (producer.compression_params && producer.compression_params->level) {
    // librdkafka only takes levels up to 12, although zstd has 22. -1 is the codec's default.
    const auto level = std::clamp<int64_t>(*producer.compression_params->level, -1, 12);
    settings.emplace_back("compression.level", std::to_string(level));
  }
  settings.emplace_back("acks", std::to_string(producer.required_acks));
  // Brokers can only recognise a repeated message if all replicas confirm each one.
  if (producer.required_acks == -1) settings.emplace_back("enable.idempotence", "true");
  if (producer.max_message_bytes > 0) {
    settings.emplace_back("message.max.bytes", std::to_string(producer.max_message_bytes));
  }
  if (producer.flush_max_messages > 0) {
    settings.emplace_back("batch.num.messages", std::to_string(producer.flush_max_messages));
  }
  settings.emplace_back("linger.ms", in_milliseconds(producer.linger));
  return {};
}

Result<> add_partitioner(const PartitionerArguments& partitioner, ProducerSettings& settings) {
  const int ways =
      partitioner.sticky_key.has_value() + partitioner.round_robin + partitioner.least_backup;
  if (ways > 1) return fail("record_partitioner: only one way can be chosen", ErrorKind::invalid);
  if (partitioner.round_robin) settings.partitioning = Partitioning::round_robin;
  if (partitioner.least_backup) settings.partitioning = Partitioning::least_backup;
  if (settings.partitioning != Partitioning::by_settings) return {};
  const std::string hasher =
      partitioner.sticky_key ? partitioner.sticky_key->hasher : StickyKeyArguments().hasher;
  if (hasher != "sarama_compat" && hasher != "murmur2" && !hasher.empty()) {
    return fail(fmt::format("record_partitioner: unknown hasher {}", quote(hasher)),
                ErrorKind::invalid);
  }
  settings.library.emplace_back("partitioner",
                                hasher == "murmur2" ? "murmur2_random" : "fnv1a_random");
  return {};
}

}  // namespace

Result<> Arguments::validate() const {
  if (partition_logs_by_resource_attributes && partition_logs_by_trace_id) {
    return fail(
        "partition_logs_by_resource_attributes and partition_logs_by_trace_id cannot both "
        "be enabled",
        ErrorKind::invalid);
  }
  if (timeout < 0s) return fail("'timeout' must be non-negative", ErrorKind::invalid);
  if (conn_idle_timeout <= 0s)
    return fail("conn_idle_timeout must be positive", ErrorKind::invalid);
  if (producer && producer->flush_max_messages < 0) {
    return fail("producer: flush_max_messages must be at least 0", ErrorKind::invalid);
  }
  const auto* sasl = authentication && authentication->sasl ? &*authentication->sasl : nullptr;
  if (sasl != nullptr && (sasl->version < 0 || sasl->version > 1)) {
    return fail("auth::sasl: version has to be either 0 or 1", ErrorKind::invalid);
  }
  return {};
}

Result<ProducerSettings> producer_settings_of(const Arguments& arguments) {
  TRY(KafkaClientSettings client,
      kafka_client_settings_of({.brokers = arguments.brokers,
                                .protocol_version = arguments.protocol_version,
                                .client_id = arguments.client_id,
                                .conn_idle_timeout = arguments.conn_idle_timeout,
                                .metadata = arguments.metadata,
                                .authentication = arguments.authentication,
                                .tls = arguments.tls}));
  ProducerSettings settings{.library = std::move(client.library),
                            .tokens = std::move(client.tokens)};
  settings.library.emplace_back("message.timeout.ms",
                                in_milliseconds(std::max<Duration>(arguments.timeout, 1ms)));
  TRY(add_producer(arguments.producer.value_or(ProducerArguments()), settings.library));
  TRY(add_partitioner(arguments.record_partitioner.value_or(PartitionerArguments()), settings));
  return settings;
}

}  // namespace alloy::otelcol::exporter_kafka
