#include "base/memory/memory_claim.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>

#include "base/linux/heap.h"
#include "base/memory/memory_limit.h"
#include "base/mutex.h"

namespace alloy {
namespace {

// Usual requests take less than this, so they are neither measured nor refused.
constexpr int64_t unasked_bytes = 4 << 20;
constexpr int64_t step_bytes = 1 << 20;
// The components behind a receiver take up to this many times the size of an ordinary request.
constexpr uint64_t later_growth = 32;
// An idle program uses less memory than this, even after it has been busy.
constexpr int64_t idle_bytes_max = 32 << 20;
// The wait is limited, since a request that gives up may need a lock that a waiting one holds.
constexpr std::chrono::milliseconds leaving_timeout{250};

struct Claims {
  std::atomic<uint64_t> promised_bytes = 0;
  std::atomic<int64_t> held_bytes = 0;
  std::atomic<uint64_t> reusable_bytes = 0;
  // The least resident memory at the start of any claim, which estimates the program's idle size.
  std::atomic<int64_t> rested_bytes = INT64_MAX / 2;
  Mutex mutex;
  ConditionVariable left;
  size_t leaving GUARDED_BY(mutex) = 0;
};

// Threads of the pool may still be at work while the program exits, so it is never destroyed.
Claims& all_claims() {
  static Claims* const claims = new Claims;
  return *claims;
}

uint64_t used_bytes() {
  const uint64_t resident = resident_bytes();
  return resident - std::min<uint64_t>(resident, all_claims().reusable_bytes);
}

}  // namespace

void MemoryClaim::set_reusable_bytes(uint64_t bytes) { all_claims().reusable_bytes = bytes; }

const MemoryClaim::Process& MemoryClaim::this_process() {
  static const Process* const process = new Process{program_memory_limit(), used_bytes, trim_heap};
  return *process;
}

MemoryClaim::MemoryClaim(const Process& process, uint64_t arrived_bytes)
    : process_(process), request_bytes_(arrived_bytes), granted_(unasked_bytes) {}

MemoryClaim::Scope::Scope(MemoryClaim* claim)
    : claim_(claim), outer_(std::exchange(current_, claim)) {}

MemoryClaim::Scope::~Scope() {
  current_ = outer_;
  if (claim_ != nullptr && claim_ != outer_) claim_->pause();
}

MemoryClaim::Verdict MemoryClaim::finish() {
  is_finished_ = true;
  // Freed memory stays resident and would keep the next requests out, so the claim returns it.
  if (verdict_ != Verdict::granted) process_.trim();
  held_ = 0;
  pause();
  return std::exchange(verdict_, Verdict::granted);
}

void MemoryClaim::allow_interruption() {
  if (current_ != nullptr) current_->is_interruptible_ = true;
}

void MemoryClaim::forbid_interruption() {
  if (current_ != nullptr) current_->is_interruptible_ = false;
}

void MemoryClaim::hand_over() {
  if (current_ == nullptr) return;
  current_->is_interruptible_ = false;
  // After a refusal, the parser's result may be incomplete and must not be passed on.
  if (current_->verdict_ != Verdict::granted) throw Interrupted();
  if (!std::exchange(current_->is_finished_, true))
    current_->request_bytes_ += static_cast<uint64_t>(std::max<int64_t>(current_->held_, 0));
  if (!current_->turn_) current_->wait_for_turn();
}

void MemoryClaim::wait_for_turn() {
  const uint64_t bytes = request_bytes_ * later_growth;
  const uint64_t limit = process_.limit_bytes;
  if (bytes < limit / MemoryTurn::limit_fraction) return;
  const uint64_t room = limit - std::min(process_.resident_bytes(), limit);
  turn_.emplace(MemoryTurn::Need{.bytes = std::min(bytes, limit), .room_bytes = room});
  // The allocator keeps what an earlier request has freed for the thread that worked on it.
  if (room < limit / 2 && bytes > limit / 2) process_.trim();
}

Result<> MemoryClaim::check() {
  if (!must_give_up()) return {};
  return fail("short of memory, try again later", ErrorKind::full);
}

// Memory also grows without allocations: a list fills its capacity, and series have an arena.
bool MemoryClaim::is_refused() {
  constexpr uint32_t questions_per_look = 4096;
  if (is_finished_) return false;
  if (!has_room(0)) return true;
  return ++questions_ % questions_per_look == 0 && held_ > unasked_bytes && !ask_for(0);
}

bool MemoryClaim::ask_for(size_t bytes) {
  if (is_finished_) return true;
  const Scope unclaimed(nullptr);  // Measuring allocates, which the claim must not count.
  granted_ = held_ + static_cast<int64_t>(bytes) + step_bytes;
  publish(held_);
  if (!resident_before_) {
    resident_before_ = resident_without_work();
    std::atomic<int64_t>& rested = all_claims().rested_bytes;
    rested = std::min<int64_t>(rested, *resident_before_);
  }
  // A list that doubles fills half of its new memory at once, and perhaps never the rest.
  bytes /= 2;
  if (fits(bytes)) return true;
  process_.trim();
  // Requests that reach the limit together would all give up. So each waits for the one before it
  // to free its memory, and the last one has all the room.
  Claims& claims = all_claims();
  const auto deadline = std::chrono::steady_clock::now() + leaving_timeout;
  const MutexLock lock(claims.mutex);
  while (claims.leaving > 0 && claims.left.wait_until(claims.mutex, deadline)) continue;
  if (fits(bytes)) return true;
  ++claims.leaving;
  is_leaving_ = true;
  verdict_ = can_never_fit(bytes) ? Verdict::no_room_ever : Verdict::no_room_now;
  granted_ = held_;
  return false;
}

// Senders drop permanently refused requests, so such a refusal needs proof: the request alone has
// had all memory that an idle program leaves free, and that was most of the limit.
bool MemoryClaim::can_never_fit(size_t bytes) {
  const auto limit = static_cast<int64_t>(process_.limit_bytes);
  const int64_t before = resident_before_.value_or(limit);
  const bool has_grown_alone = resident_without_work() - before <= limit / 8;
  const bool was_rested = before <= all_claims().rested_bytes + limit / 16 && before < limit / 2;
  return bytes > process_.limit_bytes ||
         (has_grown_alone && is_alone_beside(was_rested ? 0 : before));
}

bool MemoryClaim::has_idle_program_to_itself() {
  MemoryClaim* const claim = current_;
  const Scope unclaimed(nullptr);  // Measuring allocates, which the claim must not count.
  return claim != nullptr && claim->is_alone_beside(claim->resident_without_work());
}

bool MemoryClaim::is_alone_beside(int64_t other_bytes) const {
  const auto limit = static_cast<int64_t>(process_.limit_bytes);
  return other_bytes < std::min(std::max(idle_bytes_max, limit / 8), limit / 2) &&
         all_claims().held_bytes - published_ < limit / 64;
}

int64_t MemoryClaim::resident_without_work() const {
  return std::max<int64_t>(static_cast<int64_t>(process_.resident_bytes()) - held_, 0);
}

void MemoryClaim::publish(int64_t bytes) {
  bytes = std::max<int64_t>(bytes, 0);
  if (bytes != published_) all_claims().held_bytes += bytes - std::exchange(published_, bytes);
}

bool MemoryClaim::fits(size_t bytes) {
  std::atomic<uint64_t>& promised = all_claims().promised_bytes;
  // The unsigned difference wraps around if the amount shrinks, so the sum stays correct.
  const uint64_t all = promised += bytes - std::exchange(promised_, bytes);
  if (process_.resident_bytes() + all <= process_.limit_bytes) return true;
  promised -= std::exchange(promised_, 0);
  return false;
}

// Destructors and libraries make small allocations where no exception may be thrown. So small
// allocations may exceed the limit further, which gives the work time to give up by itself.
void MemoryClaim::interrupt(size_t bytes) const {
  constexpr size_t small_bytes_max = 32 << 10;
  const int64_t reserve = bytes <= small_bytes_max ? 8 * step_bytes : step_bytes;
  if (held_ + static_cast<int64_t>(bytes) > granted_ + reserve && std::uncaught_exceptions() == 0)
    throw Interrupted();
}

void MemoryClaim::pause() {
  is_interruptible_ = false;
  turn_.reset();
  publish(held_);
  if (promised_ > 0) all_claims().promised_bytes -= std::exchange(promised_, 0);
  if (!std::exchange(is_leaving_, false)) return;
  Claims& claims = all_claims();
  const MutexLock lock(claims.mutex);
  --claims.leaving;
  claims.left.notify_all();
}

}  // namespace alloy
