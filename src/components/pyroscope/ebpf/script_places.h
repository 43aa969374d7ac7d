// Numbers the lines of scripts that stacks go through, so that stacks of a process can be compared.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/script_function.h"

namespace alloy::pyroscope::ebpf {

class ScriptPlaces {
 public:
  struct Place {
    std::shared_ptr<const ScriptFunction> function;
    int64_t line = 0;
    auto operator<=>(const Place&) const = default;
  };
  uint64_t number_of(const ScriptFrame& frame) {
    const auto [known, is_new] = by_frame_.try_emplace(frame);
    if (!is_new) return known->second;
    Place place{frame.function, frame.function->line_at(frame.instruction)};
    const auto [number, is_new_place] = numbers_.try_emplace(place, places_.size());
    if (is_new_place) places_.push_back(std::move(place));
    return known->second = number->second;
  }
  const Place& at(uint64_t number) const { return places_[number]; }

 private:
  struct FrameHash {
    size_t operator()(const ScriptFrame& frame) const {
      return key_of(reinterpret_cast<uint64_t>(frame.function.get()), frame.instruction);
    }
  };
  std::unordered_map<ScriptFrame, uint64_t, FrameHash> by_frame_;
  std::map<Place, uint64_t> numbers_;
  std::vector<Place> places_;
};

}  // namespace alloy::pyroscope::ebpf
