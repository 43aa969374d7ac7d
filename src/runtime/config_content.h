// Turns the texts of a configuration into the content of its outermost module.
#pragma once

#include "runtime/config_source.h"
#include "runtime/graph/structure.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

// Parses all files, and reports the errors of all of them together.
syntax::Diagnosed<ModuleContent> parse_content(const ConfigSource& source);

}  // namespace alloy::runtime
