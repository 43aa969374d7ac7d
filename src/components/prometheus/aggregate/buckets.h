// A native histogram in a form that can be added and subtracted.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "signals/metrics/native_histogram.h"

namespace alloy::prometheus::aggregate {

struct Buckets {
  struct Bucket {
    int32_t index = 0;
    double count = 0;
  };
  using Side = std::vector<Bucket>;  // Sorted by index, without empty buckets.
  static constexpr size_t buckets_max = 4096;

  // Returns nothing if the histogram is malformed.
  static std::optional<Buckets> from(const NativeHistogram& histogram);
  // The result has integer counts if all counts are whole numbers.
  NativeHistogram to_native() const;

  // Adds at the finest resolution that both have. Returns false, and changes nothing, if only one
  // of them has custom bounds. A sum with more than `buckets_max` buckets gets a lower resolution.
  bool add(Buckets other);
  // Splits off a share between 0 and 1 of each bucket. Whole counts stay whole.
  Buckets take(double share);
  // Changes to the finest layout that both have, unless only one of them has custom bounds.
  void coarsen_to(const Buckets& other);
  // Tells whether adding `other` to this would lose some of its detail.
  bool is_coarser_than(const Buckets& other) const;
  // Returns what was observed since `before`. After a reset, that is everything.
  Buckets since(Buckets before) const;
  // Returns a histogram with the same layout and no observations.
  Buckets emptied() const;

  bool is_valid() const;
  size_t size() const { return positive.size() + negative.size() + bounds.size(); }
  bool is_custom() const { return schema == NativeHistogram::custom_buckets_schema; }

  bool is_gauge = false;
  int32_t schema = 0;
  double zero_threshold = 0;
  double zero_count = 0;
  double count = 0;
  double sum = 0;
  Side positive;
  Side negative;
  std::vector<double> bounds;  // The custom upper bounds, without +Inf.
};

}  // namespace alloy::prometheus::aggregate
