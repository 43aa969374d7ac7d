// Interned series: each label set of a metric exists once as an immutable object that everybody
// shares.
//
// A series is identified by its address while somebody holds a reference. A SlotTable
// uses its slot, which is dense and reused. Its uid is never reused and shows whether a slot still
// belongs to the same series.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "signals/label_ids.h"
#include "signals/label_pool.h"

namespace alloy {

class SeriesStore;

// A series named by four bytes, for caches with millions of entries.
using SeriesNumber = uint32_t;
inline constexpr SeriesNumber no_series = 0;

// An interned label set. It takes 17 bytes, and two or three more per label.
class Series {
 public:
  uint64_t uid() const { return uint64_t{generation_} << 32 | slot_; }
  // Returns an index below SeriesStore::slots(), which is reused once this series is gone.
  uint32_t slot() const { return slot_; }
  // Counts the series that have had the slot, this one included. It is never 0.
  uint32_t generation() const { return generation_; }
  // Sorted by label name, without repetition and without empty values.
  LabelIds labels() const { return LabelIds(labels_); }

  Series(const Series&) = delete;
  Series& operator=(const Series&) = delete;

 private:
  friend class SeriesStore;
  Series() = default;

  std::atomic<uint32_t> references_;
  SeriesNumber next_;  // The next series in the same bucket of the store's table.
  uint32_t slot_;
  uint32_t generation_;
  uint8_t labels_[4];  // The label ids, which extend past the end of the struct.
};

// A counted reference to a series. Holders of many series use acquire() and release() instead.
class SeriesRef {
 public:
  SeriesRef() = default;
  SeriesRef(SeriesRef&& other) noexcept
      : store_(other.store_), series_(std::exchange(other.series_, nullptr)) {}
  SeriesRef(const SeriesRef& other);
  SeriesRef& operator=(SeriesRef other) noexcept {
    std::swap(store_, other.store_);
    std::swap(series_, other.series_);
    return *this;
  }
  ~SeriesRef();

  const Series* get() const { return series_; }
  const Series& operator*() const { return *series_; }
  const Series* operator->() const { return series_; }
  explicit operator bool() const { return series_ != nullptr; }
  // Hands the reference to the caller, who must release() it.
  const Series* detach() { return std::exchange(series_, nullptr); }

 private:
  friend class SeriesStore;
  SeriesRef(SeriesStore& store, const Series& series) : store_(&store), series_(&series) {}

  SeriesStore* store_ = nullptr;
  const Series* series_ = nullptr;
};

// All series of the program; must outlive every reference. Everything may be called from any
// thread. Only making a series and dropping the last reference to one take a lock (one of several).
class SeriesStore {
 public:
  SeriesStore();
  ~SeriesStore();
  SeriesStore(const SeriesStore&) = delete;
  SeriesStore& operator=(const SeriesStore&) = delete;

  // The series with these labels: sorted by name, no name twice, no empty value.
  SeriesRef intern(std::span<const Label> labels);
  // Like intern(), for label ids of this store's pool. The caller keeps its references to them.
  SeriesRef intern_ids(std::span<const LabelId> labels);
  // Returns another reference. The caller must already hold one.
  SeriesRef share(const Series& series) {
    acquire(series);
    return {*this, series};
  }

  void acquire(const Series& series) {
    const_cast<Series&>(series).references_.fetch_add(1, std::memory_order_relaxed);
  }
  void release(const Series& series);

  SeriesNumber number_of(const Series& series) const { return arena_.number_of(&series); }
  const Series& at(SeriesNumber number) const {
    return *reinterpret_cast<const Series*>(arena_.at(number));
  }

  LabelPool& pool() { return pool_; }
  const LabelPool& pool() const { return pool_; }

  // The labels as text, sorted by name; valid while the series is referenced.
  void labels_of(const Series& series, std::vector<Label>& out) const;
  std::vector<Label> labels_of(const Series& series) const;
  // The value of a label; empty if the series doesn't have it.
  std::string_view label(const Series& series, std::string_view name) const;
  // Formats the labels, as in {__name__="up", job="x"}.
  std::string describe(const Series& series) const;

  size_t size() const;
  // One more than the highest slot that has ever been in use.
  uint32_t slots() const { return slots_.load(std::memory_order_relaxed); }
  // Bytes that series, pairs and their tables take.
  size_t bytes() const;
  // Releases the memory of deleted series to the system, where it forms contiguous free ranges.
  void trim();
  size_t trimmed_bytes() const;

 private:
  struct Shard;
  static constexpr size_t shard_count = 16;

  // A slot that no series has, and the generation of its last one.
  struct FreeSlot {
    uint32_t slot = 0;
    uint32_t generation = 0;
  };

  Series& create(std::span<const uint8_t> labels);
  void destroy(Series& series);
  void grow(Shard& shard);
  Series& changeable(SeriesNumber number) const {
    return *reinterpret_cast<Series*>(arena_.at(number));
  }
  uint64_t hash(std::span<const uint8_t> labels) const;

  LabelPool pool_;
  Arena arena_;
  uint64_t seed_;
  std::vector<std::unique_ptr<Shard>> shards_;  // The index is the upper bits of the hash.
  std::atomic<uint32_t> slots_ = 0;
  mutable Mutex heap_mutex_;  // Locked after a shard's mutex.
  ArenaHeap heap_ GUARDED_BY(heap_mutex_){arena_};
  std::deque<FreeSlot> free_slots_ GUARDED_BY(heap_mutex_);  // A deque grows without copying.
};

}  // namespace alloy
