#include "base/memory/headroom.h"

#include <atomic>
#include <set>
#include <utility>

#include "base/mutex.h"

namespace alloy {
namespace {

constinit std::atomic<uint64_t> all_bytes = 0;

struct InTurn {
  Mutex mutex;
  std::multiset<uint64_t> sizes GUARDED_BY(mutex){0};
};

// The state is never destroyed, because components may still end while the program exits.
InTurn& in_turn() {
  static auto* const state = new InTurn();
  return *state;
}

}  // namespace

void Headroom::set(uint64_t bytes) {
  const uint64_t former = std::exchange(bytes_, bytes);
  if (bytes == former) return;
  if (use_ == Use::side_by_side) {
    all_bytes += bytes - former;
    return;
  }
  InTurn& state = in_turn();
  const MutexLock lock(state.mutex);
  const uint64_t largest = *state.sizes.rbegin();
  if (former != 0) state.sizes.erase(state.sizes.find(former));
  if (bytes != 0) state.sizes.insert(bytes);
  all_bytes += *state.sizes.rbegin() - largest;
}

uint64_t Headroom::total_bytes() { return all_bytes.load(std::memory_order_relaxed); }

}  // namespace alloy
