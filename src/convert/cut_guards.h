// Notices that a running configuration of Promtail or Grafana Agent may have been cut off within a
// listener, before what guards it. A Collector's has its own rules, in otelcol/guards.
#pragma once

#include "convert/convert.h"

namespace alloy::convert {

using Converter = Conversion (*)(const Input& input);

// Leaves the last job out if one of `former_guards`, which must be set, may be cut off from it.
Conversion convert_without_cut_listener(Input input, Converter convert);

}  // namespace alloy::convert
