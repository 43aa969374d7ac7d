// fmt.Sprintf for the values of templates.
#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "text/format_flags.h"
#include "text/number_text.h"
#include "text/template/functions.h"

namespace alloy::go_template {
namespace {

constexpr size_t width_max = 100'000;

struct Verb : go_format::FormatFlags {
  char letter = 'v';
};

// Writes Go's error text for a wrong verb, such as %!d(string=x).
void bad_verb(const Value& value, char letter, std::string& out) {
  out += "%!";
  out += letter;
  out += '(';
  if (value.is_nil())
    out += "<nil>";
  else
    out += value.type_name() + "=" + to_text(value);
  out += ')';
}

// Unlike in go_format::append_integer, zeros stand in front of a prefix such as 0x.
bool format_integer(int64_t value, const Verb& verb, std::string& out) {
  const uint64_t size = value < 0 ? 0 - static_cast<uint64_t>(value) : static_cast<uint64_t>(value);
  std::string text;
  switch (verb.letter) {
    case 'v':
    case 'd':
      text = std::to_string(size);
      break;
    case 'b':
      text = fmt::format("{:b}", size);
      break;
    case 'o':
      text = (verb.sharp ? "0" : "") + fmt::format("{:o}", size);
      break;
    case 'O':
      text = "0o" + fmt::format("{:o}", size);
      break;
    case 'x':
      text = (verb.sharp ? "0x" : "") + fmt::format("{:x}", size);
      break;
    case 'X':
      text = (verb.sharp ? "0X" : "") + fmt::format("{:X}", size);
      break;
    case 'U':
      text = fmt::format("U+{:04X}", size);
      break;
    case 'c':
    case 'q': {
      std::string character;
      append_utf8(character, static_cast<char32_t>(std::min<uint64_t>(size, 0x110000)));
      append_padded(out, verb, verb.letter == 'c' ? character : "'" + character + "'");
      return true;
    }
    default:
      return false;
  }
  const std::string sign = value < 0 ? "-" : verb.plus ? "+" : verb.space ? " " : "";
  int digits = verb.precision;
  if (!verb.has_precision && verb.zero && !verb.minus)
    digits = verb.width - static_cast<int>(sign.size());
  if (std::ssize(text) < digits) text.insert(0, static_cast<size_t>(digits) - text.size(), '0');
  append_padded(out, verb, sign + text);
  return true;
}

// The flag # has no effect. Infinities and NaN take any letter, and ignore the flags for signs.
bool format_floating(double value, Verb verb, std::string& out) {
  verb.sharp = false;
  if (!std::isfinite(value)) {
    verb.plus = verb.space = false;
  } else if (!std::string_view("vgGfFeE").contains(verb.letter)) {
    return false;
  }
  append_floating(out, verb, value, verb.letter == 'v' ? 'g' : verb.letter);
  return true;
}

bool format_text(std::string_view text, Verb verb, std::string& out) {
  switch (verb.letter) {
    case 's':
      append_text(out, verb, text);
      return true;
    case 'v':
      text = cut_to_precision(verb, text);
      append_padded(out, verb, verb.sharp ? quote(text) : std::string(text));
      return true;
    case 'q':
      text = cut_to_precision(verb, text);
      append_padded(out, verb,
                    verb.sharp && !text.contains('`') ? fmt::format("`{}`", text) : quote(text));
      return true;
    case 'x':
    case 'X':
      verb.sharp = verb.has_precision = false;  // %x of a text ignores # and a precision.
      append_hex_text(out, verb, text, verb.letter);
      return true;
    default:
      return false;
  }
}

void format_value(const Value& value, const Verb& verb, std::string& out) {
  if (verb.letter == 'T') return append_padded(out, verb, value.type_name());
  if (value.is_nil()) {
    if (verb.letter == 'v')
      append_padded(out, verb, "<nil>");
    else
      bad_verb(value, verb.letter, out);
    return;
  }
  bool is_fine = false;
  switch (value.kind()) {
    case Kind::boolean:
      is_fine = verb.letter == 'v' || verb.letter == 't';
      if (is_fine) append_padded(out, verb, value.as_boolean() ? "true" : "false");
      break;
    case Kind::integer:
      is_fine = format_integer(value.as_integer().value, verb, out);
      break;
    case Kind::floating:
      is_fine = format_floating(value.as_floating(), verb, out);
      break;
    case Kind::text:
      is_fine = format_text(value.as_text(), verb, out);
      break;
    case Kind::list:
      // Each element is formatted with the same verb.
      out += '[';
      for (size_t i = 0; i < value.as_list().size(); ++i) {
        if (i > 0) out += ' ';
        format_value(value.as_list()[i], verb, out);
      }
      out += ']';
      return;
    case Kind::data:
      return format_value(value.whole(), verb, out);
    case Kind::map: {
      out += "map[";
      bool is_first = true;
      for (const auto& [name, member] : value.as_map()) {
        if (!is_first) out += ' ';
        is_first = false;
        format_value(Value::text(name), verb, out);
        out += ':';
        format_value(member, verb, out);
      }
      out += ']';
      return;
    }
    case Kind::duration:
      if (verb.letter == 'd')
        is_fine = format_integer(value.as_duration().count(), verb, out);
      else
        is_fine = format_text(to_text(value), verb, out);
      break;
    default:
      is_fine = format_text(to_text(value), verb, out);
      break;
  }
  if (!is_fine) bad_verb(value, verb.letter, out);
}

class Formatter {
 public:
  Formatter(std::string_view format, Arguments arguments) : rest_(format), in_(arguments) {}

