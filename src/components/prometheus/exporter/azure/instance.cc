#include "components/prometheus/exporter/azure/instance.h"

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/yaml_writer.h"

namespace alloy::prometheus::exporter_azure {
namespace {

// A text of several lines is a literal block, unless blanks at the end of a line would get lost.
std::string text_as_yaml(const std::string& text) {
  if (!text.contains('\n')) return yaml_scalar(text) + "\n";
  if (text.ends_with(' ') || text.contains(" \n") || text.contains('\r')) return quote(text) + "\n";
  std::string block = text.starts_with(' ') || text.starts_with('\n') ? "|4" : "|";
  if (!text.ends_with('\n')) block += '-';
  if (text == "\n" || text.ends_with("\n\n")) block += '+';
  // As in Go's yaml.v3, a leading line break of the text also ends the block's header line.
  if (!text.starts_with('\n')) block += '\n';
  const size_t size = text.size() - (text.ends_with('\n') ? 1 : 0);
  for (const std::string_view line : split(std::string_view(text).substr(0, size), '\n'))
    block += line.empty() ? "\n" : fmt::format("    {}\n", line);
  return block;
}

}  // namespace

std::string settings_as_yaml(const Arguments& arguments) {
  std::string yaml;
  const auto text = [&](std::string_view name, const std::string& value) {
    yaml += fmt::format("{}: {}", name, text_as_yaml(value));
  };
  const auto list = [&](std::string_view name, const std::vector<std::string>& values) {
    yaml += fmt::format("{}:{}\n", name, values.empty() ? " []" : "");
    for (const std::string& value : values) yaml += fmt::format("    - {}\n", yaml_scalar(value));
  };
  list("subscriptions", arguments.subscriptions);
  text("resource_graph_query_filter", arguments.resource_graph_query_filter);
  list("regions", arguments.regions);
  text("resource_type", arguments.resource_type);
  list("metrics", arguments.metrics);
  list("metric_aggregations", arguments.metric_aggregations);
  text("timespan", arguments.timespan);
  text("interval", arguments.interval);
  list("included_dimensions", arguments.included_dimensions);
  list("included_resource_tags", arguments.included_resource_tags);
  text("metric_namespace", arguments.metric_namespace);
  text("metric_name_template", arguments.metric_name_template);
  text("metric_help_template", arguments.metric_help_template);
  yaml += fmt::format("validate_dimensions: {}\n", arguments.validate_dimensions);
  text("azure_cloud_environment", arguments.azure_cloud_environment);
  return yaml;
}

}  // namespace alloy::prometheus::exporter_azure
