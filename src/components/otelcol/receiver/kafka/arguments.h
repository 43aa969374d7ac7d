// The arguments of otelcol.receiver.kafka.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/kafka_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::receiver_kafka {

struct SignalArguments {
  std::string topic;
  std::vector<std::string> topics;
  std::string encoding = "otlp_proto";
  std::vector<std::string> exclude_topics;

  static constexpr auto schema() {
    using T = SignalArguments;
    return fields(
        optional<&T::topic>("topic", "Topic to read; replaces `topics`."),
        optional<&T::topics>("topics",
                             "Topics to read; names that begin with ^ are regular expressions."),
        optional<&T::encoding>(
            "encoding",
            "otlp_proto or otlp_json; for traces also jaeger_proto, jaeger_json, zipkin_proto, "
            "zipkin_json and zipkin_thrift; for logs also raw, json, text, text_<encoding> "
            "and azure_resource_logs."),
        optional<&T::exclude_topics>("exclude_topics",
                                     "Regular expressions for topics to exclude, if one of the "
                                     "topics is a regular expression."));
  }
  bool operator==(const SignalArguments&) const = default;
};

struct AutocommitArguments {
  bool enable = true;
  Duration interval = 1s;

  static constexpr auto schema() {
    using T = AutocommitArguments;
    return fields(optional<&T::enable>("enable",
                                       "Whether to commit offsets at an interval. Otherwise, they "
                                       "are committed as soon as their messages are durable."),
                  optional<&T::interval>("interval", "How often to commit offsets."));
  }
  bool operator==(const AutocommitArguments&) const = default;
};

struct MarkingArguments {
  bool after_execution = false;
  bool include_unsuccessful = false;
  std::optional<bool> on_permanent_error = {};

  static constexpr auto schema() {
    using T = MarkingArguments;
    return fields(
        optional<&T::after_execution>(
            "after_execution",
            "Whether failed messages block their topics, unless `include_unsuccessful` is set."),
        optional<&T::include_unsuccessful>("include_unsuccessful",
                                           "Whether failed messages are dropped."),
        optional<&T::on_permanent_error>(
            "on_permanent_error",
            "Replaces `include_unsuccessful` for messages that are unreadable or refused for good.")
            .ours());
  }
  bool operator==(const MarkingArguments&) const = default;
};

struct HeaderArguments {
  bool extract_headers = false;
  std::vector<std::string> headers;

  static constexpr auto schema() {
    using T = HeaderArguments;
    return fields(optional<&T::extract_headers>(
                      "extract_headers",
                      "Whether headers become resource attributes, named kafka.header.<name>."),
                  optional<&T::headers>("headers", "Names of the headers."));
  }
  bool operator==(const HeaderArguments&) const = default;
};

struct BackoffArguments {
  bool enabled = false;
  Duration initial_interval = 0s;
  double randomization_factor = 0;
  double multiplier = 0;
  Duration max_interval = 0s;
  Duration max_elapsed_time = 0s;

  static constexpr auto schema() {
    using T = BackoffArguments;
    return fields(
        optional<&T::enabled>(
            "enabled",
            "Whether the settings in this block apply. Otherwise, the delay grows from 1s to 30s."),
        optional<&T::initial_interval>("initial_interval", "Delay before the first retry."),
        optional<&T::randomization_factor>(
            "randomization_factor", "Maximum random deviation of a delay; 0.5 means a half."),
        optional<&T::multiplier>("multiplier", "Factor by which the delay grows."),
        optional<&T::max_interval>("max_interval", "Maximum delay."),
        optional<&T::max_elapsed_time>(
            "max_elapsed_time", "Time after which a message has finally failed; 0 means never."));
  }
  bool operator==(const BackoffArguments&) const = default;
};

