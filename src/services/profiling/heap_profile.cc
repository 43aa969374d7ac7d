#include "services/profiling/heap_profile.h"

#include <array>
#include <atomic>
#include <bit>
#include <cmath>
#include <cstdlib>
#include <execinfo.h>
#include <new>
#include <unordered_map>
#include <utility>

#include "base/linux/heap.h"
#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_claim.h"
#include "base/mutex.h"
#include "services/profiling/pprof_profile.h"

namespace alloy {
namespace {

constexpr int64_t bytes_between_samples = 512 << 10;
// Buffers of large requests come and go so fast that sampling them all would cost noticeable time.
// While blocks of one size do that, only one in `thinning` of their samples is taken.
constexpr size_t buffer_bytes_min = 32 << 10;
constexpr uint8_t thinning = 16;
constexpr int heap_frames_max = 48;
// The top two stack frames belong to take_sample() and operator new.
constexpr int frames_of_sampler = 2;
constexpr size_t live_max = 1 << 17;

struct Allocation {
  size_t bytes = 0;
  uint8_t weight = 1;  // The number of samples that this record represents.
  std::array<void*, heap_frames_max> stack{};
  int depth = 0;
};

struct Table {
  Mutex mutex;
  std::unordered_map<void*, Allocation> live GUARDED_BY(mutex);
};

Table& table() {
  static Table* const instance = new Table;  // Never destroyed: memory is freed until the very end.
  return *instance;
}

// Tells by a hash of an address whether it may be a live sample. If not, no lookup is necessary,
// which is the case for most frees. One bit per hash, so that the nearest cache has room for all.
class Filter {
 public:
  bool may_have(void* memory) const {
    const uint64_t hash = hash_of(memory);
    return (bits_[hash / 64].load(std::memory_order_relaxed) >> hash % 64 & 1) != 0;
  }
  // Returns false if too many live samples have the same hash.
  bool add(void* memory) REQUIRES(table().mutex) {
    const uint64_t hash = hash_of(memory);
    if (counts_[hash] == UINT8_MAX) return false;
    if (counts_[hash]++ == 0) bits_[hash / 64].fetch_or(uint64_t{1} << hash % 64);
    return true;
  }
  void remove(void* memory) REQUIRES(table().mutex) {
    const uint64_t hash = hash_of(memory);
    if (--counts_[hash] == 0) bits_[hash / 64].fetch_and(~(uint64_t{1} << hash % 64));
  }

 private:
  static uint64_t hash_of(void* memory) {
    return reinterpret_cast<uint64_t>(memory) * 0x9e3779b97f4a7c15u >> 48;
  }

