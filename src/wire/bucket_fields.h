// Reads the buckets of native histograms, which remote write and the protobuf exposition encode in
// the same way. Each function appends the current field to a list, and marks the reader as broken
// if the field is malformed.
#pragma once

#include <bit>
#include <vector>

#include "base/protobuf.h"
#include "signals/metrics/native_histogram.h"

namespace alloy::wire {

inline void read_bucket_span(ProtobufReader& field, std::vector<BucketSpan>& spans) {
  BucketSpan& span = spans.emplace_back();
  ProtobufReader part(field.bytes());
  while (part.next()) {
    if (part.field() == 1) span.offset = static_cast<int32_t>(part.zigzag());
    if (part.field() == 2) span.length = static_cast<uint32_t>(part.number());
  }
  if (part.is_broken()) field.fail();
}

// Reads a repeated numeric field, whether it is packed or not.
template <class Take>
void read_repeated_number(ProtobufReader& field, size_t fixed_size, Take take) {
  if (!field.is_bytes()) {
    take(field.number());
    return;
  }
  ProtobufReader packed(field.bytes());
  while (!packed.at_end()) {
    const uint64_t value = fixed_size == 0 ? packed.varint() : packed.fixed(fixed_size);
    if (packed.is_broken()) break;
    take(value);
  }
  if (packed.is_broken()) field.fail();
}

inline void read_bucket_deltas(ProtobufReader& field, std::vector<int64_t>& out) {
  read_repeated_number(field, 0,
                       [&](uint64_t v) { out.push_back(ProtobufReader::decode_zigzag(v)); });
}

inline void read_bucket_doubles(ProtobufReader& field, std::vector<double>& out) {
  read_repeated_number(field, 8, [&](uint64_t v) { out.push_back(std::bit_cast<double>(v)); });
}

}  // namespace alloy::wire
