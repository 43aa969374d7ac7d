// Shuts the servers whose guard may belong in a part of the configuration that has turned out
// empty, such as a file that is being written.
#pragma once

#include <vector>

#include "convert/otelcol/collector.h"
#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {

// Warns of each server that it shuts. Returns the `former_guards` for the next load.
GuardNames shut_where_guards_are_missing(std::vector<Component>& components,
                                         const CollectorConverter::Origins& origins,
                                         Catalogue catalogue, MergedSources& sources);

}  // namespace alloy::convert::otelcol
