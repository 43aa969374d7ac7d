#include "ottl/text/log_formats.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

// Up to `count` fields between bars; a backslash takes the meaning from the next character.
std::vector<std::string> take_bars(std::string_view& text, size_t count) {
  std::vector<std::string> fields;
  std::string field;
  size_t at = 0;
  for (; at < text.size() && fields.size() < count; ++at) {
    if (text[at] == '\\' && at + 1 < text.size() && (text[at + 1] == '|' || text[at + 1] == '\\')) {
      field += text[++at];
    } else if (text[at] == '|') {
      fields.push_back(std::move(field));
      field.clear();
    } else {
      field += text[at];
    }
  }
  if (fields.size() < count) fields.push_back(std::move(field));
  text.remove_prefix(at);
  return fields;
}

std::string unescape_value(std::string_view text) {
  std::string value;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\' || at + 1 == text.size()) {
      value += text[at];
      continue;
    }
    const char next = text[++at];
    if (next == 'n') {
      value += '\n';
    } else if (next == 'r') {
      value += '\r';
    } else {
      if (next != '\\' && next != '=') value += '\\';
      value += next;
    }
  }
  return value;
}

// key=value key=value: a value goes on until the word before the next equals sign.
TextPairs cef_extensions(std::string_view text) {
  TextPairs pairs;
  size_t key_at = text.find_first_not_of(' ');
  const auto find_equals = [&](size_t from) {
    for (size_t at = from; at < text.size(); ++at) {
      if (text[at] == '\\') {
        ++at;
      } else if (text[at] == '=') {
        return at;
      }
    }
    return std::string_view::npos;
  };
  size_t equals = key_at == std::string_view::npos ? key_at : find_equals(key_at);
  while (equals != std::string_view::npos) {
    const size_t next = find_equals(equals + 1);
    size_t end = text.size();
    size_t next_key = text.size();
    if (next != std::string_view::npos) {
      next_key = text.rfind(' ', next) + 1;
      if (next_key <= equals) {
        // No blank in between: the sign belongs to the value.
        next_key = text.size();
      } else {
        end = next_key - 1;
      }
    }
    const std::string_view value = text.substr(equals + 1, end - equals - 1);
    pairs.emplace_back(trim(text.substr(key_at, equals - key_at), " "),
                       unescape_value(trim(value, " ")));
    if (next_key == text.size()) break;
    key_at = next_key;
    equals = next;
  }
  return pairs;
}

Result<std::string_view> behind_mark(std::string_view line, std::string_view mark) {
  const size_t start = line.find(mark);
  if (start == std::string_view::npos) return fail(fmt::format("{} is missing", mark));
  return line.substr(start + mark.size());
}

// The delimiter of LEEF 2.0: a character, or its number as 0x7C or x7C.
Result<char> leef_delimiter(std::string_view text) {
  if (text.empty()) return '\t';
  if (text.size() == 1) return text[0];
  std::string_view digits = text;
  if (digits.starts_with("0")) digits.remove_prefix(1);
  if (digits.starts_with("x") || digits.starts_with("X")) {
    const auto number = parse_integer(digits.substr(1), 16);
    if (number && *number > 0 && *number < 256) return static_cast<char>(*number);
  }
  return fail(fmt::format("invalid delimiter {}", quote(text)));
}

// "GET /a\"b" with the escapes of Apache; advances behind the closing quote.
Result<std::string> take_quoted(std::string_view& text) {
  if (!text.starts_with('"')) return fail("a quoted field is expected");
  std::string field;
  for (size_t at = 1; at < text.size(); ++at) {
    if (text[at] == '"') {
      text.remove_prefix(at + 1);
      return field;
    }
    if (text[at] != '\\' || at + 1 == text.size()) {
      field += text[at];
      continue;
    }
    const char next = text[++at];
    constexpr std::string_view letters = "nrtvbf\"\\";
    constexpr std::string_view meanings = "\n\r\t\v\b\f\"\\";
    const size_t known = letters.find(next);
    const auto number = next == 'x' ? parse_integer(text.substr(at + 1, 2), 16) : std::nullopt;
    if (known != std::string_view::npos) {
      field += meanings[known];
    } else if (number) {
      field += static_cast<char>(*number);
      at += 2;
    } else {
      field += '\\';
      field += next;
    }
  }
  return fail("a quoted field has no end");
}

Result<std::string> take_word(std::string_view& text) {
  const size_t end = text.find(' ');
  if (end == std::string_view::npos || end == 0) return fail("the line has too few fields");
  std::string word(text.substr(0, end));
  text.remove_prefix(end + 1);
  return word;
}

Result<> take_mark(std::string_view& text, std::string_view mark) {
  if (!text.starts_with(mark)) return fail(fmt::format("{} is expected", quote(mark)));
  text.remove_prefix(mark.size());
  return {};
}

