// libcurl, loaded when the first request needs it. Linked in, its thirty shared libraries would
// cost every start of the program time and memory; docs/dependencies.md has the figures.
#pragma once

#include "base/error.h"
#include "base/system/dynamic_library.h"

namespace alloy::net {

// Loads libcurl and initialises it, once for the process; says why when that can't be done.
Result<> load_curl();

// Returns a function of libcurl. load_curl() must have succeeded, and the name must exist.
DynamicLibrary::Symbol curl_symbol(const char* name);

}  // namespace alloy::net
