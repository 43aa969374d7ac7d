// The arguments of otelcol.exporter.prometheus.
#pragma once

#include <vector>

#include "schema/fields.h"
#include "signals/metrics_receiver.h"

namespace alloy::otelcol::exporter_prometheus {

struct Arguments {
  bool include_target_info = true;
  bool include_scope_info = false;
  bool include_scope_labels = true;
  Duration gc_frequency = 5min;
  std::vector<MetricsReceiverPointer> forward_to;
  bool add_metric_suffixes = true;
  bool resource_to_telemetry_conversion = false;
  bool honor_metadata = false;
  bool convert_classic_histograms_to_nhcb = false;
  bool keep_identifying_resource_attributes = false;
  bool start_timestamp_zero_ingestion = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::include_target_info>(
            "include_target_info", "Whether to create a metric target_info for each resource."),
        optional<&T::include_scope_info>(
            "include_scope_info", "Whether to create a metric otel_scope_info for each scope."),
        optional<&T::include_scope_labels>("include_scope_labels",
                                           "Whether samples have labels for their scope.")
            .ignored("As in Grafana Alloy, samples never have them."),
        optional<&T::gc_frequency>(
            "gc_frequency",
            "How often to forget the newest times of series without samples for five minutes."),
        required<&T::forward_to>("forward_to", "Components that receive the samples."),
        optional<&T::add_metric_suffixes>("add_metric_suffixes",
                                          "Whether to append the unit and `total` to names."),
        optional<&T::resource_to_telemetry_conversion>(
            "resource_to_telemetry_conversion", "Whether resource attributes become labels."),
        optional<&T::honor_metadata>("honor_metadata",
                                     "Whether to pass on types, units and descriptions."),
        optional<&T::convert_classic_histograms_to_nhcb>(
            "convert_classic_histograms_to_nhcb",
            "Whether to convert histograms to native ones with custom buckets."),
        optional<&T::keep_identifying_resource_attributes>(
            "keep_identifying_resource_attributes",
            "Whether target_info includes service.name, .namespace and .instance.id."),
        optional<&T::start_timestamp_zero_ingestion>(
            "start_timestamp_zero_ingestion",
            "Whether to mark the start of counters, histograms and summaries with a sample of 0."));
  }
  Result<> validate() const {
    if (gc_frequency != 0s) return {};
    return fail("gc_frequency must be greater than 0", ErrorKind::invalid);
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::exporter_prometheus
