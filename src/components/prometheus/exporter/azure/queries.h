// The arguments of prometheus.exporter.azure, and what they ask of Azure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "schema/fields.h"

namespace alloy::prometheus::exporter_azure {

using Names = std::vector<std::string>;

struct Arguments {
  Names subscriptions;
  std::string resource_graph_query_filter;
  std::string resource_type;
  Names metrics;
  Names metric_aggregations;
  std::string timespan = "PT5M";
  std::string interval = "PT1M";
  Names included_dimensions;
  Names included_resource_tags = {"owner"};
  std::string metric_namespace;
  std::string metric_name_template = "azure_{type}_{metric}_{aggregation}_{unit}";
  std::string metric_help_template =
      "Azure metric {metric} for {type} with aggregation {aggregation} as {unit}";
  std::string azure_cloud_environment = "azurecloud";
  bool validate_dimensions = false;
  Names regions;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::subscriptions>("subscriptions", "Ids of the subscriptions."),
        optional<&T::resource_graph_query_filter>(
            "resource_graph_query_filter",
            "Selects resources with a condition in the language of Azure Resource Graph."),
        required<&T::resource_type>("resource_type", "Type of the resources."),
        required<&T::metrics>("metrics", "Metrics to export."),
        optional<&T::metric_aggregations>("metric_aggregations",
                                          "minimum, maximum, average, total or count; by default, "
                                          "the metric's primary aggregation."),
        optional<&T::timespan>("timespan", "How far back to look for the newest value."),
        optional<&T::interval>("interval", "Period that a value covers."),
        optional<&T::included_dimensions>("included_dimensions", "Dimensions that become labels."),
        optional<&T::included_resource_tags>("included_resource_tags", "Tags that become labels."),
        optional<&T::metric_namespace>(
            "metric_namespace", "Namespace of the metrics, if a type of resources has several."),
        optional<&T::metric_name_template>("metric_name_template",
                                           "Template for the names of metrics."),
        optional<&T::metric_help_template>("metric_help_template",
                                           "Template for the descriptions of metrics."),
        optional<&T::azure_cloud_environment>("azure_cloud_environment",
                                              "azurecloud, azurechinacloud, "
                                              "azuregovernmentcloud or azureprivatecloud."),
        optional<&T::validate_dimensions>("validate_dimensions",
                                          "Whether Azure rejects unknown dimensions."),
        optional<&T::regions>("regions",
                              "Regions to query as a whole, which takes fewer requests."));
  }
  Result<> validate() const;

  const std::string& type() const {
    return metric_namespace.empty() ? resource_type : metric_namespace;
  }
};

// The path and query of a request for metrics: of one resource, or of all in a region of the
// subscription.
std::string metrics_path(const Arguments& arguments, const std::string& place,
                         std::span<const std::string> metrics, const std::string& region);

}  // namespace alloy::prometheus::exporter_azure
