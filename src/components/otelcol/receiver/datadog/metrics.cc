#include "components/otelcol/receiver/datadog/metrics.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

namespace alloy::otelcol::receiver_datadog {
namespace {

constexpr std::string_view scope_name =
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/datadogreceiver/internal/"
    "translator";

uint64_t to_nanoseconds(int64_t seconds) {
  constexpr int64_t seconds_max = 9'000'000'000;
  return seconds > 0 && seconds < seconds_max ? static_cast<uint64_t>(seconds) * 1'000'000'000 : 0;
}

// Datadog's agents sort values into buckets that grow by a factor of 1 + 2/128 each; bucket 1338
// begins at 1. Negative keys are negative values, key 0 is zero.
constexpr int64_t key_of_one = 1338;
constexpr int64_t key_max = 32767;
double sketch_bound(int64_t key) {
  // The formula is that of Datadog's agent, so that the bounds agree to the last digit.
  static const double keys_each = 1 / std::log(1 + 2.0 / 128);
  return std::exp(static_cast<double>(key - key_of_one) / keys_each);
}

// OpenTelemetry's scale 5 has 32 buckets per power of two, somewhat wider than Datadog's.
constexpr int histogram_scale = 5;
double histogram_bound(int64_t index) {
  static const double growth = std::ldexp(std::log(2.0), -histogram_scale);
  return std::exp(static_cast<double>(index) * growth);
}
int64_t first_bucket_of(double lower) {
  int exponent = 0;
  // A power of two is the inclusive upper bound of its bucket.
  if (std::frexp(lower, &exponent) == 0.5) return (int64_t{exponent - 1} << histogram_scale) - 1;
  return static_cast<int64_t>(
      std::floor(std::log(lower) * std::ldexp(1 / std::log(2.0), histogram_scale)));
}

using Buckets = std::map<int64_t, uint64_t>;

// Divides a sketch bucket's count among the histogram buckets that it overlaps, in proportion to
// the overlap. The rounding remainder goes to the one with the largest overlap.
void spread(int64_t key, uint64_t count, Buckets& buckets) {
  const double lower = sketch_bound(key);
  const double upper = sketch_bound(key + 1);
  uint64_t left = count;
  double widest = 0;
  int64_t widest_index = 0;
  for (int64_t index = first_bucket_of(lower); histogram_bound(index) < upper; ++index) {
    const double common =
        std::min(histogram_bound(index + 1), upper) - std::max(histogram_bound(index), lower);
    const double share = common / (upper - lower);
    if (share <= 0) continue;
    if (share > widest) {
      widest = share;
      widest_index = index;
    }
    const uint64_t part = std::min(left, static_cast<uint64_t>(share * static_cast<double>(count)));
    buckets[index] += part;
    left -= part;
  }
  if (widest > 0) buckets[widest_index] += left;
}

size_t width_of(const Buckets& buckets) {
  if (buckets.empty()) return 0;
  return static_cast<size_t>(buckets.rbegin()->first - buckets.begin()->first) + 1;
}

void fill_buckets(const Buckets& from, Scratch& scratch,
                  const otlp::Lazy<otlp::ExponentialBuckets>& to) {
  if (from.empty()) return;
  otlp::ExponentialBuckets& buckets = to.edit();
  const int64_t first = from.begin()->first;
  buckets.offset = static_cast<int32_t>(first);
  for (const auto& [index, count] : from) {
    while (buckets.bucket_counts.size() < static_cast<uint64_t>(index - first))
      buckets.bucket_counts.push_back(scratch, 0);
    buckets.bucket_counts.push_back(scratch, count);
  }
}

}  // namespace

uint64_t SeriesTimes::exchange(std::string_view series, uint64_t time_ns) {
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.steady();
  if (timeout_ > 0s && now - looked_at_ >= interval_) {
    std::erase_if(last_, [&](const auto& entry) { return now - entry.second.seen >= timeout_; });
    looked_at_ = now;
  }
  if (last_.size() >= series_max) last_.clear();
  Last& last = last_[std::hash<std::string_view>()(series)];
  last.seen = now;
  // A late point gets no start time, and doesn't become the start of others.
  if (time_ns < last.time_ns) return 0;
  if (time_ns > last.time_ns) last.start_ns = std::exchange(last.time_ns, time_ns);
  return last.start_ns;
}

MetricWriter::Series MetricWriter::series(std::string_view name, SeriesType type,
                                          const TagAttributes& attributes, int64_t interval) {
  Series made{.type = type, .attributes = attributes.item, .interval = interval, .key = {}};
  std::string key;
  append_key(attributes.resource, key);
  Builder::ScopeItems*& scope = scopes_[key];
  if (scope == nullptr) {
    Builder::ResourceItems& resource = builder_.add_resource();
    if (!attributes.resource.empty()) resource.resource.edit().attributes = attributes.resource;
    scope = &builder_.add_scope(resource);
    scope->scope.edit().name = scope_name;
    scope->scope.edit().version = version_;
  }
  (key += name) += '\0';
  key += static_cast<char>(type);
  otlp::Metric*& metric = metrics_[key];
  if (metric == nullptr) {
    metric = &builder_.add(*scope);
    metric->name = scratch().keep(name);
  }
  made.metric = metric;
  append_key(attributes.item, key);
  made.key = std::move(key);
  return made;
}

otlp::NumberDataPoint& MetricWriter::add_point(const Series& series, int64_t seconds) {
  const bool is_gauge = series.type == SeriesType::gauge;
  auto& data = is_gauge ? series.metric->gauge.edit() : series.metric->sum.edit();
  if (!is_gauge) data.temporality = otlp::Temporality::delta;
  otlp::NumberDataPoint& point = builder_.append(data.points);
  point.attributes = series.attributes;
  point.time_unix_nano = to_nanoseconds(seconds);
  point.start_time_unix_nano = times_.exchange(series.key, point.time_unix_nano);
  return point;
}

void MetricWriter::add(const Series& series, int64_t seconds, double value) {
  if (!budget_.add_items(1) || !repeat(series.key.size())) return;
  // A rate is per second, so the interval turns it into a count.
  if (series.type == SeriesType::rate && series.interval > 0)
    value *= static_cast<double>(series.interval);
  add_point(series, seconds).value = otlp::NumberValue::of(value);
}

void MetricWriter::add_status(const Series& series, int64_t seconds, int64_t value) {
  if (repeat(series.key.size())) add_point(series, seconds).value = otlp::NumberValue::of(value);
}

Result<> MetricWriter::add(const Series& series, const Sketch& sketch) {
  if (!budget_.add_items(1) || !repeat(series.key.size())) return budget_.check();
  Buckets positive;
  Buckets negative;
  uint64_t zeros = 0;
  for (uint32_t i = 0; i < std::min(sketch.keys.size(), sketch.counts.size()); ++i) {
    const int64_t key = sketch.keys[i];
    if (std::abs(key) >= key_max)
      return fail(fmt::format("a sketch has a bucket {}, which can't be", key), ErrorKind::invalid);
    if (key == 0) {
      zeros += sketch.counts[i];
    } else {
      spread(std::abs(key), sketch.counts[i], key < 0 ? negative : positive);
    }
  }
  // All buckets between the first and the last one are written out, into lists that grow.
  constexpr size_t bucket_bytes = 2 * sizeof(uint64_t);
  if (!repeat((width_of(positive) + width_of(negative)) * bucket_bytes)) return budget_.check();
  auto& data = series.metric->exponential_histogram.edit();
  data.temporality = otlp::Temporality::delta;
  otlp::ExponentialHistogramDataPoint& point = builder_.append(data.points);
  point.attributes = series.attributes;
  point.time_unix_nano = sketch.time_ns;
  point.start_time_unix_nano = times_.exchange(series.key, sketch.time_ns);
  point.count = sketch.count;
  point.sum = sketch.sum;
  point.min = sketch.min;
  point.max = sketch.max;
  point.scale = histogram_scale;
  point.zero_count = zeros;
  point.zero_threshold = sketch_bound(1);
  point.positive = otlp::Lazy<otlp::ExponentialBuckets>(scratch());
  point.negative = otlp::Lazy<otlp::ExponentialBuckets>(scratch());
  fill_buckets(positive, scratch(), point.positive);
  fill_buckets(negative, scratch(), point.negative);
  return {};
}

}  // namespace alloy::otelcol::receiver_datadog
