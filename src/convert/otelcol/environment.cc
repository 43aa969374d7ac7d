#include "convert/otelcol/environment.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "syntax/literal.h"

namespace alloy::convert::otelcol {
namespace {

// Characters for private use, which no text of a configuration has.
constexpr std::string_view variable_begin = "\ue000";
constexpr std::string_view otherwise_begin = "\ue001";
constexpr std::string_view variable_end = "\ue002";

Result<std::string> mark(std::string_view reference) {
  std::string_view name = reference;
  if (const size_t colon = reference.find(':');
      colon != std::string_view::npos && !reference.substr(colon).starts_with(":-")) {
    const std::string_view scheme = reference.substr(0, colon);
    if (scheme != "env")
      return fail(fmt::format("scheme {} is not supported for uri {}", quote(scheme),
                              quote(hide_url_secrets(std::string(reference)))),
                  ErrorKind::invalid);
    name = reference.substr(colon + 1);
  }
  const size_t otherwise = name.find(":-");
  std::string marked(variable_begin);
  marked += name.substr(0, otherwise);
  if (otherwise != std::string_view::npos)
    marked.append(otherwise_begin).append(name.substr(otherwise + 2));
  return marked.append(variable_end);
}

Result<std::string> mark_text(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = text.substr(at);
    if (rest.starts_with("$$")) {
      out += '$';
      ++at;
      continue;
    }
    const size_t end =
        rest.starts_with("${") ? closing_brace(text, at + 2) : std::string_view::npos;
    if (end == std::string_view::npos) {
      out += text[at];
      continue;
    }
    TRY(const std::string marked, mark(text.substr(at + 2, end - at - 2)));
    out += marked;
    at = end;
  }
  return out;
}

struct MarkedVariable {
  size_t begin = 0;
  size_t end = 0;
  std::string_view name;
  std::optional<std::string_view> otherwise;
};

std::vector<MarkedVariable> variables_in(std::string_view text) {
  std::vector<MarkedVariable> variables;
  for (size_t begin = text.find(variable_begin); begin != std::string_view::npos;
       begin = text.find(variable_begin, variables.back().end)) {
    // A variable's end marker is missing if the source text itself contained the begin marker.
    const size_t end = std::min(text.find(variable_end, begin), text.size());
    const std::string_view inside = text.substr(0, end).substr(begin + variable_begin.size());
    const size_t otherwise = inside.find(otherwise_begin);
    variables.push_back({begin, std::min(end + variable_end.size(), text.size()),
                         inside.substr(0, otherwise), std::nullopt});
    if (otherwise != std::string_view::npos)
      variables.back().otherwise = inside.substr(otherwise + otherwise_begin.size());
  }
  return variables;
}

// Converts a text with marked variables to an expression.
std::string text_expression(std::string_view text) {
  std::vector<std::string> parts;
  size_t done = 0;
  for (const auto& [begin, end, name, otherwise] : variables_in(text)) {
    if (begin > done) parts.push_back(quote(text.substr(done, begin - done)));
    parts.push_back(
        fmt::format("coalesce(sys.env({}), {})", quote(name), quote(otherwise.value_or(""))));
    done = end;
  }
  if (done < text.size()) parts.push_back(quote(text.substr(done)));
  return fmt::format("{}", fmt::join(parts, " + "));
}

// Returns the position of the quotation mark that ends the literal at `begin`.
size_t end_of_literal(std::string_view text, size_t begin) {
  size_t at = begin + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return at;
}

}  // namespace

size_t closing_brace(std::string_view text, size_t begin) {
  // Without a limit, each of many opening braces would be followed to the end of the text.
  constexpr int depth_max = 100;
  int depth = 1;
  for (size_t at = begin; at < text.size() && depth <= depth_max; ++at) {
    if (text[at] == '{') ++depth;
    if (text[at] == '}' && --depth == 0) return at;
  }
  return std::string_view::npos;
}

Result<> check_unmarked(std::string_view text) {
  if (!has_variable(text)) return {};
  return fail("the character U+E000 is reserved", ErrorKind::invalid);
}

Result<> mark_variables(YamlNode& node) {
  TRY(check_unmarked(node.text));
  if (node.text.contains('$')) {
    TRY(node.text, mark_text(node.text));
  }
  for (YamlNode& item : node.items) TRY(mark_variables(item));
  for (YamlMember& member : node.members) {
    TRY(check_unmarked(member.key));
    TRY(mark_variables(member.value));
  }
  return {};
}

bool has_variable(std::string_view text) { return text.contains(variable_begin); }

std::string marked_variable(std::string_view name) {
  return std::string(variable_begin).append(name).append(variable_end);
}

void add_hollow_lines(const YamlNode& marked, HollowLines& lines) {
  for (const YamlNode& item : marked.items) add_hollow_lines(item, lines);
  for (const YamlMember& member : marked.members) add_hollow_lines(member.value, lines);
  std::vector<ReferencePlace> places;
  for (const auto& [begin, end, name, otherwise] : variables_in(marked.text)) {
    const char* const value = std::getenv(std::string(name).c_str());
    const bool is_empty =
        (value == nullptr || trim(value).empty()) && otherwise.value_or("").empty();
    if (!is_empty || !otherwise) places.push_back({std::string(name), begin, end, is_empty});
  }
  add_hollow_lines(marked.text, places, lines);
}

std::string variable_expression(std::string_view text, ValueType type) {
  const std::string expression = text_expression(text);
  const bool is_text = type != ValueType::number && type != ValueType::boolean;
  return is_text ? expression : fmt::format("encoding.from_json({})", expression);
}

std::string with_variables(std::string_view configuration) {
  std::string out;
  for (size_t at = 0; at < configuration.size(); ++at) {
    if (configuration[at] == '`') {
      const size_t end = std::min(configuration.find('`', at + 1), configuration.size() - 1);
      out += configuration.substr(at, end + 1 - at);
      at = end;
      continue;
    }
    if (configuration[at] != '"') {
      out += configuration[at];
      continue;
    }
    const size_t end = end_of_literal(configuration, at);
    const std::string_view literal = configuration.substr(at, end + 1 - at);
    const auto text = syntax::unquote(literal);
    out += text && has_variable(*text) ? text_expression(*text) : std::string(literal);
    at = end;
  }
  return out;
}

}  // namespace alloy::convert::otelcol