  std::string run() {
    while (!rest_.empty()) {
      const size_t size = std::min(rest_.find('%'), rest_.size());
      out_ += rest_.substr(0, size);
      rest_.remove_prefix(size);
      if (!rest_.empty()) one();
    }
    if (!reordered_ && next_ < in_.size()) {
      out_ += "%!(EXTRA ";
      for (size_t i = next_; i < in_.size(); ++i) {
        if (i > next_) out_ += ", ";
        out_ += in_[i].is_nil() ? "<nil>" : in_[i].type_name() + "=" + to_text(in_[i]);
      }
      out_ += ')';
    }
    return std::move(out_);
  }

 private:
  // An index such as [2] chooses an argument.
  void argument_index() {
    if (!rest_.starts_with('[')) return;
    const size_t end = rest_.find(']');
    if (end == std::string_view::npos) return;
    const auto number = parse_integer(rest_.substr(1, end - 1));
    if (!number || *number < 1) return;
    next_ = static_cast<size_t>(*number - 1);
    reordered_ = true;
    rest_.remove_prefix(end + 1);
  }

  std::optional<size_t> number() {
    argument_index();
    if (rest_.starts_with('*')) {
      rest_.remove_prefix(1);
      if (next_ >= in_.size() || !in_[next_].is_integer()) {
        out_ += "%!(BADWIDTH)";
        return std::nullopt;
      }
      return std::min<size_t>(static_cast<size_t>(std::abs(in_[next_++].as_integer().value)),
                              width_max);
    }
    size_t value = 0;
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), value);
    if (end == rest_.data()) return std::nullopt;
    rest_.remove_prefix(static_cast<size_t>(end - rest_.data()));
    return std::min(value, width_max);
  }

  void one() {
    rest_.remove_prefix(1);
    Verb verb;
    for (; !rest_.empty(); rest_.remove_prefix(1)) {
      if (rest_[0] == '+')
        verb.plus = true;
      else if (rest_[0] == '-')
        verb.minus = true;
      else if (rest_[0] == '#')
        verb.sharp = true;
      else if (rest_[0] == ' ')
        verb.space = true;
      else if (rest_[0] == '0')
        verb.zero = true;
      else
        break;
    }
    verb.width = static_cast<int>(number().value_or(0));
    verb.has_width = verb.width > 0;
    if (rest_.starts_with('.')) {
      rest_.remove_prefix(1);
      verb.precision = static_cast<int>(number().value_or(0));
      verb.has_precision = true;
    }
    argument_index();
    if (rest_.empty()) {
      out_ += "%!(NOVERB)";
      return;
    }
    verb.letter = rest_[0];
    rest_.remove_prefix(1);
    // In %+v, the plus asks for field names, not a sign.
    if (verb.letter == 'v') verb.plus = false;
    if (verb.letter == '%') {
      out_ += '%';
      return;
    }
    if (next_ >= in_.size()) {
      out_ += "%!";
      out_ += verb.letter;
      out_ += "(MISSING)";
      return;
    }
    format_value(in_[next_++], verb, out_);
  }

  std::string_view rest_;
  Arguments in_;
  size_t next_ = 0;
  bool reordered_ = false;
  std::string out_;
};

}  // namespace

std::string format(std::string_view format, Arguments arguments) {
  return Formatter(format, arguments).run();
}

}  // namespace alloy::go_template
