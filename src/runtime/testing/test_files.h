// Files of tests (`alloy test`) lie beside the configurations that they are about.
#pragma once

#include "syntax/source.h"

namespace alloy::runtime {

// Returns true if a text tests a configuration instead of being one: it has a block `test` that
// says what goes in or is expected to come out.
bool is_test_file(const syntax::Source& source);

}  // namespace alloy::runtime
