// Shuts the servers whose guard may belong in a part of the configuration that has turned out
// empty, such as a file that is being written.
#pragma once

#include <vector>

#include "convert/otelcol/collector.h"
#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {

// If the last key of a source has no value and erases a guard of the `earlier` sources, it counts
// as an empty reference, which shuts the server. Returns the line of such a key, or 0.
size_t shut_if_end_erases_guard(const YamlNode& earlier, std::string_view text, YamlNode& source);

// Warns of each server that it shuts. Returns the `former_guards` for the next load.
GuardNames shut_where_guards_are_missing(std::vector<Component>& components,
                                         const CollectorConverter::Origins& origins,
                                         Catalogue catalogue, MergedSources& sources);

}  // namespace alloy::convert::otelcol
