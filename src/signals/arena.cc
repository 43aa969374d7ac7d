// One reserved range of addresses, made usable step by step.
#include "signals/arena.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <set>
#include <span>
#include <sys/mman.h>
#include <unistd.h>
#include <utility>

#include "base/error.h"
#include "base/memory/arena_meter.h"
#include "base/memory/memory_claim.h"

namespace alloy {

namespace {
constexpr size_t commit_step = size_t{1} << 20;
constexpr size_t readable_tail = 64;

size_t round_to(size_t bytes, size_t step) { return (bytes + step - 1) / step * step; }

// A large piece is only reused for its own size, so a burst of long labels would occupy its memory
// forever. Returns the pages of a free piece that belong to the system, if `position` pieces come
// before it in the free list. They stay counted as in use, since they are no room for new series.
std::span<std::byte> returned_pages(std::byte* piece, size_t bytes, size_t position) {
  constexpr size_t resident_bytes_max = 2 << 20;
  static const auto page = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  const size_t skipped = -std::bit_cast<uintptr_t>(piece) % page;
  if (position * bytes < resident_bytes_max || bytes < skipped + page) return {};
  return {piece + skipped, (bytes - skipped) / page * page};
}
}  // namespace

Arena::Arena() {
  // Reserves all that 32-bit offsets can address, or less if address space is limited (ulimit -v).
  for (reserved_ = (size_t{1} << 32) * unit; reserved_ >= (size_t{1} << 26); reserved_ /= 2) {
    void* range =
        mmap(nullptr, reserved_, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (range != MAP_FAILED) {
      base_ = static_cast<std::byte*>(range);
      break;
    }
  }
  ASSERT(base_ != nullptr);
  taken_ = unit;  // The offset 0 is reserved as a null value.
}

Arena::~Arena() { munmap(base_, reserved_); }

std::byte* Arena::take(size_t bytes) {
  const MutexLock lock(mutex_);
  const size_t start = taken_.load(std::memory_order_relaxed);
  const size_t end = start + round_to(bytes, chunk_bytes);
  const size_t needed = round_to(end + readable_tail, commit_step);
  ASSERT(needed <= reserved_);
  if (needed > committed_) {
    ASSERT(mprotect(base_, needed, PROT_READ | PROT_WRITE) == 0);
    committed_ = needed;
  }
  taken_.store(end, std::memory_order_relaxed);
  return base_ + start;
}

size_t ArenaHeap::round_up(size_t bytes) {
  bytes = std::max(bytes, sizeof(std::byte*));  // A free block holds the free list's pointer.
  if (bytes <= small_units * Arena::unit) return round_to(bytes, Arena::unit);
  return std::bit_ceil(bytes);
}

std::byte* ArenaHeap::allocate(size_t bytes) {
  // Rules can give each stream of a push a long label, which operator new doesn't see.
  if (bytes > small_units * Arena::unit && MemoryClaim::is_set())
    MemoryClaim::count(static_cast<int64_t>(bytes));
  bytes = round_up(bytes);
  in_use_ += bytes;
  ArenaMeter::count(bytes);
  std::byte* const piece = find_piece(bytes);
  const size_t chunk = chunk_of(piece);
  if (chunk >= pieces_in_chunk_.size()) pieces_in_chunk_.resize(chunk + 1);
  ++pieces_in_chunk_[chunk];
  return piece;
}

std::byte* ArenaHeap::find_piece(size_t bytes) {
  if (const size_t units = bytes / Arena::unit; units <= small_units) {
    if (std::byte* piece = free_[units]) {
      std::memcpy(&free_[units], piece, sizeof(std::byte*));
      return piece;
    }
  } else if (const auto found = free_large_.find(bytes);
             found != free_large_.end() && !found->second.empty()) {
    std::byte* piece = found->second.back();
    found->second.pop_back();
    in_use_ -= returned_pages(piece, bytes, found->second.size()).size();
    return piece;
  }
  if (static_cast<size_t>(end_ - next_) < bytes) {
    const size_t taken = std::max(bytes, Arena::chunk_bytes);
    const bool is_reused = taken == Arena::chunk_bytes && !trimmed_.empty();
    next_ = is_reused ? trimmed_.back() : arena_.take(taken);
    if (is_reused) trimmed_.pop_back();
    end_ = next_ + taken;
  }
  return std::exchange(next_, next_ + bytes);
}

void ArenaHeap::free(std::byte* piece, size_t bytes) {
  if (bytes > small_units * Arena::unit && MemoryClaim::is_set())
    MemoryClaim::count(-static_cast<int64_t>(bytes));
  bytes = round_up(bytes);
  in_use_ -= bytes;
  if (const size_t units = bytes / Arena::unit; units <= small_units) {
    std::memcpy(piece, &free_[units], sizeof(std::byte*));
    free_[units] = piece;
    if (--pieces_in_chunk_[chunk_of(piece)] == 0) ++emptied_;
  } else {
    std::vector<std::byte*>& pieces = free_large_[bytes];
    const std::span<std::byte> pages = returned_pages(piece, bytes, pieces.size());
    pieces.push_back(piece);
    in_use_ += pages.size();
    if (!pages.empty()) ::madvise(pages.data(), pages.size(), MADV_DONTNEED);
  }
}

void ArenaHeap::trim() {
  constexpr size_t chunks_min = 16;  // Fewer empty chunks don't justify scanning the free lists.
  if (emptied_ < chunks_min) return;
  emptied_ = 0;
  const size_t current = chunk_of(end_ - Arena::unit);
  std::set<size_t> empty;
  for (std::byte*& list : free_) {
    for (std::byte* rest = std::exchange(list, nullptr); rest != nullptr;) {
      std::byte* const piece = rest;
      std::memcpy(&rest, piece, sizeof(std::byte*));
      if (const size_t chunk = chunk_of(piece); chunk != current && pieces_in_chunk_[chunk] == 0) {
        empty.insert(chunk);
      } else {
        std::memcpy(piece, &list, sizeof(std::byte*));
        list = piece;
      }
    }
  }
  const auto page = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  for (const size_t chunk : empty) {
    std::byte* const start = arena_.at(0) + chunk * Arena::chunk_bytes;
    trimmed_.push_back(start + Arena::unit);
    // A chunk begins one unit into a page, so its first page also holds the previous chunk's end.
    if (page < Arena::chunk_bytes)
      ::madvise(start + page, Arena::chunk_bytes - page, MADV_DONTNEED);
  }
}

}  // namespace alloy
