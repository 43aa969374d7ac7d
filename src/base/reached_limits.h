// Counts and logs cases where a limit has changed data, for code that has no logger.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

#include "base/log.h"

namespace alloy {

// Collects the limits that relabel rules and patterns hit. Any component may apply those, so one
// thread-safe object serves the whole process.
class ReachedLimits {
 public:
  enum class Kind : unsigned char { relabel_too_long, short_lookahead };
  static constexpr size_t kinds_count = 2;

  explicit ReachedLimits(Logger logger) : logger_(std::move(logger)) {}

  // The returned object receives all note() calls until it is destroyed or watch() is called again.
  static std::shared_ptr<const ReachedLimits> watch(Logger logger);
  static void note(Kind kind, std::string_view warning, std::initializer_list<LogField> fields);

  uint64_t count(Kind kind) const { return counts_[static_cast<size_t>(kind)]; }

 private:
  const Logger logger_;
  std::array<std::atomic<uint64_t>, kinds_count> counts_ = {};
};

}  // namespace alloy
