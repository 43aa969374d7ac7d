#include "components/prometheus/aggregate/rules/rule_index.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/ascii.h"
#include "base/contains.h"

namespace alloy::prometheus::aggregate {
namespace {

using Matcher = LogSelector::Matcher;
using Operation = LogSelector::Operation;

// Up to this many rules are simply tried one by one.
constexpr size_t tried_directly_max = 4;
constexpr std::string_view any_case = "(?i)";

// Texts are listed and looked up in lower case, so that a pattern may ignore the case.
std::string folded(std::string_view text) {
  // The Kelvin sign and the long s are the only other characters that fold to ASCII letters.
  constexpr std::string_view kelvin = "\u212a";
  constexpr std::string_view long_s = "\u017f";
  std::string lower;
  while (!text.empty()) {
    const bool is_k = text.starts_with(kelvin);
    const bool is_s = text.starts_with(long_s);
    lower += is_k ? 'k' : is_s ? 's' : ascii::to_lower(text.front());
    text.remove_prefix(is_k ? kelvin.size() : is_s ? long_s.size() : 1);
  }
  return lower;
}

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
    // A closing bracket at the start of a character class is a member of the class.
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
  std::vector<size_t> marks;  // The positions of the group's parentheses and bars.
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

// Returns patterns that together match what this one does, or none if it can't tell.
std::vector<std::string> alternatives_of(std::string_view pattern) {
  const std::optional<std::string> longer = spelled_out(pattern);
  std::vector<std::string> alternatives = {""};
  int depth = 0;
  for (std::string_view rest = longer ? *longer : pattern; !rest.empty();) {
    const std::optional<size_t> size = token_size(rest);
    depth += (rest.front() == '(' ? 1 : 0) - (rest.front() == ')' ? 1 : 0);
    if (!size || depth < 0) return {};
    if (depth == 0 && rest.front() == '|') {
      alternatives.emplace_back();
    } else {
      alternatives.back() += rest.substr(0, *size);
    }
    rest.remove_prefix(*size);
  }
  return alternatives;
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
    // A pattern's longest literal is usually its rarest, unless it is a suffix such as _total.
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

std::vector<Listing> listings_of(Matcher matcher) {
  const bool is_pattern = matcher.operation == Operation::matches;
  if (is_pattern && matcher.value.starts_with(any_case)) matcher.value.erase(0, any_case.size());
  std::vector<Listing> listings = {{.texts = beginnings_of(matcher)}};
  if (is_pattern) {
    add_listings(matcher.value, listings);
    if (const auto longer = spelled_out(matcher.value)) add_listings(*longer, listings);
  }
  std::erase_if(listings,
                [](const Listing& one) { return one.texts.empty() || contains(one.texts, ""); });
  for (Listing& listing : listings)
    for (std::string& text : listing.texts) text = folded(text);
  return listings;
}

// Returns the index entries of a selector, each with its label. A label that only has to exist is
// listed under the empty text.
std::vector<std::pair<std::string_view, Listing>> listings_of(const SeriesSelector& selector) {
  std::vector<std::pair<std::string_view, Listing>> listings;
  bool has_name_pattern = false;
  for (const Matcher& matcher : selector.matchers()) {
    for (Listing& listing : listings_of(matcher))
      listings.emplace_back(matcher.label, std::move(listing));
    if (matcher.label == metric_name_label && matcher.expression) has_name_pattern = true;
  }
  // A rule with a name pattern isn't indexed, since such rules are filtered once per metric name.
  if (listings.empty() && has_name_pattern) return {};
  for (const Matcher& matcher : selector.matchers()) {
    if (matcher.label != metric_name_label && !matcher.accepts(""))
      listings.emplace_back(matcher.label, Listing{.texts = {""}});
  }
  return listings;
}

// A label, an operation and a value, as in a matcher. The value may be one alternative of a
// pattern.
struct Demand {
  std::string_view label;  // The rule owns the label's text.
  Operation operation = Operation::equal;
  bool is_alternative = false;
  std::string value;

  auto operator<=>(const Demand&) const = default;
};

// A value that a negative pattern accepts matches none of its alternatives.
std::vector<Demand> demands_of(const Matcher& matcher) {
  std::vector<Demand> demands;
  if (matcher.operation == Operation::not_matches) {
    const size_t flag_size = matcher.value.starts_with(any_case) ? any_case.size() : 0;
    for (const std::string& one : alternatives_of(matcher.value.substr(flag_size)))
      demands.push_back(
          {matcher.label, matcher.operation, true, flag_size > 0 ? "(?i:" + one + ")" : one});
  }
  if (demands.empty()) demands.push_back({matcher.label, matcher.operation, false, matcher.value});
  return demands;
}

// Maps each condition to the positions of the rules that have it, in order.
std::map<Demand, std::vector<size_t>> demands_of(std::span<const RulePointer> rules) {
  std::map<Demand, std::vector<size_t>> demands;
  for (size_t position = 0; position < rules.size(); ++position) {
    for (const Matcher& matcher : rules[position]->selector.matchers()) {
      for (Demand& demand : demands_of(matcher)) {
        std::vector<size_t>& sharing = demands[std::move(demand)];
        if (sharing.empty() || sharing.back() != position) sharing.push_back(position);
      }
    }
  }
  return demands;
}

}  // namespace

RuleIndex::RuleIndex(std::vector<RulePointer> rules, Purpose purpose) : rules_(std::move(rules)) {
  for (size_t position = 0; position < rules_.size(); ++position) {
    by_key_.try_emplace(rules_[position]->key, position);
    add(position, purpose);
  }
  find_conditions();
}

// Of a selector's literal strings, the one that the fewest other rules use is its index key. This
// separates rules that share a metric name or a prefix.
void RuleIndex::add(size_t position, Purpose purpose) {
  Beginnings* best = nullptr;
  Listing best_listing;
  std::pair<size_t, size_t> best_size = {SIZE_MAX, SIZE_MAX};
  for (auto& [label, listing] : listings_of(rules_[position]->selector)) {
    if (purpose == Purpose::results && !rules_[position]->grouping.keeps(label)) continue;
    Beginnings& listed = by_label_[std::string(label)];
    // Prefer the label with the shortest list of rules, since rules may share an alternative value.
    std::vector<size_t> sizes;
    for (const std::string& text : listing.texts) sizes.push_back(listed.rules[text].size());
    // Far more series have a label at all than have one particular value of it.
    if (listing.texts.front().empty()) sizes.front() += tried_directly_max;
    const std::pair size(std::ranges::min(sizes), std::ranges::max(sizes));
    if (size >= best_size) continue;
    best = &listed;
    best_listing = std::move(listing);
    best_size = size;
  }
  if (best == nullptr) {
    const auto& matchers = rules_[position]->selector.matchers();
    const bool has_name = std::ranges::count(matchers, metric_name_label, &Matcher::label) > 0;
    return (has_name ? unlisted_ : unlisted_for_all_names_).push_back(position);
  }
  for (const std::string& text : best_listing.texts) {
    best->lengths[text.size()] |= best_listing.is_anywhere;
    best->rules[text].push_back(position);
  }
}

void RuleIndex::find_conditions() {
  constexpr size_t conditions_per_rule_max = 8;
  // Alternatives that the same rules exclude are joined into one pattern, which is faster.
  std::map<std::pair<std::string_view, std::vector<size_t>>, size_t> patterns;
  for (const auto& [demand, sharing] : demands_of(rules_)) {
    const auto& [label, operation, is_alternative, value] = demand;
    if (sharing.size() <= tried_directly_max) continue;
    if (is_alternative) {
      const auto [known, is_new] = patterns.try_emplace({label, sharing}, conditions_.size());
      if (!is_new) {
        conditions_[known->second].matcher.value += "|" + value;
        continue;
      }
    }
    conditions_.push_back({{std::string(label), operation, value, std::nullopt}, sharing});
  }
  std::ranges::sort(conditions_, std::greater(),
                    [](const Condition& one) { return one.rules.size(); });
  conditions_of_.resize(rules_.size());
  for (size_t i = 0; i < conditions_.size(); ++i) {
    for (const size_t position : conditions_[i].rules)
      if (conditions_of_[position].size() < conditions_per_rule_max)
        conditions_of_[position].push_back(i);
  }
}

void RuleIndex::exclude_alike(size_t position, std::span<const Label> labels,
                              std::string_view only_label, Findings& findings) const {
  for (const size_t number : conditions_of_[position]) {
    auto& [matcher, sharing] = conditions_[number];
    findings.is_asked.resize(conditions_.size());
    if (findings.is_asked[number] || (!only_label.empty() && matcher.label != only_label)) continue;
    findings.is_asked[number] = true;
    if (!matcher.expression &&
        (matcher.operation == Operation::matches || matcher.operation == Operation::not_matches)) {
      auto expression = RegularExpression::create(matcher.value);
      // A joined pattern that is too large to compile excludes no rule.
      if (!expression) sharing.clear();
      matcher.expression = std::move(expression).value_or(RegularExpression());
    }
    ++tries_;
    if (matcher.accepts(value_of(labels, matcher.label))) continue;
    findings.is_excluded.resize(rules_.size());
    for (const size_t other : sharing) findings.is_excluded[other] = true;
    return;
  }
}

std::vector<size_t> RuleIndex::unlisted_for(std::string_view name) const {
  constexpr size_t remembered_bytes_max = 8 << 20;
  if (unlisted_.size() <= tried_directly_max) return unlisted_;
  if (const auto known = by_name_.find(name); known != by_name_.end()) return known->second;
  const Label label{metric_name_label, name};
  const auto refuses_name = [&](const Matcher& matcher) {
    return matcher.label == metric_name_label && !matcher.accepts(name);
  };
  std::vector<size_t> positions;
  Findings findings;
  for (const size_t position : unlisted_) {
    if (findings.excludes(position)) continue;
    ++tries_;
    if (std::ranges::any_of(rules_[position]->selector.matchers(), refuses_name)) {
      exclude_alike(position, {&label, 1}, metric_name_label, findings);
    } else {
      positions.push_back(position);
    }
  }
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
  std::set<const std::vector<size_t>*> lists = {&unlisted_for_all_names_};
  for (const Label& label : labels) {
    const auto listed = by_label_.find(label.name);
    if (listed == by_label_.end()) continue;
    const std::string lower = folded(label.value);
    const std::string_view value = lower;
    for (const auto [length, is_anywhere] : listed->second.lengths) {
      if (length > value.size()) break;
      for (size_t place = 0; place <= (is_anywhere ? value.size() - length : 0); ++place) {
        const auto found = listed->second.rules.find(value.substr(place, length));
        if (found != listed->second.rules.end()) lists.insert(&found->second);
      }
    }
  }
  for (const auto* list : lists) positions.insert(positions.end(), list->begin(), list->end());
  if (!std::ranges::is_sorted(positions)) std::ranges::sort(positions);
  return positions;
}

RulePointer RuleIndex::first_match(std::span<const Label> labels) const {
  // Series that even an empty selector wouldn't aggregate match no rule, except for `up`.
  if (value_of(labels, metric_name_label) != "up" && !SeriesSelector().aggregates(labels))
    return nullptr;
  Findings findings;
  for (const size_t position : candidates(labels)) {
    if (findings.excludes(position)) continue;
    ++tries_;
    if (rules_[position]->selector.aggregates(labels)) return rules_[position];
    exclude_alike(position, labels, "", findings);
  }
  return nullptr;
}

bool RuleIndex::may_produce(std::span<const Label> result) const {
  return std::ranges::any_of(candidates(result), [&](size_t position) {
    const Rule& rule = *rules_[position];
    const auto may_accept = [&](const Matcher& matcher) {
      const std::string_view value = value_of(result, matcher.label);
      return (value.empty() && !rule.grouping.keeps(matcher.label)) || matcher.accepts(value);
    };
    return rule.prefix.empty() && std::ranges::all_of(rule.selector.matchers(), may_accept);
  });
}

RulePointer RuleIndex::with_key(uint64_t key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : rules_[found->second];
}

}  // namespace alloy::prometheus::aggregate
