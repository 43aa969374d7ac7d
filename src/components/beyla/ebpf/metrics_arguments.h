// The metrics that Beyla offers, and the attributes of all telemetry.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/beyla/ebpf/network_arguments.h"
#include "schema/fields.h"

namespace alloy::beyla::ebpf {

struct KubernetesAttributes {
  std::string enable;
  std::string cluster_name;
  Duration informers_sync_timeout = 0s;
  Duration informers_resync_period = 0s;
  std::vector<std::string> disable_informers;
  bool meta_restrict_local_node = false;
  std::string meta_cache_address;
  Duration reconnect_initial_interval = 0s;
  bool drop_external = false;
  std::string kubeconfig_path;
  std::map<std::string, std::vector<std::string>> resource_labels;
  std::string service_name_template;

  static constexpr auto schema() {
    using T = KubernetesAttributes;
    return fields(
        required<&T::enable>("enable",
                             "Whether to use the Kubernetes API: true, false or autodetect."),
        optional<&T::cluster_name>("cluster_name", "Name of the cluster."),
        optional<&T::informers_sync_timeout>("informers_sync_timeout",
                                             "Timeout for the first response of the cluster."),
        optional<&T::informers_resync_period>("informers_resync_period",
                                              "How often to request all objects again."),
        optional<&T::disable_informers>("disable_informers",
                                        "Kinds of objects not to request: node or service."),
        optional<&T::meta_restrict_local_node>("meta_restrict_local_node",
                                               "Whether to request only pods of this node."),
        optional<&T::meta_cache_address>("meta_cache_address",
                                         "Address of a Beyla cache to ask instead of the cluster."),
        optional<&T::reconnect_initial_interval>(
            "reconnect_initial_interval",
            "Delay before the first attempt to reconnect to the cache."),
        optional<&T::drop_external>("drop_external",
                                    "Whether to drop flows to addresses outside the cluster."),
        optional<&T::kubeconfig_path>("kubeconfig_path", "Path of a kubeconfig file."),
        optional<&T::resource_labels>("resource_labels",
                                      "Pod labels that become attributes, by attribute."),
        optional<&T::service_name_template>("service_name_template",
                                            "Template for the name of a service."));
  }
};

struct InstanceId {
  std::optional<bool> dns;
  std::string override_hostname;

  static constexpr auto schema() {
    using T = InstanceId;
    return fields(optional<&T::dns>("dns", "Whether to look up the host name in the DNS."),
                  optional<&T::override_hostname>("override_hostname",
                                                  "Host name to use instead of the machine's."));
  }
};

struct Select {
  std::string attr;
  std::vector<std::string> include;
  std::vector<std::string> exclude;

  static constexpr auto schema() {
    using T = Select;
    return fields(required<&T::attr>("attr", "Name of the metric; * matches any text."),
                  optional<&T::include>("include", "Attributes to include."),
                  optional<&T::exclude>("exclude", "Attributes to exclude."));
  }
};

struct HostId {
  std::string override;

  static constexpr auto schema() {
    using T = HostId;
    return fields(optional<&T::override>("override", "Id to use instead of the detected one."));
  }
};

struct MetadataRetry {
  Duration timeout = 0s;
  Duration start_interval = 0s;
  Duration max_interval = 0s;

  static constexpr auto schema() {
    using T = MetadataRetry;
    return fields(optional<&T::timeout>("timeout", "How long to retry."),
                  optional<&T::start_interval>("start_interval", "Delay before the first retry."),
                  optional<&T::max_interval>("max_interval", "Maximum delay between retries."));
  }
};

struct Attributes {
  KubernetesAttributes kubernetes;
  InstanceId instance_id;
  std::vector<Select> select;
  HostId host_id;
  MetadataRetry metadata_retry;
  int64_t metric_span_names_limit = 0;
  std::optional<std::string> rename_unresolved_hosts;
  std::optional<std::string> rename_unresolved_hosts_incoming;
  std::optional<std::string> rename_unresolved_hosts_outgoing;

