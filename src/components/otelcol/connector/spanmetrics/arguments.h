// The arguments of otelcol.connector.spanmetrics.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "components/otelcol/connector/spanmetrics/dimensions.h"
#include "components/otelcol/shared/histograms/recorded_histogram.h"
#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol::spanmetrics {

struct ExponentialArguments {
  int32_t max_size = 160;

  static constexpr auto schema() {
    return fields(
        optional<&ExponentialArguments::max_size>("max_size", "Maximum number of buckets."));
  }
  Result<> validate() const {
    if (max_size > 0) return {};
    return fail("max_size must be greater than 0");
  }
  bool operator==(const ExponentialArguments&) const = default;
};

struct ExplicitArguments {
  std::vector<Duration> buckets = {2ms,   4ms,   6ms,    8ms,    10ms, 50ms, 100ms, 200ms,
                                   400ms, 800ms, 1000ms, 1400ms, 2s,   5s,   10s,   15s};

  static constexpr auto schema() {
    return fields(
        optional<&ExplicitArguments::buckets>("buckets", "Upper boundaries of the buckets."));
  }
  bool operator==(const ExplicitArguments&) const = default;
};

struct HistogramArguments {
  bool disable = false;
  std::vector<DimensionArguments> dimensions;
  std::string unit = "ms";
  std::optional<ExponentialArguments> exponential;
  std::optional<ExplicitArguments> bounds;

  static constexpr auto schema() {
    using T = HistogramArguments;
    return fields(optional<&T::disable>("disable", "Whether to disable the metric of durations."),
                  blocks<&T::dimensions>("dimension", "Additional dimensions of the durations."),
                  optional<&T::unit>("unit", "Unit of the durations: ms or s."),
                  block<&T::exponential>("exponential", "Uses an exponential histogram."),
                  block<&T::bounds>("explicit", "Uses a histogram with fixed buckets."));
  }
  bool operator==(const HistogramArguments&) const = default;
};

struct ExemplarsArguments {
  bool enabled = false;
  int64_t max_per_data_point = 5;

  static constexpr auto schema() {
    using T = ExemplarsArguments;
    return fields(
        optional<&T::enabled>("enabled", "Whether to add exemplars that link to spans."),
        optional<&T::max_per_data_point>("max_per_data_point", "Maximum number per data point."));
  }
  bool operator==(const ExemplarsArguments&) const = default;
};

struct EventsArguments {
  bool enabled = false;
  std::vector<DimensionArguments> dimensions;

  static constexpr auto schema() {
    using T = EventsArguments;
    return fields(optional<&T::enabled>("enabled", "Whether to count span events."),
                  blocks<&T::dimensions>("dimension", "Dimensions of the events."));
  }
  bool operator==(const EventsArguments&) const = default;
};

struct Program {
  Dimensions common;
  Dimensions of_calls;
  Dimensions of_durations;
  Dimensions of_events;
  HistogramShape shape;
  bool has_sampling_method = false;
};

struct Arguments {
  std::vector<DimensionArguments> dimensions;
  std::vector<DimensionArguments> calls_dimensions;
  std::vector<std::string> exclude_dimensions;
  int64_t dimensions_cache_size = 0;
  int64_t resource_metrics_cache_size = 1000;
  std::vector<std::string> resource_metrics_key_attributes;
  int64_t aggregation_cardinality_limit = 0;
  std::string aggregation_temporality = "CUMULATIVE";
  HistogramArguments histogram;
  Duration metrics_flush_interval = 1min;
  Duration metrics_expiration = 0s;
  Duration series_expiration = 0s;
  int64_t metric_timestamp_cache_size = 1000;
  std::string name_space = "traces.span.metrics";
  ExemplarsArguments exemplars;
  EventsArguments events;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;
  std::vector<std::string> include_instrumentation_scope;
  bool include_collector_instance_id = false;
  bool enable_metrics_sampling_method = false;
  bool join_senders = false;

