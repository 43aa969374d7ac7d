// Decodes the compressed numbers in the tables of HotSpot (UNSIGNED5, from the format Pack200).
#pragma once

#include <cstdint>

#include "components/pyroscope/ebpf/hotspot/hotspot_layout.h"

namespace alloy::pyroscope::ebpf {

// Reads from an address onward. Memory that isn't there counts as zeroes.
class HotSpotNumbers {
 public:
  // `memory` has to outlive this object.
  HotSpotNumbers(const HotSpotLayout& layout, RemoteMemory& memory, uint64_t address)
      : memory_(memory), address_(address), lowest_(layout.has_numbers_without_zero ? 1 : 0) {}

  uint8_t take_byte() { return memory_.record<uint8_t>(address_++); }
  // Reads up to five bytes, each weighing 64 times the one before. A low byte ends the number.
  uint32_t take() {
    constexpr uint32_t continued_min = 192;
    uint32_t number = 0;
    for (unsigned shift = 0; shift <= 24; shift += 6) {
      const uint32_t byte = take_byte();
      if (byte < lowest_) return 0;
      number += (byte - lowest_) << shift;
      if (byte < continued_min) break;
    }
    return number;
  }
  // The sign is in the lowest bit.
  int32_t take_signed() {
    const uint32_t number = take();
    return static_cast<int32_t>((number & 1) != 0 ? ~(number >> 1) : number >> 1);
  }

 private:
  RemoteMemory& memory_;
  uint64_t address_;
  uint32_t lowest_;
};

}  // namespace alloy::pyroscope::ebpf
