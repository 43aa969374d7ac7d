// Detects that a running Promtail or Grafana Agent configuration may have been truncated within a
// listener, before its client authentication. The Collector's rules are in otelcol/guards.
#pragma once

#include <functional>

#include "convert/convert.h"
#include "text/yaml.h"

namespace alloy::convert {

// Converts the input, but omits the last job if a truncated file may have lost its client
// authentication. `root` is the parsed text, and `former_guards` must be set.
Conversion convert_without_cut_listener(Input input, const Result<YamlNode>& root,
                                        const std::function<Conversion(const Input&)>& convert);

}  // namespace alloy::convert
