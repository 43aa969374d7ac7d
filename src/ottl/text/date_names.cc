#include "ottl/text/date_names.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/go_strings.h"

namespace alloy::tables {

// Written by cmake/tables/date_names.cc. Each line has columns between tabs: the tags of its
// locales with a blank around each, twelve months, seven days, AM and PM. The spellings in a column
// are separated by "|".
extern const std::string_view date_names;

}  // namespace alloy::tables

namespace alloy::ottl {
namespace {

std::vector<std::string_view> columns_of_locale(std::string_view tag) {
  std::string wanted = to_lower(replace_text(tag, "_", "-", -1));
  const auto lines = split(tables::date_names, '\n');
  while (!wanted.empty()) {
    for (const std::string_view line : lines) {
      const std::string tags = to_lower(line.substr(0, line.find('\t')));
      if (tags.contains(' ' + wanted + ' ')) return split(line, '\t');
    }
    wanted.resize(wanted.contains('-') ? wanted.rfind('-') : 0);
  }
  return {};
}

// Returns the number of bytes at the beginning of the text that spell the letters, or 0.
size_t size_of_name(std::u32string_view letters, std::string_view text) {
  std::string_view rest = text;
  for (size_t matched = 0; matched < letters.size();) {
    if (rest.empty()) return 0;
    const char32_t letter = to_lower(next_code_point(rest));
    if (letter == letters[matched]) {
      ++matched;
    } else if (matched == 0 || !is_space(letter)) {
      return 0;
    }
  }
  return text.size() - rest.size();
}

}  // namespace

Result<DateNames> DateNames::of_locale(std::string_view tag) {
  const std::vector<std::string_view> columns = columns_of_locale(tag);
  if (columns.empty()) {
    return fail(
        fmt::format("unsupported locale '{}', value must be a supported BCP 47 language tag", tag));
  }
  constexpr std::pair<Kind, size_t> counts[] = {
      {Kind::month, 12}, {Kind::weekday, 7}, {Kind::half_of_day, 2}};
  DateNames names;
  size_t column = 1;
  for (const auto& [kind, count] : counts) {
    for (size_t number = 0; number < count; ++number) {
      for (const std::string_view spelling : split(columns[column++], '|')) {
        names.add(kind, number, spelling);
        if (spelling.ends_with('.')) names.add(kind, number, trim(spelling, "."));
      }
    }
  }
  return names;
}

void DateNames::add(Kind kind, size_t number, std::string_view spelling) {
  Name name{.number = number};
  while (!spelling.empty()) {
    const char32_t letter = next_code_point(spelling);
    if (!is_space(letter)) name.letters += to_lower(letter);
  }
  names_[static_cast<size_t>(kind)].push_back(std::move(name));
}

std::optional<size_t> DateNames::take(Kind kind, std::string_view& text) const {
  std::optional<size_t> number;
  size_t longest = 0;
  for (const Name& name : names_[static_cast<size_t>(kind)]) {
    const size_t size = size_of_name(name.letters, text);
    if (size <= longest) continue;
    longest = size;
    number = name.number;
  }
  text.remove_prefix(longest);
  return number;
}

}  // namespace alloy::ottl
