// Floating numbers as metrics spell them.
#pragma once

#include <string>

namespace alloy {

// The shortest spelling that reads back the same, as Go's format 'g' writes it: "1", "0.5",
// "1e+06", "NaN", "+Inf".
std::string format_float(double value);

}  // namespace alloy
