// The arguments of otelcol.exporter.googlecloud.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::exporter_googlecloud {

struct ImpersonateArguments {
  std::string target_principal;
  std::string subject;
  std::vector<std::string> delegates;

  static constexpr auto schema() {
    using T = ImpersonateArguments;
    return fields(
        optional<&T::target_principal>("target_principal", "Service account to impersonate."),
        optional<&T::subject>("subject", "User to impersonate.")
            .refused("Only service accounts can be impersonated."),
        optional<&T::delegates>("delegates", "Intermediate service accounts."));
  }
  bool operator==(const ImpersonateArguments&) const = default;
};

struct ResourceFilter {
  std::string prefix;
  std::string regex;

  static constexpr auto schema() {
    using T = ResourceFilter;
    return fields(optional<&T::prefix>("prefix", "Prefix of the attributes' names."),
                  optional<&T::regex>("regex", "Regular expression for the attributes' names."));
  }
  bool operator==(const ResourceFilter&) const = default;
};

struct WalArguments {
  std::string directory = "./";
  Duration max_backoff = 1h;

  static constexpr auto schema() {
    using T = WalArguments;
    return fields(
        optional<&T::directory>("directory", "Folder of the write-ahead log.")
            .ignored("The exporter's queue has its own folder."),
        optional<&T::max_backoff>("max_backoff", "Longest pause before metrics are given up.")
            .ignored("Metrics wait for as long as Google can't be reached."));
  }
  bool operator==(const WalArguments&) const = default;
};

struct ManagedPrometheusArguments {
  bool add_metric_suffixes = true;
  bool enable_target_info = true;
  bool enable_scope_info = true;

  static constexpr auto schema() {
    using T = ManagedPrometheusArguments;
    return fields(
        optional<&T::add_metric_suffixes>("add_metric_suffixes",
                                          "Whether names end in their unit and `_total`."),
        optional<&T::enable_target_info>(
            "enable_target_info", "Whether to send the attributes of a resource as `target_info`."),
        optional<&T::enable_scope_info>("enable_scope_info",
                                        "Whether to send `otel_scope_info`, and the name and "
                                        "version of the scope as labels."));
  }
  bool operator==(const ManagedPrometheusArguments&) const = default;
};

struct MetricArguments {
  std::string prefix = "workload.googleapis.com";
  std::string endpoint = "monitoring.googleapis.com:443";
  std::string compression;
  int64_t grpc_pool_size = 0;
  bool use_insecure = false;
  std::vector<std::string> known_domains = {"googleapis.com", "kubernetes.io", "istio.io",
                                            "knative.dev"};
  bool skip_create_descriptor = false;
  bool instrumentation_library_labels = true;
  bool create_service_timeseries = false;
  int64_t create_metric_descriptor_buffer_size = 10;
  bool service_resource_labels = true;
  std::vector<ResourceFilter> resource_filters;
  bool cumulative_normalization = true;
  bool sum_of_squared_deviation = false;
  std::optional<WalArguments> experimental_wal;
  std::optional<ManagedPrometheusArguments> managed_prometheus;

  static constexpr auto schema() {
    using T = MetricArguments;
    return fields(
        optional<&T::prefix>("prefix", "Domain for metrics that have none."),
        optional<&T::endpoint>("endpoint", "Address to send metrics to."),
        optional<&T::compression>("compression", "gzip, or empty for none."),
        optional<&T::grpc_pool_size>("grpc_pool_size", "Number of connections.")
            .ignored("One connection is enough."),
        optional<&T::use_insecure>("use_insecure",
                                   "Whether to connect without TLS and credentials."),
        optional<&T::known_domains>("known_domains", "Domains whose metrics get no prefix."),
        optional<&T::skip_create_descriptor>("skip_create_descriptor",
                                             "Whether to omit units and descriptions."),
        optional<&T::instrumentation_library_labels>(
            "instrumentation_library_labels",
            "Whether the name and version of the scope become labels."),
        optional<&T::create_service_timeseries>("create_service_timeseries",
                                                "For metrics of Google's own services."),
        optional<&T::create_metric_descriptor_buffer_size>("create_metric_descriptor_buffer_size",
                                                           "Number of descriptors that may wait.")
            .ignored("Descriptors are sent before their metrics."),
        optional<&T::service_resource_labels>(
            "service_resource_labels",
            "Whether service.name and similar attributes become labels."),
        optional<&T::resource_filters>("resource_filters",
                                       "Resource attributes that become labels."),
        optional<&T::cumulative_normalization>(
            "cumulative_normalization",
            "Whether counters without a start time start at their first point."),
        optional<&T::sum_of_squared_deviation>("sum_of_squared_deviation",
                                               "Whether to estimate the deviation for histograms."),
        block<&T::experimental_wal>("experimental_wal", "Write-ahead log for metrics.")
            .ignored("Telemetry waits in the exporter's queue on disk."),
        block<&T::managed_prometheus>(
            "managed_prometheus", "Gives metrics the form of the Managed Service for Prometheus.")
            .ours());
  }
  bool operator==(const MetricArguments&) const = default;
};

