#include "signals/metrics/series_grouping.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"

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
  TRY(const LogSelector parsed, LogSelector::parse(rest));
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

bool can_be_added(std::span<const Label> labels) {
  return value_of(labels, "quantile").empty() &&
         !value_of(labels, metric_name_label).ends_with("_created");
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
