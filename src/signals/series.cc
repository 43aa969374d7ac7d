// Interning of series.
#include "signals/series.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <random>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/error.h"
#include "base/memory/memory_claim.h"
#include "base/protobuf.h"

namespace alloy {

SeriesRef::SeriesRef(const SeriesRef& other) : store_(other.store_), series_(other.series_) {
  if (series_ != nullptr) store_->acquire(*series_);
}

SeriesRef::~SeriesRef() {
  if (series_ != nullptr) store_->release(*series_);
}

// A hash table whose chains go through the series themselves.
struct alignas(64) SeriesStore::Shard {
  SeriesNumber& bucket_of(uint64_t hash) REQUIRES(mutex) {
    return buckets[hash & (buckets.size() - 1)];
  }

  mutable Mutex mutex;  // Also guards `next_` in the shard's series.
  // The number of buckets is a power of two.
  std::vector<SeriesNumber> buckets GUARDED_BY(mutex) = std::vector<SeriesNumber>(16);
  size_t size GUARDED_BY(mutex) = 0;
};

namespace {

// A series with more labels needs memory from the heap while it is looked up.
constexpr size_t usual_count = 48;
constexpr size_t id_bytes_max = 5;
constexpr size_t series_per_bucket_max = 2;

// The size of a series whose label ids take so many bytes.
size_t bytes_of(size_t labels_bytes) {
  return 4 * sizeof(uint32_t) + protobuf::varint_size(labels_bytes) + labels_bytes;
}

}  // namespace

SeriesStore::SeriesStore() : seed_(std::random_device{}()) {
  shards_.reserve(shard_count);
  for (size_t i = 0; i < shard_count; ++i) shards_.push_back(std::make_unique<Shard>());
}

SeriesStore::~SeriesStore() = default;

uint64_t SeriesStore::hash(std::span<const uint8_t> labels) const {
  return XXH3_64bits_withSeed(labels.data(), labels.size(), seed_);
}

SeriesRef SeriesStore::intern(std::span<const Label> labels) {
  const MemoryClaim::Shield shield;  // An exception would leave the counts of references too high.
  LabelId usual[usual_count];
  std::vector<LabelId> many;
  if (labels.size() > usual_count) many.resize(labels.size());
  LabelId* ids = many.empty() ? usual : many.data();
  for (size_t i = 0; i < labels.size(); ++i) {
    ids[i] = pool_.intern(labels[i].name, labels[i].value);
  }
  SeriesRef series = intern_ids({ids, labels.size()});
  for (size_t i = 0; i < labels.size(); ++i) pool_.release(ids[i]);
  return series;
}

SeriesRef SeriesStore::intern_ids(std::span<const LabelId> labels) {
  const MemoryClaim::Shield shield;
  char usual[usual_count * id_bytes_max];
  std::vector<char> many;
  if (labels.size() > usual_count) many.resize(labels.size() * id_bytes_max);
  char* const begin = many.empty() ? usual : many.data();
  char* end = begin;
  for (const LabelId id : labels) end = protobuf::write_varint(end, id);
  const std::span packed(reinterpret_cast<const uint8_t*>(begin), static_cast<size_t>(end - begin));

  const uint64_t key = hash(packed);
  Shard& shard = *shards_[key >> 60];
  const MutexLock lock(shard.mutex);
  SeriesNumber& first = shard.bucket_of(key);
  for (SeriesNumber number = first; number != no_series; number = at(number).next_) {
    if (std::ranges::equal(at(number).labels().bytes(), packed)) return share(at(number));
  }
  for (const LabelId id : labels) pool_.acquire(id);
  Series& series = create(packed);
  series.next_ = std::exchange(first, number_of(series));
  if (++shard.size > shard.buckets.size() * series_per_bucket_max) grow(shard);
  return {*this, series};
}

// Makes a series with one reference, which is in no bucket yet.
Series& SeriesStore::create(std::span<const uint8_t> labels) {
  const MutexLock lock(heap_mutex_);
  auto* series = reinterpret_cast<Series*>(heap_.allocate(bytes_of(labels.size())));
  new (&series->references_) std::atomic<uint32_t>(1);
  if (free_slots_.empty()) free_slots_.push_back({slots_.fetch_add(1, std::memory_order_relaxed)});
  series->slot_ = free_slots_.back().slot;
  series->generation_ = free_slots_.back().generation + 1;
  free_slots_.pop_back();
  char* const ids = protobuf::write_varint(reinterpret_cast<char*>(series->labels_), labels.size());
  std::memcpy(ids, labels.data(), labels.size());
  return *series;
}

// Frees a series that is in no bucket any more.
void SeriesStore::destroy(Series& series) {
  const MemoryClaim::Shield shield;  // Destructors call this, so it must not throw.
  for (const LabelId label : series.labels()) pool_.release(label);
  const MutexLock lock(heap_mutex_);
  // A slot whose generation counter is exhausted isn't reused, or series uids would repeat.
  if (series.generation_ < UINT32_MAX) free_slots_.push_back({series.slot_, series.generation_});
  heap_.free(reinterpret_cast<std::byte*>(&series), bytes_of(series.labels().bytes().size()));
}

// Doubles the number of buckets.
void SeriesStore::grow(Shard& shard) REQUIRES(shard.mutex) {
  const auto old =
      std::exchange(shard.buckets, std::vector<SeriesNumber>(2 * shard.buckets.size()));
  constexpr size_t ahead = 8;  // The series lie all over the memory, so they are fetched early.
  for (size_t i = 0; i < old.size(); ++i) {
    if (i + ahead < old.size()) __builtin_prefetch(arena_.at(old[i + ahead]));
    for (SeriesNumber number = old[i]; number != no_series;) {
      Series& series = changeable(number);
      SeriesNumber& first = shard.bucket_of(hash(series.labels().bytes()));
      number = std::exchange(series.next_, std::exchange(first, number));
    }
  }
}

void SeriesStore::release(const Series& borrowed) {
  auto& series = const_cast<Series&>(borrowed);
  // The count reaches zero only under the lock, where intern_ids() can't find the series meanwhile.
  uint32_t count = series.references_.load(std::memory_order_relaxed);
  while (count > 1) {
    if (series.references_.compare_exchange_weak(count, count - 1, std::memory_order_release)) {
      return;
    }
  }
  const uint64_t key = hash(series.labels().bytes());
  Shard& shard = *shards_[key >> 60];
  const MutexLock lock(shard.mutex);
  if (series.references_.fetch_sub(1, std::memory_order_acq_rel) > 1) return;
  SeriesNumber* link = &shard.bucket_of(key);
  while (*link != number_of(series)) link = &changeable(*link).next_;
  *link = series.next_;
  --shard.size;
  destroy(series);
}

void SeriesStore::labels_of(const Series& series, std::vector<Label>& out) const {
  out.clear();
  for (const LabelId id : series.labels()) out.push_back(pool_.label(id));
}

std::vector<Label> SeriesStore::labels_of(const Series& series) const {
  std::vector<Label> labels;
  labels_of(series, labels);
  return labels;
}

std::string_view SeriesStore::label(const Series& series, std::string_view name) const {
  for (const LabelId id : series.labels()) {
    if (const Label label = pool_.label(id); label.name == name) return label.value;
  }
  return {};
}

std::string SeriesStore::describe(const Series& series) const {
  return alloy::describe(labels_of(series));
}

size_t SeriesStore::size() const {
  size_t total = 0;
  for (const auto& shard : shards_) {
    const MutexLock lock(shard->mutex);
    total += shard->size;
  }
  return total;
}

void SeriesStore::trim() {
  const MutexLock lock(heap_mutex_);
  heap_.trim();
  // New series then get slots that lie together, and so need few pages in each SlotTable.
  if (!std::ranges::is_sorted(free_slots_, std::greater(), &FreeSlot::slot))
    std::ranges::sort(free_slots_, std::greater(), &FreeSlot::slot);
}

size_t SeriesStore::trimmed_bytes() const {
  const MutexLock lock(heap_mutex_);
  return heap_.trimmed_bytes();
}

size_t SeriesStore::bytes() const {
  size_t total = pool_.bytes();
  for (const auto& shard : shards_) {
    const MutexLock lock(shard->mutex);
    total += shard->buckets.size() * sizeof(SeriesNumber);
  }
  const MutexLock lock(heap_mutex_);
  return total + heap_.bytes_in_use();
}

}  // namespace alloy
