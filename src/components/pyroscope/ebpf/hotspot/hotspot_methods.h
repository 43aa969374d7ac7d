// The names, files and lines of Java's methods, read from the memory of HotSpot.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/hotspot/hotspot_layout.h"
#include "components/pyroscope/ebpf/offset_table.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

// A Java method, whose instructions are identified by their offsets in its bytecode.
class HotSpotMethod final : public ScriptFunction {
 public:
  HotSpotMethod(std::string name, std::string file, uint64_t bytecode, OffsetTable lines)
      : ScriptFunction(std::move(name), std::move(file)),
        bytecode_(bytecode),
        lines_(std::move(lines)) {}

  // Returns the offset of an address in its bytecode, or 0 for one that can't be there.
  uint64_t offset_of(uint64_t address) const {
    return address - bytecode_ <= UINT16_MAX ? address - bytecode_ : 0;
  }
  int64_t line_at(uint64_t instruction) const override {
    return static_cast<int64_t>(lines_.at(static_cast<int64_t>(instruction)).value_or(0));
  }

 private:
  uint64_t bytecode_;
  OffsetTable lines_;
};

class HotSpotMethods {
 public:
  // `layout` and `memory` must outlive this object.
  HotSpotMethods(const HotSpotLayout& layout, RemoteMemory& memory)
      : layout_(layout), memory_(memory) {}

  // Returns null if there is no method at the address.
  std::shared_ptr<const HotSpotMethod> find(uint64_t method, uint64_t now);

 private:
  std::string symbol_at(uint64_t symbol);
  // Returns the symbol with this number among the constants of a class.
  std::string constant_in(uint64_t pool, uint64_t index);
  OffsetTable read_lines(uint64_t table);
  std::shared_ptr<const HotSpotMethod> read_method(uint64_t body);

  const HotSpotLayout& layout_;
  RemoteMemory& memory_;
  AddressCache<HotSpotMethod> methods_{Trust::lasting};
};

}  // namespace alloy::pyroscope::ebpf
