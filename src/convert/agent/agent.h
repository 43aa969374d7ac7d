// Converts configurations of Grafana Agent in static mode.
#pragma once

#include "convert/convert.h"

namespace alloy::convert::agent {

Conversion convert(const Input& input);

}  // namespace alloy::convert::agent
