// Detects that a running Promtail or Grafana Agent configuration may have been truncated within a
// listener, before its client authentication. The Collector's rules are in otelcol/guards.
#pragma once

#include "convert/convert.h"

namespace alloy::convert {

using Converter = Conversion (*)(const Input& input);

// Omits the last job if truncation may have removed one of its `former_guards`, which must be set.
Conversion convert_without_cut_listener(Input input, Converter convert);

}  // namespace alloy::convert
