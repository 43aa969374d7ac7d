#include "components/prometheus/aggregate/rule_index.h"

#include <algorithm>

namespace alloy::prometheus::aggregate {

RuleIndex::RuleIndex(std::vector<RulePointer> rules) : rules_(std::move(rules)) {
  for (size_t position = 0; position < rules_.size(); ++position) {
    by_key_.try_emplace(rules_[position]->key, position);
    add(position);
  }
}

// The matcher with the shortest lists is chosen, so rules that share a name are told apart by
// another label.
void RuleIndex::add(size_t position) {
  Beginnings* best = nullptr;
  std::vector<std::string> best_texts;
  size_t best_size = SIZE_MAX;
  for (const LogSelector::Matcher& matcher : rules_[position]->selector.matchers()) {
    std::vector<std::string> texts = beginnings_of(matcher);
    if (texts.empty()) continue;
    Beginnings& listed = by_label_[matcher.label];
    size_t size = 0;
    for (const std::string& text : texts) size = std::max(size, listed.rules[text].size());
    if (size >= best_size) continue;
    best = &listed;
    best_texts = std::move(texts);
    best_size = size;
  }
  if (best == nullptr) return unlisted_.push_back(position);
  for (const std::string& text : best_texts) {
    best->lengths.insert(text.size());
    best->rules[text].push_back(position);
  }
}

std::vector<size_t> RuleIndex::candidates(std::span<const Label> labels) const {
  std::vector<size_t> positions = unlisted_;
  for (const Label& label : labels) {
    const auto listed = by_label_.find(label.name);
    if (listed == by_label_.end()) continue;
    for (const size_t length : listed->second.lengths) {
      if (length > label.value.size()) break;
      const auto found = listed->second.rules.find(label.value.substr(0, length));
      if (found != listed->second.rules.end())
        positions.insert(positions.end(), found->second.begin(), found->second.end());
    }
  }
  if (positions.size() > unlisted_.size()) std::ranges::sort(positions);
  return positions;
}

RulePointer RuleIndex::first_match(std::span<const Label> labels) const {
  for (const size_t position : candidates(labels))
    if (rules_[position]->selector.aggregates(labels)) return rules_[position];
  return nullptr;
}

RulePointer RuleIndex::with_key(uint64_t key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : rules_[found->second];
}

}  // namespace alloy::prometheus::aggregate
