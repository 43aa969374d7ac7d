// Lets scrapes begin, as many as the program can work on: what is more waits in one queue, fairly,
// instead of everything being begun and nothing finished in time.
//
// How many may be under way is found out by trying. While somebody waits, a timer tells whether the
// threads have time to spare: if it goes off on time, more scrapes may be under way; if it is late,
// fewer. Slow targets need no thread, so they raise the number and hold nobody back.
//
// A target waits at most until its next scrape is due; then the one it waits for is shed as a
// whole, and the target keeps its place in the queue for the next. So all targets get their turn in
// proportion to what they ask for: with twice as much to do as can be done, every second scrape.
//
// With too little memory, targets whose series are not known yet wait, as the known ones need
// nothing more. If memory runs out all the same, as when a reload adds outputs, known targets give
// up their series until the others fit.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "base/clock.h"
#include "base/memory/memory_budget.h"
#include "base/metrics.h"
#include "base/mutex.h"

namespace alloy {

class ScrapeGate {
 public:
  // A target's state at the gate, which it keeps from one scrape to the next.
  struct Turn {
    Duration interval{};
    bool needs_memory = false;     // The target has no series yet.
    size_t series = 0;             // The target's series count; see set_series().
    std::optional<int64_t> place;  // The position in the queue, while waiting.
  };
  enum class Verdict : unsigned char {
    admitted,     // The caller must call leave() after the scrape.
    overloaded,   // The scrape's deadline has passed because of overload.
    no_memory,    // The deadline has passed, and the scrape lacks memory.
    interrupted,  // The wait was cancelled.
  };

  // `threads` is the number of worker threads. The clock and the budget must outlive the gate.
  ScrapeGate(Clock& clock, MemoryBudget& memory, unsigned threads);

  // Tells whether the scrape may begin at once; then it is admitted.
  bool try_to_enter(Turn& turn);
  // Waits for the permission to begin. From any strand.
  Task<Verdict> enter(Turn* turn, SteadyTime until, StopToken stop);
  // Reports that an admitted scrape is over.
  void leave(const Turn& turn);

  // Records how many series a target keeps. A target that ends reports 0.
  void set_series(Turn& turn, size_t series);
  // Tells whether the targets keep enough series to be the cause of a memory shortage.
  bool has_many_series() const;
  // Tells whether the target has to give up its series before it asks to enter.
  bool must_give_way(const Turn& turn);
  // Tells whether an admitted scrape has to drop the page that it has fetched.
  bool must_drop_page(const Turn& turn);

  // Adjusts the number of parallel scrapes while some of them wait, until it is asked to stop.
  Task<> run(StopToken stop);

  void register_metrics(MetricRegistry& metrics);
  // Registers the metrics once a scrape has had to wait.
  void set_metrics(MetricRegistry& metrics) { metrics_ = &metrics; }

 private:
  struct Waiter;
  // The key is the place in the queue.
  using Queue = std::multimap<int64_t, std::shared_ptr<Waiter>>;

  bool has_room(bool needs_memory) REQUIRES(mutex_);
  bool admit_at_once(Turn& turn) REQUIRES(mutex_);
  void take(const Turn& turn, double intervals_waited) REQUIRES(mutex_);
  void admit_waiting() REQUIRES(mutex_);
  Duration probe(Duration late);

  Clock& clock_;
  MemoryBudget& memory_;
  const double window_min_;
  MetricRegistry* metrics_ = nullptr;
  std::once_flag are_metrics_registered_;
  std::atomic<size_t> series_ = 0;  // The number of series of all targets.
  std::atomic<size_t> known_targets_ = 0;
  Event crowded_;  // Signals that a scrape is waiting.
  mutable Mutex mutex_;
  size_t under_way_ GUARDED_BY(mutex_) = 0;
  size_t new_under_way_ GUARDED_BY(mutex_) = 0;  // Running scrapes that need memory.
  double window_ GUARDED_BY(mutex_);             // The maximum number of scrapes under way.
  double waited_ GUARDED_BY(mutex_) = 0;         // The current average waiting time, in intervals.
  Queue waiting_[2] GUARDED_BY(mutex_);          // Index 1 holds scrapes that need memory.
};

}  // namespace alloy
