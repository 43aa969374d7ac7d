#include "components/prometheus/aggregate/rule_index.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/ascii.h"
#include "base/contains.h"

namespace alloy::prometheus::aggregate {
namespace {

// Returns the size of the class, escape or count at the beginning of a pattern. Returns nothing if
// it has a form that is too rare to be worth knowing.
std::optional<size_t> token_size(std::string_view pattern) {
  const auto is_one_of = [&](size_t place, std::string_view characters) {
    return place < pattern.size() && characters.contains(pattern[place]);
  };
  size_t end = 1;
  if (pattern.starts_with('\\')) {
    if (!is_one_of(end, R"(dDsSwWbB\.-_/:|()[]{}*+?^$)")) return std::nullopt;
  } else if (pattern.starts_with('{')) {
    end = pattern.find_first_not_of("0123456789,", 1);
    if (!is_one_of(end, "}")) return std::nullopt;
  } else if (pattern.starts_with('[')) {
    // A bracket that comes first belongs to the class.
    end = pattern.find_first_of("[]\\", is_one_of(1, "^") ? 3 : 2);
    if (!is_one_of(end, "]") || is_one_of(1, "[\\") || pattern.starts_with("[^\\") ||
        pattern.starts_with("[^["))
      return std::nullopt;
  } else {
    return pattern.starts_with("(?") && !pattern.starts_with("(?:") ? std::nullopt
                                                                    : std::optional<size_t>(1);
  }
  return end + 1;
}

// Returns the plain texts in each outer alternative of a pattern. Whatever the alternative matches
// contains all of them.
std::vector<std::vector<std::string>> plain_texts_of(std::string_view pattern) {
  std::vector<std::vector<std::string>> alternatives = {{""}};
  for (int depth = 0; !pattern.empty();) {
    const std::optional<size_t> size = token_size(pattern);
    if (!size) return {};
    const char first = pattern.front();
    pattern.remove_prefix(*size);
    std::string& last = alternatives.back().back();
    depth += (first == '(' ? 1 : 0) - (first == ')' ? 1 : 0);
    if (depth < 0) return {};
    if (depth == 0 && (ascii::is_letter_or_digit(first) || first == '_' || first == '-')) {
      last += first;
    } else if (depth == 0 && first == '|') {
      alternatives.push_back({""});
    } else if (!last.empty()) {
      if (std::string_view("*?{").contains(first)) last.pop_back();
      alternatives.back().emplace_back();
    }
  }
  return alternatives;
}

// Turns a(b|c)d into abd|acd, with the first group. Returns nothing if that group is repeated, or
// if the pattern has outer alternatives.
std::optional<std::string> spelled_out(std::string_view pattern) {
  constexpr size_t repeated_bytes_max = 64 << 10;
  std::vector<size_t> marks;  // These are the places of the group's brackets and bars.
  bool is_closed = false;
  int depth = 0;
  for (size_t place = 0; place < pattern.size();) {
    const std::optional<size_t> size = token_size(pattern.substr(place));
    const char first = pattern[place];
    depth += first == '(' ? 1 : 0;
    if (!size || (depth == 0 && first == '|')) return std::nullopt;
    if (!is_closed && depth == 1 && std::string_view("(|)").contains(first)) marks.push_back(place);
    if (first == ')' && --depth == 0) is_closed = true;
    place += *size;
  }
  if (!is_closed) return std::nullopt;
  const std::string_view before = pattern.substr(0, marks.front());
  const std::string_view after = pattern.substr(marks.back() + 1);
  if (after.find_first_of("*+?{") == 0 ||
      marks.size() * (before.size() + after.size()) > repeated_bytes_max)
    return std::nullopt;
  if (pattern.substr(marks.front()).starts_with("(?:")) marks.front() += 2;
  std::string all;
  for (size_t i = 1; i < marks.size(); ++i) {
    const std::string_view inner = pattern.substr(marks[i - 1] + 1, marks[i] - marks[i - 1] - 1);
    all.append(i > 1 ? "|" : "").append(before).append(inner).append(after);
  }
  return all;
}

// Each value that a matcher accepts begins with one of these texts, or else contains one.
struct Listing {
  std::vector<std::string> texts;
  bool is_anywhere = false;
};

void add_listings(std::string_view pattern, std::vector<Listing>& listings) {
  const auto alternatives = plain_texts_of(pattern);
  if (alternatives.size() == 1) {
    for (const std::string& text : alternatives.front()) listings.push_back({{text}, true});
  } else {
    // The longest text is mostly the rarest, unless it is an ending such as _total.
    Listing longest{.is_anywhere = true};
    Listing first{.is_anywhere = true};
    for (const std::vector<std::string>& texts : alternatives) {
      longest.texts.push_back(std::ranges::max(texts, {}, &std::string::size));
      first.texts.push_back(texts.front());
    }
    listings.push_back(std::move(longest));
    listings.push_back(std::move(first));
  }
}

std::vector<Listing> listings_of(const LogSelector::Matcher& matcher) {
  std::vector<Listing> listings = {{.texts = beginnings_of(matcher)}};
  if (matcher.operation != LogSelector::Operation::matches) return listings;
  add_listings(matcher.value, listings);
  if (const auto longer = spelled_out(matcher.value)) add_listings(*longer, listings);
  return listings;
}

}  // namespace

RuleIndex::RuleIndex(std::vector<RulePointer> rules) : rules_(std::move(rules)) {
  for (size_t position = 0; position < rules_.size(); ++position) {
    by_key_.try_emplace(rules_[position]->key, position);
    add(position);
  }
}

// The listing with the shortest lists is chosen, so rules that share a name or its beginning are
// told apart by another text.
void RuleIndex::add(size_t position) {
  Beginnings* best = nullptr;
  Listing best_listing;
  std::pair<size_t, size_t> best_size = {SIZE_MAX, SIZE_MAX};
  for (const LogSelector::Matcher& matcher : rules_[position]->selector.matchers()) {
    for (Listing& listing : listings_of(matcher)) {
      if (listing.texts.empty() || contains(listing.texts, "")) continue;
      Beginnings& listed = by_label_[matcher.label];
      // The shortest list comes first, since rules may share one of their alternatives.
      std::vector<size_t> sizes;
      for (const std::string& text : listing.texts) sizes.push_back(listed.rules[text].size());
      const std::pair size(std::ranges::min(sizes), std::ranges::max(sizes));
      if (size >= best_size) continue;
      best = &listed;
      best_listing = std::move(listing);
      best_size = size;
    }
  }
  if (best == nullptr) return unlisted_.push_back(position);
  for (const std::string& text : best_listing.texts) {
    best->lengths[text.size()] |= best_listing.is_anywhere;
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
