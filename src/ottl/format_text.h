// Go's fmt.Sprintf over values of OTTL.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "ottl/value.h"

namespace alloy::ottl {

// Errors become part of the text, as in Go: "%!d(string=x)", "%!d(MISSING)".
std::string format_text(std::string_view format, std::span<const Value> arguments);

}  // namespace alloy::ottl
