// Wraps RE2 with the syntax, behaviour and error texts of Go's regexp.
#include "text/patterns/search_expression.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text.h"
#include "text/patterns/compile_pattern.h"
#include "text/patterns/data_pattern_budget.h"
#include "text/patterns/match_pace.h"
#include "text/patterns/regular_expression.h"

namespace alloy {
namespace {

// Returns the name of an RE2 error in Go's regexp/syntax.
std::string_view go_error(re2::RE2::ErrorCode code) {
  switch (code) {
    case re2::RE2::ErrorBadEscape:
      return "invalid escape sequence";
    case re2::RE2::ErrorBadCharClass:
      return "invalid character class";
    case re2::RE2::ErrorBadCharRange:
      return "invalid character class range";
    case re2::RE2::ErrorMissingBracket:
      return "missing closing ]";
    case re2::RE2::ErrorMissingParen:
      return "missing closing )";
    case re2::RE2::ErrorUnexpectedParen:
      return "unexpected )";
    case re2::RE2::ErrorTrailingBackslash:
      return "trailing backslash at end of expression";
    case re2::RE2::ErrorRepeatArgument:
      return "missing argument to repetition operator";
    case re2::RE2::ErrorRepeatSize:
      return "invalid repeat count";
    case re2::RE2::ErrorRepeatOp:
      return "invalid nested repetition operator";
    case re2::RE2::ErrorBadPerlOp:
      return "invalid or unsupported Perl syntax";
    case re2::RE2::ErrorBadUTF8:
      return "invalid UTF-8";
    case re2::RE2::ErrorBadNamedCapture:
      return "invalid named capture";
    case re2::RE2::ErrorPatternTooLarge:
      return "expression too large";
    default:
      return "internal error";
  }
}

bool is_group_name_byte(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

// Returns the name in a "(?P<name>" or "(?<name>" at the beginning, or an empty text.
std::string_view group_name(std::string_view text) {
  if (!text.starts_with("(?")) return {};
  text.remove_prefix(2);
  if (text.starts_with('P')) text.remove_prefix(1);
  if (!text.starts_with('<')) return {};
  text.remove_prefix(1);
  const size_t size = text.find('>');
  if (size == std::string_view::npos) return {};
  const std::string_view name = text.substr(0, size);
  return std::ranges::all_of(name, is_group_name_byte) ? name : std::string_view();
}

std::unexpected<Error> refuse(std::string_view what, std::string_view part) {
  return fail(fmt::format("error parsing regexp: {}: `{}`", what, part), ErrorKind::invalid);
}

}  // namespace

Result<std::string> as_re2(std::string_view source, std::vector<std::string>& names) {
  std::string out;
  std::set<std::string_view> known;
  bool in_class = false;
  const size_t last_name_end = source.contains(":]") ? source.rfind(":]") : 0;
  names.assign(1, {});
  for (size_t i = 0; i < source.size();) {
    const std::string_view rest = source.substr(i);
    size_t size = 1;
    if (rest.starts_with("\\Q")) {
      size = std::min(rest.find("\\E"), rest.size());
    } else if (rest[0] == '\\') {
      if (rest.starts_with("\\C")) return refuse("invalid escape sequence", "\\C");
      size = std::min<size_t>(rest.size(), 2);
    } else if (in_class) {
      if (rest[0] == ']') in_class = false;
      if (rest.starts_with("[:") && i < last_name_end) size = rest.find(":]") + 2;
    } else if (rest[0] == '[') {
      in_class = true;
      // A "]" at the start of a class is a literal member of it.
      size = rest.starts_with("[^]") ? 3 : rest.starts_with("[]") || rest.starts_with("[^") ? 2 : 1;
    } else if (const std::string_view name = group_name(rest); !name.empty()) {
      out += known.insert(name).second ? "(?P<" + std::string(name) + ">" : "(";
      names.emplace_back(name);
      i += rest.find('>') + 1;
      continue;
    } else if (rest.starts_with("(?<") || rest.starts_with("(?P<")) {
      const size_t end = rest.find('>');
      return refuse("invalid named capture",
                    rest.substr(0, end == std::string_view::npos ? end : end + 1));
    } else if (rest[0] == '(' && !rest.starts_with("(?")) {
      names.emplace_back();
    }
    out += rest.substr(0, size);
    i += size;
  }
  return out;
}

std::string regexp_error(const re2::RE2& expression) {
  return "error parsing regexp: " + std::string(go_error(expression.error_code())) + ": `" +
         expression.error_arg() + "`";
}

Result<SearchExpression> SearchExpression::create(std::string_view source) {
  SearchExpression made;
  made.source_ = source;
  TRY(const std::string adapted, as_re2(source, made.names_));
  TRY(made.expression_, DataPatternBudget::compile(adapted, int64_t{64} << 20));
  if (!made.expression_->ok()) {
    std::string error = regexp_error(*made.expression_);
    // An error that quotes the whole expression quotes it as it was written.
    if (made.expression_->error_arg() == adapted) {
      error.replace(error.size() - adapted.size() - 1, adapted.size(), source);
    }
    return fail(std::move(error), ErrorKind::invalid);
  }
  made.names_.resize(static_cast<size_t>(made.group_count()) + 1);
  return made;
}

int SearchExpression::group_count() const { return expression_->NumberOfCapturingGroups(); }

bool SearchExpression::matches(std::string_view text) const {
  DataPatternBudget::before_search(text.size());
  if (!may_search(*expression_, text.size())) return false;
  const MatchableText matchable(text);
  text = matchable.view();
  return expression_->Match({text.data(), text.size()}, 0, text.size(), re2::RE2::UNANCHORED,
                            nullptr, 0);
}

bool SearchExpression::search(std::string_view text, std::span<std::string_view> groups) const {
  const MatchableText matchable(text);
  if (!search_valid(matchable.view(), 0, groups)) return false;
  for (std::string_view& group : groups) group = matchable.original(group);
  return true;
}

bool SearchExpression::search_valid(std::string_view text, size_t start,
                                    std::span<std::string_view> groups) const {
  // After the first search, `groups` holds the previous match. If it ends at the end of the text,
  // only an empty match could follow, and that doesn't count.
  if (start > 0 && groups[0].data() + groups[0].size() == text.data() + text.size()) return false;
  DataPatternBudget::before_search(start == 0 ? text.size() : 0);
  if (!may_search(*expression_, text.size() - start)) return false;
  constexpr size_t few = 16;
  re2::StringPiece few_pieces[few];
  std::vector<re2::StringPiece> many_pieces;
  re2::StringPiece* pieces = few_pieces;
  if (groups.size() > few) {
    many_pieces.resize(groups.size());
    pieces = many_pieces.data();
  }
  if (!find_next_match(*expression_, text, start, {pieces, groups.size()})) return false;
  for (size_t i = 0; i < groups.size(); ++i) groups[i] = {pieces[i].data(), pieces[i].size()};
  return true;
}

size_t SearchExpression::step(std::string_view text, size_t at) {
  if (at >= text.size()) return 1;
  std::string_view rest = text.substr(at);
  next_code_point(rest);
  return text.size() - at - rest.size();
}

std::string SearchExpression::replace_all(std::string_view text, std::string_view replacement,
                                          bool is_literal) const {
  if (text.data() == nullptr) text = "";
  const Template expanded = is_literal ? Template() : Template(replacement, *expression_);
  std::string out;
  const char* copied = text.data();
  for_each_match(text, -1, [&](std::span<const std::string_view> groups) {
    out.append(copied, groups[0].data());
    copied = groups[0].data() + groups[0].size();
    if (is_literal)
      out += replacement;
    else
      expanded.expand(groups, out);
  });
  out.append(copied, text.data() + text.size());
  return out;
}

std::string quote_regexp(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view("\\.+*?()|[]{}^$").contains(c)) out += '\\';
    out += c;
  }
  return out;
}

}  // namespace alloy
