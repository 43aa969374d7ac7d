#include "components/prometheus/aggregate/rule_index.h"

#include <algorithm>
#include <set>

#include "base/text.h"

namespace alloy::prometheus::aggregate {
namespace {

// Returns texts of which each accepted value contains one: those behind a leading `.*` or `.+`.
std::vector<std::string> middles_of(const LogSelector::Matcher& matcher) {
  LogSelector::Matcher rest{matcher.label, matcher.operation, "", std::nullopt};
  for (std::string_view choice : split(matcher.value, '|')) {
    if (choice.starts_with(".*") || choice.starts_with(".+")) choice.remove_prefix(2);
    rest.value.append(choice).append("|");
  }
  if (!rest.value.empty()) rest.value.pop_back();
  return beginnings_of(rest);
}

}  // namespace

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
  bool is_best_anywhere = false;
  for (const LogSelector::Matcher& matcher : rules_[position]->selector.matchers()) {
    std::vector<std::string> texts = beginnings_of(matcher);
    const bool is_anywhere = texts.empty();
    if (is_anywhere) texts = middles_of(matcher);
    if (texts.empty()) continue;
    Beginnings& listed = by_label_[matcher.label];
    size_t size = 0;
    for (const std::string& text : texts) size = std::max(size, listed.rules[text].size());
    if (size >= best_size) continue;
    best = &listed;
    best_texts = std::move(texts);
    best_size = size;
    is_best_anywhere = is_anywhere;
  }
  if (best == nullptr) return unlisted_.push_back(position);
  for (const std::string& text : best_texts) {
    best->lengths[text.size()] |= is_best_anywhere;
    best->rules[text].push_back(position);
  }
}

std::vector<size_t> RuleIndex::unlisted_for(std::string_view name) const {
  constexpr size_t tried_directly_max = 4;
  constexpr size_t remembered_bytes_max = 8 << 20;
  if (unlisted_.size() <= tried_directly_max) return unlisted_;
  if (const auto known = by_name_.find(name); known != by_name_.end()) return known->second;
  std::vector<size_t> positions = unlisted_;
  std::erase_if(positions, [&](size_t position) {
    return std::ranges::any_of(rules_[position]->selector.matchers(), [&](const auto& matcher) {
      return matcher.label == metric_name_label && !matcher.accepts(name);
    });
  });
  if (by_name_bytes_ > remembered_bytes_max) {
    by_name_.clear();
    by_name_bytes_ = 0;
  }
  by_name_bytes_ += 128 + name.size() + positions.size() * sizeof(size_t);
  by_name_.emplace(name, positions);
  return positions;
}

std::vector<size_t> RuleIndex::candidates(std::span<const Label> labels) const {
  std::vector<size_t> positions = unlisted_for(value_of(labels, metric_name_label));
  std::set<const std::vector<size_t>*> lists;
  for (const Label& label : labels) {
    const auto listed = by_label_.find(label.name);
    if (listed == by_label_.end()) continue;
    for (const auto [length, is_anywhere] : listed->second.lengths) {
      if (length > label.value.size()) break;
      for (size_t place = 0; place <= (is_anywhere ? label.value.size() - length : 0); ++place) {
        const auto found = listed->second.rules.find(label.value.substr(place, length));
        if (found != listed->second.rules.end()) lists.insert(&found->second);
      }
    }
  }
  for (const auto* list : lists) positions.insert(positions.end(), list->begin(), list->end());
  if (!lists.empty()) std::ranges::sort(positions);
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
