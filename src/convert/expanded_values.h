// Finds the values of variables that the formats `static` and `prometheus` put into the converted
// text, so that the program can show their references instead.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "convert/otelcol/sources.h"

namespace alloy::convert {

// Returns them as `replacements`, except those that the source spells out or that are part of a
// component's id in `converted`. Other formats have none.
otelcol::MergedSources find_expanded_values(std::string_view format, std::string_view source,
                                            const std::vector<std::string>& extra_arguments,
                                            std::string_view converted);

}  // namespace alloy::convert
