#include "ottl/json_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/attributes_filler.h"
#include "signals/otlp/request_budget.h"
#include "text/json/plain_text.h"

namespace alloy::ottl {
namespace {

using otlp::AnyValue;

bool is_in_number(char c) {
  return (c >= '0' && c <= '9') || c == '.' || c == 'e' || c == 'E' || c == '+' || c == '-';
}

// The methods return false after refuse(), because a Result per value would double the time.
class Reader {
 public:
  Reader(std::string_view text, Scratch& scratch)
      : text_(text), next_(text.data()), end_(text.data() + text.size()), scratch_(scratch) {}

  void keep_digits(KeptIntegers kept) { integer_min_ = kept == KeptIntegers::all ? 0 : 0x1p53; }

  Result<AnyValue> document() {
    if (AnyValue value; read(0, value)) {
      skip_blanks();
      if (next_ == end_) return value;
      refuse("there is more behind the value");
    }
    return fail(fmt::format("invalid JSON at byte {}: {}", next_ - text_.data(), refusal_));
  }

 private:
  bool refuse(std::string_view why) {
    refusal_ = why;
    return false;
  }
  std::string_view rest() const { return {next_, end_}; }
  void skip_blanks() {
    while (next_ != end_ && (*next_ == ' ' || *next_ == '\t' || *next_ == '\r' || *next_ == '\n'))
      ++next_;
  }
  // Takes the character if it is the next one that isn't blank.
  bool take(char expected) {
    if (next_ == end_ || *next_ != expected) skip_blanks();
    if (next_ == end_ || *next_ != expected) return false;
    ++next_;
    return true;
  }
  bool take_word(std::string_view expected) {
    if (!rest().starts_with(expected)) return false;
    next_ += expected.size();
    return true;
  }

  bool read(int depth, AnyValue& into) {
    if (depth > otlp::any_value_depth_max / 2) return refuse("nested too deeply");
    if (!values_.add_items(1)) return refuse("it has too many values");
    if (take('"')) {
      std::string_view text;
      if (!string(text)) return false;
      into = AnyValue::text(text);
      return true;
    }
    if (integer(into)) return true;
    if (take('{')) return object(depth, into);
    if (take('[')) return array(depth, into);
    if (take_word("true"))
      into = AnyValue::boolean(true);
    else if (take_word("false"))
      into = AnyValue::boolean(false);
    else if (take_word("null"))
      into = AnyValue();
    else
      return other_number(into);
    return true;
  }

  bool object(int depth, AnyValue& into) {
    into = AnyValue::map(scratch_);
    otlp::AttributesFiller members(into.as_map(), scratch_);
    if (take('}')) return true;
    constexpr uint32_t usual_members = 8;
    if (depth == 0) into.as_map().reserve(scratch_, usual_members);
    do {
      std::string_view key;
      AnyValue value;
      if (!take('"')) return refuse("a key is expected");
      if (!string(key)) return false;
      if (!take(':')) return refuse("a colon is expected");
      if (!read(depth + 1, value)) return false;
      members.set(key, value);
    } while (take(','));
    return take('}') || refuse("a comma or } is expected");
  }

  bool array(int depth, AnyValue& into) {
    into = AnyValue::array(scratch_);
    if (take(']')) return true;
    do {
      if (!read(depth + 1, into.as_array().push_back(scratch_, {}))) return false;
    } while (take(','));
    return take(']') || refuse("a comma or ] is expected");
  }

  // Takes an integer of 64 bits, and nothing else. Most numbers are such, and floats are slow.
  bool integer(AnyValue& into) {
    int64_t value = 0;
    const auto [end, failure] = std::from_chars(next_, end_, value);
    if (failure != std::errc() || (end != end_ && is_in_number(*end))) return false;
    next_ = end;
    const auto real = static_cast<double>(value);
    into = std::abs(real) >= integer_min_ ? AnyValue::integer(value) : AnyValue::real(real);
    return true;
  }

