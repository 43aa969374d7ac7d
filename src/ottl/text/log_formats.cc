#include "ottl/text/log_formats.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/output_limit.h"
#include "ottl/text/csv_row.h"
#include "text/go_strings.h"
#include "text/hex.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

enum class BarEscapes : uint8_t { none, backslash };

// Takes up to `count` fields between bars.
std::vector<std::string> take_bars(std::string_view& text, size_t count, BarEscapes escapes) {
  std::vector<std::string> fields;
  std::string field;
  size_t at = 0;
  for (; at < text.size() && fields.size() < count; ++at) {
    const std::string_view pair = text.substr(at, 2);
    if (escapes == BarEscapes::backslash && (pair == "\\|" || pair == "\\\\")) {
      field += text[++at];
    } else if (text[at] == '|') {
      fields.push_back(std::exchange(field, {}));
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

// Returns the key if the word begins with one and an equals sign, otherwise an empty text.
std::string_view cef_key_of(std::string_view word) {
  const auto is_of_key = [](unsigned char c) { return std::isalnum(c) || c == '_'; };
  const std::string_view key(word.begin(), std::ranges::find_if_not(word, is_of_key));
  const bool is_key = !key.empty() && std::isalpha(static_cast<unsigned char>(key[0])) &&
                      word.substr(key.size()).starts_with('=');
  return is_key ? key : std::string_view();
}

// key=value key=value: a value goes on until the next word that begins with a key.
Result<TextPairs> cef_extensions(std::string_view text) {
  TRY(const auto words, split_fields(text, " "));
  TextPairs pairs;
  for (const std::string_view word : words) {
    if (const std::string_view key = cef_key_of(word); !key.empty()) {
      pairs.emplace_back(key, word.substr(key.size() + 1));
    } else if (!pairs.empty()) {
      pairs.back().second.append(" ").append(word);
    }
  }
  for (auto& [key, value] : pairs) {
    value = unescape_value(std::string_view(value).substr(0, value.find_last_not_of(' ') + 1));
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

// Consumes a quoted field with Apache's escapes, such as "GET /a\"b", and returns its content.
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
    const auto byte = next == 'x' ? from_hex(text.substr(at + 1, 2)) : std::nullopt;
    if (known != std::string_view::npos) {
      field += meanings[known];
    } else if (byte && !byte->empty()) {
      field += *byte;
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
Result<std::vector<std::string>> split_entry(std::string_view line, size_t fields_max) {
  std::vector<std::string> fields;
  while (true) {
    const size_t start = line.find_first_not_of(" \t");
    if (start == std::string_view::npos) return fields;
    line.remove_prefix(start);
    if (fields.size() > fields_max) fields.pop_back();  // Excess fields are only checked.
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

Result<> read_directive(std::string_view line, ExtendedLog& log) {
  constexpr std::pair<std::string_view, std::string_view> kept[] = {
      {"version", "version"},       {"software", "software"}, {"date", "date"},
      {"start-date", "start_date"}, {"end-date", "end_date"}, {"remark", "remark"}};
  const size_t colon = line.find(':');
  const std::string name = to_lower(trim(line.substr(0, colon)));
  if (colon == std::string_view::npos) {
    // If a broken #Fields were ignored, later entries would get the names of the earlier fields.
    return name.starts_with("fields") ? fail("#Fields has no colon") : Result<>();
  }
  const std::string_view value = trim(line.substr(colon + 1));
  if (name == "fields") {
    log.fields.clear();
    const std::string names = replace_text(value, "\t", " ", -1);
    TRY(const auto fields, split_fields(names, " "));
    for (const std::string_view field : fields) {
      if (!field.empty()) log.fields.emplace_back(field);
    }
  }
  for (const auto& [written, key] : kept) {
    if (name == written) log.directives.emplace_back(key, value);
  }
  return {};
}

}  // namespace

Result<SecurityEvent> parse_cef(std::string_view line) {
  static constexpr std::string_view names[] = {
      "cef.version",        "cef.device_vendor",         "cef.device_product",
      "cef.device_version", "cef.device_event_class_id", "cef.name",
      "cef.severity"};
  TRY(std::string_view rest, behind_mark(line, "CEF:"));
  std::vector<std::string> fields = take_bars(rest, std::size(names), BarEscapes::backslash);
  if (fields.size() != std::size(names)) return fail("the header has too few fields");
  if (fields[0].empty()) return fail("the version is missing");
  SecurityEvent event;
  for (size_t i = 0; i < fields.size(); ++i) event.header.emplace_back(names[i], fields[i]);
  TRY(event.attributes, cef_extensions(rest));
  return event;
}

Result<SecurityEvent> parse_leef(std::string_view line) {
  static constexpr std::string_view names[] = {"leef.version", "leef.vendor", "leef.product.name",
                                               "leef.product.version", "leef.event.id"};
  TRY(std::string_view rest, behind_mark(line, "LEEF:"));
  std::vector<std::string> fields = take_bars(rest, std::size(names), BarEscapes::none);
  if (fields.size() != std::size(names)) return fail("the header has too few fields");
  if (fields[0] != "1.0" && fields[0] != "2.0") {
    return fail(fmt::format("unsupported version {}", fields[0]));
  }
  char delimiter = '\t';
  // LEEF 2.0 may have a delimiter field before the attributes. Unlike them, it has no "=".
  const size_t bar = rest.find('|');
  if (fields[0] == "2.0" && bar != std::string_view::npos && !rest.substr(0, bar).contains('=')) {
    TRY(delimiter, leef_delimiter(rest.substr(0, bar)));
    rest.remove_prefix(bar + 1);
  }
  SecurityEvent event;
  for (size_t i = 0; i < fields.size(); ++i) event.header.emplace_back(names[i], fields[i]);
  TRY(const auto pairs, split_fields(rest, {&delimiter, 1}));
  for (const std::string_view pair : pairs) {
    const size_t equals = pair.find('=');
    if (equals == std::string_view::npos || equals == 0) continue;
    event.attributes.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
  }
  return event;
}

Result<AccessLine> parse_access_line(std::string_view line, AccessFormat format) {
  AccessLine parsed;
  line = trim_code_points(line, "", true, true);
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
  if (!line.empty()) return fail("the line has too many fields");
  return parsed;
}

Result<ExtendedLog> parse_extended_log(std::string_view text) {
  ExtendedLog log;
  // Each entry repeats the names of all fields, however short it is.
  const OutputLimit limit(text.size());
  constexpr size_t pair_bytes = 16;
  size_t bytes = 0;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = trim(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty()) continue;
    if (line[0] == '#') {
      TRY(read_directive(line.substr(1), log));
      continue;
    }
    if (log.fields.empty()) return fail("an entry stands before #Fields");
    TRY(std::vector<std::string> values, split_entry(line, log.fields.size()));
    values.resize(log.fields.size(), "-");
    TextPairs& entry = log.entries.emplace_back();
    for (size_t i = 0; i < log.fields.size(); ++i) {
      bytes += log.fields[i].size() + values[i].size() + pair_bytes;
      entry.emplace_back(log.fields[i], std::move(values[i]));
    }
    TRY(limit.check(bytes));
  }
  if (std::ranges::none_of(log.directives,
                           [](const auto& each) { return each.first == "version"; })) {
    return fail("#Version is missing");
  }
  if (log.fields.empty()) return fail("#Fields is missing");
  return log;
}

}  // namespace alloy::ottl
