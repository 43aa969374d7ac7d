// The metrics that each scraper has, and a sheet that takes only those that are switched on.
#pragma once

#include <string>
#include <string_view>

#include "components/otelcol/receiver/hostmetrics/arguments.h"
#include "components/otelcol/shared/receiving/metric_sheet.h"

namespace alloy::otelcol::receiver_hostmetrics {

// Fails for a switch that isn't about a metric of this scraper.
Result<> check_switches(std::string_view scraper, const Switches& switches);

class HostSheet {
 public:
  // The texts and the switches must outlive the sheet.
  struct Origin {
    std::string_view scraper;
    std::string_view version;
    WallTime start;
    WallTime now;
  };
  using Attributes = std::initializer_list<MetricSheet::Pair>;

  HostSheet(const Origin& origin, const Switches& switches);

  bool wants(std::string_view name) const;
  // Tells whether the switch of the metric lists the attribute.
  bool keeps(std::string_view name, std::string_view attribute) const;
  // The metric decides whether the value is reported as an integer.
  void add(std::string_view name, double value, Attributes attributes = {});
  MetricSheet& sheet() { return sheet_; }

 private:
  const std::string scope_;
  const Switches& switches_;
  MetricSheet sheet_;
};

}  // namespace alloy::otelcol::receiver_hostmetrics
