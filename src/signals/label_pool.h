// Interned label pairs: a name and a value together are one 4-byte id.
//
// The pool keeps a pair as the Label message of remote write 1.0, so that writing a series is
// copying its pairs one after another.
#pragma once

#include <atomic>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "signals/arena.h"
#include "signals/labels.h"

namespace alloy {

using LabelId = uint32_t;

class LabelPool {
 public:
  LabelPool();
  ~LabelPool();
  LabelPool(const LabelPool&) = delete;
  LabelPool& operator=(const LabelPool&) = delete;

  // The id of the pair, with one reference for the caller. From any thread.
  LabelId intern(std::string_view name, std::string_view value);
  // Adds a reference. The caller must already hold one.
  void acquire(LabelId id) { entry(id).references.fetch_add(1, std::memory_order_relaxed); }
  void release(LabelId id);

  // Returns the label of an id without a lock. The caller must hold a reference.
  Label label(LabelId id) const;
  std::string_view name(LabelId id) const { return label(id).name; }
  std::string_view value(LabelId id) const { return label(id).value; }
  // The pair as the field `repeated Label labels = 1` of a remote write TimeSeries with its tag and
  // length. At least 64 bytes behind it can be read (not used), so that copying can be sloppy.
  std::string_view encoded(LabelId id) const {
    const char* text = entry(id).text;
    const auto first = static_cast<unsigned char>(text[1]);
    if (first < 0x80) return {text, size_t{2} + first};
    return encoded_long(text);
  }

  // Has the processor fetch a pair whose encoded form has this size, without waiting for it.
  void prefetch(LabelId id, size_t size) const {
    __builtin_prefetch(&entry(id));
    __builtin_prefetch(entry(id).text + size);
  }

  size_t size() const;
  // Bytes that the pairs and their tables take.
  size_t bytes() const;

 private:
  struct Entry {
    std::atomic<uint32_t> references;
    char text[4];  // The encoded pair, which extends past the end of the struct.
  };
  struct Shard;
  static constexpr size_t shard_count = 16;

  Entry& entry(LabelId id) const { return *reinterpret_cast<Entry*>(arena_.at(id)); }
  static std::string_view encoded_long(const char* text);
  uint64_t hash(std::string_view name, std::string_view value) const;
  Entry& create(std::string_view name, std::string_view value);

  Arena arena_;
  uint64_t seed_;
  std::vector<std::unique_ptr<Shard>> shards_;  // The index is the upper bits of the hash.
  mutable Mutex heap_mutex_;                    // Locked after a shard's mutex.
  ArenaHeap heap_ GUARDED_BY(heap_mutex_){arena_};
};

}  // namespace alloy
