// Parses a JSONPath expression into its steps.
#include <charconv>
#include <span>

#include <fmt/format.h>

#include "base/text.h"
#include "values/stdlib/json_path.h"

namespace alloy::stdlib {
namespace {

using Kind = JsonFilter::Kind;

constexpr int depth_max = 100;  // The maximum depth of parentheses, and of filters inside filters.

struct Operator {
  std::string_view token;
  Kind kind;
  int precedence;  // A higher precedence binds tighter.
};

// The longest token comes first if several begin in the same way.
constexpr Operator operators[] = {
    {"==", Kind::equal, 2},    {"!=", Kind::not_equal, 2},  {"=~", Kind::matches, 2},
    {"~=", Kind::matches, 2},  {"<=", Kind::less_equal, 2}, {">=", Kind::greater_equal, 2},
    {"<", Kind::less, 2},      {">", Kind::greater, 2},     {"||", Kind::either, 1},
    {"&&", Kind::both, 1},     {"+", Kind::add, 3},         {"-", Kind::subtract, 3},
    {"*", Kind::multiply, 4},  {"/", Kind::divide, 4},      {"in", Kind::in, 2},
    {"empty", Kind::empty, 2}, {"has", Kind::exists, 2},    {"exists", Kind::exists, 2}};

struct FilterFunction {
  std::string_view name;
  Kind kind;
  size_t arguments;
};

constexpr FilterFunction functions[] = {{"length", Kind::length, 1},
                                        {"count", Kind::count, 1},
                                        {"match", Kind::match_whole, 2},
                                        {"search", Kind::search, 2}};

// Tells whether a name can contain the character without quotes.
bool is_name_character(char c) {
  constexpr std::string_view others = "#%:;?^_{|}~";
  const char lower = static_cast<char>(c | 0x20);
  return static_cast<unsigned char>(c) >= 0x80 || (c >= '0' && c <= '9') ||
         (lower >= 'a' && lower <= 'z') || others.contains(c);
}

JsonFilter applied(Kind kind, JsonFilter operand) {
  JsonFilter filter{.kind = kind};
  filter.operands.push_back(std::move(operand));
  return filter;
}

class PathParser {
 public:
  explicit PathParser(std::string_view text) : text_(text) {}

  Result<JsonPath> run() {
    TRY(JsonPath path, read_path());
    if (at_ < text_.size()) return fail_here("parse error");
    return path;
  }

 private:
  std::unexpected<Error> fail_here(std::string_view what) const {
    return fail(fmt::format("{} at {} in {}", what, at_ + 1, text_), ErrorKind::invalid);
  }
  std::unexpected<Error> fail_behind(std::string_view what) {
    at_ = std::min(at_ + 1, text_.size());
    return fail_here(what);
  }
  bool is_at(char c) const { return at_ < text_.size() && text_[at_] == c; }
  bool is_at_quote() const { return is_at('\'') || is_at('"'); }
  bool is_at_digit() const { return at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '9'; }
  bool take(std::string_view token) {
    if (!text_.substr(at_).starts_with(token)) return false;
    at_ += token.size();
    return true;
  }
  void skip_blanks() {
    while (is_at(' ')) ++at_;
  }
  bool take_token(std::string_view token) {
    skip_blanks();
    return take(token);
  }
  // Limits the recursion depth, for texts that nest without end.
  Result<> enter() {
    if (++depth_ > depth_max) return fail_here("too many nested filters");
    return {};
  }

  Result<JsonPath> read_path();
  Result<JsonStep> read_name();
  Result<JsonStep> read_bracket();
  Result<JsonStep> read_keys();
  Result<JsonStep> read_slice(int64_t start);
  Result<std::string> read_quoted();
  std::optional<int64_t> read_integer();
  Result<JsonFilter> read_condition(int precedence);
  Result<JsonFilter> read_operand();
  Result<JsonFilter> read_number();
  Result<JsonFilter> read_list();
  Result<JsonFilter> read_word();
  Result<JsonFilter> read_call(const FilterFunction& function);

