#include "components/otelcol/shared/receiving/metrics_builder.h"

#include <fmt/format.h>

#include "base/memory/memory_share.h"

namespace alloy::otelcol {
namespace {

using otlp::AnyValue;

constexpr size_t collection_points_max = 2'000'000;
constexpr size_t collection_bytes_max = 256 << 20;

size_t points_max() {
  constexpr size_t point_bytes = 512;
  return bytes_of_share({.bytes_max = collection_points_max * point_bytes}) / point_bytes;
}
size_t bytes_max() { return bytes_of_share({.parts = 2, .bytes_max = collection_bytes_max}); }

AnyValue copy_of_value(const AnyValue& value, Scratch& scratch) {
  if (value.is(otlp::AnyKind::text)) return AnyValue::text(scratch.keep(value.as_text()));
  if (!value.is(otlp::AnyKind::array)) return value;
  const AnyValue kept = AnyValue::array(scratch);
  for (const AnyValue& element : value.as_array())
    kept.as_array().push_back(scratch, copy_of_value(element, scratch));
  return kept;
}

size_t text_bytes_in(const AnyValue& value) {
  if (value.is(otlp::AnyKind::text)) return value.as_text().size();
  if (!value.is(otlp::AnyKind::array)) return 0;
  size_t bytes = 0;
  for (const AnyValue& element : value.as_array()) bytes += text_bytes_in(element);
  return bytes;
}

}  // namespace

Result<> check_collection_size(const otlp::Part& metrics) {
  if (metrics.items < points_max() && metrics.encoded.size() < bytes_max()) return {};
  return fail(fmt::format("the collection reaches the limit of {} points or {} MiB", points_max(),
                          bytes_max() >> 20),
              ErrorKind::full);
}

bool MetricsBuilder::is_full() const {
  return points_ >= points_max() || text_bytes_ >= bytes_max();
}

otlp::Part MetricsBuilder::build() const {
  return is_full() ? otlp::Part{.encoded = {}, .items = points_max()} : builder_.build();
}

void MetricsBuilder::keep_texts(otlp::Attributes& attributes) {
  Scratch& scratch = builder_.scratch();
  for (otlp::KeyValue& pair : attributes) {
    text_bytes_ += pair.key.size() + text_bytes_in(pair.value);
    pair = {scratch.keep(pair.key), copy_of_value(pair.value, scratch)};
  }
}

void MetricsBuilder::begin_resource(std::initializer_list<Pair> attributes) {
  resource_ = {};
  resource_memory_.reset();
  scope_ = nullptr;
  metrics_.clear();
  for (const Pair& attribute : attributes) add_to_resource(attribute);
}

void MetricsBuilder::add_to_resource(const Pair& attribute) {
  if (is_full()) return;
  put(resource_memory_, resource_, resource_memory_.keep(attribute.name),
      copy_of_value(attribute.value, resource_memory_));
}

otlp::NumberDataPoint* MetricsBuilder::add_point(const MetricKind& kind,
                                                 const otlp::NumberValue& value,
                                                 std::span<const Pair> attributes) {
  if (is_full()) return nullptr;
  ++points_;
  if (scope_ == nullptr) {
    points_ += 2;
    Builder::ResourceItems& resource = builder_.add_resource();
    for (const otlp::KeyValue& pair : resource_)
      resource.resource.edit().attributes.push_back(builder_.scratch(), pair);
    if (!resource_.empty()) keep_texts(resource.resource.edit().attributes);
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
  for (const Pair& pair : attributes)
    put(builder_.scratch(), point.attributes, pair.name, pair.value);
  keep_texts(point.attributes);
  point.value = value;
  point.time_unix_nano = static_cast<uint64_t>(now_.time_since_epoch().count());
  point.start_time_unix_nano = static_cast<uint64_t>(origin_.start.time_since_epoch().count());
  return &point;
}

}  // namespace alloy::otelcol
