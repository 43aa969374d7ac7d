#include "text/template/growth.h"

#include <algorithm>

namespace alloy::go_template {
namespace {

// Depth costs the stack of whoever walks a value, and indentation when it is printed.
constexpr size_t nesting_max = 100;

size_t occurrences(std::string_view text, std::string_view part) {
  if (part.empty()) return text.size() + 1;
  size_t count = 0;
  for (size_t at = 0; (at = text.find(part, at)) != std::string_view::npos; at += part.size())
    ++count;
  return count;
}

void count_bytes(const Value& value, size_t depth, size_t enough, size_t& bytes) {
  constexpr size_t bytes_of_a_value = 16;
  if (depth > nesting_max) bytes = enough + 1;
  if (bytes > enough) return;
  bytes += bytes_of_a_value + depth + (value.is_text() ? value.as_text().size() : 0);
  if (value.is_list()) {
    for (const Value& element : value.as_list()) count_bytes(element, depth + 1, enough, bytes);
  } else if (value.is_map()) {
    const Value whole = value.whole();
    for (const auto& [name, member] : whole.as_map()) {
      bytes += name.size();
      count_bytes(member, depth + 1, enough, bytes);
    }
  }
}

// A width applies to each element of a list, and one argument can be printed again and again.
size_t growth_of_format(std::string_view format, size_t argument_bytes) {
  size_t widths = 0;
  size_t number = 0;
  for (const char c : format) {
    constexpr size_t any_width = 100'000;
    const bool is_digit = c >= '0' && c <= '9';
    widths += c == '*' ? any_width : is_digit ? 0 : number;
    number = is_digit ? std::min(any_width, number * 10 + static_cast<size_t>(c - '0')) : 0;
  }
  return occurrences(format, "%") * argument_bytes + widths * (argument_bytes / 16);
}

}  // namespace

size_t bytes_within(Arguments values, size_t enough) {
  size_t bytes = 0;
  for (const Value& value : values) count_bytes(value, 0, enough, bytes);
  return bytes;
}

size_t growth_of(const Function& function, Arguments in, size_t enough) {
  const std::string_view name = function.name;
  const auto text = [&](size_t index) -> std::string_view { return in[index].as_text(); };
  if (name == "Replace") return occurrences(text(0), text(1)) * text(2).size();
  if (name == "replace") return occurrences(text(2), text(0)) * text(1).size();
  if (name.contains("egexReplaceAll")) return (text(1).size() + 1) * text(2).size();
  if (name == "wrapWith") return text(2).size() * text(1).size();
  if (name == "join") return in[1].is_list() ? in[1].as_list().size() * text(0).size() : 0;
  if (name == "indent" || name == "nindent") {
    const int64_t blanks = std::clamp<int64_t>(in[0].as_integer().value, 0, 1 << 20);
    return occurrences(text(1), "\n") * static_cast<size_t>(blanks);
  }
  if (name == "printf" && !in.empty() && in[0].is_text())
    return growth_of_format(text(0), bytes_within(in.subspan(1), enough));
  return 0;
}

}  // namespace alloy::go_template
