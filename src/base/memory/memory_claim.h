// Holds the conversion of a pushed request to the program's memory limit. What a request becomes
// can't be told from its size, so operator new counts what the work really takes. Each time that
// has grown by a step, the resident memory is measured. If the limit has no room, the claim is
// refused: every otlp::RequestBudget is then exceeded, and an allocation throws Interrupted if the
// work goes on regardless. The sender hears of it, whatever the work returns
// (shared/incoming/claimed_work.h).
//
// A claim ends when the first batch is passed on. From then on, components change their state and
// work on the data of others, so a refusal would lose or repeat something. Instead, a large request
// first waits for a MemoryTurn, which covers whatever these components make of it.
//
// Builds with sanitizers have their own operator new, and so count nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <new>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/memory/memory_turn.h"

namespace alloy {

// Only one thread may work under a claim at a time.
class MemoryClaim {
 public:
  struct Interrupted : std::bad_alloc {};
  enum class Verdict : unsigned char { granted, no_room_now, no_room_ever };

  // The process's memory limit and usage. Tests supply fake ones.
  struct Process {
    uint64_t limit_bytes = 0;
    std::function<uint64_t()> resident_bytes;
    std::function<void()> trim;  // Returns freed memory to the system.
  };
  static const Process& this_process();
  // Sets how much resident memory new series can reuse. this_process() doesn't count it as used.
  static void set_reusable_bytes(uint64_t bytes);

  // `process` must outlive the claim. `arrived_bytes` of the request were read before the claim.
  explicit MemoryClaim(const Process& process, uint64_t arrived_bytes = 0);
  ~MemoryClaim() { publish(0); }
  MemoryClaim(const MemoryClaim&) = delete;
  MemoryClaim& operator=(const MemoryClaim&) = delete;

  // Charges the thread's allocations to the claim, or to none if that is null. A Scope must not
  // live across a co_await.
  class Scope {
   public:
    explicit Scope(MemoryClaim* claim);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    MemoryClaim* const claim_;
    MemoryClaim* const outer_;
  };

  // Ends the claim. Scopes that are still open, or are opened later, have no effect.
  Verdict finish();

  // The remaining functions apply to the claim of the thread, and do nothing without one.

  // Lets allocations throw Interrupted, at most until the Scope ends.
  static void allow_interruption();
  static void forbid_interruption();
  // Call this before the work passes on its result. It throws if the memory claim was refused.
  static void hand_over();
  // While a Shield exists, allocations don't throw Interrupted.
  class Shield {
   public:
    Shield() : was_interruptible_(is_set() && std::exchange(current_->is_interruptible_, false)) {}
    ~Shield() {
      if (was_interruptible_) current_->is_interruptible_ = true;
    }
    Shield(const Shield&) = delete;
    Shield& operator=(const Shield&) = delete;

   private:
    const bool was_interruptible_;
  };
  // Tells whether the request is refused. Once true, the result stays true.
  static bool must_give_up() { return current_ != nullptr && current_->is_refused(); }
  // Fails with the kind `full` if the work must give up.
  static Result<> check();
  // Tells whether the program is otherwise idle, so that a later attempt would get no more memory.
  static bool has_idle_program_to_itself();

  // The allocator calls the next three functions, and the last two only if is_set().
  static bool is_set() { return current_ != nullptr; }
  static void require(size_t bytes) {
    if (current_->is_interruptible_ && !current_->has_room(bytes)) current_->interrupt(bytes);
  }
  static void count(int64_t bytes) { current_->held_ += bytes; }

 private:
  bool has_room(size_t bytes) {
    return verdict_ == Verdict::granted &&
           (held_ + static_cast<int64_t>(bytes) <= granted_ || ask_for(bytes));
  }
  bool is_refused();
  bool ask_for(size_t bytes);
  bool fits(size_t bytes);
  void interrupt(size_t bytes) const;
  bool can_never_fit(size_t bytes);
  bool is_alone_beside(int64_t other_bytes) const;
  int64_t resident_without_work() const;
  void wait_for_turn();
  void publish(int64_t bytes);
  void pause();

  static inline constinit thread_local MemoryClaim* current_ = nullptr;

  const Process& process_;
  uint64_t request_bytes_;  // The request's size, plus the memory held at the first hand_over().
  std::optional<MemoryTurn> turn_;
  int64_t held_ = 0;       // What the work has allocated, less what it has freed.
  int64_t granted_;        // The work may hold this much before it has to ask again.
  uint64_t promised_ = 0;  // The latest grant, which may not be resident yet.
  int64_t published_ = 0;  // The held bytes as last reported to other claims.
  // The resident memory without this work. It is measured when the work first asks.
  std::optional<int64_t> resident_before_;
  uint32_t questions_ = 0;
  Verdict verdict_ = Verdict::granted;
  bool is_interruptible_ = false;
  bool is_leaving_ = false;   // Other claims wait for this one to free its memory.
  bool is_finished_ = false;  // Allocations are no longer refused.
};

}  // namespace alloy
