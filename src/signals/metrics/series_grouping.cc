#include "signals/metrics/series_grouping.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "signals/metrics/query_reader.h"

namespace alloy {
namespace {

constexpr std::array<std::string_view, 4> labels_always_kept = {metric_name_label, "le", "__type__",
                                                                "__unit__"};

std::string_view histogram_name(std::string_view name) {
  for (const std::string_view suffix : {"_bucket", "_sum", "_count", "_gsum", "_gcount"})
    if (name.ends_with(suffix)) return name.substr(0, name.size() - suffix.size());
  return name;
}

uint64_t add_to_hash(uint64_t hash, const Label& label) {
  hash = XXH3_64bits_withSeed(label.name.data(), label.name.size(), hash);
  return XXH3_64bits_withSeed(label.value.data(), label.value.size(), hash);
}

bool is_in_metric_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || ascii::is_digit(c) || c == '_' ||
         c == ':' || c == '.';
}

// Tells whether a regular expression may have a "|" outside of all parentheses.
bool has_outer_bar(std::string_view pattern) {
  if (pattern.find_first_of("[\\") != std::string_view::npos) return true;
  int depth = 0;
  for (const char c : pattern) {
    depth += (c == '(' ? 1 : 0) - (c == ')' ? 1 : 0);
    if (c == '|' && depth == 0) return true;
  }
  return false;
}

bool names_up(const LogSelector::Matcher& matcher) {
  if (matcher.label != metric_name_label || !matcher.accepts("up")) return false;
  // The pattern must contain "up" as a whole word.
  const std::string_view text = matcher.value;
  const auto is_edge = [&](size_t place) {
    return place >= text.size() || std::string_view("()|^$:.").contains(text[place]);
  };
  for (size_t place = text.find("up"); place < text.size(); place = text.find("up", place + 1))
    if (is_edge(place - 1) && is_edge(place + 2)) return true;
  return false;
}

// LogSelector only knows double quotes, whereas PromQL's values may have backticks or single ones.
Result<LogSelector> parse_braces(std::string_view text) {
  Result<LogSelector> plain = LogSelector::parse(text);
  if (plain || text.find_first_of("`'") == std::string_view::npos) return plain;
  text = trim(text);
  const auto token = take_query_token(text, QueryLanguage::promql);
  if (!token || token->kind != QueryToken::Kind::selector || !token->name.empty()) return plain;
  std::string braces = "{";
  for (const QueryToken::Matcher& each : token->matchers) {
    if (each.written_name != each.name) return plain;
    if (braces.size() > 1) braces += ", ";
    braces += fmt::format("{}{}{}", each.name, each.operation, quote(each.value));
  }
  return LogSelector::parse(fmt::format("{}}}{}", braces, text));
}

}  // namespace

Result<SeriesSelector> SeriesSelector::parse(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  const size_t begin = std::min(text.find_first_not_of(blanks), text.size());
  size_t end = begin;
  while (end < text.size() && is_in_metric_name(text[end])) ++end;

  SeriesSelector selector;
  if (end > begin) {
    selector.matchers_.push_back({.label = std::string(metric_name_label),
                                  .value = std::string(text.substr(begin, end - begin)),
                                  .expression = {}});
    if (text.find_first_not_of(blanks, end) == std::string_view::npos) return selector;
  }
  // Blanks in place of the name keep the columns in error messages right.
  std::string rest(text);
  rest.replace(begin, end - begin, end - begin, ' ');
  TRY(const LogSelector parsed, parse_braces(rest));
  if (parsed.has_filters()) return fail("nothing may follow the closing brace", ErrorKind::invalid);
  selector.matchers_.insert(selector.matchers_.end(), parsed.matchers().begin(),
                            parsed.matchers().end());
  return selector;
}

bool SeriesSelector::matches(std::span<const Label> labels) const {
  return std::ranges::all_of(matchers_, [&](const LogSelector::Matcher& matcher) {
    return matcher.accepts(value_of(labels, matcher.label));
  });
}

bool SeriesSelector::aggregates(std::span<const Label> labels) const {
  const std::string_view name = value_of(labels, metric_name_label);
  return matches(labels) && value_of(labels, "quantile").empty() && !name.ends_with("_created") &&
         (name != "up" || std::ranges::any_of(matchers_, names_up));
}

Result<> Grouping::validate() const {
  if (by.has_value() == without.has_value()) return fail("set exactly one of by and without");
  if (!without) return {};
  for (const std::string& label : *without) {
    if (contains(labels_always_kept, label))
      return fail(fmt::format("without can't contain {}: results always keep it", quote(label)));
  }
  return {};
}

bool Grouping::keeps(std::string_view label) const {
  if (by) return contains(*by, label) || contains(labels_always_kept, label);
  return !without || !contains(*without, label);
}

std::vector<std::string> beginnings_of(const LogSelector::Matcher& matcher) {
  if (matcher.value.empty()) return {};
  if (matcher.operation == LogSelector::Operation::equal) return {matcher.value};
  if (matcher.operation != LogSelector::Operation::matches) return {};
  std::string_view pattern = matcher.value;
  if (pattern.starts_with('(') && pattern.find_first_of("()", 1) == pattern.size() - 1)
    pattern = pattern.substr(1, pattern.size() - 2);
  // A bar within brackets or behind a backslash doesn't divide the whole pattern.
  if (pattern.contains('|') && pattern.find_first_of("([\\") != std::string_view::npos) {
    if (has_outer_bar(pattern)) return {};
    pattern = pattern.substr(0, pattern.find('|'));
  }
  std::vector<std::string> texts;
  for (const std::string_view choice : split(pattern, '|')) {
    size_t size = 0;
    while (size < choice.size() && choice[size] != '.' &&
           (is_in_metric_name(choice[size]) || choice[size] == '-'))
      ++size;
    // A quantifier still applies to the last character across flags or an empty \Q\E.
    const std::string_view rest = choice.substr(size);
    const bool may_be_optional = rest.find_first_of("*?{") == 0 || rest.starts_with(R"(\Q)") ||
                                 (rest.starts_with("(?") && !rest.starts_with("(?:"));
    if (size > 0 && may_be_optional) --size;
    if (size == 0) return {};
    texts.emplace_back(choice.substr(0, size));
  }
  return texts;
}

bool has_counter_name(std::span<const Label> labels) {
  const std::string_view name = value_of(labels, metric_name_label);
  for (const std::string_view suffix : {"_total", "_bucket", "_sum", "_count"})
    if (name.ends_with(suffix)) return true;
  return false;
}

std::string_view value_of(std::span<const Label> labels, std::string_view name) {
  const auto found = std::ranges::find(labels, name, &Label::name);
  return found == labels.end() ? std::string_view() : found->value;
}

uint64_t stable_hash(std::span<const Label> labels, uint64_t seed) {
  for (const Label& label : labels) seed = add_to_hash(seed, label);
  return seed;
}

uint64_t histogram_hash(std::span<const Label> labels) {
  uint64_t hash = 0;
  for (Label label : labels) {
    if (label.name == "le" || label.name == "quantile") continue;
    if (label.name == metric_name_label) label.value = histogram_name(label.value);
    hash = add_to_hash(hash, label);
  }
  return hash;
}

bool is_histogram_part(std::span<const Label> labels) {
  const std::string_view name = value_of(labels, metric_name_label);
  return histogram_name(name) != name || !value_of(labels, "quantile").empty();
}

}  // namespace alloy