  std::string_view text_;
  size_t at_ = 0;
  int depth_ = 0;
};

// Ends at the first character that can't be part of a path.
Result<JsonPath> PathParser::read_path() {
  JsonPath path;
  path.is_empty = at_ == text_.size();
  path.is_relative = is_at('@');
  bool may_be_name = !take("$") && !take("@");  // No dot is needed at the start or after "..".
  while (at_ < text_.size()) {
    JsonStep step;
    if (take("..")) {
      step = {JsonStep::Descend{}};
    } else if (take("*")) {
      step = {JsonStep::All{}};
    } else if (is_at('[')) {
      TRY(step, read_bracket());
    } else if (take(".") || (may_be_name && is_name_character(text_[at_]))) {
      TRY(step, read_name());
    } else {
      break;
    }
    may_be_name = std::holds_alternative<JsonStep::Descend>(step.what);
    path.steps.push_back(std::move(step));
  }
  return path;
}

Result<JsonStep> PathParser::read_name() {
  if (at_ >= text_.size()) return fail_here("not terminated");
  if (take("*")) return JsonStep{JsonStep::All{}};
  const size_t start = at_;
  while (at_ < text_.size() && is_name_character(text_[at_])) ++at_;
  if (at_ == start) {
    return fail_behind(
        fmt::format("an expression fragment can not start with a '{}'", text_[start]));
  }
  return JsonStep{JsonStep::Keys{std::string(text_.substr(start, at_ - start))}};
}

std::optional<int64_t> PathParser::read_integer() {
  skip_blanks();
  int64_t value = 0;
  const char* begin = text_.data() + at_;
  auto [stop, error] = std::from_chars(begin, text_.data() + text_.size(), value);
  if (error != std::errc()) return std::nullopt;
  at_ += static_cast<size_t>(stop - begin);
  return value;
}

Result<std::string> PathParser::read_quoted() {
  constexpr std::string_view letters = "btnfr";
  constexpr std::string_view meanings = "\b\t\n\f\r";
  const char quote = text_[at_++];
  std::string out;
  while (at_ < text_.size()) {
    char c = text_[at_++];
    if (c == quote) break;
    if (c == '\\' && at_ < text_.size()) {
      c = text_[at_++];
      if (const size_t index = letters.find(c); index != std::string_view::npos)
        c = meanings[index];
    }
    out += c;
  }
  return out;
}

Result<JsonStep> PathParser::read_bracket() {
  ++at_;
  skip_blanks();
  if (at_ >= text_.size()) return fail_here("not terminated");
  if (take("*")) {
    if (!take_token("]")) return fail_behind("not terminated");
    return JsonStep{JsonStep::All{}};
  }
  if (take("?")) {
    TRY(enter());
    TRY(JsonFilter condition, read_condition(0));
    --depth_;
    if (!take_token("]")) return fail_here("not terminated");
    return JsonStep{JsonStep::Filter{std::make_shared<const JsonFilter>(std::move(condition))}};
  }
  if (take(":")) return read_slice(0);
  if (is_at('(')) return fail("jp.CompileScript has not been set", ErrorKind::invalid);
  if (is_at_quote() || is_at('-') || is_at_digit()) return read_keys();
  return fail_here("parse error");
}

Result<JsonStep> PathParser::read_keys() {
  JsonStep::Keys keys;
  do {
    skip_blanks();
    if (is_at_quote()) {
      TRY(std::string name, read_quoted());
      keys.emplace_back(std::move(name));
    } else {
      const std::optional<int64_t> index = read_integer();
      if (!index) return fail_behind(keys.empty() ? "expected a number" : "invalid union syntax");
      if (keys.empty() && take_token(":")) return read_slice(*index);
      keys.emplace_back(*index);
    }
  } while (take_token(","));
  if (!take_token("]")) {
    return fail_behind(keys.size() == 1 ? "invalid bracket fragment" : "invalid union syntax");
  }
  return JsonStep{std::move(keys)};
}

// Reads the rest of a slice after the first colon.
Result<JsonStep> PathParser::read_slice(int64_t start) {
  if (at_ >= text_.size()) return fail_here("not terminated");
  JsonStep::Slice slice{.start = start, .end = std::nullopt};
  slice.end = read_integer();
  if (take(":")) slice.step = read_integer().value_or(1);
  if (!take("]")) return fail_behind("invalid slice syntax");
  return JsonStep{slice};
}

// Parses operands joined by operators that bind tighter than `precedence`.
Result<JsonFilter> PathParser::read_condition(int precedence) {
  TRY(JsonFilter left, read_operand());
  for (;;) {
    skip_blanks();
    if (at_ >= text_.size() || std::string_view(",)]").contains(text_[at_])) return left;
    const std::string_view rest = text_.substr(at_);
    const auto* found = std::ranges::find_if(
        operators, [&](const Operator& candidate) { return rest.starts_with(candidate.token); });
    if (found == std::end(operators)) {
      return fail_here(fmt::format("'{}' is not a valid operation", rest.substr(0, 0)));
    }
    if (found->precedence <= precedence) return left;
    at_ += found->token.size();
    TRY(JsonFilter right, read_condition(found->precedence));
    if (left.kind != Kind::chain) left = applied(Kind::chain, std::move(left));
    left.operators.push_back(found->kind);
    left.operands.push_back(std::move(right));
  }
}

Result<JsonFilter> PathParser::read_operand() {
  skip_blanks();
  if (take("(")) {
    TRY(enter());
    TRY(JsonFilter inner, read_condition(0));
    --depth_;
    if (!take_token(")")) return fail_here("not terminated");
    return inner;
  }
  if (take("!")) {
    TRY(enter());
    TRY(JsonFilter inner, read_operand());
    --depth_;
    return applied(Kind::none, std::move(inner));
  }
  if (is_at('@') || is_at('$')) {
    TRY(JsonPath path, read_path());
    return JsonFilter{.kind = Kind::path, .path = std::move(path)};
  }
  if (is_at_quote() || is_at('/')) {  // A text between slashes is a regular expression.
    const bool is_pattern = is_at('/');
    const size_t start = at_ + 1;
    TRY(std::string text, read_quoted());
    if (is_pattern) text = text_.substr(start, at_ - start - 1);
    return JsonFilter{.literal = Value::string(std::move(text))};
  }
  if (take("[")) return read_list();
  if (take("Nothing")) return JsonFilter{.kind = Kind::nothing};
  if (is_at('-') || is_at_digit()) return read_number();
  return read_word();
}

Result<JsonFilter> PathParser::read_number() {
  // The scan accepts signs, so without a limit it would read a whole sum again for each term.
  constexpr size_t number_bytes_max = 400;
  const std::string_view rest = text_.substr(at_, number_bytes_max);
  const size_t size = std::min(rest.find_first_not_of("+-.0123456789eE"), rest.size());
  const char* begin = rest.data();
  int64_t whole = 0;
  if (auto [stop, error] = std::from_chars(begin, begin + size, whole);
      error == std::errc() && (stop == begin + size || !std::string_view(".eE").contains(*stop))) {
    at_ += static_cast<size_t>(stop - begin);
    return JsonFilter{.literal = Value::integer(whole)};
  }
  double value = 0;
  auto [stop, error] = std::from_chars(begin, begin + size, value);
  if (error != std::errc()) return fail_here("expected a number");
  at_ += static_cast<size_t>(stop - begin);
  return JsonFilter{.literal = Value::floating(value)};
}

// Reads a list such as ['a', 'b'], the right operand of `in`.
Result<JsonFilter> PathParser::read_list() {
  std::vector<Value> elements;
  if (!take_token("]")) {
    do {
      TRY(enter());
      TRY(JsonFilter element, read_operand());
      --depth_;
      if (element.kind != Kind::literal) return fail_here("lists are made of literals");
      elements.push_back(element.literal);
    } while (take_token(","));
    if (!take_token("]")) return fail_behind("expected a comma or an array close");
  }
  return JsonFilter{.literal = Value::array(std::move(elements))};
}

Result<JsonFilter> PathParser::read_word() {
  const std::string_view rest = text_.substr(at_);
  const size_t size = std::min(rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz"), rest.size());
  const std::string_view word = rest.substr(0, size);
  const auto* function = std::ranges::find(functions, word, &FilterFunction::name);
  const bool is_literal = word == "true" || word == "false" || word == "null";
  if (!is_literal && function == std::end(functions)) {
    return fail_here(fmt::format("'{}' is not a value or function", word));
  }
  at_ += size;
  if (!is_literal) return read_call(*function);
  return JsonFilter{.literal = word == "null" ? Value() : Value::boolean(word == "true")};
}

Result<JsonFilter> PathParser::read_call(const FilterFunction& function) {
  if (!take("(")) return fail_here(fmt::format("expected a {} function", function.name));
  JsonFilter call{.kind = function.kind};
  TRY(enter());
  do {
    TRY(JsonFilter argument, read_condition(0));
    call.operands.push_back(std::move(argument));
  } while (call.operands.size() < function.arguments && take_token(","));
  --depth_;
  if (!take_token(")")) return fail_here("not terminated");
  return call;
}

}  // namespace

Result<JsonPath> parse_json_path(std::string_view text) { return PathParser(text).run(); }

}  // namespace alloy::stdlib
