#include "components/otelcol/shared/histograms/recorded_histogram.h"

#include <doctest/doctest.h>

namespace alloy::otelcol {
namespace {

otlp::ExponentialHistogramDataPoint point_of(std::initializer_list<double> values, int32_t max,
                                             Scratch& scratch) {
  const HistogramShape shape{.bounds = {}, .buckets_max = max};
  RecordedHistogram histogram;
  for (const double value : values) histogram.record(shape, value);
  const auto metric = otlp::Lazy<otlp::Metric>::create(scratch);
  histogram.append_to(metric, shape, otlp::Temporality::delta, {}, scratch);
  return metric.read().exponential_histogram.read().points[0].read();
}

}  // namespace

TEST_CASE("exponential histograms join buckets until they are few enough") {
  Scratch scratch;
  const auto two = point_of({5, 30}, 8, scratch);
  CHECK(two.scale == 1);
  CHECK(two.positive.read().offset == 4);
  CHECK(two.positive.read().bucket_counts.size() == 6);
  CHECK(two.sum == 35);
  CHECK(point_of({2000}, 8, scratch).positive.read().offset == 11498458);
  CHECK(point_of({0.5}, 8, scratch).positive.read().offset == -1048577);
  const auto wide = point_of({1e-300, 1e300, -4, 0}, 4, scratch);
  CHECK(wide.positive.read().bucket_counts.size() <= 4);
  CHECK(wide.negative.read().bucket_counts.size() == 1);
  CHECK(wide.zero_count == 1);
  CHECK(wide.count == 4);
}

TEST_CASE("bounds of explicit histograms belong to the bucket below") {
  Scratch scratch;
  const HistogramShape shape{.bounds = {1, 10}, .buckets_max = 0};
  RecordedHistogram histogram;
  for (const double value : {0.5, 1.0, 1.5, 10.0, 11.0, 12.0}) histogram.record(shape, value);
  const auto metric = otlp::Lazy<otlp::Metric>::create(scratch);
  histogram.append_to(metric, shape, otlp::Temporality::cumulative, {}, scratch);
  const auto& point = metric.read().histogram.read().points[0].read();
  REQUIRE(point.bucket_counts.size() == 3);
  CHECK(point.bucket_counts[0] == 2);
  CHECK(point.bucket_counts[1] == 2);
  CHECK(point.bucket_counts[2] == 2);
}

}  // namespace alloy::otelcol
