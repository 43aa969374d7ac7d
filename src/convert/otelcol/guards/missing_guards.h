// Disables servers whose guard (a setting that protects them) may be missing because a part of the
// configuration is empty or truncated, such as a file that is being written.
#pragma once

#include <vector>

#include "convert/otelcol/collector.h"
#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {

// Adds the guards in a tree that stands at the path, under names such as "receivers: zipkin: auth".
void add_written_guards(const YamlNode& tree, const KeyPath& path, KnownGuards& guards);

// A reference that a later source replaces is never read, so its security settings are unknown. If
// the replacing key is at a possibly truncated end, the section counts as an empty reference.
void mark_erasing_end(const YamlNode& earlier, YamlNode& source);

// Closes the servers whose access control has gone missing, with a warning for each. Returns the
// `former_guards` for the next load.
KnownGuards shut_where_guards_are_missing(std::vector<Component>& components,
                                          const CollectorConverter::Origins& origins,
                                          Catalogue catalogue, MergedSources& sources);

}  // namespace alloy::convert::otelcol
