#include "components/otelcol/receiver/httpcheck/validation.h"

#include <fmt/format.h>

#include "base/text.h"
#include "text/json_document.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_httpcheck {
namespace {

// The Collector takes GJSON's paths. We take those without wildcards, queries and modifiers.
Result<std::vector<std::string>> steps_of(const std::string& json_path) {
  std::string_view path = json_path;
  if (path.starts_with("$.")) path.remove_prefix(2);
  std::vector<std::string> steps(1);
  for (size_t i = 0; i < path.size(); ++i) {
    const bool is_length = path[i] == '#' && steps.back().empty() && i + 1 == path.size();
    if (path[i] == '.') {
      steps.emplace_back();
    } else if (path[i] == '\\' && i + 1 < path.size()) {
      steps.back() += path[++i];
    } else if (is_length || !std::string_view("*?#@|!()[]{}").contains(path[i])) {
      steps.back() += path[i];
    } else {
      return fail(fmt::format("json_path {}: only names and indexes with dots between them and a "
                              "final # are supported; a backslash makes {} part of a name",
                              quote(json_path), path[i]),
                  ErrorKind::invalid);
    }
  }
  return steps;
}

std::optional<JsonNode> child_of(JsonNode node, const std::string& step) {
  if (node.is_object()) {
    for (const auto& [name, member] : node.members())
      if (name == step) return member;
  } else if (node.is_array()) {
    const std::vector<JsonNode> elements = node.elements();
    const int64_t index = parse_integer(step).value_or(-1);
    if (index >= 0 && index < std::ssize(elements)) return elements[static_cast<size_t>(index)];
  }
  return std::nullopt;
}

std::optional<std::string> text_at(std::string_view body, const std::vector<std::string>& steps) {
  // Two bytes can make a value, which takes about fifty when it is parsed and listed.
  constexpr ptrdiff_t values_max = 3'000'000;
  if (std::ranges::count_if(body, [](char c) { return c == ',' || c == '['; }) > values_max)
    return std::nullopt;
  const auto document = JsonDocument::parse(body);
  if (!document) return std::nullopt;
  JsonNode node = document->root();
  for (const std::string& step : steps) {
    if (step == "#" && node.is_array()) return std::to_string(node.elements().size());
    const auto child = child_of(node, step);
    if (!child) return std::nullopt;
    node = *child;
  }
  return node.is_object() || node.is_array() ? node.minified() : node.scalar_text();
}

}  // namespace

Result<> Validation::validate() {
  if (*this == Validation()) return fail("a validation must expect something", ErrorKind::invalid);
  if (!equals.empty() && json_path.empty())
    return fail("equals needs a json_path", ErrorKind::invalid);
  TRY(steps, steps_of(json_path));
  if (regex.empty()) return {};
  TRY(expression, SearchExpression::create(regex));
  return {};
}

Verdicts judge_body(std::string_view body, std::span<const Validation> validations) {
  Verdicts verdicts;
  const auto count = [&](std::string_view type, bool has_passed) {
    ++(has_passed ? verdicts.passed : verdicts.failed)[type];
  };
  for (const Validation& each : validations) {
    if (!each.contains.empty()) count("contains", body.contains(each.contains));
    if (!each.not_contains.empty()) count("not_contains", !body.contains(each.not_contains));
    if (each.min_size) count("size", std::ssize(body) >= *each.min_size);
    if (each.max_size) count("size", std::ssize(body) <= *each.max_size);
    if (each.expression) count("regex", each.expression->matches(body));
    if (each.json_path.empty()) continue;
    const auto found = text_at(body, each.steps);
    count("json_path", found && (each.equals.empty() || *found == each.equals));
  }
  return verdicts;
}

}  // namespace alloy::otelcol::receiver_httpcheck
