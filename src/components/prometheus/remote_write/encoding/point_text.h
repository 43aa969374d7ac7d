// The field `samples` of a TimeSeries of remote write 1.0, which holds one sample: tag, length,
// value and time.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/protobuf.h"

namespace alloy::prometheus::remote_write {

constexpr char timeseries_1_tag = 0x0a;  // The tag of the enclosing TimeSeries.
constexpr uint32_t point_value_offset = 3;
constexpr uint32_t point_time_offset = 11;
constexpr uint32_t point_size_max = 22;
// A time takes six bytes from 1971 to 2109, and its tag one.
constexpr uint32_t usual_time_field_size = 7;
constexpr uint32_t usual_point_size = point_time_offset + usual_time_field_size;

inline uint32_t point_size(int64_t timestamp_ms) {
  const size_t time_bytes = protobuf::varint_size(static_cast<uint64_t>(timestamp_ms));
  return static_cast<uint32_t>(point_time_offset + 1 + time_bytes);
}

// Writes at most `point_size_max` bytes; returns their end.
inline char* write_point_text(char* out, int64_t timestamp_ms, double value) {
  *out++ = 0x12;
  *out++ = static_cast<char>(point_size(timestamp_ms) - 2);
  *out++ = 0x09;
  out = protobuf::write_double(out, value);
  *out++ = 0x10;
  return protobuf::write_varint(out, static_cast<uint64_t>(timestamp_ms));
}

}  // namespace alloy::prometheus::remote_write