  std::array<std::atomic<uint64_t>, 1 << 10> bits_{};
  std::array<uint8_t, 1 << 16> counts_ GUARDED_BY(table().mutex){};
};
constinit Filter filter;
constinit std::atomic<uint64_t> allocated_bytes = 0;

// The sampling state for a thread's large allocations within one power of two in size.
struct SizeClass {
  void* last_sample = nullptr;
  uint8_t weight = 1;  // The weight of the next sample.
};

struct ThreadState {
  int64_t distance = bytes_between_samples;  // Bytes from the last sample to the next.
  int64_t bytes_left = distance;
  uint64_t random = 0;
  std::array<SizeClass, 65> classes{};
  bool is_sampling = false;  // Allocations of the sampling itself are not sampled.
};
constinit thread_local ThreadState thread_state;

// The distance to the next sample: exponentially distributed, so that no pattern escapes.
int64_t next_distance(ThreadState& state) {
  if (state.random == 0) state.random = reinterpret_cast<uint64_t>(&state) | 1;
  state.random ^= state.random << 13;
  state.random ^= state.random >> 7;
  state.random ^= state.random << 17;
  const double uniform = (static_cast<double>(state.random >> 11) + 1) * 0x1p-53;
  return 1 + static_cast<int64_t>(-std::log(uniform) * bytes_between_samples);
}

[[gnu::noinline, maybe_unused]] void take_sample(void* memory, size_t bytes) {
  ThreadState& state = thread_state;
  if (state.is_sampling) return;
  allocated_bytes.fetch_add(static_cast<uint64_t>(state.distance - state.bytes_left),
                            std::memory_order_relaxed);
  state.bytes_left = state.distance = next_distance(state);
  SizeClass& size_class = state.classes[std::bit_width(bytes)];
  if (state.random % size_class.weight != 0) return;
  state.is_sampling = true;
  Allocation allocation{.bytes = bytes, .weight = size_class.weight};
  allocation.depth = ::backtrace(allocation.stack.data(), heap_frames_max);
  {
    MutexLock lock(table().mutex);
    void* const before = std::exchange(size_class.last_sample, memory);
    const bool is_buffer =
        bytes >= buffer_bytes_min && before != nullptr && !table().live.contains(before);
    size_class.weight = is_buffer ? thinning : 1;
    if (table().live.size() < live_max && filter.add(memory))
      table().live.emplace(memory, allocation);
  }
  state.is_sampling = false;
}

[[gnu::noinline, maybe_unused]] void forget_sample(void* memory) {
  ThreadState& state = thread_state;
  if (state.is_sampling) return;
  state.is_sampling = true;
  {
    MutexLock lock(table().mutex);
    if (table().live.erase(memory) > 0) filter.remove(memory);
  }
  state.is_sampling = false;
}

}  // namespace

uint64_t bytes_ever_allocated() { return allocated_bytes.load(std::memory_order_relaxed); }

std::string heap_profile() {
  ThreadState& state = thread_state;
  std::vector<Allocation> live;
  {
    state.is_sampling = true;
    MutexLock lock(table().mutex);
    for (const auto& [memory, allocation] : table().live) live.push_back(allocation);
    state.is_sampling = false;
  }
  PprofProfile profile({{"inuse_objects", "count"}, {"inuse_space", "bytes"}}, {"space", "bytes"},
                       bytes_between_samples);
  for (const Allocation& allocation : live) {
    // A sample represents all allocations of its size that weren't sampled.
    const auto bytes = static_cast<double>(allocation.bytes);
    const double scale =
        allocation.weight / (1 - std::exp(-bytes / static_cast<double>(bytes_between_samples)));
    const uint64_t values[] = {static_cast<uint64_t>(scale), static_cast<uint64_t>(scale * bytes)};
    const int skipped = std::min(frames_of_sampler, allocation.depth);
    profile.add(
        {allocation.stack.data() + skipped, static_cast<size_t>(allocation.depth - skipped)},
        values);
  }
  return profile.encode(real_clock().wall(), Duration::zero());
}

}  // namespace alloy

#if !defined(__has_feature)
#define __has_feature(feature) 0
#endif
#if !__has_feature(address_sanitizer) && !__has_feature(thread_sanitizer)

namespace {

// The sampler expects a fixed number of frames above it.
[[gnu::always_inline]] inline void* allocate_counted(size_t bytes, size_t alignment) {
  using alloy::MemoryCeiling;
  using alloy::MemoryClaim;
  const bool has_claim = MemoryClaim::is_set();
  if (has_claim && !alloy::thread_state.is_sampling) MemoryClaim::require(bytes);
  const bool has_ceiling = MemoryCeiling::is_set();
  if (has_ceiling && !alloy::thread_state.is_sampling) MemoryCeiling::require(bytes);
  bytes = std::max<size_t>(bytes, 1);
  void* memory = nullptr;
  if (alignment <= alignof(std::max_align_t)) {
    memory = std::malloc(bytes);
  } else if (::posix_memalign(&memory, alignment, bytes) != 0) {
    memory = nullptr;
  }
  if (memory == nullptr) throw std::bad_alloc();
  if (has_ceiling) MemoryCeiling::count(alloy::heap_block_bytes(memory));
  if (has_claim) MemoryClaim::count(alloy::heap_block_bytes(memory));
  if ((alloy::thread_state.bytes_left -= static_cast<int64_t>(bytes)) < 0) [[unlikely]]
    alloy::take_sample(memory, bytes);
  return memory;
}

}  // namespace

void* operator new(size_t bytes) { return allocate_counted(bytes, 1); }

// std::pmr arenas, such as that of a syntax tree, allocate through this aligned overload.
void* operator new(size_t bytes, std::align_val_t alignment) {
  return allocate_counted(bytes, static_cast<size_t>(alignment));
}

void operator delete(void* memory) noexcept {
  if (alloy::filter.may_have(memory)) [[unlikely]]
    alloy::forget_sample(memory);
  if (alloy::MemoryCeiling::is_set()) alloy::MemoryCeiling::count(-alloy::heap_block_bytes(memory));
  if (alloy::MemoryClaim::is_set()) alloy::MemoryClaim::count(-alloy::heap_block_bytes(memory));
  std::free(memory);
}

void operator delete(void* memory, size_t) noexcept { ::operator delete(memory); }
void operator delete(void* memory, std::align_val_t) noexcept { ::operator delete(memory); }
void operator delete(void* memory, size_t, std::align_val_t) noexcept { ::operator delete(memory); }

#endif
