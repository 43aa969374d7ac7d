// Finds attributes by hash while a long list of statements runs on one item. Without it, a thousand
// statements that each add an attribute would compare a million keys.
#pragma once

#include <map>
#include <string_view>

#include "signals/otlp/attributes_filler.h"

namespace alloy::ottl {

// Maps may get new keys at their end. After any other change of keys, forget() must be called.
class KeyIndex {
 public:
  otlp::AnyValue* find(otlp::Attributes& map, std::string_view key, Scratch& scratch) {
    if (++searches_ <= plain_searches_max) return map.find(key);
    return tables_.try_emplace(&map, map, scratch).first->second.find(key);
  }
  void forget() {
    tables_.clear();
    searches_ = 0;
  }

 private:
  // Building a hash table costs about as much as this many linear searches.
  static constexpr size_t plain_searches_max = 32;

  std::map<const otlp::Attributes*, otlp::AttributesFiller> tables_;
  size_t searches_ = 0;
};

}  // namespace alloy::ottl
