#include "ottl/format_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/duration.h"
#include "base/text.h"
#include "text/format_flags.h"

namespace alloy::ottl {
namespace {

using go_format::FormatFlags;

// Widths and precisions above this are Go's %!(BADWIDTH).
constexpr int64_t width_max = 1'000'000;

class Formatter {
 public:
  Formatter(std::string_view format, std::span<const Value> arguments)
      : rest_(format), arguments_(arguments) {}

  std::string run() {
    while (!rest_.empty()) {
      const size_t percent = std::min(rest_.find('%'), rest_.size());
      out_ += rest_.substr(0, percent);
      rest_.remove_prefix(percent);
      if (rest_.empty()) break;
      rest_.remove_prefix(1);
      directive();
    }
    if (!is_reordered_ && next_ < arguments_.size()) {
      out_ += "%!(EXTRA ";
      for (size_t i = next_; i < arguments_.size(); ++i) {
        if (i > next_) out_ += ", ";
        append_typed(arguments_[i], {});
      }
      out_ += ')';
    }
    return std::move(out_);
  }

 private:
  char peek() const { return rest_.empty() ? '\0' : rest_[0]; }
  bool take(char c) {
    if (peek() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }

  void read_flags(FormatFlags& flags) {
    while (true) {
      if (take('#')) {
        flags.sharp = true;
      } else if (take('0')) {
        flags.zero = true;
      } else if (take('+')) {
        flags.plus = true;
      } else if (take('-')) {
        flags.minus = true;
      } else if (take(' ')) {
        flags.space = true;
      } else {
        return;
      }
    }
  }

  // Reads an index such as [2], which selects the next argument.
  void read_index() {
    if (peek() != '[') return;
    const size_t end = rest_.find(']');
    size_t index = 0;
    const bool is_number =
        end != std::string_view::npos &&
        std::from_chars(rest_.data() + 1, rest_.data() + end, index).ptr == rest_.data() + end;
    is_reordered_ = true;
    if (!is_number || index == 0 || index > arguments_.size()) has_bad_index_ = true;
    if (!has_bad_index_) next_ = index - 1;
    rest_.remove_prefix(end == std::string_view::npos ? 1 : end + 1);
  }

  // Reads a width or precision, as digits or a star. Returns false if there is none.
  bool read_number(int& into, bool& is_bad) {
    read_index();
    if (take('*')) {
      const bool exists = next_ < arguments_.size() && arguments_[next_].is(AnyKind::integer);
      const int64_t value = exists ? arguments_[next_].any().as_integer() : 0;
      if (next_ < arguments_.size()) ++next_;
      is_bad = !exists || value > width_max || value < -width_max;
      into = is_bad ? 0 : static_cast<int>(value);
      return !is_bad;
    }
    int64_t number = 0;
    size_t digits = 0;
    for (; digits < rest_.size() && rest_[digits] >= '0' && rest_[digits] <= '9'; ++digits) {
      number = std::min(number * 10 + (rest_[digits] - '0'), width_max + 1);
    }
    rest_.remove_prefix(digits);
    if (number > width_max) return false;
    into = static_cast<int>(number);
    return digits > 0;
  }

  void directive() {
    FormatFlags flags;
    bool is_bad = false;
    has_bad_index_ = false;
    read_flags(flags);
    flags.has_width = read_number(flags.width, is_bad);
    if (is_bad) out_ += "%!(BADWIDTH)";
    if (flags.width < 0) {
      flags.width = -flags.width;
      flags.minus = true;
    }
    if (flags.minus) flags.zero = false;
    if (take('.')) {
      is_bad = false;
      read_number(flags.precision, is_bad);
      flags.has_precision = !is_bad && flags.precision >= 0;
      if (is_bad) out_ += "%!(BADPREC)";
    }
    read_index();
    if (rest_.empty()) {
      out_ += "%!(NOVERB)";
      return;
    }
    const std::string_view before = rest_;
    next_code_point(rest_);
    const std::string_view verb = before.substr(0, before.size() - rest_.size());
    if (verb == "%") {
      out_ += '%';
    } else if (has_bad_index_) {
      fmt::format_to(std::back_inserter(out_), "%!{}(BADINDEX)", verb);
    } else if (next_ >= arguments_.size()) {
      fmt::format_to(std::back_inserter(out_), "%!{}(MISSING)", verb);
    } else {
      append(arguments_[next_++], flags, verb.size() == 1 ? verb[0] : '\0', verb);
    }
  }

  static std::string_view go_type(const Value& value) {
    if (value.is(AnyKind::array)) return "[]interface {}";
    if (value.is(AnyKind::map)) return "map[string]interface {}";
    return type_name(value);
  }
  // Appends a value with its type, such as int64=5.
  void append_typed(const Value& value, const FormatFlags& flags) {
    if (value.is_nil()) {
      out_ += "<nil>";
      return;
    }
    out_ += go_type(value);
    out_ += '=';
    append(value, flags, 'v', "v");
  }
  void bad_verb(const Value& value, const FormatFlags& flags, std::string_view verb) {
    fmt::format_to(std::back_inserter(out_), "%!{}(", verb);
    append_typed(value, flags);
    out_ += ')';
  }

  void append(const Value& value, FormatFlags flags, char verb, std::string_view spelled) {
    if (verb == 'T')
      return go_format::append_text(out_, flags, value.is_nil() ? "<nil>" : go_type(value));
    if (value.is_nil()) {
      if (verb == 'v') return go_format::append_padded(out_, flags, "<nil>");
      fmt::format_to(std::back_inserter(out_), "%!{}(<nil>)", spelled);
      return;
    }
    if (verb == 'v' && flags.sharp) {
      flags.sharp = false;
      flags.sharp_v = true;
    }
    if (verb == 'v') flags.plus = false;
    if (!append_known(value, flags, verb, spelled)) bad_verb(value, flags, spelled);
  }

  bool append_known(const Value& value, const FormatFlags& flags, char verb,
                    std::string_view spelled) {
    if (value.is(ValueKind::duration) && (verb == 'v' || verb == 's')) {
      go_format::append_text(out_, flags, format_duration(Duration(value.as_duration())));
      return true;
    }
    if (value.is(ValueKind::duration)) return append_integer(value.as_duration(), flags, verb);
    if (!value.is(ValueKind::any)) {
      if (verb != 'v' && verb != 's') return false;
      go_format::append_text(out_, flags, to_text(value));
      return true;
    }
    const AnyValue& any = value.any();
    switch (any.kind()) {
      case AnyKind::text:
        return append_text(any.as_text(), flags, verb);
      case AnyKind::boolean:
        if (verb != 'v' && verb != 't') return false;
        go_format::append_padded(out_, flags, any.as_boolean() ? "true" : "false");
        return true;
      case AnyKind::integer:
        return append_integer(any.as_integer(), flags, verb);
      case AnyKind::real:
        if (!std::string_view("vbeEfFgGxX").contains(verb)) return false;
        go_format::append_floating(out_, flags, any.as_real(), verb == 'v' ? 'g' : verb);
        return true;
      case AnyKind::bytes:
        return append_bytes(any.as_bytes(), flags, verb, spelled);
      default:
        append_elements(any, flags, verb, spelled);
        return true;
    }
  }

  bool append_text(std::string_view text, const FormatFlags& flags, char verb) {
    if (verb == 'q' || (verb == 'v' && flags.sharp_v)) {
      go_format::append_quoted_text(out_, flags, text);
    } else if (verb == 'v' || verb == 's') {
      go_format::append_text(out_, flags, text);
    } else if (verb == 'x' || verb == 'X') {
      go_format::append_hex_text(out_, flags, text, verb);
    } else {
      return false;
    }
    return true;
  }

  bool append_integer(int64_t value, const FormatFlags& flags, char verb) {
    const auto bits = static_cast<uint64_t>(value);
    if (verb == 'c') {
      go_format::append_character(out_, flags, bits);
    } else if (verb == 'q') {
      go_format::append_quoted_character(out_, flags, bits);
    } else if (verb == 'U') {
      go_format::append_unicode(out_, flags, bits);
    } else if (std::string_view("vbdoOxX").contains(verb)) {
      go_format::append_integer(out_, flags, value < 0 ? 0 - bits : bits, value < 0,
                                verb == 'v' ? 'd' : verb);
    } else {
      return false;
    }
    return true;
  }

  bool append_bytes(std::string_view bytes, const FormatFlags& flags, char verb,
                    std::string_view spelled) {
    if (verb != 'v' && verb != 'd') return append_text(bytes, flags, verb);
    out_ += '[';
    for (size_t i = 0; i < bytes.size(); ++i) {
      if (i > 0) out_ += ' ';
      append(Value::integer(static_cast<unsigned char>(bytes[i])), flags, verb, spelled);
    }
    out_ += ']';
    return true;
  }

  // Lists as [1 2], maps as map[a:1 b:2].
  void append_elements(const AnyValue& value, const FormatFlags& flags, char verb,
                       std::string_view spelled) {
    if (value.is(AnyKind::array)) {
      out_ += '[';
      for (uint32_t i = 0; i < value.as_array().size(); ++i) {
        if (i > 0) out_ += ' ';
        append(value.as_array()[i], flags, verb, spelled);
      }
      out_ += ']';
      return;
    }
    std::vector<const otlp::KeyValue*> sorted;
    for (const otlp::KeyValue& pair : value.as_map()) sorted.push_back(&pair);
    std::ranges::sort(sorted, {}, &otlp::KeyValue::key);
    out_ += "map[";
    for (size_t i = 0; i < sorted.size(); ++i) {
      if (i > 0) out_ += ' ';
      append(Value::text(sorted[i]->key), flags, verb, spelled);
      out_ += ':';
      append(sorted[i]->value, flags, verb, spelled);
    }
    out_ += ']';
  }

  std::string_view rest_;
  std::span<const Value> arguments_;
  std::string out_;
  size_t next_ = 0;
  bool is_reordered_ = false;
  bool has_bad_index_ = false;
};

}  // namespace

std::string format_text(std::string_view format, std::span<const Value> arguments) {
  return Formatter(format, arguments).run();
}

}  // namespace alloy::ottl
