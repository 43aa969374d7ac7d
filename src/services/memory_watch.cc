#include "services/memory_watch.h"

#include <algorithm>
#include <fstream>
#include <unistd.h>

#include "base/linux/heap.h"
#include "base/linux/program_code.h"

namespace alloy {
namespace {

constexpr Duration look_interval = 250ms;
// Releasing memory has a cost, so it is done ever more rarely if it doesn't help.
constexpr Duration relief_interval_min = 1s;
constexpr Duration relief_interval_max = 1min;
// How often to look for freed memory, and how much of it is worth returning.
constexpr Duration return_interval = 5s;
constexpr uint64_t returned_min = 2 << 20;
// How often to release the pages of the program's code. Code in constant use is then mapped again,
// which takes less than a millisecond.
constexpr Duration code_interval = 1min;
// The interval between log messages while the level keeps changing.
constexpr Duration said_every = 30s;

// Returns the resident memory that isn't backed by a file, so it excludes the program's code.
uint64_t anonymous_bytes() {
  int64_t all = 0;
  int64_t resident = 0;
  int64_t of_files = 0;
  std::ifstream("/proc/self/statm") >> all >> resident >> of_files;
  return static_cast<uint64_t>(std::max<int64_t>(resident - of_files, 0) * ::sysconf(_SC_PAGESIZE));
}

}  // namespace

FreedMemory freed_memory() {
  limit_free_heap();
  const auto bytes = [] {
    const uint64_t allocated = heap_bytes_in_use();
    const uint64_t resident = anonymous_bytes();
    return resident - std::min(resident, allocated);
  };
  return {.bytes = bytes, .trim = trim_heap, .release_code = release_program_code};
}

MemoryWatch::MemoryWatch(MemoryBudget& budget, Clock& clock, Logger logger, FreedMemory freed)
    : budget_(budget), clock_(clock), logger_(std::move(logger)), freed_(std::move(freed)) {}

void MemoryWatch::register_metrics(MetricRegistry& metrics) {
  metrics.function("alloy_memory_limit_bytes",
                   "What the program may use of memory; 0: there is no limit.", MetricType::gauge,
                   [this] { return static_cast<double>(budget_.limit()); });
  metrics.function("alloy_memory_level",
                   "How near the limit is: 0 plenty, 1 tight, 2 high (pushes are refused), 3 full "
                   "(scrapes of new targets are left out, log sources wait), 4 over.",
                   MetricType::gauge, [this] { return static_cast<double>(budget_.level()); });
  metrics.function("alloy_memory_given_back_total",
                   "How often caches were given up because memory was tight.", MetricType::counter,
                   [this] { return relieved_.value(); });
}

void MemoryWatch::say(MemoryLevel level, SteadyTime now) {
  if (level == said_ || (level < said_ && level != MemoryLevel::plenty)) return;
  if (said_at_ != SteadyTime() && now - said_at_ < said_every) return;
  said_ = level;
  said_at_ = now;
  const auto report = [&](LogLevel severity, std::string_view what) {
    logger_.log(severity, what,
                {{"level", name_of(level)},
                 {"used_bytes", budget_.used()},
                 {"limit_bytes", budget_.limit()}});
  };
  if (level == MemoryLevel::plenty) return report(LogLevel::info, "There is enough memory again");
  if (level == MemoryLevel::tight) return report(LogLevel::info, "Memory is tight");
  report(LogLevel::warn, "Memory is short, load is shed");
}

bool MemoryWatch::look() {
  const MemoryLevel level = budget_.level();
  const SteadyTime now = clock_.steady();
  say(level, now);
  if (level == MemoryLevel::plenty) {
    relieved_level_ = level;
    return false;
  }
  const bool is_worse = level > relieved_level_;
  if (is_worse) {
    relief_interval_ = relief_interval_min;
  } else if (now - relieved_at_ < relief_interval_) {
    return false;
  } else {
    relief_interval_ = std::min(2 * relief_interval_, relief_interval_max);
  }
  relieved_level_ = level;
  relieved_at_ = now;
  return true;
}

void MemoryWatch::give_back() {
  relieved_.add();
  budget_.give_back();
  trim();
}

void MemoryWatch::trim() {
  freed_.trim();
  kept_ = freed_.bytes();
}

void MemoryWatch::return_freed() {
  budget_.tidy();
  const uint64_t bytes = freed_.bytes();
  kept_ = std::min(kept_, bytes);
  if (bytes - kept_ >= returned_min) trim();
}

Task<> MemoryWatch::run(AnyExecutor blocking, StopToken stop) {
  const bool is_limited = budget_.limit() != 0;
  SteadyTime due = clock_.steady() + return_interval;
  SteadyTime sweep_due = clock_.steady();
  // Code pages are released often at first, as most code only runs at the start and for first data.
  SteadyTime code_due = due;
  Duration code_pause = return_interval;
  while (co_await clock_.sleep(is_limited ? look_interval : return_interval, stop) ==
         Wake::elapsed) {
    if (is_limited && look()) co_await run_blocking(blocking, [this] { give_back(); });
    // What earlier requests have freed or left in caches must not keep the next ones out.
    if (budget_.take_shortage()) {
      const bool sweeps = clock_.steady() >= sweep_due;
      if (sweeps) sweep_due = clock_.steady() + return_interval;
      co_await run_blocking(blocking, [this, sweeps] {
        if (sweeps) budget_.give_back();
        return_freed();
      });
    }
    if (clock_.steady() < due) continue;
    due = clock_.steady() + return_interval;
    co_await run_blocking(blocking, [this] { return_freed(); });
    if (clock_.steady() < code_due) continue;
    code_pause = std::min(2 * code_pause, code_interval);
    code_due = clock_.steady() + code_pause;
    if (freed_.release_code) co_await run_blocking(blocking, freed_.release_code);
  }
}

}  // namespace alloy
