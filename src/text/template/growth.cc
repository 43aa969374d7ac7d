#include "text/template/growth.h"

#include <algorithm>

#include "text/count_matches.h"

namespace alloy::go_template {
namespace {

// Depth costs the stack of whoever walks a value, and indentation when it is printed.
constexpr size_t nesting_max = 100;
constexpr size_t bytes_of_a_value = 16;

void count(const Value& value, size_t depth, size_t enough, Extent& extent) {
  constexpr size_t depth_max = 2000;
  if (depth > depth_max) extent.bytes = enough + 1;
  if (extent.bytes > enough) return;
  ++extent.values;
  extent.levels += depth;
  extent.depth = std::max(extent.depth, depth);
  extent.bytes += bytes_of_a_value + (value.is_text() ? value.as_text().size() : 0);
  if (value.is_list()) {
    for (const Value& element : value.as_list()) count(element, depth + 1, enough, extent);
  } else if (value.is_map()) {
    const Value whole = value.whole();
    for (const auto& [name, member] : whole.as_map()) {
      extent.bytes += name.size();
      count(member, depth + 1, enough, extent);
    }
  }
}

// A width applies to each element of a list, and one argument can be printed again and again.
size_t growth_of_format(std::string_view format, Arguments arguments, size_t enough) {
  constexpr size_t width_max = 1'000'000;
  size_t given_width = 0;
  for (const Value& value : arguments) {
    const auto number = static_cast<size_t>(value.is_integer() ? value.as_integer().value : 0);
    if (const size_t width = std::min(number, 0 - number); width <= width_max)
      given_width = std::max(given_width, width);
  }
  size_t widths = 0;
  size_t number = 0;
  for (const char c : format) {
    const bool is_digit = c >= '0' && c <= '9';
    widths += c == '*' ? given_width : is_digit ? 0 : number;
    number = is_digit ? std::min(width_max, number * 10 + static_cast<size_t>(c - '0')) : 0;
  }
  const Extent extent = extent_of(arguments, enough);
  const size_t uses = format.contains('[') ? count_matches(format, "%") : 1;
  return uses * extent.bytes + widths * extent.values;
}

}  // namespace

Extent extent_of(Arguments values, size_t enough) {
  Extent extent;
  for (const Value& value : values) count(value, 0, enough, extent);
  return extent;
}

size_t bytes_within(Arguments values, size_t enough) {
  const Extent extent = extent_of(values, enough);
  return extent.depth > nesting_max ? enough + 1 : extent.bytes + extent.levels;
}

bool only_joins(const Function& function, Arguments values) {
  if (function.name != "print" && function.name != "cat" && function.name != "printf") return false;
  const auto is_plain = [](const Value& value) { return value.is_text() || value.is_integer(); };
  if (!std::ranges::all_of(values, is_plain)) return false;
  if (function.name != "printf" || values.empty() || !values[0].is_text()) return true;
  std::string_view format = values[0].as_text();
  for (size_t at = 0; (at = format.find('%')) != std::string_view::npos;) {
    if (format.find_first_of("sdv", at) != at + 1) return false;
    format.remove_prefix(at + 2);
  }
  return true;
}

size_t growth_of(const Function& function, Arguments in, size_t enough) {
  const std::string_view name = function.name;
  const auto text = [&](size_t index) -> std::string_view { return in[index].as_text(); };
  if (name == "Replace")
    return count_matches(text(0), text(1), in[3].as_integer().value) * text(2).size();
  if (name == "replace") return count_matches(text(2), text(0)) * text(1).size();
  if (name.contains("egexReplaceAll")) return growth_of_replacement(in);
  if (name == "wrapWith")
    return 2 * text(2).size() /
           static_cast<size_t>(std::max<int64_t>(in[0].as_integer().value, 2)) * text(1).size();
  if (name == "join") return in[1].is_list() ? in[1].as_list().size() * text(0).size() : 0;
  if (name == "indent" || name == "nindent") {
    const int64_t blanks = std::clamp<int64_t>(in[0].as_integer().value, 0, 1 << 20);
    return count_matches(text(1), "\n") * static_cast<size_t>(blanks);
  }
  // These functions compare each element with each argument, which costs as much as copying it.
  if ((name == "without" || name == "mustWithout") && in[0].is_list())
    return in[0].as_list().size() * (in.size() - 1) * bytes_of_a_value;
  if ((name == "pick" || name == "omit") && in[0].kind() == Kind::map)
    return in[0].as_map().size() * (in.size() - 1) * bytes_of_a_value;
  if (name == "printf" && !in.empty() && in[0].is_text())
    return growth_of_format(text(0), in.subspan(1), enough);
  return 0;
}

}  // namespace alloy::go_template
