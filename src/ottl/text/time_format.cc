#include "ottl/text/time_format.h"

#include <algorithm>
#include <array>
#include <span>

#include <fmt/format.h>

#include "base/time/civil_time.h"
#include "ottl/text/date_names.h"
#include "text/go_strings.h"

namespace alloy::ottl {
namespace {

struct Directive {
  char letter;
  std::string_view writing;  // The Go layout that formats the directive.
  std::string_view reading;  // If set, the layout for parsing; leading zeros optional.
};

// A placeholder for the space-padded month, which Go's layouts don't have.
constexpr char blank_month = '\x01';

// The year of %D, which is written with four digits and read with two or four.
constexpr char any_year = '\x02';

// Each of these directives is short for several others.
constexpr std::pair<char, std::string_view> compounds[] = {
    {'D', "%m/%d/%\x02"}, {'x', "%m/%d/%\x02"}, {'F', "%Y-%m-%d"}, {'T', "%H:%M:%S"},
    {'X', "%H:%M:%S"},    {'r', "%I:%M:%S %P"}, {'R', "%H:%M"},    {'c', "%a %b %d %H:%M:%S %Y"}};

constexpr Directive directives[] = {
    {'Y', "2006", ""},      {'y', "06", ""},        {'m', "01", "1"},       {'o', "\x01", "1"},
    {'q', "1", ""},         {'b', "Jan", ""},       {'h', "Jan", ""},       {'B', "January", ""},
    {'d', "02", "2"},       {'e', "_2", ""},        {'g', "2", ""},         {'a', "Mon", ""},
    {'A', "Monday", ""},    {'H', "15", ""},        {'I', "03", "3"},       {'l', "3", ""},
    {'p', "PM", ""},        {'P', "pm", ""},        {'M', "04", "4"},       {'S', "05", "5"},
    {'L', "999", ""},       {'f', "999999", ""},    {'s', "999999999", ""}, {'Z', "MST", ""},
    {'z', "Z0700", ""},     {'w', "-070000", ""},   {'i', "-07", ""},       {'j', "-07:00", ""},
    {'k', "-07:00:00", ""}, {any_year, "2006", ""}, {'n', "\n", ""},        {'t', "\t", ""},
    {'%', "%", ""}};

std::string without_compounds(std::string_view format) {
  std::string simple;
  for (size_t at = 0; at < format.size(); ++at) {
    const std::string_view piece = format.substr(at, format[at] == '%' ? 2 : 1);
    at += piece.size() - 1;
    const auto* found = std::ranges::find_if(
        compounds, [&](const auto& each) { return piece.size() == 2 && each.first == piece[1]; });
    simple += found == std::end(compounds) ? piece : found->second;
  }
  return simple;
}

// Copies a text piece by piece, in the spelling that a layout reads. It never fails: what doesn't
// fit is copied as it is, and the layout reports it.
class Respeller {
 public:
  Respeller(std::string_view text, const DateNames* names) : rest_(text), names_(names) {}

  void literal(char expected) {
    if (expected == ' ') {
      if (skip_blanks()) out_ += ' ';
    } else if (rest_.starts_with(expected)) {
      copy(1);
    }
  }

  void directive(char letter) {
    using enum DateNames::Kind;
    if (letter == 'Y') return number(4);
    if (letter == any_year) return year();
    if (std::string_view("ymoqdegHIlM").contains(letter)) return number(2);
    if (std::string_view("Lfs").contains(letter)) return copy(digits());
    if (letter == 'z') return offset();
    if (letter == 'S') {
      number(2);
      // Seconds may have a fraction that the format doesn't mention.
      if ((rest_.starts_with('.') || rest_.starts_with(',')) && digits(1) > 0) copy(1 + digits(1));
    } else if (letter == 'b' || letter == 'h' || letter == 'B') {
      name(month, month_names, letter == 'B' ? std::string_view::npos : 3);
    } else if (letter == 'a' || letter == 'A') {
      name(weekday, weekday_names, letter == 'A' ? std::string_view::npos : 3);
    } else if (letter == 'p' || letter == 'P') {
      using Halves = std::array<std::string_view, 2>;
      name(half_of_day, letter == 'p' ? Halves{"AM", "PM"} : Halves{"am", "pm"}, 2);
    } else if (letter == 'Z') {
      while (!rest_.empty() && std::isalpha(static_cast<unsigned char>(rest_[0]))) copy(1);
    } else {
      // All other directives have a fixed width.
      copy(std::ranges::find(directives, letter, &Directive::letter)->writing.size());
    }
  }

  std::string finish() && { return std::move(out_.append(rest_)); }

