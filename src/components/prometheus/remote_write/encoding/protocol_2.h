// The fields that we write in requests of remote write 2.0 (io.prometheus.write.v2.Request).
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>

namespace alloy::prometheus::remote_write {

// The protobuf tags of the fields of a Request.
inline constexpr char symbol_tag = 0x22;
inline constexpr char timeseries_2_tag = 0x2a;
// The protobuf tags and field numbers of a TimeSeries.
inline constexpr char references_tag = 0x0a;
inline constexpr char sample_tag = 0x12;
inline constexpr uint32_t histograms_2_field = 3;
inline constexpr uint32_t exemplars_2_field = 4;
inline constexpr char metadata_tag = 0x2a;
// The protobuf tags of the fields of a Sample.
inline constexpr char sample_value_tag = 0x09;
inline constexpr char sample_timestamp_tag = 0x10;
inline constexpr char sample_created_tag = 0x18;
// The protobuf tags of the fields of Metadata.
inline constexpr char metadata_type_tag = 0x08;
inline constexpr char metadata_help_tag = 0x18;
inline constexpr char metadata_unit_tag = 0x20;

// The maximum number of bytes in front of a symbol's text.
inline constexpr size_t symbol_head_bytes_max = 24;

// The encoded size of any timestamp from 1971 to 2109.
inline constexpr size_t usual_time_bytes = 6;
inline bool is_usual_time(int64_t timestamp_ms) {
  return timestamp_ms >= int64_t{1} << 35 && timestamp_ms < int64_t{1} << 42;
}

// The unfinished request is a sequence of parts, each with a header. Symbols and single series are
// uncompressed, while recurring groups of series are already compressed.
enum class PartKind : char { plain = 1, compressed = 2 };
inline constexpr size_t part_head_bytes = 5;

inline void write_part_head(char* out, PartKind kind, size_t size) {
  *out = static_cast<char>(kind);
  const auto bytes = static_cast<uint32_t>(size);
  std::memcpy(out + 1, &bytes, sizeof bytes);
}

}  // namespace alloy::prometheus::remote_write
