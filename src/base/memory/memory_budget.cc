// Derives the memory level from the measured usage and the limit.
#include "base/memory/memory_budget.h"

#include <algorithm>

namespace alloy {
namespace {

constexpr Duration measured_every = 10ms;

// The percentages of the limit at which a memory pressure level begins and ends.
struct Bounds {
  uint64_t begin;
  uint64_t end;
};
constexpr Bounds bounds[] = {{0, 0}, {80, 76}, {88, 84}, {93, 90}, {98, 96}};

uint64_t percent(uint64_t limit, uint64_t share) { return limit / 100 * share; }

}  // namespace

std::string_view name_of(MemoryLevel level) {
  constexpr std::string_view names[] = {"plenty", "tight", "high", "full", "over"};
  return names[static_cast<size_t>(level)];
}

MemoryBudget::MemoryBudget(uint64_t limit, Clock& clock, std::function<uint64_t()> used)
    : limit_(limit), clock_(clock), read_used_(std::move(used)) {}

MemoryLevel MemoryBudget::level() {
  if (limit_ == 0) return MemoryLevel::plenty;
  const int64_t now = clock_.steady().time_since_epoch().count();
  int64_t due = due_ns_.load(std::memory_order_relaxed);
  if (now >= due && due_ns_.compare_exchange_strong(due, now + measured_every.count())) measure();
  return level_.load(std::memory_order_relaxed);
}

void MemoryBudget::measure() {
  const uint64_t used = read_used_();
  used_bytes_.store(used, std::memory_order_relaxed);
  size_t reached = 0;
  size_t kept = 0;
  for (size_t i = 0; i < std::size(bounds); ++i) {
    if (used >= percent(limit_, bounds[i].begin)) reached = i;
    if (used >= percent(limit_, bounds[i].end)) kept = i;
  }
  const auto now = static_cast<size_t>(level_.load(std::memory_order_relaxed));
  level_.store(static_cast<MemoryLevel>(std::clamp(now, reached, kept)), std::memory_order_relaxed);
}

uint64_t MemoryBudget::room() {
  if (limit_ == 0) return UINT64_MAX;
  level();
  const uint64_t most = percent(limit_, bounds[static_cast<size_t>(MemoryLevel::over)].begin);
  return most - std::min(most, used());
}

bool MemoryBudget::reserve(uint64_t bytes) {
  // Reservations this large force a new measurement, as they quickly add up to tens of megabytes.
  constexpr uint64_t large_bytes = 1 << 20;
  if (limit_ != 0 && bytes >= large_bytes) measure();
  const uint64_t left = room();
  uint64_t promised = reserved_bytes_.load(std::memory_order_relaxed);
  while (bytes <= left && promised <= left - bytes)
    if (reserved_bytes_.compare_exchange_weak(promised, promised + bytes)) return true;
  has_refused_ = true;
  return false;
}

std::shared_ptr<void> MemoryBudget::Registry::add(std::function<void()> callback) {
  struct Entry {
    std::shared_ptr<Registry> registry;
    Callbacks::iterator place;
    ~Entry() {
      const MutexLock lock(registry->mutex);
      registry->callbacks.erase(place);
    }
  };
  const MutexLock lock(mutex);
  callbacks.push_back(std::move(callback));
  return std::make_shared<Entry>(shared_from_this(), std::prev(callbacks.end()));
}

void MemoryBudget::Registry::call_all() {
  const MutexLock lock(mutex);
  for (const auto& callback : callbacks) callback();
}

std::shared_ptr<void> MemoryBudget::on_tight(std::function<void()> give_back) {
  return tight_->add(std::move(give_back));
}

std::shared_ptr<void> MemoryBudget::on_rest(std::function<void()> tidy) {
  return rest_->add(std::move(tidy));
}

void MemoryBudget::give_back() { tight_->call_all(); }

void MemoryBudget::tidy() { rest_->call_all(); }

}  // namespace alloy
