// The id of a trace as a key of tables.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <random>
#include <string_view>
#include <xxhash.h>

namespace alloy::otelcol::tail_sampling {

// A trace id of 16 bytes. A shorter id is padded with zeros, as in Grafana Alloy.
struct TraceKey {
  std::array<char, 16> bytes = {};

  TraceKey() = default;
  explicit TraceKey(std::string_view id) {
    if (id.size() == bytes.size()) [[likely]] {
      // The compiler inlines a fixed-size copy.
      std::copy_n(id.begin(), bytes.size(), bytes.begin());
      return;
    }
    std::copy_n(id.begin(), std::min(id.size(), bytes.size()), bytes.begin());
  }
  std::string_view id() const { return {bytes.data(), bytes.size()}; }
  friend auto operator<=>(const TraceKey&, const TraceKey&) = default;
};

// Each process has its own seed, so that nobody can choose ids that all fall into one place.
class TraceKeyHash {
 public:
  using is_avalanching = void;  // Tells Boost's hash tables not to mix the hash again.

  size_t operator()(const TraceKey& key) const {
    return XXH3_64bits_withSeed(key.bytes.data(), key.bytes.size(), seed_);
  }

 private:
  static uint64_t seed_of_process() {
    static const uint64_t seed = std::random_device()();
    return seed;
  }

  uint64_t seed_ = seed_of_process();
};

}  // namespace alloy::otelcol::tail_sampling
