// Detects that a running Promtail or Grafana Agent configuration may have been truncated within a
// listener, before its client authentication. The Collector's rules are in otelcol/guards.
#pragma once

#include "convert/convert.h"

namespace alloy::convert {

using Converter = Conversion (*)(const Input& input);

// Converts the input, but omits the last job if a truncated file may have lost its client
// authentication. `former_guards` must be set.
Conversion convert_without_cut_listener(Input input, Converter convert);

}  // namespace alloy::convert
