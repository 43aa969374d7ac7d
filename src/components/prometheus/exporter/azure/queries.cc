#include "components/prometheus/exporter/azure/queries.h"

#include <array>
#include <map>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "net/url.h"

namespace alloy::prometheus::exporter_azure {
namespace {

// Azure sends ten series at most unless it is asked for more, and there are no further pages. It
// can't cope with much higher numbers.
constexpr std::string_view series_max = "100000000";

std::string joined(std::span<const std::string> names) {
  return fmt::format("{}", fmt::join(names, ","));
}

// Parts of a storage account have metrics of their own, at "<account>/blobServices/default".
std::string part_of_account(std::string_view name_space) {
  if (!to_lower(name_space).starts_with("microsoft.storage/storageaccounts/")) return "";
  return fmt::format("/{}/default", name_space.substr(name_space.rfind('/') + 1));
}

}  // namespace

Result<> Arguments::validate() const {
  constexpr std::array<std::string_view, 5> known = {"minimum", "maximum", "average", "total",
                                                     "count"};
  if (subscriptions.empty()) return fail("subscriptions cannot be empty");
  if (resource_type.empty()) return fail("resource_type cannot be empty");
  if (metrics.empty()) return fail("metrics cannot be empty");
  for (const std::string& aggregation : metric_aggregations)
    if (!contains(known, to_lower(aggregation)))
      return fail(aggregation +
                  " is an invalid value for metric_aggregations. Valid options are "
                  "minimum,maximum,average,total,count");
  if (!regions.empty() && !resource_graph_query_filter.empty())
    return fail(
        "regions and resource_graph_query_filter cannot be used together. If you want to target "
        "specific resources add a region filter to the resource_graph_query_filter. Otherwise, "
        "remove your resource_graph_query_filter to get metrics without further filtering.");
  return {};
}

std::string metrics_path(const Arguments& arguments, const std::string& place,
                         std::span<const std::string> metrics, const std::string& region) {
  std::multimap<std::string, std::string> query = {
      {"api-version", "2021-05-01"},
      // Azure may adjust the interval, since not every metric has values for short periods.
      {"AutoAdjustTimegrain", "true"},
      {"ValidateDimensions", arguments.validate_dimensions ? "true" : "false"},
      {"interval", arguments.interval},
      {"metricnames", joined(metrics)},
      {"timespan", arguments.timespan}};
  if (!arguments.metric_aggregations.empty())
    query.emplace("aggregation", joined(arguments.metric_aggregations));
  if (!arguments.metric_namespace.empty() || !region.empty())
    query.emplace("metricnamespace", arguments.type());
  Names conditions;
  if (!region.empty()) {
    query.emplace("region", region);
    conditions.emplace_back("Microsoft.ResourceId eq '*'");
  }
  for (const std::string& dimension : arguments.included_dimensions)
    conditions.push_back(dimension + " eq '*'");
  if (!conditions.empty()) {
    query.emplace("$filter", fmt::format("{}", fmt::join(conditions, " and ")));
    query.emplace("top", series_max);
  }
  return fmt::format("{}{}/providers/Microsoft.Insights/metrics?{}", place,
                     region.empty() ? part_of_account(arguments.metric_namespace) : "",
                     net::encode_query(query));
}

}  // namespace alloy::prometheus::exporter_azure
