// Changes one of the Collector's own metrics, as a view of OpenTelemetry's SDK does.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/fields.h"

namespace alloy::otelcol {

struct MetricView {
  std::string instrument_name;
  bool drop = false;
  std::string name;
  std::string description;
  std::vector<std::string> included;
  std::vector<std::string> excluded;

  static constexpr auto schema() {
    using T = MetricView;
    return fields(
        required<&T::instrument_name>(
            "instrument_name",
            "The Collector's name of the metric, where `*` is any text and `?` any character."),
        optional<&T::drop>("drop", "Whether to leave it out, unless another view keeps it."),
        optional<&T::name>("name", "Its new name. Each view with another name makes a metric."),
        optional<&T::description>("description", "Its new description."),
        optional<&T::included>("included", "The attributes that it keeps; empty means all."),
        optional<&T::excluded>("excluded", "The attributes that it loses."));
  }
  bool operator==(const MetricView&) const = default;

  bool selects(std::string_view instrument) const;
  bool keeps_attribute(std::string_view key) const;
};

}  // namespace alloy::otelcol
