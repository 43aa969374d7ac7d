// Finds the parts of a reference's value that may be shown without the rest of it.
#pragma once

#include <vector>

#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {

// A setting may take a text with commas for a list, and errors name only the host of an address.
// Errors also show the parts of a URL that lie between its hidden password and parameters.
void add_elements_and_hosts(std::vector<Replacement>& replacements);

// Returns the names and decoded values of "a=1,b=x%20y", as `headers_list` has them.
std::vector<std::pair<std::string, std::string>> headers_in_list(std::string_view list);

}  // namespace alloy::convert::otelcol
