#include "app/collector/listings.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "app/output/masked_source.h"
#include "app/service_blocks.h"
#include "app/version.h"
#include "base/ascii.h"
#include "base/text.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/surroundings.h"
#include "convert/yaml_text.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::app {
namespace {

using convert::otelcol::FeatureGate;

// In the Collector, a feature gate's stage decides whether it is on by default.
std::string_view stage_of(const FeatureGate& gate) { return gate.is_on ? "Beta" : "Alpha"; }

// The schemas identify the secrets of translated components. Elsewhere, as in unused components,
// secrets are recognised by the names of their settings.
struct Redaction {
  std::string translated;
  std::string masked;

  void apply(YamlNode& node, bool is_secret = false) const {
    for (YamlNode& item : node.items) apply(item, is_secret);
    for (YamlMember& member : node.members)
      apply(member.value, is_secret || names_secret(member.key) ||
                              (member.key == "auth" && member.value.is_scalar()));
    const std::string& text = node.text;
    const bool is_reference =
        text.starts_with("${") && text.find('}') == text.size() - 1 && !text.contains(":-");
    if (!node.is_scalar() || text.empty() || is_reference) return;
    const bool has_credentials = text.contains("://") && (text.contains('@') || text.contains('?'));
    if (is_secret || has_credentials ||
        (translated.contains(quote(text)) && !masked.contains(quote(text))))
      node.text = "[REDACTED]";
  }

  static bool names_secret(std::string_view key) {
    constexpr std::string_view ends[] = {
        "password",       "secret",     "token",      "tokens",
        "credentials",    "_key",       "key_pem",    "headers",
        "inline",         "api",        "passphrase", "params",
        "connect_header", "owner_auth", "body",       "connection_string",
        "datasource",     "dsn",        "apikey",     "headers_list"};
    const std::string name = ascii::lower(key);
    return !name.contains('/') &&
           std::ranges::any_of(ends, [&](std::string_view end) { return name.ends_with(end); });
  }
};

}  // namespace

void append_as_json(const YamlNode& node, std::string& out) {
  if (node.is_null()) {
    out += "null";
  } else if (node.is_scalar()) {
    const Value value = stdlib::resolve_yaml_scalar(node.tag, node.text).value_or(Value());
    if (value.is_boolean()) {
      out += value.as_boolean() ? "true" : "false";
    } else if (value.is_number() && std::isfinite(value.as_number().as_floating())) {
      out += value.as_number().to_string();
    } else {
      append_json_string(out, node.text);
    }
  } else {
    out += node.is_list() ? '[' : '{';
    const char* comma = "";
    for (const YamlNode& item : node.items)
      append_as_json(item, out.append(std::exchange(comma, ",")));
    for (const YamlMember& member : node.members) {
      append_json_string(out.append(std::exchange(comma, ",")), member.key);
      append_as_json(member.value, out.append(":"));
    }
    out += node.is_list() ? ']' : '}';
  }
}

std::string list_collector_components(std::string_view command) {
  using namespace convert::otelcol;
  std::string text =
      fmt::format("buildinfo:\n    command: {}\n    description: Alloy in C++\n    version: {}\n",
                  command, version().version);
  for (const Section section : sections) {
    std::vector<std::string_view> names;
    for (const Kind& kind : kinds_of(section)) {
      const bool is_left_out = kind.component.empty() && kind.is_substitute;
      if (!kind.type.starts_with('@') && !is_left_out) names.push_back(spelled_type(kind));
    }
    std::ranges::sort(names);
    text += key_of(section) + ":\n";
    for (const std::string_view name : names) text += fmt::format("    - name: {}\n", name);
  }
  text += "providers:\n";
  for (const char* scheme : {"env", "file", "http", "https", "yaml"})
    text += fmt::format("    - scheme: {}\n", scheme);
  return text;
}

std::string list_feature_gates() {
  constexpr std::string_view row = "{:54} {:8} {:6} {}\n";
  std::string text = fmt::format(row, "ID", "Enabled", "Stage", "Description");
  for (const FeatureGate& gate : convert::otelcol::feature_gates())
    text += fmt::format(row, gate.id, gate.is_on, stage_of(gate), gate.description);
  return text;
}

Result<std::string> describe_feature_gate(std::string_view id) {
  for (const FeatureGate& gate : convert::otelcol::feature_gates()) {
    if (gate.id != id) continue;
    return fmt::format("Feature: {}\nEnabled: {}\nStage: {}\nDescription: {}\n", id, gate.is_on,
                       stage_of(gate), gate.description);
  }
  return fail(fmt::format("feature {} not found", quote(id)));
}

Result<std::string> print_collector_config(const CollectorSources& sources,
                                           const PrintOptions& options) {
  const std::string mode = ascii::lower(options.mode);
  const std::string format = ascii::lower(options.format);
  if (mode != "redacted" && mode != "unredacted")
    return fail("--mode must be redacted or unredacted");
  if (format != "yaml" && format != "json") return fail("--format must be yaml or json");
  TRY(auto merged, read_collector_sources(sources));
  const auto config = make_collector_config(merged, CollectorCheck::trial_load);
  if (!config && options.validates) return std::unexpected(config.error());
  TRY(YamlNode tree, read_collector_tree(sources));
  if (mode == "redacted") {
    Redaction redaction;
    if (config) {
      const auto& file = config->source.files.front();
      redaction = {file->text, mask_secrets(file, schema_of_block)};
    }
    redaction.apply(tree);
  }
  if (format == "yaml") return convert::to_yaml(tree);
  std::string json;
  append_as_json(tree, json);
  return json + "\n";
}

}  // namespace alloy::app
