// Cuts one component out of a configuration, together with everything that it refers to.
#pragma once

#include <string_view>

#include "base/error.h"
#include "runtime/config_source.h"

namespace alloy::app {

// All other blocks become blanks, so messages name the right lines. Fails if the configuration has
// no block with this id at its top level. Texts with syntax errors stay, and loading reports them.
Result<runtime::ConfigSource> excerpt_for(runtime::ConfigSource source, std::string_view id);

}  // namespace alloy::app
