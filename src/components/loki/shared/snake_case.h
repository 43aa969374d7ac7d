// Converts names from other systems to label names: "logGroup-Name" becomes "log_group_name".
#pragma once

#include <string>
#include <string_view>

namespace alloy::loki {

// Replaces blanks and punctuation by underscores, and puts one before each capital letter, which
// becomes lower case. "%" becomes "_percent".
std::string snake_case(std::string_view name);

}  // namespace alloy::loki
