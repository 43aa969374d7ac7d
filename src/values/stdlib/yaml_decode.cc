#include "values/stdlib/yaml_decode.h"

#include <map>
#include <memory>
#include <vector>

#include <fmt/format.h>

#include "base/text.h"
#include "text/yaml.h"
#include "values/capsule.h"
#include "values/stdlib/format.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::stdlib {
namespace {

// A mapping of which not all keys are strings. It can be passed on, but not looked into.
class OpaqueMapping final : public Capsule {
 public:
  std::string_view type_name() const override { return "map[interface {}]interface {}"; }
};

Result<Value> value_of_node(const YamlNode& node);

Result<Value> value_of_key(const YamlMember& member) {
  if (member.complex_key == nullptr) return resolve_yaml_scalar(member.key_tag, member.key);
  TRY(const Value key, value_of_node(*member.complex_key));
  if (key.is_null() || key.is_capsule()) return key;
  EvaluationBudget for_message({.bytes = 1 << 20});
  return fail("yaml: invalid map key: " + format("%#v", std::span(&key, 1), for_message),
              ErrorKind::invalid);
}

Result<Value> value_of_map(const YamlNode& map) {
  std::map<std::string, size_t> lines;
  std::vector<Object::Member> members;
  bool has_other_keys = false;
  for (const YamlMember& member : map.members) {
    TRY(const Value key, value_of_key(member));
    TRY(Value value, value_of_node(member.value));
    if (!key.is_string()) {
      has_other_keys = true;
      continue;
    }
    const auto [earlier, is_new] = lines.try_emplace(key.as_string(), member.line);
    if (!is_new) {
      return fail(fmt::format("yaml: unmarshal errors:\n  line {}: mapping key {} already defined "
                              "at line {}",
                              member.line, quote(key.as_string()), earlier->second),
                  ErrorKind::invalid);
    }
    members.push_back({key.as_string(), std::move(value)});
  }
  if (has_other_keys) return Value::capsule(std::make_shared<const OpaqueMapping>());
  return Value::object(Object::sorted(std::move(members)));
}

Result<Value> value_of_node(const YamlNode& node) {
  if (node.is_map()) return value_of_map(node);
  if (!node.is_list()) return resolve_yaml_scalar(node.tag, node.text);
  std::vector<Value> elements;
  elements.reserve(node.items.size());
  for (const YamlNode& item : node.items) {
    TRY(Value element, value_of_node(item));
    elements.push_back(std::move(element));
  }
  return Value::array(std::move(elements));
}

}  // namespace

Result<Value> decode_yaml(const std::string& text) {
  TRY(const YamlNode root, parse_yaml_strictly(text));
  return value_of_node(root);
}

}  // namespace alloy::stdlib
