// Limits the memory of targets, each of which may hold its own copy of a long text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/memory/memory_share.h"

namespace alloy {

inline constexpr std::string_view too_many_long_targets =
    "what the targets get beyond 4 KiB each takes more than 128 MiB or half the memory limit";

// Returns the total size of the names and values in a LabelSet or a list of labels.
size_t bytes_of_labels(const auto& labels) {
  size_t bytes = 0;
  for (size_t i = 0; i < labels.size(); ++i)
    bytes += labels[i].name.size() + labels[i].value.size();
  return bytes;
}

// Adds a target's excess size to its list's total `long_bytes`, and tells whether it may be kept. A
// target derived from one other target is only charged for its growth beyond `former_bytes`.
inline bool admit_target(size_t& long_bytes, size_t bytes, size_t former_bytes = 0) {
  constexpr size_t usual_bytes_max = 4 << 10;
  constexpr size_t long_bytes_max = 128 << 20;
  if (bytes <= former_bytes + usual_bytes_max) return true;
  long_bytes += bytes - former_bytes - usual_bytes_max;
  return long_bytes <= bytes_of_share({.parts = 2, .bytes_max = long_bytes_max});
}

// Limits all targets of one refresh together. A few kilobytes of an answer can stand for millions
// of targets, or for a long label on each of them, in loops that make many TargetBuilders.
class TargetAllowance {
 public:
  // The code that opens a Scope must catch this exception and fail with refusal().
  struct Exceeded : std::bad_alloc {};

  // While a Scope lives, the targets that this thread builds are charged to the allowance.
  class Scope {
   public:
    explicit Scope(TargetAllowance* allowance) : outer_(std::exchange(current_, allowance)) {}
    ~Scope() { current_ = outer_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    TargetAllowance* const outer_;
  };

  // require() and take() throw if the bytes don't fit, and do nothing outside a Scope.
  static void require(uint64_t bytes) {
    if (current_ != nullptr && current_->taken_ + bytes > bytes_max()) throw Exceeded();
  }
  static void take(uint64_t bytes) {
    require(bytes);
    if (current_ != nullptr) current_->taken_ += bytes;
  }

  uint64_t taken_bytes() const { return taken_; }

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

}  // namespace alloy
