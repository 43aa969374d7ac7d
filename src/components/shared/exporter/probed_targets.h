// The targets of an exporter that asks other machines, which come as blocks or as a list.
#pragma once

#include <ranges>
#include <vector>

#include "signals/targets.h"

namespace alloy {

// Returns all targets in the form of blocks. A discovery's list can be long, so the view shares it
// and only reads one target at a time.
template <class Block>
auto all_targets(std::vector<Block> blocks, TargetList list, Block (*read)(const Target&)) {
  const auto places = std::views::iota(size_t{0}, blocks.size() + list.size());
  return std::views::transform(
      places, [blocks = std::move(blocks), list = std::move(list), read](size_t place) {
        return place < blocks.size() ? blocks[place] : read(list[place - blocks.size()]);
      });
}

}  // namespace alloy
