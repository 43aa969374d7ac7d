// Tells how this program was installed, which it reports about itself.
#pragma once

#include <string>

namespace alloy::app {

// Returns what the package says of how the program was installed; "binary" if it says nothing.
std::string deploy_mode();

}  // namespace alloy::app
