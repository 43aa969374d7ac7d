// The format of a record in a segment: a header with its own checksum, followed by the payload.
//
// Each header contains the number of items that the log held before it. If a part of the log is
// damaged or dropped, the next record therefore reveals exactly how many items are missing.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace alloy::queue {

// The number of different kinds of items. The owner of the log defines what they mean.
inline constexpr size_t count_kinds = 4;
struct Counts : std::array<uint64_t, count_kinds> {};

Counts operator+(const Counts& a, const Counts& b);
// Subtracts each count, stopping at zero.
Counts operator-(const Counts& a, const Counts& b);

// Information from the owner about a record. It is plain data, because it is also stored in the
// open batch's file.
struct RecordInfo {
  uint32_t kind = 0;  // The log's owner defines the kinds.
  // Records in one lane keep their order. Different lanes with the same `lanes` are independent.
  uint16_t lane = 0;
  uint16_t lanes = 1;
  std::array<uint32_t, count_kinds> counts = {};
  uint32_t unpacked_bytes = 0;   // The owner may store the size before compression here.
  uint32_t format = 0;           // A number whose meaning the log's owner defines.
  int64_t time_min = INT64_MAX;  // The times of the oldest and newest item, in the owner's unit.
  int64_t time_max = INT64_MIN;

  Counts total() const { return {counts[0], counts[1], counts[2], counts[3]}; }
  bool operator==(const RecordInfo&) const = default;
};

struct RecordHeader {
  uint64_t sequence = 0;
  uint32_t payload_bytes = 0;
  int64_t appended_at = 0;     // Milliseconds since the epoch.
  Counts counted_before = {};  // The number of items ever appended before this record.
  RecordInfo info;
  uint64_t payload_checksum = 0;

  Counts counted_after() const { return counted_before + info.total(); }
};

inline constexpr size_t record_header_bytes = 128;
// A header that claims a larger payload counts as damaged.
inline constexpr uint32_t record_payload_bytes_max = 256u << 20;

std::array<char, record_header_bytes> encode_record_header(const RecordHeader& header);
// Returns nothing unless the bytes begin with a complete, undamaged header.
std::optional<RecordHeader> decode_record_header(std::string_view bytes);
// Returns the offset of the next possible header, or npos.
size_t find_record_magic(std::string_view bytes);

uint64_t checksum(std::string_view bytes);
// Returns the checksum of the concatenated parts.
uint64_t checksum(std::span<const std::string_view> parts);

// The header at the start of a segment file.
struct SegmentHeader {
  uint64_t first_sequence = 0;
  int64_t created_at = 0;
  Counts counted_before = {};
};

inline constexpr size_t segment_header_bytes = 80;

std::array<char, segment_header_bytes> encode_segment_header(const SegmentHeader& header);
std::optional<SegmentHeader> decode_segment_header(std::string_view bytes);

class Log;

struct Record {
  RecordHeader header;
  std::string payload;
  uint64_t offset = 0;  // The offset of its header in the segment; 0 if it isn't in a segment.
  // The rest of the payload, if it is shared with the record's source (Log::share).
  std::string_view shared = {};
  std::shared_ptr<std::string> memory = nullptr;  // Keeps `shared` alive.
  const Log* log = nullptr;  // Tells records of different logs apart; only for comparing.
};

}  // namespace alloy::queue
