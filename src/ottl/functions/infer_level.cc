#include "ottl/functions/infer_level.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"

namespace alloy::ottl {
namespace {

// The names that decide on the context.
struct Names {
  std::set<std::string_view> contexts;
  std::set<std::string_view> functions;
  std::set<std::string_view> enumerators;

  void add(const Node& tree) {
    for_each_node(tree, [this](const Node& node) {
      if (node.kind == Node::Kind::path && node.names[0] != "otelcol") {
        // The compiler reports a missing context.
        if (node.names.size() > 1) contexts.insert(node.names[0]);
      } else if (node.kind == Node::Kind::call) {
        functions.insert(node.text);
      } else if (node.kind == Node::Kind::symbol) {
        enumerators.insert(node.text);
      }
    });
  }
};

bool is_known_anywhere(std::string_view function, Dialect dialect) {
  for (int i = 0; i < level_count; ++i) {
    if (find_function(function, static_cast<Level>(i), dialect) != nullptr) return true;
  }
  return false;
}

// Returns a name that the context doesn't have, or an empty text. The compiler reports names that
// no context has.
std::string missing_in(Level level, const Names& names, Dialect dialect) {
  for (const std::string_view function : names.functions) {
    if (find_function(function, level, dialect) == nullptr &&
        is_known_anywhere(function, dialect)) {
      return fmt::format("inferred context {} does not support the function {}",
                         quote(name_of(level)), quote(function));
    }
  }
  for (const std::string_view name : names.enumerators) {
    const bool is_function = is_known_anywhere(name, dialect);
    if (!is_function && !enumerator(level, name)) {
      return fmt::format("inferred context {} does not support the enum symbol {}",
                         quote(name_of(level)), quote(name));
    }
  }
  return {};
}

}  // namespace

Result<Level> infer_level(const Source& source, const std::vector<Statement>& statements,
                          const std::vector<Node>& conditions) {
  Names names;
  for (const Statement& statement : statements) {
    names.add(statement.editor);
    if (statement.has_condition) names.add(statement.condition);
  }
  for (const Node& condition : conditions) names.add(condition);

  const std::span<const Level> levels = levels_of(source.signal);
  const std::string valid = [&] {
    std::vector<std::string> quoted;
    for (const Level level : levels) quoted.push_back(quote(name_of(level)));
    return fmt::format("{}", fmt::join(quoted, " "));
  }();
  size_t innermost = levels.size();
  for (const std::string_view context : names.contexts) {
    const auto level = level_named(context);
    const auto found = level ? std::ranges::find(levels, *level) : levels.end();
    if (found == levels.end()) {
      return fail(
          fmt::format("unable to infer a valid context ([{}]): inferred context {} is not a "
                      "valid candidate",
                      valid, quote(context)));
    }
    const auto place = static_cast<size_t>(found - levels.begin());
    innermost = innermost == levels.size() ? place : std::max(innermost, place);
  }
  if (innermost == levels.size()) {
    return fail(fmt::format(
        "unable to infer the context: a path's first segment must be one of [{}]", valid));
  }
  std::string missing;
  for (size_t place = innermost; place < levels.size(); ++place) {
    std::string lacks = missing_in(levels[place], names, source.dialect);
    if (lacks.empty()) return levels[place];
    if (missing.empty()) missing = std::move(lacks);
  }
  return fail(fmt::format("unable to infer a valid context ([{}]): {}", valid, missing));
}

}  // namespace alloy::ottl
