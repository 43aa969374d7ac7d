#include "components/otelcol/exporter/googlecloud/managed_prometheus.h"

#include <map>
#include <set>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/exporter/prometheus/names.h"
#include "signals/otlp/points.h"

namespace alloy::otelcol::exporter_googlecloud {
namespace {

using ScopeMetrics = otlp::Lazy<otlp::ScopeItems<otlp::Metric>>;

// These attributes are labels of the target already.
constexpr std::string_view target_attributes[] = {
    "service.name", "service.namespace", "service.instance.id", "service_namespace",
    "location",     "cluster",           "namespace",           "job",
    "instance"};

bool has_unknown_type(const otlp::Metric& metric) {
  const otlp::AnyValue* const type = metric.metadata.find("prometheus.type");
  return type != nullptr && *type == otlp::AnyValue::text("unknown");
}

uint64_t latest_time(const ScopeMetrics& scope) {
  uint64_t latest = 0;
  for (const auto& metric : scope.read().items) {
    otlp::visit_data(metric.read(), [&](const auto& data) {
      for (const auto& point : data.read().points)
        latest = std::max(latest, point.read().time_unix_nano);
    });
  }
  return latest;
}

void add_counters(const ScopeMetrics& scope, Scratch& scratch) {
  const size_t count = scope.read().items.size();
  for (size_t i = 0; i < count; ++i) {
    const otlp::Metric& metric = scope.read().items[i].read();
    if (!metric.gauge.exists() || !has_unknown_type(metric)) continue;
    const auto counter = scope.read().items[i].copy();
    std::swap(counter.edit().gauge, counter.edit().sum);
    counter.edit().sum.edit().is_monotonic = true;
    counter.edit().sum.edit().temporality = otlp::Temporality::cumulative;
    scope.edit().items.push_back(scratch, counter);
  }
}

// Adds an info metric with the value 1, and returns its point's attributes.
otlp::Attributes& add_info(const ScopeMetrics& scope, std::string_view name, uint64_t time,
                           Scratch& scratch) {
  otlp::Metric& metric =
      scope.edit().items.push_back(scratch, otlp::Lazy<otlp::Metric>::create(scratch)).edit();
  metric.name = name;
  otlp::NumberDataPoint& point =
      metric.gauge.edit()
          .points.push_back(scratch, otlp::Lazy<otlp::NumberDataPoint>::create(scratch))
          .edit();
  point.time_unix_nano = time;
  point.value = otlp::NumberValue::of(int64_t{1});
  return point.attributes;
}

}  // namespace

std::string managed_name(const otlp::Metric& metric, std::string_view part,
                         const ManagedPrometheusArguments& arguments) {
  using exporter_prometheus::MetricKind;
  const bool is_counter = metric.sum.exists() && metric.sum.read().is_monotonic;
  const bool is_gauge = !is_counter && (metric.gauge.exists() || metric.sum.exists());
  const bool is_unknown = has_unknown_type(metric) && (is_counter || metric.gauge.exists());
  // A metric of unknown type is sent as two series, which get the same name.
  const MetricKind kind = is_gauge                    ? MetricKind::gauge
                          : is_counter && !is_unknown ? MetricKind::counter
                                                      : MetricKind::other;
  const std::string name = exporter_prometheus::metric_name(metric.name, metric.unit, kind,
                                                            arguments.add_metric_suffixes);
  if (is_unknown) return name + (is_counter ? "/unknown:counter" : "/unknown");
  if (is_counter || is_gauge) return name + (is_counter ? "/counter" : "/gauge");
  if (!metric.summary.exists()) return name + "/histogram";
  return fmt::format("{}{}/summary{}", name, part, part == "_sum" ? ":counter" : "");
}

// Google refuses a second point of a series at the same time, so each is described once.
void add_managed_metrics(const otlp::Telemetry<otlp::Metric>& metrics,
                         const ManagedPrometheusArguments& arguments, Scratch& scratch) {
  // Encoded scopes by encoded resource.
  std::map<std::string_view, std::set<std::string_view>> described;
  for (const auto& resource : metrics.resources) {
    const auto [scopes, is_new] = described.try_emplace(resource.read().resource.encoded());
    uint64_t latest = 0;
    for (const ScopeMetrics& items : resource.read().scopes) {
      add_counters(items, scratch);
      const uint64_t time = latest_time(items);
      latest = std::max(latest, time);
      const otlp::Scope& scope = items.read().scope.read();
      if (arguments.enable_scope_info && time > 0 &&
          !(scope.name.empty() && scope.version.empty()) &&
          scopes->second.insert(items.read().scope.encoded()).second)
        add_info(items, "otel_scope_info", time, scratch) = scope.attributes;
    }
    if (!arguments.enable_target_info || !is_new || latest == 0) continue;
    const auto& own = resource.edit().scopes.push_back(scratch, ScopeMetrics::create(scratch));
    otlp::Attributes& attributes = add_info(own, "target_info", latest, scratch);
    for (const otlp::KeyValue& pair : resource.read().resource.read().attributes)
      if (!contains(target_attributes, pair.key)) attributes.push_back(scratch, pair);
  }
}

}  // namespace alloy::otelcol::exporter_googlecloud