struct Arguments {
  std::vector<std::string> brokers = {"localhost:9092"};
  std::string protocol_version;
  Duration session_timeout = 10s;
  Duration heartbeat_interval = 3s;
  std::string encoding;
  std::string group_id = "otel-collector";
  std::string client_id = "otel-collector";
  std::string initial_offset = "latest";
  SignalArguments logs{.topics = {"otlp_logs"}};
  SignalArguments metrics{.topics = {"otlp_metrics"}};
  SignalArguments traces{.topics = {"otlp_spans"}};
  bool resolve_canonical_bootstrap_servers_only = false;
  std::optional<KafkaAuthenticationArguments> authentication;
  std::optional<KafkaMetadataArguments> metadata;
  AutocommitArguments autocommit;
  MarkingArguments message_marking;
  HeaderArguments header_extraction;
  std::optional<TlsClientArguments> tls;
  int32_t min_fetch_size = 1;
  int32_t max_fetch_size = 1 << 20;
  int32_t max_partition_fetch_size = 1 << 20;
  Duration max_fetch_wait = 250ms;
  std::string group_rebalance_strategy;
  std::vector<std::string> group_rebalance_strategies;
  std::string group_instance_id;
  std::string rack_id;
  bool use_leader_epoch = true;
  Duration conn_idle_timeout = 9min;
  BackoffArguments error_backoff;
  DebugMetricsArguments debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::brokers>("brokers", "Addresses of some brokers, as host:port."),
        required<&T::protocol_version>("protocol_version", "Version of the brokers.")
            .ignored("Brokers report the versions that they support."),
        optional<&T::session_timeout>("session_timeout",
                                      "Time without a heartbeat after which the group gives the "
                                      "partitions to other members."),
        optional<&T::heartbeat_interval>("heartbeat_interval", "How often to send a heartbeat."),
        optional<&T::encoding>("encoding", "Encoding for all signals.")
            .ignored("Each signal has its own encoding."),
        optional<&T::group_id>("group_id", "Name of the consumer group."),
        optional<&T::client_id>("client_id", "Client id to send to the brokers."),
        optional<&T::initial_offset>("initial_offset",
                                     "Where a new group starts: latest or earliest."),
        block<&T::logs>("logs", "Topics and encoding for logs."),
        block<&T::metrics>("metrics", "Topics and encoding for metrics."),
        block<&T::traces>("traces", "Topics and encoding for traces."),
        optional<&T::resolve_canonical_bootstrap_servers_only>(
            "resolve_canonical_bootstrap_servers_only",
            "Whether to look up the canonical names of the brokers.")
            .ignored("Grafana Alloy's client doesn't use it either."),
        block<&T::authentication>("authentication", "Credentials."),
        block<&T::metadata>("metadata", "How to request information about topics."),
        block<&T::autocommit>("autocommit", "When to commit offsets."),
        block<&T::message_marking>("message_marking", "What to do with messages that fail."),
        block<&T::header_extraction>("header_extraction", "Turns headers into attributes."),
        block<&T::tls>("tls", "TLS settings for the brokers."),
        optional<&T::min_fetch_size>("min_fetch_size", "Minimum number of bytes in a response."),
        optional<&T::max_fetch_size>("max_fetch_size", "Maximum number of bytes in a response."),
        optional<&T::max_partition_fetch_size>(
            "max_partition_fetch_size", "Maximum number of bytes per partition in a response."),
        optional<&T::max_fetch_wait>("max_fetch_wait",
                                     "How long a broker waits for min_fetch_size."),
        optional<&T::group_rebalance_strategy>(
            "group_rebalance_strategy",
            "Rebalancing strategy; replaces `group_rebalance_strategies`."),
        optional<&T::group_rebalance_strategies>(
            "group_rebalance_strategies",
            "How to assign partitions to members, in order of preference: range (the default), "
            "roundrobin, sticky or cooperative-sticky."),
        optional<&T::group_instance_id>(
            "group_instance_id", "Id with which a member keeps its partitions across restarts."),
        optional<&T::rack_id>("rack_id", "Rack of this machine, so that a nearby replica is read."),
        optional<&T::use_leader_epoch>("use_leader_epoch", "Whether to use the epochs of leaders.")
            .ignored("The brokers report whether they support epochs."),
        optional<&T::conn_idle_timeout>("conn_idle_timeout", "How long a connection may be idle."),
        block<&T::error_backoff>("error_backoff", "When to retry refused messages."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;

  const SignalArguments& of(otlp::Signal signal) const {
    return signal == otlp::Signal::traces    ? traces
           : signal == otlp::Signal::metrics ? metrics
                                             : logs;
  }
};

}  // namespace alloy::otelcol::receiver_kafka
