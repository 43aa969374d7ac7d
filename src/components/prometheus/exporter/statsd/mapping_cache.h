// Remembers what names became, so that a name is compared with all mappings once only.
#pragma once

#include <cstdint>
#include <list>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "components/prometheus/exporter/statsd/mapping.h"

namespace alloy::prometheus::exporter_statsd {

enum class CacheKind : unsigned char { lru, random };  // Selects the entry that a new one replaces.

class MappingCache {
 public:
  MappingCache(CacheKind kind, size_t size_max) : kind_(kind), size_max_(size_max) {}

  // Returns null if the name isn't cached. The result is valid until the next add().
  const MappedName* find(std::string_view name, EventType type);
  const MappedName& add(std::string_view name, EventType type, MappedName mapped);
  size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    MappedName mapped;
    std::list<std::string>::iterator used;  // Only used for LRU.
    size_t place = 0;                       // The index in `keys_`, without LRU.
  };
  void make_room();

  CacheKind kind_;
  size_t size_max_;
  std::unordered_map<std::string, Entry> entries_;
  std::list<std::string> by_use_;  // The most recently used key comes first.
  std::vector<std::string> keys_;
  std::minstd_rand random_;
  MappedName too_long_;  // The cache is limited by a count, so it keeps no long names.
};

}  // namespace alloy::prometheus::exporter_statsd
