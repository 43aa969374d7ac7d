// Editors that turn metrics into others.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "ottl/function.h"

namespace alloy::ottl {
namespace {

using otlp::Exemplar;
using otlp::ExponentialHistogramDataPoint;
using otlp::Gauge;
using otlp::HistogramDataPoint;
using otlp::Lazy;
using otlp::Metric;
using otlp::NumberDataPoint;
using otlp::NumberValue;
using otlp::Sum;
using otlp::SummaryDataPoint;
using otlp::Temporality;

constexpr uint8_t of_metrics = only(Level::metric);

std::optional<Temporality> temporality_named(std::string_view name) {
  if (name == "delta") return Temporality::delta;
  if (name == "cumulative") return Temporality::cumulative;
  return std::nullopt;
}

Result<std::shared_ptr<const void>> check_temporality(const Call& call) {
  const std::string_view name = call.literal_text(0);
  if (temporality_named(name)) return nullptr;
  return fail(fmt::format("unknown aggregation temporality: {}", name));
}

Result<Value> convert_sum_to_gauge(const Call&, Context& context) {
  const Lazy<Metric>& metric = context.metric();
  if (!metric.read().sum.exists()) return unchanged();
  Metric& changed = metric.edit();
  const otlp::Messages<NumberDataPoint> points = changed.sum.read().points;
  changed.sum = Lazy<Sum>(context.scratch);
  changed.gauge = Lazy<Gauge>::create(context.scratch);
  changed.gauge.edit().points = points;
  return Value();
}

Result<Value> convert_gauge_to_sum(const Call& call, Context& context) {
  const Lazy<Metric>& metric = context.metric();
  if (!metric.read().gauge.exists()) return unchanged();
  Metric& changed = metric.edit();
  const otlp::Messages<NumberDataPoint> points = changed.gauge.read().points;
  changed.gauge = Lazy<Gauge>(context.scratch);
  changed.sum = Lazy<Sum>::create(context.scratch);
  Sum& sum = changed.sum.edit();
  sum.points = points;
  sum.temporality = *temporality_named(call.literal_text(0));
  sum.is_monotonic = call.literal_boolean(1);
  return Value();
}

// Starts a new metric, named like `from` plus the suffix, to be appended to the others.
Metric& start_metric(const Metric& from, std::string_view suffix, Context& context,
                     Lazy<Metric>& made) {
  made = Lazy<Metric>::create(context.scratch);
  Metric& metric = made.edit();
  metric.name = context.scratch.keep(std::string_view(fmt::format("{}{}", from.name, suffix)));
  metric.description = from.description;
  metric.unit = from.unit;
  return metric;
}

template <class Point>
NumberDataPoint& add_point(otlp::Messages<NumberDataPoint>& points, const Point& from,
                           NumberValue value, Scratch& scratch) {
  const auto& added = points.push_back(scratch, Lazy<NumberDataPoint>::create(scratch));
  NumberDataPoint& point = added.edit();
  point.attributes =
      AnyValue::of(const_cast<Attributes&>(from.attributes)).deep_copy(scratch).as_map();
  point.start_time_unix_nano = from.start_time_unix_nano;
  point.time_unix_nano = from.time_unix_nano;
  point.value = value;
  return point;
}

// Calls `each(point)` for all points that have a count and a sum; false if they have none.
template <class Each>
bool for_each_counted(const Metric& metric, Temporality& temporality, const Each& each) {
  const auto all = [&](const auto& data) {
    temporality = data.read().temporality;
    for (const auto& point : data.read().points) each(point.read());
  };
  if (metric.histogram.exists()) {
    all(metric.histogram);
  } else if (metric.exponential_histogram.exists()) {
    all(metric.exponential_histogram);
  } else if (metric.summary.exists()) {
    all(metric.summary);
    temporality = Temporality::cumulative;  // Summaries are always cumulative.
  } else {
    return false;
  }
  return true;
}

std::optional<double> sum_of(const SummaryDataPoint& point) { return point.sum; }
std::optional<double> sum_of(const auto& point) { return point.sum; }

template <class ValueOf>
Result<Value> extract(const Call& call, std::string_view suffix, std::string_view unit,
                      Context& context, const ValueOf& value_of) {
  const Metric& from = context.metric().read();
  otlp::Messages<NumberDataPoint> points;
  Temporality temporality = Temporality::unspecified;
  const bool has_any = for_each_counted(from, temporality, [&](const auto& point) {
    if (const std::optional<NumberValue> value = value_of(point)) {
      add_point(points, point, *value, context.scratch);
    }
  });
  if (!has_any) return fail("the metric is no histogram and no summary");
  if (points.empty()) return unchanged();
  Lazy<Metric> made;
  Metric& metric = start_metric(from, call.literal_text(1, suffix), context, made);
  if (!unit.empty()) metric.unit = unit;
  metric.sum = Lazy<Sum>::create(context.scratch);
  metric.sum.edit() = {.points = points,
                       .temporality = temporality,
                       .is_monotonic = call.literal_boolean(0),
                       .unknown = {}};
  context.add_metric(made);
  return Value();
}

Result<Value> extract_sum_metric(const Call& call, Context& context) {
  return extract(call, "_sum", "", context, [](const auto& point) -> std::optional<NumberValue> {
    const std::optional<double> sum = sum_of(point);
    return sum ? std::optional(NumberValue::of(*sum)) : std::nullopt;
  });
}

Result<Value> extract_count_metric(const Call& call, Context& context) {
  return extract(call, "_count", "1", context, [](const auto& point) -> std::optional<NumberValue> {
    return NumberValue::of(static_cast<int64_t>(point.count));
  });
}

// All points of a summary become points of one metric, though this runs for each of them.
Result<Value> convert_summary(const Call& call, std::string_view suffix, NumberValue value,
                              const SummaryDataPoint& point, Context& context) {
  const Metric& from = context.metric().read();
  const Temporality temporality = *temporality_named(call.literal_text(0));
  const std::string name = fmt::format("{}{}", from.name, call.literal_text(2, suffix));
  const auto& metrics = context.scope_metrics->read().items;
  // The metric made for earlier points is among the last ones. A longer search, or a huge name,
  // would cost time for each point, so a new metric is made and charged instead.
  const uint32_t searched = name.size() <= 4096 ? std::min<uint32_t>(metrics.size(), 32) : 0;
  for (uint32_t i = std::max(context.metric_index + 1, metrics.size() - searched);
       i < metrics.size(); ++i) {
    const Metric& known = metrics[i].read();
    if (known.name != name || !known.sum.exists()) continue;
    if (known.sum.read().temporality != temporality) continue;
    add_point(metrics[i].edit().sum.edit().points, point, value, context.scratch);
    return Value();
  }
  Lazy<Metric> made;
  Metric& metric = start_metric(from, call.literal_text(2, suffix), context, made);
  metric.sum = Lazy<Sum>::create(context.scratch);
  Sum& sum = metric.sum.edit();
  sum.temporality = temporality;
  sum.is_monotonic = call.literal_boolean(1);
  add_point(sum.points, point, value, context.scratch);
  context.add_metric(made);
  return Value();
}

Result<Value> convert_summary_sum(const Call& call, Context& context) {
  const auto* point = context.point.as<SummaryDataPoint>();
  if (point == nullptr) return unchanged();
  return convert_summary(call, "_sum", NumberValue::of(point->read().sum), point->read(), context);
}

Result<Value> convert_summary_count(const Call& call, Context& context) {
  const auto* point = context.point.as<SummaryDataPoint>();
  if (point == nullptr) return unchanged();
  return convert_summary(call, "_count", NumberValue::of(static_cast<int64_t>(point->read().count)),
                         point->read(), context);
}

Result<Value> convert_summary_quantiles(const Call& call, Context& context) {
  const Metric& from = context.metric().read();
  if (!from.summary.exists()) return unchanged();
  const std::string_view key = call.literal_text(0, "quantile");
  Lazy<Metric> made;
  Metric& metric = start_metric(from, call.literal_text(1, ".quantiles"), context, made);
  metric.gauge = Lazy<Gauge>::create(context.scratch);
  constexpr size_t made_bytes_max = 64 << 20;
  const size_t bytes_before = context.scratch.bytes();
  for (const auto& summary : from.summary.read().points) {
    for (const auto& quantile : summary.read().quantile_values) {
      if (context.scratch.bytes() - bytes_before > made_bytes_max)
        return fail(fmt::format("the points would take more than {} bytes", made_bytes_max));
      NumberDataPoint& point = add_point(metric.gauge.edit().points, summary.read(),
                                         NumberValue::of(quantile.read().value), context.scratch);
      point.attributes.set(context.scratch, key, AnyValue::real(quantile.read().quantile));
    }
  }
  context.add_metric(made);
  return Value();
}

Result<Value> copy_metric(const Call& call, Context& context) {
  const Lazy<Metric> copy = context.metric().copy();
  Metric& metric = copy.edit();
  std::string_view Metric::* const members[] = {&Metric::name, &Metric::description, &Metric::unit};
  for (size_t i = 0; i < 3; ++i) {
    if (!call.has(i)) continue;
    TRY(metric.*members[i], call.text(i, context));
  }
  context.add_metric(copy);
  return Value();
}

NumberValue scaled(NumberValue value, double by) {
  if (value.kind != NumberValue::Kind::integer) return NumberValue::of(value.as_real() * by);
  const double product = value.as_real() * by;
  if (!(std::abs(product) < 0x1p63)) return NumberValue::of(product);
  return NumberValue::of(static_cast<int64_t>(product));
}

void scale(HistogramDataPoint& point, double by) {
  for (std::optional<double>* each : {&point.sum, &point.min, &point.max}) {
    if (*each) **each *= by;
  }
  for (double& bound : point.explicit_bounds) bound *= by;
  for (const Lazy<Exemplar>& exemplar : point.exemplars) {
    exemplar.edit().value = scaled(exemplar.read().value, by);
  }
}

void scale(SummaryDataPoint& point, double by) {
  point.sum *= by;
  for (const auto& quantile : point.quantile_values) quantile.edit().value *= by;
}

void scale(NumberDataPoint& point, double by) { point.value = scaled(point.value, by); }

Result<Value> scale_metric(const Call& call, Context& context) {
  const Lazy<Metric>& metric = context.metric();
  if (metric.read().exponential_histogram.exists()) {
    return fail("exponential histograms can't be scaled");
  }
  if (otlp::type_of(metric.read()) == otlp::MetricType::none) {
    return fail("a metric without a type can't be scaled");
  }
  std::optional<std::string_view> unit;
  if (call.has(1)) {
    TRY(unit, call.text(1, context));
  }
  const double by = call.literal_real(0);
  otlp::visit_data(metric.read(), [by](const auto& data) {
    for (const auto& point : data.read().points) {
      if constexpr (requires { scale(point.edit(), by); }) scale(point.edit(), by);
    }
  });
  if (unit) metric.edit().unit = *unit;
  return Value();
}

}  // namespace

std::span<const Function> metric_editors() {
  static constexpr uint8_t of_points = only(Level::datapoint);
  static constexpr std::string_view of_summary =
      "string_agg_temp:\"text\" monotonic:\"bool\" suffix?:\"text\"";
  static constexpr Function functions[] = {
      {"convert_sum_to_gauge", "", convert_sum_to_gauge, nullptr, of_metrics},
      {"convert_gauge_to_sum", "string_agg_temp:\"text\" monotonic:\"bool\"", convert_gauge_to_sum,
       check_temporality, of_metrics},
      {"extract_sum_metric", "monotonic:\"bool\" suffix?:\"text\"", extract_sum_metric, nullptr,
       of_metrics},
      {"extract_count_metric", "monotonic:\"bool\" suffix?:\"text\"", extract_count_metric, nullptr,
       of_metrics},
      {"convert_summary_sum_val_to_sum", of_summary, convert_summary_sum, check_temporality,
       of_points},
      {"convert_summary_count_val_to_sum", of_summary, convert_summary_count, check_temporality,
       of_points},
      {"convert_summary_quantile_val_to_gauge", "attribute_key?:\"text\" suffix?:\"text\"",
       convert_summary_quantiles, nullptr, of_metrics},
      {"copy_metric", "name?:text description?:text unit?:text", copy_metric, nullptr, of_metrics},
      {"scale_metric", "factor:\"real\" unit?:text", scale_metric, nullptr, of_metrics}};
  return functions;
}

}  // namespace alloy::ottl
