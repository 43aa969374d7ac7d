// One pass over the bytes; values are copied only where they have escapes.
#include "text/logfmt.h"

#include <algorithm>
#include <charconv>
#include <string>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy {
namespace {

bool is_blank(char c) { return static_cast<unsigned char>(c) <= ' '; }

// Tells whether the text can be read back: it is UTF-8 without the replacement character U+FFFD.
bool is_intact(std::string_view text) { return is_utf8(text) && !text.contains("\xef\xbf\xbd"); }

// Returns the value of \uXXXX at the beginning, or -1.
int32_t escaped_unit(std::string_view text) {
  if (text.size() < 6 || !text.starts_with("\\u")) return -1;
  int32_t unit = 0;
  const auto [end, error] = std::from_chars(text.data() + 2, text.data() + 6, unit, 16);
  return error == std::errc() && end == text.data() + 6 && unit >= 0 ? unit : -1;
}

// Takes an escape off the front.
bool unescape(std::string_view& text, std::string& out) {
  if (text.size() < 2) return false;
  if (text[1] == 'u') {
    int32_t code = escaped_unit(text);
    if (code < 0) return false;
    text.remove_prefix(6);
    if (code >= 0xd800 && code < 0xe000) {
      const int32_t low = code < 0xdc00 ? escaped_unit(text) : -1;
      if (low >= 0xdc00 && low < 0xe000) {
        text.remove_prefix(6);
        code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
      } else {
        code = 0xfffd;
      }
    }
    append_utf8(out, static_cast<char32_t>(code));
    return true;
  }
  constexpr std::string_view letters = "\"\\/'bfnrt";
  constexpr std::string_view meanings = "\"\\/'\b\f\n\r\t";
  const size_t place = letters.find(text[1]);
  if (place == std::string_view::npos) return false;
  out += meanings[place];
  text.remove_prefix(2);
  return true;
}

bool unquote(std::string_view text, std::string& out) {
  while (!text.empty()) {
    if (text[0] == '\\') {
      if (!unescape(text, out)) return false;
    } else if (static_cast<unsigned char>(text[0]) < ' ') {
      return false;
    } else if (static_cast<unsigned char>(text[0]) < 0x80) {
      out += text[0];
      text.remove_prefix(1);
    } else {
      append_utf8(out, next_code_point(text));
    }
  }
  return true;
}

void append_quoted(std::string_view text, std::string& out) {
  constexpr std::string_view escaped = "\"\\\n\r\t";
  constexpr std::string_view letters = "\"\\nrt";
  out += '"';
  while (!text.empty()) {
    const std::string_view before = text;
    const char32_t point = next_code_point(text);
    const size_t place = point < 0x80 ? escaped.find(static_cast<char>(point)) : escaped.npos;
    if (place != std::string_view::npos) {
      out += '\\';
      out += letters[place];
    } else if (point < ' ' || point == 0x7f || point == 0xfffd) {
      out += fmt::format("\\u{:04x}", static_cast<uint32_t>(point));
    } else {
      out += before.substr(0, before.size() - text.size());
    }
  }
  out += '"';
}

}  // namespace

bool LogfmtReader::next(Pair& pair) {
  pair = {};
  while (next_ != end_ && is_blank(*next_)) ++next_;
  if (next_ == end_) return false;
  const char* start = next_;
  bool is_ascii = true;
  while (next_ != end_ && *next_ != '=' && *next_ != '"' && !is_blank(*next_)) {
    is_ascii &= static_cast<unsigned char>(*next_) < 0x80;
    ++next_;
  }
  if (next_ != end_ && *next_ == '"') return fail();
  pair.key = {start, static_cast<size_t>(next_ - start)};
  if (pair.key.empty() || (!is_ascii && !is_intact(pair.key))) return fail();
  if (next_ == end_ || *next_ != '=') return true;
  ++next_;
  if (next_ == end_ || is_blank(*next_)) return true;
  if (*next_ == '"') return quoted(pair.value);
  start = next_;
  while (next_ != end_ && !is_blank(*next_)) {
    if (*next_ == '=' || *next_ == '"') return fail();
    ++next_;
  }
  pair.value = {start, static_cast<size_t>(next_ - start)};
  return true;
}

bool LogfmtReader::quoted(std::string_view& value) {
  const char* start = ++next_;
  bool has_escapes = false;
  // A quoted value ends on its line.
  while (next_ != end_ && *next_ != '"' && *next_ != '\n') {
    if (*next_ == '\\') {
      has_escapes = true;
      if (++next_ == end_ || *next_ == '\n') return fail();
    }
    ++next_;
  }
  if (next_ == end_ || *next_ == '\n') return fail();
  value = {start, static_cast<size_t>(next_ - start)};
  ++next_;
  if (!has_escapes) return true;
  std::string text;
  if (!unquote(value, text)) return fail();
  value = scratch_.keep(text);
  return true;
}

void append_logfmt_pair(std::string_view key, std::string_view value, std::string& out,
                        LogfmtNull null) {
  if (!out.empty()) out += ' ';
  for (const char c : key) {
    // Characters that would end a key are removed.
    if (static_cast<unsigned char>(c) > ' ' && c != '=' && c != '"' && c != '\x7f') out += c;
  }
  out += '=';
  const bool needs_quotes =
      (value == "null" && null == LogfmtNull::quoted) || !is_intact(value) ||
      std::ranges::any_of(value, [](char c) {
        return static_cast<unsigned char>(c) <= ' ' || c == '=' || c == '"' || c == '\x7f';
      });
  if (needs_quotes) {
    append_quoted(value, out);
  } else {
    out += value;
  }
}

}  // namespace alloy