// The fields of an entry, between blanks; quotes are doubled within quotes.
Result<std::vector<std::string>> split_entry(std::string_view line) {
  std::vector<std::string> fields;
  while (true) {
    const size_t start = line.find_first_not_of(" \t");
    if (start == std::string_view::npos) return fields;
    line.remove_prefix(start);
    if (line[0] != '"') {
      const size_t end = std::min(line.find_first_of(" \t"), line.size());
      fields.emplace_back(line.substr(0, end));
      line.remove_prefix(end);
      continue;
    }
    std::string field;
    size_t at = 1;
    for (; at < line.size(); ++at) {
      if (line[at] != '"') {
        field += line[at];
      } else if (at + 1 < line.size() && line[at + 1] == '"') {
        field += line[++at];
      } else {
        break;
      }
    }
    if (at >= line.size()) return fail("a quoted field has no end");
    fields.push_back(std::move(field));
    line.remove_prefix(at + 1);
  }
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

}  // namespace

Result<SecurityEvent> parse_cef(std::string_view line) {
  static constexpr std::string_view names[] = {
      "cef.version",        "cef.device_vendor",         "cef.device_product",
      "cef.device_version", "cef.device_event_class_id", "cef.name",
      "cef.severity"};
  TRY(std::string_view rest, behind_mark(line, "CEF:"));
  std::vector<std::string> fields = take_bars(rest, std::size(names));
  if (fields.size() != std::size(names)) return fail("the header has too few fields");
  if (fields[0].empty()) return fail("the version is missing");
  SecurityEvent event;
  for (size_t i = 0; i < fields.size(); ++i) event.header.emplace_back(names[i], fields[i]);
  event.attributes = cef_extensions(rest);
  return event;
}

Result<SecurityEvent> parse_leef(std::string_view line) {
  static constexpr std::string_view names[] = {"leef.version", "leef.vendor", "leef.product.name",
                                               "leef.product.version", "leef.event.id"};
  TRY(std::string_view rest, behind_mark(line, "LEEF:"));
  std::vector<std::string> fields = take_bars(rest, std::size(names));
  if (fields.size() != std::size(names)) return fail("the header has too few fields");
  if (fields[0] != "1.0" && fields[0] != "2.0") {
    return fail(fmt::format("unsupported version {}", fields[0]));
  }
  char delimiter = '\t';
  // A delimiter stands between bars of its own; attributes without one have an equals sign.
  const size_t bar = rest.find('|');
  if (fields[0] == "2.0" && bar != std::string_view::npos && !rest.substr(0, bar).contains('=')) {
    TRY(delimiter, leef_delimiter(rest.substr(0, bar)));
    rest.remove_prefix(bar + 1);
  }
  SecurityEvent event;
  for (size_t i = 0; i < fields.size(); ++i) event.header.emplace_back(names[i], fields[i]);
  for (const std::string_view pair : split(rest, delimiter)) {
    const size_t equals = pair.find('=');
    if (equals == std::string_view::npos || equals == 0) continue;
    event.attributes.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
  }
  return event;
}

Result<AccessLine> parse_access_line(std::string_view line, AccessFormat format) {
  AccessLine parsed;
  TRY(parsed.host, take_word(line));
  TRY(parsed.identity, take_word(line));
  TRY(parsed.user, take_word(line));
  TRY(take_mark(line, "["));
  const size_t end = line.find(']');
  if (end == std::string_view::npos) return fail("the time has no end");
  parsed.timestamp = line.substr(0, end);
  line.remove_prefix(end + 1);
  TRY(take_mark(line, " "));
  TRY(parsed.request, take_quoted(line));
  TRY(take_mark(line, " "));
  TRY(parsed.status, take_word(line));
  const size_t bytes_end = std::min(line.find(' '), line.size());
  parsed.bytes = line.substr(0, bytes_end);
  line.remove_prefix(bytes_end);
  if (parsed.status != "-" && !parse_integer(parsed.status)) return fail("the status is no number");
  if (parsed.bytes != "-" && !parse_integer(parsed.bytes)) return fail("the size is no number");
  if (format == AccessFormat::combined) {
    TRY(take_mark(line, " "));
    TRY(parsed.referer, take_quoted(line));
    TRY(take_mark(line, " "));
    TRY(parsed.user_agent, take_quoted(line));
  }
  if (!trim(line).empty()) return fail("the line has too many fields");
  return parsed;
}

Result<ExtendedLog> parse_extended_log(std::string_view text) {
  ExtendedLog log;
  bool has_version = false;
  for (std::string_view line : split(text, '\n')) {
    line = trim(line);
    if (line.empty()) continue;
    if (line[0] != '#') {
      if (log.fields.empty()) return fail("an entry stands before #Fields");
      TRY(std::vector<std::string> values, split_entry(line));
      values.resize(std::max(values.size(), log.fields.size()), "-");
      TextPairs& entry = log.entries.emplace_back();
      for (size_t i = 0; i < log.fields.size(); ++i) {
        entry.emplace_back(log.fields[i], std::move(values[i]));
      }
      continue;
    }
    const size_t colon = std::min(line.find(':'), line.size());
    const std::string name = lower_case(line.substr(1, colon - 1));
    const std::string_view value = trim(line.substr(std::min(colon + 1, line.size())));
    has_version |= name == "version";
    if (name == "fields") {
      log.fields.clear();
      for (const std::string_view field : split(value, ' ')) {
        if (!field.empty()) log.fields.emplace_back(field);
      }
    } else {
      log.directives.emplace_back(name, value);
    }
  }
  if (!has_version) return fail("#Version is missing");
  if (log.fields.empty()) return fail("#Fields is missing");
  return log;
}

}  // namespace alloy::ottl
