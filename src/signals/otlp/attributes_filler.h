// Fills attribute maps with untrusted keys, in constant time per key however many there are.
#pragma once

#include <string_view>
#include <unordered_map>

#include "signals/otlp/any_value.h"

namespace alloy::otlp {

// Fills a map of attributes, which nothing else may change while this object lives.
class AttributesFiller {
 public:
  AttributesFiller(Attributes& into, Scratch& scratch) : into_(into), scratch_(scratch) {}

  AnyValue* find(std::string_view key) {
    if (into_.size() <= searched_max || ++searches_ <= searched_max) return into_.find(key);
    for (; indexed_ < into_.size(); ++indexed_) places_.try_emplace(into_[indexed_].key, indexed_);
    const auto found = places_.find(key);
    return found == places_.end() ? nullptr : &into_[found->second].value;
  }
  // Replaces the value of the key or appends it. Both are borrowed.
  void set(std::string_view key, const AnyValue& value) {
    if (AnyValue* known = find(key)) {
      *known = value;
    } else {
      into_.push_back(scratch_, {key, value});
    }
  }

 private:
  // With up to so many keys or searches, a table would cost more than it saves.
  static constexpr uint32_t searched_max = 32;

  Attributes& into_;
  Scratch& scratch_;
  std::unordered_map<std::string_view, uint32_t> places_;  // The first index of each key.
  uint32_t indexed_ = 0;
  size_t searches_ = 0;
};

}  // namespace alloy::otlp
