#include "convert/otelcol/telemetry/metric_views.h"

#include <algorithm>
#include <fnmatch.h>

#include "convert/otelcol/substitutes.h"
#include "convert/otelcol/telemetry/own_pipelines.h"

namespace alloy::convert::otelcol {
namespace {

void convert_stream(const YamlNode& stream, Draft& view, Diagnostics& diagnostics) {
  report_others(stream, {"name", "description", "aggregation", "attribute_keys"}, diagnostics);
  for (const std::string_view key : {"name", "description"})
    if (const std::string_view text = stream.text_of(key); !text.empty())
      view.set(key, Value::string(std::string(text)));
  const YamlNode& aggregation = member_or_null(stream, "aggregation");
  report_others(aggregation, {"drop", "default"}, diagnostics);
  if (aggregation.find("drop") != nullptr) view.set("drop", Value::boolean(true));
  const YamlNode& attribute_keys = member_or_null(stream, "attribute_keys");
  report_others(attribute_keys, {"included", "excluded"}, diagnostics);
  for (const std::string_view choice : {"included", "excluded"}) {
    std::vector<Value> keys;
    for (const YamlNode& key : member_or_null(attribute_keys, choice).items) {
      std::string label = key.text;
      std::ranges::replace(label, '.', '_');
      keys.push_back(Value::string(std::move(label)));
    }
    if (!keys.empty()) view.set(choice, Value::array(std::move(keys)));
  }
}

// The Collector's instruments differ from ours in everything but their names.
bool selects_by_name(const YamlNode& selector) {
  const std::string_view name = selector.text_of("instrument_name");
  return !name.empty() && (selector.members.size() == 1 || name.find_first_of("*?") == name.npos);
}

bool overlaps(const std::string& left, const std::string& right) {
  return ::fnmatch(left.c_str(), right.c_str(), FNM_NOESCAPE) == 0 ||
         ::fnmatch(right.c_str(), left.c_str(), FNM_NOESCAPE) == 0;
}

}  // namespace

std::vector<Draft> convert_views(const YamlNode& views, Diagnostics& diagnostics) {
  if (!views.is_list() && !views.is_null())
    diagnostics.add(Severity::warning, "views is no list, and is left out", views.line);
  constexpr size_t views_max = 1000;
  if (views.items.size() > views_max) {
    diagnostics.add_ignored("a list of more than 1,000 views", views.line);
    return {};
  }
  std::vector<Draft> converted;
  std::vector<std::string> kept_names;
  for (const YamlNode& item : views.items) {
    report_others(item, {"selector", "stream"}, diagnostics);
    const YamlNode& selector = member_or_null(item, "selector");
    if (!selects_by_name(selector)) {
      diagnostics.add_ignored("a view that selects by more than instrument_name", item.line);
      continue;
    }
    const std::string name(selector.text_of("instrument_name"));
    const auto is_same = [&](const std::string& kept) { return overlaps(kept, name); };
    Draft view;
    view.set("instrument_name", Value::string(name));
    convert_stream(member_or_null(item, "stream"), view, diagnostics);
    if (view.has("name") && name.find_first_of("*?") != name.npos) {
      diagnostics.add_ignored("a view that gives several metrics one name", item.line);
    } else if (!view.has("drop") && std::ranges::any_of(kept_names, is_same)) {
      diagnostics.add_ignored("a second view of one metric", item.line);
    } else {
      if (!view.has("drop")) kept_names.push_back(name);
      converted.push_back(std::move(view));
    }
  }
  return converted;
}

}  // namespace alloy::convert::otelcol
