// A consistent hash ring that assigns keys to backends. Its points are the same as in Grafana
// Alloy, so both programs send a trace to the same backend.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::otelcol::loadbalancing {

// The checksum of a key. Keys can be joined without reading their texts again.
struct KeySum {
  static KeySum of(std::string_view text);
  void append(KeySum next);

  uint32_t crc = 0;
  size_t bytes = 0;
};

class HashRing {
 public:
  HashRing() = default;
  // Names are hashed as written, so "a" and "a:4317" get different positions on the ring.
  explicit HashRing(const std::vector<std::string>& names);

  bool empty() const { return points_.empty(); }
  // Returns the index of the name that owns the key. The ring must not be empty.
  size_t owner(std::string_view key) const { return owner(KeySum::of(key)); }
  size_t owner(KeySum key) const;

 private:
  struct Point {
    uint32_t position;
    uint32_t owner;
  };
  std::vector<Point> points_;  // Sorted by position.
};

}  // namespace alloy::otelcol::loadbalancing
