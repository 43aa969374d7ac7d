// The last step of `validate --strict`: loads a configuration as `alloy test` does, to find what
// components only refuse when they are built. Only those that compute are built; of the others, the
// rules of check_start are applied. Nothing is written or sent.
#pragma once

#include "runtime/config_source.h"
#include "runtime/validation/validate.h"

namespace alloy::app {

// Returns the errors that follow from the text alone.
syntax::Diagnostics find_errors_by_loading(const runtime::ConfigSource& source,
                                           const runtime::ValidateOptions& options);

}  // namespace alloy::app