 private:
  void copy(size_t size) {
    const std::string_view copied = rest_.substr(0, size);
    out_ += copied;
    rest_.remove_prefix(copied.size());
  }
  bool skip_blanks() {
    const size_t blanks = std::min(rest_.find_first_not_of(" \t\n\r\f"), rest_.size());
    rest_.remove_prefix(blanks);
    return blanks > 0;
  }
  size_t digits(size_t from = 0) const {
    if (from >= rest_.size()) return 0;
    return std::min(rest_.find_first_not_of("0123456789", from), rest_.size()) - from;
  }

  void number(size_t digits_max) {
    skip_blanks();
    copy(std::min(digits(), digits_max));
  }

  void year() {
    skip_blanks();
    if (digits() >= 4 || digits() < 2) return copy(digits() >= 4 ? 4 : 0);
    out_ += rest_.substr(0, 2) >= "69" ? "19" : "20";
    copy(2);
  }

  void offset() {
    skip_blanks();
    if (rest_.starts_with('Z')) return copy(1);
    if ((!rest_.starts_with('+') && !rest_.starts_with('-')) || digits(1) < 2) return;
    copy(3);
    if (rest_.starts_with(':') && digits(1) >= 2) rest_.remove_prefix(1);
    if (digits() >= 2) return copy(2);
    out_ += "00";
  }

  // English names are understood in every language.
  void name(DateNames::Kind kind, std::span<const std::string_view> english, size_t size) {
    if (const auto number = names_ ? names_->take(kind, rest_) : std::nullopt) {
      out_ += english[*number].substr(0, size);
      return;
    }
    for (const std::string_view each : english) {
      const std::string_view wanted = each.substr(0, size);
      if (to_lower(rest_.substr(0, wanted.size())) == to_lower(wanted)) return copy(wanted.size());
    }
  }

  std::string_view rest_;  // Points into the caller's text.
  const DateNames* names_;
  std::string out_;
};

}  // namespace

Result<TimeFormat> TimeFormat::create(std::string_view text) {
  if (text.empty()) return fail("format cannot be nil");
  const std::string format = without_compounds(text);
  std::string reading;
  std::string writing;
  for (size_t at = 0; at < format.size(); ++at) {
    if (format[at] >= '0' && format[at] <= '9') {
      return fail("format string should not contain decimals");
    }
    if (format[at] != '%') {
      reading += format[at];
      writing += format[at];
      continue;
    }
    ++at;
    const char letter = at < format.size() ? format[at] : '\0';
    const auto* found = std::ranges::find(directives, letter, &Directive::letter);
    if (found == std::end(directives)) {
      return fail(
          fmt::format("invalid strptime format: [unsupported ctimefmt.toNative() "
                      "directive: %{}]",
                      format.substr(std::min(at, format.size()), 1)));
    }
    reading += found->reading.empty() ? found->writing : found->reading;
    writing += found->writing;
  }
  return TimeFormat(text, format, reading, writing);
}

std::string TimeFormat::find_warning(std::string_view format) {
  for (size_t at = format.find('%'); at != std::string_view::npos && at + 1 < format.size();
       at = format.find('%', at + 2)) {
    const bool is_fraction = std::string_view("Lfs").contains(format[at + 1]);
    if (!is_fraction || (at > 0 && (format[at - 1] == '.' || format[at - 1] == ','))) continue;
    return fmt::format(
        "invalid fractional seconds directive: '{}'. must be preceded with '.' or ','",
        format.substr(at, 2));
  }
  return {};
}

std::string TimeFormat::respell(std::string_view text, const DateNames* names) const {
  Respeller respeller(text, names);
  for (size_t at = 0; at < simple_.size(); ++at) {
    if (simple_[at] == '%') {
      respeller.directive(simple_[++at]);
    } else {
      respeller.literal(simple_[at]);
    }
  }
  return std::move(respeller).finish();
}

std::string TimeFormat::directive_for(std::string_view layout_part) const {
  for (const Directive& each : directives) {
    const std::string directive = {'%', each.letter};
    const std::string_view part = each.reading.empty() ? each.writing : each.reading;
    if (part != layout_part || !simple_.contains(directive)) continue;
    return each.letter == any_year ? "%Y" : directive;
  }
  return std::string(layout_part);
}

std::string TimeFormat::write(const ZonedTime& time) const {
  std::string text = writing_.format(time);
  if (const size_t place = text.find(blank_month); place != std::string::npos) {
    const int64_t local = time.seconds + time.zone->at(time.seconds).offset;
    const int month = civil_from_days(floor_divide(local, 86'400)).month;
    std::string filled;
    for (const char c : text) {
      if (c == blank_month) {
        fmt::format_to(std::back_inserter(filled), "{:2}", month);
      } else {
        filled += c;
      }
    }
    return filled;
  }
  return text;
}

}  // namespace alloy::ottl