struct AttributeMapping {
  std::string key;
  std::string replacement;

  static constexpr auto schema() {
    using T = AttributeMapping;
    return fields(required<&T::key>("key", "Name of the attribute."),
                  required<&T::replacement>("replacement", "Name in Cloud Trace."));
  }
  bool operator==(const AttributeMapping&) const = default;
};

struct TraceArguments {
  std::string endpoint = "cloudtrace.googleapis.com:443";
  int64_t grpc_pool_size = 0;
  bool use_insecure = false;
  std::vector<AttributeMapping> attribute_mappings;

  static constexpr auto schema() {
    using T = TraceArguments;
    return fields(optional<&T::endpoint>("endpoint", "Address to send spans to."),
                  optional<&T::grpc_pool_size>("grpc_pool_size", "Number of connections.")
                      .ignored("One connection is enough."),
                  optional<&T::use_insecure>("use_insecure",
                                             "Whether to connect without TLS and credentials."),
                  optional<&T::attribute_mappings>(
                      "attribute_mappings",
                      "Names of attributes in Cloud Trace; replaces the default names."));
  }
  bool operator==(const TraceArguments&) const = default;
};

struct LogArguments {
  std::string endpoint = "logging.googleapis.com:443";
  std::string compression;
  int64_t grpc_pool_size = 0;
  bool use_insecure = false;
  std::string default_log_name;
  std::vector<ResourceFilter> resource_filters;
  bool service_resource_labels = true;
  bool error_reporting_type = false;

  static constexpr auto schema() {
    using T = LogArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "Address to send log entries to."),
        optional<&T::compression>("compression", "gzip, or empty for none."),
        optional<&T::grpc_pool_size>("grpc_pool_size", "Number of connections.")
            .ignored("One connection is enough."),
        optional<&T::use_insecure>("use_insecure",
                                   "Whether to connect without TLS and credentials."),
        optional<&T::default_log_name>(
            "default_log_name", "Log name for records without the attribute `gcp.log_name`."),
        optional<&T::resource_filters>("resource_filters",
                                       "Resource attributes that become labels."),
        optional<&T::service_resource_labels>(
            "service_resource_labels",
            "Whether service.name and similar attributes become labels."),
        optional<&T::error_reporting_type>("error_reporting_type",
                                           "Whether to mark errors for Error Reporting."));
  }
  bool operator==(const LogArguments&) const = default;
};

struct Arguments {
  std::optional<SendingQueueArguments> sending_queue;
  std::string project;
  bool destination_project_quota = false;
  std::string user_agent = "opentelemetry-collector-contrib {{version}}";
  std::optional<ImpersonateArguments> impersonate;
  MetricArguments metric;
  TraceArguments trace;
  LogArguments log;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        optional<&T::project>("project",
                              "Id of the project; by default, the project of the credentials."),
        optional<&T::destination_project_quota>(
            "destination_project_quota",
            "Whether to use the quota of the project instead of that of the credentials."),
        optional<&T::user_agent>(
            "user_agent",
            "Value of the header User-Agent; {{version}} is replaced by the version."),
        block<&T::impersonate>("impersonate", "Impersonates a service account."),
        block<&T::metric>("metric", "Settings for Cloud Monitoring."),
        block<&T::trace>("trace", "Settings for Cloud Trace."),
        block<&T::log>("log", "Settings for Cloud Logging."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::exporter_googlecloud
