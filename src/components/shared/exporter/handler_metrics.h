// The metrics of an exporter's own HTTP handler, which some exporters can include.
#pragma once

#include "components/shared/exporter/metrics.h"

namespace alloy {

// `scrapes` is the number of completed scrapes, which excludes the current one.
inline void add_handler_metrics(uint64_t scrapes, Metrics& out) {
  constexpr std::string_view requests_help = "Total number of scrapes by HTTP status code.";
  for (const std::string_view code : {"500", "503"})
    out.counter("promhttp_metric_handler_requests_total", requests_help, {{"code", code}}, 0);
  out.counter("promhttp_metric_handler_requests_total", requests_help, {{"code", "200"}},
              static_cast<double>(scrapes));
  out.gauge("promhttp_metric_handler_requests_in_flight", "Current number of scrapes being served.",
            {}, 1);
}

}  // namespace alloy
