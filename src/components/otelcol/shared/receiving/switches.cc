#include "components/otelcol/shared/receiving/switches.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/contains.h"
#include "base/text.h"

namespace alloy::otelcol {
namespace {

Result<> check_kept_attributes(const MetricKind& metric, const std::vector<std::string>& kept) {
  std::vector<std::string_view> known;
  for (const std::string_view name : split(metric.attributes, ' '))
    if (!name.empty()) known.push_back(trim(name, "?"));
  for (const std::string& name : kept) {
    if (contains(known, name)) continue;
    return fail(fmt::format("the metric {} has no attribute {}; it has [{}]", metric.name,
                            quote(name), fmt::join(known, ", ")),
                ErrorKind::invalid);
  }
  return {};
}

}  // namespace

const MetricKind* MetricCatalog::find(std::string_view name) const {
  const auto found = std::ranges::find(metrics, name, &MetricKind::name);
  return found == metrics.end() ? nullptr : &*found;
}

const ResourceAttributeKind* MetricCatalog::find_resource_attribute(std::string_view name) const {
  const auto found = std::ranges::find(resource_attributes, name, &ResourceAttributeKind::name);
  return found == resource_attributes.end() ? nullptr : &*found;
}

Result<> ValueFilter::validate() {
  if (strict.empty() && regexp.empty())
    return fail("must specify either strict or regexp", ErrorKind::invalid);
  if (!strict.empty() && !regexp.empty())
    return fail("strict and regexp are mutually exclusive", ErrorKind::invalid);
  if (regexp.empty()) return {};
  TRY(expression, SearchExpression::create(regexp));
  return {};
}

bool ResourceSwitch::admits(std::string_view value) const {
  const auto matches = [&](const ValueFilter& filter) { return filter.matches(value); };
  return (metrics_include.empty() || std::ranges::any_of(metrics_include, matches)) &&
         std::ranges::none_of(metrics_exclude, matches);
}

Result<> Switches::check(const MetricCatalog& catalog) const {
  for (const auto& [name, given] : metrics) {
    const MetricKind* metric = catalog.find(name);
    if (metric == nullptr)
      return fail(fmt::format("{} has no metric {}", catalog.owner(), quote(name)),
                  ErrorKind::invalid);
    if (given.attributes) TRY(check_kept_attributes(*metric, *given.attributes));
  }
  for (const auto& [name, given] : resource_attributes) {
    if (catalog.find_resource_attribute(name) != nullptr) continue;
    return fail(fmt::format("{} has no resource attribute {}", catalog.owner(), quote(name)),
                ErrorKind::invalid);
  }
  return {};
}

}  // namespace alloy::otelcol
