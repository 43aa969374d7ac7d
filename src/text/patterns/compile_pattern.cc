#include "text/patterns/compile_pattern.h"

#include <algorithm>
#include <atomic>
#include <random>
#include <stdexcept>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/clock.h"
#include "base/memory/memory_share.h"
#include "text/patterns/pattern_cost.h"
#include "text/patterns/patterns_in_use.h"

namespace alloy {
namespace {

constexpr uint64_t steps_per_instruction = 2;
constexpr uint64_t bytes_per_instruction = 16;
constexpr uint64_t component_instructions_max = 20'000'000;
constexpr size_t recent_patterns_max = 8;
constexpr uint64_t kept_pattern_bytes_max = uint64_t{256} << 20;

// These limits hold without a budget too. A stop mustn't have to wait longer for a compilation.
Result<> check_limits(const PatternCost& cost) {
  constexpr uint64_t steps_max = 20'000'000;
  constexpr uint64_t bytes_min = 128 << 20;
  const uint64_t bytes_max = std::max(bytes_of_share({.bytes_max = 1 << 30}), bytes_min);
  if (cost.bytes <= bytes_max && cost.steps <= steps_max) return {};
  return fail(fmt::format("compiling a regular expression takes more than {} MiB or {} steps",
                          bytes_max >> 20, steps_max),
              ErrorKind::invalid);
}

// A pattern that is too large has been compiled up to its limit.
uint64_t instructions_of(const re2::RE2& pattern) {
  if (pattern.error_code() == re2::RE2::ErrorPatternTooLarge)
    return pattern.options().max_mem() / 12;
  return std::max(pattern.ProgramSize(), 0);
}

uint64_t groups_of(const re2::RE2& pattern) {
  return std::max(pattern.NumberOfCapturingGroups(), 0);
}

// In the worst case, a search visits each instruction for each byte, and copies the places of all
// groups at each of them.
uint64_t search_visits(const re2::RE2& pattern, size_t text_bytes) {
  constexpr uint64_t places_per_visit = 16;
  const uint64_t copying = groups_of(pattern) * groups_of(pattern) / places_per_visit;
  return (text_bytes + 1) * (static_cast<uint64_t>(std::max(pattern.ProgramSize(), 0)) + copying);
}

// RE2's memory limit omits copies of group positions. With few groups, the visit limit bounds them.
uint64_t search_bytes(const re2::RE2& pattern, size_t text_bytes) {
  constexpr uint64_t few_groups = 32;
  const uint64_t groups = groups_of(pattern);
  if (groups <= few_groups) return 0;
  const uint64_t copies = std::min<uint64_t>(pattern.ProgramSize(), 2 * groups * (text_bytes + 1));
  return copies * groups * 2 * sizeof(char*);
}

// Counts the live RE2 programs that may fill their DFA caches.
constinit std::atomic<uint64_t> filling_programs = 0;

// RE2 fills the unused part of its memory allowance with a cache that it never frees. Even a short
// pattern such as \d.{0,40}x fills any allowance, and is several times slower with a small one. So
// the allowance grows with the memory limit and with a large pattern's size, and shrinks with the
// number of such programs, `rivals`.
std::unique_ptr<const re2::RE2> make_program(const std::string& source, uint64_t bytes_max,
                                             uint64_t rivals) {
  constexpr uint64_t cache_bytes_max = 32 << 20;
  constexpr uint64_t room_min = 256 << 10;
  constexpr uint64_t crowded_room_min = 16 << 10;
  constexpr uint64_t room_per_source_byte = 2048;
  constexpr uint64_t room_per_instruction = 512;  // With less memory, RE2 uses no cache.
  constexpr uint64_t few_rivals = 8;
  const auto shrunk = [&](uint64_t bytes) {
    return std::max(bytes * few_rivals / std::max(rivals, few_rivals), crowded_room_min);
  };
  const uint64_t usual = std::max(bytes_of_share({.parts = 128, .bytes_max = 16 << 20}), room_min);
  const uint64_t least = shrunk(std::min(usual, bytes_max));
  const uint64_t largest = bytes_of_share({.parts = 16, .bytes_max = cache_bytes_max});
  const uint64_t most = std::max(shrunk(largest), least);
  uint64_t room = std::clamp(source.size() * room_per_source_byte, least, most);
  re2::RE2::Options options;
  options.set_log_errors(false);
  while (true) {
    options.set_max_mem(static_cast<int64_t>(std::min(room, bytes_max)));
    auto program = std::make_unique<const re2::RE2>(source, options);
    const uint64_t wanted = program->error_code() == re2::RE2::ErrorPatternTooLarge
                                ? 8 * room
                                : std::min(instructions_of(*program) * room_per_instruction, most);
    if (wanted <= room || room >= bytes_max) return program;
    room = wanted;
  }
}

std::shared_ptr<const re2::RE2> make_counted_program(const std::string& source,
                                                     uint64_t bytes_max) {
  if (!may_fill_its_cache(source)) return make_program(source, bytes_max, 0);
  auto program = make_program(source, bytes_max, filling_programs);
  ++filling_programs;
  return {program.release(), [](const re2::RE2* unused) {
            delete unused;
            --filling_programs;
          }};
}

// Threads that search with the same program share a lock, so a small one has several copies.
std::shared_ptr<const re2::RE2> find_or_make_program(const std::string& source, int64_t bytes_max) {
  constexpr int large_instructions_min = 1000;
  constexpr unsigned copies_max = 11;
  static auto& in_use = *new PatternsInUse();  // Threads may compile while the program ends.
  // The copy is chosen at random: round robin would give all users of 11 patterns the same copies.
  thread_local std::minstd_rand random;
  const std::string key = fmt::format("{} {}", bytes_max, source);
  const std::string key_of_copy = fmt::format("{}/{}", random() % copies_max, key);
  if (auto known = in_use.find(key)) return known;
  if (auto known = in_use.find(key_of_copy)) return known;
  auto program = make_counted_program(source, static_cast<uint64_t>(bytes_max));
  in_use.add(program->ProgramSize() >= large_instructions_min ? key : key_of_copy, program);
  return program;
}

}  // namespace

CompilationStop::CompilationStop(std::stop_token stop)
    : stop_(std::move(stop)), outer_(std::exchange(current_, this)) {}

CompilationStop::~CompilationStop() { current_ = outer_; }

void CompilationStop::count(uint64_t instructions) {
  if (current_ != nullptr) current_->instructions_ += instructions;
}

void CompilationStop::throw_if_reached() {
  if (current_ != nullptr && current_->instructions_ > component_instructions_max) {
    throw std::runtime_error(
        fmt::format("its regular expressions have more than {} instructions together",
                    component_instructions_max));
  }
  if (current_ == nullptr || !current_->stop_.stop_requested()) return;
  const SteadyTime now = real_clock().steady();
  const SteadyTime noticed = current_->noticed_at_.value_or(now);
  current_->noticed_at_ = noticed;
  if (now - noticed > 1s) throw std::runtime_error("the program is stopping");
}

KeptPatterns::KeptPatterns() : outer_(std::exchange(current_, this)) {}

KeptPatterns::~KeptPatterns() { current_ = outer_; }

std::shared_ptr<const re2::RE2> KeptPatterns::find(const Key& key) {
  if (current_ == nullptr) return nullptr;
  const auto found = current_->patterns_.find(key);
  return found != current_->patterns_.end() ? found->second : nullptr;
}

void KeptPatterns::keep(Key key, std::shared_ptr<const re2::RE2> pattern, uint64_t bytes) {
  const EvaluationBudget* const budget = ThreadBudget::current();
  if (current_ == nullptr || budget == nullptr) return;
  // The budget releases a block's bytes once it is evaluated, but kept patterns stay in memory.
  if (current_->bytes_ + bytes >
      std::min<uint64_t>(kept_pattern_bytes_max, budget->bytes_left() / 2))
    return;
  current_->bytes_ += bytes;
  current_->patterns_.emplace(std::move(key), std::move(pattern));
}

Result<std::shared_ptr<const re2::RE2>> compile_pattern(const std::string& source,
                                                        int64_t bytes_max) {
  CompilationStop::throw_if_reached();
  EvaluationBudget* const budget = ThreadBudget::current();
  const PatternCost cost = estimate_cost(source);
  if (budget == nullptr) {
    TRY(check_limits(cost));
    auto pattern = find_or_make_program(source, bytes_max);
    CompilationStop::count(std::max(instructions_of(*pattern), cost.steps / steps_per_instruction));
    return pattern;
  }

  if (auto kept = KeptPatterns::find({source, bytes_max})) return kept;
  const auto refuse = [&] { return fail(budget->refusal(), ErrorKind::invalid); };
  if (!budget->require_bytes(cost.bytes) || !budget->take_steps(cost.steps)) return refuse();
  if (const auto within = check_limits(cost); !within && !budget->refuse(within.error().message()))
    return refuse();
  // While it compiles, RE2 takes several times the size of the program.
  const auto room = std::max(static_cast<int64_t>(budget->bytes_left() / 8), pattern_bytes_usual);
  auto pattern = find_or_make_program(source, std::min(bytes_max, room));
  const bool is_too_large = pattern->error_code() == re2::RE2::ErrorPatternTooLarge;
  if (is_too_large && room < bytes_max) budget->require_bytes(UINT64_MAX);
  const uint64_t instructions = instructions_of(*pattern);
  if (!budget->take_steps(instructions * steps_per_instruction) ||
      !budget->take_bytes(instructions * bytes_per_instruction))
    return refuse();
  KeptPatterns::keep({source, bytes_max}, pattern,
                     cost.bytes + (is_too_large ? 0 : instructions * bytes_per_instruction));
  return pattern;
}

std::shared_ptr<const re2::RE2> find_or_compile_pattern(const std::string& source,
                                                        EvaluationBudget& budget) {
  auto& recent = budget.recent_patterns;
  for (const auto& known : recent)
    if (known->pattern() == source) return known;
  const ThreadBudget charged(&budget);
  auto pattern = compile_pattern(source);
  if (!pattern) return nullptr;
  if (recent.size() == recent_patterns_max) recent.erase(recent.begin());
  return recent.emplace_back(*std::move(pattern));
}

uint64_t search_steps_max(const re2::RE2& pattern, size_t text_bytes) {
  constexpr uint64_t usual_visits_per_step = 256;
  return search_visits(pattern, text_bytes) / usual_visits_per_step;
}

bool may_search_long(const re2::RE2& pattern, size_t text_bytes) {
  constexpr uint64_t short_visits = 10'000'000;
  return search_visits(pattern, text_bytes) > short_visits;
}

bool allows_search(EvaluationBudget& budget, const re2::RE2& pattern, size_t text_bytes) {
  constexpr uint64_t visits_per_step = 64;
  const uint64_t steps = search_visits(pattern, text_bytes) / visits_per_step;
  return budget.require_steps(steps) && budget.require_bytes(search_bytes(pattern, text_bytes)) &&
         budget.pass_time(steps + 1);
}

}  // namespace alloy