  static constexpr auto schema() {
    using T = Attributes;
    return fields(
        required_block<&T::kubernetes>("kubernetes", "Attributes from Kubernetes."),
        block<&T::instance_id>("instance_id", "How to identify the instances of a service."),
        blocks<&T::select>("select", "Attributes of each metric."),
        block<&T::host_id>("host_id", "Id of the host."),
        block<&T::metadata_retry>("metadata_retry",
                                  "Retries of requests to the metadata services of clouds."),
        optional<&T::metric_span_names_limit>(
            "metric_span_names_limit", "Maximum number of span names in the metrics of a service."),
        optional<&T::rename_unresolved_hosts>(
            "rename_unresolved_hosts",
            "Name for unknown hosts; an empty one leaves them as they are."),
        optional<&T::rename_unresolved_hosts_incoming>(
            "rename_unresolved_hosts_incoming", "Name for unknown hosts that call a service."),
        optional<&T::rename_unresolved_hosts_outgoing>(
            "rename_unresolved_hosts_outgoing", "Name for unknown hosts that a service calls."));
  }
};

struct Buckets {
  std::vector<double> duration_histogram;
  std::vector<double> request_size_histogram;
  std::vector<double> response_size_histogram;
  std::vector<double> stat_tcp_rtt_histogram;
  std::vector<double> gen_ai_client_operation_duration_histogram;
  std::vector<double> gen_ai_client_token_usage_histogram;
  std::vector<double> gen_ai_client_duration_histogram;
  std::vector<double> gen_ai_token_usage_histogram;

  static constexpr auto schema() {
    using T = Buckets;
    return fields(optional<&T::duration_histogram>("duration_histogram",
                                                   "Buckets for durations, in seconds."),
                  optional<&T::request_size_histogram>("request_size_histogram",
                                                       "Buckets for request sizes, in bytes."),
                  optional<&T::response_size_histogram>("response_size_histogram",
                                                        "Buckets for response sizes, in bytes."),
                  optional<&T::stat_tcp_rtt_histogram>(
                      "stat_tcp_rtt_histogram", "Buckets for TCP round-trip times, in seconds."),
                  optional<&T::gen_ai_client_operation_duration_histogram>(
                      "gen_ai_client_operation_duration_histogram",
                      "Buckets for the durations of calls to language models, in seconds."),
                  optional<&T::gen_ai_client_token_usage_histogram>(
                      "gen_ai_client_token_usage_histogram",
                      "Buckets for the token usage of calls to language models."),
                  optional<&T::gen_ai_client_duration_histogram>(
                      "gen_ai_client_duration_histogram",
                      "Another name of `gen_ai_client_operation_duration_histogram`.")
                      .ours(),
                  optional<&T::gen_ai_token_usage_histogram>(
                      "gen_ai_token_usage_histogram",
                      "Another name of `gen_ai_client_token_usage_histogram`.")
                      .ours());
  }
};

struct NativeHistogram {
  double bucket_factor = 0;
  int64_t max_bucket_number = 0;
  Duration min_reset_duration = 0s;

  static constexpr auto schema() {
    using T = NativeHistogram;
    return fields(
        optional<&T::bucket_factor>("bucket_factor", "Growth factor from one bucket to the next."),
        optional<&T::max_bucket_number>("max_bucket_number", "Maximum number of buckets."),
        optional<&T::min_reset_duration>(
            "min_reset_duration",
            "Minimum time before a histogram with too many buckets is reset."));
  }
};

struct Metrics {
  std::vector<std::string> features;
  std::vector<std::string> instrumentations;
  bool allow_service_graph_self_references = false;
  Network network;
  std::vector<std::string> extra_resource_labels;
  std::vector<std::string> extra_span_resource_labels;
  std::string exemplar_filter;
  Duration ttl = 0s;
  int64_t span_service_cache_size = 0;
  bool native_histograms = false;
  Buckets buckets;
  NativeHistogram native_histogram;

  static constexpr auto schema() {
    using T = Metrics;
    return fields(
        optional<&T::features>(
            "features", "Groups of metrics: application, application_span, network and others."),
        optional<&T::instrumentations>(
            "instrumentations",
            "Protocols to instrument: http, grpc, sql, redis, kafka and others; * for all."),
        optional<&T::allow_service_graph_self_references>(
            "allow_service_graph_self_references",
            "Whether the service graph includes services that call themselves."),
        block<&T::network>("network", "Metrics of network flows."),
        optional<&T::extra_resource_labels>("extra_resource_labels",
                                            "Resource attributes that become labels."),
        optional<&T::extra_span_resource_labels>(
            "extra_span_resource_labels",
            "Resource attributes that become labels of span metrics."),
        optional<&T::exemplar_filter>(
            "exemplar_filter",
            "Which measurements get exemplars: always_on, always_off or trace_based."),
        optional<&T::ttl>("ttl", "How long to export a series that no longer changes."),
        optional<&T::span_service_cache_size>(
            "span_service_cache_size", "Number of services whose span metrics are remembered.")
            .ours(),
        optional<&T::native_histograms>("native_histograms", "Whether to offer native histograms.")
            .ours()
            .ignored("Each scrape that asks for native histograms gets them."),
        block<&T::buckets>("buckets", "Bucket boundaries of histograms."),
        block<&T::native_histogram>("native_histogram", "Settings of native histograms."));
  }
};

}  // namespace alloy::beyla::ebpf
