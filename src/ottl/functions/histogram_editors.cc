// Editors that work on the distribution within histograms.
#include <algorithm>
#include <cmath>
#include <numbers>
#include <random>

#include <fmt/format.h>

#include "ottl/function.h"

namespace alloy::ottl {
namespace {

using otlp::ExponentialBuckets;
using otlp::ExponentialHistogram;
using otlp::ExponentialHistogramDataPoint;
using otlp::Gauge;
using otlp::Histogram;
using otlp::HistogramDataPoint;
using otlp::Lazy;
using otlp::List;
using otlp::Metric;
using otlp::NumberDataPoint;
using otlp::NumberValue;

// The number of values between two bounds.
struct Bucket {
  double lower = 0;
  double upper = 0;
  uint64_t count = 0;
};

// Returns the buckets in rising order, with min and max as outer bounds if they are known.
std::vector<Bucket> buckets_of(const ExponentialHistogramDataPoint& point) {
  const auto bound = [&](int64_t index) {
    return std::exp2(std::ldexp(static_cast<double>(index), -point.scale));
  };
  std::vector<Bucket> buckets;
  const ExponentialBuckets& negative = point.negative.read();
  for (uint32_t i = negative.bucket_counts.size(); i-- > 0;) {
    const int64_t index = int64_t{negative.offset} + i;
    buckets.push_back({-bound(index + 1), -bound(index), negative.bucket_counts[i]});
  }
  buckets.push_back({-point.zero_threshold, point.zero_threshold, point.zero_count});
  const ExponentialBuckets& positive = point.positive.read();
  for (uint32_t i = 0; i < positive.bucket_counts.size(); ++i) {
    const int64_t index = int64_t{positive.offset} + i;
    buckets.push_back({bound(index), bound(index + 1), positive.bucket_counts[i]});
  }
  for (Bucket& bucket : buckets) {
    if (point.min) bucket.lower = std::max(bucket.lower, std::min(*point.min, bucket.upper));
    if (point.max) bucket.upper = std::max(bucket.lower, std::min(*point.max, bucket.upper));
  }
  return buckets;
}

// How many values are at or below a percentile.
uint64_t rank_of(double percentile, uint64_t count) {
  return static_cast<uint64_t>(std::ceil(static_cast<double>(count) * (percentile / 100)));
}

// Interpolates linearly in the percentile's bucket. Returns nothing if the point lacks the data.
Result<std::optional<double>> percentile_of(const HistogramDataPoint& point, double percentile) {
  const List<uint64_t>& counts = point.bucket_counts;
  const List<double>& bounds = point.explicit_bounds;
  if (point.count == 0 || counts.empty()) return std::nullopt;
  if (counts.size() != bounds.size() + 1) {
    return fail(
        fmt::format("a histogram with {} bounds has {} buckets", bounds.size(), counts.size()));
  }
  const uint64_t rank = rank_of(percentile, point.count);
  uint64_t before = 0;
  uint32_t index = 0;
  while (index < counts.size() && before + counts[index] < rank) before += counts[index++];
  if (index == counts.size()) return fail("the buckets have fewer values than the histogram");
  double lower = 0;
  double upper = 0;
  if (bounds.empty()) {
    if (!point.min || !point.max) return std::nullopt;
    lower = *point.min;
    upper = *point.max;
  } else if (index == 0) {
    upper = bounds[0];
    if (point.min && *point.min < upper) {
      lower = *point.min;
    } else if (upper < 0) {
      return upper;
    }
  } else {
    lower = bounds[index - 1];
    if (index == bounds.size() && (!point.max || *point.max <= lower)) return lower;
    upper = index == bounds.size() ? *point.max : bounds[index];
  }
  const double part = static_cast<double>(rank - before) / static_cast<double>(counts[index]);
  return lower + part * (upper - lower);
}

// A bound of exponential buckets (opentelemetry.io/docs/specs/otel/metrics/data-model).
double exponential_bound(int64_t index, int32_t scale) {
  if (scale <= 0) return std::exp2(std::ldexp(static_cast<double>(index), -scale));
  return std::exp(static_cast<double>(index) * std::ldexp(std::numbers::ln2, -scale));
}

// Interpolates logarithmically between the bounds of an exponential bucket.
double between(double lower, double upper, double part) {
  const double low = std::log2(lower);
  return std::exp2(low + (std::log2(upper) - low) * part);
}

Result<std::optional<double>> percentile_of(const ExponentialHistogramDataPoint& point,
                                            double percentile) {
  const ExponentialBuckets& negative = point.negative.read();
  const ExponentialBuckets& positive = point.positive.read();
  const bool has_negative = !negative.bucket_counts.empty();
  const bool has_positive = !positive.bucket_counts.empty();
  if (point.count == 0 || (!has_negative && !has_positive && point.zero_count == 0)) {
    return std::nullopt;
  }
  const uint64_t rank = rank_of(percentile, point.count);
  uint64_t before = 0;
  // Tells whether the next bucket has the percentile, and how far into it.
  double part = 0;
  const auto has = [&](uint64_t count) {
    if (before + count >= rank) {
      part = static_cast<double>(rank - before) / static_cast<double>(count);
      return true;
    }
    before += count;
    return false;
  };
  for (uint32_t i = negative.bucket_counts.size(); i-- > 0;) {
    if (!has(negative.bucket_counts[i])) continue;
    const int64_t index = int64_t{negative.offset} + i;
    return -between(exponential_bound(index, point.scale),
                    exponential_bound(index + 1, point.scale), 1 - part);
  }
  if (has(point.zero_count)) {
    const double lower = has_positive && !has_negative ? 0 : -point.zero_threshold;
    const double upper = has_negative && !has_positive ? 0 : point.zero_threshold;
    return lower + part * (upper - lower);
  }
  for (uint32_t i = 0; i < positive.bucket_counts.size(); ++i) {
    if (!has(positive.bucket_counts[i])) continue;
    const int64_t index = int64_t{positive.offset} + i;
    return between(exponential_bound(index, point.scale), exponential_bound(index + 1, point.scale),
                   part);
  }
  return fail("the buckets have fewer values than the histogram");
}

Result<Value> extract_percentile_metric(const Call& call, Context& context) {
  const Metric& from = context.metric().read();
  const double percentile = call.literal_real(0);
  otlp::Messages<NumberDataPoint> points;
  const auto add_all = [&](const auto& data) -> Result<> {
    for (const auto& each : data.read().points) {
      const auto& point = each.read();
      TRY(const std::optional<double> value, percentile_of(point, percentile));
      if (!value) continue;
      const auto& added =
          points.push_back(context.scratch, Lazy<NumberDataPoint>::create(context.scratch));
      NumberDataPoint& number = added.edit();
      number.attributes = AnyValue::of(const_cast<Attributes&>(point.attributes))
                              .deep_copy(context.scratch)
                              .as_map();
      number.start_time_unix_nano = point.start_time_unix_nano;
      number.time_unix_nano = point.time_unix_nano;
      number.value = NumberValue::of(*value);
    }
    return {};
  };
  if (from.histogram.exists()) {
    TRY(add_all(from.histogram));
  } else if (from.exponential_histogram.exists()) {
    TRY(add_all(from.exponential_histogram));
  } else {
    return unchanged();
  }
  if (points.empty()) return unchanged();
  const Lazy<Metric> made = Lazy<Metric>::create(context.scratch);
  Metric& metric = made.edit();
  const std::string suffix = fmt::format("_p{}", percentile);
  metric.name = context.scratch.keep(
      std::string_view(fmt::format("{}{}", from.name, call.literal_text(1, suffix))));
  const std::string description = from.description.empty()
                                      ? fmt::format("p{}", percentile)
                                      : fmt::format("{} (p{})", from.description, percentile);
  metric.description = context.scratch.keep(std::string_view(description));
  metric.unit = from.unit;
  metric.gauge = Lazy<Gauge>::create(context.scratch);
  metric.gauge.edit().points = points;
  context.add_metric(made);
  return Value();
}

Result<std::shared_ptr<const void>> check_percentile(const Call& call) {
  const double percentile = call.literal_real(0);
  if (percentile > 0 && percentile < 100) return nullptr;
  return fail(
      fmt::format("percentile must be greater than 0 and less than 100, got {}", percentile));
}

// Spreads the values of exponential buckets over the bounds that are asked for.
class Spreader {
 public:
  Spreader(std::vector<double> bounds, std::string_view method)
      : bounds_(std::move(bounds)), method_(method), counts_(bounds_.size() + 1) {}

