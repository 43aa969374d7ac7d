#include "components/prometheus/exporter/static/metric_text.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "components/prometheus/exporter/static/text_families.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_static {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t'; }

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }

// Formats a single byte as Go's %q does.
std::string quote_byte(char c) {
  const std::string quoted = quote({&c, 1});
  const std::string_view inside = std::string_view(quoted).substr(1, quoted.size() - 2);
  return fmt::format("'{}'", inside == "\\\"" ? "\"" : c == '\'' ? "\\'" : inside);
}

// Reads one text into families.
class Reader {
 public:
  explicit Reader(std::string_view text) : text_(text) {}

  Result<std::string> read() {
    while (at_ < text_.size()) {
      ++line_;
      TRY(read_line());
    }
    return families_.to_text();
  }

 private:
  // These methods start at the current character, and leave the unread rest of the text.
  Result<> read_line();
  Result<> read_comment();
  Result<> read_metadata(std::string_view keyword);
  Result<> read_type(TextFamily& family);
  Result<> read_series();
  Result<> read_labels(const TextFamily& family);
  Result<std::string_view> read_label_name(std::string_view name);
  Result<std::string_view> read_label_value();
  Result<> read_numbers();

  std::string_view read_name(bool may_have_colons);
  std::string_view read_word();
  void skip_blanks() {
    while (at_ < text_.size() && is_blank(text_[at_])) ++at_;
  }
  bool at_line_end() const { return text_[at_] == '\n'; }
  // Every line must be ended, so the text can't end here.
  Result<> need_more() const {
    return at_ < text_.size() ? Result<>() : error("unexpected end of input stream");
  }
  std::unexpected<Error> error(std::string_view what) const {
    return fail(fmt::format("text format parsing error in line {}: {}", line_, what));
  }

  std::string_view text_;
  size_t at_ = 0;
  size_t line_ = 0;
  TextFamilies families_;
  TextSample sample_;
};

Result<> Reader::read_line() {
  skip_blanks();
  // Blanks alone may end the text.
  if (at_ == text_.size()) return {};
  if (at_line_end()) {
    ++at_;
    return {};
  }
  if (text_[at_] == '#') {
    ++at_;
    return read_comment();
  }
  return read_series();
}

// Comments other than HELP and TYPE are ignored.
Result<> Reader::read_comment() {
  skip_blanks();
  TRY(need_more());
  const std::string_view keyword = read_word();
  if (keyword == "HELP" || keyword == "TYPE") {
    skip_blanks();
    TRY(need_more());
    if (!at_line_end()) return read_metadata(keyword);
  }
  at_ = std::min(text_.find('\n', at_), text_.size());
  TRY(need_more());
  ++at_;
  return {};
}

Result<> Reader::read_metadata(std::string_view keyword) {
  const std::string_view name = read_name(/*may_have_colons=*/true);
  TRY(need_more());
  if (name.empty() || (!at_line_end() && !is_blank(text_[at_]))) {
    return error("invalid metric name in comment");
  }
  skip_blanks();
  TRY(need_more());
  TextFamily& family = families_.find_or_add(name).first;
  if (at_line_end()) {
    // A line without a text or type has no effect.
    ++at_;
    return {};
  }
  if (keyword == "TYPE") return read_type(family);
  if (family.help)
    return error(fmt::format("second HELP line for metric name {}", quote(family.name())));
  const size_t end = text_.find('\n', at_);
  if (end == std::string_view::npos) return error("unexpected end of input stream");
  family.help = text_.substr(at_, end - at_);
  at_ = end + 1;
  return {};
}

Result<> Reader::read_type(TextFamily& family) {
  static constexpr std::pair<std::string_view, FamilyType> known[] = {
      {"counter", FamilyType::counter},          {"gauge", FamilyType::gauge},
      {"histogram", FamilyType::histogram},      {"summary", FamilyType::summary},
      {"untyped", FamilyType::unknown},          {"gauge_histogram", FamilyType::histogram},
      {"gaugehistogram", FamilyType::histogram},
  };
  if (family.type) {
    return error(fmt::format("second TYPE line for metric name {}, or TYPE reported after samples",
                             quote(family.name())));
  }
  const size_t end = text_.find('\n', at_);
  if (end == std::string_view::npos) return error("unexpected end of input stream");
  const std::string_view type = text_.substr(at_, end - at_);
  std::string lower(type);
  std::ranges::transform(lower, lower.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? char(c + 32) : c; });
  const auto* found =
      std::ranges::find(known, lower, &std::pair<std::string_view, FamilyType>::first);
  if (found == std::end(known)) return error(fmt::format("unknown metric type {}", quote(type)));
  family.type = found->second;
  at_ = end + 1;
  return {};
}

