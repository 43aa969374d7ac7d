// The arguments of otelcol.exporter.kafka.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/kafka_arguments.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::exporter_kafka {

struct SignalArguments {
  std::string topic;
  std::string topic_from_metadata_key;
  std::string encoding;
  std::string message_key_from_metadata_key;

  static constexpr auto schema() {
    using T = SignalArguments;
    return fields(
        optional<&T::topic>("topic",
                            "Name of the topic; by default otlp_logs, otlp_metrics or otlp_spans."),
        optional<&T::topic_from_metadata_key>(
            "topic_from_metadata_key", "Header of the sender's request that contains the topic."),
        optional<&T::encoding>("encoding",
                               "otlp_proto or otlp_json; for traces also jaeger_proto, "
                               "jaeger_json, zipkin_proto and zipkin_json; for logs also raw."),
        optional<&T::message_key_from_metadata_key>(
            "message_key_from_metadata_key",
            "Header of the sender's request that contains the key."));
  }
  bool operator==(const SignalArguments&) const = default;
};

struct CompressionArguments {
  std::optional<int64_t> level;

  static constexpr auto schema() {
    return fields(optional<&CompressionArguments::level>("level", "Compression level."));
  }
  bool operator==(const CompressionArguments&) const = default;
};

struct ProducerArguments {
  static constexpr int64_t broker_write_bytes_min = 100 << 20;

  int64_t max_message_bytes = 1'000'000;
  int64_t max_broker_write_bytes = broker_write_bytes_min;
  int64_t required_acks = 1;
  std::string compression = "none";
  std::optional<CompressionArguments> compression_params;
  int64_t flush_max_messages = 10'000;
  bool allow_auto_topic_creation = true;
  Duration linger = 10ms;

  static constexpr auto schema() {
    using T = ProducerArguments;
    return fields(
        optional<&T::max_message_bytes>("max_message_bytes",
                                        "Maximum size of a message; larger ones are dropped."),
        optional<&T::max_broker_write_bytes>(
            "max_broker_write_bytes",
            "Maximum size of a request. It is at least 100 MiB and at least max_message_bytes."),
        optional<&T::required_acks>("required_acks",
                                    "Acknowledgements to wait for: 0 none, 1 the leader's, -1 "
                                    "those of all in-sync replicas."),
        optional<&T::compression>("compression", "none, gzip, snappy, lz4 or zstd."),
        block<&T::compression_params>("compression_params", "Settings of the compression."),
        optional<&T::flush_max_messages>("flush_max_messages",
                                         "Maximum number of messages per request."),
        optional<&T::allow_auto_topic_creation>("allow_auto_topic_creation",
                                                "Whether brokers may create missing topics."),
        optional<&T::linger>("linger", "How long a request waits for more messages."));
  }
  bool operator==(const ProducerArguments&) const = default;
};

struct StickyKeyArguments {
  std::string hasher = "sarama_compat";

  static constexpr auto schema() {
    return fields(optional<&StickyKeyArguments::hasher>(
        "hasher", "Hash function: sarama_compat or murmur2 (the one in Java)."));
  }
  bool operator==(const StickyKeyArguments&) const = default;
};

struct PartitionerArguments {
  std::optional<StickyKeyArguments> sticky_key;
  bool round_robin = false;
  bool least_backup = false;

  static constexpr auto schema() {
    using T = PartitionerArguments;
    return fields(
        block<&T::sticky_key>("sticky_key", "Chooses the partition by the hash of the key."),
        optional<&T::round_robin>("round_robin", "Uses the partitions in turn."),
        optional<&T::least_backup>("least_backup",
                                   "Chooses the partition with the fewest messages in flight."));
  }
  bool operator==(const PartitionerArguments&) const = default;
};

struct Arguments {
  std::string protocol_version;
  std::vector<std::string> brokers = {"localhost:9092"};
  bool resolve_canonical_bootstrap_servers_only = false;
  std::string client_id = "otel-collector";
  std::string topic;
  std::string topic_from_attribute;
  std::string encoding;
  bool partition_traces_by_id = false;
  bool partition_metrics_by_resource_attributes = false;
  bool partition_logs_by_resource_attributes = false;
  bool partition_logs_by_trace_id = false;
  Duration timeout = 5s;
  Duration conn_idle_timeout = 9min;
  std::vector<std::string> include_metadata_keys;
  std::map<std::string, Secret> record_headers;
  std::optional<SignalArguments> logs;
  std::optional<SignalArguments> metrics;
  std::optional<SignalArguments> traces;
  std::optional<KafkaAuthenticationArguments> authentication;
  std::optional<KafkaMetadataArguments> metadata;
  std::optional<RetryArguments> retry_on_failure;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<ProducerArguments> producer;
  std::optional<PartitionerArguments> record_partitioner;
  std::optional<TlsClientArguments> tls;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::protocol_version>("protocol_version",
                                       "Version of brokers that don't report it."),
        optional<&T::brokers>("brokers", "Addresses of some brokers, as host:port."),
        optional<&T::resolve_canonical_bootstrap_servers_only>(
            "resolve_canonical_bootstrap_servers_only",
            "Whether to look up the canonical names of the brokers.")
            .ignored("Grafana Alloy's client doesn't use it either."),
        optional<&T::client_id>("client_id", "Client id to send to the brokers."),
        optional<&T::topic>("topic", "Topic for all signals."),
        optional<&T::topic_from_attribute>("topic_from_attribute",
                                           "Resource attribute that contains the topic."),
        optional<&T::encoding>("encoding", "Encoding for all signals."),
        optional<&T::partition_traces_by_id>(
            "partition_traces_by_id",
            "Whether to send a message per trace, with its id as the key."),
        optional<&T::partition_metrics_by_resource_attributes>(
            "partition_metrics_by_resource_attributes",
            "Whether to send the metrics of each resource as a message, with a hash of its "
            "attributes as the key."),
        optional<&T::partition_logs_by_resource_attributes>("partition_logs_by_resource_attributes",
                                                            "The same for logs."),
        optional<&T::partition_logs_by_trace_id>(
            "partition_logs_by_trace_id", "Whether to send the logs of each trace as a message."),
        optional<&T::timeout>("timeout", "Timeout for a message."),
        optional<&T::conn_idle_timeout>("conn_idle_timeout", "How long a connection may be idle."),
        optional<&T::include_metadata_keys>("include_metadata_keys",
                                            "Headers of the sender's request to add to messages."),
        optional<&T::record_headers>("record_headers", "Headers to add to every message.").ours(),
        block<&T::logs>("logs", "Topic and encoding for logs."),
        block<&T::metrics>("metrics", "Topic and encoding for metrics."),
        block<&T::traces>("traces", "Topic and encoding for traces."),
        block<&T::authentication>("authentication", "Credentials."),
        block<&T::metadata>("metadata", "How to request information about topics."),
        block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."),
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        block<&T::producer>("producer", "How messages are sent."),
        block<&T::record_partitioner>("record_partitioner",
                                      "How to choose the partition of a message."),
        block<&T::tls>("tls", "TLS settings for the brokers."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::exporter_kafka
