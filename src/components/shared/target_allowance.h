// Limits all targets of one refresh together. A few kilobytes of an answer can stand for millions
// of targets, or for a long label on each of them, in loops that make many TargetBuilders.
#pragma once

#include <cstdint>
#include <new>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/memory/memory_limit.h"

namespace alloy::discovery {

class TargetAllowance {
 public:
  // Whoever opens a scope catches this, and fails with refusal().
  struct Exceeded : std::bad_alloc {};

  // The targets that this thread builds count while it lives.
  class Scope {
   public:
    explicit Scope(TargetAllowance* allowance) : outer_(std::exchange(current_, allowance)) {}
    ~Scope() { current_ = outer_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    TargetAllowance* const outer_;
  };

  // These two throw if the bytes don't fit, and do nothing outside a scope.
  static void require(uint64_t bytes) {
    if (current_ != nullptr && current_->taken_ + bytes > bytes_max()) throw Exceeded();
  }
  static void take(uint64_t bytes) {
    require(bytes);
    if (current_ != nullptr) current_->taken_ += bytes;
  }

  static std::unexpected<Error> refusal() {
    return fail(fmt::format("the targets take more than {} MiB", bytes_max() >> 20));
  }

 private:
  static constexpr uint64_t unlimited_bytes_max = uint64_t{768} << 20;
  static uint64_t bytes_max() {
    return program_memory_limit() > 0 ? program_memory_limit() : unlimited_bytes_max;
  }

  static inline constinit thread_local TargetAllowance* current_ = nullptr;
  uint64_t taken_ = 0;
};

}  // namespace alloy::discovery
