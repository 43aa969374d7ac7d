#include "components/otelcol/extension/own_metrics/metric_view.h"

#include <fnmatch.h>

#include "base/contains.h"

namespace alloy::otelcol {

bool MetricView::keeps_attribute(std::string_view key) const {
  // These labels say which part of a histogram or summary a sample is.
  if (key == "le" || key == "quantile") return true;
  return (included.empty() || contains(included, key)) && !contains(excluded, key);
}

const MetricView* find_view(std::span<const MetricView> views, std::string_view instrument_name) {
  const std::string name(instrument_name);
  const MetricView* found = nullptr;
  for (const MetricView& view : views) {
    if (::fnmatch(view.instrument_name.c_str(), name.c_str(), FNM_NOESCAPE) != 0) continue;
    if (!view.drop) return &view;
    found = &view;
  }
  return found;
}

}  // namespace alloy::otelcol
