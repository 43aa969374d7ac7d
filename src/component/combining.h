// Knows the components that make one result of all that they get. If their sources ran on two
// nodes, each node would have a part of that result.
#pragma once

#include <array>
#include <string_view>

#include "base/contains.h"

namespace alloy {

inline bool combines_its_input(std::string_view component) {
  constexpr auto names = std::to_array<std::string_view>(
      {"otelcol.connector.count", "otelcol.connector.servicegraph",
       "otelcol.connector.signaltometrics", "otelcol.connector.spanmetrics",
       "otelcol.processor.deltatocumulative", "otelcol.processor.tail_sampling",
       "prometheus.aggregate", "prometheus.budget"});
  return contains(names, component);
}

}  // namespace alloy
