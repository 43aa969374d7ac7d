// Limits the buckets of one exponential histogram. A bucket takes a byte in OTLP and a hundred in
// other formats, and no component can cut a point into pieces, so receivers refuse a wider one.
#pragma once

#include <cstddef>

namespace alloy::otlp {

// SDKs make 320 buckets by default and 32,768 at most. In a request, each byte counts as a bucket.
inline constexpr size_t point_buckets_max = 256 << 10;

}  // namespace alloy::otlp
