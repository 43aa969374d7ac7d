// The arguments of otelcol.exporter.datadog.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/vendor_client.h"
#include "values/secret.h"

namespace alloy::otelcol::exporter_datadog {

struct ApiArguments {
  Secret api_key;
  std::string site = "datadoghq.com";
  bool fail_on_invalid_key = false;

  static constexpr auto schema() {
    using T = ApiArguments;
    return fields(required<&T::api_key>("api_key", "API key of the organisation."),
                  optional<&T::site>("site", "Datadog site of the organisation."),
                  optional<&T::fail_on_invalid_key>(
                      "fail_on_invalid_key",
                      "Whether the component is unhealthy if Datadog rejects the key."));
  }
  bool operator==(const ApiArguments&) const = default;
};

struct TraceArguments {
  std::string endpoint;
  std::vector<std::string> ignore_resources;
  std::map<std::string, std::string> span_name_remappings;
  bool span_name_as_resource_name = false;
  bool compute_stats_by_span_kind = false;
  bool compute_top_level_by_span_kind = false;
  bool peer_tags_aggregation = false;
  std::vector<std::string> peer_tags;
  int64_t trace_buffer = 0;

  static constexpr auto schema() {
    using T = TraceArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "URL to use instead of the site's."),
        optional<&T::ignore_resources>(
            "ignore_resources",
            "Regular expressions; traces whose root span has a matching resource are dropped."),
        optional<&T::span_name_remappings>("span_name_remappings",
                                           "Names of operations to replace."),
        optional<&T::span_name_as_resource_name>(
            "span_name_as_resource_name",
            "Whether the name of the span is the name of the operation."),
        optional<&T::compute_stats_by_span_kind>(
            "compute_stats_by_span_kind",
            "Whether statistics include all spans except internal ones."),
        optional<&T::compute_top_level_by_span_kind>(
            "compute_top_level_by_span_kind",
            "Whether all server and consumer spans count as entry points of their service."),
        optional<&T::peer_tags_aggregation>(
            "peer_tags_aggregation", "Whether to split the statistics by the called service."),
        optional<&T::peer_tags>("peer_tags", "Additional tags that identify the called service."),
        optional<&T::trace_buffer>("trace_buffer",
                                   "Number of payloads of traces to keep in memory.")
            .ignored("The sending queue is used."));
  }
  bool operator==(const TraceArguments&) const = default;
};

struct MetricExporterArguments {
  bool resource_attributes_as_tags = false;
  bool instrumentation_scope_metadata_as_tags = true;

  static constexpr auto schema() {
    using T = MetricExporterArguments;
    return fields(
        optional<&T::resource_attributes_as_tags>("resource_attributes_as_tags",
                                                  "Whether all resource attributes become tags."),
        optional<&T::instrumentation_scope_metadata_as_tags>(
            "instrumentation_scope_metadata_as_tags",
            "Whether the name and version of the scope become tags."));
  }
  bool operator==(const MetricExporterArguments&) const = default;
};

enum class HistogramMode : uint8_t { distributions, nobuckets, counters };
constexpr auto enum_names(HistogramMode) {
  return std::array{EnumName{HistogramMode::distributions, "distributions"},
                    EnumName{HistogramMode::nobuckets, "nobuckets"},
                    EnumName{HistogramMode::counters, "counters"}};
}

struct HistogramArguments {
  HistogramMode mode = HistogramMode::distributions;
  bool send_aggregation_metrics = false;

  static constexpr auto schema() {
    using T = HistogramArguments;
    return fields(
        optional<&T::mode>(
            "mode",
            "How to send histograms: distributions, counters (one per bucket) or nobuckets."),
        optional<&T::send_aggregation_metrics>("send_aggregation_metrics",
                                               "Whether to send the sum and count as metrics."));
  }
  Result<> validate() const {
    if (mode != HistogramMode::nobuckets || send_aggregation_metrics) return {};
    return fail("no buckets mode and no send count sum are incompatible", ErrorKind::invalid);
  }
  bool operator==(const HistogramArguments&) const = default;
};

enum class CounterMode : uint8_t { to_delta, raw_value };
constexpr auto enum_names(CounterMode) {
  return std::array{EnumName{CounterMode::to_delta, "to_delta"},
                    EnumName{CounterMode::raw_value, "raw_value"}};
}
enum class InitialValue : uint8_t { automatic, drop, keep };
constexpr auto enum_names(InitialValue) {
  return std::array{EnumName{InitialValue::automatic, "auto"}, EnumName{InitialValue::drop, "drop"},
                    EnumName{InitialValue::keep, "keep"}};
}

