// Memory for millions of small immutable things that are named by 32-bit numbers instead of
// pointers. One reserved range of addresses; a number is an offset into it, so that looking a thing
// up is one addition.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/mutex.h"

namespace alloy {

// Hands out chunks of the range; ArenaHeap cuts them up. Pages cost memory only once touched.
class Arena {
 public:
  static constexpr size_t unit = 4;  // Offsets count in units of this many bytes.
  static constexpr size_t chunk_bytes = 1 << 16;

  Arena();
  ~Arena();
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  std::byte* at(uint32_t number) const { return base_ + size_t{number} * unit; }
  uint32_t number_of(const void* place) const {
    return static_cast<uint32_t>((static_cast<const std::byte*>(place) - base_) / unit);
  }
  // A range of at least `bytes`, rounded up to whole chunks. Readable past its end for 64 bytes.
  std::byte* take(size_t bytes);
  // The number of bytes that have been taken.
  size_t bytes() const { return taken_.load(std::memory_order_relaxed); }

 private:
  std::byte* base_ = nullptr;
  size_t reserved_ = 0;
  std::atomic<size_t> taken_ = 0;
  Mutex mutex_;  // `taken_` only changes under this mutex.
  size_t committed_ GUARDED_BY(mutex_) = 0;
};

// Allocates from an arena for one owner (not thread-safe). Freed blocks are reused for the same
// size. New blocks are adjacent, so objects that are created together lie together in memory.
class ArenaHeap {
 public:
  explicit ArenaHeap(Arena& arena) : arena_(arena) {}

  std::byte* allocate(size_t bytes);
  void free(std::byte* piece, size_t bytes);
  size_t bytes_in_use() const { return in_use_; }
  // Returns the chunks whose pieces are all free to the system, if they are many.
  void trim();
  size_t trimmed_bytes() const { return trimmed_.size() * Arena::chunk_bytes; }

 private:
  static constexpr size_t small_units = 128;
  static size_t round_up(size_t bytes);
  size_t chunk_of(const std::byte* piece) const {
    return size_t{arena_.number_of(piece) - 1} * Arena::unit / Arena::chunk_bytes;
  }
  std::byte* find_piece(size_t bytes);

  Arena& arena_;
  std::byte* next_ = nullptr;
  std::byte* end_ = nullptr;
  std::byte* free_[small_units + 1] = {};                 // Intrusive free lists, by size in units.
  std::map<size_t, std::vector<std::byte*>> free_large_;  // Large free blocks, by size in bytes.
  size_t in_use_ = 0;
  // Allocations per chunk; large ones are never subtracted.
  std::vector<uint32_t> pieces_in_chunk_;
  size_t emptied_ = 0;  // How often a chunk has become entirely free.
  std::vector<std::byte*> trimmed_;
};

}  // namespace alloy
