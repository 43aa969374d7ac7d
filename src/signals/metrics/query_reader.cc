#include "signals/metrics/query_reader.h"

#include <algorithm>
#include <array>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "text/go_string.h"

namespace alloy {
namespace {

// PromQL keywords are never metric names. Those in the first array may precede a list of labels.
constexpr std::array<std::string_view, 6> listing_words = {"by",       "without",    "on",
                                                           "ignoring", "group_left", "group_right"};
constexpr std::array<std::string_view, 10> other_keywords = {
    "and", "or", "unless", "bool", "nan", "inf", "atan2", "offset", "smoothed", "anchored"};

bool begins_query_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == ':';
}
bool is_in_query_name(char c) { return begins_query_name(c) || ascii::is_digit(c); }
bool begins_with_quote(std::string_view text) {
  return !text.empty() && std::string_view("\"'`").contains(text.front());
}

std::string_view take_front(std::string_view& rest, const auto& belongs) {
  const std::string_view front(rest.begin(), std::ranges::find_if_not(rest, belongs));
  rest.remove_prefix(front.size());
  return front;
}

void skip_query_blanks(std::string_view& rest) {
  for (;;) {
    take_front(rest, [](char c) { return std::string_view(" \t\r\n").contains(c); });
    if (!rest.starts_with('#')) return;
    take_front(rest, [](char c) { return c != '\n'; });
  }
}

Result<> skip_past(std::string_view& rest, char end, const char* error) {
  const size_t place = rest.find(end);
  if (place == std::string_view::npos) return fail(error);
  rest.remove_prefix(place + 1);
  return {};
}

Result<std::string_view> take_query_string(std::string_view& rest) {
  const char mark = rest.front();
  size_t end = 1;
  while (end < rest.size() && rest[end] != mark)
    end += rest[end] == '\\' && mark != '`' ? size_t{2} : size_t{1};
  if (end >= rest.size()) return fail("unterminated quoted string");
  const std::string_view text = rest.substr(0, end + 1);
  rest.remove_prefix(end + 1);
  return text;
}

// Unlike in Go, single quotes may hold any number of characters.
std::optional<std::string> unquote_query_string(std::string_view literal) {
  if (!literal.starts_with('\'')) return unquote_go(literal);
  std::string doubled = "\"";
  for (size_t i = 1; i + 1 < literal.size(); ++i) {
    const bool is_escaped = literal[i] == '\\';
    if (is_escaped) ++i;
    if (literal[i] == '"' || (is_escaped && literal[i] != '\'')) doubled += '\\';
    doubled += literal[i];
  }
  return unquote_go(doubled + '"');
}

Result<QueryToken::Matcher> take_matcher(std::string_view& rest) {
  QueryToken::Matcher matcher;
  if (begins_with_quote(rest)) {
    TRY(matcher.written_name, take_query_string(rest));
  } else {
    matcher.written_name = take_front(rest, is_in_query_name);
  }
  if (matcher.written_name.empty())
    return fail("unexpected character inside braces: " + quote(rest.substr(0, 1)));
  matcher.name =
      unquote_query_string(matcher.written_name).value_or(std::string(matcher.written_name));
  skip_query_blanks(rest);
  matcher.operation = take_front(rest, [](char c) { return std::string_view("=!~").contains(c); });
  if (matcher.operation.empty()) return matcher;
  skip_query_blanks(rest);
  if (!begins_with_quote(rest)) return fail("unexpected value of a label matcher inside braces");
  TRY(const auto literal, take_query_string(rest));
  auto value = unquote_query_string(literal);
  if (!value) return fail("invalid syntax of a quoted string");
  matcher.value = *std::move(value);
  return matcher;
}

Result<QueryToken> take_selector(std::string_view& rest, std::string_view metric) {
  QueryToken token{.kind = QueryToken::Kind::selector, .name = metric};
  rest.remove_prefix(1);
  for (skip_query_blanks(rest); !rest.starts_with('}'); skip_query_blanks(rest)) {
    if (rest.empty()) return fail("unexpected end of input inside braces");
    if (rest.front() == ',') {
      rest.remove_prefix(1);
      continue;
    }
    TRY(auto matcher, take_matcher(rest));
    token.matchers.push_back(std::move(matcher));
  }
  rest.remove_prefix(1);
  return token;
}

Result<QueryToken> take_promql_word(std::string_view& rest) {
  using enum QueryToken::Kind;
  const std::string_view name = take_front(rest, is_in_query_name);
  const std::string lower = ascii::lower(name);
  std::string_view after = rest;
  skip_query_blanks(after);
  if (contains(listing_words, lower) && after.starts_with('(')) {
    TRY(skip_past(rest = after, ')', "unclosed left parenthesis"));
    return QueryToken{.kind = label_list, .name = name};
  }
  if (contains(listing_words, lower) || contains(other_keywords, lower) || after.starts_with('('))
    return QueryToken{word};
  if (after.starts_with('{')) return take_selector(rest = after, name);
  // An aggregation may have its labels before its argument: sum by (job) (x).
  const std::string next = ascii::lower(take_front(after, is_in_query_name));
  if (next == "by" || next == "without") return QueryToken{word};
  return QueryToken{.kind = selector, .name = name};
}

Result<QueryToken> take_without_text(std::string_view& rest, QueryLanguage language) {
  using enum QueryToken::Kind;
  const size_t size = rest.size();
  skip_query_blanks(rest);
  if (rest.size() < size) return QueryToken{blank};
  if (begins_with_quote(rest)) {
    TRY(const auto text, take_query_string(rest));
    return QueryToken{string, text};
  }
  if (rest.front() == '{') return take_selector(rest, {});
  if (rest.front() == '[') {
    TRY(skip_past(rest, ']', "unclosed left bracket"));
    return QueryToken{range};
  }
  if (language == QueryLanguage::promql && begins_query_name(rest.front()))
    return take_promql_word(rest);
  if (!take_front(rest, [](char c) { return is_in_query_name(c) || c == '.'; }).empty())
    return QueryToken{word};
  rest.remove_prefix(1);
  return QueryToken{sign};
}

}  // namespace

Result<QueryToken> take_query_token(std::string_view& rest, QueryLanguage language) {
  const std::string_view before = rest;
  TRY(QueryToken token, take_without_text(rest, language));
  token.text = before.substr(0, before.size() - rest.size());
  return token;
}

}  // namespace alloy
