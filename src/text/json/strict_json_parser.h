// Reads JSON (RFC 8259) strictly, with Grafana Alloy's error messages. A Maker builds the parsed
// values:
//
//   struct Maker {
//     using Value = ...;   // Value{} is null.
//     using Member = ...;  // Made of a std::string key and a Value.
//     static Value boolean(bool); static Value integer(int64_t); static Value floating(double);
//     static Value string(std::string);
//     static Value array(std::vector<Value>); static Value object(std::vector<Member>);
//   };
#pragma once

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/error.h"
#include "base/text.h"
#include "text/hex.h"

namespace alloy {

// Grafana Alloy reads JSON with two libraries. That of json_path keeps whole numbers whole and
// gives numbers that are too large as texts; and each has its own words for errors.
enum class JsonReader : unsigned char { standard, json_path };

namespace json_errors {

inline constexpr int json_depth_max = 1000;
inline constexpr size_t fraction_digits_max = 17;  // json_path gives longer fractions as text.

// The expected token for an error message, in the words of both dialects.
struct Expected {
  std::string_view where;
  std::string_view json_path = "unexpected character";
  bool is_in_word = false;  // Inside a word or number, the end of the text acts like a blank.
};

inline constexpr Expected value_start = {"looking for beginning of value"};
inline constexpr Expected array_continuation = {"after array element",
                                                "expected a comma or close, not"};
inline constexpr Expected object_continuation = {"after object key:value pair",
                                                 "expected a comma or close, not"};
inline constexpr Expected colon = {"after object key", "expected a colon, not"};
inline constexpr Expected first_key = {"looking for beginning of object key string",
                                       "expected a string start or object close, not"};
inline constexpr Expected next_key = {"looking for beginning of object key string",
                                      "expected a string start, not"};
inline constexpr Expected end_of_text = {"after top-level value", "extra characters after close,"};

inline std::string quote_character(char c) {
  if (c == '\'') return R"('\'')";
  if (c == '"') return R"('"')";
  std::string text;
  append_utf8(text, static_cast<unsigned char>(c));
  text = quote(text);
  text.front() = '\'';
  text.back() = '\'';
  return text;
}

}  // namespace json_errors

template <class Maker>
class StrictJsonParser {
 public:
  using Value = typename Maker::Value;

  StrictJsonParser(std::string_view text, JsonReader dialect) : text_(text), dialect_(dialect) {}

  Result<Value> run() {
    TRY(Value value, read_value(0));
    skip_blanks();
    if (at_ < text_.size()) return unexpected(json_errors::end_of_text);
    return value;
  }

 private:
  // Returns the error for an unexpected character at the current position.
  std::unexpected<Error> unexpected(const json_errors::Expected& expected) const {
    const bool is_end = at_ >= text_.size();
    if (dialect_ == JsonReader::json_path) {
      const std::string_view before = text_.substr(0, at_);
      const auto line = 1 + std::ranges::count(before, '\n');
      const size_t column = at_ - (before.rfind('\n') + 1) + 1;
      const std::string what = expected.is_in_word ? std::string(expected.json_path)
                               : is_end            ? "incomplete JSON"
                                        : fmt::format("{} '{}'", expected.json_path, text_[at_]);
      return fail(fmt::format("{} at {}:{}", what, line, column), ErrorKind::invalid);
    }
    if (is_end && !expected.is_in_word) {
      return fail("unexpected end of JSON input", ErrorKind::invalid);
    }
    const char found = is_end ? ' ' : text_[at_];
    return fail(
        fmt::format("invalid character {} {}", json_errors::quote_character(found), expected.where),
        ErrorKind::invalid);
  }
  std::unexpected<Error> unexpected(std::string_view where) const {
    return unexpected(json_errors::Expected{where});
  }
  bool is_at(char c) const { return at_ < text_.size() && text_[at_] == c; }
  bool is_at_digit() const { return at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '9'; }
  void skip_blanks() {
    while (is_at(' ') || is_at('\t') || is_at('\n') || is_at('\r')) ++at_;
  }

  Result<Value> read_value(int depth);
  Result<Value> read_literal(std::string_view literal, Value value);
  Result<Value> read_number();
  Result<Value> read_array(int depth);
  Result<Value> read_object(int depth);
  Result<std::string> read_string();
  Result<> read_escape(std::string& out);
  Result<char32_t> read_hex();
  Result<> read_digits(std::string_view where);

