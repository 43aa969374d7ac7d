#include "convert/otelcol/older_span_metrics.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/otelcol/pipelines.h"
#include "convert/otelcol/substitutes.h"

namespace alloy::convert::otelcol {
namespace {

// The connector has renamed the histogram and the attribute with the name of the span. Both names
// had no unit in them, even for Prometheus.
YamlNode renaming_settings(size_t line) {
  YamlNode settings{.line = line};
  Settings(settings).set(
      "metric_statements",
      list_node(
          {R"(set(metric.unit, ""))", R"(replace_pattern(metric.name, "duration$", "latency"))",
           R"(set(datapoint.attributes["operation"], datapoint.attributes["span.name"]))",
           R"(delete_key(datapoint.attributes, "span.name"))"},
          line));
  return settings;
}

// Adds the connector and the pipeline of its metrics, unless an earlier pipeline has done so.
void add_connector(Settings root, const YamlMember& processor, const std::string& connector) {
  if (root.at("connectors").has(connector)) return;
  const size_t line = processor.line;
  YamlNode settings = processor.value;
  const std::string exporter(settings.text_of("metrics_exporter"));
  Settings(settings).remove("metrics_exporter");
  Settings(settings).set_default("namespace", "");
  Settings(settings).set_default("metrics_flush_interval", "15s");
  add_member(root.at("connectors"), {connector, line, std::move(settings)});
  const std::string renaming = fmt::format("transform/@{}", processor.key);
  add_member(root.at("processors"), {renaming, line, renaming_settings(line)});
  YamlNode pipeline{.line = line};
  Settings(pipeline).set("receivers", list_node({connector}, line));
  Settings(pipeline).set("processors", list_node({renaming}, line));
  Settings(pipeline).set("exporters", list_node({exporter}, line));
  add_member(root.at("service").at("pipelines"),
             {fmt::format("metrics/@{}", processor.key), line, std::move(pipeline)});
}

// Returns the part of the pipeline behind the processor at this position.
YamlMember cut_pipeline(YamlMember& pipeline, size_t position, const std::string& connector,
                        const std::string& forward) {
  YamlMember rest{fmt::format("{}/{}", type_of(pipeline.key), name_of(forward)), pipeline.line,
                  pipeline.value};
  std::vector<YamlNode>& behind = Settings(rest.value).find("processors")->items;
  behind.erase(behind.begin(), behind.begin() + static_cast<ptrdiff_t>(position) + 1);
  Settings(rest.value).set("receivers", list_node({forward}, pipeline.line));
  Settings(pipeline.value).find("processors")->items.resize(position);
  Settings(pipeline.value).set("exporters", list_node({forward, connector}, pipeline.line));
  return rest;
}

}  // namespace

void replace_span_metrics_processors(YamlNode& root, Diagnostics& diagnostics) {
  const std::vector<YamlMember> processors = member_or_null(root, "processors").members;
  for (const YamlMember& processor : processors) {
    if (type_of(processor.key) != "spanmetrics") continue;
    Settings(root).at("processors").remove(processor.key);
    const std::string connector = fmt::format("spanmetrics/@{}", processor.key);
    const auto pipelines = [&]() -> auto& {
      return Settings(root).at("service").at("pipelines").node().members;
    };
    // The appended pipelines aren't split again, since a processor occurs only once in a pipeline.
    for (size_t i = 0, count = pipelines().size(); i < count; ++i) {
      const auto& ids = member_or_null(pipelines()[i].value, "processors").items;
      const auto found = std::ranges::find(ids, processor.key, &YamlNode::text);
      if (found == ids.end()) continue;
      const std::string forward = fmt::format("forward/@{}/{}", pipelines()[i].key, processor.key);
      YamlMember rest = cut_pipeline(pipelines()[i], static_cast<size_t>(found - ids.begin()),
                                     connector, forward);
      pipelines().push_back(std::move(rest));
      add_member(Settings(root).at("connectors"), {forward, processor.line});
      add_connector(Settings(root), processor, connector);
    }
    diagnostics.add(
        Severity::warning,
        fmt::format("the Collector no longer has the processor {}; the connector of that "
                    "name does its job",
                    quote(processor.key)),
        processor.line);
  }
}

}  // namespace alloy::convert::otelcol
