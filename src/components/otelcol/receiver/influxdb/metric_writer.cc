#include "components/otelcol/receiver/influxdb/metric_writer.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include <fmt/format.h>

#include "base/formats/number_order.h"
#include "base/time/time_text.h"
#include "components/otelcol/shared/receiving/resource_names.h"
#include "text/plain_number.h"

namespace alloy::otelcol::receiver_influxdb {
namespace {

using otlp::AnyValue;

std::optional<double> number_of(const FieldValue& value) {
  if (const auto* real = std::get_if<double>(&value)) return *real;
  if (const auto* integer = std::get_if<int64_t>(&value)) return static_cast<double>(*integer);
  return std::nullopt;
}

std::optional<double> bound_of(std::string_view name) {
  if (name == "+Inf") return std::numeric_limits<double>::infinity();
  return parse_plain<double>(name);
}

uint64_t whole(double value) {
  return value > 0 && value < 0x1p63 ? static_cast<uint64_t>(value) : 0;
}

// Returns the start time of counting, which Telegraf's StatsD input puts into a field.
uint64_t start_of(const Point& point) {
  const Point::Field* field = point.find("start_time");
  const auto* text = field ? std::get_if<std::string_view>(&field->value) : nullptr;
  const auto time = text ? parse_rfc3339(*text) : std::nullopt;
  return time ? static_cast<uint64_t>(time->time_since_epoch().count()) : 0;
}

void append_part(std::string& key, std::string_view part) { (key += part) += '\0'; }

}  // namespace

MetricWriter::Place MetricWriter::place_of(const Point& point) {
  Place place;
  place.start_ns = start_of(point);
  otlp::Attributes of_resource;
  std::string_view scope_name;
  std::string_view scope_version;
  for (const Point::Tag& tag : point.tags) {
    const bool is_bound =
        point.measurement == "prometheus" && (tag.key == "le" || tag.key == "quantile");
    if (is_bound || tag.key == "start_time") continue;
    if (tag.key == "otel.library.name") {
      scope_name = tag.value;
    } else if (tag.key == "otel.library.version") {
      scope_version = tag.value;
    } else if (is_resource_attribute(tag.key)) {
      put(scratch(), of_resource, tag.key, AnyValue::text(tag.value));
    } else if (tag.key == "temporality" && tag.value == "delta") {
      place.is_delta = true;
    } else {
      put(scratch(), place.attributes, tag.key, AnyValue::text(tag.value));
    }
  }
  std::string key;
  for (const otlp::KeyValue& each : of_resource) {
    append_part(key, each.key);
    append_part(key, each.value.as_text());
  }
  const size_t resource_key_size = key.size();
  append_part(key, scope_name);
  append_part(key, scope_version);
  Builder::ScopeItems*& scope = scopes_[key];
  if (scope == nullptr) {
    Builder::ResourceItems*& resource = resources_[key.substr(0, resource_key_size)];
    if (resource == nullptr) {
      resource = &builder_.add_resource();
      if (!of_resource.empty()) resource->resource.edit().attributes = of_resource;
    }
    scope = &builder_.add_scope(*resource);
    if (!scope_name.empty()) scope->scope.edit().name = scope_name;
    if (!scope_version.empty()) scope->scope.edit().version = scope_version;
  }
  place.scope = scope;
  place.key = std::move(key);
  return place;
}

otlp::Metric& MetricWriter::metric_of(const Place& place, std::string_view name, Type type) {
  std::string key = place.key;
  append_part(key, name);
  key += static_cast<char>(type);
  key += static_cast<char>(place.is_delta);
  otlp::Metric*& metric = metrics_[key];
  if (metric != nullptr) return *metric;
  metric = &builder_.add(*place.scope);
  metric->name = scratch().keep(name);
  const auto temporality =
      place.is_delta ? otlp::Temporality::delta : otlp::Temporality::cumulative;
  if (type == Type::sum) {
    metric->sum.edit().temporality = temporality;
    metric->sum.edit().is_monotonic = true;
  }
  if (type == Type::histogram) metric->histogram.edit().temporality = temporality;
  return *metric;
}

void MetricWriter::add_number(const Place& place, std::string_view name, Type type,
                              const FieldValue& value, uint64_t time_ns) {
  otlp::NumberValue number;
  if (const auto* real = std::get_if<double>(&value)) {
    number = otlp::NumberValue::of(*real);
  } else if (const auto* integer = std::get_if<int64_t>(&value)) {
    number = otlp::NumberValue::of(*integer);
  } else {
    ++left_out_;
    return;
  }
  otlp::Metric& metric = metric_of(place, name, type);
  auto& data = type == Type::sum ? metric.sum.edit() : metric.gauge.edit();
  otlp::NumberDataPoint& added = builder_.append(data.points);
  added.attributes = place.attributes;
  added.time_unix_nano = time_ns;
  added.start_time_unix_nano = place.start_ns;
  added.value = number;
}

bool MetricWriter::add_distribution(const Place& place, const Point& point, uint64_t time_ns) {
  const Point::Field* count = point.find("count");
  const Point::Field* sum = point.find("sum");
  if (count == nullptr || sum == nullptr) return false;
  Distribution distribution{.time_ns = time_ns, .start_ns = place.start_ns};
  for (const Point::Field& field : point.fields) {
    if (field.key == "start_time") continue;
    const auto number = number_of(field.value);
    if (!number) return false;
    if (field.key == "count") {
      distribution.count = *number;
    } else if (field.key == "sum") {
      distribution.sum = *number;
    } else if (const auto bound = bound_of(field.key)) {
      distribution.buckets.emplace_back(*bound, *number);
    } else {
      return false;
    }
  }
  write(place, point.measurement, distribution);
  return true;
}

// In the second form of Telegraf's output each bucket, each quantile, and count with sum are lines
// of their own.
bool MetricWriter::add_line_of_distribution(const Place& place, const Point& point,
                                            uint64_t time_ns) {
  const Point::Tag* upper = point.find_tag("le");
  const Point::Tag* quantile = point.find_tag("quantile");
  std::string_view name = point.fields.front().key;
  const auto value = number_of(point.fields.front().value);
  const auto bound = upper      ? bound_of(upper->value)
                     : quantile ? bound_of(quantile->value)
                                : std::nullopt;
  std::optional<double> count;
  std::optional<double> sum;
  if (upper != nullptr && name.ends_with("_bucket")) name.remove_suffix(7);
  if (upper == nullptr && quantile == nullptr) {
    if (point.fields.size() != 2) return false;
    for (const Point::Field& field : point.fields) {
      if (field.key.ends_with("_count")) {
        count = number_of(field.value);
        name = field.key.substr(0, field.key.size() - 6);
      } else if (field.key.ends_with("_sum")) {
        sum = number_of(field.value);
      }
    }
    if (!count || !sum || point.find(fmt::format("{}_sum", name)) == nullptr) return false;
  } else if (point.fields.size() != 1 || !bound || !value) {
    return false;
  }
  std::string key = place.key;
  append_part(key, name);
  append_part(key, std::to_string(time_ns));
  for (const otlp::KeyValue& each : place.attributes) {
    append_part(key, each.key);
    append_part(key, each.value.as_text());
  }
  Waiting& waiting = waiting_[key];
  if (waiting.name.empty()) {
    waiting.place = place;
    waiting.name = name;
    waiting.distribution.time_ns = time_ns;
  }
  if (upper != nullptr) waiting.distribution.buckets.emplace_back(*bound, *value);
  if (quantile != nullptr) waiting.distribution.quantiles.emplace_back(*bound, *value);
  if (count) waiting.distribution.count = *count;
  if (sum) waiting.distribution.sum = *sum;
  return true;
}

void MetricWriter::write(const Place& place, std::string_view name, Distribution& distribution) {
  std::ranges::sort(distribution.buckets, RisingNumbers());
  // No bucket can exceed the total count, so larger numbers must be the values of quantiles.
  const bool has_values = std::ranges::any_of(
      distribution.buckets, [&](const auto& bucket) { return bucket.second > distribution.count; });
  if (has_values && distribution.count > 0) distribution.quantiles.swap(distribution.buckets);
  const auto fill = [&](auto& point) {
    point.attributes = place.attributes;
    point.time_unix_nano = distribution.time_ns;
    point.start_time_unix_nano = distribution.start_ns;
    point.count = whole(distribution.count);
    point.sum = distribution.sum;
  };
  if (!distribution.quantiles.empty()) {
    auto& point = builder_.append(metric_of(place, name, Type::summary).summary.edit().points);
    fill(point);
    for (const auto& [quantile, value] : distribution.quantiles) {
      auto& added = builder_.append(point.quantile_values);
      added.quantile = quantile;
      added.value = value;
    }
    return;
  }
  auto& point = builder_.append(metric_of(place, name, Type::histogram).histogram.edit().points);
  fill(point);
  uint64_t below = 0;
  for (const auto& [bound, cumulative] : distribution.buckets) {
    if (std::isinf(bound)) continue;
    const uint64_t count = std::max(below, whole(cumulative));
    point.explicit_bounds.push_back(scratch(), bound);
    point.bucket_counts.push_back(scratch(), count - below);
    below = count;
  }
  point.count = std::max(point.count, below);
  point.bucket_counts.push_back(scratch(), point.count - below);
}

void MetricWriter::add(const Point& point, uint64_t time_ns) {
  size_t bytes_each = point.measurement.size();
  constexpr size_t tag_bytes_min = 16;
  for (const Point::Tag& tag : point.tags)
    bytes_each += std::max(tag.key.size() + tag.value.size(), tag_bytes_min);
  // Two fields count as one item, since fields are half as long as the items of other formats.
  budget_.add_items((point.fields.size() + 1) / 2);
  for (size_t i = 0; i < point.fields.size(); ++i) {
    if (!budget_.add_repeated(bytes_each)) return;
  }
  const Place place = place_of(point);
  const bool is_prometheus = point.measurement == "prometheus";
  const Point::Tag* statsd_type = point.find_tag("metric_type");
  const bool is_timing = !is_prometheus && statsd_type != nullptr && statsd_type->value == "timing";
  if (is_prometheus ? add_line_of_distribution(place, point, time_ns)
                    : !is_timing && add_distribution(place, point, time_ns))
    return;
  for (const Point::Field& field : point.fields) {
    if (field.key == "start_time") continue;
    const bool is_counter = field.key == "counter";
    if (!is_prometheus && !is_timing && (is_counter || field.key == "gauge")) {
      add_number(place, point.measurement, is_counter ? Type::sum : Type::gauge, field.value,
                 time_ns);
    } else if (is_prometheus && point.fields.size() == 1) {
      add_number(place, field.key, Type::gauge, field.value, time_ns);
    } else {
      add_number(place, fmt::format("{}_{}", point.measurement, field.key), Type::gauge,
                 field.value, time_ns);
    }
  }
}

Result<otlp::Part> MetricWriter::build() {
  TRY(budget_.check());
  for (auto& [key, waiting] : waiting_) write(waiting.place, waiting.name, waiting.distribution);
  waiting_.clear();
  return builder_.build();
}

}  // namespace alloy::otelcol::receiver_influxdb
