// Hides the strings of an expression that may be secrets, for messages that quote it.
#pragma once

#include <string>

namespace alloy::syntax {

// Replaces each string by "(secret)", as the pages do, and so each number that may be a password
// without its quotation marks. Names of variables in env("...") stay.
std::string mask_strings(const std::string& expression);

}  // namespace alloy::syntax