  std::shared_ptr<const Program> program;  // Compiled from the arguments by validate().

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        blocks<&T::dimensions>("dimension", "Additional dimensions of all metrics."),
        blocks<&T::calls_dimensions>("calls_dimension",
                                     "Additional dimensions of the number of calls."),
        optional<&T::exclude_dimensions>(
            "exclude_dimensions",
            "Default dimensions to omit: service.name, span.name, span.kind or status.code."),
        optional<&T::dimensions_cache_size>("dimensions_cache_size",
                                            "Number of sets of dimensions to remember.")
            .ignored("The dimensions of all series are remembered."),
        optional<&T::resource_metrics_cache_size>("resource_metrics_cache_size",
                                                  "Maximum number of resources with metrics."),
        optional<&T::resource_metrics_key_attributes>(
            "resource_metrics_key_attributes",
            "Resource attributes that distinguish resources; all by default."),
        optional<&T::aggregation_cardinality_limit>(
            "aggregation_cardinality_limit",
            "Maximum number of series per metric and resource; further ones are combined. 0 means "
            "no limit."),
        optional<&T::aggregation_temporality>("aggregation_temporality", "CUMULATIVE or DELTA."),
        required_block<&T::histogram>("histogram", "How to record durations."),
        optional<&T::metrics_flush_interval>("metrics_flush_interval",
                                             "How often to pass on the metrics."),
        optional<&T::metrics_expiration>(
            "metrics_expiration", "How long to keep a resource without spans; 0 means for ever."),
        optional<&T::series_expiration>(
            "series_expiration", "How long to keep a series without spans; 0 means for ever."),
        optional<&T::metric_timestamp_cache_size>(
            "metric_timestamp_cache_size", "Number of delta series whose last time is remembered.")
            .ignored("Each delta begins with the first span of its interval."),
        optional<&T::name_space>("namespace", "Prefix of the metrics' names."),
        block<&T::exemplars>("exemplars", "Exemplars."),
        block<&T::events>("events", "Counts span events."),
        required_block<&T::output>("output", "Components that receive the metrics."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."),
        optional<&T::include_instrumentation_scope>(
            "include_instrumentation_scope",
            "Instrumentation scopes whose name becomes a dimension."),
        optional<&T::include_collector_instance_id>(
            "include_collector_instance_id",
            "Whether to add a dimension that identifies this collector."),
        optional<&T::enable_metrics_sampling_method>(
            "enable_metrics_sampling_method",
            "Whether to add sampling.method: extrapolated for spans with a threshold of sampling "
            "in their trace state, otherwise counted.")
            .ours(),
        optional<&T::join_senders>(
            "join_senders",
            "Whether all senders share their metrics, which then go on without a sender.")
            .ours());
  }

  Result<> validate() {
    if (metrics_flush_interval <= 0s) return fail("metrics_flush_interval must be greater than 0");
    if (aggregation_temporality != "CUMULATIVE" && aggregation_temporality != "DELTA") {
      return fail(fmt::format("invalid aggregation_temporality: {}", aggregation_temporality));
    }
    if (histogram.exponential && histogram.bounds) {
      return fail("only one of exponential or explicit histogram configuration can be specified");
    }
    if (!histogram.exponential && !histogram.bounds) {
      return fail("either exponential or explicit histogram configuration must be specified");
    }
    if (histogram.unit != "ms" && histogram.unit != "s") {
      return fail(
          fmt::format("unknown unit \"{}\", allowed units are \"ms\" and \"s\"", histogram.unit));
    }
    Program made;
    made.has_sampling_method = enable_metrics_sampling_method;
    const auto compile = [&](const std::vector<DimensionArguments>& list,
                             std::string_view what) -> Result<Dimensions> {
      auto compiled = Dimensions::create(
          list, {"service.name", "span.kind", "status.code", "span.name", "collector.instance.id"});
      if (compiled) return compiled;
      return fail(fmt::format("failed validating {}: {}", what, compiled.error().message()));
    };
    TRY(made.common, compile(dimensions, "dimensions"));
    TRY(made.of_calls, compile(calls_dimensions, "calls dimensions"));
    TRY(made.of_durations, compile(histogram.dimensions, "histogram dimensions"));
    if (events.enabled) {
      if (events.dimensions.empty()) {
        return fail("failed validating event dimensions: no dimensions configured for events");
      }
      TRY(made.of_events, compile(events.dimensions, "event dimensions"));
    }
    TRY(check_numbers());
    if (histogram.exponential) {
      made.shape.buckets_max = histogram.exponential->max_size;
    } else {
      for (const Duration bound : histogram.bounds->buckets) {
        made.shape.bounds.push_back(in_unit(static_cast<double>(bound.count())));
      }
    }
    program = std::make_shared<const Program>(std::move(made));
    return {};
  }
  Result<> check_numbers() const {
    const auto negative = [](std::string_view name, std::string_view value, std::string_view what) {
      return fail(fmt::format("invalid {}: {}, the {} should be positive", name, value, what));
    };
    if (metrics_expiration < 0s) {
      return negative("metrics_expiration", format_duration(metrics_expiration), "duration");
    }
    if (series_expiration < 0s) {
      return negative("series_expiration", format_duration(series_expiration), "duration");
    }
    if (aggregation_temporality == "DELTA" && metric_timestamp_cache_size <= 0) {
      return negative("delta timestamp cache size", std::to_string(metric_timestamp_cache_size),
                      "maximum number of the items in the cache");
    }
    if (aggregation_cardinality_limit < 0) {
      return negative("aggregation_cardinality_limit",
                      std::to_string(aggregation_cardinality_limit), "limit");
    }
    if (exemplars.enabled && exemplars.max_per_data_point < 0) {
      return negative("max_per_data_point", std::to_string(exemplars.max_per_data_point), "value");
    }
    return {};
  }
  bool is_delta() const { return aggregation_temporality == "DELTA"; }
  double nanoseconds_per_unit() const { return histogram.unit == "s" ? 1e9 : 1e6; }
  double in_unit(double nanoseconds) const { return nanoseconds / nanoseconds_per_unit(); }
};

}  // namespace alloy::otelcol::spanmetrics
