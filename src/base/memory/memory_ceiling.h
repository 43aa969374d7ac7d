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
#include <utility>

#include "base/error.h"

namespace alloy {

// A ceiling is thread-local, so it must not live across a co_await. A nested one can only lower it.
class MemoryCeiling {
 public:
  struct Reached : std::bad_alloc {};

  explicit MemoryCeiling(uint64_t bytes_max) : outer_end_(end_) {
    end_ = std::min(end_, held_after(bytes_max));
  }
  ~MemoryCeiling() { end_ = outer_end_; }
  MemoryCeiling(const MemoryCeiling&) = delete;
  MemoryCeiling& operator=(const MemoryCeiling&) = delete;

  // While this lives, `notice` is called once before work under a ceiling takes more than `bytes`.
  // It runs inside the allocator, and may wait there.
  class Threshold {
   public:
    Threshold(uint64_t bytes, void (*notice)())
        : outer_begin_(std::exchange(threshold_, held_after(bytes))),
          outer_notice_(std::exchange(notice_, notice)) {}
    ~Threshold() {
      threshold_ = outer_begin_;
      notice_ = outer_notice_;
    }
    Threshold(const Threshold&) = delete;
    Threshold& operator=(const Threshold&) = delete;

   private:
    const int64_t outer_begin_;
    void (*const outer_notice_)();
  };

  // The allocator calls the next three functions. require() throws Reached above the ceiling.
  static bool is_set() { return end_ != none; }
  static void require(size_t bytes) {
    const int64_t wanted = held_after(bytes);
    if (wanted > end_) refuse(bytes);
    if (wanted > threshold_) pass_threshold();
  }
  static void count(int64_t bytes) { held_ += bytes; }

  static Error refusal(uint64_t bytes_max);

 private:
  static constexpr int64_t none = INT64_MAX;
  static int64_t held_after(uint64_t bytes) {
    return held_ + static_cast<int64_t>(std::min<uint64_t>(bytes, none / 2));
  }
  static void refuse(size_t bytes);
  static void pass_threshold();

  static inline constinit thread_local int64_t held_ = 0;
  static inline constinit thread_local int64_t end_ = none;
  static inline constinit thread_local int64_t threshold_ = none;
  static inline constinit thread_local void (*notice_)() = nullptr;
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
