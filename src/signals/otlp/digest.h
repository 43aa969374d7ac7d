// Hashes that identify attribute sets, and data derived from them, without storing them.
#pragma once

#include <compare>
#include <cstdint>
#include <string_view>

#include "signals/otlp/any_value.h"

namespace alloy::otlp {

// A 128-bit hash of everything that was added, in this order. Collisions are practically
// impossible.
class Digest {
 public:
  Digest& add(std::string_view text);
  Digest& add(uint64_t number);
  // The order of the pairs of a map does not count, that of a list does.
  Digest& add(const Attributes& attributes);
  Digest& add(const AnyValue& value);

  auto operator<=>(const Digest&) const = default;
  uint64_t hash() const { return low_; }

 private:
  void mix(uint64_t low, uint64_t high);

  uint64_t low_ = 0;
  uint64_t high_ = 0;
};

// The hash function for tables whose keys are digests.
struct DigestHash {
  using is_avalanching = void;  // Tells flat hash tables not to mix the hash again.

  size_t operator()(const Digest& digest) const { return digest.hash(); }
};

}  // namespace alloy::otlp
