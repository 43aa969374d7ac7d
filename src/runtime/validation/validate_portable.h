// `alloy validate --portable`: finds what works here and what Grafana Alloy would refuse, so that
// users can still switch back.
#pragma once

#include <span>

#include "component/component.h"
#include "runtime/config_source.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

// Looks at the files, and at the literal texts of import.string in them.
syntax::Diagnostics find_unportable(const ConfigSource& source,
                                    std::span<const ComponentType* const> types);

}  // namespace alloy::runtime
