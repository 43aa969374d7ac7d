#include "text/patterns/data_pattern_budget.h"

#include <algorithm>

#include <re2/re2.h>

#include "base/system/thread_time.h"
#include "text/patterns/compile_pattern.h"
#include "text/patterns/pattern_cost.h"

namespace alloy {
namespace {

constexpr EvaluationLimits limits_of_use{.steps = 16'000'000, .bytes = 64 << 20};
constexpr uint64_t compilation_steps_max = 1'000'000;
constexpr int ordinary_instructions_max = 10'000;
constexpr int64_t ordinary_program_bytes_max = 256 << 10;
constexpr Duration free_time_per_use = 5ms;
constexpr Duration debt_max = 5s;
constexpr size_t recent_data_patterns_max = 4;

struct PatternsOfThread {
  std::vector<std::shared_ptr<const re2::RE2>> recent;
  Duration debt{};  // Slow uses add their CPU time, and the time between them pays it off.
  SteadyTime slow_use_ended_at;

  Duration debt_at(SteadyTime time) const {
    return std::max<Duration>(debt - (time - slow_use_ended_at), 0s);
  }
};
thread_local PatternsOfThread patterns_of_thread;

std::unexpected<Error> too_costly() {
  return fail("a pattern that comes from the data is too costly", ErrorKind::invalid);
}

}  // namespace

DataPatternBudget::DataPatternBudget()
    : debt_(patterns_of_thread.debt_at(real_clock().steady())),
      cpu_time_before_(cpu_time_of_thread()),
      budget_(limits_of_use),
      charged_(ThreadBudget::current() != nullptr ? ThreadBudget::current() : &budget_) {
  if (ThreadBudget::current() == &budget_) current_ = this;
}

DataPatternBudget::~DataPatternBudget() {
  if (current_ == this) current_ = nullptr;
  if (!has_large_pattern_) return;
  const Duration used = cpu_time_of_thread() - cpu_time_before_;
  if (used <= free_time_per_use) return;
  patterns_of_thread.debt = debt_ + used;
  patterns_of_thread.slow_use_ended_at = real_clock().steady();
}

void DataPatternBudget::check_search_time(size_t new_bytes) {
  constexpr Duration for_use = 250ms;
  constexpr Duration for_search = 20us;
  constexpr Duration for_byte = 2us;
  const Duration now = cpu_time_of_thread();
  const Duration until = searches_until_.value_or(now + for_use);
  if (now > until) budget_.require_steps(limits_of_use.steps + 1);
  searches_until_ = until + for_search + (for_byte * new_bytes);
}

Result<> DataPatternBudget::check() const {
  if (!budget_.is_spent()) return {};
  return too_costly();
}

Result<std::shared_ptr<const re2::RE2>> DataPatternBudget::compile(const std::string& source,
                                                                   int64_t bytes_max) {
  if (current_ == nullptr || ThreadBudget::current() != &current_->budget_)
    return compile_pattern(source, bytes_max);
  // Callers that write their own error for a bad pattern learn the real reason from check().
  const auto refuse = [] {
    current_->budget_.require_steps(limits_of_use.steps + 1);
    return too_costly();
  };
  const bool is_in_debt = current_->debt_ > debt_max;
  auto& recent = patterns_of_thread.recent;
  const auto known = std::ranges::find(recent, source, &re2::RE2::pattern);
  std::shared_ptr<const re2::RE2> pattern = known != recent.end() ? *known : nullptr;
  if (!pattern) {
    if (estimate_cost(source).steps > compilation_steps_max) return refuse();
    TRY(pattern,
        compile_pattern(source, is_in_debt ? ordinary_program_bytes_max : pattern_bytes_usual));
    if (!is_in_debt) recent.push_back(pattern);
    if (recent.size() > recent_data_patterns_max) recent.erase(recent.begin());
  }
  const bool is_large = pattern->error_code() == re2::RE2::ErrorPatternTooLarge ||
                        pattern->ProgramSize() > ordinary_instructions_max;
  if (is_large && is_in_debt) return refuse();
  current_->has_large_pattern_ |= is_large;
  return pattern;
}

}  // namespace alloy
