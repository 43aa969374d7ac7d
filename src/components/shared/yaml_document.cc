#include "components/shared/yaml_document.h"

#include <charconv>

#include <fmt/format.h>

#include "text/number_text.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy {
namespace {

std::optional<Value> scalar_value(const YamlNode& node) {
  if (!node.is_scalar()) return std::nullopt;
  auto value = stdlib::resolve_yaml_scalar(node.tag, node.text);
  if (!value) return std::nullopt;
  return *std::move(value);
}

}  // namespace

void YamlErrors::add(size_t line, std::string_view message) {
  messages_.push_back(fmt::format("  line {}: {}", line, message));
}

void YamlErrors::warn(size_t line, std::string_view message) {
  warnings_.push_back(fmt::format("line {}: {}", line, message));
}

void YamlErrors::refuse(std::string message) {
  if (!refused_) refused_ = std::move(message);
}

Result<> YamlErrors::result() const {
  if (refused_) return fail(*refused_, ErrorKind::invalid);
  if (messages_.empty()) return {};
  std::string all = "yaml: unmarshal errors:";
  for (const std::string& message : messages_) all += "\n" + message;
  return fail(std::move(all), ErrorKind::invalid);
}

void refuse_type(const YamlNode& node, YamlErrors& errors, std::string_view type) {
  errors.add(node.line,
             fmt::format("cannot unmarshal {} into {}", stdlib::describe_yaml(node), type));
}

void read_yaml(const YamlNode& node, YamlErrors& errors, std::string& out) {
  if (node.is_null()) return;
  if (!node.is_scalar()) return refuse_type(node, errors, "string");
  out = node.text;
}

void read_yaml(const YamlNode& node, YamlErrors& errors, bool& out) {
  if (node.is_null()) return;
  const auto value = node.boolean();
  if (!value) return refuse_type(node, errors, "bool");
  out = *value;
}

void read_yaml(const YamlNode& node, YamlErrors& errors, int64_t& out) {
  if (node.is_null()) return;
  const auto value = scalar_value(node);
  if (!value || !value->is_number()) return refuse_type(node, errors, "int");
  int64_t number = 0;
  const char* end = node.text.data() + node.text.size();
  if (const auto read = std::from_chars(node.text.data(), end, number);
      read.ec != std::errc() || read.ptr != end)
    return refuse_type(node, errors, "int");
  out = number;
}

void read_yaml(const YamlNode& node, YamlErrors& errors, double& out) {
  if (node.is_null()) return;
  const auto value = scalar_value(node);
  const auto number = value && value->is_number() ? parse_double(node.text) : std::nullopt;
  if (!number) return refuse_type(node, errors, "float64");
  out = *number;
}

void read_yaml(const YamlNode& node, YamlErrors& errors, Duration& out) {
  if (node.is_null()) return;
  const auto duration = node.is_scalar()
                            ? parse_duration(node.text)
                            : Result<Duration>(fail("not a scalar", ErrorKind::invalid));
  if (duration) {
    out = *duration;
    return;
  }
  int64_t nanoseconds = 0;
  const char* end = node.text.data() + node.text.size();
  if (const auto read = std::from_chars(node.text.data(), end, nanoseconds);
      node.text.empty() || read.ec != std::errc() || read.ptr != end)
    return refuse_type(node, errors, "time.Duration");
  out = Duration(nanoseconds);
}

YamlMapping::YamlMapping(const YamlNode& node, std::string_view type, YamlErrors& errors)
    : node_(node), type_(type), errors_(errors) {
  if (node.is_list() || node.is_scalar()) refuse_type(node, errors, type);
  if (const YamlMember* repeated = node.find_repeated())
    errors.add(repeated->line, fmt::format("field {} already set in type {}", repeated->key, type));
}

const YamlNode* YamlMapping::find(std::string_view key) {
  known_.insert(key);
  return node_.find(key);
}

void YamlMapping::refuse_others() {
  for (const YamlMember& member : node_.members)
    if (!known_.contains(member.key))
      errors_.add(member.line, stdlib::describe_unknown_key(member.key, type_));
}

}  // namespace alloy
