// Bounds the memory of a piece of work, whatever code it calls: operator new counts what the thread
// takes and frees meanwhile, and fails beyond the ceiling. Budgets come first, because they can say
// more and also count time. This catches what none of them has foreseen.
//
//   TRY(auto page, under_ceiling(64 << 20, [&] { return make_page(); }));
//
// The work is left by an exception, so it must not need to undo anything by hand. Builds with
// sanitizers have their own operator new, and so no ceilings.
#pragma once

#include <algorithm>
#include <cstdint>
#include <new>
#include <type_traits>

#include "base/error.h"

namespace alloy {

// A ceiling is thread-local, so it must not live across a co_await. A nested one can only lower it.
class MemoryCeiling {
 public:
  struct Reached : std::bad_alloc {};

  explicit MemoryCeiling(uint64_t bytes_max) : outer_end_(end_) {
    const auto bytes = static_cast<int64_t>(std::min<uint64_t>(bytes_max, none / 2));
    end_ = std::min(end_, held_ + bytes);
  }
  ~MemoryCeiling() { end_ = outer_end_; }
  MemoryCeiling(const MemoryCeiling&) = delete;
  MemoryCeiling& operator=(const MemoryCeiling&) = delete;

  // The allocator calls the next three functions. require() throws Reached above the ceiling.
  static bool is_set() { return end_ != none; }
  static void require(size_t bytes) {
    if (held_ > end_ || bytes > static_cast<uint64_t>(end_ - held_)) refuse(bytes);
  }
  static void count(int64_t bytes) { held_ += bytes; }

  static Error refusal(uint64_t bytes_max);

 private:
  static constexpr int64_t none = INT64_MAX;
  static void refuse(size_t bytes);

  static inline constinit thread_local int64_t held_ = 0;
  static inline constinit thread_local int64_t end_ = none;
  const int64_t outer_end_;
};

// Returns the result of the work, or an error that names the ceiling.
template <class Work, class T = std::invoke_result_t<Work>>
Result<T> under_ceiling(uint64_t bytes_max, Work work) {
  try {
    const MemoryCeiling ceiling(bytes_max);
    if constexpr (std::is_void_v<T>) {
      work();
      return {};
    } else {
      return Result<T>(std::in_place, work());
    }
  } catch (const MemoryCeiling::Reached&) {
    return std::unexpected(MemoryCeiling::refusal(bytes_max));
  }
}

}  // namespace alloy
