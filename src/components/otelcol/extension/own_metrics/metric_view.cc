#include "components/otelcol/extension/own_metrics/metric_view.h"

#include <fnmatch.h>

#include "base/contains.h"

namespace alloy::otelcol {

bool MetricView::keeps_attribute(std::string_view key) const {
  // These labels say which part of a histogram or summary a sample is.
  if (key == "le" || key == "quantile") return true;
  return (included.empty() || contains(included, key)) && !contains(excluded, key);
}

bool MetricView::selects(std::string_view instrument) const {
  return ::fnmatch(instrument_name.c_str(), std::string(instrument).c_str(), FNM_NOESCAPE) == 0;
}

}  // namespace alloy::otelcol
