// Limits the work for a pattern that comes from telemetry, where each item may bring another one.
//
// One use has fixed limits. A thread that spends most of its time on very large patterns refuses
// those for a while. Ordinary ones go on, since their statement may be the one that masks.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/error.h"
#include "text/evaluation_budget.h"

namespace alloy {

// While it exists, the patterns of this thread are charged to it, unless the thread already has a
// budget. It must not live across a co_await.
class DataPatternBudget {
 public:
  DataPatternBudget();
  ~DataPatternBudget();
  DataPatternBudget(const DataPatternBudget&) = delete;
  DataPatternBudget& operator=(const DataPatternBudget&) = delete;

  // A search that is refused finds nothing, so its result only counts if this succeeds.
  Result<> check() const;

  // Is like compile_pattern(), but under such a budget it reuses the thread's recent patterns.
  static Result<std::shared_ptr<const re2::RE2>> compile(const std::string& source,
                                                         int64_t bytes_max);

  // Exhausts the budget if the searches so far took far too long for the size of their texts.
  // `new_bytes` is 0 for a further search in the same text.
  static void before_search(size_t new_bytes) {
    if (current_ != nullptr) current_->check_search_time(new_bytes);
  }

 private:
  void check_search_time(size_t new_bytes);

  static inline constinit thread_local DataPatternBudget* current_ = nullptr;

  const Duration debt_;
  const Duration cpu_time_before_;
  EvaluationBudget budget_;
  const ThreadBudget charged_;
  std::optional<Duration> searches_until_;  // A deadline in the thread's CPU time.
  bool has_large_pattern_ = false;
};

}  // namespace alloy
