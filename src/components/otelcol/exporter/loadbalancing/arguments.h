// The arguments of otelcol.exporter.loadbalancing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/exporter/loadbalancing/routing.h"
#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::loadbalancing {

struct OtlpArguments {
  Duration timeout = 5s;
  std::optional<SendingQueueArguments> queue;
  std::optional<RetryArguments> retry;
  GrpcClientSettings client;

  static constexpr auto schema() {
    using T = OtlpArguments;
    return fields(optional<&T::timeout>("timeout", "Timeout for a call."),
                  block<&T::queue>("queue", "Queue of unsent telemetry; each backend has its own."),
                  block<&T::retry>("retry", "Retries of failed calls."),
                  required_block<&T::client>("client", "gRPC client for the backends."));
  }
  bool operator==(const OtlpArguments&) const = default;
};

struct ProtocolArguments {
  OtlpArguments otlp;

  static constexpr auto schema() {
    return fields(required_block<&ProtocolArguments::otlp>("otlp", "OTLP over gRPC."));
  }
  bool operator==(const ProtocolArguments&) const = default;
};

struct StaticArguments {
  std::vector<std::string> hostnames;

  static constexpr auto schema() {
    return fields(required<&StaticArguments::hostnames>(
        "hostnames", "Addresses of the backends, as host or host:port; the default port is 4317."));
  }
  bool operator==(const StaticArguments&) const = default;
};

struct DnsArguments {
  std::string hostname;
  std::string port = "4317";
  Duration interval = 5s;
  Duration timeout = 1s;

  static constexpr auto schema() {
    using T = DnsArguments;
    return fields(required<&T::hostname>("hostname", "Name whose addresses are the backends."),
                  optional<&T::port>("port", "Port of the backends."),
                  optional<&T::interval>("interval", "How often to look up the name."),
                  optional<&T::timeout>("timeout", "Timeout for each request."));
  }
  bool operator==(const DnsArguments&) const = default;
};

struct KubernetesArguments {
  std::string service;
  std::vector<int32_t> ports = {4317};
  Duration timeout = 1min;
  bool return_hostnames = false;

  static constexpr auto schema() {
    using T = KubernetesArguments;
    return fields(
        required<&T::service>("service",
                              "Name of the service, as name.namespace; the default namespace is "
                              "that of this pod, or else `default`."),
        optional<&T::ports>("ports",
                            "Ports of the backends; each port of each endpoint is a backend."),
        optional<&T::timeout>("timeout", "Timeout for a watch.")
            .ignored("Watches are renewed automatically."),
        optional<&T::return_hostnames>("return_hostnames",
                                       "Whether to address the pods of a StatefulSet by name, "
                                       "which stays the same when the address changes."));
  }
  bool operator==(const KubernetesArguments&) const = default;
};

struct CloudMapArguments {
  std::string name_space;
  std::string service_name;
  std::string health_status = "HEALTHY";
  Duration interval = 30s;
  Duration timeout = 5s;
  std::optional<uint16_t> port;
  std::string owner_account;

  static constexpr auto schema() {
    using T = CloudMapArguments;
    return fields(
        required<&T::name_space>("namespace", "Name of the Cloud Map namespace."),
        required<&T::service_name>("service_name", "Name of the Cloud Map service."),
        optional<&T::health_status>(
            "health_status",
            "Required state of the instances: HEALTHY, UNHEALTHY, ALL or HEALTHY_OR_ELSE_ALL."),
        optional<&T::interval>("interval", "How often to request the instances."),
        optional<&T::timeout>("timeout", "Timeout for each request."),
        optional<&T::port>("port", "Port of the backends; by default, the registered one."),
        optional<&T::owner_account>(
            "owner_account",
            "Account that owns the namespace, if it is shared with this account."));
  }
  Result<> validate() const;
  bool operator==(const CloudMapArguments&) const = default;
};

struct ResolverArguments {
  std::optional<StaticArguments> fixed;
  std::optional<DnsArguments> dns;
  std::optional<KubernetesArguments> kubernetes;
  std::optional<CloudMapArguments> aws_cloud_map;

  static constexpr auto schema() {
    using T = ResolverArguments;
    return fields(block<&T::fixed>("static", "A fixed list of backends."),
                  block<&T::dns>("dns", "Backends at the addresses of a DNS name."),
                  block<&T::kubernetes>("kubernetes",
                                        "Backends that are the endpoints of a Kubernetes service."),
                  block<&T::aws_cloud_map>(
                      "aws_cloud_map", "Backends that are instances of an AWS Cloud Map service."));
  }
  bool operator==(const ResolverArguments&) const = default;
  // Checks that exactly one resolver is configured.
  Result<> check() const;
};

struct CollectorRules {
  bool has_key_by_signal = false;

  static constexpr auto schema() {
    return fields(optional<&CollectorRules::has_key_by_signal>(
        "key_by_signal",
        "Whether spans go by traceID and the other signals by service, instead of routing_key."));
  }
  bool operator==(const CollectorRules&) const = default;
};

struct Arguments {
  ProtocolArguments protocol;
  ResolverArguments resolver;
  std::string routing_key = "traceID";
  Duration timeout = 0s;
  std::optional<RetryArguments> retry_on_failure;
  std::optional<SendingQueueArguments> sending_queue;
  DebugMetricsArguments debug_metrics;
  std::optional<CollectorRules> collector_rules;
  std::vector<std::string> routing_attributes;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required_block<&T::protocol>("protocol", "Protocol for the backends."),
        required_block<&T::resolver>("resolver", "How to find the backends."),
        optional<&T::routing_key>("routing_key",
                                  "What to keep together on one backend: traceID, service, "
                                  "resource, metric, streamID or attributes."),
        optional<&T::routing_attributes>("routing_attributes",
                                         "Names of the attributes for the key `attributes`.")
            .ours(),
        optional<&T::timeout>("timeout", "Timeout for the queues of the backends; 0 means none."),
        block<&T::retry_on_failure>("retry_on_failure",
                                    "Retries of requests that a backend's queue refused. Without "
                                    "it, senders get the error."),
        block<&T::sending_queue>("sending_queue",
                                 "Additional queue in front of those of the backends; it is used "
                                 "while no backend is known."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."),
        block<&T::collector_rules>(
            "collector_rules", "Routes as the Collector does, whose key `resource` takes logs too.")
            .ours());
  }
  Result<> validate() const;
  RoutingKey key() const;
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::loadbalancing
