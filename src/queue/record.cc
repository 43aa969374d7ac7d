#include "queue/record.h"

#include <bit>
#include <cstring>
#include <memory>
#include <xxhash.h>

namespace alloy::queue {
namespace {

static_assert(std::endian::native == std::endian::little, "the layout on disk is little-endian");
static_assert(sizeof(RecordInfo) == 48);

constexpr std::string_view record_magic = "\xA1rec";
constexpr std::string_view segment_magic = "ALLOYLG1";

// Writes the magic, and then plain values one after another.
void write_fields(char* out, std::string_view magic, const auto&... fields) {
  out += magic.copy(out, magic.size());
  ((std::memcpy(out, &fields, sizeof fields), out += sizeof fields), ...);
}

void read_fields(const char* in, auto&... fields) {
  ((std::memcpy(&fields, in, sizeof fields), in += sizeof fields), ...);
}

bool ends_with_own_checksum(std::string_view bytes) {
  uint64_t stored;
  std::memcpy(&stored, bytes.data() + bytes.size() - sizeof stored, sizeof stored);
  return stored == checksum(bytes.substr(0, bytes.size() - sizeof stored));
}

template <size_t N>
void append_own_checksum(std::array<char, N>& bytes) {
  const uint64_t sum = checksum({bytes.data(), N - sizeof sum});
  std::memcpy(bytes.data() + N - sizeof sum, &sum, sizeof sum);
}

}  // namespace

Counts operator+(const Counts& a, const Counts& b) {
  Counts sum;
  for (size_t i = 0; i < count_kinds; ++i) sum[i] = a[i] + b[i];
  return sum;
}

Counts operator-(const Counts& a, const Counts& b) {
  Counts difference;
  for (size_t i = 0; i < count_kinds; ++i) difference[i] = a[i] > b[i] ? a[i] - b[i] : 0;
  return difference;
}

uint64_t checksum(std::string_view bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }

uint64_t checksum(std::span<const std::string_view> parts) {
  if (parts.size() == 1) return checksum(parts.front());
  const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state(XXH3_createState(),
                                                                       &XXH3_freeState);
  XXH3_64bits_reset(state.get());
  for (const std::string_view part : parts) {
    XXH3_64bits_update(state.get(), part.data(), part.size());
  }
  return XXH3_64bits_digest(state.get());
}

std::array<char, record_header_bytes> encode_record_header(const RecordHeader& header) {
  std::array<char, record_header_bytes> bytes = {};
  write_fields(bytes.data(), record_magic, header.payload_bytes, header.sequence,
               header.appended_at, header.counted_before, header.info, header.payload_checksum);
  append_own_checksum(bytes);
  return bytes;
}

std::optional<RecordHeader> decode_record_header(std::string_view bytes) {
  if (bytes.size() < record_header_bytes || !bytes.starts_with(record_magic)) return std::nullopt;
  bytes = bytes.substr(0, record_header_bytes);
  if (!ends_with_own_checksum(bytes)) return std::nullopt;
  RecordHeader header;
  read_fields(bytes.data() + record_magic.size(), header.payload_bytes, header.sequence,
              header.appended_at, header.counted_before, header.info, header.payload_checksum);
  if (header.payload_bytes > record_payload_bytes_max) return std::nullopt;
  return header;
}

size_t find_record_magic(std::string_view bytes) { return bytes.find(record_magic); }

std::array<char, segment_header_bytes> encode_segment_header(const SegmentHeader& header) {
  std::array<char, segment_header_bytes> bytes = {};
  write_fields(bytes.data(), segment_magic, header.first_sequence, header.created_at,
               header.counted_before);
  append_own_checksum(bytes);
  return bytes;
}

std::optional<SegmentHeader> decode_segment_header(std::string_view bytes) {
  if (bytes.size() < segment_header_bytes || !bytes.starts_with(segment_magic)) return std::nullopt;
  bytes = bytes.substr(0, segment_header_bytes);
  if (!ends_with_own_checksum(bytes)) return std::nullopt;
  SegmentHeader header;
  read_fields(bytes.data() + segment_magic.size(), header.first_sequence, header.created_at,
              header.counted_before);
  return header;
}

}  // namespace alloy::queue