  void add(const Bucket& bucket) {
    if (method_ == "upper" || bucket.lower == bucket.upper) {
      counts_[place_of(bucket.upper)] += bucket.count;
    } else if (method_ == "midpoint") {
      counts_[place_of((bucket.lower + bucket.upper) / 2)] += bucket.count;
    } else {
      spread(bucket);
    }
  }
  const std::vector<uint64_t>& counts() const { return counts_; }

 private:
  size_t place_of(double value) const {
    return static_cast<size_t>(std::ranges::lower_bound(bounds_, value) - bounds_.begin());
  }

  // Distributes a bucket's count over the new buckets by overlap; "random" shifts the edges
  // randomly. The last bucket gets the rounding remainder, so that nothing is lost.
  void spread(const Bucket& bucket) {
    const size_t first = place_of(bucket.lower);
    const size_t last = place_of(bucket.upper);
    uint64_t given = 0;
    for (size_t place = first; place < last; ++place) {
      const double part = (bounds_[place] - bucket.lower) / (bucket.upper - bucket.lower);
      double until = std::clamp(part, 0.0, 1.0) * static_cast<double>(bucket.count);
      if (method_ == "random") until += std::uniform_real_distribution(-0.5, 0.5)(random_);
      // `until` is NaN for a bucket of infinite width, and a double can't hold every count.
      until = std::round(until);
      uint64_t total = given;
      if (until >= static_cast<double>(bucket.count))
        total = bucket.count;
      else if (until > 0)
        total = std::max(given, static_cast<uint64_t>(until));
      counts_[place] += total - given;
      given = total;
    }
    counts_[last] += bucket.count - given;
  }

