// Puts the telemetry of each resource together before a request is compressed. Compression only
// sees what is near: requests of many services, joined in the order in which they came, would have
// little in common there.
#pragma once

#include <string_view>

#include "net/pieces.h"

namespace alloy::otelcol {

// Reorders a request's parts so that equal resources are adjacent, and returns a single piece if
// they already are. Each resource's data keeps its order.
net::Pieces with_resources_together(std::string_view encoded);

}  // namespace alloy::otelcol
