// The known metadata of families. Senders only repeat it rarely.
#pragma once

#include <map>
#include <string>
#include <unordered_map>

#include "base/memory/slot_table.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::otelcol::receiver_prometheus {

class KnownMetadata {
 public:
  // This isn't thread-safe: hold a lock for the call, and while a result of find() is in use.
  // `family` is the series' name without suffixes such as "_bucket".
  void learn(const SeriesMetadata& told, std::string_view family) {
    // Beyond these limits, all metadata is forgotten until it is sent again.
    if (kept_.size() >= kept_max || by_family_.size() >= kept_max || bytes_ > metadata_bytes_max) {
      bytes_ = 0;
      entries_.clear();
      by_family_.clear();
      kept_.clear();
    }
    const FamilyMetadata* const metadata = keep(told.metadata);
    entries_[told.series->slot()] = {told.series->uid(), metadata};
    if (told.metadata.type == FamilyType::counter || told.metadata.type == FamilyType::histogram ||
        told.metadata.type == FamilyType::summary) {
      if (by_family_.insert_or_assign(std::string(family), metadata).second)
        bytes_ += family.size();
    }
  }
  // Finds families that may have a separate series for their start time, which has no metadata of
  // its own.
  const FamilyMetadata* find_counting(std::string_view family) const {
    const auto known = by_family_.find(family);
    return known == by_family_.end() ? nullptr : known->second;
  }
  // Returns the series' metadata, or null if none is known.
  const FamilyMetadata* find(const Series& series) const {
    const Entry* entry = entries_.find(series.slot());
    return entry != nullptr && entry->uid == series.uid() ? entry->metadata : nullptr;
  }
  void forget(const Series& series) {
    if (Entry* entry = entries_.find(series.slot())) *entry = {};
  }

 private:
  static constexpr size_t kept_max = 100'000;
  static constexpr size_t metadata_bytes_max = 64 << 20;

  struct Entry {
    uint64_t uid = 0;
    const FamilyMetadata* metadata = nullptr;
  };
  struct Kept {
    std::string help;
    std::string unit;
    FamilyMetadata metadata;
  };

  // Contains each description once, however many series share it.
  const FamilyMetadata* keep(const FamilyMetadata& metadata) {
    std::string key(1, static_cast<char>(metadata.type));
    key.append(metadata.unit).append(1, '\0').append(metadata.help);
    Kept& kept = kept_[std::move(key)];
    if (kept.metadata != metadata) {
      bytes_ += metadata.help.size() + metadata.unit.size();
      kept.help = metadata.help;
      kept.unit = metadata.unit;
      kept.metadata = {.type = metadata.type, .help = kept.help, .unit = kept.unit};
    }
    return &kept.metadata;
  }

  size_t bytes_ = 0;
  SlotTable<Entry> entries_;
  std::unordered_map<std::string, Kept> kept_;
  std::map<std::string, const FamilyMetadata*, std::less<>> by_family_;
};

}  // namespace alloy::otelcol::receiver_prometheus
