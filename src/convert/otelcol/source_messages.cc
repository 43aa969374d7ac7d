// Locates a message in the Collector's configuration, and shows references instead of their values.
#include <algorithm>

#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/text.h"
#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {
namespace {

// These phrases report empty or wrong references, whose value is often one of the phrase's words.
// Masking that word would garble the phrase and reveal the value.
constexpr std::string_view own_phrases[] = {"auth names no authenticator",
                                            "names no authenticator",
                                            "the extension",
                                            "is not in use",
                                            "is not set",
                                            "expected a map, got",
                                            "cannot unmarshal",
                                            "is set in two places",
                                            "there is no counterpart of",
                                            "refuses every client, because"};

// The error for a pattern quotes it from an open bracket to its end, with its escapes resolved.
bool is_open_class_of(std::string value, std::string quoted) {
  constexpr size_t end_bytes_min = 4;
  std::erase(value, '\\');
  std::erase(quoted, '\\');
  const auto quotes_from = [&](size_t bracket) {
    return bracket != value.npos && value.size() - bracket >= end_bytes_min &&
           quoted.starts_with(std::string_view(value).substr(bracket));
  };
  // A regex character class may contain a closing bracket, as in "[]a".
  return quotes_from(value.find('[', value.rfind(']') + 1)) ||
         quotes_from(value.find(quoted.substr(0, distinct_bytes_min)));
}

// Tells whether `quoted` is one whole line of the value, as a lexer's error quotes it.
bool is_line_of(std::string_view value, std::string_view quoted) {
  if (quoted.size() < distinct_bytes_min || !value.contains(quoted)) return false;
  return !quoted.contains(": ") && std::ranges::count(split(value, '\n'), quoted) > 0;
}

// Tells whether a quote in a message leaks a substituted value. On the reference's line, even a
// common word does. A parser may quote any part of a value, and names the component's line. Map
// keys must stay readable, and map values are masked separately.
bool is_excerpt(std::string_view quoted, size_t line, const Replacement& of,
                std::string_view shown_texts) {
  // Short plain words may be the message's own text, such as the choices for a setting.
  const bool may_be_word =
      quoted.find_first_not_of("abcdefghijklmnopqrstuvwxyz, ") == std::string_view::npos;
  const size_t part_bytes_min = may_be_word ? 6 : 3;
  const std::string_view value = of.value;
  if (quoted.size() > 3 && quoted.ends_with("...") &&
      (line == of.line || value.size() >= distinct_bytes_min))
    return value.starts_with(quoted.substr(0, quoted.size() - 3));
  // Some settings ignore case, and their errors quote what they have compared.
  const bool is_lowered = quoted.size() == value.size() && quoted == ascii::lower(value);
  if (quoted.size() < part_bytes_min) return line == of.line && (quoted == value || is_lowered);
  if (quoted.starts_with('[') && is_open_class_of(std::string(value), std::string(quoted)))
    return true;
  if (is_line_of(value, quoted) || (is_lowered && !shown_texts.contains(quoted))) return true;
  return !value.starts_with('{') && !(value.starts_with('[') && value.ends_with(']')) &&
         !value.contains('\n') &&
         (value.contains(quoted) || (quoted.contains('\\') && quote(value).contains(quoted))) &&
         (line == of.line || !shown_texts.contains(quoted));
}

}  // namespace

size_t SourceLines::add(std::string name, std::string_view text) {
  sources_.push_back({std::move(name), count_});
  // YAML may place an empty value on the line after the last one.
  count_ +=
      2 + static_cast<size_t>(std::ranges::count(text, '\n') + std::ranges::count(text, '\r'));
  return sources_.back().lines_before;
}

std::string SourceLines::describe(size_t line, std::string_view message) const {
  const auto after = std::ranges::lower_bound(sources_, line, {}, &Source::lines_before);
  if (after == sources_.begin()) return std::string(message);
  const Source& source = *std::prev(after);
  return fmt::format("{}:{}: {}", source.name, line - source.lines_before, message);
}

void MergedSources::forget_values_in(std::string_view shown) {
  shown_texts += shown;
  ReferenceIndex hidden;
  for (const Replacement& each : replacements) hidden.add(each.value, "");
  hidden.remove_values_in(shown);
  std::erase_if(replacements, [&](const auto& each) { return !hidden.has(each.value); });
  references = pieces = {};
  // The longest match wins, so a phrase protects its own words, but not a value that contains it.
  for (const std::string_view phrase : own_phrases)
    for (ReferenceIndex* index : {&references, &pieces})
      index->add(std::string(phrase), std::string(phrase));
  for (const Replacement& each : replacements) {
    const std::string quoted = quote(each.value);
    ReferenceIndex& index = each.is_piece ? pieces : references;
    index.add(each.value, each.reference);
    index.add(quoted.substr(1, quoted.size() - 2), each.reference);
  }
}

std::string MergedSources::describe(size_t line, std::string_view message) const {
  std::string text = references.apply(message);
  for (const std::string_view mark : {"\"", "`"}) {
    std::vector<std::string_view> parts = split(text, mark.front());
    for (size_t i = 1; i + 1 < parts.size(); ++i) {
      // The token in a parser's error is never a map key, so it may come from any kind of value.
      const bool is_token = parts[i - 1].ends_with("unexpected token ") &&
                            parts[i].size() >= distinct_bytes_min &&
                            !shown_texts.contains(parts[i]);
      const auto found = std::ranges::find_if(replacements, [&](const Replacement& each) {
        return !each.is_piece && (is_excerpt(parts[i], line, each, shown_texts) ||
                                  (is_token && each.value.contains(parts[i])));
      });
      if (found != replacements.end()) parts[i] = found->reference;
    }
    text = fmt::format("{}", fmt::join(parts, mark));
  }
  // The error for a byte size has the value without quotes: "units: unknown unit X in 1X".
  constexpr std::string_view unit = "units: unknown unit";
  if (const size_t begin = text.find(unit), end = text.find(" in ${", begin);
      end != std::string::npos)
    text.replace(begin, end - begin, unit);
  // Pieces of variables' values are masked last, or excerpts containing them wouldn't be
  // recognised.
  return lines.describe(line, pieces.apply(text));
}

}  // namespace alloy::convert::otelcol
