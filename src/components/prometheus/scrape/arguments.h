// The arguments of prometheus.scrape.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/stability.h"
#include "components/shared/clustering_arguments.h"
#include "components/shared/http_client_arguments.h"
#include "components/shared/target_addresses.h"
#include "schema/fields.h"
#include "signals/metrics_receiver.h"
#include "signals/relabel.h"
#include "signals/targets.h"

namespace alloy::prometheus::scrape {

struct CollectorRules {
  std::vector<RelabelRule> of_targets;
  std::vector<RelabelRule> of_series;
  bool scrape_on_shutdown = false;

  static constexpr auto schema() {
    using T = CollectorRules;
    return fields(
        blocks<&T::of_targets>("relabel_config", "A rule for the targets."),
        blocks<&T::of_series>("metric_relabel_config", "A rule for the scraped series."),
        optional<&T::scrape_on_shutdown>(
            "scrape_on_shutdown",
            "Whether to scrape each target once more at a stop, unless `clustering` is enabled."));
  }
};

struct Arguments {
  TargetList targets;
  std::vector<MetricsReceiverPointer> forward_to;
  std::string job_name;
  bool honor_labels = false;
  bool honor_timestamps = true;
  bool track_timestamps_staleness = false;
  std::map<std::string, std::vector<std::string>> params;
  bool scrape_classic_histograms = false;
  bool scrape_native_histograms = false;
  std::string scrape_failure_log_file;
  Duration scrape_interval = 1min;
  Duration scrape_timeout = 10s;
  std::vector<std::string> scrape_protocols = {"OpenMetricsText1.0.0", "OpenMetricsText0.0.1",
                                               "PrometheusText1.0.0", "PrometheusText0.0.4"};
  std::string metrics_path = "/metrics";
  std::string scheme = "http";
  ByteSize body_size_limit;
  uint64_t sample_limit = 0;
  uint64_t target_limit = 0;
  uint64_t label_limit = 0;
  uint64_t label_name_length_limit = 0;
  uint64_t label_value_length_limit = 0;
  HttpClientArguments http;
  bool extra_metrics = false;
  bool enable_protobuf_negotiation = false;
  std::string metric_name_validation_scheme = "legacy";
  std::string metric_name_escaping_scheme;
  std::string scrape_fallback_protocol = "PrometheusText0.0.4";
  bool convert_classic_histograms_to_nhcb = false;
  bool enable_compression = true;
  uint64_t native_histogram_bucket_limit = 0;
  double native_histogram_min_bucket_factor = 0;
  bool honor_metadata = false;
  bool enable_type_and_unit_labels = false;
  bool start_timestamp_zero_ingestion = false;
  ClusteringArguments clustering;
  std::optional<CollectorRules> collector_rules;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::targets>("targets", "The targets to scrape."),
        required<&T::forward_to>("forward_to", "Components that receive the metrics."),
        optional<&T::job_name>("job_name", "Label `job`; the component's id by default."),
        optional<&T::honor_labels>("honor_labels",
                                   "Whether labels of the metrics win over the target's."),
        optional<&T::honor_timestamps>("honor_timestamps",
                                       "Whether to use the timestamps of the metrics."),
        optional<&T::track_timestamps_staleness>(
            "track_timestamps_staleness",
            "Whether series with timestamps get a staleness marker when they disappear."),
        optional<&T::params>("params", "Query parameters of the request."),
        optional<&T::scrape_classic_histograms>(
            "scrape_classic_histograms",
            "Whether to include classic histograms if native ones exist as well."),
        optional<&T::scrape_native_histograms>("scrape_native_histograms",
                                               "Whether to scrape native histograms."),
        optional<&T::scrape_failure_log_file>(
            "scrape_failure_log_file", "Path of a file that gets a line for each failed scrape."),
        optional<&T::scrape_interval>("scrape_interval", "How often to scrape the targets."),
        optional<&T::scrape_timeout>("scrape_timeout", "Timeout for a scrape."),
        optional<&T::scrape_protocols>("scrape_protocols",
                                       "Formats to request, in order of preference."),
        optional<&T::metrics_path>("metrics_path", "Path of the request."),
        optional<&T::scheme>("scheme", "Scheme of the request: http or https."),
        optional<&T::body_size_limit>("body_size_limit", "Maximum uncompressed response size."),
        optional<&T::sample_limit>("sample_limit", "Maximum number of samples per scrape."),
        optional<&T::target_limit>("target_limit",
                                   "Maximum number of targets; with more, all scrapes fail."),
        optional<&T::label_limit>("label_limit", "Maximum number of labels per series."),
        optional<&T::label_name_length_limit>("label_name_length_limit",
                                              "Maximum length of a label's name."),
        optional<&T::label_value_length_limit>("label_value_length_limit",
                                               "Maximum length of a label's value."),
        inlined<&T::http>(),
        optional<&T::extra_metrics>("extra_metrics", "Whether to add further scrape metrics."),
        optional<&T::enable_protobuf_negotiation>("enable_protobuf_negotiation",
                                                  "Deprecated: use `scrape_protocols`."),
        optional<&T::metric_name_validation_scheme>(
            "metric_name_validation_scheme", "Which names of metrics are valid: legacy or utf8."),
        optional<&T::metric_name_escaping_scheme>(
            "metric_name_escaping_scheme",
            "How targets should escape names: allow-utf-8, underscores, dots or values."),
        optional<&T::scrape_fallback_protocol>(
            "scrape_fallback_protocol",
            "Format to assume if a target doesn't state one; without it, such a scrape fails."),
        optional<&T::convert_classic_histograms_to_nhcb>(
            "convert_classic_histograms_to_nhcb",
            "Whether to convert classic histograms to native ones with custom buckets."),
        optional<&T::enable_compression>("enable_compression",
                                         "Whether to request compressed responses."),
        optional<&T::native_histogram_bucket_limit>(
            "native_histogram_bucket_limit",
            "Maximum number of buckets in a native histogram; larger ones are reduced."),
        optional<&T::native_histogram_min_bucket_factor>(
            "native_histogram_min_bucket_factor",
            "Minimum growth factor between the buckets; finer buckets are reduced."),
        optional<&T::honor_metadata>("honor_metadata",
                                     "Whether to pass on types, help texts and units."),
        optional<&T::enable_type_and_unit_labels>(
            "enable_type_and_unit_labels",
            "Whether to add the type and unit as labels to each series."),
        optional<&T::start_timestamp_zero_ingestion>(
            "start_timestamp_zero_ingestion",
            "Whether to add a zero sample at the time when a counter started."),
        block<&T::clustering>("clustering", "How the nodes of a cluster share the targets."),
        block<&T::collector_rules>("collector_rules", "Scrapes as a Collector does.").ours());
  }
  // Checks the arguments, and fills in those that depend on others.
  Result<> validate();
  std::vector<FieldError> check_strictly() const { return check_addresses(targets); }

  // Checks that the stability level allows the arguments.
  Result<> check_stability(Stability allowed) const;

 private:
  Result<> settle_protocols();
};

}  // namespace alloy::prometheus::scrape
