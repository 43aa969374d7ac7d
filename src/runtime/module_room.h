// Limits the total size of all modules, since a few nested declares can create any number of them.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"

namespace alloy::runtime {

// A module's share of a size limit for all modules. It is released when the module is destroyed.
class ModuleRoom {
 public:
  using Total = std::shared_ptr<std::atomic<size_t>>;  // Shared by all modules of a graph.

  explicit ModuleRoom(Total total) : total_(std::move(total)) {}
  ~ModuleRoom() { *total_ -= taken_; }
  ModuleRoom(const ModuleRoom&) = delete;
  ModuleRoom& operator=(const ModuleRoom&) = delete;

  // Reserves this module's share of the block limit. A long id counts extra, as blocks copy it.
  Result<> resize(size_t blocks, size_t id_bytes) {
    const size_t wanted = (blocks + blocks_per_module) * (1 + id_bytes / usual_id_bytes);
    if (wanted > taken_) TRY(check(*total_ + (wanted - taken_)));
    *total_ += wanted - std::exchange(taken_, wanted);
    return {};
  }
  static Result<> check(size_t blocks) {
    if (blocks <= blocks_max) return {};
    return fail(fmt::format("the modules have more than {} blocks together", blocks_max));
  }

  // An empty module takes about as much memory as this many blocks.
  static constexpr size_t blocks_per_module = 10;

 private:
  static constexpr size_t usual_id_bytes = 512;
  static constexpr size_t blocks_max = 1'000'000;

  const Total total_;
  size_t taken_ = 0;
};

}  // namespace alloy::runtime
