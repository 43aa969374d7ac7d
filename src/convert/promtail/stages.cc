#include "convert/promtail/stages.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "schema/find_field.h"
#include "schema/member_access.h"

namespace alloy::convert::promtail {
namespace {

struct Context {
  const Schema& process;
  Diagnostics& diagnostics;
};

// Converts one stage. Returns false if the stage is left out because of an error.
using Convert = bool (*)(const YamlNode& config, const Context& context, Draft& stage);

struct Stage {
  std::string_view name;
  std::string_view ours = {};  // Our name for the stage, if it differs.
  Convert convert = nullptr;   // Set if the stage's fields differ from ours.
};

const Schema& stage_schema(const Context& context, std::string_view name) {
  const FoundField found = find_field(context.process, nullptr, fmt::format("stage.{}", name));
  return without_optional(*found.alternative->type).schema();
}

// Converts the settings that the schema knows, and warns about the others.
bool read_fields(const YamlNode& config, std::string_view stage, const Schema& schema,
                 const Context& context, Draft& into,
                 std::initializer_list<std::string_view> elsewhere = {}) {
  SourceReader reader;
  for (const YamlMember& member : config.members) {
    if (std::ranges::find(elsewhere, member.key) != elsewhere.end()) continue;
    const FoundField found = find_field(schema, nullptr, member.key);
    if (!found || found.field->kind != FieldKind::attribute) {
      context.diagnostics.add(
          Severity::warning,
          fmt::format("pipeline_stages.{} has no field {}, which is ignored", stage, member.key),
          member.line);
      continue;
    }
    into.set(found.field->name, reader.value(member.value, *found.field->type));
  }
  const auto right = reader.result();
  if (!right) {
    context.diagnostics.add(Severity::error, fmt::format("invalid pipeline_stages.{}: {}", stage,
                                                         right.error().message()));
  }
  return right.has_value();
}

// Converts a map to {values = {name = source}}; a missing source is null.
bool convert_map(const YamlNode& config, const Context&, Draft& stage) {
  std::vector<Object::Member> members;
  for (const YamlMember& member : config.members) {
    members.push_back(
        {member.key, member.value.is_null() ? Value() : Value::string(member.value.text)});
  }
  stage.set("values", Value::object(Object::sorted(std::move(members))));
  return true;
}

bool convert_list(const YamlNode& config, const Context&, Draft& stage) {
  std::vector<Value> values;
  for (const YamlNode& item : config.items) values.push_back(Value::string(item.text));
  stage.set("values", Value::array(std::move(values)));
  return true;
}

bool convert_logfmt(const YamlNode& config, const Context& context, Draft& stage) {
  if (!read_fields(config, "logfmt", stage_schema(context, "logfmt"), context, stage, {"mapping"}))
    return false;
  std::vector<Object::Member> members;
  if (const YamlNode* mapping = config.find("mapping")) {
    for (const YamlMember& member : mapping->members)
      members.push_back({member.key, Value::string(member.value.text)});
  }
  stage.set("mapping", Value::object(Object::sorted(std::move(members))));
  return true;
}

// Formats a value as Go's %v and %T print it.
std::string go_text(const YamlNode& node) {
  std::string text;
  if (node.is_scalar()) return node.text;
  if (node.is_null()) return "<nil>";
  for (const YamlMember& member : node.members)
    text += fmt::format("{}{}:{}", text.empty() ? "" : " ", member.key, go_text(member.value));
  for (const YamlNode& item : node.items)
    text += fmt::format("{}{}", text.empty() ? "" : " ", go_text(item));
  return node.is_map() ? fmt::format("map[{}]", text) : fmt::format("[{}]", text);
}

std::string_view go_type(const YamlNode& node) {
  if (node.is_map()) return "map[interface {}]interface {}";
  return node.is_list() ? "[]interface {}" : "int";
}

// Returns the source as one text, or false if it is invalid.
bool convert_drop_source(const YamlNode& source, const Context& context, Draft& stage) {
  const auto refuse = [&](std::string_view place, const YamlNode& what) {
    context.diagnostics.add(Severity::error,
                            fmt::format("invalid pipeline_stages.drop.source{} field type '{}': {}",
                                        place, go_type(what), go_text(what)));
    return false;
  };
  std::string text = source.text;
  if (source.is_map()) return refuse("", source);
  for (size_t i = 0; i < source.items.size(); ++i) {
    const YamlNode& item = source.items[i];
    if (!item.is_scalar()) return refuse(fmt::format("[{}]", i), item);
    text += (i == 0 ? "" : ",") + item.text;
  }
  if (!text.empty()) stage.set("source", Value::string(text));
  return true;
}

bool convert_size(const YamlNode& size, const Context& context, Draft& stage) {
  const auto bytes = read_size(size.text);
  if (!bytes) {
    context.diagnostics.add(
        Severity::error,
        fmt::format("invalid pipeline_stages.drop.longer_than field: {}", bytes.error().message()));
    return false;
  }
  stage.set("longer_than", Value::string(format_byte_size(*bytes)));
  return true;
}

bool convert_drop(const YamlNode& config, const Context& context, Draft& stage) {
  if (!read_fields(config, "drop", stage_schema(context, "drop"), context, stage,
                   {"source", "older_than", "longer_than"})) {
    return false;
  }
  if (const YamlNode* source = config.find("source");
      source != nullptr && !convert_drop_source(*source, context, stage)) {
    return false;
  }
  if (const YamlNode* older = config.find("older_than")) {
    auto duration = parse_duration(older->text);
    if (!duration) {
      context.diagnostics.add(Severity::error,
                              fmt::format("invalid pipeline_stages.drop.older_than field: {}",
                                          duration.error().message()));
      return false;
    }
    stage.set("older_than", duration_value(*duration));
  }
  const YamlNode* longer = config.find("longer_than");
  return longer == nullptr || convert_size(*longer, context, stage);
}

bool convert_match(const YamlNode& config, const Context& context, Draft& stage) {
  if (!read_fields(config, "match", stage_schema(context, "match"), context, stage, {"stages"}))
    return false;
  if (const YamlNode* stages = config.find("stages"))
    convert_stages(*stages, context.process, context.diagnostics, stage);
  return true;
}

// Converts Promtail's map of metrics by name to one block per metric.
bool convert_metrics(const YamlNode& config, const Context& context, Draft& stage) {
  std::vector<const YamlMember*> metrics;
  for (const YamlMember& metric : config.members) metrics.push_back(&metric);
  std::ranges::sort(metrics, {}, &YamlMember::key);
  const Schema& schema = stage_schema(context, "metrics");
  for (const YamlMember* metric : metrics) {
    const std::string type = ascii::lower(metric->value.text_of("type"));
    const std::string name = fmt::format("metric.{}", type);
    const FoundField found = find_field(schema, nullptr, name);
    if (!found) {
      context.diagnostics.add(
          Severity::error, fmt::format("failed to create metric process stage {}: unknown type {}",
                                       metric->key, quote(metric->value.text_of("type"))));
      return false;
    }
    const Schema& fields = without_optional(*found.alternative->type).schema();
    Draft& block = stage.add(name);
    block.set("name", Value::string(metric->key));
    if (!read_fields(metric->value, "metrics", fields, context, block, {"type", "config"}))
      return false;
    const YamlNode* more = metric->value.find("config");
    if (more != nullptr && !read_fields(*more, "metrics.config", fields, context, block))
      return false;
  }
  return true;
}

constexpr Stage stages_table[] = {
    {"json"},
    {"logfmt", {}, &convert_logfmt},
    {"regex"},
    {"replace"},
    {"metrics", {}, &convert_metrics},
    {"labels", {}, &convert_map},
    {"labeldrop", "label_drop", &convert_list},
    {"timestamp"},
    {"output"},
    {"docker"},
    {"cri"},
    {"match", {}, &convert_match},
    {"template"},
    {"tenant"},
    {"drop", {}, &convert_drop},
    {"sampling"},
    {"limit"},
    {"multiline"},
    {"pack"},
    {"labelallow", "label_keep", &convert_list},
    {"static_labels", {}, &convert_map},
    {"decolorize"},
    {"eventlogmessage"},
    {"geoip"},
    {"structured_metadata", {}, &convert_map},
};

void convert_stage(const YamlNode& node, const Context& context, Draft& into) {
  if (!node.is_map()) {
    context.diagnostics.add(
        Severity::critical,
        fmt::format("invalid input YAML config, make sure each stage of your pipeline is a YAML "
                    "object (must end with a `:`), check stage `- {}`",
                    go_text(node)));
    return;
  }
  if (node.members.size() != 1) {
    context.diagnostics.add(
        Severity::critical,
        fmt::format("each pipeline stage must contain exactly one key, got: {}", go_text(node)));
    return;
  }
  const std::string& name = node.members.front().key;
  const YamlNode& config = node.members.front().value;
  auto known = std::ranges::find(stages_table, name, &Stage::name);
  if (known == std::end(stages_table)) {
    context.diagnostics.add_unsupported(fmt::format("pipeline stage: {}", go_text(node)),
                                        node.line);
    return;
  }
  const std::string_view ours = known->ours.empty() ? known->name : known->ours;
  const bool takes_list = known->convert == &convert_list;
  if (config.is_scalar() || (takes_list ? config.is_map() : config.is_list())) {
    context.diagnostics.add(
        Severity::warning,
        fmt::format("pipeline_stages.{} takes a {}, so its settings are ignored", name,
                    takes_list ? "list" : "map"),
        node.line);
  }
  Draft stage;
  const bool is_right =
      known->convert != nullptr
          ? known->convert(config, context, stage)
          : read_fields(config, name, stage_schema(context, ours), context, stage);
  if (is_right) into.add(fmt::format("stage.{}", ours), std::move(stage));
}

}  // namespace

Result<ByteSize> read_size(std::string_view text) {
  const std::string upper = ascii::upper(text);
  auto bytes = parse_byte_size(upper.ends_with('B') ? upper : upper + 'B');
  if (bytes) return bytes;
  return fail(fmt::format("strconv.UnmarshalText: parsing {}: invalid syntax", quote(upper)),
              ErrorKind::invalid);
}

void convert_stages(const YamlNode& stages, const Schema& process, Diagnostics& diagnostics,
                    Draft& into) {
  for (const YamlNode& stage : stages.items) convert_stage(stage, {process, diagnostics}, into);
}

}  // namespace alloy::convert::promtail
