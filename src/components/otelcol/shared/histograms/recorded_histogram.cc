#include "components/otelcol/shared/histograms/recorded_histogram.h"

#include <algorithm>
#include <cmath>

namespace alloy::otelcol {
namespace {

// Returns the first bucket whose upper bound, (2^2^-scale)^(index + 1), isn't below the value.
int32_t index_of(double value, int32_t scale) {
  int exponent = 0;
  const double fraction = std::frexp(value, &exponent);  // The fraction is in [0.5, 1).
  if (fraction == 0.5) {  // A power of two is a bound itself, which logarithms would miss.
    const int64_t power = exponent - 1;
    return static_cast<int32_t>((scale >= 0 ? power << scale : ((power - 1) >> -scale) + 1) - 1);
  }
  if (scale <= 0) return (exponent - 1) >> -scale;
  return static_cast<int32_t>(std::floor(std::log(value) * std::ldexp(1 / std::log(2.0), scale)));
}

size_t width_of(const std::map<int32_t, uint64_t>& buckets) {
  if (buckets.empty()) return 0;
  return static_cast<size_t>(int64_t{buckets.rbegin()->first} - buckets.begin()->first + 1);
}

}  // namespace

void RecordedHistogram::record(const HistogramShape& shape, double value, uint64_t count) {
  if (count == 0 || !std::isfinite(value)) return;
  min_ = count_ == 0 ? value : std::min(min_, value);
  max_ = count_ == 0 ? value : std::max(max_, value);
  count_ += count;
  sum_ += value * static_cast<double>(count);
  if (shape.buckets_max > 0) {
    if (!exponential_) exponential_ = std::make_unique<Exponential>();
    exponential_->record(shape.buckets_max, value, count);
    return;
  }
  if (!explicit_counts_) explicit_counts_ = std::make_unique<uint64_t[]>(shape.bounds.size() + 1);
  const auto bound = std::ranges::lower_bound(shape.bounds, value);
  explicit_counts_[static_cast<size_t>(bound - shape.bounds.begin())] += count;
}

void RecordedHistogram::Exponential::record(int32_t buckets_max, double value, uint64_t count) {
  if (value == 0) {
    zeros += count;
    return;
  }
  Buckets& buckets = value > 0 ? positive : negative;
  buckets[index_of(std::abs(value), scale)] += count;
  const auto width_max = static_cast<size_t>(std::max(buckets_max, 2));
  while (width_of(buckets) > width_max) {  // Each round merges pairs of adjacent buckets.
    --scale;
    for (Buckets* each : {&positive, &negative}) {
      Buckets joined;
      for (const auto& [index, bucket_count] : *each) joined[index >> 1] += bucket_count;
      *each = std::move(joined);
    }
  }
}

size_t RecordedHistogram::exponential_bytes() const {
  constexpr size_t node_bytes = 48;
  if (!exponential_) return 0;
  return (exponential_->positive.size() + exponential_->negative.size()) * node_bytes;
}

size_t RecordedHistogram::point_bytes(const HistogramShape& shape) const {
  if (!exponential_) return shape.bounds.size() * (sizeof(double) + sizeof(uint64_t));
  return width_of(exponential_->positive) + width_of(exponential_->negative);
}

// An empty bucket takes one byte when it is encoded, and eight in a list.
otlp::Lazy<otlp::ExponentialBuckets> RecordedHistogram::message_of(const Buckets& buckets,
                                                                   Scratch& scratch) {
  if (buckets.empty()) return otlp::Lazy<otlp::ExponentialBuckets>(scratch);
  const size_t width = width_of(buckets);
  Scratch temporary(sizeof(otlp::ExponentialBuckets) + (width + 8) * sizeof(uint64_t));
  const auto message = otlp::Lazy<otlp::ExponentialBuckets>::create(temporary);
  const int32_t offset = message.edit().offset = buckets.begin()->first;
  auto& counts = message.edit().bucket_counts;
  counts.reserve(temporary, static_cast<uint32_t>(width));
  for (const auto& [index, count] : buckets) {
    while (offset + static_cast<int64_t>(counts.size()) < index) counts.push_back(temporary, 0);
    counts.push_back(temporary, count);
  }
  std::string encoded;
  message.append_to(encoded);
  return {scratch.keep(std::string_view(encoded)), scratch};
}

void RecordedHistogram::append_to(const otlp::Lazy<otlp::Metric>& metric,
                                  const HistogramShape& shape, otlp::Temporality temporality,
                                  const otlp::HistogramDataPoint& common, Scratch& scratch) const {
  if (shape.buckets_max <= 0) {
    otlp::Lazy<otlp::Histogram>& data = metric.edit().histogram;
    if (!data.exists()) data = otlp::Lazy<otlp::Histogram>::create(scratch);
    data.edit().temporality = temporality;
    const auto point = otlp::Lazy<otlp::HistogramDataPoint>::create(scratch);
    point.edit() = common;
    point.edit().count = count_;
    point.edit().sum = sum_;
    otlp::HistogramDataPoint& message = point.edit();
    const auto buckets = static_cast<uint32_t>(shape.bounds.size() + 1);
    message.explicit_bounds.reserve(scratch, buckets);
    message.bucket_counts.reserve(scratch, buckets);
    for (const double bound : shape.bounds) message.explicit_bounds.push_back(scratch, bound);
    for (size_t i = 0; explicit_counts_ && i < buckets; ++i)
      message.bucket_counts.push_back(scratch, explicit_counts_[i]);
    data.edit().points.push_back(scratch, point);
    return;
  }
  otlp::Lazy<otlp::ExponentialHistogram>& data = metric.edit().exponential_histogram;
  if (!data.exists()) data = otlp::Lazy<otlp::ExponentialHistogram>::create(scratch);
  data.edit().temporality = temporality;
  const auto point = otlp::Lazy<otlp::ExponentialHistogramDataPoint>::create(scratch);
  otlp::ExponentialHistogramDataPoint& message = point.edit();
  message.attributes = common.attributes;
  message.start_time_unix_nano = common.start_time_unix_nano;
  message.time_unix_nano = common.time_unix_nano;
  message.exemplars = common.exemplars;
  message.count = count_;
  message.sum = sum_;
  message.min = min_;
  message.max = max_;
  if (exponential_) {
    message.scale = exponential_->zeros == count_ ? 0 : exponential_->scale;
    message.zero_count = exponential_->zeros;
    message.positive = message_of(exponential_->positive, scratch);
    message.negative = message_of(exponential_->negative, scratch);
  }
  data.edit().points.push_back(scratch, point);
}

}  // namespace alloy::otelcol
