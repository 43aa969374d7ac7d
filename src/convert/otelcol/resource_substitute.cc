// Converts the Collector's `resource` processor to actions of otelcol.processor.attributes, or for
// Grafana Alloy to statements of otelcol.processor.transform.
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/substitutes.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert::otelcol {
namespace {

constexpr Outline resource_outlines[] = {
    {"", "resourceprocessor.Config", "attributes"},
    {"attributes/*", "attraction.ActionKeyValue",
     "key value pattern from_attribute from_context converted_type action", "default_value"},
};

// Converts one action. Its statement has a %q for each text with a variable, so that the value of
// the variable stays a text.
class ResourceAction {
 public:
  explicit ResourceAction(const YamlNode& action) : action_(action) {}

  // Returns the expressions of the statements. The error names what can't be converted.
  Result<std::vector<std::string>> statements() {
    const std::string name = ascii::lower(action_.text_of("action"));
    const bool has_key = !action_.text_of("key").empty();
    const bool has_pattern = action_.find("pattern") != nullptr;
    if (action_.find("from_context") != nullptr) return fail("from_context");
    if (name == "delete") {
      if (has_key) add("delete_key(resource.attributes, {})", text("key"));
      if (has_pattern) add("delete_matching_keys(resource.attributes, {})", text("pattern"));
    } else if (!has_key || (name == "hash" && has_pattern)) {
      return fail(fmt::format("action {} without a single key", quote(name)));
    } else if (name == "insert" || name == "update" || name == "upsert") {
      TRY(add_setting(name));
    } else if (name == "hash") {
      add("set({0}, SHA256(String({0}))) where {0} != nil", attribute("key"));
    } else if (name == "extract") {
      add("merge_maps(resource.attributes, ExtractPatterns({0}, {1}), \"upsert\") where "
          "IsString({0})",
          attribute("key"), text("pattern"));
    } else if (name == "convert") {
      TRY(add_conversion());
    } else {
      return fail(fmt::format("action {}", quote(name)));
    }
    return std::move(statements_);
  }

 private:
  Result<> add_setting(std::string_view name) {
    const std::string target = attribute("key");
    std::string condition;
    if (name != "upsert")
      condition = fmt::format(" where {} {} nil", target, name == "insert" ? "==" : "!=");
    const YamlNode* value = action_.find("value");
    if (value == nullptr && action_.find("from_attribute") == nullptr)
      return fail("action without a value");
    // OTTL's set() ignores nil, so a missing source attribute needs no condition.
    add("set({}, {}){}", target, value == nullptr ? attribute("from_attribute") : literal(*value),
        condition);
    return {};
  }

  Result<> add_conversion() {
    const std::string_view type = action_.text_of("converted_type");
    if (type != "int" && type != "double" && type != "string")
      return fail(fmt::format("converted_type {}", quote(type)));
    add("set({0}, {1}{2}({0})) where {0} != nil", attribute("key"), ascii::to_upper(type.front()),
        type.substr(1));
    return {};
  }

  std::string attribute(std::string_view key) {
    return fmt::format("resource.attributes[{}]", text(key));
  }

  std::string text(std::string_view key) { return quoted(action_.text_of(key)); }

  // A text with variables becomes a placeholder, which add() turns into an indexed format verb.
  std::string quoted(std::string_view text) {
    if (!has_variable(text)) return quote(text);
    variables_.push_back(variable_expression(text, ValueType::string));
    return fmt::format("{}[{}]q", hole, variables_.size());
  }

  std::string literal(const YamlNode& node) {
    if (node.is_null()) return "nil";
    std::vector<std::string> parts;
    for (const YamlNode& item : node.items) parts.push_back(literal(item));
    for (const YamlMember& member : node.members)
      parts.push_back(fmt::format("{}: {}", quote(member.key), literal(member.value)));
    if (node.is_list()) return fmt::format("[{}]", fmt::join(parts, ", "));
    if (node.is_map()) return fmt::format("{{{}}}", fmt::join(parts, ", "));
    const auto value = stdlib::resolve_yaml_scalar(node.tag, node.text);
    if (value && value->is_boolean()) return value->as_boolean() ? "true" : "false";
    if (!value || !value->is_number()) return quoted(node.text);
    const Number number = value->as_number();
    if (number.kind() != NumberKind::floating) return number.to_string();
    return fmt::format("{:#}", number.as_floating());
  }

  template <class... Parts>
  void add(fmt::format_string<Parts...> pattern, Parts&&... parts) {
    const std::string statement = fmt::format(pattern, std::forward<Parts>(parts)...);
    if (variables_.empty()) return statements_.push_back(as_literal(statement));
    std::string with_verbs;
    for (const char c : statement)
      with_verbs += c == '%' ? "%%" : std::string(1, c == hole ? '%' : c);
    statements_.push_back(fmt::format("string.format({}, {})", as_literal(with_verbs),
                                      fmt::join(std::exchange(variables_, {}), ", ")));
  }

  static std::string as_literal(const std::string& text) {
    return text.contains('`') ? quote(text) : fmt::format("`{}`", text);
  }

  static constexpr char hole = '\x01';  // A placeholder; quote() escapes this byte elsewhere.

  const YamlNode& action_;
  std::vector<std::string> variables_;
  std::vector<std::string> statements_;
};

// Accepts an action with too many or too few settings, unlike the Collector, since such files have
// worked here before. Returns whether the action does anything.
bool trim_action(const Substitution& s, YamlNode& action) {
  std::erase_if(action.members, [](const YamlMember& each) { return each.value.is_null(); });
  const std::string name = ascii::lower(action.text_of("action"));
  const bool sets = name == "insert" || name == "update" || name == "upsert";
  bool has_source = false;
  const auto keep_if = [&](std::string_view key, bool is_used) {
    if (is_used || action.find(key) == nullptr) return;
    s.diagnostics.add_ignored(fmt::format("{}: {} of this action", s.what, key), action.line);
    Settings(action).remove(key);
  };
  for (const char* source : {"value", "from_attribute", "from_context"}) {
    keep_if(source, sets && !has_source);
    has_source = has_source || action.find(source) != nullptr;
  }
  keep_if("pattern", !sets && name != "convert");
  keep_if("converted_type", name == "convert");
  if (sets) return has_source || action.find("default_value") != nullptr;
  return name != "delete" || !action.text_of("key").empty() || action.find("pattern") != nullptr;
}

}  // namespace

void build_resource_processor(const Substitution& s) {
  YamlNode node = s.settings;
  Settings settings(node);
  YamlNode actions{.kind = YamlNode::Kind::list};
  for (YamlNode action : s.reader.items(settings.find("attributes"), "attraction.ActionKeyValue")) {
    if (trim_action(s, action)) {
      actions.items.push_back(std::move(action));
    } else {
      s.diagnostics.add(Severity::warning,
                        s.what + ": this action lacks its value or key, and is left out",
                        action.line);
    }
  }
  settings.remove("attributes");
  settings.set("action", std::move(actions));
  settings.set("of_resource", text_node("true"));
  s.read(node);
}

void build_resource_statements(const Substitution& s) {
  s.check(resource_outlines);
  std::string list = "[\n";
  for (const YamlNode& action :
       s.reader.items(s.settings.find("attributes"), "attraction.ActionKeyValue")) {
    const auto statements = ResourceAction(action).statements();
    if (!statements) {
      s.refuse(statements.error().message(), action.line);
      continue;
    }
    for (const std::string& statement : *statements) list += statement + ",\n";
  }
  for (const std::string_view name : {"trace_statements", "metric_statements", "log_statements"}) {
    Draft& group = s.component.arguments.add(name);
    group.set("context", Value::string("resource"));
    group.set("statements", Expression{list + "]"});
  }
}

}  // namespace alloy::convert::otelcol
