// The checks of `validate` that need no more than a block and its place.
#pragma once

#include "runtime/graph/model.h"
#include "runtime/validation/validate.h"

namespace alloy::runtime {

syntax::Diagnostics check_form(const Model& module, const ModelBlock& block,
                               const ValidateOptions& options);
// Returns the schema of a built-in component, a config block or a service, and otherwise null.
const Schema* arguments_of(const ModelBlock& block, const ValidateOptions& options);

}  // namespace alloy::runtime
