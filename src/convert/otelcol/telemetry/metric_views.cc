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

// Maps the last part of a meter's path to a pattern for the names of its metrics.
constexpr std::pair<std::string_view, std::string_view> meters[] = {
    {"service", "otelcol_process_*"},
    {"receiverhelper", "otelcol_receiver_*"},
    {"scraperhelper", "otelcol_scraper_*"},
    {"processorhelper", "otelcol_processor_[io]*"},
    {"exporterhelper", "otelcol_exporter_[eiqs]*"},
    {"batchprocessor", "otelcol_processor_batch_*"},
    {"cumulativetodeltaprocessor", "otelcol_cumulativetodelta_*"},
    {"deltatocumulativeprocessor", "otelcol_deltatocumulative_*"},
    {"filterprocessor", "otelcol_processor_filter_*"},
    {"groupbyattrsprocessor", "otelcol_processor_groupbyattrs_*"},
    {"k8sattributesprocessor", "otelcol_*k8s_pod_*"},
    {"probabilisticsamplerprocessor", "otelcol_processor_probabilistic_sampler_*"},
    {"resourcedetectionprocessor", "otelcol_resourcedetection_*"},
    {"tailsamplingprocessor", "otelcol_processor_tail_sampling_*"},
    {"servicegraphconnector", "otelcol_connector_servicegraph_*"},
    {"kafkareceiver", "otelcol_kafka_receiver_*"},
    {"kafkaexporter", "otelcol_kafka_exporter_*"},
    {"loadbalancingexporter", "otelcol_loadbalancer_*"},
    {"prometheusremotewriteexporter", "otelcol_exporter_prometheusremotewrite_*"},
    {"otelgrpc", "rpc_*"},
    {"otelhttp", "http_*"},
};

// Returns a pattern for the names of the selected metrics, or nothing if there is none. Our
// instruments differ from the Collector's in their types and units.
std::string pattern_of(const YamlNode& selector) {
  std::string name(selector.text_of("instrument_name"));
  std::ranges::replace(name, '.', '_');
  if (!name.empty() && name.find_first_of("*?") == name.npos) return name;
  const std::string_view path = selector.text_of("meter_name");
  if (selector.members.size() != size_t{!name.empty()} + size_t{!path.empty()}) return {};
  if (path.empty()) return name;
  for (const auto& [meter, metrics] : meters) {
    if (meter != path.substr(path.rfind('/') + 1)) continue;
    const std::string all(metrics);
    if (name.empty() || ::fnmatch(name.c_str(), all.c_str(), FNM_NOESCAPE) == 0) return all;
    if (::fnmatch(all.c_str(), name.c_str(), FNM_NOESCAPE) == 0) return name;
  }
  return {};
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
  for (const YamlNode& item : views.items) {
    report_others(item, {"selector", "stream"}, diagnostics);
    const std::string name = pattern_of(member_or_null(item, "selector"));
    if (name.empty()) {
      diagnostics.add_ignored("a view that needs more than names to select", item.line);
      continue;
    }
    Draft view;
    view.set("instrument_name", Value::string(name));
    convert_stream(member_or_null(item, "stream"), view, diagnostics);
    if (view.has("name") && name.find_first_of("*?") != name.npos) {
      diagnostics.add_ignored("a view that gives several metrics one name", item.line);
    } else {
      converted.push_back(std::move(view));
    }
  }
  return converted;
}

}  // namespace alloy::convert::otelcol
