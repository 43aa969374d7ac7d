// Tells everything that allocates memory how close the program is to its limit.
//
// Code that is about to need more memory asks first: a scrape before it begins, a server before it
// reads a request, a reader before the next chunk. If memory is short, they wait or refuse, so that
// the system never kills the program. docs/overload.md says what each level means for them.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string_view>
#include <utility>

#include "base/clock.h"
#include "base/memory/headroom.h"
#include "base/mutex.h"

namespace alloy {

// The levels are ordered by rising memory use.
enum class MemoryLevel : unsigned char {
  plenty,
  tight,  // Caches are freed.
  high,   // Pushes are refused, so their senders keep the data.
  full,   // Nothing new is scraped, log sources wait.
  over,   // Scrapes that are being read are cancelled.
};
std::string_view name_of(MemoryLevel level);

class MemoryBudget {
 public:
  // `used` returns the program's memory use in bytes. With a `limit` of 0 the level stays `plenty`.
  MemoryBudget(uint64_t limit, Clock& clock, std::function<uint64_t()> used);

  // This is thread-safe and cheap, because memory is measured at most every ten milliseconds. A
  // level has hysteresis: it ends a few percent below the usage at which it begins.
  MemoryLevel level();
  bool is_at_least(MemoryLevel wanted) { return level() >= wanted; }
  uint64_t limit() const { return limit_; }
  // Returns the number of bytes in use at the last measurement.
  uint64_t used() const { return used_bytes_.load(std::memory_order_relaxed); }
  // The number of bytes that may still be allocated; practically unlimited if there is no limit.
  uint64_t room();
  // Reserves memory for a request before it allocates. Fails unless all reservations fit.
  bool reserve(uint64_t bytes);
  void release(uint64_t bytes) { reserved_bytes_ -= bytes; }
  // Tells whether more series would use memory that is reserved as Headroom.
  bool is_headroom_short() {
    const bool is_short = room() < Headroom::total_bytes();
    if (is_short) has_refused_ = true;
    return is_short;
  }
  // Asks the memory watch to sweep caches and return freed memory soon.
  void note_shortage() { has_refused_ = true; }
  // Tells whether there was a shortage, also of reserve() or of headroom, since the last call.
  bool take_shortage() { return has_refused_.exchange(false); }

  // Registers a callback that frees memory. It is called repeatedly while memory is tight and the
  // returned handle lives, from any thread, but never concurrently with another such callback.
  [[nodiscard]] std::shared_ptr<void> on_tight(std::function<void()> give_back);
  // Calls all callbacks that were registered with on_tight().
  void give_back();
  // Works like on_tight(), but the callback runs every few seconds to free memory it doesn't need.
  [[nodiscard]] std::shared_ptr<void> on_rest(std::function<void()> tidy);
  void tidy();

 private:
  using Callbacks = std::list<std::function<void()>>;
  struct Registry : std::enable_shared_from_this<Registry> {
    std::shared_ptr<void> add(std::function<void()> callback);
    void call_all();

    Mutex mutex;
    Callbacks callbacks GUARDED_BY(mutex);
  };

  void measure();

  const uint64_t limit_;
  Clock& clock_;
  const std::function<uint64_t()> read_used_;
  std::atomic<int64_t> due_ns_ = INT64_MIN;
  std::atomic<uint64_t> used_bytes_ = 0;
  std::atomic<uint64_t> reserved_bytes_ = 0;
  std::atomic<bool> has_refused_ = false;
  std::atomic<MemoryLevel> level_ = MemoryLevel::plenty;
  std::shared_ptr<Registry> tight_ = std::make_shared<Registry>();
  std::shared_ptr<Registry> rest_ = std::make_shared<Registry>();
};

}  // namespace alloy
