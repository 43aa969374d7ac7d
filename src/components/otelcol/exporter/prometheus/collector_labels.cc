#include "components/otelcol/exporter/prometheus/collector_labels.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/formats/exposition_text.h"

namespace alloy::otelcol::exporter_prometheus {
namespace {

// Returns an empty text for a key that can't be a label.
std::string collector_label_name(std::string_view key, const CollectorRules& rules) {
  std::string name(key);
  if (!rules.keep_characters && !key.empty())
    name =
        escape_name(ascii::is_digit(key.front()) ? "key_" + name : name, exposition::NameOf::label);
  if (!rules.keep_characters && !rules.keep_underscores) {
    // A name such as __unit__ is Prometheus' own, and keeps its ends.
    const int kept = key.size() >= 4 && key.starts_with("__") && key.ends_with("__") ? 2 : 0;
    const auto is_repeated = [](char a, char b) { return a == '_' && b == '_'; };
    name.erase(std::unique(name.begin() + kept, name.end() - kept, is_repeated), name.end() - kept);
    if (kept == 0 && name.starts_with('_')) name.insert(0, "key");
  }
  return name.find_first_not_of('_') == std::string::npos ? "" : name;
}

// Attributes that get the same name have their values joined, in the order of their keys. An empty
// value counts as a missing one.
LabelTexts with_label_names(const LabelTexts& attributes, const LabelTexts& identity,
                            const CollectorRules& rules) {
  LabelTexts labels;
  for (const auto& [key, value] : attributes) {
    std::string& joined_values = labels[collector_label_name(key, rules)];
    if (joined_values.empty()) joined_values = value;
    if (joined_values != value) joined_values.append(";").append(value);
  }
  for (const auto& [name, value] : identity) labels[name] = value;
  for (const auto& [key, value] : rules.external_labels)
    if (std::string& own = labels[collector_label_name(key, rules)]; own.empty()) own = value;
  labels.erase("");
  return labels;
}

}  // namespace

bool is_identity(std::string_view key) {
  return key == "service.name" || key == "service.namespace" || key == "service.instance.id";
}

LabelTexts CollectorLabels::of_point(const otlp::Scope& scope,
                                     const otlp::Attributes& attributes) const {
  const CollectorRules& rules = *arguments.collector_rules;
  LabelTexts all;
  for (const otlp::KeyValue& pair : attributes) all[std::string(pair.key)] = pair.value.to_text();
  if (arguments.resource_to_telemetry_conversion) {
    for (const otlp::KeyValue& pair : resource)
      if (!rules.exclude_service_attributes || !is_identity(pair.key))
        all[std::string(pair.key)] = pair.value.to_text();
  }
  LabelTexts labels = with_label_names(all, identity, rules);
  if (rules.disable_scope_info) return labels;
  for (const otlp::KeyValue& pair : scope.attributes)
    labels[collector_label_name("otel_scope_" + std::string(pair.key), rules)] =
        pair.value.to_text();
  if (!scope.name.empty()) labels["otel_scope_name"] = scope.name;
  if (!scope.version.empty()) labels["otel_scope_version"] = scope.version;
  return labels;
}

std::optional<LabelTexts> CollectorLabels::of_target_info() const {
  LabelTexts all;
  for (const otlp::KeyValue& pair : resource)
    if (arguments.keep_identifying_resource_attributes || !is_identity(pair.key))
      all[std::string(pair.key)] = pair.value.to_text();
  // In target_info, the Collector keeps underscores whatever its feature gate says.
  CollectorRules rules = *arguments.collector_rules;
  rules.keep_underscores = true;
  LabelTexts labels = with_label_names(all, identity, rules);
  if (all.empty() || !(labels.contains("job") || labels.contains("instance"))) return std::nullopt;
  return labels;
}

}  // namespace alloy::otelcol::exporter_prometheus
