// Converts configurations of Grafana Agent in static mode.
#pragma once

#include "convert/convert.h"

namespace alloy::convert::agent {

Conversion convert(const Input& input);

// Tells whether the agent's command line has -config.expand-env.
bool expands_environment(const std::vector<std::string>& arguments);

}  // namespace alloy::convert::agent
