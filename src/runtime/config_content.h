// Turns the texts of a configuration or a module into the content of a module.
#pragma once

#include "runtime/config_source.h"
#include "runtime/graph/structure.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

// Returns the tree or the errors of each file, or one error if the trees together are too large.
Result<std::vector<syntax::Diagnosed<syntax::FilePointer>>> parse_files(const ConfigSource& source);

// Parses all files, and reports the errors of all of them together.
syntax::Diagnosed<ModuleContent> parse_content(const ConfigSource& source);

}  // namespace alloy::runtime
