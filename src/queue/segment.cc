#include "queue/segment.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <xxhash.h>

#include <fmt/format.h>

namespace alloy::queue {
namespace {

constexpr std::string_view segment_suffix = ".segment";
constexpr size_t name_digits = 16;
constexpr size_t search_bytes = 64 << 10;
// Reads are kept short, as they delay signals, which CrashNote needs to notice memory running out.
constexpr size_t piece_bytes = 1 << 20;

// Returns the number of bytes that it has read.
Result<size_t> read_in_pieces(File& file, uint64_t offset, std::span<char> out) {
  size_t done = 0;
  while (done < out.size()) {
    const std::span<char> piece = out.subspan(done, std::min(piece_bytes, out.size() - done));
    TRY(const size_t size, file.read_at(offset + done, piece));
    done += size;
    if (size < piece.size()) break;
  }
  return done;
}

// Verifies the checksum piece by piece, since a payload may not fit into memory.
Result<bool> has_whole_payload(File& file, const FoundRecord& record) {
  const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state(XXH3_createState(),
                                                                       &XXH3_freeState);
  XXH3_64bits_reset(state.get());
  std::string piece;
  for (uint64_t offset = record.payload_offset; offset < record.end(); offset += piece.size()) {
    piece.resize(std::min<uint64_t>(piece_bytes, record.end() - offset));
    TRY(const size_t size, file.read_at(offset, piece));
    if (size < piece.size()) return false;
    XXH3_64bits_update(state.get(), piece.data(), size);
  }
  return XXH3_64bits_digest(state.get()) == record.header.payload_checksum;
}

Result<std::optional<FoundRecord>> read_header(File& file, uint64_t offset, uint64_t limit) {
  std::optional<FoundRecord> found;
  if (offset > limit || limit - offset < record_header_bytes) return found;
  std::array<char, record_header_bytes> bytes;
  TRY(const size_t size, file.read_at(offset, bytes));
  const auto header = decode_record_header({bytes.data(), size});
  if (!header) return found;
  FoundRecord record{.header = *header, .payload_offset = offset + record_header_bytes};
  if (record.end() <= limit) found = record;
  return found;
}

// The next place after `offset` where a header may begin, or `limit`.
Result<uint64_t> find_magic(File& file, uint64_t offset, uint64_t limit) {
  std::string buffer(search_bytes, '\0');
  while (offset < limit) {
    const size_t wanted = static_cast<size_t>(std::min<uint64_t>(buffer.size(), limit - offset));
    TRY(const size_t size, file.read_at(offset, std::span(buffer).first(wanted)));
    const size_t found = find_record_magic({buffer.data(), size});
    if (found != std::string_view::npos) return offset + found;
    // The magic bytes may straddle two reads, so the reads overlap.
    constexpr size_t overlap = 3;
    if (size <= overlap || size < wanted) return limit;
    offset += size - overlap;
    if (limit - offset <= overlap) return limit;
  }
  return limit;
}

// Reads all payloads from `offset` to `limit`, and returns the last record with an undamaged one.
Result<std::optional<FoundRecord>> find_last_whole(File& file, uint64_t offset, uint64_t limit) {
  std::optional<FoundRecord> last;
  while (true) {
    TRY(const auto found, find_record(file, offset, limit));
    if (!found) return last;
    TRY(const bool is_whole, has_whole_payload(file, *found));
    if (is_whole) last = found;
    offset = found->end();
  }
}

}  // namespace

std::string segment_file_name(uint64_t first_sequence) {
  return fmt::format("{:016x}{}", first_sequence, segment_suffix);
}

std::optional<uint64_t> parse_segment_file_name(std::string_view name) {
  if (!name.ends_with(segment_suffix)) return std::nullopt;
  name.remove_suffix(segment_suffix.size());
  uint64_t sequence = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), sequence, 16);
  if (error != std::errc() || end != name.data() + name.size() || name.size() != name_digits) {
    return std::nullopt;
  }
  // No queue counts that far, and the numbers behind such a foreign file would overflow.
  if (sequence > INT64_MAX) return std::nullopt;
  return sequence;
}

Result<std::optional<FoundRecord>> find_record(File& file, uint64_t offset, uint64_t limit) {
  while (offset < limit) {
    TRY(auto found, read_header(file, offset, limit));
    if (found) return found;
    TRY(offset, find_magic(file, offset + 1, limit));
  }
  return std::optional<FoundRecord>();
}

Result<std::optional<std::string>> read_payload(File& file, const FoundRecord& record,
                                                std::string buffer) {
  Result<size_t> read;
  buffer.clear();
  // The size parameter is ignored, because GCC 12's library passes the capacity instead.
  buffer.resize_and_overwrite(record.header.payload_bytes, [&](char* bytes, size_t) {
    read =
        read_in_pieces(file, record.payload_offset, std::span(bytes, record.header.payload_bytes));
    return read.value_or(0);
  });
  TRY(const size_t size, read);
  std::optional<std::string> payload;
  if (size == record.header.payload_bytes && checksum(buffer) == record.header.payload_checksum) {
    payload = std::move(buffer);
  }
  return payload;
}

Result<SegmentSummary> summarize_segment(File& file, uint64_t first_sequence) {
  SegmentSummary summary;
  TRY(summary.end, file.size());
  std::array<char, segment_header_bytes> bytes;
  TRY(const size_t header_size, file.read_at(0, bytes));
  summary.header = decode_segment_header({bytes.data(), header_size});
  if (summary.header && summary.header->first_sequence != first_sequence) summary.header.reset();
  const uint64_t begin = summary.header ? segment_header_bytes : 0;
  uint64_t offset = begin;
  std::vector<FoundRecord> tail;  // The last few records, to find one with an intact payload.
  while (true) {
    TRY(const auto found, find_record(file, offset, summary.end));
    if (!found) break;
    if (found->header.sequence < first_sequence) {
      // The rest of this reused file belongs to an earlier segment.
      summary.end = offset;
      break;
    }
    if (!summary.first) summary.first = found;
    if (tail.size() == 8) tail.erase(tail.begin());
    tail.push_back(*found);
    offset = found->end();
  }
  for (; !tail.empty() && !summary.last; tail.pop_back()) {
    TRY(const bool is_whole, has_whole_payload(file, tail.back()));
    if (is_whole) summary.last = tail.back();
  }
  if (summary.first && !summary.last) {
    TRY(summary.last, find_last_whole(file, begin, summary.end));
  }
  return summary;
}

}  // namespace alloy::queue
