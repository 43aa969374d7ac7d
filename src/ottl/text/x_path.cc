#include "ottl/text/x_path.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "base/memory/memory_ceiling.h"
#include "base/text.h"
#include "signals/otlp/request_budget.h"

namespace alloy::ottl {
namespace {

// pugixml can't be interrupted, so the cost is estimated before. It keeps a node for each step.
constexpr double x_path_steps_max = 20e6;
constexpr size_t x_path_bytes_max = 64 << 10;

bool is_of_xml_name(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) || std::string_view("_-.:").contains(c) ||
         static_cast<unsigned char>(c) >= 0x80;
}

// Returns the path with the content of its literals overwritten, so that it can be searched.
std::string without_literals(std::string_view path) {
  std::string plain(path);
  char quote = '\0';
  for (char& c : plain) {
    if (quote != '\0' && c != quote) {
      c = '_';
    } else if (c == '"' || c == '\'') {
      quote = quote == '\0' ? c : '\0';
    }
  }
  return plain;
}

// Splits at the separators outside of literals and brackets. An unmatched closing bracket ends the
// last part.
std::vector<std::string_view> split_path(std::string_view path, char separator) {
  const std::string plain = without_literals(path);
  std::vector<std::string_view> parts;
  size_t begin = 0;
  size_t at = 0;
  for (int depth = 0; at < plain.size(); ++at) {
    if (plain[at] == '(' || plain[at] == '[') ++depth;
    if ((plain[at] == ')' || plain[at] == ']') && --depth < 0) break;
    if (plain[at] != separator || depth > 0) continue;
    parts.push_back(path.substr(begin, at - begin));
    begin = at + 1;
  }
  parts.push_back(path.substr(begin, at - begin));
  return parts;
}

// Replaces the calls of a function by an expression, in which {0} and {1} are the arguments.
Result<std::string> replace_calls(std::string path, std::string_view call, size_t arity,
                                  std::string_view expression) {
  for (size_t at = 0; (at = without_literals(path).rfind(call)) != std::string::npos;) {
    const size_t begin = at + call.size();
    const auto arguments = split_path(std::string_view(path).substr(begin), ',');
    const auto end = static_cast<size_t>(arguments.back().end() - path.data());
    if (arguments.size() != arity || end == path.size()) {
      return fail(fmt::format("invalid xpath: {}) takes {} arguments", call, arity));
    }
    const std::string replacement =
        fmt::format(fmt::runtime(expression), arguments.front(), arguments.back());
    path.replace(at, end + 1 - at, replacement);
    if (path.size() > x_path_bytes_max) return fail("invalid xpath: it is too long");
  }
  return path;
}

// Tells whether a path that follows this text begins at the root, rather than going on.
bool begins_at_root(std::string_view before) {
  const std::string_view trimmed = trim(before);
  if (trimmed.empty() || std::string_view("[(,|=<>+").contains(trimmed.back())) return true;
  // Operators such as `and` and `-` have a blank behind them, names in a path hardly ever.
  return before.ends_with(' ');
}

// Returns which nodes the step at the beginning of `rest` can reach from one node.
std::optional<XPath::Reach> reach_of(std::string_view before, std::string_view rest,
                                     size_t predicates) {
  using enum XPath::Reach;
  if (rest[0] == '/' && begins_at_root(before)) {
    return predicates > 0 ? std::optional(all) : std::nullopt;
  }
  if (rest.starts_with("//")) return depth;
  if (!before.empty() && is_of_xml_name(before.back())) return std::nullopt;
  if (rest.starts_with("..") && predicates > 0 && !rest.starts_with("../@")) return siblings;
  const std::string_view name(rest.begin(), std::ranges::find_if(rest, [](char c) {
                                return c == ':' || !is_of_xml_name(c);
                              }));
  if (name.empty() || !trim(rest.substr(name.size())).starts_with("::")) return std::nullopt;
  if (name == "following" || name == "preceding") return all;
  if (name.ends_with("-sibling") || (name == "parent" && predicates > 0)) return siblings;
  if (name.starts_with("descendant") || name.starts_with("ancestor")) return depth;
  return std::nullopt;
}

// Returns the farthest reach of the steps outside of predicates, then of those in predicates, then
// of those in their predicates, and so on. The costs of steps add up, those of levels multiply.
std::vector<XPath::Reach> reaches_of(std::string_view path) {
  const std::string plain = without_literals(path);
  const std::string_view text = plain;
  std::vector<XPath::Reach> reaches(1);
  size_t predicates = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '[' && ++predicates == reaches.size()) reaches.emplace_back();
    if (text[at] == ']') --predicates;
    if (const auto reach = reach_of(text.substr(0, at), text.substr(at), predicates)) {
      reaches[predicates] = std::max(reaches[predicates], *reach);
    }
  }
  return reaches;
}