  bool other_number(AnyValue& into) {
    const char* const end = std::find_if_not(next_, end_, is_in_number);
    const std::string_view written(next_, end);
    const std::string_view digits = written.substr(written.starts_with('-') ? 1 : 0);
    if (digits.empty() || digits[0] < '0' || digits[0] > '9') return refuse("a value is expected");
    double value = 0;
    const auto [stopped, failure] = std::from_chars(next_, end, value);
    if (failure == std::errc::result_out_of_range) {
      // A number that underflows becomes zero; one that overflows is an error.
      value = std::strtod(std::string(written).c_str(), nullptr);
      if (std::isinf(value)) return refuse("the number is too large");
    }
    if (stopped != end || end[-1] == '.') return refuse("the number is malformed");
    next_ = end;
    const bool keeps_digits =
        std::abs(value) >= integer_min_ && digits.find_first_of(".eE") == digits.npos;
    into = keeps_digits ? AnyValue::text(written) : AnyValue::real(value == 0 ? 0 : value);
    return true;
  }

  // Parses the rest of a string after the opening quote.
  bool string(std::string_view& into) {
    const char* const end = find_json_special(next_, end_);
    if (end == end_ || *end != '"') return unusual_string(into);
    into = {next_, end};
    next_ = end + 1;
    return true;
  }

  bool unusual_string(std::string_view& into) {
    std::string text;
    while (true) {
      const char* end = find_json_special(next_, end_);
      while (end != end_ && *end != '"' && *end != '\\') end = find_json_special(end + 1, end_);
      if (end == end_) return refuse("a text has no end");
      text.append(next_, end);
      next_ = end + 1;
      if (*end == '"') break;
      if (!escape(text)) return false;
    }
    into = scratch_.keep(std::string_view(text));
    return true;
  }

  bool escape(std::string& out) {
    constexpr std::string_view letters = "\"\\/bfnrt";
    constexpr std::string_view meanings = "\"\\/\b\f\n\r\t";
    if (next_ == end_) return refuse("a text has no end");
    const char letter = *next_++;
    if (const size_t known = letters.find(letter); known != std::string_view::npos) {
      out += meanings[known];
      return true;
    }
    if (letter != 'u') return refuse("an unknown escape");
    uint32_t code = 0;
    if (!hexadecimal(code)) return false;
    const char* const before = next_;
    if (code >= 0xd800 && code < 0xdc00 && take_word("\\u")) {
      uint32_t low = 0;
      if (!hexadecimal(low)) return false;
      if (low >= 0xdc00 && low < 0xe000) {
        code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
      } else {
        next_ = before;
      }
    }
    append_utf8(out, code >= 0xd800 && code < 0xe000 ? U'\ufffd' : char32_t{code});
    return true;
  }

  bool hexadecimal(uint32_t& into) {
    constexpr std::ptrdiff_t size = 4;
    if (end_ - next_ < size || std::from_chars(next_, next_ + size, into, 16).ptr != next_ + size)
      return refuse("four hexadecimal digits are expected");
    next_ += size;
    return true;
  }

  const std::string_view text_;  // The caller owns the text.
  const char* next_;
  const char* const end_;
  std::string_view refusal_;                  // Points to a string literal.
  otlp::RequestBudget values_{text_.size()};  // A value takes far more memory than its text.
  Scratch& scratch_;
  double integer_min_ = HUGE_VAL;  // Smaller integers become floats.
};

}  // namespace

Result<AnyValue> parse_json_text(std::string_view text, Scratch& scratch) {
  return Reader(text, scratch).document();
}

Result<AnyValue> parse_json_keeping_digits(std::string_view text, Scratch& scratch,
                                           KeptIntegers kept) {
  Reader reader(text, scratch);
  reader.keep_digits(kept);
  return reader.document();
}

}  // namespace alloy::ottl
