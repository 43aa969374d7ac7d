#include "components/prometheus/remote_write/metadata_table.h"

#include <algorithm>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace alloy::prometheus::remote_write {
namespace {

// No real program reaches these limits, which keep outside input from growing the table forever.
constexpr size_t contents_max = 200'000;
constexpr size_t metadata_bytes_max = 64 << 20;
constexpr size_t content_bytes_max = 32 << 10;

uint64_t hash_of(const FamilyMetadata& metadata) {
  const auto seed = static_cast<uint64_t>(metadata.type);
  return XXH3_64bits_withSeed(
      metadata.help.data(), metadata.help.size(),
      XXH3_64bits_withSeed(metadata.unit.data(), metadata.unit.size(), seed));
}

}  // namespace

const FamilyMetadata* MetadataTable::intern(const FamilyMetadata& fresh) {
  if (fresh.help.size() + fresh.unit.size() > content_bytes_max) return nullptr;
  const uint64_t hash = hash_of(fresh);
  const auto [first, last] = by_hash_.equal_range(hash);
  for (auto found = first; found != last; ++found) {
    if (*found->second == fresh) return found->second;
  }
  ++news_;
  if (is_full()) return nullptr;
  text_bytes_ += fresh.help.size() + fresh.unit.size();
  Content& content = contents_->emplace_back();
  content.help = fresh.help;
  content.unit = fresh.unit;
  content.metadata = {fresh.type, content.help, content.unit};
  by_hash_.emplace(hash, &content.metadata);
  return &content.metadata;
}

bool MetadataTable::is_full() const {
  return contents_->size() >= contents_max || text_bytes_ > metadata_bytes_max;
}

void MetadataTable::forget_unused() {
  former_contents_ = std::exchange(contents_, std::make_shared<std::deque<Content>>());
  by_hash_.clear();
  text_bytes_ = 0;
  std::unordered_map<const FamilyMetadata*, const FamilyMetadata*> moved;
  entries_.sweep([&](Entry& entry) {
    if (entry.metadata == nullptr) return false;
    const auto [place, is_new] = moved.try_emplace(entry.metadata);
    if (is_new) place->second = intern(*entry.metadata);
    entry.metadata = place->second;
    return true;
  });
  news_ = 0;
}

void MetadataTable::learn(std::span<const SeriesMetadata> metadata) {
  const SeriesMetadata* before = nullptr;
  const FamilyMetadata* content = nullptr;
  bool has_forgotten = false;  // forget_unused() copies all texts, so it runs once per batch.
  for (const SeriesMetadata& fresh : metadata) {
    // The series of a family are adjacent, so their metadata is only looked up once.
    if (before == nullptr || before->metadata != fresh.metadata) {
      if (is_full() && news_ > contents_->size() / 4 && !std::exchange(has_forgotten, true))
        forget_unused();
      content = intern(fresh.metadata);
    }
    before = &fresh;
    entries_[fresh.series->slot()] = {fresh.series->generation(), content};
  }
}

}  // namespace alloy::prometheus::remote_write