  std::vector<double> bounds_;
  std::string_view method_;
  std::vector<uint64_t> counts_;
  std::minstd_rand random_{std::random_device{}()};
};

Result<Value> convert_exponential(const Call& call, Context& context) {
  const Lazy<Metric>& metric = context.metric();
  if (!metric.read().exponential_histogram.exists()) return unchanged();
  const std::vector<double> bounds = call.literal_reals(1);
  const ExponentialHistogram& from = metric.read().exponential_histogram.read();
  const Lazy<Histogram> made = Lazy<Histogram>::create(context.scratch);
  Histogram& histogram = made.edit();
  histogram.temporality = from.temporality;
  for (const auto& each : from.points) {
    const ExponentialHistogramDataPoint& point = each.read();
    Spreader spreader(bounds, call.literal_text(0));
    for (const Bucket& bucket : buckets_of(point)) spreader.add(bucket);
    HistogramDataPoint converted{.start_time_unix_nano = point.start_time_unix_nano,
                                 .time_unix_nano = point.time_unix_nano,
                                 .count = point.count,
                                 .sum = point.sum,
                                 .bucket_counts = {},
                                 .explicit_bounds = {},
                                 .exemplars = point.exemplars,
                                 .attributes = point.attributes,
                                 .flags = point.flags,
                                 .min = point.min,
                                 .max = point.max,
                                 .unknown = {}};
    for (const double bound : bounds) converted.explicit_bounds.push_back(context.scratch, bound);
    for (const uint64_t count : spreader.counts()) {
      converted.bucket_counts.push_back(context.scratch, count);
    }
    const auto& added = histogram.points.push_back(
        context.scratch, Lazy<HistogramDataPoint>::create(context.scratch));
    added.edit() = converted;
  }
  Metric& changed = metric.edit();
  changed.exponential_histogram = Lazy<ExponentialHistogram>(context.scratch);
  changed.histogram = made;
  return Value();
}

Result<std::shared_ptr<const void>> check_exponential(const Call& call) {
  const std::string_view method = call.literal_text(0);
  if (method != "upper" && method != "midpoint" && method != "random" && method != "uniform") {
    return fail(
        fmt::format("invalid conversion function: {}, must be one of [upper, midpoint, "
                    "random, uniform]",
                    method));
  }
  const std::vector<double> bounds = call.literal_reals(1);
  if (bounds.empty()) return fail("explicit bounds cannot be empty");
  if (!std::ranges::is_sorted(bounds)) return fail("explicit bounds must rise");
  return nullptr;
}

// The bucket below the bound joins the one above it.
Value remove_bound(const Lazy<HistogramDataPoint>& point, double bound) {
  constexpr double rounding_error = 1e-12;
  const List<double>& bounds = point.read().explicit_bounds;
  const auto* found = std::ranges::find_if(
      bounds, [&](double each) { return std::abs(each - bound) < rounding_error; });
  if (found == bounds.end()) return unchanged();
  const auto index = static_cast<uint32_t>(found - bounds.begin());
  HistogramDataPoint& changed = point.edit();
  changed.bucket_counts[index + 1] += changed.bucket_counts[index];
  changed.bucket_counts.erase_at(index);
  changed.explicit_bounds.erase_at(index);
  return {};
}

// Joins runs of equally many buckets, as few as the limit allows. The last run may be shorter.
Value limit_bucket_count(const Lazy<HistogramDataPoint>& point, double buckets_max) {
  const uint32_t size = point.read().bucket_counts.size();
  const List<double>& old_bounds = point.read().explicit_bounds;
  const auto is_out_of_order = [](double left, double right) { return !(left < right); };
  if (size <= buckets_max ||
      std::ranges::adjacent_find(old_bounds, is_out_of_order) != old_bounds.end()) {
    return unchanged();
  }
  const auto run = static_cast<uint32_t>(std::ceil(size / buckets_max));
  List<double>& bounds = point.edit().explicit_bounds;
  List<uint64_t>& counts = point.edit().bucket_counts;
  for (uint32_t i = 1; i < size; ++i) {
    const bool begins_run = i % run == 0;
    if (begins_run) bounds[i / run - 1] = bounds[i - 1];
    counts[i / run] = counts[i] + (begins_run ? 0 : counts[i / run]);
  }
  counts.resize_down((size - 1) / run + 1);
  bounds.resize_down((size - 1) / run);
  return {};
}

Result<> check_bucket_limit(double limit) {
  if (limit >= 1 && limit == std::floor(limit)) return {};
  return fail(fmt::format(
      "target_value must be a positive integer when method is \"limit_buckets\", got {}", limit));
}

Result<Value> merge_histogram_buckets(const Call& call, Context& context) {
  const auto* point = context.point.as<HistogramDataPoint>();
  if (point == nullptr) return unchanged();
  TRY(const Value target, call.as_real(0, context));
  if (target.is_nil()) return fail("target_value must not be nil");
  const bool is_limit = call.literal_text(1) == "limit_buckets";
  if (is_limit) TRY(check_bucket_limit(target.as_number()));
  const HistogramDataPoint& histogram = point->read();
  if (histogram.bucket_counts.size() != histogram.explicit_bounds.size() + 1) return unchanged();
  return is_limit ? limit_bucket_count(*point, target.as_number())
                  : remove_bound(*point, target.as_number());
}

Result<std::shared_ptr<const void>> check_merge(const Call& call) {
  const std::string_view method = call.literal_text(1, "remove_explicit_bound");
  if (method == "remove_explicit_bound") return nullptr;
  if (method != "limit_buckets") {
    return fail(
        fmt::format("invalid method {}, must be remove_explicit_bound or limit_buckets", method));
  }
  if (const auto target = call.constant_number(0)) TRY(check_bucket_limit(*target));
  return nullptr;
}

}  // namespace

std::span<const Function> histogram_editors() {
  static constexpr Function functions[] = {
      {"extract_percentile_metric", "percentile:\"real\" suffix?:\"text\"",
       extract_percentile_metric, check_percentile, only(Level::metric)},
      {"convert_exponential_histogram_to_histogram",
       "distribution_fn:\"text\" explicit_bounds:\"reals\"", convert_exponential, check_exponential,
       only(Level::metric)},
      {"merge_histogram_buckets", "target_value:number method?:\"text\"", merge_histogram_buckets,
       check_merge, only(Level::datapoint)}};
  return functions;
}

}  // namespace alloy::ottl