  std::string_view text_;
  JsonReader dialect_;
  size_t at_ = 0;
};

template <class Maker>
Result<typename Maker::Value> StrictJsonParser<Maker>::read_value(int depth) {
  if (depth > json_errors::json_depth_max) return fail("exceeded max depth", ErrorKind::invalid);
  skip_blanks();
  if (at_ >= text_.size()) return unexpected("");
  switch (text_[at_]) {
    case '{':
      return read_object(depth + 1);
    case '[':
      return read_array(depth + 1);
    case '"': {
      TRY(std::string text, read_string());
      return Maker::string(std::move(text));
    }
    case 't':
      return read_literal("true", Maker::boolean(true));
    case 'f':
      return read_literal("false", Maker::boolean(false));
    case 'n':
      return read_literal("null", Value{});
    default:
      if (is_at('-') || is_at_digit()) return read_number();
      return unexpected(json_errors::value_start);
  }
}

template <class Maker>
Result<typename Maker::Value> StrictJsonParser<Maker>::read_literal(std::string_view literal,
                                                                    Value value) {
  for (char c : literal) {
    if (!is_at(c)) {
      return unexpected({.where = fmt::format("in literal {} (expecting '{}')", literal, c),
                         .json_path = fmt::format("expected {}", literal),
                         .is_in_word = true});
    }
    ++at_;
  }
  return value;
}

template <class Maker>
Result<> StrictJsonParser<Maker>::read_digits(std::string_view where) {
  if (!is_at_digit()) {
    return unexpected({.where = where, .json_path = "invalid number", .is_in_word = true});
  }
  while (is_at_digit()) ++at_;
  return {};
}

template <class Maker>
Result<typename Maker::Value> StrictJsonParser<Maker>::read_number() {
  size_t start = at_;
  if (is_at('-')) ++at_;
  if (is_at('0')) {
    ++at_;
  } else {
    TRY(read_digits("in numeric literal"));
  }
  if (is_at('.')) {
    ++at_;
    TRY(read_digits("after decimal point in numeric literal"));
  }
  if (is_at('e') || is_at('E')) {
    ++at_;
    if (is_at('+') || is_at('-')) ++at_;
    TRY(read_digits("in exponent of numeric literal"));
  }
  std::string number(text_.substr(start, at_ - start));
  if (dialect_ == JsonReader::json_path) {
    const size_t point = number.find_first_of(".eE");
    if (point == std::string::npos) {
      int64_t whole = 0;
      auto [stop, error] = std::from_chars(number.data(), number.data() + number.size(), whole);
      return error == std::errc() ? Maker::integer(whole) : Maker::string(std::move(number));
    }
    const size_t fraction_end = std::min(number.find_first_of("eE"), number.size());
    if (fraction_end > point + 1 + json_errors::fraction_digits_max)
      return Maker::string(std::move(number));
  }
  double value = std::strtod(number.c_str(), nullptr);
  if (std::isinf(value)) {
    return fail(
        fmt::format("json: cannot unmarshal number {} into Go value of type float64", number),
        ErrorKind::invalid);
  }
  return Maker::floating(value);
}

template <class Maker>
Result<typename Maker::Value> StrictJsonParser<Maker>::read_array(int depth) {
  ++at_;
  std::vector<Value> elements;
  skip_blanks();
  if (is_at(']')) {
    ++at_;
    return Maker::array(std::move(elements));
  }
  for (;;) {
    TRY(Value element, read_value(depth));
    elements.push_back(std::move(element));
    skip_blanks();
    if (is_at(']')) break;
    if (!is_at(',')) return unexpected(json_errors::array_continuation);
    ++at_;
  }
  ++at_;
  return Maker::array(std::move(elements));
}

template <class Maker>
Result<typename Maker::Value> StrictJsonParser<Maker>::read_object(int depth) {
  ++at_;
  std::vector<typename Maker::Member> members;
  skip_blanks();
  if (is_at('}')) {
    ++at_;
    return Maker::object({});
  }
  for (;;) {
    skip_blanks();
    if (!is_at('"'))
      return unexpected(members.empty() ? json_errors::first_key : json_errors::next_key);
    TRY(std::string key, read_string());
    skip_blanks();
    if (!is_at(':')) return unexpected(json_errors::colon);
    ++at_;
    TRY(Value value, read_value(depth));
    members.push_back({std::move(key), std::move(value)});
    skip_blanks();
    if (is_at('}')) break;
    if (!is_at(',')) return unexpected(json_errors::object_continuation);
    ++at_;
  }
  ++at_;
  return Maker::object(std::move(members));
}

template <class Maker>
Result<std::string> StrictJsonParser<Maker>::read_string() {
  ++at_;
  std::string out;
  while (at_ < text_.size()) {
    char c = text_[at_];
    if (c == '"') {
      ++at_;
      return out;
    }
    if (c == '\\') {
      ++at_;
      TRY(read_escape(out));
    } else if (static_cast<unsigned char>(c) < 0x20) {
      return unexpected("in string literal");
    } else {
      std::string_view rest = text_.substr(at_);
      append_utf8(out, next_code_point(rest));
      at_ = text_.size() - rest.size();
    }
  }
  return unexpected("");
}

template <class Maker>
Result<char32_t> StrictJsonParser<Maker>::read_hex() {
  char32_t value = 0;
  for (int i = 0; i < 4; ++i, ++at_) {
    const int digit = at_ < text_.size() ? hex_digit_value(text_[at_]) : -1;
    if (digit < 0) return unexpected("in \\u hexadecimal character escape");
    value = value << 4 | static_cast<char32_t>(digit);
  }
  return value;
}

// Reads what stands behind a backslash. Halves of surrogate pairs become U+FFFD.
template <class Maker>
Result<> StrictJsonParser<Maker>::read_escape(std::string& out) {
  constexpr std::string_view letters = "\"\\/bfnrt";
  constexpr std::string_view meanings = "\"\\/\b\f\n\r\t";
  if (at_ >= text_.size()) return unexpected("");
  if (size_t index = letters.find(text_[at_]); index != std::string_view::npos) {
    out += meanings[index];
    ++at_;
    return {};
  }
  if (!is_at('u')) return unexpected("in string escape code");
  ++at_;
  TRY(char32_t unit, read_hex());
  bool is_surrogate = unit >= 0xd800 && unit < 0xe000;
  if (is_surrogate && unit < 0xdc00 && text_.substr(at_).starts_with("\\u")) {
    size_t before = at_;
    at_ += 2;
    TRY(char32_t low, read_hex());
    if (low >= 0xdc00 && low < 0xe000) {
      append_utf8(out, 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00));
      return {};
    }
    at_ = before;
  }
  append_utf8(out, is_surrogate ? U'\ufffd' : unit);
  return {};
}

// Returns the reason why a text isn't JSON, or an empty message if it is.
std::string json_error(std::string_view text);

}  // namespace alloy
