#include "app/metric_sources.h"

#include <optional>

#include "app/output/metric_scopes.h"
#include "base/reached_limits.h"
#include "services/pages/flow_counter_sink.h"

namespace alloy::app {

void add_controller_metrics(const runtime::Controller& controller, const ReferenceMask* references,
                            ProgramMetrics& metrics) {
  metrics.add_source([&controller, references](MetricSink& out) {
    ScopedMetricSink scoped(out);
    std::optional<MaskingSink> sink;
    if (references != nullptr) sink.emplace(*references, scoped);
    pages::FlowCounterSink flow_counters(sink ? static_cast<MetricSink&>(*sink) : scoped);
    controller.collect_metrics(flow_counters);
    flow_counters.finish();
  });
}

void add_series_metrics(const SeriesStore& series, const Logger& logger, MetricRegistry& registry) {
  registry.function("alloy_labelstore_global_ids_count", "How many different series are known.",
                    MetricType::gauge, [&series] { return static_cast<double>(series.size()); });
  // These metrics only appear once they are above 0, since Grafana Alloy doesn't have them.
  registry.collector([limits = ReachedLimits::watch(logger)](MetricFamilies& families) {
    const auto add = [&](ReachedLimits::Kind kind, const char* name, const char* help) {
      if (const auto count = static_cast<double>(limits->count(kind)); count > 0)
        families[name] = {name, help, MetricType::counter, {{name, {}, count}}};
    };
    add(ReachedLimits::Kind::relabel_too_long, "alloy_relabel_too_long_total",
        "Targets, series and lines that a rule dropped, because their labels would have exceeded "
        "16 MiB.");
    add(ReachedLimits::Kind::short_lookahead, "alloy_regex_short_lookahead_total",
        "Texts in which finding all matches took so long that the search looked ahead less far.");
  });
  // No state is kept for series that are gone, so this metric always reports the current time.
  registry.function("alloy_labelstore_last_stale_check_timestamp",
                    "When stale series were last looked for.", MetricType::gauge, [] {
                      return static_cast<double>(to_unix_milliseconds(real_clock().wall())) / 1000;
                    });
}

}  // namespace alloy::app
