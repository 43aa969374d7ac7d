// Compiles regular expressions, and charges the budget of the thread for compiling and matching. A
// pattern of ten bytes can become a program of megabytes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/error.h"
#include "text/evaluation_budget.h"

namespace alloy {

// This is RE2's default memory limit for a pattern.
inline constexpr int64_t pattern_bytes_usual = int64_t{8} << 20;

// Ends the update of a component whose patterns pass their limit, or a second after `stop`. Like
// MemoryCeiling, it throws, since our own constants expect no error. It must not live across a
// co_await.
class CompilationStop {
 public:
  explicit CompilationStop(std::stop_token stop);
  ~CompilationStop();
  CompilationStop(const CompilationStop&) = delete;
  CompilationStop& operator=(const CompilationStop&) = delete;

  static void count(uint64_t instructions);
  static void throw_if_reached();

 private:
  static inline constinit thread_local CompilationStop* current_ = nullptr;

  const std::stop_token stop_;
  CompilationStop* const outer_;
  uint64_t instructions_ = 0;
  std::optional<std::chrono::steady_clock::time_point> noticed_at_;
};

// While it exists, the thread compiles each pattern only once under its budget. It is for work that
// decodes the same settings again and again, and must not live across a co_await.
class KeptPatterns {
 public:
  KeptPatterns();
  ~KeptPatterns();
  KeptPatterns(const KeptPatterns&) = delete;
  KeptPatterns& operator=(const KeptPatterns&) = delete;

  using Key = std::pair<std::string, int64_t>;  // The pattern's text and its memory limit.
  // Returns null if the thread hasn't kept the pattern.
  static std::shared_ptr<const re2::RE2> find(const Key& key);
  static void keep(Key key, std::shared_ptr<const re2::RE2> pattern, uint64_t bytes);

 private:
  static inline constinit thread_local KeptPatterns* current_ = nullptr;

  KeptPatterns* const outer_;
  std::map<Key, std::shared_ptr<const re2::RE2>> patterns_;
  uint64_t bytes_ = 0;
};

// It fails if the pattern costs too much. The result says with ok() whether the pattern is valid.
Result<std::shared_ptr<const re2::RE2>> compile_pattern(const std::string& source,
                                                        int64_t bytes_max = pattern_bytes_usual);

// Like compile_pattern(), for functions of the configuration language. It reuses the budget's
// recent patterns, and returns null if the budget is spent.
std::shared_ptr<const re2::RE2> find_or_compile_pattern(const std::string& source,
                                                        EvaluationBudget& budget);

// Returns the most that a search in a text is charged.
uint64_t search_steps_max(const re2::RE2& pattern, size_t text_bytes);

// Tells whether the worst case takes more than about a tenth of a second.
bool may_search_long(const re2::RE2& pattern, size_t text_bytes);

// Tells whether time is left and the worst case fits the budget: a search can't be interrupted.
bool allows_search(EvaluationBudget& budget, const re2::RE2& pattern, size_t text_bytes);
// Tells whether the thread's budget, if any, allows a search. A refused search finds nothing.
inline bool may_search(const re2::RE2& pattern, size_t text_bytes) {
  EvaluationBudget* const budget = ThreadBudget::current();
  return budget == nullptr || allows_search(*budget, pattern, text_bytes);
}

}  // namespace alloy
