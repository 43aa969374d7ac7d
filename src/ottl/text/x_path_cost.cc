#include "ottl/text/x_path_cost.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "text/go_strings.h"

namespace alloy::ottl {
namespace {

constexpr double text_bytes_per_step = 64;
// Passing an attribute takes much less time than keeping a node.
constexpr double attributes_per_step = 16;

constexpr std::string_view path_delimiters = " \t\r\n[](),|=!<>+";

// Tells whether an operand of a comparison may stand for many nodes.
bool is_path_of_elements(std::string_view operand) {
  return !operand.empty() && !ascii::is_digit(operand.front()) && operand != "." &&
         !std::string_view("\"'@-").contains(operand.front());
}

bool reads_attributes_above(std::string_view predicate) {
  const auto has = [&](std::string_view text) { return predicate.contains(text); };
  const bool climbs = has("..") || has("parent::") || has("ancestor");
  return (climbs && has("@")) || has("lang(") || has("namespace-uri(");
}

// Tells whether the path between these texts only has to exist, or is only counted or named.
bool needs_no_text(std::string_view before, std::string_view after) {
  if (after.find_first_of("=!<>") == 0) return false;
  // Skip the other paths of a union, and grouping parentheses, which don't affect the answer.
  while (before.ends_with('|')) {
    before = trim(before, " \t\r\n|");
    before = trim(before.substr(0, before.find_last_of(path_delimiters) + 1));
  }
  before = trim(before, " \t\r\n(");
  const std::string_view word = before.substr(before.find_last_of(path_delimiters) + 1);
  constexpr std::string_view functions[] = {"not", "count", "name", "local-name", "boolean"};
  if (contains(functions, word)) return true;
  const bool is_group_compared =
      after.find_first_of(")|") == 0 && after.find_first_of("=<>") != after.npos;
  return (before.empty() || word == "and" || word == "or") && !is_group_compared;
}

// Returns the paths that follow a step, unless the text of their elements isn't needed.
std::vector<std::string_view> paths_read_as_text(std::string_view predicate,
                                                 std::string_view step) {
  std::vector<std::string_view> paths;
  for (size_t at = 0; (at = predicate.find(step, at)) != predicate.npos;) {
    const std::string_view rest = predicate.substr(at + step.size());
    const std::string_view path = rest.substr(0, rest.find_first_of(path_delimiters));
    if (!path.contains('@') &&
        !needs_no_text(trim(predicate.substr(0, at)), trim(rest.substr(path.size()))))
      paths.push_back(path);
    at += step.size() + path.size();
  }
  return paths;
}

std::string_view first_step(std::string_view path) { return path.substr(0, path.find('/')); }
std::string_view last_step(std::string_view path) { return path.substr(path.rfind('/') + 1); }

bool is_among(const PredicateCost::Names& names, pugi::xml_node node) {
  return names.contains(node.name()) || names.contains("*");
}

}  // namespace

PredicateCost::PredicateCost(std::string_view path) {
  // Each predicate is looked at without those inside it, which would hide its operands.
  std::vector<std::string> open(1);
  size_t begin = 0;
  for (size_t at = 0; at < path.size(); ++at) {
    if (path[at] == '[') {
      if (open.size() == 1) begin = at;
      open.emplace_back();
    } else if (path[at] == ']' && open.size() > 1) {
      add_predicate(open.back());
      open.pop_back();
      if (open.size() == 1)
        reads_attributes_above_ |= reads_attributes_above(path.substr(begin, at - begin));
    } else {
      open.back() += path[at];
    }
  }
}

void PredicateCost::add_predicate(std::string_view written) {
  // Other spellings of a step cost the same, and the name or number of a parent needs no text.
  constexpr std::pair<std::string_view, std::string_view> spellings[] = {
      {"/text()", ""},          {"child::", ""},        {"parent::*", ".."},
      {"parent::node()", ".."}, {"name(..)", "name()"}, {"count(..)", "1"}};
  std::string plain(written);
  for (const auto& [spelling, usual] : spellings) plain = replace_text(plain, spelling, usual, -1);
  const std::string_view predicate = plain;
  for (size_t at = 0; (at = predicate.find("..", at)) != predicate.npos; at += 2)
    reads_text_above_ |= !predicate.substr(at).starts_with("../");
  for (const std::string_view path : paths_read_as_text(predicate, "../")) {
    if (path.starts_with("../"))
      read_relatives_.emplace(last_step(path));
    else
      read_siblings_.emplace(first_step(path));
  }
  for (const std::string_view axis : {"parent::", "ancestor::", "ancestor-or-self::"})
    for (const std::string_view path : paths_read_as_text(predicate, axis))
      (path.contains('/') ? read_relatives_ : read_ancestors_).emplace(last_step(path));
  for (size_t at = 0; (at = predicate.find_first_of("=<>", at)) != predicate.npos; ++at) {
    std::string_view left = trim(predicate.substr(0, at), " \t\r\n!");
    left.remove_prefix(left.find_last_of(path_delimiters) + 1);
    const std::string_view rest = trim(predicate.substr(at + 1), " \t\r\n=");
    const std::string_view right = rest.substr(0, rest.find_first_of(path_delimiters));
    if (!is_path_of_elements(left) || !is_path_of_elements(right) ||
        rest.substr(right.size()).starts_with('('))
      continue;
    for (const std::string_view operand : {left, right})
      for (const std::string_view name : split(operand, '/'))
        if (!name.empty()) compared_names_.emplace(name);
  }
}

double PredicateCost::steps_in(const pugi::xml_document& document) const {
  double steps = 0;
  if (reads_attributes_above_ || reads_text_above_ || !compared_names_.empty() ||
      !read_siblings_.empty() || !read_ancestors_.empty() || !read_relatives_.empty())
    measure(document, 0, steps);
  return steps;
}

// Documents have a limit of depth, so the recursion has one too.
PredicateCost::Subtree PredicateCost::measure(pugi::xml_node node, double attributes_above,
                                              double& steps) const {
  if (reads_attributes_above_) steps += attributes_above / attributes_per_step;
  attributes_above +=
      static_cast<double>(std::distance(node.attributes_begin(), node.attributes_end()));
  Subtree own{.text_bytes = static_cast<double>(std::strlen(node.value()))};
  double children = 0;
  double read_child_bytes = 0;
  for (const pugi::xml_node child : node.children()) {
    const Subtree below = measure(child, attributes_above, steps);
    ++children;
    own.nodes += below.nodes;
    own.text_bytes += below.text_bytes;
    own.relative_bytes = std::max(own.relative_bytes, below.relative_bytes);
    if (is_among(compared_names_, child)) own.compared_nodes += 1 + below.compared_nodes;
    if (is_among(read_siblings_, child))
      read_child_bytes = std::max(read_child_bytes, below.text_bytes);
  }
  if (is_among(read_relatives_, node)) own.relative_bytes = own.text_bytes;
  if (node.type() == pugi::node_document)
    steps += own.nodes * own.relative_bytes / text_bytes_per_step;
  steps += children * (reads_text_above_ ? own.text_bytes : read_child_bytes) / text_bytes_per_step;
  if (is_among(read_ancestors_, node)) steps += own.nodes * own.text_bytes / text_bytes_per_step;
  // In the worst case, each side of a comparison has half of the nodes.
  steps += own.compared_nodes * own.compared_nodes / 4;
  return own;
}

}  // namespace alloy::ottl
