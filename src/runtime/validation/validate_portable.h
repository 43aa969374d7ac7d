// `alloy validate --portable`: finds what works here and what Grafana Alloy would refuse, so that
// users can keep their way back.
#pragma once

#include <string_view>

#include "runtime/config_source.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

// Looks at the files, and at the literal texts of import.string in them.
syntax::Diagnostics find_unportable(const ConfigSource& source);

// Tells whether only this program has a component, or a setting such as "logging/level".
bool is_addition(std::string_view path);

}  // namespace alloy::runtime
