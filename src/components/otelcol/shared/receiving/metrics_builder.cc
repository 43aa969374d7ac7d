#include "components/otelcol/shared/receiving/metrics_builder.h"

namespace alloy::otelcol {

using otlp::AnyValue;

AnyValue MetricsBuilder::keep(const AnyValue& value) {
  Scratch& scratch = builder_.scratch();
  if (value.is(otlp::AnyKind::text)) return AnyValue::text(scratch.keep(value.as_text()));
  if (!value.is(otlp::AnyKind::array)) return value;
  const AnyValue kept = AnyValue::array(scratch);
  for (const AnyValue& element : value.as_array())
    kept.as_array().push_back(scratch, keep(element));
  return kept;
}

otlp::Attributes MetricsBuilder::keep(std::span<const Pair> attributes) {
  otlp::Attributes kept;
  Scratch& scratch = builder_.scratch();
  for (const auto& [name, value] : attributes) put(scratch, kept, scratch.keep(name), keep(value));
  return kept;
}

void MetricsBuilder::begin_resource(std::initializer_list<Pair> attributes) {
  resource_ = keep(attributes);
  scope_ = nullptr;
  metrics_.clear();
}

void MetricsBuilder::add_to_resource(const Pair& attribute) {
  Scratch& scratch = builder_.scratch();
  put(scratch, resource_, scratch.keep(attribute.name), keep(attribute.value));
}

otlp::NumberDataPoint& MetricsBuilder::add_point(const MetricKind& kind,
                                                 std::span<const Pair> attributes) {
  if (scope_ == nullptr) {
    Builder::ResourceItems& resource = builder_.add_resource();
    if (!resource_.empty()) resource.resource.edit().attributes = resource_;
    resource.schema_url = origin_.schema_url;
    scope_ = &builder_.add_scope(resource);
    scope_->scope.edit().name = origin_.scope;
    scope_->scope.edit().version = origin_.version;
  }
  const bool is_gauge = kind.type == MetricKind::Type::gauge;
  otlp::Metric*& metric = metrics_[&kind];
  if (metric == nullptr) {
    metric = &builder_.add(*scope_);
    metric->name = kind.name;
    metric->description = kind.description;
    metric->unit = kind.unit;
    if (!is_gauge) {
      metric->sum.edit().temporality = otlp::Temporality::cumulative;
      metric->sum.edit().is_monotonic = kind.type == MetricKind::Type::counter;
    }
  }
  otlp::NumberDataPoint& point =
      builder_.append(is_gauge ? metric->gauge.edit().points : metric->sum.edit().points);
  point.attributes = keep(attributes);
  point.time_unix_nano = static_cast<uint64_t>(now_.time_since_epoch().count());
  point.start_time_unix_nano = static_cast<uint64_t>(origin_.start.time_since_epoch().count());
  return point;
}

}  // namespace alloy::otelcol
