// Recognises the test files of `alloy test`, which lie beside the configurations they test.
#pragma once

#include "syntax/source.h"

namespace alloy::runtime {

// Returns true if a text tests a configuration instead of being one: it has a block `test` that
// says what goes in or is expected to come out.
bool is_test_file(const syntax::Source& source);

}  // namespace alloy::runtime
