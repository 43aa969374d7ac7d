#include "signals/otlp/merge_points.h"

#include <algorithm>

namespace alloy::otlp {
namespace {

template <class Point>
void add_totals(Point& into, const Point& added) {
  into.count += added.count;
  into.sum = into.sum && added.sum ? std::optional(*into.sum + *added.sum) : std::nullopt;
  into.min = into.min && added.min ? std::optional(std::min(*into.min, *added.min)) : std::nullopt;
  into.max = into.max && added.max ? std::optional(std::max(*into.max, *added.max)) : std::nullopt;
}

template <class Point>
void subtract_totals(Point& from, const Point& earlier) {
  from.count -= earlier.count;
  if (from.sum) *from.sum -= earlier.sum.value_or(0);
  from.min.reset();
  from.max.reset();
}

bool is_at_least(const List<uint64_t>& counts, const List<uint64_t>& earlier) {
  return std::ranges::equal(counts, earlier, std::greater_equal());
}

// Lowers the resolution by merging each 2^steps neighbouring buckets into one.
ExponentialBuckets coarser(const ExponentialBuckets& buckets, int64_t steps_wanted,
                           Scratch& scratch) {
  if (steps_wanted <= 0 || buckets.bucket_counts.empty()) return buckets;
  ExponentialBuckets joined;
  const auto steps = static_cast<int>(std::min<int64_t>(steps_wanted, 31));
  joined.offset = buckets.offset >> steps;
  for (uint32_t i = 0; i < buckets.bucket_counts.size(); ++i) {
    const int64_t index = (int64_t{buckets.offset} + i) >> steps;
    const auto place = static_cast<uint32_t>(index - joined.offset);
    while (joined.bucket_counts.size() <= place) joined.bucket_counts.push_back(scratch, 0);
    joined.bucket_counts[place] += buckets.bucket_counts[i];
  }
  return joined;
}

// Returns the number of buckets that cover both.
int64_t width_of(const ExponentialBuckets& left, const ExponentialBuckets& right) {
  if (left.bucket_counts.empty()) return right.bucket_counts.size();
  if (right.bucket_counts.empty()) return left.bucket_counts.size();
  const int64_t end = std::max(int64_t{left.offset} + left.bucket_counts.size(),
                               int64_t{right.offset} + right.bucket_counts.size());
  return end - std::min(left.offset, right.offset);
}

// Adds to the left counts in place if possible, since thousands of points may be merged.
ExponentialBuckets joined(const ExponentialBuckets& left, const ExponentialBuckets& right,
                          Scratch& scratch) {
  if (right.bucket_counts.empty()) return left;
  ExponentialBuckets sum = left;
  if (left.bucket_counts.empty() || right.offset < left.offset) {
    sum = {};
    sum.offset = right.offset;
    sum.bucket_counts.reserve(scratch, static_cast<uint32_t>(width_of(left, right)));
    if (!left.bucket_counts.empty()) {
      for (int64_t i = right.offset; i < left.offset; ++i) sum.bucket_counts.push_back(scratch, 0);
    }
    for (const uint64_t count : left.bucket_counts) sum.bucket_counts.push_back(scratch, count);
  }
  const auto start = static_cast<uint32_t>(int64_t{right.offset} - sum.offset);
  for (uint32_t i = 0; i < right.bucket_counts.size(); ++i) {
    while (sum.bucket_counts.size() <= start + i) sum.bucket_counts.push_back(scratch, 0);
    sum.bucket_counts[start + i] += right.bucket_counts[i];
  }
  return sum;
}

ExponentialBuckets without_empty_ends(const ExponentialBuckets& buckets, Scratch& scratch) {
  ExponentialBuckets kept;
  kept.offset = buckets.offset;
  uint32_t end = buckets.bucket_counts.size();
  while (end > 0 && buckets.bucket_counts[end - 1] == 0) --end;
  for (uint32_t i = 0; i < end; ++i) {
    const uint64_t count = buckets.bucket_counts[i];
    if (count == 0 && kept.bucket_counts.empty()) {
      ++kept.offset;
    } else {
      kept.bucket_counts.push_back(scratch, count);
    }
  }
  return kept;
}

}  // namespace

bool add_to(NumberDataPoint& into, const NumberDataPoint& added, Scratch&) {
  if (into.value.kind == NumberValue::Kind::integer &&
      added.value.kind == NumberValue::Kind::integer) {
    into.value = NumberValue::of(static_cast<int64_t>(static_cast<uint64_t>(into.value.integer) +
                                                      static_cast<uint64_t>(added.value.integer)));
  } else {
    into.value = NumberValue::of(into.value.as_real() + added.value.as_real());
  }
  return true;
}

bool add_to(HistogramDataPoint& into, const HistogramDataPoint& added, Scratch&) {
  if (!std::ranges::equal(into.explicit_bounds, added.explicit_bounds) ||
      into.bucket_counts.size() != added.bucket_counts.size()) {
    return false;
  }
  add_totals(into, added);
  for (uint32_t i = 0; i < into.bucket_counts.size(); ++i) {
    into.bucket_counts[i] += added.bucket_counts[i];
  }
  return true;
}

bool add_to(ExponentialHistogramDataPoint& into, const ExponentialHistogramDataPoint& added,
            Scratch& scratch, int64_t buckets_max) {
  int64_t scale = std::min(into.scale, added.scale);
  const auto both = [&](const Lazy<ExponentialBuckets>& left,
                        const Lazy<ExponentialBuckets>& right) {
    return std::pair(coarser(left.read(), into.scale - scale, scratch),
                     coarser(right.read(), added.scale - scale, scratch));
  };
  auto positive = both(into.positive, added.positive);
  auto negative = both(into.negative, added.negative);
  // Buckets that lie far apart are joined until they are few enough.
  while (width_of(positive.first, positive.second) > buckets_max ||
         width_of(negative.first, negative.second) > buckets_max) {
    --scale;
    positive = both(into.positive, added.positive);
    negative = both(into.negative, added.negative);
  }
  add_totals(into, added);
  into.scale = static_cast<int32_t>(scale);
  into.zero_count += added.zero_count;
  into.zero_threshold = std::max(into.zero_threshold, added.zero_threshold);
  into.positive.edit() = joined(positive.first, positive.second, scratch);
  into.negative.edit() = joined(negative.first, negative.second, scratch);
  return true;
}

void coarsen(ExponentialHistogramDataPoint& point, int32_t scale, Scratch& scratch) {
  if (point.scale <= scale) return;
  const int64_t steps = int64_t{point.scale} - scale;
  point.positive.edit() = coarser(point.positive.read(), steps, scratch);
  point.negative.edit() = coarser(point.negative.read(), steps, scratch);
  point.scale = scale;
}

void limit_buckets(ExponentialHistogramDataPoint& point, int64_t buckets_max, Scratch& scratch) {
  int32_t scale = point.scale;
  for (const auto* buckets : {&point.positive, &point.negative}) {
    if (buckets->read().bucket_counts.empty()) continue;
    const ExponentialBuckets kept = without_empty_ends(buckets->read(), scratch);
    buckets->edit() = kept;
    int64_t begin = kept.offset;
    int64_t end = begin + kept.bucket_counts.size();
    int32_t fitting = point.scale;
    for (; end - begin > buckets_max; --fitting) {
      begin /= 2;
      end /= 2;
    }
    scale = std::min(scale, fitting);
  }
  coarsen(point, scale, scratch);
}

bool subtract_from(NumberDataPoint& from, const NumberDataPoint& earlier) {
  if (from.value.kind == NumberValue::Kind::integer &&
      earlier.value.kind == NumberValue::Kind::integer) {
    if (from.value.integer < earlier.value.integer) return false;
    from.value = NumberValue::of(static_cast<int64_t>(
        static_cast<uint64_t>(from.value.integer) - static_cast<uint64_t>(earlier.value.integer)));
    return true;
  }
  const double difference = from.value.as_real() - earlier.value.as_real();
  if (!(difference >= 0)) return false;
  from.value = NumberValue::of(difference);
  return true;
}

bool subtract_from(HistogramDataPoint& from, const HistogramDataPoint& earlier) {
  if (from.count < earlier.count ||
      !std::ranges::equal(from.explicit_bounds, earlier.explicit_bounds) ||
      !is_at_least(from.bucket_counts, earlier.bucket_counts)) {
    return false;
  }
  subtract_totals(from, earlier);
  for (uint32_t i = 0; i < from.bucket_counts.size(); ++i) {
    from.bucket_counts[i] -= earlier.bucket_counts[i];
  }
  return true;
}

bool subtract_from(ExponentialHistogramDataPoint& from,
                   const ExponentialHistogramDataPoint& earlier) {
  const auto fits = [](const ExponentialBuckets& now, const ExponentialBuckets& before) {
    for (uint32_t i = 0; i < before.bucket_counts.size(); ++i) {
      const int64_t place = int64_t{before.offset} + i - now.offset;
      if (before.bucket_counts[i] == 0) continue;
      if (place < 0 || place >= now.bucket_counts.size()) return false;
      if (now.bucket_counts[static_cast<size_t>(place)] < before.bucket_counts[i]) return false;
    }
    return true;
  };
  if (from.count < earlier.count || from.scale != earlier.scale ||
      from.zero_count < earlier.zero_count ||
      !fits(from.positive.read(), earlier.positive.read()) ||
      !fits(from.negative.read(), earlier.negative.read())) {
    return false;
  }
  const auto subtract = [](const Lazy<ExponentialBuckets>& now, const ExponentialBuckets& before) {
    for (uint32_t i = 0; i < before.bucket_counts.size(); ++i) {
      if (before.bucket_counts[i] == 0) continue;
      const int64_t place = int64_t{before.offset} + i - now.read().offset;
      now.edit().bucket_counts[static_cast<size_t>(place)] -= before.bucket_counts[i];
    }
  };
  subtract_totals(from, earlier);
  from.zero_count -= earlier.zero_count;
  subtract(from.positive, earlier.positive.read());
  subtract(from.negative, earlier.negative.read());
  return true;
}

bool subtract_from(SummaryDataPoint& from, const SummaryDataPoint& earlier) {
  if (from.count < earlier.count) return false;
  from.count -= earlier.count;
  from.sum -= earlier.sum;
  return true;
}

}  // namespace alloy::otlp
