// The program's own metrics as the dashboards of an OpenTelemetry Collector expect them.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/metrics.h"
#include "components/otelcol/extension/own_metrics/metric_view.h"
#include "schema/fields.h"
#include "services/identity.h"

namespace alloy::otelcol {

enum class MetricsLevel : unsigned char { basic, normal, detailed };
constexpr auto enum_names(MetricsLevel) {
  using enum MetricsLevel;
  return std::array{EnumName{basic, "basic"}, EnumName{normal, "normal"},
                    EnumName{detailed, "detailed"}};
}

struct CollectorIdentity {
  std::map<std::string, std::string> ids;
  std::map<std::string, std::string> resource;
  MetricsLevel level = MetricsLevel::detailed;
  std::vector<MetricView> views;

  static constexpr auto schema() {
    using T = CollectorIdentity;
    return fields(
        optional<&T::ids>("ids", "The Collector's id for the id of each component."),
        optional<&T::resource>("resource",
                               "Attributes of this process. An empty one removes a default."),
        optional<&T::level>("level",
                            "Leaves out the metrics that a Collector only has at a higher level."),
        blocks<&T::views>("view", "Changes the metrics of a Collector that have a name."));
  }
  bool operator==(const CollectorIdentity&) const = default;

  // Returns the attributes in `resource`, with defaults for missing ones.
  std::map<std::string, std::string> attributes(const Identity& program) const;
};

// Metric families by the new name that a view gives them; the family keeps its old name inside.
using RenamedFamilies = std::map<std::string, MetricFamily>;

// Puts the Collector's ids into the labels, and adds those of its families that ours have under
// other names. Removes those that are above the level, and applies the views.
[[nodiscard]] RenamedFamilies add_collector_families(MetricFamilies& families,
                                                     const CollectorIdentity& identity,
                                                     WallTime now);

// Adds up the components that are one to the Collector, such as a processor's copies in pipelines.
void join_components(MetricFamily& family, const CollectorIdentity& identity);

// Returns the name that the family has in OTLP, or an empty text if it is none of the Collector's.
std::string_view collector_name_of(const MetricFamily& family);
// Removes from a Collector metric's name the unit that only this program adds.
std::string_view without_unit(std::string_view name);
// Returns the unit of a Collector metric's name: "s", "By" or nothing.
std::string_view collector_unit_of(std::string_view name);
// Returns the start of the process in Unix seconds, or 0.
double process_start_of(const MetricFamilies& families);

}  // namespace alloy::otelcol
