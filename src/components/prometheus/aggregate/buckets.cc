#include "components/prometheus/aggregate/buckets.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <ranges>

namespace alloy::prometheus::aggregate {
namespace {

using Bucket = Buckets::Bucket;
using Side = Buckets::Side;

// No double lies in a bucket beyond this index, and distances between indexes can't overflow.
constexpr int32_t bucket_index_max = 1 << 24;

bool is_count(double value) { return std::isfinite(value) && value >= 0; }

// Joins neighbours with the same index, and removes empty buckets.
void join_equal(Side& side) {
  size_t size = 0;
  for (const Bucket bucket : side) {
    if (size > 0 && side[size - 1].index == bucket.index) {
      side[size - 1].count += bucket.count;
    } else {
      side[size++] = bucket;
    }
  }
  side.resize(size);
  std::erase_if(side, [](const Bucket& bucket) { return bucket.count == 0; });
}

// Adds in place, so a few buckets cost little however many there are already.
void add_side(Side& side, const Side& other) {
  Side missing;
  auto place = side.begin();
  for (const Bucket& bucket : other) {
    if (place != side.end() && place->index < bucket.index)
      place = std::ranges::lower_bound(place, side.end(), bucket.index, {}, &Bucket::index);
    if (place != side.end() && place->index == bucket.index) {
      (place++)->count += bucket.count;
    } else {
      missing.push_back(bucket);
    }
  }
  side.resize(side.size() + missing.size());
  auto moved = side.end();
  auto unmoved_end = side.end() - std::ssize(missing);
  for (const Bucket& bucket : std::views::reverse(missing)) {
    place = std::ranges::lower_bound(side.begin(), unmoved_end, bucket.index, {}, &Bucket::index);
    moved = std::move_backward(place, unmoved_end, moved);
    *--moved = bucket;
    unmoved_end = place;
  }
}

void reduce_schema(Buckets& buckets, int32_t schema) {
  if (schema >= buckets.schema) return;
  for (Side* side : {&buckets.positive, &buckets.negative}) {
    for (Bucket& bucket : *side)
      bucket.index = ((bucket.index - 1) >> (buckets.schema - schema)) + 1;
    join_equal(*side);
  }
  buckets.schema = schema;
}

void limit_size(Buckets& buckets) {
  // At the lowest resolution, no double lies in a bucket beyond this index.
  constexpr int32_t useful_index_max = 70;
  while (!buckets.is_custom() &&
         buckets.positive.size() + buckets.negative.size() > Buckets::buckets_max) {
    if (buckets.schema > NativeHistogram::schema_min) {
      reduce_schema(buckets, buckets.schema - 1);
      continue;
    }
    for (Side* side : {&buckets.positive, &buckets.negative}) {
      for (Bucket& bucket : *side)
        bucket.index = std::clamp(bucket.index, -useful_index_max, useful_index_max);
      join_equal(*side);
    }
  }
}

// Widens the zero bucket to at least the threshold. A bucket that is cut is included whole.
void widen_zero(Buckets& buckets, double threshold) {
  const auto upper_bound = [&](int32_t index) {
    return std::exp2(std::ldexp(index, -buckets.schema));
  };
  buckets.zero_threshold = threshold;
  for (Side* side : {&buckets.positive, &buckets.negative}) {
    auto bucket = side->begin();
    for (; bucket != side->end() && upper_bound(bucket->index - 1) < threshold; ++bucket) {
      buckets.zero_count += bucket->count;
      buckets.zero_threshold = std::max(buckets.zero_threshold, upper_bound(bucket->index));
    }
    side->erase(side->begin(), bucket);
  }
}

void reduce_bounds(Buckets& buckets, const std::vector<double>& fewer) {
  for (Bucket& bucket : buckets.positive) {
    const auto index = static_cast<size_t>(bucket.index);
    const auto place = index < buckets.bounds.size()
                           ? std::ranges::lower_bound(fewer, buckets.bounds[index])
                           : fewer.end();
    bucket.index = static_cast<int32_t>(place - fewer.begin());
  }
  join_equal(buckets.positive);
  buckets.bounds = fewer;
}

// Gives both histograms the same layout. Both must have custom bounds, or neither.
void align(Buckets& one, Buckets& other) {
  if (one.bounds != other.bounds) {
    std::vector<double> common;
    std::ranges::set_intersection(one.bounds, other.bounds, std::back_inserter(common));
    reduce_bounds(one, common);
    reduce_bounds(other, common);
  }
  reduce_schema(one, other.schema);
  reduce_schema(other, one.schema);
  while (one.zero_threshold != other.zero_threshold) {
    Buckets& narrower = one.zero_threshold < other.zero_threshold ? one : other;
    widen_zero(narrower, std::max(one.zero_threshold, other.zero_threshold));
  }
}

std::optional<Side> read_side(const std::vector<BucketSpan>& spans,
                              const std::vector<int64_t>& deltas, const std::vector<double>& counts,
                              bool is_float) {
  if (!spans_fit(spans, is_float ? counts.size() : deltas.size())) return std::nullopt;
  Side side;
  int64_t index = 0;
  size_t position = 0;
  double count = 0;
  for (const BucketSpan& span : spans) {
    index += span.offset;
    for (uint32_t i = 0; i < span.length; ++i, ++index, ++position) {
      if (std::abs(index) > bucket_index_max) return std::nullopt;
      count = is_float ? counts[position] : count + static_cast<double>(deltas[position]);
      if (count != 0) side.push_back({static_cast<int32_t>(index), count});
    }
  }
  return side;
}

void write_side(const Side& side, bool is_float, std::vector<BucketSpan>& spans,
                std::vector<int64_t>& deltas, std::vector<double>& counts) {
  is_float ? counts.reserve(side.size()) : deltas.reserve(side.size());
  Bucket last{.index = -1};
  for (const Bucket& bucket : side) {
    const int32_t gap = bucket.index - last.index - 1;
    if (spans.empty() || gap > 0) spans.push_back({.offset = gap});
    ++spans.back().length;
    if (is_float) {
      counts.push_back(bucket.count);
    } else {
      deltas.push_back(static_cast<int64_t>(bucket.count - last.count));
    }
    last = bucket;
  }
}

// An integer histogram needs whole counts that add up exactly.
bool fits_integers(const Buckets& buckets) {
  const auto is_whole = [](double value) { return value < 0x1p53 && value == std::floor(value); };
  double all = buckets.zero_count;
  for (const Side* side : {&buckets.positive, &buckets.negative}) {
    for (const Bucket& bucket : *side) {
      if (!is_whole(bucket.count)) return false;
      all += bucket.count;
    }
  }
  return is_whole(buckets.zero_count) && is_whole(all) && all == buckets.count;
}

bool is_valid_side(const Side& side, int64_t index_min, int64_t index_max) {
  for (const Bucket& bucket : side) {
    if (bucket.index < index_min || bucket.index > index_max || !is_count(bucket.count))
      return false;
    index_min = int64_t{bucket.index} + 1;
  }
  return true;
}

}  // namespace

std::optional<Buckets> Buckets::from(const NativeHistogram& histogram) {
  // Custom buckets can't be reduced to a lower resolution.
  if (histogram.custom_bounds.size() >= buckets_max) return std::nullopt;
  const bool is_float = histogram.is_float;
  auto positive = read_side(histogram.positive_spans, histogram.positive_deltas,
                            histogram.positive_counts, is_float);
  auto negative = read_side(histogram.negative_spans, histogram.negative_deltas,
                            histogram.negative_counts, is_float);
  if (!positive || !negative || histogram.schema > NativeHistogram::schema_max) return std::nullopt;
  Buckets buckets{.is_gauge = histogram.reset_hint == NativeHistogram::ResetHint::gauge,
                  .schema = histogram.schema,
                  .zero_threshold = histogram.zero_threshold,
                  .zero_count = is_float ? histogram.zero_count_float
                                         : static_cast<double>(histogram.zero_count),
                  .count = is_float ? histogram.count_float : static_cast<double>(histogram.count),
                  .sum = histogram.sum,
                  .positive = *std::move(positive),
                  .negative = *std::move(negative),
                  .bounds = histogram.custom_bounds};
  if (!buckets.is_valid()) return std::nullopt;
  limit_size(buckets);
  return buckets;
}

NativeHistogram Buckets::to_native() const {
  NativeHistogram out;
  out.is_float = !fits_integers(*this);
  if (is_gauge) out.reset_hint = NativeHistogram::ResetHint::gauge;
  out.schema = schema;
  out.zero_threshold = zero_threshold;
  out.sum = sum;
  out.custom_bounds = bounds;
  if (out.is_float) {
    out.count_float = count;
    out.zero_count_float = zero_count;
  } else {
    out.count = static_cast<uint64_t>(count);
    out.zero_count = static_cast<uint64_t>(zero_count);
  }
  write_side(positive, out.is_float, out.positive_spans, out.positive_deltas, out.positive_counts);
  write_side(negative, out.is_float, out.negative_spans, out.negative_deltas, out.negative_counts);
  return out;
}

bool Buckets::add(Buckets other) {
  if (count == 0) {
    *this = std::move(other);
    limit_size(*this);
    return true;
  }
  if (other.count == 0) return true;
  if (is_custom() != other.is_custom()) return false;
  align(*this, other);
  add_side(positive, other.positive);
  add_side(negative, other.negative);
  zero_count += other.zero_count;
  count += other.count;
  sum += other.sum;
  limit_size(*this);
  return true;
}

Buckets Buckets::take(double share) {
  Buckets part = emptied();
  // Rounding remainders carry over to the next bucket. Otherwise all buckets with one observation
  // would fall into the same interval.
  double due = 0;
  const auto take_from = [&](double& whole) {
    due += whole * share;
    const double taken = whole == std::floor(whole)
                             ? std::min(std::max(std::round(due - part.count), 0.0), whole)
                             : whole * share;
    whole -= taken;
    part.count += taken;
    return taken;
  };
  part.zero_count = take_from(zero_count);
  for (const auto side : {&Buckets::positive, &Buckets::negative}) {
    for (Bucket& bucket : this->*side)
      if (const double taken = take_from(bucket.count); taken != 0)
        (part.*side).push_back({bucket.index, taken});
    join_equal(this->*side);
  }
  if (count > 0) part.sum = sum * (part.count / count);
  sum -= part.sum;
  count = std::max(count - part.count, 0.0);
  return part;
}

void Buckets::coarsen_to(const Buckets& other) {
  if (is_custom() != other.is_custom()) return;
  Buckets layout = other.emptied();
  align(*this, layout);
}

bool Buckets::is_coarser_than(const Buckets& other) const {
  return is_custom() != other.is_custom() || schema < other.schema ||
         zero_threshold > other.zero_threshold || !std::ranges::includes(bounds, other.bounds);
}

Buckets Buckets::since(Buckets before) const {
  // A running histogram only ever gets coarser, so a finer schema means a reset.
  if (count < before.count || is_custom() != before.is_custom() || schema > before.schema)
    return *this;
  Buckets rise = *this;
  align(rise, before);
  rise.count -= before.count;
  rise.sum -= before.sum;
  rise.zero_count -= before.zero_count;
  for (Side* side : {&before.positive, &before.negative})
    for (Bucket& bucket : *side) bucket.count = -bucket.count;
  add_side(rise.positive, before.positive);
  add_side(rise.negative, before.negative);

  // Joining buckets with fractional counts rounds them, which must not look like a reset.
  const double rounding = count * 1e-14;
  if (rise.zero_count < -rounding) return *this;
  rise.zero_count = std::max(rise.zero_count, 0.0);
  for (Side* side : {&rise.positive, &rise.negative}) {
    if (std::ranges::any_of(*side, [&](const Bucket& one) { return one.count < -rounding; }))
      return *this;
    std::erase_if(*side, [](const Bucket& one) { return one.count <= 0; });
  }
  return rise;
}

Buckets Buckets::emptied() const {
  Buckets empty;
  empty.schema = schema;
  empty.zero_threshold = zero_threshold;
  empty.bounds = bounds;
  return empty;
}

bool Buckets::is_valid() const {
  if (!is_count(count) || !is_count(zero_count) || !(zero_threshold >= 0)) return false;
  if (is_custom()) {
    return zero_threshold == 0 && zero_count == 0 && negative.empty() &&
           std::ranges::none_of(bounds, [](double bound) { return std::isnan(bound); }) &&
           std::ranges::adjacent_find(bounds, std::greater_equal()) == bounds.end() &&
           is_valid_side(positive, 0, static_cast<int64_t>(bounds.size()));
  }
  return schema >= NativeHistogram::schema_min && schema <= NativeHistogram::schema_max &&
         bounds.empty() && is_valid_side(positive, -bucket_index_max, bucket_index_max) &&
         is_valid_side(negative, -bucket_index_max, bucket_index_max);
}

}  // namespace alloy::prometheus::aggregate
