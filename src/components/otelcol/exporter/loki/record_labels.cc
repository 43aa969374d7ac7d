#include "components/otelcol/exporter/loki/record_labels.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>

#include "base/text.h"

namespace alloy::otelcol::exporter_loki {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

constexpr std::string_view attribute_labels_hint = "loki.attribute.labels";
constexpr std::string_view resource_labels_hint = "loki.resource.labels";
// These attributes are hints for the exporter, and never become part of the log line.
constexpr std::array<std::string_view, 4> hints = {attribute_labels_hint, resource_labels_hint,
                                                   "loki.tenant", "loki.format"};
constexpr std::string_view level_attribute = "level";

// Labels by the names of their attributes.
using Promoted = std::map<std::string, std::string, std::less<>>;

// Returns a name of letters, digits and single underscores, with no digit in front. Names like
// __this__ stay reserved. Returns "" if no label can have the name.
std::string label_name(std::string_view name) {
  const bool is_reserved = name.size() >= 4 && name.starts_with("__") && name.ends_with("__");
  if (is_reserved) name = name.substr(2, name.size() - 4);
  std::string fit;
  for (const char c : name) {
    const bool is_fit = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (is_fit) {
      fit += c;
    } else if (!fit.ends_with('_')) {
      fit += '_';
    }
  }
  if (fit.find_first_not_of('_') == std::string::npos) return {};
  if (is_reserved) return "__" + fit + "__";
  if (fit[0] >= '0' && fit[0] <= '9') fit.insert(0, "key_");
  return fit;
}

// The names that a hint lists: separated by commas, or as a list. The sender chooses them, and each
// costs a search and a copy, so attributes beyond the first names stay in the line.
std::vector<std::string> names_of(const AnyValue* hint) {
  constexpr ptrdiff_t names_max = 100;
  std::vector<std::string> names;
  if (hint == nullptr) return names;
  if (hint->is(AnyKind::array)) {
    for (const AnyValue& name : hint->as_array() | std::views::take(names_max))
      names.emplace_back(trim(name.to_text()));
  } else {
    if (!hint->is(AnyKind::text)) return {hint->to_text()};
    for (const auto name : std::views::split(hint->as_text(), ',') | std::views::take(names_max))
      names.emplace_back(trim(std::string_view(name)));
  }
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  return names;
}

// Finds an attribute, or a member of one that is a map: "user.id" is also `id` in `user`. The map
// with the longest key wins.
const AnyValue* find_nested(const otlp::Attributes& attributes, std::string_view name) {
  if (const AnyValue* value = attributes.find(name)) return value;
  const AnyValue* outer = nullptr;
  size_t dot = 0;
  for (const auto& [key, value] : attributes) {
    if (key.size() > dot && value.is(AnyKind::map) && name.starts_with(key) &&
        name.substr(key.size()).starts_with('.')) {
      outer = &value;
      dot = key.size();
    }
  }
  return outer == nullptr ? nullptr : find_nested(outer->as_map(), name.substr(dot + 1));
}

void promote(const std::vector<std::string>& names, const otlp::Attributes& from,
             Promoted& promoted) {
  for (const std::string& name : names) {
    const AnyValue* value = find_nested(from, name);
    if (value != nullptr && !label_name(name).empty()) promoted[name] = value->to_text();
  }
}

void promote_identity(const otlp::Attributes& resource, Promoted& promoted) {
  promoted["exporter"] = "OTLP";
  if (const AnyValue* service = resource.find("service.name")) {
    const AnyValue* name_space = resource.find("service.namespace");
    promoted["job"] =
        (name_space == nullptr ? "" : name_space->to_text() + "/") + service->to_text();
  }
  if (const AnyValue* instance = resource.find("service.instance.id")) {
    promoted["instance"] = instance->to_text();
  }
}

// Returns "INFO", "ERROR2" and so on, or nothing for an unknown severity.
std::string level_of(uint32_t severity) {
  constexpr std::array<std::string_view, 6> names = {"TRACE", "DEBUG", "INFO",
                                                     "WARN",  "ERROR", "FATAL"};
  if (severity == 0 || severity > names.size() * 4) return {};
  const uint32_t step = (severity - 1) % 4;
  return std::string(names[(severity - 1) / 4]) + (step == 0 ? "" : std::to_string(step + 1));
}

// Leaves out hints, and attributes whose value is in a label.
otlp::Attributes without(const Promoted& promoted, const otlp::Attributes& all, Scratch& scratch) {
  otlp::Attributes left;
  for (const otlp::KeyValue& pair : all) {
    if (std::ranges::find(hints, pair.key) != hints.end()) continue;
    const auto label = promoted.find(pair.key);
    if (label == promoted.end() || label->second != pair.value.to_text()) {
      left.push_back(scratch, pair);
    }
  }
  return left;
}

}  // namespace

LabelledRecord label_record(const otlp::LogRecord& record, const otlp::Attributes& resource,
                            Scratch& scratch) {
  otlp::Attributes attributes;
  for (const otlp::KeyValue& pair : record.attributes) attributes.push_back(scratch, pair);
  const AnyValue* hint = attributes.find(attribute_labels_hint);
  std::vector<std::string> names = names_of(hint);
  // A record with a severity has a label for it. An attribute `level` may give another name.
  if (record.severity_number != 0) {
    if (hint == nullptr || hint->is(AnyKind::text) || hint->is(AnyKind::array)) {
      names.emplace_back(level_attribute);
    }
    if (attributes.find(level_attribute) == nullptr) {
      const std::string level = level_of(record.severity_number);
      attributes.push_back(
          scratch, {level_attribute, AnyValue::text(scratch.keep(std::string_view(level)))});
    }
  }

  Promoted promoted;
  promote_identity(resource, promoted);
  promote(names_of(resource.find(resource_labels_hint)), resource, promoted);
  promote(names_of(attributes.find(resource_labels_hint)), resource, promoted);
  promote(names, attributes, promoted);

  LabelledRecord labelled{.labels = {},
                          .attributes = without(promoted, attributes, scratch),
                          .resource = without(promoted, resource, scratch)};
  std::map<std::string, std::string> labels;
  for (const auto& [name, value] : promoted) labels[label_name(name)] = value;
  labelled.labels.assign(labels.begin(), labels.end());
  return labelled;
}

}  // namespace alloy::otelcol::exporter_loki
