// The limit for a list of targets that repeat a long text, each in memory of its own.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/memory/memory_share.h"

namespace alloy {

inline constexpr std::string_view too_many_long_targets =
    "what the targets get beyond 4 KiB each takes more than 128 MiB or half the memory limit";

// Takes a LabelSet or a list of labels.
size_t bytes_of_labels(const auto& labels) {
  size_t bytes = 0;
  for (size_t i = 0; i < labels.size(); ++i)
    bytes += labels[i].name.size() + labels[i].value.size();
  return bytes;
}

// Adds a target to `long_bytes`, the count of its list, and tells whether it may be kept. One that
// is made of a single other target only pays for what it has beyond that one's `former_bytes`.
inline bool admit_target(size_t& long_bytes, size_t bytes, size_t former_bytes = 0) {
  constexpr size_t usual_bytes_max = 4 << 10;
  constexpr size_t long_bytes_max = 128 << 20;
  if (bytes <= former_bytes + usual_bytes_max) return true;
  long_bytes += bytes - former_bytes - usual_bytes_max;
  return long_bytes <= bytes_of_share({.parts = 2, .bytes_max = long_bytes_max});
}

}  // namespace alloy
