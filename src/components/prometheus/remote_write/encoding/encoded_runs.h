// Known runs of series with new values, in the form that a request has them in.
//
// They are encoded before anybody knows which request they join, so that this needs no lock. What
// depends on the request is left open: label pairs that it may contain already, and the numbers of
// symbols.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <span>
#include <vector>

#include "components/prometheus/remote_write/encoding/series_runs.h"
#include "components/prometheus/remote_write/encoding/snappy_writer.h"

namespace alloy::prometheus::remote_write {

// Remembers the last position of each sample value within a run.
class ValuePlaces {
 public:
  // Starts a new group of series: forgets all values, and returns the position of its first byte.
  uint32_t begin_run() {
    if (end_ > UINT32_MAX / 2) {
      places_ = {};
      end_ = 0;
    }
    begin_ = ++end_;
    return begin_;
  }
  void end_run(uint32_t position) { end_ = position; }

  // Returns how many bytes before `position` this value last occurred, or 0 if not nearby.
  uint32_t distance(uint64_t bits, uint32_t position) const {
    const Place& place = places_[index(bits)];
    if (place.position < begin_ || place.bits != bits) return 0;
    const uint32_t distance = position - place.position;
    return distance <= UINT16_MAX ? distance : 0;
  }
  void set(uint64_t bits, uint32_t position) { places_[index(bits)] = {bits, position}; }

 private:
  struct Place {
    uint64_t bits = 0;
    uint32_t position = 0;
  };
  static constexpr size_t count = 256;
  static size_t index(uint64_t bits) { return ((bits * 0x9e3779b97f4a7c15) >> 32) % count; }

  // Positions keep growing across batches of series, so earlier ones lie before `begin_`.
  std::array<Place, count> places_ = {};
  uint32_t begin_ = 0;
  uint32_t end_ = 0;
};

struct EncodedRun {
  // A place in the encoded run where the request inserts a label or a symbol's number.
  struct Gap {
    uint32_t offset = 0;    // The position in `bytes`.
    uint32_t position = 0;  // The uncompressed position; only for protocol 1.0.
    uint32_t id = 0;        // The id of the label pair, or the index of the metric family.
    SeriesRun::Part part = SeriesRun::Part::name;  // Only for protocol 2.0.
  };

  std::span<char> bytes;  // It is empty if the run couldn't be encoded.
  std::span<const Gap> gaps;
  size_t samples = 0;
  uint32_t unpacked = 0;  // The size before compression.
  int64_t time_min_ms = 0;
  int64_t time_max_ms = 0;
  // Only for protocol 1.0: the last sample, and the position of its value before compression.
  Sample last = {};
  uint32_t last_position = 0;
};

// The runs of a batch, in memory that is used again for the next one.
class EncodedRuns {
 public:
  using Gap = EncodedRun::Gap;

  void clear() {
    runs_.clear();
    used_ = 0;
    gaps_used_ = 0;
  }
  size_t size() const { return runs_.size(); }
  EncodedRun at(size_t index) {
    const Run& run = runs_[index];
    EncodedRun result = run.rest;
    result.bytes = std::span(bytes_).subspan(run.bytes_begin, run.bytes_size);
    result.gaps = std::span(gaps_).subspan(run.gaps_begin, run.gaps_size);
    return result;
  }

  // Returns a buffer for an encoded group of series, with space for this many bytes and gaps.
  char* begin_run(size_t bytes_max, size_t gaps_max) {
    if (bytes_.size() < used_ + bytes_max) bytes_.resize(2 * (used_ + bytes_max));
    if (gaps_.size() < gaps_used_ + gaps_max) gaps_.resize(2 * (gaps_used_ + gaps_max));
    runs_.push_back({.bytes_begin = used_, .gaps_begin = gaps_used_});
    return bytes_.data() + used_;
  }
  // Returns where to write the Gap entries of the series that are being encoded.
  Gap* gaps() { return gaps_.data() + gaps_used_; }
  // Completes the current run. `rest` supplies all members except the bytes and gaps.
  void end_run(const char* end, const Gap* gaps_end, const EncodedRun& rest) {
    Run& run = runs_.back();
    run.bytes_size = static_cast<size_t>(end - bytes_.data()) - run.bytes_begin;
    run.gaps_size = static_cast<size_t>(gaps_end - gaps());
    run.rest = rest;
    used_ += run.bytes_size;
    gaps_used_ += run.gaps_size;
  }
  // Adds a placeholder for a run that has no encoded form.
  void add_unencoded() { runs_.emplace_back(); }

  ValuePlaces& values() { return values_; }
  // BufferPool measures its buffers with these two functions.
  friend size_t used_bytes(const EncodedRuns& runs) { return runs.used_; }
  friend size_t held_bytes(const EncodedRuns& runs) {
    return runs.bytes_.capacity() + runs.gaps_.capacity() * sizeof(Gap);
  }

 private:
  struct Run {
    size_t bytes_begin = 0;
    size_t bytes_size = 0;
    size_t gaps_begin = 0;
    size_t gaps_size = 0;
    EncodedRun rest = {};
  };

  std::vector<char> bytes_;
  size_t used_ = 0;
  std::vector<Gap> gaps_;
  size_t gaps_used_ = 0;
  std::vector<Run> runs_;
  ValuePlaces values_;
};

// The following helpers write snappy elements between pieces of runs, for both protocols.

// Copies a piece in steps of `step` bytes, so it may read and write past the piece's end.
template <size_t step>
char* copy_piece(char* out, const char* piece, size_t size) {
  for (size_t done = 0; done < size; done += step) std::memcpy(out + done, piece + done, step);
  return out + size;
}

// Writes a snappy literal of at most 60 bytes.
inline char* write_literal(char* out, const void* bytes, size_t size) {
  *out++ = static_cast<char>((size - 1) << 2);
  std::memcpy(out, bytes, size);
  return out + size;
}

// Writes the bytes of a value that no adjacent copy covers. `distance` says how far back an equal
// value is, or is 0.
inline char* write_value_part(char* out, uint64_t part, size_t size, uint32_t distance) {
  if (distance != 0 && size >= 4 && distance < 2048) {
    *out++ = static_cast<char>(1 | (size - 4) << 2 | (distance >> 8) << 5);
    *out++ = static_cast<char>(distance);
    return out;
  }
  if (distance != 0 && size >= SnappyWriter::long_copy_bytes) {
    *out++ = static_cast<char>(2 | (size - 1) << 2);
    std::memcpy(out, &distance, sizeof(uint16_t));
    return out + sizeof(uint16_t);
  }
  *out++ = static_cast<char>((size - 1) << 2);
  std::memcpy(out, &part, sizeof part);
  return out + size;
}

// Extends the snappy copy at `tag` by up to `bytes`. Returns the number of bytes added.
inline size_t prolong_copy(char* tag, size_t bytes) {
  constexpr size_t size_max = 64;
  const size_t size = (static_cast<uint8_t>(*tag) >> 2) + size_t{1};
  const size_t added = std::min(bytes, size_max - size);
  *tag = static_cast<char>(static_cast<uint8_t>(*tag) + (added << 2));
  return added;
}

}  // namespace alloy::prometheus::remote_write
