// The layout of diagnostics for terminals.
//
// Below the header stand the lines of the range with one line of context on either side:
//
//   Error: config.alloy:2:3: message          Error: config.alloy:2:3: message
//
//   1 | block {                               1 |   block {
//   2 |   wrong = 1                           2 |     wrong = [
//     |   ^^^^^                                 |  ___^^^^^^^^^
//   3 | }                                     3 | |   ]
//                                               | |___^
//                                             4 |   }
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "syntax/diagnostics.h"

namespace alloy::syntax {

namespace {

constexpr size_t tab_width = 4;
constexpr uint32_t context_lines = 1;
// Further errors are only counted. Long lines are shortened around the position. After this much
// text, only messages are printed.
constexpr size_t diagnostics_max = 100;
constexpr size_t line_bytes_max = 400;
constexpr size_t bytes_before_place = 100;
constexpr size_t text_bytes_max = 1 << 20;

bool is_tab(char32_t c) { return c == '\t' || c == '\v'; }

using Lines = std::vector<std::string_view>;

bool is_inside_character(char c) { return (static_cast<unsigned char>(c) & 0xC0) == 0x80; }

class RangeRenderer {
 public:
  RangeRenderer(std::string& out, const Lines& lines, Position start, Position end)
      : out_(out), lines_(lines), start_(start), end_(end), multi_line_(end.line > start.line) {}

  void render() {
    const auto line_count = static_cast<uint32_t>(lines_.size());
    const uint32_t first = std::max(start_.line, context_lines + 1) - context_lines;
    const uint32_t last = std::min(end_.line + context_lines, line_count);
    const size_t number_width = fmt::formatted_size("{}", last);
    for (uint32_t number = first; number <= last && out_.size() < text_bytes_max; ++number) {
      const Part line = part_of(lines_[number - 1], number);
      fmt::format_to(std::back_inserter(out_), "{:>{}} | ", number, number_width);
      render_line(line, number);
      if (number == start_.line || (multi_line_ && number == end_.line)) {
        out_.append(number_width, ' ');
        render_markers(line, number);
      }
    }
  }

 private:
  // The visible part of a line.
  struct Part {
    std::string_view text;
    size_t begin = 0;  // The offset of this part in the line.
    bool is_cut = false;
  };

  Part part_of(std::string_view line, uint32_t number) const {
    if (line.size() <= line_bytes_max) return {line};
    const uint32_t column = number == start_.line ? start_.column
                            : number == end_.line ? end_.column
                                                  : 0;
    // Masking a secret may have made the line shorter than the column.
    const size_t place = std::min<size_t>(column, line.size());
    size_t begin = place > bytes_before_place ? place - bytes_before_place : 0;
    size_t end = std::min(line.size(), begin + line_bytes_max);
    while (begin > 0 && is_inside_character(line[begin])) --begin;
    while (end < line.size() && is_inside_character(line[end])) ++end;
    return {line.substr(begin, end - begin), begin, end < line.size()};
  }

  // Tells whether the range contains the position. Column 0 of the first line is not included.
  bool contains(uint32_t line, uint32_t column) const {
    if (line < start_.line || line > end_.line) return false;
    if (line == start_.line) return column >= start_.column;
    return line != end_.line || column <= end_.column;
  }

  void render_line(Part part, uint32_t number) {
    if (multi_line_) out_ += contains(number, 0) ? "| " : "  ";
    if (part.begin > 0) out_ += "...";
    std::string_view line = part.text;
    while (!line.empty()) {
      const char32_t c = next_code_point(line);
      if (is_tab(c)) {
        out_.append(tab_width, ' ');
      } else if (c != '\r') {
        append_utf8(out_, c);
      }
    }
    out_ += part.is_cut ? "...\n" : "\n";
  }

  // The carets below a line that the range starts or ends on.
  void render_markers(Part part, uint32_t number) {
    out_ += !multi_line_ ? " | " : number == start_.line ? " |  _" : " | |_";
    const char blank = multi_line_ ? '_' : ' ';
    if (part.begin > 0) out_.append(3, blank);
    std::string_view line = part.text;
    while (!line.empty()) {
      const auto column = static_cast<uint32_t>(part.begin + part.text.size() - line.size()) + 1;
      if (number == end_.line && column > end_.column) break;
      if (is_tab(next_code_point(line))) {
        out_.append(tab_width, blank);
      } else {
        out_ += contains(number, column) ? '^' : blank;
      }
    }
    out_ += '\n';
  }

  std::string& out_;
  const Lines& lines_;
  Position start_;
  Position end_;
  bool multi_line_;
};

void render_header(std::string& out, const Diagnostic& diagnostic, Colour colour) {
  const bool is_error = diagnostic.severity == Severity::error;
  const std::string_view severity = is_error ? "Error: " : "Warning: ";
  if (colour == Colour::off) {
    out += severity;
    out += diagnostic.to_string();
    out += '\n';
    return;
  }
  fmt::format_to(std::back_inserter(out), "\x1b[{};1m{}\x1b[0m\x1b[1m{}\n\x1b[0m",
                 is_error ? "31" : "33", severity, diagnostic.to_string());
}

}  // namespace

std::string render(const Diagnostics& diagnostics, std::span<const SourcePointer> sources,
                   Colour colour) {
  std::string out;
  std::map<const Source*, Lines> lines;
  size_t count = 0;
  for (const Diagnostic& diagnostic : diagnostics) {
    if (!out.empty()) out += '\n';
    if (count++ == diagnostics_max) {
      out += fmt::format("... and {} more\n", diagnostics.count() - diagnostics_max);
      break;
    }
    render_header(out, diagnostic, colour);
    const Range& range = diagnostic.range;
    const auto source = std::ranges::find_if(
        sources, [&](const SourcePointer& known) { return known->name == range.file; });
    if (source != sources.end()) {
      out += '\n';
      const Position end = range.end.valid() ? range.end : range.start;
      Lines& known = lines[source->get()];
      if (known.empty()) known = split((*source)->text, '\n');
      RangeRenderer(out, known, range.start, end).render();
    }
    for (const std::string& note : diagnostic.notes) out += fmt::format("note: {}\n", note);
  }
  return out;
}

}  // namespace alloy::syntax
