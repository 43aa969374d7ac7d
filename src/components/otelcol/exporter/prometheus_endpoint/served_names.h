// The names under which a Collector serves metrics and attributes.
#pragma once

#include <string>
#include <string_view>

#include "base/formats/exposition_text.h"
#include "components/otelcol/exporter/prometheus/names.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

struct Naming {
  std::string name_space;
  bool adds_suffixes = true;
  bool keeps_characters = false;  // If false, names only keep what Prometheus 2 allows.

  // Both functions return an empty text if the name can't be served.
  std::string metric_name(std::string_view name, std::string_view unit,
                          exporter_prometheus::MetricKind kind) const;
  std::string label_name(std::string_view name) const;

  bool operator==(const Naming&) const = default;

 private:
  bool ends_scrape(std::string_view name) const;
};

using exposition::NameOf;

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
