// Editors that merge data points which differ in attributes only.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/formats/number_order.h"
#include "ottl/function.h"
#include "signals/otlp/merge_points.h"

namespace alloy::ottl {
namespace {

using otlp::ExponentialHistogramDataPoint;
using otlp::HistogramDataPoint;
using otlp::Lazy;
using otlp::NumberDataPoint;
using otlp::NumberValue;
using otlp::Temporality;

constexpr std::string_view methods[] = {"sum", "mean", "min", "max", "median", "count"};

// Returns the properties that must be equal, besides the attributes, for points to be merged.
std::string shape_of(const NumberDataPoint&) { return {}; }
std::string shape_of(const HistogramDataPoint& point) {
  std::string shape =
      fmt::format("{} {} {} ", point.min.has_value(), point.max.has_value(), point.flags);
  for (const double bound : point.explicit_bounds)
    fmt::format_to(std::back_inserter(shape), "{} ", bound);
  return shape;
}
std::string shape_of(const ExponentialHistogramDataPoint& point) {
  // Points with distant buckets aren't merged, since the result would need all buckets between.
  constexpr int32_t apart_max = 10'000;
  return fmt::format("{} {} {} {} {} {} {}", point.min.has_value(), point.max.has_value(),
                     point.flags, point.scale, point.zero_threshold,
                     point.positive.read().offset / apart_max,
                     point.negative.read().offset / apart_max);
}

// Deltas are merged only if they cover the same time.
template <class Point>
std::string group_of(const Point& point, Temporality temporality) {
  const AnyValue attributes = AnyValue::of(const_cast<Attributes&>(point.attributes));
  const uint64_t start = temporality == Temporality::delta ? point.start_time_unix_nano : 0;
  return fmt::format("{}\n{}\n{}\n{}", to_text(Value(attributes)), start, point.time_unix_nano,
                     shape_of(point));
}

template <class T>
T aggregate(std::vector<T> numbers, std::string_view method) {
  T sum = 0;
  if (method == "sum" || method == "mean") {
    for (const T number : numbers) {
      if constexpr (std::is_integral_v<T>) {
        sum = static_cast<T>(static_cast<uint64_t>(sum) + static_cast<uint64_t>(number));
      } else {
        sum += number;
      }
    }
    return method == "sum" ? sum : sum / static_cast<T>(numbers.size());
  }
  if constexpr (std::is_floating_point_v<T>) {
    std::ranges::sort(numbers, RisingNumbers());
  } else {
    std::ranges::sort(numbers);
  }
  if (method == "min") return numbers.front();
  if (method == "max") return numbers.back();
  if (method == "count") return static_cast<T>(numbers.size());
  const size_t middle = numbers.size() / 2;
  if (numbers.size() % 2 == 1) return numbers[middle];
  const T left = numbers[middle - 1];
  const T right = numbers[middle];
  if constexpr (std::is_integral_v<T>) {
    return left / 2 + right / 2 + (left % 2 + right % 2) / 2;
  } else {
    return left / 2 + right / 2;
  }
}

// The merge() functions return how many points they merged: all, unless scratch memory runs out.
size_t merge(NumberDataPoint& into, const std::vector<const NumberDataPoint*>& points,
             std::string_view method, Scratch&, size_t) {
  const bool are_whole = std::ranges::all_of(points, [](const NumberDataPoint* point) {
    return point->value.kind == NumberValue::Kind::integer;
  });
  if (are_whole) {
    std::vector<int64_t> numbers;
    for (const NumberDataPoint* point : points) numbers.push_back(point->value.integer);
    into.value = NumberValue::of(aggregate(std::move(numbers), method));
  } else {
    std::vector<double> numbers;
    for (const NumberDataPoint* point : points) numbers.push_back(point->value.as_real());
    into.value = NumberValue::of(aggregate(std::move(numbers), method));
  }
  return points.size();
}

// Histograms are always summed, whichever aggregation function was asked for.
template <class Point>
size_t merge(Point& into, const std::vector<const Point*>& points, std::string_view,
             Scratch& scratch, size_t scratch_max) {
  for (size_t i = 1; i < points.size(); ++i) {
    if (scratch.bytes() > scratch_max) return i;
    otlp::add_to(into, *points[i], scratch);
    for (const auto& exemplar : points[i]->exemplars) into.exemplars.push_back(scratch, exemplar);
  }
  return points.size();
}

constexpr size_t merged_bytes_max = size_t{64} << 20;

// Merges the points of the metric that have become equal.
Result<Value> merge_equal(const Call& call, Context& context) {
  bool is_whole = true;
  const std::string_view method = call.literal_text(0);
  otlp::visit_data(context.metric().read(), [&](const auto& data) {
    using Point = std::remove_cvref_t<decltype(data.read().points[0].read())>;
    if constexpr (!std::is_same_v<Point, otlp::SummaryDataPoint>) {
      std::map<std::string, size_t> places;
      std::vector<std::vector<const Lazy<Point>*>> groups;
      const otlp::Messages<Point>& points = data.read().points;
      const Temporality temporality = data.read().temporality;
      for (const Lazy<Point>& point : points) {
        const auto [found, is_new] =
            places.try_emplace(group_of(point.read(), temporality), groups.size());
        if (is_new) groups.emplace_back();
        groups[found->second].push_back(&point);
      }
      // Merging exponential buckets that lie far apart creates all between them, so memory is
      // limited.
      const size_t scratch_max = std::is_same_v<Point, ExponentialHistogramDataPoint>
                                     ? context.scratch.bytes() + merged_bytes_max
                                     : SIZE_MAX;
      otlp::Messages<Point> merged;
      for (const auto& group : groups) {
        std::vector<const Point*> members;
        std::ranges::transform(group, std::back_inserter(members),
                               [](const Lazy<Point>* point) { return &point->read(); });
        Point& first = group[0]->edit();
        for (const Point* point : members) {
          first.start_time_unix_nano =
              std::min(first.start_time_unix_nano, point->start_time_unix_nano);
        }
        const size_t count = merge(first, members, method, context.scratch, scratch_max);
        merged.push_back(context.scratch, *group[0]);
        for (size_t i = count; i < group.size(); ++i) merged.push_back(context.scratch, *group[i]);
        is_whole = is_whole && count == group.size();
      }
      data.edit().points = merged;
    }
  });
  if (!is_whole) return fail("the merged exponential histograms take more than 64 MiB");
  return Value();
}

Result<> check_metric(Context& context) {
  if (context.metric().read().summary.exists()) return fail("summaries can't be aggregated");
  return {};
}

template <class Edit>
void edit_attributes(Context& context, const Edit& edit) {
  otlp::visit_data(context.metric().read(), [&](const auto& data) {
    for (const auto& point : data.read().points) edit(point.edit().attributes);
  });
}

Result<Value> aggregate_on_attributes(const Call& call, Context& context) {
  TRY(check_metric(context));
  if (call.has(1)) {
    const std::vector<std::string_view> kept = call.literal_texts(1);
    edit_attributes(context, [&](Attributes& attributes) {
      attributes.erase_if([&](const otlp::KeyValue& pair) {
        return std::ranges::find(kept, pair.key) == kept.end();
      });
    });
  }
  return merge_equal(call, context);
}

Result<Value> aggregate_on_attribute_value(const Call& call, Context& context) {
  TRY(check_metric(context));
  const std::vector<std::string_view> values = call.literal_texts(2);
  edit_attributes(context, [&](Attributes& attributes) {
    AnyValue* value = attributes.find(call.literal_text(1));
    if (value == nullptr) return;
    // As in Grafana Alloy, a value that is not a string counts as an empty string.
    const std::string_view text = value->is(AnyKind::text) ? value->as_text() : "";
    if (std::ranges::find(values, text) == values.end()) return;
    *value = AnyValue::text(call.literal_text(3));
  });
  return merge_equal(call, context);
}

Result<std::shared_ptr<const void>> check_method(const Call& call) {
  const std::string_view method = call.literal_text(0);
  if (std::ranges::find(methods, method) != std::end(methods)) return nullptr;
  return fail(
      fmt::format("invalid aggregation function: '{}', valid options: sum, mean, min, max, "
                  "median, count",
                  method));
}

}  // namespace

std::span<const Function> aggregate_editors() {
  static constexpr Function functions[] = {
      {"aggregate_on_attributes", "aggregation_function:\"text\" attributes?:\"texts\"",
       aggregate_on_attributes, check_method, only(Level::metric)},
      {"aggregate_on_attribute_value",
       "aggregation_function:\"text\" attribute:\"text\" values:\"texts\" new_value:\"text\"",
       aggregate_on_attribute_value, check_method, only(Level::metric)}};
  return functions;
}

}  // namespace alloy::ottl
