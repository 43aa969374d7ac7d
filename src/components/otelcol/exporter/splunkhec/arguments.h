// The arguments of otelcol.exporter.splunkhec.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/vendor_client.h"
#include "values/secret.h"

namespace alloy::otelcol::exporter_splunkhec {

struct ClientArguments {
  std::string endpoint;
  VendorClientArguments common;
  bool force_attempt_http2 = true;
  std::optional<CookiesArguments> cookies;

  static constexpr auto schema() {
    using T = ClientArguments;
    return fields(required<&T::endpoint>(
                      "endpoint", "URL of the collector; the default path is /services/collector."),
                  inlined<&T::common>(),
                  optional<&T::force_attempt_http2>("force_attempt_http2",
                                                    "Whether to use HTTP/2 if TLS offers it."),
                  block<&T::cookies>("cookies", "Settings for cookies.").ours());
  }
  bool operator==(const ClientArguments&) const = default;
};

struct SeverityFields {
  std::string severity_text;
  std::string severity_number;

  static constexpr auto schema() {
    using T = SeverityFields;
    return fields(
        optional<&T::severity_text>("severity_text", "Field for the severity text."),
        optional<&T::severity_number>("severity_number", "Field for the severity number."));
  }
  bool operator==(const SeverityFields&) const = default;
};

struct HeartbeatArguments {
  Duration interval = 0s;
  bool startup = false;

  static constexpr auto schema() {
    using T = HeartbeatArguments;
    return fields(
        optional<&T::interval>("interval", "How often to send a heartbeat; 0 means never."),
        optional<&T::startup>("startup", "Whether to send one at startup."));
  }
  bool operator==(const HeartbeatArguments&) const = default;
};

struct TelemetryArguments {
  bool enabled = false;
  std::map<std::string, std::string> override_metrics_names;
  std::map<std::string, std::string> extra_attributes;

  static constexpr auto schema() {
    using T = TelemetryArguments;
    return fields(optional<&T::enabled>("enabled", "Whether to create metrics of the heartbeats."),
                  optional<&T::override_metrics_names>(
                      "override_metrics_names", "Names for these metrics, by their default names."),
                  optional<&T::extra_attributes>("extra_attributes", "Labels of these metrics."));
  }
  bool operator==(const TelemetryArguments&) const = default;
};

struct SplunkArguments {
  static constexpr uint64_t content_length_usual = 2 << 20;

  bool log_data_enabled = true;
  bool profiling_data_enabled = true;
  Secret token;
  std::string source;
  std::string sourcetype;
  std::string index;
  bool disable_compression = false;
  uint64_t max_content_length_logs = content_length_usual;
  uint64_t max_content_length_metrics = content_length_usual;
  uint64_t max_content_length_traces = content_length_usual;
  uint64_t max_event_size = 5 << 20;
  std::string splunk_app_name = "Alloy";
  std::string splunk_app_version;
  std::optional<SeverityFields> otel_to_hec_fields;
  std::string health_path = "/services/collector/health";
  bool health_check_enabled = false;
  bool export_raw = false;
  bool use_multi_metric_format = false;
  std::optional<HeartbeatArguments> heartbeat;
  std::optional<TelemetryArguments> telemetry;

  static constexpr auto schema() {
    using T = SplunkArguments;
    return fields(
        optional<&T::log_data_enabled>("log_data_enabled", "Whether to send log records."),
        optional<&T::profiling_data_enabled>("profiling_data_enabled",
                                             "Whether to send profiling records."),
        required<&T::token>("token", "Token for the collector."),
        optional<&T::source>("source", "Source of events that have none."),
        optional<&T::sourcetype>("sourcetype", "Source type of events that have none."),
        optional<&T::index>("index", "Index for events that have none."),
        optional<&T::disable_compression>("disable_compression", "Whether to disable compression."),
        optional<&T::max_content_length_logs>(
            "max_content_length_logs",
            "Maximum size of a request with logs, uncompressed; 0 means no limit."),
        optional<&T::max_content_length_metrics>(
            "max_content_length_metrics",
            "Maximum size of a request with metrics, uncompressed; 0 means no limit."),
        optional<&T::max_content_length_traces>(
            "max_content_length_traces",
            "Maximum size of a request with traces, uncompressed; 0 means no limit."),
        optional<&T::max_event_size>("max_event_size",
                                     "Maximum size of an event; larger ones are dropped."),
        optional<&T::splunk_app_name>("splunk_app_name",
                                      "Name of the sending application, for Splunk."),
        optional<&T::splunk_app_version>(
            "splunk_app_version",
            "Version of the sending application; by default, this program's."),
        block<&T::otel_to_hec_fields>("otel_to_hec_fields", "Names of the fields in Splunk."),
        optional<&T::health_path>("health_path", "Path of the collector's health check."),
        optional<&T::health_check_enabled>("health_check_enabled",
                                           "Whether to check the collector's health at startup. "
                                           "The component is unhealthy until the check succeeds."),
        optional<&T::export_raw>(
            "export_raw", "Whether to send only the text of log records, for raw endpoints."),
        optional<&T::use_multi_metric_format>(
            "use_multi_metric_format",
            "Whether to combine values with the same dimensions in one event."),
        block<&T::heartbeat>("heartbeat", "Events that show that the exporter is running."),
        block<&T::telemetry>("telemetry", "Metrics of heartbeats."));
  }
  Result<> validate() const;
  bool operator==(const SplunkArguments&) const = default;
};

struct MetadataAttributes {
  std::string source = "com.splunk.source";
  std::string sourcetype = "com.splunk.sourcetype";
  std::string index = "com.splunk.index";
  std::string host = "host.name";

  static constexpr auto schema() {
    using T = MetadataAttributes;
    return fields(
        optional<&T::source>("source", "Attribute that contains the source."),
        optional<&T::sourcetype>("sourcetype", "Attribute that contains the source type."),
        optional<&T::index>("index", "Attribute that contains the index."),
        optional<&T::host>("host", "Attribute that contains the host."));
  }
  bool operator==(const MetadataAttributes&) const = default;
};

struct Arguments {
  ClientArguments client;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;
  SplunkArguments splunk;
  MetadataAttributes otel_attrs_to_hec_metadata;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required_block<&T::client>("client", "HTTP client for the collector."),
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."),
        required_block<&T::splunk>("splunk", "Settings of the events."),
        block<&T::otel_attrs_to_hec_metadata>("otel_attrs_to_hec_metadata",
                                              "Attributes that contain the metadata of events."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::exporter_splunkhec
