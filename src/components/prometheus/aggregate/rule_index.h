// Finds the first rule that matches a series without trying all rules.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "components/prometheus/aggregate/rule.h"

namespace alloy::prometheus::aggregate {

// Each rule is listed under the texts that one of its labels must begin with, or else contain. Not
// thread-safe.
class RuleIndex {
 public:
  RuleIndex() = default;
  explicit RuleIndex(std::vector<RulePointer> rules);

  const std::vector<RulePointer>& rules() const { return rules_; }
  // These return null if there is no such rule.
  RulePointer first_match(std::span<const Label> labels) const;
  RulePointer with_key(uint64_t key) const;
  // Returns the positions of the rules that first_match() may try.
  std::vector<size_t> candidates(std::span<const Label> labels) const;

 private:
  struct Beginnings {
    std::map<size_t, bool> lengths;  // The value says whether such a text may stand anywhere.
    std::map<std::string, std::vector<size_t>, std::less<>> rules;
  };

  void add(size_t position);
  std::vector<size_t> unlisted_for(std::string_view name) const;

  std::vector<RulePointer> rules_;
  std::unordered_map<uint64_t, size_t> by_key_;
  std::map<std::string, Beginnings, std::less<>> by_label_;
  std::vector<size_t> unlisted_;
  // Remembers which of those accept a metric's name.
  mutable std::map<std::string, std::vector<size_t>, std::less<>> by_name_;
  mutable size_t by_name_bytes_ = 0;
};

}  // namespace alloy::prometheus::aggregate