Result<> Reader::read_series() {
  const std::string_view name = read_name(/*may_have_colons=*/true);
  if (name.empty()) return error("invalid metric name");
  const auto [family, part] = families_.find_or_add(name);
  if (!family.type) family.type = FamilyType::unknown;
  sample_ = {.part = part};
  skip_blanks();
  TRY(need_more());
  if (text_[at_] == '{') {
    ++at_;
    TRY(read_labels(family));
  }
  TRY(read_numbers());
  family.add(std::move(sample_));
  return {};
}

Result<> Reader::read_labels(const TextFamily& family) {
  std::set<std::string_view> seen;
  while (true) {
    skip_blanks();
    TRY(need_more());
    if (text_[at_] == '}') break;
    TRY(const std::string_view label, read_label_name(family.name()));
    if (!seen.insert(label).second) {
      return error(fmt::format("duplicate label names for metric {}", quote(family.name())));
    }
    TRY(const std::string_view value, read_label_value());
    if (label != family.bound_label()) {
      sample_.labels.emplace_back(label, value);
    } else if (sample_.bound = parse_double(value); !sample_.bound) {
      return error(
          fmt::format("expected float as value for '{}' label, got {}", label, quote(value)));
    }
    skip_blanks();
    TRY(need_more());
    if (text_[at_] == '}') break;
    if (text_[at_] != ',') {
      return error(fmt::format("unexpected end of label value {}", quote(value)));
    }
    ++at_;
  }
  ++at_;
  return {};
}

Result<std::string_view> Reader::read_label_name(std::string_view name) {
  const std::string_view label = read_name(/*may_have_colons=*/false);
  TRY(need_more());
  if (label.empty()) return error(fmt::format("invalid label name for metric {}", quote(name)));
  if (label == "__name__") return error(fmt::format("label name {} is reserved", quote(label)));
  skip_blanks();
  TRY(need_more());
  if (text_[at_] != '=') {
    return error(fmt::format("expected '=' after label name, found {}", quote_byte(text_[at_])));
  }
  ++at_;
  return label;
}

Result<std::string_view> Reader::read_label_value() {
  skip_blanks();
  TRY(need_more());
  if (text_[at_] != '"') {
    return error(
        fmt::format("expected '\"' at start of label value, found {}", quote_byte(text_[at_])));
  }
  const size_t start = ++at_;
  for (;; ++at_) {
    TRY(need_more());
    const char c = text_[at_];
    if (c == '"') break;
    if (c == '\n') {
      return error(fmt::format("label value {} contains unescaped new-line",
                               quote(text_.substr(start, at_ - start))));
    }
    if (c != '\\') continue;
    ++at_;
    TRY(need_more());
    if (!std::string_view("\"\\n").contains(text_[at_])) {
      return error(fmt::format("invalid escape sequence '\\{}'", text_[at_]));
    }
  }
  const std::string_view value = text_.substr(start, at_ - start);
  ++at_;
  if (!is_utf8(value)) return error(fmt::format("invalid label value {}", quote(value)));
  return value;
}

Result<> Reader::read_numbers() {
  skip_blanks();
  TRY(need_more());
  const std::string_view value = read_word();
  TRY(need_more());
  const auto number = parse_double(value);
  if (!number) return error(fmt::format("expected float as value, got {}", quote(value)));
  sample_.value = *number;
  skip_blanks();
  TRY(need_more());
  if (!at_line_end()) {
    const std::string_view timestamp = read_word();
    TRY(need_more());
    int64_t milliseconds = 0;
    const char* end = timestamp.data() + timestamp.size();
    if (const auto read = std::from_chars(timestamp.data(), end, milliseconds);
        read.ec != std::errc() || read.ptr != end) {
      return error(fmt::format("expected integer as timestamp, got {}", quote(timestamp)));
    }
    sample_.milliseconds = milliseconds;
    skip_blanks();
    TRY(need_more());
    if (!at_line_end()) {
      return error(fmt::format("spurious string after timestamp: {}", quote(read_word())));
    }
  }
  ++at_;
  return {};
}

std::string_view Reader::read_name(bool may_have_colons) {
  const size_t start = at_;
  while (at_ < text_.size()) {
    const char c = text_[at_];
    if (!is_letter(c) && !(may_have_colons && c == ':') && !(at_ > start && ascii::is_digit(c)))
      break;
    ++at_;
  }
  return text_.substr(start, at_ - start);
}

std::string_view Reader::read_word() {
  const size_t start = at_;
  while (at_ < text_.size() && !is_blank(text_[at_]) && text_[at_] != '\n') ++at_;
  return text_.substr(start, at_ - start);
}

}  // namespace

Result<std::string> tidy_metric_text(std::string_view text) { return Reader(text).read(); }

}  // namespace alloy::prometheus::exporter_static
