#include "components/otelcol/receiver/influxdb/line_protocol.h"

#include <fmt/format.h>

#include "text/plain_number.h"

namespace alloy::otelcol::receiver_influxdb {
namespace {

template <class T>
std::optional<T> read_whole(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return parse_plain<T>(text);
}

std::optional<FieldValue> read_value(std::string_view text) {
  if (text == "t" || text == "T" || text == "true" || text == "True" || text == "TRUE") return true;
  if (text == "f" || text == "F" || text == "false" || text == "False" || text == "FALSE")
    return false;
  if (text.ends_with('i')) return read_whole<int64_t>(text.substr(0, text.size() - 1));
  if (text.ends_with('u')) {
    const auto number = read_whole<uint64_t>(text.substr(0, text.size() - 1));
    if (!number) return std::nullopt;
    return static_cast<int64_t>(*number);
  }
  // Words such as "nan" and "inf" aren't accepted as numbers.
  if (text.find_first_not_of("+-.0123456789eE") != std::string_view::npos) return std::nullopt;
  return read_whole<double>(text);
}

bool ends_line(char c) { return c == '\n' || c == '\r'; }

}  // namespace

std::unexpected<Error> LineReader::refuse(std::string_view what) const {
  return fail(fmt::format("failed to parse {} on line {}", what, line_), ErrorKind::invalid);
}

bool LineReader::skip(char c) {
  if (!rest_.starts_with(c)) return false;
  rest_.remove_prefix(1);
  return true;
}

// Reads a name up to one of `ends` or the end of the line. A backslash only escapes the characters
// in `escaped`; otherwise it is literal, also before another backslash.
std::string_view LineReader::take_name(std::string_view ends, std::string_view escaped) {
  size_t size = 0;
  bool has_escapes = false;
  while (size < rest_.size() && !ends_line(rest_[size]) && !ends.contains(rest_[size])) {
    const bool is_escape =
        rest_[size] == '\\' && size + 1 < rest_.size() && escaped.contains(rest_[size + 1]);
    has_escapes |= is_escape;
    size += is_escape ? 2 : 1;
  }
  const std::string_view spelled = rest_.substr(0, size);
  rest_.remove_prefix(size);
  if (!has_escapes) return spelled;
  char* text = scratch_.allocate_text(size);
  size_t length = 0;
  for (size_t i = 0; i < size; ++i) {
    if (spelled[i] == '\\' && i + 1 < size && escaped.contains(spelled[i + 1])) ++i;
    text[length++] = spelled[i];
  }
  return {text, length};
}

// Reads a text in double quotes, which can contain line ends.
std::optional<std::string_view> LineReader::take_quoted() {
  size_t end = 1;
  while (end < rest_.size() && rest_[end] != '"') end += rest_[end] == '\\' ? 2 : 1;
  if (end >= rest_.size()) return std::nullopt;
  const std::string_view spelled = rest_.substr(1, end - 1);
  rest_.remove_prefix(end + 1);
  if (!spelled.contains('\\')) return spelled;
  char* text = scratch_.allocate_text(spelled.size());
  size_t length = 0;
  for (size_t i = 0; i < spelled.size(); ++i) {
    if (spelled[i] == '\\' && (spelled[i + 1] == '"' || spelled[i + 1] == '\\')) ++i;
    text[length++] = spelled[i];
  }
  return std::string_view(text, length);
}

std::optional<FieldValue> LineReader::take_value() {
  if (!rest_.starts_with('"')) return read_value(take_name(", "));
  const auto text = take_quoted();
  if (!text) return std::nullopt;
  return FieldValue(*text);
}

Result<bool> LineReader::next(Point& point) {
  const auto skip_blanks = [this] {
    while (!rest_.empty() && (rest_.front() == ' ' || rest_.front() == '\t'))
      rest_.remove_prefix(1);
  };
  for (;;) {
    skip_blanks();
    if (rest_.empty()) return false;
    if (rest_.front() == '#') {
      rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
    } else if (!ends_line(rest_.front())) {
      break;
    }
    if (!rest_.empty()) rest_.remove_prefix(1);
  }
  ++line_;
  point.tags.clear();
  point.fields.clear();
  point.time.reset();
  point.measurement = take_name(", ", ", ");
  if (point.measurement.empty()) return refuse("measurement");
  while (skip(',')) {
    const std::string_view key = take_name("=, ");
    if (key.empty() || !skip('=')) return refuse("tag");
    const std::string_view value = take_name(", ");
    if (value.empty()) return refuse("tag");
    point.tags.push_back({key, value});
  }
  skip_blanks();
  do {
    const std::string_view key = take_name("=, ");
    if (key.empty() || !skip('=')) return refuse("field");
    const auto value = take_value();
    if (!value) return refuse("field");
    point.fields.push_back({key, *value});
  } while (skip(','));
  if (!rest_.empty() && rest_.front() != ' ' && !ends_line(rest_.front())) return refuse("field");
  skip_blanks();
  if (rest_.empty() || ends_line(rest_.front())) return true;
  point.time = read_whole<int64_t>(take_name(" "));
  skip_blanks();
  if (!point.time || !(rest_.empty() || ends_line(rest_.front()))) return refuse("timestamp");
  return true;
}

}  // namespace alloy::otelcol::receiver_influxdb
