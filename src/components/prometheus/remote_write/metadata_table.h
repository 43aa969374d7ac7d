// Remembers the metadata of the series that have passed through the writer.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/memory/slot_table.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::remote_write {

class MetadataTable {
 public:
  void learn(std::span<const SeriesMetadata> metadata);
  // Returns the metadata of a series, or null if it is unknown.
  const FamilyMetadata* find(const Series& series) const {
    const Entry* entry = entries_.find(series.slot());
    return entry != nullptr && entry->generation == series.generation() ? entry->metadata : nullptr;
  }

  bool empty() const { return contents_->empty(); }
  // Returns the number of different entries.
  size_t size() const { return contents_->size(); }
  // A caller holds this to keep the results of find() valid.
  std::shared_ptr<const void> owner() const { return contents_; }

 private:
  struct Content {
    std::string help;
    std::string unit;
    FamilyMetadata metadata;  // Points into `help` and `unit`.
  };
  struct Entry {
    uint32_t generation = 0;  // The generation of the slot's series; 0 if there is none.
    const FamilyMetadata* metadata = nullptr;
  };
  const FamilyMetadata* intern(const FamilyMetadata& fresh);
  bool is_full() const;
  void forget_unused();

  // Series with equal metadata share one entry.
  std::shared_ptr<std::deque<Content>> contents_ = std::make_shared<std::deque<Content>>();
  // The previous contents stay allocated, because an open request compares their addresses.
  std::shared_ptr<const void> former_contents_;
  size_t news_ = 0;  // Counts new contents since forget_unused(), to amortize its next call.
  size_t text_bytes_ = 0;
  std::unordered_multimap<uint64_t, const FamilyMetadata*> by_hash_;
  SlotTable<Entry> entries_;
};

}  // namespace alloy::prometheus::remote_write