// Grafana Alloy passes over the indentation between nodes.
bool is_indentation(pugi::xml_node node) {
  return node.type() == pugi::node_pcdata && !node.previous_sibling().empty() &&
         trim(node.value()).empty();
}

}  // namespace

Result<XPath> XPath::parse(std::string_view text) {
  if (text.contains('\0')) return fail("invalid xpath: it contains a zero byte");
  TRY(std::string path,
      replace_calls(std::string(text), "ends-with(", 2,
                    "(substring({0}, string-length({0}) - string-length({1}) + 1) = string({1}))"));
  TRY(path,
      replace_calls(std::move(path), "lower-case(", 1,
                    "translate({0}, 'ABCDEFGHIJKLMNOPQRSTUVWXYZ', 'abcdefghijklmnopqrstuvwxyz')"));
  XPath parsed;
  try {
    if (pugi::xpath_query(path.c_str()).return_type() != pugi::xpath_type_node_set) return parsed;
    for (const std::string_view part : split_path(path, '|')) {
      parsed.alternatives_.push_back({.query = pugi::xpath_query(std::string(part).c_str()),
                                      .reaches = reaches_of(part),
                                      .predicate_cost = PredicateCost(without_literals(part))});
    }
  } catch (const pugi::xpath_exception& exception) {
    return fail(fmt::format("invalid xpath: {} in {}", exception.what(), quote(text)));
  }
  return parsed;
}

Result<std::vector<pugi::xpath_node>> XPath::find(const pugi::xml_document& document,
                                                  const XmlShape& shape) const {
  std::vector<pugi::xpath_node> found;
  XmlParts known;
  for (const auto& [query, reaches, predicate_cost] : alternatives_) {
    const size_t sizes[] = {1, shape.depth, shape.children_max, shape.nodes};
    double others = 1;
    for (const Reach reach : reaches) others *= static_cast<double>(sizes[static_cast<int>(reach)]);
    if ((others > 1 && others * static_cast<double>(shape.nodes) > x_path_steps_max) ||
        predicate_cost.steps_in(document) > x_path_steps_max) {
      return fail(fmt::format("{} nodes of XML are too many for this xpath", shape.nodes));
    }
    // The estimate is far too high for most documents, so only the real memory can be limited.
    const auto matches = under_ceiling(2 * otlp::RequestBudget::memory_base(), [&] {
      pugi::xpath_node_set nodes = query.evaluate_node_set(document);
      nodes.sort();
      return nodes;
    });
    if (!matches) return fail(fmt::format("xpath: {}", matches.error().message()));
    for (const pugi::xpath_node& match : *matches) {
      // pugixml takes the version and the encoding in a declaration for attributes.
      if (match.parent().type() == pugi::node_declaration) continue;
      const void* part = match.attribute().internal_object();
      if (part == nullptr) part = match.node().internal_object();
      const bool is_new = alternatives_.size() == 1 || known.insert(part).second;
      if (is_new && !is_indentation(match.node())) found.push_back(match);
    }
  }
  return found;
}

}  // namespace alloy::ottl
