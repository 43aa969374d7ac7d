// Native histograms with different layouts are added and subtracted.
#include "components/prometheus/aggregate/buckets.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::aggregate {
namespace {

Buckets with_buckets(Buckets::Side positive, std::vector<double> bounds = {}) {
  Buckets buckets;
  for (const Buckets::Bucket& bucket : positive) buckets.count += bucket.count;
  buckets.positive = std::move(positive);
  if (!bounds.empty()) buckets.schema = NativeHistogram::custom_buckets_schema;
  buckets.bounds = std::move(bounds);
  return buckets;
}

}  // namespace

TEST_CASE("histograms with different custom bounds are merged at the bounds that they share") {
  Buckets sum = with_buckets({{0, 1}, {1, 2}, {2, 4}, {3, 8}}, {1, 2, 5});
  REQUIRE(sum.add(with_buckets({{0, 16}, {1, 32}}, {2, 10})));
  CHECK(sum.to_native() == with_buckets({{0, 19}, {1, 44}}, {2}).to_native());
  CHECK_FALSE(sum.add(with_buckets({{0, 1}})));
}

TEST_CASE("a wider zero bucket takes in the buckets that it covers or cuts") {
  Buckets sum = with_buckets({{0, 1}, {1, 2}, {2, 4}});  // Up to 1, 2 and 4.
  Buckets wide = with_buckets({{3, 8}});
  wide.zero_threshold = 1.5;
  REQUIRE(sum.add(wide));
  Buckets expected = with_buckets({{2, 4}, {3, 8}});
  expected.zero_threshold = 2;
  expected.zero_count = 3;
  expected.count = 15;
  CHECK(sum.to_native() == expected.to_native());
}

TEST_CASE("buckets are merged in their order, and a sum of very many gets a lower resolution") {
  Buckets sum = with_buckets({{2, 1}, {5, 1}});
  REQUIRE(sum.add(with_buckets({{1, 2}, {2, 2}, {3, 2}, {9, 2}})));
  CHECK(sum.to_native() == with_buckets({{1, 2}, {2, 3}, {3, 2}, {5, 1}, {9, 2}}).to_native());
  for (const int32_t distance : {1, 300}) {
    sum = {};
    for (int32_t index = 50'000; index > 0; --index) sum.add(with_buckets({{index * distance, 1}}));
    CHECK(sum.positive.size() <= Buckets::buckets_max);
    CHECK(sum.to_native().count == 50'000);
    CHECK(find_problem(sum.to_native()) == "");
  }
}

TEST_CASE("a sum isn't copied for each histogram that is added to it") {
  Buckets sum = with_buckets({{0, 1}});
  size_t copied = 0;
  for (int32_t index = 1; index < 4000; ++index) {
    const Buckets::Bucket* const before = sum.positive.data();
    sum.add(with_buckets({{index, 1}}));
    if (sum.positive.data() != before) copied += sum.positive.size();
  }
  CHECK(copied < 4 * sum.positive.size());
}

TEST_CASE("merging ten times as many histograms is not a hundred times the work") {
  // In descending order, each addition moves all buckets that the sum has.
  const auto count_moved = [](int32_t histograms) {
    Buckets sum;
    size_t moved = 0;
    for (int32_t index = histograms; index > 0; --index) {
      moved += sum.positive.size();
      sum.add(with_buckets({{index, 1}}));
    }
    return moved;
  };
  CHECK(count_moved(50'000) < 15 * count_moved(5000));
}

TEST_CASE("a single histogram with very many buckets gets a lower resolution too") {
  Buckets::Side many;
  for (int32_t index = 0; index < 50'000; ++index) many.push_back({index, 1});
  const auto read = Buckets::from(with_buckets(many).to_native());
  REQUIRE(read);
  CHECK(read->positive.size() <= Buckets::buckets_max);
  CHECK(read->count == 50'000);
}

TEST_CASE("a histogram with too many custom buckets is refused") {
  NativeHistogram native;
  native.schema = NativeHistogram::custom_buckets_schema;
  for (size_t i = 1; i < Buckets::buckets_max; ++i)
    native.custom_bounds.push_back(static_cast<double>(i));
  CHECK(Buckets::from(native).has_value());
  native.custom_bounds.push_back(1e9);
  CHECK_FALSE(Buckets::from(native).has_value());
}

TEST_CASE("a histogram that has become coarser hasn't been reset") {
  Buckets before = with_buckets({{-1, 1}, {0, 1}, {1, 1}});
  before.schema = 1;
  CHECK(with_buckets({{0, 2}, {1, 4}}).since(before).to_native() ==
        with_buckets({{1, 3}}).to_native());
}

TEST_CASE(
    "buckets survive the way to a native histogram and back, and malformed ones are refused") {
  for (const double count : {2.0, 2.5}) {
    NativeHistogram native = with_buckets({{-3, 7}, {-2, count}, {5, 1}}).to_native();
    CHECK(native.is_float == (count == 2.5));
    CHECK(find_problem(native) == "");
    CHECK(Buckets::from(native).value().to_native() == native);
    ++native.positive_spans.back().length;
    CHECK_FALSE(Buckets::from(native).has_value());
  }
}

}  // namespace alloy::prometheus::aggregate
