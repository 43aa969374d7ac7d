#include "ottl/text/x_path.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

bool fits(const XmlNode& node, std::string_view test) {
  if (test == "node()") return true;
  if (test == "text()") return node.is_text();
  if (test == "comment()") return node.kind == XmlNode::Kind::comment;
  if (!node.is_element()) return false;
  return test == "*" || node.name == test || (!test.contains(':') && local_name(node.name) == test);
}

void add_attributes(XmlNode& node, std::string_view name, std::vector<XmlPlace>& found) {
  for (const auto& [key, value] : node.attributes) {
    if (name == "*" || key == name) found.push_back({&node, key});
  }
}

}  // namespace

std::string XmlPlace::text() const {
  if (attribute.empty()) return node->inner_text();
  for (const auto& [key, value] : node->attributes)
    if (key == attribute) return value;
  return {};
}

class XPath::Parser {
 public:
  explicit Parser(std::string_view text) : rest_(text) {}

  Result<std::vector<std::vector<Step>>> run() {
    std::vector<std::vector<Step>> alternatives;
    do {
      TRY(std::vector<Step> steps, path());
      alternatives.push_back(std::move(steps));
    } while (take("|"));
    if (!rest_.empty()) return error();
    return alternatives;
  }

 private:
  std::unexpected<Error> error() const {
    return fail(fmt::format("invalid xpath: unexpected {}", rest_.empty() ? "end" : quote(rest_)));
  }
  void skip_blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size())); }
  bool take(std::string_view expected) {
    skip_blanks();
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(expected.size());
    return true;
  }

  Result<std::vector<Step>> path() {
    std::vector<Step> steps;
    bool is_deep = take("//");
    if (!is_deep && take("/") && (rest_.empty() || rest_.starts_with('|'))) return steps;
    while (true) {
      TRY(Step step, this->step());
      step.is_deep = is_deep;
      steps.push_back(std::move(step));
      is_deep = take("//");
      if (!is_deep && !take("/")) return steps;
    }
  }

  // A name, @name or a test such as text().
  Result<std::string> test() {
    skip_blanks();
    size_t size = rest_.starts_with('@') ? 1 : 0;
    const size_t end = rest_.find_first_of(" /[]|=!'\"@", size);
    size = std::min(end, rest_.size());
    std::string name(rest_.substr(0, size));
    const bool is_test = name == "text()" || name == "comment()" || name == "node()";
    if (name.empty() || name == "@" || (name.contains('(') && !is_test)) return error();
    rest_.remove_prefix(size);
    return name;
  }

  Result<Step> step() {
    Step step;
    TRY(step.test, test());
    while (take("[")) {
      TRY(Predicate predicate, this->predicate());
      step.predicates.push_back(std::move(predicate));
      if (!take("]")) return error();
    }
    return step;
  }

  Result<Predicate> predicate() {
    Predicate predicate;
    if (take("last()")) {
      predicate.kind = Predicate::Kind::last;
      return predicate;
    }
    skip_blanks();
    const size_t digits = std::min(rest_.find_first_not_of("0123456789"), rest_.size());
    if (digits > 0) {
      const auto number = parse_integer(rest_.substr(0, digits));
      if (!number) return error();
      rest_.remove_prefix(digits);
      predicate.kind = Predicate::Kind::position;
      predicate.position = static_cast<size_t>(*number);
      return predicate;
    }
    TRY(predicate.name, test());
    const bool differs = take("!=");
    if (!differs && !take("=")) return predicate;
    predicate.kind = differs ? Predicate::Kind::differs : Predicate::Kind::equals;
    skip_blanks();
    const char mark = rest_.empty() ? '\0' : rest_[0];
    const size_t end = mark == '"' || mark == '\'' ? rest_.find(mark, 1) : std::string_view::npos;
    if (end == std::string_view::npos) return error();
    predicate.value = rest_.substr(1, end - 1);
    rest_.remove_prefix(end + 1);
    return predicate;
  }

  std::string_view rest_;
};

Result<XPath> XPath::parse(std::string_view text) {
  XPath path;
  TRY(path.alternatives_, Parser(text).run());
  return path;
}

void XPath::add_matches(const XmlPlace& from, const Step& step, std::vector<XmlPlace>& found) {
  if (!from.attribute.empty()) return;
  XmlNode& node = *from.node;
  std::vector<XmlPlace> matches;
  if (step.test.starts_with('@')) {
    add_attributes(node, std::string_view(step.test).substr(1), matches);
  } else if (step.test == ".") {
    matches.push_back(from);
  } else if (step.test == "..") {
    if (node.parent) matches.push_back({node.parent, {}});
  } else {
    for (const auto& child : node.children) {
      if (fits(*child, step.test)) matches.push_back({child.get(), {}});
    }
  }
  for (const Predicate& predicate : step.predicates) {
    std::vector<XmlPlace> kept;
    for (size_t i = 0; i < matches.size(); ++i) {
      if (holds(predicate, matches[i], i + 1, matches.size())) kept.push_back(matches[i]);
    }
    matches = std::move(kept);
  }
  for (const XmlPlace& match : matches) {
    if (std::ranges::find(found, match) == found.end()) found.push_back(match);
  }
  if (!step.is_deep) return;
  for (const auto& child : node.children) {
    if (child->is_element()) add_matches({child.get(), {}}, step, found);
  }
}

bool XPath::holds(const Predicate& predicate, const XmlPlace& place, size_t position,
                  size_t count) {
  if (predicate.kind == Predicate::Kind::position) return position == predicate.position;
  if (predicate.kind == Predicate::Kind::last) return position == count;
  std::vector<XmlPlace> found;
  add_matches(place, {.is_deep = false, .test = predicate.name, .predicates = {}}, found);
  if (predicate.kind == Predicate::Kind::exists) return !found.empty();
  return std::ranges::any_of(found, [&](const XmlPlace& each) {
    return (each.text() == predicate.value) == (predicate.kind == Predicate::Kind::equals);
  });
}

std::vector<XmlPlace> XPath::find(XmlNode& document) const {
  std::vector<XmlPlace> all;
  for (const std::vector<Step>& steps : alternatives_) {
    std::vector<XmlPlace> places = {{&document, {}}};
    for (const Step& step : steps) {
      std::vector<XmlPlace> next;
      for (const XmlPlace& place : places) add_matches(place, step, next);
      places = std::move(next);
    }
    for (const XmlPlace& place : places) {
      if (std::ranges::find(all, place) == all.end()) all.push_back(place);
    }
  }
  return all;
}

}  // namespace alloy::ottl