struct SumArguments {
  CounterMode cumulative_monotonic_mode = CounterMode::to_delta;
  InitialValue initial_cumulative_monotonic_value = InitialValue::automatic;

  static constexpr auto schema() {
    using T = SumArguments;
    return fields(optional<&T::cumulative_monotonic_mode>(
                      "cumulative_monotonic_mode",
                      "How to send counters: to_delta, or raw_value for gauges."),
                  optional<&T::initial_cumulative_monotonic_value>(
                      "initial_cumulative_monotonic_value",
                      "What to do with the first value of a counter: drop, keep, or auto, which "
                      "keeps it if the counter began while this program was running."));
  }
  bool operator==(const SumArguments&) const = default;
};

enum class SummaryMode : uint8_t { gauges, noquantiles };
constexpr auto enum_names(SummaryMode) {
  return std::array{EnumName{SummaryMode::gauges, "gauges"},
                    EnumName{SummaryMode::noquantiles, "noquantiles"}};
}

struct SummaryArguments {
  SummaryMode mode = SummaryMode::gauges;

  static constexpr auto schema() {
    return fields(
        optional<&SummaryArguments::mode>("mode", "How to send quantiles: gauges or noquantiles."));
  }
  bool operator==(const SummaryArguments&) const = default;
};

struct MetricArguments {
  int64_t delta_ttl = 3600;
  std::string endpoint;
  MetricExporterArguments exporter;
  HistogramArguments histograms;
  SumArguments sums;
  SummaryArguments summaries;

  static constexpr auto schema() {
    using T = MetricArguments;
    return fields(
        optional<&T::delta_ttl>("delta_ttl", "How long to remember counters, in seconds."),
        optional<&T::endpoint>("endpoint", "URL to use instead of the site's."),
        block<&T::exporter>("exporter", "Settings for tags."),
        block<&T::histograms>("histograms", "Settings for histograms."),
        block<&T::sums>("sums", "Settings for counters."),
        block<&T::summaries>("summaries", "Settings for summaries."));
  }
  Result<> validate() const {
    if (delta_ttl > 0) return {};
    return fail("delta_ttl must be positive", ErrorKind::invalid);
  }
  bool operator==(const MetricArguments&) const = default;
};

struct LogArguments {
  std::string endpoint;
  bool use_compression = true;
  int64_t compression_level = 6;
  int64_t batch_wait = 5;

  static constexpr auto schema() {
    using T = LogArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "URL to use instead of the site's."),
        optional<&T::use_compression>("use_compression", "Whether to compress logs with gzip."),
        optional<&T::compression_level>("compression_level", "Compression level, up to 9."),
        optional<&T::batch_wait>("batch_wait", "Seconds to wait for more logs.")
            .ignored("Use the batch block of sending_queue."));
  }
  bool operator==(const LogArguments&) const = default;
};

struct HostMetadataArguments {
  bool enabled = true;
  std::string hostname_source = "config_or_system";
  std::vector<std::string> tags;

  static constexpr auto schema() {
    using T = HostMetadataArguments;
    return fields(
        optional<&T::enabled>("enabled", "Whether to send information about this host."),
        optional<&T::hostname_source>("hostname_source",
                                      "Source of the host name: config_or_system, or "
                                      "first_resource for the host of the first telemetry."),
        optional<&T::tags>("tags", "Tags of the host."));
  }
  Result<> validate() const {
    if (hostname_source == "config_or_system" || hostname_source == "first_resource") return {};
    return fail("invalid hostname_source", ErrorKind::invalid);
  }
  bool operator==(const HostMetadataArguments&) const = default;
};

struct Arguments {
  VendorClientArguments client;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;
  ApiArguments api;
  TraceArguments traces;
  MetricArguments metrics;
  LogArguments logs;
  HostMetadataArguments host_metadata;
  Duration hostname_detection_timeout = 25s;
  bool only_metadata = false;
  std::string hostname;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        block<&T::client>("client", "HTTP client for Datadog."),
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."),
        required_block<&T::api>("api", "Settings of the organisation."),
        block<&T::traces>("traces", "Settings for traces."),
        block<&T::metrics>("metrics", "Settings for metrics."),
        block<&T::logs>("logs", "Settings for logs."),
        block<&T::host_metadata>("host_metadata", "Information about this host."),
        optional<&T::hostname_detection_timeout>(
            "hostname_detection_timeout",
            "Timeout for detecting the id of an AWS machine, which is then the host name."),
        optional<&T::only_metadata>("only_metadata",
                                    "Whether to send only the information about this host."),
        optional<&T::hostname>("hostname", "Host of telemetry that has none."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::exporter_datadog
