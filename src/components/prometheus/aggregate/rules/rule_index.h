// Finds the first rule that matches a series without trying all rules.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "components/prometheus/aggregate/rules/rule.h"

namespace alloy::prometheus::aggregate {

// Each rule is indexed by the texts that one of its labels must begin with or contain. That doesn't
// help with negative matchers. But rules that refuse the same series usually share a condition, so
// when one rule fails, all rules with the failed condition are skipped. Not thread-safe.
class RuleIndex {
 public:
  // An index of `results` serves may_produce(), and lists a rule only under labels that the rule
  // keeps.
  enum class Purpose : uint8_t { inputs, results };

  RuleIndex() = default;
  explicit RuleIndex(std::vector<RulePointer> rules, Purpose purpose = Purpose::inputs);

  const std::vector<RulePointer>& rules() const { return rules_; }
  // These return null if there is no such rule.
  RulePointer first_match(std::span<const Label> labels) const;
  RulePointer with_key(uint64_t key) const;
  // Tells whether a rule without a prefix may produce a result with these labels.
  bool may_produce(std::span<const Label> result) const;
  // Returns the positions of the rules that first_match() may try.
  std::vector<size_t> candidates(std::span<const Label> labels) const;
  // Returns how often a rule or a shared condition has been tried.
  size_t tries() const { return tries_; }

 private:
  struct Beginnings {
    std::map<size_t, bool> lengths;  // Literal length -> true if it may occur anywhere in a value.
    std::map<std::string, std::vector<size_t>, std::less<>> rules;
  };

  // A label matcher, or part of a negated pattern, that several rules share.
  struct Condition {
    LogSelector::Matcher matcher;  // Its pattern is compiled when it is first needed.
    std::vector<size_t> rules;
  };
  // The match results for one series, indexed by the positions of rules and conditions.
  struct Findings {
    std::vector<bool> is_excluded;
    std::vector<bool> is_asked;

    bool excludes(size_t position) const { return !is_excluded.empty() && is_excluded[position]; }
  };

  void add(size_t position, Purpose purpose);
  void find_conditions();
  // After a rule fails, excludes those that fail alike. `only_label`, if set, is the one known
  // label.
  void exclude_alike(size_t position, std::span<const Label> labels, std::string_view only_label,
                     Findings& findings) const;
  std::vector<size_t> unlisted_for(std::string_view name) const;

  std::vector<RulePointer> rules_;
  std::unordered_map<uint64_t, size_t> by_key_;
  std::map<std::string, Beginnings, std::less<>> by_label_;
  std::vector<size_t> unlisted_for_all_names_;
  std::vector<size_t> unlisted_;  // Unindexed rules, which have a matcher for the name.
  // Caches which of the unindexed rules accept each metric name.
  mutable std::map<std::string, std::vector<size_t>, std::less<>> by_name_;
  mutable size_t by_name_bytes_ = 0;
  mutable std::vector<Condition> conditions_;
  std::vector<std::vector<size_t>> conditions_of_;  // Indexed by the rule's position.
  mutable size_t tries_ = 0;
};

}  // namespace alloy::prometheus::aggregate
